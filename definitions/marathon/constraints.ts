/** Placement constraints. */
import { RE2JS } from "re2js";
import { type Json, formatValue } from "../../common/json";
import { suggestName } from "../../common/nearest";
import type { Findings } from "../finding";

export const operators = ["UNIQUE", "CLUSTER", "GROUP_BY", "LIKE", "UNLIKE", "MAX_PER", "IS"] as const;
export type Operator = (typeof operators)[number];

export interface Constraint {
    readonly field: string;
    readonly operator: Operator;
    readonly value?: string;
}

/** The constraints of an app; invalid ones are left out. */
export function constraintsOf(constraints: Json | undefined): Constraint[] {
    if (!Array.isArray(constraints)) return [];
    return constraints.flatMap((constraint) => {
        if (!Array.isArray(constraint)) return [];
        const [field, operator, value] = constraint;
        if (typeof field !== "string" || !operators.includes(operator as Operator)) return [];
        return [{ field, operator: operator as Operator, value: typeof value === "string" ? value : undefined }];
    });
}

const patterns = new Map<string, RE2JS | undefined>();

/**
 * RE2 needs linear time, so no pattern can hang a command.
 * @returns undefined for what only Java reads: lookarounds, backreferences, possessive quantifiers and intersections of classes
 */
function compile(pattern: string): RE2JS | undefined {
    if (!patterns.has(pattern))
        try {
            patterns.set(pattern, pattern.includes("&&") ? undefined : RE2JS.compile(pattern));
        } catch {
            patterns.set(pattern, undefined);
        }
    return patterns.get(pattern);
}

/** Whether Java accepts a regular expression. What JavaScript cannot check counts as valid. */
export function isRegex(text: string): boolean {
    // Possessive quantifiers and inline flags are valid only in Java.
    const portable = text.replace(/([*+?}])\+/g, "$1").replace(/\(\?[a-z]+\)/g, "");
    try {
        new RegExp(portable);
        return true;
    } catch {
        return false;
    }
}

/** Whether LIKE or UNLIKE allows a value. A pattern that only Java reads allows all, and the server decides. */
export const allowsText = (operator: "LIKE" | "UNLIKE", pattern: string, value: string): boolean =>
    compile(pattern)?.testExact(value) !== (operator === "UNLIKE");

export function checkPattern(pattern: string, at: string, findings: Findings): void {
    if (compile(pattern) === undefined)
        findings.warn(
            "CONSTRAINT_UNCHECKED",
            at,
            "only the server can read this pattern, so checks assume that it allows every agent",
            {
                value: pattern,
                fix: "write it in RE2's syntax, without lookarounds and backreferences; to exclude agents, use UNLIKE",
            },
        );
}

const isWholeNumber = (value: string): boolean => /^[+-]?\d{1,10}$/.test(value);

/** The server's error for a constraint; undefined for a valid one. */
export function findConstraintError(operator: string, value: string | undefined): string | undefined {
    switch (operator) {
        case "UNIQUE":
            return value === undefined ? undefined : "UNIQUE does not accept a value";
        case "LIKE":
        case "UNLIKE":
            if (value === undefined || value === "")
                return "LIKE and UNLIKE require a non-empty, regular expression value";
            return isRegex(value) ? undefined : "is not a valid regular expression";
        case "GROUP_BY":
            return value === undefined || isWholeNumber(value)
                ? undefined
                : "GROUP BY must define an integer value or else no value at all";
        case "MAX_PER":
            return value !== undefined && isWholeNumber(value) ? undefined : "MAX_PER requires an integer value";
        case "IS":
            return value === undefined || value === "" ? "IS requires a value" : undefined;
        case "CLUSTER":
            return undefined;
        default:
            return "is not an operator";
    }
}

/** Checks the constraints of an app. */
export function checkConstraints(constraints: Json | undefined, findings: Findings): void {
    if (!Array.isArray(constraints)) return;
    constraints.forEach((constraint, index) => {
        if (Array.isArray(constraint)) checkConstraint(constraint.map(formatValue), `/constraints(${index})`, findings);
    });
}

export function checkConstraint(constraint: readonly string[], at: string, findings: Findings): void {
    const [field = "", operator = "", value] = constraint;
    const refuse = (message: string, error: string): void =>
        findings.refuse("APP_CONSTRAINT", at, message, { value: constraint, server: { path: "/constraints", error } });
    if (constraint.length < 2 || constraint.length > 3)
        return refuse(
            "must be an attribute, an operator and, for some operators, a value",
            "Each constraint must have either 2 or 3 fields",
        );
    if (!operators.includes(operator as Operator)) return refuseOperator(constraint, operator, at, findings);
    const error = findConstraintError(operator, value);
    if (error !== undefined) return refuse(error, error);
    if (field.trim() === "") findings.refuse("APP_CONSTRAINT", at, "the attribute must not be empty");
    else if (operator === "LIKE" || operator === "UNLIKE") checkPattern(value ?? "", at, findings);
    else if (operator === "MAX_PER" && Number(value) < 1)
        findings.refuse("APP_CONSTRAINT", at, `MAX_PER ${value ?? ""} allows no instance`, { allowed: "1 or more" });
    else if (operator === "GROUP_BY" && value === undefined)
        findings.warn(
            "APP_GROUP_BY_GUESS",
            at,
            "GROUP_BY without a number of groups does not spread evenly, and Marathon 1.11 cannot place it",
            {
                fix: `add the number of different values of ${field}`,
            },
        );
}

function refuseOperator(constraint: readonly string[], operator: string, at: string, findings: Findings): void {
    const isWrongCase = operators.includes(operator.toUpperCase() as Operator);
    findings.refuse("APP_CONSTRAINT_OPERATOR", at, `unknown operator "${operator}"`, {
        value: constraint,
        allowed: operators.join(", "),
        fix: suggestName(operator, operators),
        server: isWrongCase
            ? { status: 500, error: `illegal constraint specification ${constraint.join(",")}` }
            : { path: "/constraints", error: `'${operator}' is not an operator` },
    });
}

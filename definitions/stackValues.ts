/** Fills the stack's values into definitions. */
import { formatCommand } from "../common/commandText";
import type { Escape } from "../common/formats/escapes";
import type { Issue } from "../common/issue";
import { isObject, type Json, type JsonObject } from "../common/json";
import type { Findings } from "./finding";
import {
    BOOLEAN_REFERENCE,
    escapePrefix,
    escapeValue,
    findReferences,
    isShellArgument,
    isShellField,
    LIKELY_REFERENCE,
    NUMBER_REFERENCE,
    type Reference,
    referenceFormats,
    splitAtReferences,
} from "./references";

/** Values that replace `${config:NAME}`, `${number:NAME}`, `${boolean:NAME}` and `${secret:NAME}`. */
export interface StackValues {
    config(name: string): string | undefined;
    /** The text of a number in the stack file that is written in another way than its value, e.g. 1.10. */
    readonly numberText?: (name: string) => string | undefined;
    hasSecret(name: string): boolean;
    /** The values that it lacks may come from an environment that was not read. @default false */
    readonly isPartial?: boolean;
    /** Stands for the secret until it is filled in. */
    secretMark(name: string, escapes: readonly Escape[]): string;
}

/** Where a value stands. */
interface ValueContext {
    /** For messages. */
    readonly source: string;
    /** Its key, or that of its list; empty for a document. */
    readonly field: string;
    readonly isCommand: boolean;
}

const REFERENCE_SYNTAX =
    "write ${config:NAME} or ${secret:NAME}, with only letters, digits and _ . - in NAME; ${number:NAME} and ${boolean:NAME} must be the whole value. If the app expands this text itself, put it into a value of the stack, and refer to that";

/** Whether a shell takes a text for arguments and nothing else: no operator, comment, substituted command or open quotation. */
const isArguments = (text: string): boolean => /^(?:[^'"`\\;&|<>()#\r\n{}]|\{\w+\}|'[^']*'|"[^"`\\({]*")*$/.test(text);

/** Whether a value outside quotation marks may be meant as several arguments, as none, or as a variable or pattern. */
const mayBeSplit = (reference: Reference, value: string): boolean =>
    !reference.hasFormat &&
    reference.escapes[0] === "word" &&
    /^$|^~|[\s$*]/.test(value) &&
    escapeValue(value, reference) !== value;

export const VALUE_UNKNOWN = "VALUE_UNKNOWN";

export const describeUnknown = (kind: string, name: string): string =>
    `the ${kind} "${name}" is not in the stack file; only a preview can tell whether the stack's \`environment\` provides it`;

/**
 * Leaves out the errors that may be due to a value which was made up. A text for the task concerns only its own field, and any other
 * value its whole file.
 * @param warnings with their files, like `issues`
 */
export function omitDoubtful(issues: readonly Issue[], warnings: readonly Issue[]): Issue[] {
    const unknown = warnings.filter(({ code }) => code === VALUE_UNKNOWN);
    const isDueTo = (issue: Issue, { path, file }: Issue): boolean =>
        /\/(cmd$|args\(|(env|environment|labels)\/)/.test(path) ? issue.path === path : issue.file === file;
    return issues.filter((issue) => !unknown.some((value) => isDueTo(issue, value)));
}

export class ValueFiller {
    public constructor(
        private readonly values: StackValues,
        private readonly findings: Findings,
    ) {}

    public fillDocument(document: JsonObject, source: string): JsonObject {
        return this.fillObject(document, { source, field: "", isCommand: false });
    }

    private fillObject(object: JsonObject, place: ValueContext): JsonObject {
        return Object.fromEntries(
            Object.entries(object).map(([field, item]) => {
                this.refuseUnfilled(
                    field,
                    `${place.source}/${field}`,
                    "references work only in values, not in keys: write the key literally",
                );
                const isCommand = isShellField(field, place.field);
                return [field, this.fillValue(item, { source: `${place.source}/${field}`, field, isCommand })];
            }),
        );
    }

    private fillValue(value: Json, place: ValueContext): Json {
        const { source } = place;
        if (Array.isArray(value))
            return value.map((item, index) =>
                this.fillValue(item, {
                    ...place,
                    source: `${source}(${index})`,
                    isCommand: isShellArgument(value, index),
                }),
            );
        if (isObject(value)) return this.fillObject(value, place);
        if (typeof value !== "string") return value;
        const flag = BOOLEAN_REFERENCE.exec(value)?.[1];
        if (flag !== undefined) return this.readBoolean(flag, source);
        const number = NUMBER_REFERENCE.exec(value)?.[1];
        return number === undefined ? this.fillText(value, place) : this.readNumber(number, source);
    }

    private refuseUnfilled(text: string, source: string, fix: string): void {
        const reference = LIKELY_REFERENCE.exec(text)?.[0];
        if (reference !== undefined)
            this.findings.refuse("FILE_VALUE_UNFILLED", source, `${reference} would not be filled in`, { fix });
    }

    private fillText(text: string, { source, isCommand }: ValueContext): string {
        const pieces = splitAtReferences(text);
        for (const piece of pieces) this.refuseUnfilled(piece, source, REFERENCE_SYNTAX);
        const filled = findReferences(text, isCommand).map(
            (reference, index) => (pieces[index] ?? "") + this.resolve(reference, source),
        );
        return [...filled, pieces.at(-1)].join("");
    }

    private warnOfWords({ text, name }: Reference, value: string, source: string): void {
        const effect = isArguments(value) ? "is split and expanded by the shell" : "is one literal argument";
        this.findings.warn("FILE_VALUE_WORD", source, `${text} ${effect}`, {
            value,
            fix: `write \${config:${name}:raw} to let the shell split and expand it, or \${config:${name}:escaped} for one literal argument`,
        });
    }

    private resolve(reference: Reference, source: string): string {
        const { text, kind, name, escapes, unknownFormat, endLine, syntaxFault } = reference;
        if (kind === "number") {
            this.findings.refuse("FILE_NUMBER_IN_TEXT", source, `${text} must be the whole value: it is a number`);
            return text;
        }
        if (unknownFormat !== undefined)
            this.findings.refuse("FILE_VALUE_FORMAT", source, `${text} has an unknown format`, {
                value: unknownFormat,
                allowed: referenceFormats.join(", "),
            });
        if (syntaxFault !== undefined)
            this.findings.refuse(
                "FILE_VALUE_SHELL",
                source,
                `a shell cannot read the command around ${text}: ${syntaxFault}`,
                {
                    fix: "correct its syntax",
                },
            );
        if (kind === "secret") {
            if (!this.values.hasSecret(name)) return this.refuseMissing("secret", name, source);
            return escapePrefix(reference) + this.values.secretMark(name, escapes);
        }
        const value = this.readText(name, source);
        if (mayBeSplit(reference, value)) {
            this.warnOfWords(reference, value, source);
            if (isArguments(value)) return value;
        }
        if (value.split("\n").some((line) => line.trimStart() === endLine))
            this.findings.refuse("FILE_VALUE_END", source, `a line of ${text} would end the here-document`, {
                value: endLine,
                fix: "choose another word after <<",
            });
        return escapeValue(value, reference);
    }

    private readText(name: string, source: string): string {
        const value = this.values.config(name);
        const written = this.values.numberText?.(name);
        if (value !== undefined && written !== undefined && written !== value)
            this.findings.refuse("FILE_VALUE_NUMBER", source, `the stack's value "${name}" would become ${value}`, {
                value: written,
                fix: `in the stack file, write "${written}" in quotation marks, or ${value} if you mean that`,
            });
        return value ?? this.refuseMissing("value", name, source);
    }

    private refuseMissing(kind: "value" | "secret", name: string, source: string): string {
        const fix =
            kind === "secret"
                ? `${formatCommand("config set")} --secret ${name}`
                : `${formatCommand("config set")} ${name} …`;
        if (this.values.isPartial === true) this.findings.warn(VALUE_UNKNOWN, source, describeUnknown(kind, name));
        else this.findings.refuse("FILE_VALUE_MISSING", source, `the stack has no ${kind} "${name}"`, { fix });
        // Most fields accept this text, so that the error has no consequences.
        return "missing";
    }

    private readBoolean(name: string, source: string): boolean {
        const text = this.values.config(name);
        if (text === undefined) this.refuseMissing("value", name, source);
        else if (text !== "true" && text !== "false")
            this.findings.refuse("FILE_NOT_A_BOOLEAN", source, `the stack's value "${name}" is not a boolean`, {
                value: text,
                allowed: "true or false",
                fix: `${formatCommand("config set")} ${name} false`,
            });
        return text === "true";
    }

    private readNumber(name: string, source: string): number {
        const text = this.values.config(name);
        if (text === undefined) this.refuseMissing("value", name, source);
        else if (text.trim() === "" || !Number.isFinite(Number(text)))
            this.findings.refuse("FILE_NOT_A_NUMBER", source, `the stack's value "${name}" is not a number`, {
                value: text,
            });
        return Number(text ?? 0);
    }
}

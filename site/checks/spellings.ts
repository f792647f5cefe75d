/**
 * Values in the spelling of other tools. Amounts and times whose meaning is certain are accepted. Ranges and lists of hosts are
 * refused with the right spelling, and the other checks see that spelling, so that they report no consequences.
 */
import { type Issue, makeIssue } from "../../common/issue";
import { isObject } from "../../common/json";
import { convertAmount } from "../../common/units";
import { formatPath } from "../fieldPath";
import { restoreTime } from "../stackFile/engineScalars";
import { moveNetworks } from "../upgrade/movedNetworks";
import { type FieldPath, typesAt } from "./shape";
import { formatList, splitList } from "./typeFixes";

/** `{1..3}` of shells, `[1:3]` of Ansible, and dashes from a word processor. */
function respellRange(text: string): string {
    return text.replace(
        /[[{(](\d+(?:(?:\.{2,3}|[-:,–—])\d+)+)[\]})]/,
        (_, inside: string) => `[${inside.replace(/\.+|[:–—]/g, "-")}]`,
    );
}

function correctRange(text: string, path: FieldPath, issues: Issue[]): string {
    const range = respellRange(text);
    if (range !== text)
        issues.push(
            makeIssue("RANGE_SYNTAX", formatPath(path), "a range is written with square brackets and a dash", {
                value: text,
                fix: `"${range}"`,
            }),
        );
    return range;
}

function correctHosts(text: string, path: FieldPath, issues: Issue[]): string[] {
    const names = splitList(text).map(respellRange);
    const isInList = typeof path.at(-1) === "number";
    if (isInList && names.length < 2) return [correctRange(text, path, issues)];
    const message = isInList ? "each host must be an item of its own" : "must be a list";
    issues.push(makeIssue("TYPE", formatPath(path), message, { value: text, fix: formatList(names) }));
    return names;
}

const isHostList = (path: FieldPath): boolean => path.length > 1 && /^(hosts|members)$/.test(String(path.at(-1)));

function correctText(text: string, path: FieldPath, issues: Issue[]): unknown {
    const field = String(path.at(-1));
    if (path[0] === "maintenance" && field === "start") return restoreTime(text);
    if (path[0] === "hosts" && path.length === 3 && /^(address|hostname)$/.test(field))
        return correctRange(text, path, issues);
    if (isHostList(path) && typesAt(path).includes("array")) return correctHosts(text, path, issues);
    const conversion = convertAmount(field, text);
    if (conversion === undefined || "fix" in conversion) return text;
    // Attributes, flags and variables can have any name.
    const types = typesAt(path);
    return types.length === 0 || types.includes("string") ? text : conversion.amount;
}

function correctValue(value: unknown, path: FieldPath, issues: Issue[]): unknown {
    if (typeof value === "string") return correctText(value, path, issues);
    if (Array.isArray(value))
        return value.flatMap((item: unknown, index) =>
            typeof item === "string" && isHostList(path)
                ? correctHosts(item, [...path, index], issues)
                : [correctValue(item, [...path, index], issues)],
        );
    if (!isObject(value)) return value;
    const hasRanges = path.length === 1 ? path[0] === "hosts" : path[0] === "pools" && path.at(-1) === "overrides";
    return Object.fromEntries(
        Object.entries(value).map(([key, item]) => [
            hasRanges ? correctRange(key, [...path, key], issues) : key,
            correctValue(item, [...path, key], issues),
        ]),
    );
}

/** @returns a copy of a site's declaration in the spelling of the schema, and the spellings that are refused */
export function correctSpellings(declaration: unknown): {
    readonly config: unknown;
    readonly issues: readonly Issue[];
} {
    const issues: Issue[] = [];
    return { config: correctValue(moveNetworks(declaration), [], issues), issues };
}

/**
 * Whether a value is escaped for its place in a text, or inserted as it is. Released versions have done either, so a reference
 * without a format is read as in the deployed definition.
 */
import { applyEscapes } from "../../common/formats/escapes";
import { isObject, type Json } from "../../common/json";
import { escapeValue, type Reference } from "./references";

export type Reading = "raw" | "escaped";

/** A reference with its value. */
export interface Insertion {
    readonly reference: Reference;
    /** Undefined for a secret that is not known here. */
    readonly value: string | undefined;
    /** The text between it and the previous reference, and between it and the next one. */
    readonly before: string;
    readonly after: string;
}

/** The texts below every key of a name. The normal form moves fields, so their paths cannot be compared. */
export function findTexts(value: Json | undefined, field: string, key = ""): string[] {
    if (Array.isArray(value)) return value.flatMap((item) => findTexts(item, field, key));
    if (isObject(value)) return Object.entries(value).flatMap(([name, item]) => findTexts(item, field, name));
    return typeof value === "string" && (key === field || (key === "uri" && field === "uris")) ? [value] : [];
}

/** Whether a shell takes a text for arguments and nothing else: no operator, comment, substituted command or open quotation. */
const isArguments = (text: string): boolean => /^(?:[^'"`\\;&|<>()#\r\n{}]|\{\w+\}|'[^']*'|"[^"`\\({]*")*$/.test(text);

/** Whether a value outside quotation marks may be meant as several arguments, as none, or as a variable or pattern. */
export const mayBeSplit = ({ reference: { kind, escapes }, value }: Insertion): boolean =>
    kind === "config" && escapes[0] === "word" && value !== undefined && /^$|^~|[\s$*]/.test(value);

export const isAmbiguous = ({ reference, value }: Insertion): boolean =>
    !reference.hasFormat && value !== undefined && escapeValue(value, reference) !== value;

/** For a reference that is not deployed yet. */
export const defaultReading = (insertion: Insertion): Reading =>
    mayBeSplit(insertion) && isArguments(insertion.value ?? "") ? "raw" : "escaped";

function findSpelling({ reference, value }: Insertion, isFound: (spelling: string) => boolean): string | undefined {
    return value === undefined ? undefined : [escapeValue(value, reference), value].find(isFound);
}

/** The text with one reading for all references that have no format. */
function fillAll(insertions: readonly Insertion[], reading: Reading): string {
    const filled = insertions.map(
        ({ reference, value = "", before }) =>
            before + (reading === "raw" && !reference.hasFormat ? value : escapeValue(value, reference)),
    );
    return [...filled, insertions.at(-1)?.after].join("");
}

/** @returns what stands in the place of each reference; undefined if the text around them is different */
function alignText(insertions: readonly Insertion[], deployed: string): string[] | undefined {
    const [start, end] = [insertions[0]?.before ?? "", insertions.at(-1)?.after ?? ""];
    if (!deployed.startsWith(start) || !deployed.slice(start.length).endsWith(end)) return undefined;
    let rest = deployed.slice(start.length, deployed.length - end.length);
    const found: string[] = [];
    for (const insertion of insertions.slice(0, -1)) {
        const { after } = insertion;
        const length = findSpelling(insertion, (text) => rest.startsWith(text + after))?.length ?? rest.indexOf(after);
        if (length < 0) return undefined;
        found.push(rest.slice(0, length));
        rest = rest.slice(length + after.length);
    }
    return [...found, rest];
}

/** A new value is read like the one that it replaces, but is never inserted raw if that could start a command. */
function readLikeFormer({ reference: { kind, escapes }, value = "" }: Insertion, former: string): Reading | undefined {
    if (kind !== "config" || applyEscapes(former, escapes) === former) return undefined;
    if (/^'|\\/.test(former)) return "escaped";
    const isSafe = isArguments(value) && (escapes[0] === "word" || !/['"]/.test(value));
    return isSafe ? "raw" : undefined;
}

/** Whether a quotation follows the word before a reference: all that is left when both text and value have changed. */
function wasQuoted({ before }: Insertion, deployed: readonly string[]): boolean {
    const lead = before.slice(before.trimEnd().lastIndexOf(" ") + 1);
    return deployed.some((text) => text.includes(`${lead}'`));
}

/**
 * @param insertions of one text
 * @param deployed texts that may have been made from it
 * @returns the reading of each insertion; undefined where the deployed texts do not show it
 */
export function findDeployedReadings(
    insertions: readonly Insertion[],
    deployed: readonly string[],
): (Reading | undefined)[] {
    for (const reading of ["escaped", "raw"] as const)
        if (deployed.includes(fillAll(insertions, reading))) return insertions.map(() => reading);
    const aligned = deployed.map((text) => alignText(insertions, text));
    return insertions.map((insertion, index) => {
        const { value, before, after } = insertion;
        const former = aligned.flatMap((found) => found?.[index] ?? []);
        // In an edited text, the value is recognised by the characters beside it.
        const isInText = (spelling: string): boolean =>
            spelling !== "" &&
            deployed.some((text) => ` ${text} `.includes((before.at(-1) ?? " ") + spelling + (after[0] ?? " ")));
        const exact = findSpelling(insertion, (text) => former.includes(text));
        // The value may be a part of a longer one in quotation marks.
        const likeFormer = former[0] === undefined ? undefined : readLikeFormer(insertion, former[0]);
        if (exact === undefined && likeFormer === "escaped") return likeFormer;
        const spelling = exact ?? findSpelling(insertion, isInText);
        if (spelling === undefined) return likeFormer ?? (wasQuoted(insertion, deployed) ? "escaped" : undefined);
        return spelling === value ? "raw" : "escaped";
    });
}

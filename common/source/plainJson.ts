/** Most JSON files have nothing that `YamlReader` would remark on, and `JSON.parse` reads them many times as fast. */
import type { Json } from "../json";
import { findPastedCommand } from "./slips";
import { MAX_DEPTH } from "./syntax";

const removeSpaces = (text: string): string => text.replace(/\s+/g, "");

/** @returns undefined if the text may have a fault, a repeated key, an unusual number, pasted characters or too many levels */
export function readPlainJson(text: string): Json | undefined {
    if (!/^\s*[[{]/.test(text) || /[^\t\n -~]/.test(text)) return undefined;
    const written: string[] = [];
    const noteText = (_key: string, item: unknown): unknown => {
        if (typeof item === "string") written.push(JSON.stringify(item).slice(1, -1));
        return item;
    };
    try {
        const value = JSON.parse(text) as Json;
        const indented = JSON.stringify(value, noteText, 1);
        const isPlain = removeSpaces(indented) === removeSpaces(text) && !indented.includes(" ".repeat(MAX_DEPTH));
        return isPlain && findPastedCommand(written.join("\n")) === undefined ? value : undefined;
    } catch {
        return undefined;
    }
}

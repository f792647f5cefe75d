/** Most JSON files have nothing that `YamlReader` would remark on, and `JSON.parse` reads them many times as fast. */
import type { Json } from "../json";
import { findPastedCommand } from "./pastedText";

const removeSpaces = (text: string): string => text.replace(/\s+/g, "");

/** @returns undefined if the text may have a fault, a repeated key, an unusual number or pasted characters */
export function readPlainJson(text: string): Json | undefined {
    if (!/^\s*[[{]/.test(text) || /[^\t\n -~]/.test(text)) return undefined;
    const written: string[] = [];
    const noteText = (_key: string, item: unknown): unknown => {
        if (typeof item === "string") written.push(JSON.stringify(item).slice(1, -1));
        return item;
    };
    try {
        const value = JSON.parse(text) as Json;
        const isUnchanged = removeSpaces(JSON.stringify(value, noteText)) === removeSpaces(text);
        return isUnchanged && findPastedCommand(written.join("\n")) === undefined ? value : undefined;
    } catch {
        return undefined;
    }
}

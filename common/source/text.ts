/** The text of files that people write, and faults in it. */

/** Why a file cannot be read. */
export interface SourceFault {
    readonly kind: "size" | "encoding" | "syntax" | "duplicate";
    /** From 1. @default - the fault is in the whole file */
    readonly line?: number;
    readonly message: string;
    readonly fix?: string;
}

/** Why a text is not read as it was meant. */
export interface Cause {
    /** From 1. */
    readonly line: number;
    readonly message: string;
    readonly fix: string;
}

/** The line of a position in a text, from 1. */
export const lineAt = (text: string, offset: number): number => text.slice(0, offset).split("\n").length;

/** Removes the byte order mark, and ends every line with a line feed alone. */
export const normalizeText = (text: string): string => text.replace(/^\uFEFF/, "").replace(/\r\n?/g, "\n");

const utf16Marks: Readonly<Record<string, string>> = { fffe: "utf-16le", feff: "utf-16be" };

/** Decodes UTF-8, or UTF-16 with a byte order mark, as Pulumi does. NUL is no text: the file is binary, or damaged. */
export function decodeText(bytes: Buffer): string | SourceFault {
    const encoding = utf16Marks[bytes.toString("hex", 0, 2)] ?? "utf-8";
    try {
        const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
        if (!text.includes("\0")) return text;
    } catch {
        // The error has no position.
    }
    const replaced = new TextDecoder(encoding).decode(bytes);
    return {
        kind: "encoding",
        line: lineAt(replaced, replaced.search(/[\0\uFFFD]/)),
        message: "the file is not UTF-8 text",
        fix: "save it as UTF-8, e.g. with iconv -f windows-1252 -t utf-8, or restore it if it is damaged",
    };
}

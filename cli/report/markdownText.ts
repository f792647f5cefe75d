/** Texts and tables in Markdown. */
import { escapeHtml } from "../../common/html";
import type { Piece } from "./fitSections";

/** Forges find mentions in the rendered text, so escaping does not stop them. */
const toPlainLine = (text: string): string => text.replace(/\s+/g, " ").replace(/@(?=\w)/g, "@\u200b");

/** Escapes Markdown, and mentions of people. The text becomes one line. */
export const escapeMarkdown = (text: string): string =>
    toPlainLine(text).replace(/[\\`*_{}[\]<>|#~]|&(?=\w+;)/g, "\\$&");

/** A name as code, or as text if it could end the code span. */
export const renderName = (name: string): string => (/^[^`\s]+$/.test(name) ? `\`${name}\`` : escapeMarkdown(name));

/** A part that the reader can unfold. @param lines in Markdown, after an empty one */
export const renderFold = (title: string, lines: readonly string[]): string =>
    ["<details>", `<summary>${escapeHtml(toPlainLine(title))}</summary>`, ...lines, "", "</details>"].join("\n");

/** Lines without the end of a long text. */
export function limitLines(lines: readonly string[], maxLines: number): string[] {
    const hidden = lines.length - maxLines;
    return hidden > 0 ? [...lines.slice(0, maxLines), `… ${hidden} more lines`] : [...lines];
}

/** A code block, with a fence longer than any run of backticks in it. */
export function renderCode(lines: readonly string[], language = ""): string[] {
    const runs = lines.flatMap((line) => Array.from(line.matchAll(/`+/g), ([run]) => run.length));
    const fence = "`".repeat(Math.max(2, ...runs) + 1);
    return [`${fence}${language}`, ...lines, fence];
}

export const toPieces = (lines: readonly string[]): Piece[] => lines.map((text) => ({ text }));

export const renderTable = (titles: readonly string[], rows: readonly (readonly string[])[]): string =>
    [titles, titles.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");

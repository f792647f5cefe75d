/** Markdown that is safe by construction: only the literal parts of a {@link markdown} template become markup. */
import { html } from "../../common/html";

/** Other modules get only the type, so they cannot turn a string into markup. */
class Markdown {
    public constructor(private readonly markup: string) {}

    public get source(): string {
        return this.markup;
    }
}
export type { Markdown };

/** A string is text, and becomes one line. */
export type MarkdownContent = Markdown | string | number;

/** Forges find mentions in the rendered text, so escaping does not stop them. */
const toPlainLine = (text: string): string => text.replace(/\s+/g, " ").replace(/@(?=\w)/g, "@\u200b");

const escapeInline = (text: string): string => toPlainLine(text).replace(/[\\`*_{}[\]<>|#~$]|&(?=\w+;)/g, "\\$&");

/** At the start of a block, these would begin a list, a rule, or one of GitLab's quick actions such as /merge. */
const escapeStart = (text: string): string => text.replace(/^( ?)([-+=/])|^( ?\d+)([.)])(?= |$)/, "$1$3\\$2$4");

/** @param before the markup that precedes it */
function toSource(content: MarkdownContent, before: string): string {
    if (content instanceof Markdown) return content.source;
    const text = escapeInline(String(content));
    return /(^|\n)(- )?$/.test(before) ? escapeStart(text) : text;
}

/** Escapes the values, and the mentions of people in them. For code, use {@link renderName} and {@link renderCode}. */
export const markdown = (literals: TemplateStringsArray, ...values: readonly MarkdownContent[]): Markdown =>
    new Markdown(literals.map((literal, index) => literal + toSource(values[index] ?? "", literal)).join(""));

export const joinMarkdown = (
    parts: readonly MarkdownContent[],
    separator: "" | ", " | " | " | "\n" | "\n\n",
): Markdown => new Markdown(parts.map((part) => toSource(part, "")).join(separator));

/** A name as code, or as text if it could end the code span or a table's cell. */
export const renderName = (name: string): Markdown =>
    /^[^`|\s]+$/.test(name) ? new Markdown(`\`${name}\``) : markdown`${name}`;

/** A line that readers do not see. */
export const renderHidden = (text: string): Markdown => new Markdown(`<!-- ${text.replace(/[^\w ./-]/g, "_")} -->`);

/** A part that the reader can unfold. */
export function renderFold(title: string, paragraphs: readonly Markdown[]): Markdown {
    const start = new Markdown(html`<details>\n<summary>${toPlainLine(title)}</summary>`.source);
    return joinMarkdown([start, ...paragraphs, markdown`</details>`], "\n\n");
}

/** Lines without the end of a long text. */
export function limitLines(lines: readonly string[], maxLines: number): string[] {
    const hidden = lines.length - maxLines;
    return hidden > 0 ? [...lines.slice(0, maxLines), `… ${hidden} more lines`] : [...lines];
}

/** A code block, with a fence longer than any run of backticks in it. */
export function renderCode(lines: readonly string[], language: "" | "diff" = ""): Markdown {
    const runs = lines.flatMap((line) => Array.from(line.matchAll(/`+/g), ([run]) => run.length));
    const fence = "`".repeat(Math.max(2, ...runs) + 1);
    return new Markdown([`${fence}${language}`, ...lines, fence].join("\n"));
}

export function renderTable(titles: readonly string[], rows: readonly (readonly MarkdownContent[])[]): Markdown {
    const lines = [titles, titles.map(() => markdown`---`), ...rows].map(
        (cells) => markdown`| ${joinMarkdown(cells, " | ")} |`,
    );
    return joinMarkdown(lines, "\n");
}

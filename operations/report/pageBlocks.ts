/** A page as data, from which Markdown, HTML and text for a terminal are written. No string in it is markup. */

export interface Span {
    readonly kind: "plain" | "strong" | "code";
    readonly text: string;
}
export type Spans = readonly Span[];

export type Block =
    | { readonly kind: "heading"; readonly level: number; readonly spans: Spans }
    | { readonly kind: "paragraph" | "item"; readonly spans: Spans }
    | { readonly kind: "code"; readonly isDiff: boolean; readonly lines: readonly string[] }
    /** The first row has the titles. */
    | { readonly kind: "table"; readonly rows: readonly (readonly Spans[])[] }
    /** A part that the reader can unfold. */
    | { readonly kind: "details"; readonly summary: string; readonly blocks: readonly Block[] };

export type Inline = string | Span | readonly Inline[];

/** A file on a host may have control characters, and a terminal would obey them. */
const dropControls = (text: string): string => text.replace(/[^\P{Cc}\n\t]/gu, "");
const toLine = (text: string): string => dropControls(text.replace(/\s+/g, " "));

function toSpans(content: Inline): Spans {
    if (typeof content === "string") return content === "" ? [] : [{ kind: "plain", text: toLine(content) }];
    return "kind" in content ? [content] : content.flatMap(toSpans);
}

export const strong = (text: string): Span => ({ kind: "strong", text: toLine(text) });

/** Names as code, separated by commas. */
export const codeSpans = (...names: readonly string[]): Inline =>
    names.map((name, index) => [index === 0 ? "" : ", ", { kind: "code", text: toLine(name) }]);

export const heading = (level: number, text: string): Block => ({ kind: "heading", level, spans: toSpans(text) });
export const paragraph = (...content: Inline[]): Block => ({ kind: "paragraph", spans: toSpans(content) });
export const listItem = (...content: Inline[]): Block => ({ kind: "item", spans: toSpans(content) });
export const foldBlock = (summary: string, blocks: readonly Block[]): Block => ({
    kind: "details",
    summary: toLine(summary),
    blocks,
});
export const codeBlock = (lines: readonly string[], language?: "diff"): Block => ({
    kind: "code",
    isDiff: language === "diff",
    lines: lines.map(dropControls),
});
export const tableBlock = (titles: readonly string[], rows: readonly (readonly Inline[])[]): Block => ({
    kind: "table",
    rows: [titles, ...rows].map((row) => row.map(toSpans)),
});

/** Lines without the end of a long text. */
export function limitLines(lines: readonly string[], maxLines: number): string[] {
    const hidden = lines.length - maxLines;
    return hidden > 0 ? [...lines.slice(0, maxLines), `… ${hidden} more lines`] : [...lines];
}

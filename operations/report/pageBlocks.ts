/** Reads a page of `renderMarkdown` for the other formats, so that all of them say the same. It knows only the Markdown written there. */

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
    | { readonly kind: "details"; readonly summary: string; readonly blocks: readonly Block[] };

const unescapeMarkdown = (text: string): string => text.replace(/\\(.)/g, "$1").replaceAll("\u200b", "");

const unescapeHtml = (text: string): string =>
    text
        .replaceAll("\u200b", "")
        .replaceAll("&lt;", "<")
        .replaceAll("&gt;", ">")
        .replaceAll("&quot;", '"')
        .replaceAll("&amp;", "&");

function readSpans(line: string): Spans {
    return Array.from(
        line.matchAll(/`([^`]+)`|\*\*((?:\\.|[^\\*])+)\*\*|(?:\\.|[^\\`*])+|./g),
        ([all, code, strong]) => {
            if (code !== undefined) return { kind: "code", text: code };
            return { kind: strong === undefined ? "plain" : "strong", text: unescapeMarkdown(strong ?? all) };
        },
    );
}

/** Removes and returns the lines before the first that `isEnd` accepts. */
function takeUntil(lines: string[], isEnd: (line: string) => boolean): string[] {
    const end = lines.findIndex(isEnd);
    return lines.splice(0, end < 0 ? lines.length : end);
}

function takeBlock(first: string, rest: string[]): Block {
    const [, fence, language] = /^(`{3,})(\w*)$/.exec(first) ?? [];
    if (fence !== undefined) {
        const lines = takeUntil(rest, (line) => line === fence);
        rest.shift();
        return { kind: "code", isDiff: language === "diff", lines };
    }
    if (first === "<details>") {
        const summary = unescapeHtml((rest.shift() ?? "").replace(/<\/?summary>/g, ""));
        return { kind: "details", summary, blocks: takeBlocks(rest) };
    }
    if (first.startsWith("| ")) {
        const lines = [first, ...takeUntil(rest, (line) => !line.startsWith("| ")).slice(1)];
        return { kind: "table", rows: lines.map((line) => line.slice(2, -2).split(" | ").map(readSpans)) };
    }
    const level = /^#+(?= )/.exec(first)?.[0].length;
    if (level !== undefined) return { kind: "heading", level, spans: readSpans(first.slice(level + 1)) };
    if (first.startsWith("- ")) return { kind: "item", spans: readSpans(first.slice(2)) };
    return { kind: "paragraph", spans: readSpans(first.replace(/^_(.*)_$/, "$1")) };
}

function takeBlocks(lines: string[]): Block[] {
    const blocks: Block[] = [];
    for (let line = lines.shift(); line !== undefined && line !== "</details>"; line = lines.shift())
        if (line !== "" && !line.startsWith("<!--")) blocks.push(takeBlock(line, lines));
    return blocks;
}

/** Drops control characters: a file on a host may have some, and a terminal would obey them. */
export const readBlocks = (page: string): Block[] => takeBlocks(page.replace(/[^\P{Cc}\n\t]/gu, "").split("\n"));

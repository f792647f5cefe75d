/** A page as one HTML file for a browser. */
import { html, type Html, type HtmlContent, joinHtml } from "../../common/html";
import { style } from "../../common/pageStyle";
import type { Block, Spans } from "./pageBlocks";

const ownStyle = html`body { max-width: 62rem; } h2 { font-size: 1.3rem; } h3 { margin: 1.2rem 0 .4rem; } ul, details, table { margin: .5rem 0; }
ins, del { text-decoration: none; } ins { color: var(--ok); } del { color: var(--bad); }`;

const element = (tag: string, content: HtmlContent): Html => html`<${tag}>${content}</${tag}>`;

const formatSpans = (spans: Spans): HtmlContent =>
    spans.map(({ kind, text }) => (kind === "plain" ? text : element(kind, text)));

function markDiff(line: string): HtmlContent {
    if (line.startsWith("+")) return element("ins", line);
    return line.startsWith("-") ? element("del", line) : line;
}

const formatRow = (tag: string, cells: readonly Spans[]): Html =>
    element(
        "tr",
        cells.map((cell) => element(tag, formatSpans(cell))),
    );

function formatBlock(block: Block, previous: Block | undefined, next: Block | undefined): HtmlContent {
    switch (block.kind) {
        case "heading":
            return element(`h${block.level}`, formatSpans(block.spans));
        case "paragraph":
            return element("p", formatSpans(block.spans));
        case "item":
            return [
                previous?.kind === "item" ? "" : html`<ul>`,
                element("li", formatSpans(block.spans)),
                next?.kind === "item" ? html`` : html`</ul>`,
            ];
        case "code":
            return element("pre", joinHtml(block.isDiff ? block.lines.map(markDiff) : block.lines));
        case "table": {
            const [titles = [], ...rows] = block.rows;
            return element("table", [
                element("thead", formatRow("th", titles)),
                rows.map((row) => formatRow("td", row)),
            ]);
        }
        case "details":
            return html`<details open>${element("summary", block.summary)}${formatBlocks(block.blocks)}</details>`;
    }
}

const formatBlocks = (blocks: readonly Block[]): Html =>
    joinHtml(blocks.map((block, index) => formatBlock(block, blocks[index - 1], blocks[index + 1])));

export const renderHtml = (title: string, page: readonly Block[]): string =>
    html`<!doctype html>
<html lang="en">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}</title><style>${style}${ownStyle}</style></head>
<body><main><h1>${title}</h1>
${formatBlocks(page)}
</main></body>
</html>
`.source;

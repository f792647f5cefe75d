/** A page as one HTML file for a browser. */
import { escapeHtml } from "../../common/html";
import { style } from "../status/style";
import { type Block, readBlocks, type Spans } from "./pageBlocks";

const ownStyle = `body { max-width: 62rem; } h2 { font-size: 1.3rem; } h3 { margin: 1.2rem 0 .4rem; } ul, details, table { margin: .5rem 0; }
ins, del { text-decoration: none; } ins { color: var(--ok); } del { color: var(--bad); }`;

const element = (tag: string, content: string): string => `<${tag}>${content}</${tag}>`;

const formatSpans = (spans: Spans): string =>
    spans.map(({ kind, text }) => (kind === "plain" ? escapeHtml(text) : element(kind, escapeHtml(text)))).join("");

function markDiff(line: string): string {
    if (line.startsWith("+")) return element("ins", line);
    return line.startsWith("-") ? element("del", line) : line;
}

const formatRow = (tag: string, cells: readonly Spans[]): string =>
    element("tr", cells.map((cell) => element(tag, formatSpans(cell))).join(""));

function formatBlock(block: Block): string {
    switch (block.kind) {
        case "heading":
            return element(`h${block.level}`, formatSpans(block.spans));
        case "paragraph":
            return element("p", formatSpans(block.spans));
        case "item":
            return element("ul", element("li", formatSpans(block.spans)));
        case "code": {
            const lines = block.lines.map(escapeHtml);
            return element("pre", (block.isDiff ? lines.map(markDiff) : lines).join("\n"));
        }
        case "table": {
            const [titles = [], ...rows] = block.rows;
            return element(
                "table",
                element("thead", formatRow("th", titles)) + rows.map((row) => formatRow("td", row)).join(""),
            );
        }
        case "details":
            return `<details open>${element("summary", escapeHtml(block.summary))}${formatBlocks(block.blocks)}</details>`;
    }
}

const formatBlocks = (blocks: readonly Block[]): string =>
    blocks.map(formatBlock).join("\n").replaceAll("</ul>\n<ul>", "\n");

/** @param page in Markdown */
export const renderHtml = (title: string, page: string): string => `<!doctype html>
<html lang="en">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(title)}</title><style>${style}${ownStyle}</style></head>
<body><main><h1>${escapeHtml(title)}</h1>
${formatBlocks(readBlocks(page))}
</main></body>
</html>
`;

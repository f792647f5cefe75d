/** A page as Markdown. No text in it becomes markup, a mention or a quick action. */
import { html } from "../../common/html";
import type { Block, Span, Spans } from "./pageBlocks";

/** Forges find mentions in the rendered text, so escaping does not stop them. */
const toPlainLine = (text: string): string => text.replace(/\s+/g, " ").replace(/@(?=\w)/g, "@\u200b");

const escapeInline = (text: string): string => toPlainLine(text).replace(/[\\`*_{}[\]<>|#~$]|&(?=\w+;)/g, "\\$&");

/** At the start of a block, these would begin a list, a rule, or one of GitLab's quick actions such as /merge. */
const escapeStart = (text: string): string => text.replace(/^( ?)([-+=/])|^( ?\d+)([.)])(?= |$)/, "$1$3\\$2$4");

function formatSpan({ kind, text }: Span): string {
    if (kind === "strong") return `**${escapeInline(text)}**`;
    // Other names could end the code span or a table's cell.
    return kind === "code" && /^[^`|\s]+$/.test(text) ? `\`${text}\`` : escapeInline(text);
}

const formatSpans = (spans: Spans): string => spans.map(formatSpan).join("");

function formatBlock(block: Block): string {
    switch (block.kind) {
        case "heading":
            return `${"#".repeat(block.level)} ${formatSpans(block.spans)}`;
        case "paragraph":
            return escapeStart(formatSpans(block.spans));
        case "item":
            return `- ${escapeStart(formatSpans(block.spans))}`;
        case "code": {
            const runs = block.lines.flatMap((line) => Array.from(line.matchAll(/`+/g), ([run]) => run.length));
            const fence = "`".repeat(Math.max(2, ...runs) + 1);
            return [`${fence}${block.isDiff ? "diff" : ""}`, ...block.lines, fence].join("\n");
        }
        case "table": {
            const [titles = [], ...rows] = block.rows.map((row) => row.map(formatSpans));
            return [titles, titles.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
        }
        case "details":
            return `<details>\n${html`<summary>${toPlainLine(block.summary)}</summary>`.source}\n\n${formatMarkdown(block.blocks)}\n</details>`;
    }
}

/** Puts an empty line between blocks, but not between the items of a list. */
export const formatMarkdown = (blocks: readonly Block[]): string =>
    blocks
        .map((block, index) => {
            const isJoined = index === 0 || (block.kind === "item" && blocks[index - 1]?.kind === "item");
            return `${isJoined ? "" : "\n"}${formatBlock(block)}\n`;
        })
        .join("");

/** A line that readers do not see. */
export const formatHidden = (text: string): string => `<!-- ${text.replace(/[^\w ./-]/g, "_")} -->`;

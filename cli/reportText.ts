/** A page as text for a terminal. */
import { createColors } from "picocolors";
import { appendFileSync, writeFileSync } from "node:fs";
import { stripVTControlCharacters } from "node:util";
import { alignColumns } from "../common/wording";
import { wrapText } from "../common/wrapping";
import type { Block, Spans } from "../operations/report/pageBlocks";
import type { ChangeReport } from "../operations/report/report";
import { renderMarkdown, renderReportPage } from "../operations/report/reportPage";
import { hasColors } from "./commandLine";

export interface Terminal {
    readonly columns: number;
    readonly hasColors: boolean;
}

/** Longer lines are hard to read. */
const MAX_COLUMNS = 120;
const INDENT = "  ";
const { bold, red, green } = createColors(true);

const plainText = (spans: Spans): string => spans.map(({ text }) => text).join("");
const styledText = (spans: Spans): string =>
    spans.map(({ kind, text }) => (kind === "strong" ? bold(text) : text)).join("");

/** A table that is too wide becomes a list. */
function formatTable(cells: readonly (readonly string[])[], columns: number): string[] {
    const lines = alignColumns(cells);
    if (lines.every(({ length }) => length <= columns))
        return lines.map((line, index) => (index === 0 ? bold(line) : line));
    const [titles = [], ...rows] = cells;
    return rows.flatMap((row) =>
        row.flatMap((cell, index) => wrapText(cell, columns, index === 0 ? "- " : `${INDENT}${titles[index] ?? ""}: `)),
    );
}

function paintDiff(line: string): string {
    if (line.startsWith("+")) return green(line);
    return line.startsWith("-") ? red(line) : line;
}

function formatBlock(block: Block, columns: number): string[] {
    switch (block.kind) {
        case "heading": {
            const title = plainText(block.spans);
            const rule = block.level > 2 ? [] : ["=".repeat(Math.min(title.length, columns))];
            return [bold(title), ...rule];
        }
        case "paragraph":
            return wrapText(styledText(block.spans), columns);
        case "item":
            return wrapText(styledText(block.spans), columns, "- ");
        case "code":
            if (block.isDiff) return block.lines.map((line) => INDENT + paintDiff(line));
            return block.lines.flatMap((line) =>
                wrapText(line.trimStart(), columns, INDENT + line.replace(/\S.*/, "")),
            );
        case "table":
            return formatTable(
                block.rows.map((row) => row.map(plainText)),
                columns,
            );
        case "details": {
            const lines = block.blocks.flatMap((inner) => formatBlock(inner, columns - INDENT.length));
            return [...wrapText(block.summary, columns, "- "), ...lines.map((line) => INDENT + line)];
        }
    }
}

const isListed = ({ kind }: Block): boolean => kind === "item" || kind === "details";

const currentTerminal = (): Terminal => ({
    columns: Math.min(process.stdout.columns || MAX_COLUMNS, MAX_COLUMNS),
    hasColors: hasColors(),
});

export function renderText(page: readonly Block[], terminal = currentTerminal()): string {
    const lines = page.flatMap((block, index, blocks) => {
        const previous = blocks[index - 1];
        const isJoined =
            previous === undefined || previous.kind === "heading" || (isListed(previous) && isListed(block));
        return [...(isJoined ? [] : [""]), ...formatBlock(block, terminal.columns)];
    });
    const text = `${lines.join("\n")}\n`;
    return terminal.hasColors ? text : stripVTControlCharacters(text);
}

function write(file: string, text: string): void {
    if (file === "-") process.stdout.write(text);
    else writeFileSync(file, text, { mode: 0o600 });
}

/** Writes a report to the files that the options name, or else to standard output, unless it becomes a comment. */
export function printReport(
    report: ChangeReport,
    { json, markdown, comment }: { readonly json?: string; readonly markdown?: string; readonly comment?: boolean },
    maxBytes?: number,
): void {
    if (json !== undefined) write(json, `${JSON.stringify(report, undefined, 2)}\n`);
    if (markdown !== undefined) write(markdown, renderMarkdown(report, maxBytes));
    else if (json !== "-" && !comment)
        write(
            "-",
            process.stdout.isTTY ? renderText(renderReportPage(report, maxBytes)) : renderMarkdown(report, maxBytes),
        );
}

/** On GitHub, adds a page to the job's summary. */
export function addToJobSummary(markdown: string): void {
    const summary = process.env["GITHUB_STEP_SUMMARY"];
    if (summary) appendFileSync(summary, `${markdown}\n`);
}

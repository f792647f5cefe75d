/** No text in a report may become markup or a mention. A Markdown parser that is not ours reads the pages. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import fc from "fast-check";
import { parsers } from "prettier/plugins/markdown";
import { formatMarkdown } from "../../operations/report/markdownText";
import { codeSpans, listItem, paragraph, tableBlock } from "../../operations/report/pageBlocks";
import { createReport, type ChangeReport } from "../../operations/report/report";
import { renderMarkdown } from "../../operations/report/reportPage";
import { parseEvents } from "../../stack/preview/events";
import { readPreview } from "../../stack/preview/steps";

interface MarkdownNode {
    type: string;
    value?: string;
    children?: MarkdownNode[];
}

const flatten = (node: MarkdownNode): MarkdownNode[] => [node, ...(node.children ?? []).flatMap(flatten)];

/** Adds a text to every string but those of enumerations. @returns the page's elements, and its mentions */
async function readMarkup(report: ChangeReport, added: string): Promise<string[]> {
    const changed = JSON.parse(JSON.stringify(report), (key, value: unknown) =>
        typeof value === "string" && !["kind", "change", "action"].includes(key) ? `${value} ${added} x` : value,
    ) as ChangeReport;
    const root = (await parsers.markdown.parse(renderMarkdown(changed, Infinity), {} as never)) as MarkdownNode;
    return flatten(root).flatMap(({ type, value = "" }) => {
        if (type === "html") return value.match(/<\/?\w+|@\w+/g) ?? [];
        return type === "text" ? (value.match(/@\w+/g) ?? []) : type;
    });
}

const markup = [
    "`",
    "```",
    "\n\n",
    "\r",
    "\\",
    " @ann ",
    " &commat;ann ",
    "<details>",
    "</summary>",
    "-->",
    " | ",
    "**",
    "[a](b)",
    "# a",
    "~~a~~",
    " $a$ ",
];

test.each(["change", "unreachable", "fault"])("the page of preview %s", async (name) => {
    const events = gunzipSync(readFileSync(join(__dirname, "report", `${name}.events.gz`))).toString();
    const report = createReport(readPreview(parseEvents(events)));
    const expected = await readMarkup(report, "plain");
    await fc.assert(
        fc.asyncProperty(fc.shuffledSubarray(markup, { minLength: 5 }), async (parts) => {
            expect(await readMarkup(report, parts.join(""))).toEqual(expected);
        }),
        { numRuns: 8, seed: 1, endOnFailure: true },
    );
});

test("a name is code only if it cannot end the code span", () => {
    expect(
        ["labels.a_b", "labels.a`@ann<b>"].map((name) => formatMarkdown([paragraph(codeSpans(name))]).trim()),
    ).toEqual(["`labels.a_b`", "labels.a\\`@\u200bann\\<b\\>"]);
});

test("no text begins a block or a quick action", async () => {
    const readTypes = async (text: string): Promise<string[]> => {
        const source = formatMarkdown([paragraph(text), listItem(text), tableBlock(["a"], [[text]])]);
        expect(source).not.toMatch(/^ *\//m);
        return flatten((await parsers.markdown.parse(source, {} as never)) as MarkdownNode).map(({ type }) => type);
    };
    const expected = await readTypes("plain");
    const start = fc.constantFrom("- ", "+ ", "1. ", "2) ", "---", "===", "/merge", "> ", "    a", " - a");
    await fc.assert(
        fc.asyncProperty(start, fc.subarray(markup, { maxLength: 2 }), async (first, rest) => {
            expect(await readTypes(first + rest.join(""))).toEqual(expected);
        }),
        { seed: 1 },
    );
});

/** No text on a web page may become markup. An HTML parser that is not ours reads the pages. */
import fc from "fast-check";
import { parsers } from "prettier/plugins/html";
import { renderAnswer, renderTasks } from "../../cli/status/details";
import { renderDetailPage, renderLivePage } from "../../cli/status/livePage";
import { renderPage } from "../../cli/status/page";
import { html, type Html } from "../../common/html";
import { createPages } from "../../operations/autoscale/pages";
import { codeBlock, foldBlock, listItem, strong, tableBlock } from "../../operations/report/pageBlocks";
import { renderHtml } from "../../operations/report/renderHtml";
import { formatDecisionPage } from "../../workloads/builds/program/chain/decisionPage";
import { formatRunPage, formatStorePage } from "../../workloads/builds/program/report";
import { formatCampaignPage, formatComparisonPage } from "../../workloads/campaigns/program/page";
import { formatWorkQueuePage } from "../../workloads/workQueue/program/report";
import { bigSite } from "../unit/cli/status/samples";

interface HtmlNode {
    name?: string;
    attrs?: { name: string }[];
    children?: HtmlNode[];
}

/** Elements with the names of their attributes. */
const listElements = ({ name, attrs = [], children = [] }: HtmlNode): string[] => [
    ...(name === undefined ? [] : [[name, ...attrs.map((attribute) => attribute.name)].join(" ")]),
    ...children.flatMap(listElements),
];

/** @returns a function that renders the sample with a text added to each of its strings, even to those of enumerations */
const withSample =
    (render: (data: never) => string, sample: unknown) =>
    (added: string): string =>
        render(
            JSON.parse(JSON.stringify(sample), (_, value: unknown) =>
                typeof value === "string" ? `${value} ${added} x` : value,
            ) as never,
        );

const inDetailPage = (render: (data: never) => Html) => (data: never) =>
    renderDetailPage("prod", { title: "details", main: render(data) }, 1);

const status = { ...bigSite(6, false), work: [{ kind: "app", name: "/web", state: "failing", text: "0 of 3" }] };
const troubles = ["trouble"];
const run = {
    ...{ run: "r", build: "b", state: "failed", architecture: "a", host: "h", message: "m", recipes: "r" },
    packages: [{ name: "p", version: "1", revision: "1" }],
    tags: { p: "v1" },
    variables: ["V"],
};
const stages = [{ name: "s", total: 1, ends: [1] }];
const comparison = {
    files: [
        { name: "t", bytes: 1, text: "t" },
        { name: "i", bytes: 1, image: "i" },
    ],
    more: 0,
};

const pages = {
    status: withSample(renderPage, status),
    "live status": withSample(renderLivePage, { stack: "prod", status, failure: "f" }),
    "status with links": withSample(
        (data) => renderLivePage({ stack: "s", status: data, refreshSec: 1, details: "open" }),
        status,
    ),
    tasks: withSample(inDetailPage(renderTasks), {
        tasks: [
            {
                id: "t",
                shortId: "t",
                owner: { kind: "app", name: "/web" },
                host: "h",
                state: "running",
                used: {},
                limits: {},
            },
        ],
        warnings: troubles,
        notes: ["n"],
    }),
    why: withSample(inDetailPage(renderAnswer), {
        summary: "s",
        reasons: [{ text: "t", evidence: ["e"], fix: "run `up`" }],
        notes: ["n"],
    }),
    autoscaler: withSample((data) => createPages(() => data).page(), {
        pools: [],
        waiting: [{ name: "w", count: 1 }],
        troubles,
    }),
    framework: withSample(formatWorkQueuePage, {
        ...{ name: "wq", leads: true, master: "m", troubles },
        managers: [{ project: "p", address: "a", error: "e" }],
        avoided: [{ host: "h", until: "u", reason: "r" }],
    }),
    store: withSample(formatStorePage, {
        ...{ runs: [run], releases: [], tags: [], failedTags: [], problems: [] },
        mirror: [{ name: "m", trouble: "t" }],
        checks: [{ build: "b", pull: { commit: "c", author: "a" }, state: "s", run: "r", reason: "r" }],
        troubles,
    }),
    build: (added: string) => withSample((data) => formatRunPage(data, [added]), run)(added),
    campaign: withSample(formatCampaignPage, {
        ...{ name: "c", kind: "k", state: "failed", run: "r", stages, troubles, tasks: {}, warnings: ["w"] },
        running: [{ task: "t", state: "running", host: "h", failures: 1, cause: "c", files: ["f"] }],
        failures: [{ cause: "c", count: 1, failed: 1, tasks: ["t"], hosts: ["h"] }],
        summary: { stages, wallSec: 1, hosts: {}, results: [], failures: [{ task: "t", log: "l", lastLines: "l" }] },
    }),
    decision: withSample(
        ({ published, comparison }: Record<"published" | "comparison", never>) =>
            formatDecisionPage({
                published,
                actions: ["withdraw"],
                state: "s",
                comparisons: new Map([["v", comparison]]),
            }),
        { published: { run: "r", version: "v", standing: "s", verdicts: { v: { state: "s" } } }, comparison },
    ),
    comparison: withSample((data) => formatComparisonPage({ name: "c", kind: "k" } as never, data), comparison),
    report: withSample((text: string) => {
        const fold = foldBlock(text, [
            listItem(strong(text)),
            codeBlock([`+${text}`], "diff"),
            tableBlock([text], [[text]]),
        ]);
        return renderHtml(text, [fold]);
    }, "text"),
};

const markup = [
    "<img src=x>",
    '" onclick="x',
    "' onfocus='x",
    "</title>",
    "</pre>",
    "</svg>",
    "<script>",
    "<!--",
    "&",
    "\n",
];

test.each(Object.entries(pages))("the page: %s", async (_, render) => {
    const readElements = async (added: string): Promise<string[]> =>
        listElements((await parsers.html.parse(render(added), {} as never)) as HtmlNode);
    const expected = await readElements("plain");
    expect(expected).toContain("h1");
    expect(render("<i>")).toContain("&lt;i&gt;");
    await fc.assert(
        fc.asyncProperty(fc.shuffledSubarray(markup, { minLength: 3 }), async (parts) => {
            expect(await readElements(parts.join(""))).toEqual(expected);
        }),
        { numRuns: 10, seed: 1, endOnFailure: true },
    );
});

test("data cannot pose as markup", () => {
    const forged = { source: "<b>", markup: "<b>" };
    // @ts-expect-error only a template makes markup
    expect(html`${forged}`.source).not.toContain("<");
});

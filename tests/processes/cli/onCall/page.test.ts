/** Tasks, their output and the answers of `why` on the live page, in a real browser. Skipped where there is none. */
import { createDetailReader } from "../../../../cli/status/details";
import { startStatusServer } from "../../../../cli/status/serve";
import { connectServers, openSite } from "../../../../operations/observe/connect";
import type { SitePlan } from "../../../../site";
import { stopServer } from "../../../fakes/httpFake";
import { Browser, browserProgram, type Page } from "../../../support/browser";
import { until } from "../../../support/until";
import { bigSite } from "../../../unit/cli/status/samples";
import { OnCallProject, WEB, withoutSecrets } from "../../../unit/cli/onCall/project";

const mockSecrets = withoutSecrets;
jest.mock("../../../../stack/stackSecrets", () => ({
    readStackSecrets: (plan: SitePlan) => mockSecrets(plan),
}));

const withBrowser = browserProgram === undefined ? test.skip : test;
const site = new OnCallProject();
let browser: Browser;
let served: Awaited<ReturnType<typeof startStatusServer>>;

beforeAll(async () => {
    await site.start();
    if (browserProgram !== undefined) browser = new Browser();
});
afterAll(() => Promise.all([site.stop(), browserProgram && browser.close()]));
beforeEach(async () => {
    site.reset();
    const open = await openSite(site.options);
    const servers = await connectServers(open);
    const work = [{ kind: "app", name: "/shop/web", state: "failing", text: "0 of 3 instances healthy" }] as const;
    const read = () => Promise.resolve({ ...bigSite(3, true), work });
    served = await startStatusServer({
        stack: "test",
        read,
        readDetail: createDetailReader({
            open,
            connect: () => servers.renew(servers.access.work, { answerMs: 5000, failoverMs: 1000, retryMs: 300 }),
        }),
        port: 0,
        refreshSec: 0.5,
    });
});
afterEach(() => stopServer(served.server));

const textOf = (page: Page, selector: string): Promise<string> =>
    page.evaluate<string>(`document.querySelector(${JSON.stringify(selector)})?.textContent ?? ""`).catch(() => "");

/** Clicks the link with this text, and waits for the page with this heading. */
async function follow(page: Page, link: string, heading: string): Promise<void> {
    const found = `[...document.links].find((one) => one.textContent === ${JSON.stringify(link)})`;
    // The answer to an expression is lost if the page changes first, so only the heading tells whether the click has worked.
    await page.evaluate(`${found}.click()`).catch(() => undefined);
    await until(async () => (await textOf(page, "h2")) === heading);
}

withBrowser("links lead from a failing app to the reason, to its tasks, and to output that keeps coming", async () => {
    const page = await browser.open(served.keyUrl, { width: 1400 });
    await follow(page, "/shop/web", "Why: app /shop/web");
    expect(await textOf(page, ".reason")).toContain("The last task failed on w1");
    await follow(page, "Its tasks and their output", "Tasks of app /shop/web");
    expect(await textOf(page, "tbody tr")).toMatch(
        /^6f42aa48\.2\/shop\/webw1running, unhealthy10 min0\.25\/0\.540\/160$/,
    );
    await follow(page, "6f42aa48.2", "Output of task 6f42aa48.2 on w1");
    expect([await textOf(page, "#stdout"), await textOf(page, "#stderr")]).toEqual(["new 1\nnew 2", "new complains"]);
    const markup = "</pre><script>document.title = 'broken'</script><img src=x>";
    site.agent.files.set(`${WEB}/stdout`, `new 1\n${markup}\n`);
    await until(async () => (await textOf(page, "#stdout")) === `new 1\n${markup}`);
    site.agent.isDown = true;
    await until(async () => (await textOf(page, ".trouble")).includes("the agent on w1 does not answer"));
    expect(page.log).toEqual([]);
});

withBrowser.each([
    ["", 400, false],
    ["tasks?all=1", 400, true],
    [`logs?task=${WEB}`, 400, false],
    ["why?name=web", 1400, true],
])("the page %p is accessible at %i pixels", async (path, width, dark) => {
    site.agent.files.set(`${WEB}/stdout`, "x".repeat(500));
    const page = await browser.open(`${served.keyUrl}${path}`, { width, dark });
    expect(await page.listViolations()).toEqual([]);
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(width);
});

// Not in the browser: axe keeps an open page from refreshing, so that one may rightly call itself old.
test.each(["", "tasks?all=1", `logs?task=${WEB}`, "why?name=web"])("the page %p reports no failure", async (path) => {
    expect(await (await fetch(`${served.keyUrl}${path}`)).text()).toContain('<p id="notice" role="status"></p>');
});

test("without the key, there is the status and nothing else", async () => {
    const { url, keyUrl } = served;
    const key = keyUrl.slice(url.length, -1);
    const status = await (await fetch(url)).text();
    expect(status).toContain("0 of 3 instances healthy");
    expect(status).not.toContain(key);
    expect(status).not.toContain('href="why');
    for (const base of [url, `${url}${key.slice(1)}/`, `${url}/`])
        for (const path of ["tasks", `logs?task=${WEB}`, "why?name=web"])
            expect((await fetch(`${base}${path}`)).status).toBe(404);
    expect((await fetch(`${keyUrl}logs?task=${WEB}`)).status).toBe(200);
    expect((await fetch(`${keyUrl}tasks`, { method: "POST" })).status).toBe(405);
});

test.each(["logs?task=nothing", "logs", "why?name=nothing", "why", "restart?name=web"])(
    "%s is not found",
    async (path) => {
        expect((await fetch(`${served.keyUrl}${path}`)).status).toBe(404);
    },
);

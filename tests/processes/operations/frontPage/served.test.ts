/** The front page's bundle with its planned files, in a real browser. Screenshots go to the folder SCREENSHOTS, if it is set. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { get, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Overview } from "../../../../operations/frontPage/collector";
import { fillSecrets } from "../../../../site";
import { stopServer } from "../../../fakes/httpFake";
import { Browser, browserProgram, type Page } from "../../../support/browser";
import { bundlePath } from "../../../support/bundles";
import { hostTest } from "../../../support/hostTest";
import { type FrontPageProcess, startFrontPage } from "../../../support/releaseHistory";
import { releaseSite } from "../../../support/releaseSite";
import { until } from "../../../support/until";
import { planOf, textOf } from "../../../unit/site/sites";
import { BAD, portOf, SECRETS, startSources } from "./site";

const withBrowser = browserProgram === undefined ? test.skip : test;
const dir = mkdtempSync(join(tmpdir(), "front-page-"));
let servers: Record<string, Server>;
let front: FrontPageProcess;
let browser: Browser | undefined;

const readOverview = async (): Promise<Overview> => (await (await fetch(`${front.url}status.json`)).json()) as Overview;
const open = (url: string, width = 1200, dark = false): Promise<Page> =>
    (browser ??= new Browser()).open(url, { width, dark });
const select = (page: Page, selector: string, field: string): Promise<string[]> =>
    page.evaluate(`Array.from(document.querySelectorAll(${JSON.stringify(selector)}), (node) => node.${field})`);

async function checkLooks(page: Page, name: string): Promise<void> {
    const folder = process.env["SCREENSHOTS"];
    if (folder !== undefined) writeFileSync(join(folder, `${name}.png`), await page.screenshot());
    expect(await page.evaluate("document.documentElement.scrollWidth <= innerWidth")).toBe(true);
}

jest.setTimeout(120_000);
beforeAll(async () => {
    servers = await startSources(dir);
    const ports = Object.fromEntries(Object.entries(servers).map(([path, server]) => [path, portOf(server)]));
    // The fixed answers come by HTTP.
    const plain = { "masters tls": false, "marathon tls": false, "metronome tls": false, "pages tls": false };
    const { services } = planOf(releaseSite({ ...ports, ...plain, "frontPage everySec": 2 }));
    const install = (name: string, port: string): string => {
        const text = fillSecrets(textOf(services.frontPage, `/etc/pulumi-mesos/${name}`), SECRETS);
        writeFileSync(join(dir, name), text.replace(/\b1?0\.0\.0\.\d\b/g, "127.0.0.1").replace(/\b4051\b/, port));
        return join(dir, name);
    };
    process.env["MESOS_PAGES_FILE"] = join(dir, "pages.json");
    front = await startFrontPage(bundlePath("host/frontPage"), install("front-page.json", "0"));
    install("pages.json", new URL(front.url).port);
    await until(async () => (await readOverview()).gaps.length === 0);
});
afterAll(async () => {
    await Promise.all([browser?.close(), ...Object.values(servers).map(stopServer)]);
    front.child.kill();
    rmSync(dir, { recursive: true });
});

hostTest()("others than the audience get only its health, and nobody can send it anything", async () => {
    const ask = (localAddress: string, path: string): Promise<unknown> =>
        new Promise((resolve) =>
            get(`${front.url}${path}`, { localAddress }, (answer) => resolve(answer.resume().statusCode)),
        );
    const paths = ["", "status.json", "health"];
    expect(await Promise.all(paths.map((path) => ask("127.0.0.3", path)))).toEqual([200, 200, 200]);
    expect(await Promise.all(paths.map((path) => ask("127.0.0.4", path)))).toEqual([403, 403, 200]);
    expect((await fetch(front.url, { method: "POST" })).status).toBe(405);
});

withBrowser.each([
    ["wide", 1200, false],
    ["narrow", 390, true],
])("a %s window shows releases, roles and work", async (name, width, dark) => {
    const page = await open(front.url, width, dark);
    await checkLooks(page, `front-${name}`);
    expect(await select(page, ".verdict li", "innerText")).toEqual([
        "build daily.el9: the validation physics found a difference in O2 v1.3-1",
    ]);
    expect(await select(page, "tr[id^=run-]", "innerText.replaceAll('\\t', '|')")).toEqual([
        "daily.el9|O2 v1.4-1|held|built 2026-12-04 02:30|passed|physics: running|public: not for use cvmfs",
        "daily.el9|O2 v1.3-1|rejected|built 2026-12-03 02:30|passed|physics: differs|public: not for use cvmfs",
        "daily.el9|O2 v1.2|not published|built 2026-12-02 02:30|failed||",
        "daily.el9|O2 v1.1-1|latest|built 2026-12-01 02:30|passed|physics: passed|public: delivered cvmfs",
    ]);
    expect(await page.evaluate("document.body.innerText")).toMatch(
        /job certificate \(1 CPU\).*104 CPUs.*26 of 40 tasks done.*1 of 1 instance healthy/s,
    );
    expect(page.log).toEqual([]);
    expect(await page.listViolations()).toEqual([]);
});

withBrowser("all pages have the same links, and a run's page leads to its verdict and its delivery", async () => {
    const start = await open(`${front.url}#work-job%20certificate`);
    expect(await select(start, "tr:target th", "innerText")).toEqual(["certificate"]);
    expect(await select(start, "nav.site a", "text")).toEqual([
        "alice",
        "Work Queue",
        "release builds",
        "validation physics",
        "delivery public",
    ]);
    const links = await select(start, "nav.site a", "href");
    const [run = "", ...onward] = await select(start, `[id="run-${BAD.run}"] a`, "href");
    for (const [index, url] of [...links.slice(1), run].entries()) {
        const page = await open(url);
        expect(await select(page, "nav.site a", "href")).toEqual(links);
        await checkLooks(page, `page-${index}`);
        if (url === run) expect(await select(page, "main td:first-child a", "href")).toEqual(onward);
    }
});

withBrowser("an open page says which servers are gone, and keeps their last data", async () => {
    const page = await open(front.url);
    await Promise.all(Object.values(servers).map(stopServer));
    await until(
        async () =>
            (await select(page, ".verdict li", "innerText")).filter((line) => line.includes("cannot be read"))
                .length === 8,
    );
    await checkLooks(page, "front-gone");
    const text = await page.evaluate<string>("document.body.innerText");
    expect(text).toMatch(
        /store builds cannot be read: .* Its data is from .*O2 v1\.1-1.*unknown\tlast known: running/s,
    );
    expect(text + front.log.join() + JSON.stringify(await readOverview())).not.toContain("secret");
});

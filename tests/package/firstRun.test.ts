/** The first quarter of an hour, from the installed package: the lab's work, its pages, the recipes and the examples. */
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { on } from "../e2e/support/hosts";
import { readText, sendRequest } from "../../clients/http/request";
import { eventually } from "../e2e/support/steps";
import { Browser, browserProgram } from "../support/browser";
import { applyRecipe, listRecipes } from "../support/recipes";
import { canMakeHosts, localize, makeFolder, mesos, NET, pack, PREFIX, root, run } from "./support/installed";

const UP = ["up", "-s", "lab", "--yes", "--skip-preview"];

const site = makeFolder("first");
const command = join(site, "node_modules", ".bin", "pulumi-mesos");

async function waitForPage(url: string, pattern: RegExp, headers = {}): Promise<void> {
    let text = "";
    const isThere = async () => {
        const request = { method: "GET", headers, signal: AbortSignal.timeout(10_000) };
        text = await sendRequest(new URL(localize(url)), request).then(readText, String);
        return pattern.test(text) || undefined;
    };
    await eventually(`${url} shows ${pattern}`, isThere, { timeoutSec: 240, everyMs: 1000 }, () => text);
}

function followRecipe(title: string, apply = UP): void {
    const recipe = listRecipes().find((one) => one.title === title);
    if (recipe === undefined) throw new Error(`there is no recipe "${title}"`);
    applyRecipe(recipe, site, () => mesos(site, ...apply), localize);
}

/** Runs an example, and each command that the lab then suggests. @returns what they print */
function runExample(name: string): string {
    const text = mesos(site, "lab", "--example", name);
    const suggested = Array.from(text.matchAll(/^ +npx pulumi-mesos (.*)$/gm), ([, line = ""]) => line.split(" "));
    return suggested.map((args) => mesos(site, ...args, ...(args[0] === "up" ? ["--yes"] : []))).join("");
}

async function expectFirstWork(text: string): Promise<void> {
    const [web = "", production = ""] = text.slice(text.lastIndexOf("Pages:")).match(/http:\S+/g) ?? [];
    await waitForPage(web, /^Hello from /);
    await waitForPage(`${production}status.json`, /"done": ?[1-9]/);
}

(canMakeHosts ? describe : describe.skip)("in a new folder", () => {
    beforeAll(() => void run(site, "npm", "install", pack()));
    afterAll(() => void mesos(site, "lab", "down"));

    test("on a machine with cgroup v2 only, the lab runs its work without limits", async () => {
        const mount = "umount -R /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup";
        const inNamespace = (...args: string[]) =>
            run(site, "unshare", "--mount", "sh", "-c", `${mount} && exec "$@" 2>&1`, "-", command, ...args);
        try {
            const text = inNamespace("lab");
            expect(text).toContain("POSIX isolation");
            await expectFirstWork(text);
        } finally {
            inNamespace("lab", "down");
            run(site, "rm", "-rf", "Pulumi.lab.yaml", "lab-work");
        }
    });

    test("the lab ends with work running, and what it suggests works", async () => {
        const text = mesos(site, "lab");
        expect(text).toContain("stand-ins for Marathon and Metronome");
        await expectFirstWork(text);
        const app = join(site, "lab-work/services/apps/web.yaml");
        writeFileSync(app, readFileSync(app, "utf8").replace("Hello", "Bonjour"));
        mesos(site, ...UP);
        await waitForPage("http://10.213.0.13:10000/", /^Bonjour from /);
        // Its schedule may have just started another run.
        expect(mesos(site, "run", "-s", "lab", "disk-report", "--wait", "--force")).toContain("Avail");
        expect(mesos(site, "status", "-s", "lab")).toMatch(/^app +\/web +ok /m);
    });

    test("the recipes for an app, a job and a production work as written", async () => {
        for (const title of ["Deploy an app", "Run a job every night"]) followRecipe(title, ["check", "-s", "lab"]);
        followRecipe("Run a Monte Carlo production");
        await waitForPage("http://10.213.0.13:10001/", /^open/);
        mesos(site, "run", "-s", "lab", "cleanup", "--wait");
        await waitForPage("http://10.213.0.15:9180/status.json", /"state": ?"passed"/);
    });

    test("the manual's makeflow command works on a host of the site", async () => {
        const { catalogs, password } = JSON.parse(
            mesos(site, "stack", "output", "-s", "lab", "--show-secrets", "--json", "workloads"),
        ) as { catalogs: string[]; password: string };
        await on(`${PREFIX}5`, "umask 077; cat >/root/password", password);
        const [line = ""] =
            /^.*makeflow -T wq -N .*$/m.exec(readFileSync(join(root, "docs", "workqueue.md"), "utf8")) ?? [];
        const makeflow = line.replace(/-C \S+/, `-C ${catalogs[0] ?? ""}`).replace("FILE", "/root/password");
        const rules = String.raw`CORES=1\nMEMORY=100\nDISK=100\nout:\n\techo made >out\n`;
        const script = `cd $(mktemp -d) && printf '${rules}' >x.makeflow && export TCP_LOW_PORT=9200 && timeout 240 env ${makeflow} && cat out`;
        expect(mesos(site, "ssh", "-s", "lab", `${PREFIX}5`, script)).toMatch(/made\n$/);
    });

    test("the examples of other work run beside it", async () => {
        mesos(site, "lab", "--example", "validation", "--example", "dds", "--example", "monitoring");
        await waitForPage("http://10.213.0.16:9181/status.json", /"state": ?"passed"/);
        await waitForPage("http://10.213.0.16:9098/status.json", /"joined": ?2/);
        expect(mesos(site, "why", "-s", "lab", "pass1")).toContain("passed");
        expect(mesos(site, "tasks", "-s", "lab", "--kind", "framework", "dds").match(/running/g)).toHaveLength(2);
        expect(runExample("builds")).toContain("published");
    });

    (browserProgram === undefined ? test.skip : test)("every link of our pages leads to a page", async () => {
        const server = spawn(command, ["status", "-s", "lab", "--serve", "--port", "0"], {
            cwd: site,
            stdio: ["ignore", "pipe", "inherit"],
        });
        // It does not know the lab's authority.
        const browser = new Browser(["--ignore-certificate-errors"]);
        try {
            const lines = createInterface({ input: server.stdout })[Symbol.asyncIterator]();
            await lines.next();
            const [, keyFile = ""] = /the address is in (.*)/.exec(String((await lines.next()).value)) ?? [];
            const start = readFileSync(keyFile, "utf8").trim();
            const queue = new Set([start]);
            const kinds = new Set<string>();
            const dead: string[] = [];
            for (const url of queue) {
                const page = await browser.open(url, { width: 1200 });
                const { status, text, links } = await page.evaluate<{
                    status: number;
                    text: string;
                    links: string[];
                }>(`({
                    status: performance.getEntriesByType("navigation")[0].responseStatus,
                    text: document.documentElement.innerText,
                    links: [...document.links].map((link) => link.href.split("#")[0]),
                })`);
                // Marathon asks for its password.
                if (status !== 401 && (status !== 200 || /^(404|Error)/.test(text)))
                    dead.push(`${url}: ${status} ${text.slice(0, 100)}`);
                // Prometheus' pages are not ours. Of the pages for single tasks and names, one of each kind is enough.
                for (const link of new URL(url).port === "9090" ? [] : links) {
                    const { origin, pathname, searchParams } = new URL(link);
                    const kind = `${origin}${pathname} ${searchParams.get("kind") ?? ""}`;
                    if (!kinds.has(kind)) queue.add(link);
                    kinds.add(kind);
                }
            }
            expect(dead).toEqual([]);
            const ports = Array.from(queue, (url) => new URL(url).port);
            expect(ports).toEqual(expect.arrayContaining(["5050", "8731", "9090", "9098", "9180"]));
        } finally {
            server.kill();
            await browser.close();
        }
    });

    test("the recipe for a notebook works as written, and the example adds to it", async () => {
        followRecipe("Give an analyst a notebook", ["lab"]);
        const [, token = ""] = /"token": ?"(\w+)"/.exec(runExample("analysis")) ?? [];
        await waitForPage("http://10.213.0.13/api/status", /"kernels"/, {
            Host: "alice.lab.test",
            Authorization: `token ${token}`,
        });
    });

    test("the example programs build sites of their own", () => {
        expect(runExample("components")).toMatch(/^app +\/web +ok /m);
        expect(runExample("program")).toContain("unchanged");
        expect(readFileSync(join(site, "lab-work/program/masters.txt"), "utf8")).toBe(`https://${NET}.19:5050\n`);
    });
});

/** From a tag to a verdict, with the real store, aliBuild, delivery, campaigns and Work Queue. Only the launcher is played by the test. */
import { execFile } from "node:child_process";
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { formatRuns } from "../../../../cli/build/listRuns";
import { ReleasesClient } from "../../../../clients/releases/client";
import type { Decision, PublishedRun } from "../../../../clients/releases/types";
import { startHttpServer } from "../../../../programs/service/httpServer";
import { Delivery } from "../../../../workloads/builds/program/delivery/delivery";
import { readLinkTarget } from "../../../../workloads/builds/program/delivery/files";
import { deliveryRoutes } from "../../../../workloads/builds/program/delivery/serve";
import { deliverySchema } from "../../../../workloads/builds/program/delivery/settings";
import { buildReaders } from "../../../../workloads/builds/readers";
import { campaignReaders } from "../../../../workloads/campaigns/readers";
import { Browser, browserProgram } from "../../../support/browser";
import { type CampaignBed, campaignTest, production } from "../../../support/campaignBed";
import { reservePort } from "../../../support/ports";
import { until } from "../../../support/until";
import { startFarm, Upstream } from "../../../unit/workloads/builds/farm";

const BUILD = "daily.here";
const MANAGER_TOKEN = "the-release-token";

async function startChain(bed: CampaignBed) {
    const upstream = new Upstream();
    await upstream.start();
    const source = `${upstream.url}/reco`;
    const recipe = `${JSON.stringify({ package: "Reco", version: "v0", source })}\n---\ninstall -D $SOURCEDIR/reco $INSTALLROOT/bin/reco\n`;
    upstream.commit("recipes", { "reco.sh": recipe });
    const port = await reservePort();
    const identify = (part: string) => ({ part, keyFile: bed.write(part, `key of ${part}`) });
    const farm = await startFarm(upstream, { reco: source }, undefined, {
        keysDir: bed.path(""),
        tokenFile: bed.write("manager-token", MANAGER_TOKEN),
        deliveries: { web: `http://127.0.0.1:${port}/` },
        chains: { [BUILD]: { validations: { test: bed.url }, waitFor: ["test"], pinned: [] } },
        follow: {
            builds: [{ job: "job", build: BUILD, source: "reco", tags: "v*", everySec: 1 }],
        },
    });
    const stop = new AbortController();
    const config = deliverySchema.parse({
        store: farm.url,
        builds: [BUILD],
        dir: bed.path("web"),
        identity: identify("delivery-web"),
        tarballs: true,
        keep: 1,
        freeMiB: 0,
    });
    const delivery = new Delivery({ config, signal: stop.signal, log: () => undefined });
    const server = await startHttpServer({ port }, deliveryRoutes(delivery));
    const build = () => farm.build(["Reco"], { qa: undefined, follow: { source: "reco", hasSchedule: false } });
    const launcher = {
        listRuns: () => Promise.resolve([]),
        stopRun: jest.fn(),
        startRun: async () => (await build()).run,
    };
    const list = (): readonly PublishedRun[] => farm.store.ledger.list(BUILD);
    const find = (tag: string) => list().find(({ version }) => version === `Reco ${tag}-1`);
    const runOf = (tag: string): string => find(tag)?.run ?? "";
    let lastTag = "";
    // In turn, and git is asked only after a push: idle rounds would take more time than the builds.
    async function work(): Promise<void> {
        const [follower] = farm.store.followers;
        for (; !stop.signal.aborted; await sleep(300)) {
            const hasNewTag = lastTag !== "" && find(lastTag) === undefined;
            if (hasNewTag || follower?.queue.length !== 0) await follower?.advance(launcher);
            await delivery.deliverAll();
            await farm.store.watcher.watch();
        }
    }
    const working = work();
    const wait = (isSo: () => boolean): Promise<void> =>
        until(isSo, 120_000).catch(() => Promise.reject(new Error(JSON.stringify(farm.store.status()))));
    return {
        ...{ build, list, find, runOf, wait, store: farm.store, storeUrl: farm.url },
        deliveryUrl: `http://127.0.0.1:${port}/`,
        ask: (path: string, method = "GET"): Promise<Response> =>
            fetch(new URL(path, farm.url), { method, headers: { authorization: `Bearer ${MANAGER_TOKEN}` } }),
        pushUnbuildable(tag: string): void {
            upstream.git("reco", "rm", "reco");
            upstream.commit("reco", {}, tag);
            lastTag = tag;
        },
        /** @param part the store's name for the campaign, if it knows it */
        settingsOf: (part?: string, run?: string) => ({
            releases: {
                store: farm.url,
                build: BUILD,
                run,
                delivery: "web",
                format: "tarball",
                everySec: 0.5,
                identity: part && identify(part),
            },
        }),
        push(tag: string, script: string): void {
            upstream.commit("reco", { reco: `#!/bin/sh\n# ${tag}\n${script}\n` }, tag);
            lastTag = tag;
        },
        decide: (kind: Decision["kind"], tag: string, token = MANAGER_TOKEN) =>
            new ReleasesClient(farm.url).decide({ build: BUILD, tag }, { kind, by: "ann", reason: "intended" }, token),
        awaitVerdict: (tag: string, state: string) => wait(() => find(tag)?.verdicts["test"]?.state === state),
        awaitLatest: (tag: string) =>
            wait(
                () =>
                    readLinkTarget(join(config.dir, "files/tarballs", BUILD, "latest.tar.gz")) ===
                    `${runOf(tag)}.tar.gz`,
            ),
        async stop(): Promise<void> {
            stop.abort();
            await working;
            server.close().closeAllConnections();
            farm.stop();
            upstream.stop();
        },
    };
}

const validationOf = (...inputs: string[]): object => ({
    ...{ kind: "validation", release: "daily", inputs, retries: 0, keepRuns: 3 },
    stages: [
        { name: "reco", kind: "each", command: "test -e '{release}/env.sh'; reco {input} >{output}" },
        { name: "compare", kind: "each", command: "diff -s {reference} {input} >{output}", verdict: true },
    ],
});

/** Each begins with v1 as the latest run. */
function chainTest(
    name: string,
    body: (chain: Awaited<ReturnType<typeof startChain>>, bed: CampaignBed) => Promise<void>,
): void {
    campaignTest(name, async (bed) => {
        const chain = await startChain(bed);
        try {
            await bed.start(validationOf(bed.write("raw", "1\n")), chain.settingsOf("validation-test"));
            bed.addWorker();
            await bed.until(({ isWaiting }) => isWaiting);
            chain.push("v1", "cat $1");
            await chain.awaitLatest("v1");
            await body(chain, bed);
        } finally {
            await chain.stop();
        }
    });
}

chainTest(
    "runs that queue up each get a verdict, and an accepted difference becomes the reference",
    async (chain, bed) => {
        await bed.stop("SIGKILL");
        chain.push("v2", "echo no field map >&2; exit 3");
        chain.push("v3", "echo 3");
        chain.push("v4", "echo 3");
        await chain.awaitVerdict("v4", "waiting");
        expect(await chain.decide("accept", "v3")).toMatchObject({ outcome: "refused" });
        await bed.start();
        await chain.awaitVerdict("v4", "differs");
        expect(formatRuns(chain.list())).toMatch(
            /v1-1 +latest.*v2-1 +rejected +test: failed.*v3-1 +rejected +test: differs/s,
        );
        await chain.awaitLatest("v1");
        const verdicts = await bed.get("verdicts.json");
        expect(verdicts).toContain("exit status 3");
        expect(verdicts + JSON.stringify(chain.list())).not.toContain("no field map");
        const report = chain.find("v3")?.verdicts["test"]?.url ?? "";
        expect(await (await fetch(report)).text()).toContain("Differs from the reference");
        expect((await fetch(`${report}results/compare-00001.out`)).status).toBe(401);
        expect(await bed.get(`runs/${chain.runOf("v3")}/results/compare-00001.out`)).toBe("1c1\n< 1\n---\n> 3\n");
        expect(await bed.get(`runs/${chain.runOf("v2")}/logs/reco-00001.log`)).toContain("no field map");
        await expect(chain.decide("accept", "v3", "wrong")).rejects.toThrow("refuses the stack's token");
        expect((await chain.decide("accept", "v3")).text).toContain("now the latest");
        await chain.awaitLatest("v4");
        expect(bed.summary().release).toMatchObject({ run: chain.runOf("v4"), reference: chain.runOf("v3") });
        await until(() => readdirSync(bed.path("out")).filter((name) => name.startsWith("run-")).length === 3);
    },
);

const listForms = (page: string): string[] =>
    Array.from(page.matchAll(/<form [^>]*action="([^"]+)"/g), ([, action = ""]) => action.replaceAll("&amp;", "&"));

/** Screenshots go to the folder SCREENSHOTS, if it is set. */
async function checkLooks(urls: Readonly<Record<string, string>>): Promise<void> {
    if (browserProgram === undefined) return;
    const [browser, folder] = [new Browser(), process.env["SCREENSHOTS"]];
    try {
        for (const [name, url] of Object.entries(urls)) {
            const page = await browser.open(url, { width: 390, dark: true, login: `ann:${MANAGER_TOKEN}` });
            if (folder !== undefined) writeFileSync(join(folder, `${name}.png`), await page.screenshot());
            const looks =
                "[document.documentElement.scrollWidth, [...document.images].every((one) => one.naturalWidth > 0)]";
            expect([name, await page.evaluate(looks), await page.listViolations()]).toEqual([name, [390, true], []]);
        }
    } finally {
        await browser.close();
    }
}

chainTest(
    "a release manager reads the comparison beside the decision, and users find the commands",
    async (chain, bed) => {
        const plot = bed.write(
            "plot",
            '<svg xmlns="http://www.w3.org/2000/svg" width="900" height="300"><path d="M0 300L450 9L900 300"/></svg>',
        );
        const command = `cp ${plot} pt.svg; diff -s {reference} {input} >{output}`;
        const work = validationOf(bed.path("raw")) as { stages: object[] };
        await bed.start(
            { ...work, stages: [work.stages[0], { ...work.stages[1], command, outputs: ["pt.svg"] }] },
            chain.settingsOf("validation-test"),
        );
        chain.push("v2", "echo '<b>'");
        await chain.awaitVerdict("v2", "differs");
        const run = chain.runOf("v2");
        const base = `/releases/${run}/`;
        const decide = `${chain.storeUrl}${base}decide`;
        await until(() => existsSync(bed.current("summary.html")));
        expect(bed.read("summary.html")).toContain(`href="${decide}"`);

        const page = await (await chain.ask(decide)).text();
        expect(page).toMatch(/<pre>1c1\n&lt; 1\n---\n&gt; &lt;b&gt;\n<\/pre>/);
        expect(page).toContain('<img src="data:image/svg+xml;base64,');
        const file = await chain.ask(`${base}comparisons/test/compare-00001.out`);
        expect([file.headers.get("content-type"), await file.text()]).toEqual([
            "text/plain; charset=utf-8",
            "1c1\n< 1\n---\n> <b>\n",
        ]);
        const refusals = [
            fetch(decide),
            fetch(file.url),
            chain.ask(`${base}comparisons/test/reco-00001.out`),
            bed.ask(`comparisons/${run}/compare-00001.out`),
        ];
        expect((await Promise.all(refusals)).map(({ status }) => status)).toEqual([401, 401, 502, 403]);

        const delivery = await (await fetch(chain.deliveryUrl)).text();
        expect(delivery).not.toContain(`${run}.tar.gz`);
        const commands = /<main>.*?<pre>(.*?)<\/pre>/s.exec(delivery)?.[1] ?? "";
        const env = { ...process.env, no_proxy: "*" };
        const used = await promisify(execFile)("bash", ["-ec", `${commands}\necho $RECO_VERSION`], {
            cwd: bed.dir,
            env,
        });
        expect(used.stdout).toMatch(/^v1$/m);
        await checkLooks({
            decide,
            delivery: chain.deliveryUrl,
            store: chain.storeUrl,
            report: `${bed.url}runs/${run}/`,
        });

        const forms = listForms(page);
        expect(forms.map((form) => form.split("?")[0])).toEqual(["accept", "retry", "withdraw"]);
        const statuses: number[] = [];
        for (const form of [...forms, "accept"]) statuses.push((await chain.ask(`${base}${form}`, "POST")).status);
        expect(statuses).toEqual([200, 409, 409, 200]);
        expect(chain.store.status().requests).toMatchObject([{ action: `accept ${run}` }]);
        const status = await bed.until(({ idle }) => idle);
        expect(campaignReaders.validation.describe(status as never, {} as never)).toEqual({
            state: "ok",
            text: "idle; the last good version is Reco v2-1",
        });
        expect(listForms(await bed.get(""))).toEqual([]);

        const [withdrawal, ...others] = listForms(await (await chain.ask(decide)).text());
        expect([(await chain.ask(`${base}${withdrawal}`, "POST")).status, others]).toEqual([200, []]);
        expect(listForms(await (await chain.ask(decide)).text())).toEqual([]);
    },
);

chainTest("the page of a tag that could not be built offers a retry and a dismissal", async (chain) => {
    const findFailed = (): string | undefined => chain.store.status().failedTags[0]?.run;
    const readForms = async (run = ""): Promise<string[]> =>
        listForms(await (await chain.ask(`/results/${run}/`)).text());
    const describe = () =>
        buildReaders.build.describe(chain.store.status() as never, { kind: "build", name: BUILD, host: "", url: "" })
            .state;
    chain.pushUnbuildable("v2");
    await chain.wait(() => findFailed() !== undefined);
    const first = findFailed();
    const [retry = "", outdated = ""] = await readForms(first);
    expect((await chain.ask(retry, "POST")).status).toBe(200);
    await chain.wait(() => ![undefined, first].includes(findFailed()));
    expect([(await chain.ask(outdated, "POST")).status, await readForms(first), describe()]).toEqual([
        409,
        [],
        "failing",
    ]);
    const second = findFailed();
    const [, dismiss = ""] = await readForms(second);
    expect((await chain.ask(`${dismiss}&reason=typo`, "POST")).status).toBe(200);
    expect([await readForms(second), describe()]).toEqual([[], "ok"]);
});

chainTest("a damaged or outdated reference is made again, and without any, nothing passes", async (chain, bed) => {
    writeFileSync(bed.current("results/reco-00001.out"), "2\n");
    chain.push("v2", "echo 2");
    await chain.awaitVerdict("v2", "differs");
    await bed.start(validationOf(bed.path("raw"), bed.write("raw2", "2\n")), chain.settingsOf("validation-test"));
    const { summary } = await bed.until(({ state }) => state === "failed");
    expect(summary).toMatchObject({ tasks: { done: 4 }, differences: [{ task: "compare-00001" }] });
    await chain.decide("withdraw", "v1");
    await bed.until(({ troubles }) => troubles.includes("no good run is left to compare it with"));
    await chain.awaitVerdict("v2", "differs");
    expect(chain.list().filter(({ isLatest }) => isLatest)).toEqual([]);
});

chainTest(
    "a production stays with its run, also when that is named, until that is withdrawn, and a withdrawn run does not return",
    async (chain, bed) => {
        const other = await bed.createOther();
        const start = (jobs: number, run?: string) =>
            other.start(
                production(jobs, "echo $RECO_VERSION >>$BED/starts", { release: run ?? "daily" }),
                chain.settingsOf(undefined, run),
            );
        await start(1);
        other.addWorker();
        await other.ended();
        chain.push("v2", "cat $1");
        await chain.awaitLatest("v2");
        await start(2);
        await other.ended();
        await start(2, chain.runOf("v1"));
        await other.ended();
        expect(other.starts()).toEqual(["1 a", "v1", "2 a", "v1"]);
        expect(other.summary().release).toMatchObject({ run: chain.runOf("v1"), version: "Reco v1-1" });
        await chain.decide("withdraw", "v2");
        await chain.awaitLatest("v1");
        expect((await chain.build()).message).toBe("its tag v2 was withdrawn");
        await chain.decide("withdraw", "v1");
        await start(3);
        const status = await other.until(({ tasks }) => tasks.done === 2);
        expect(status).toMatchObject({
            state: "checking",
            troubles: [expect.stringContaining("was withdrawn, so no job starts")],
        });
    },
);

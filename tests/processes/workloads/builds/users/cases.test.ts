/** What has gone wrong for users once, each with its right outcome. */
import fs from "node:fs";
import { join, resolve } from "node:path";
import { formatListings } from "../../../../../cli/build/listRuns";
import type { JsonObject } from "../../../../../common/json";
import { startHttpServer } from "../../../../../programs/service/httpServer";
import { createRoutes } from "../../../../../programs/service/routes";
import { buildReaders } from "../../../../../workloads/builds/readers";
import { shell } from "../delivery/store";
import { BUILD, Chain, PARTS, write } from "./chain";
import { canBeUser, listLatest, use } from "./user";

let chain: Chain;
const chainTest = (name: string, body: () => Promise<void>): void =>
    (canBeUser ? test : test.skip)(name, body, 120_000);

beforeAll(() => void jest.spyOn(fs, "fsyncSync").mockReturnValue());
beforeEach(async () => {
    chain = await Chain.create({ keep: 1 });
});
afterEach(() => chain.remove());

/** What `status` and `why` read. */
async function describe(kind: "store" | "build") {
    const status = (await (await fetch(`${chain.urlOf("store")}status.json?brief`)).json()) as JsonObject;
    return buildReaders[kind].describe(status, { kind, name: BUILD, host: "h", url: chain.urlOf("store") });
}

const readMetrics = async (): Promise<string> => (await fetch(`${chain.urlOf("store")}metrics`)).text();
const list = (): string => formatListings([chain.store.ledger.describe(BUILD)]);
const find = (tag: string) => chain.store.ledger.list(BUILD).find((run) => run.tag === tag);

async function begin(tag: string): Promise<void> {
    await chain.start(...PARTS);
    await chain.release(tag);
}

chainTest("a store that is lost or set back learns from ZooKeeper, and waits for its deliveries", async () => {
    await begin("v4.3");
    await chain.backUp("store");
    await chain.release("v4.4");
    await chain.release("v4.5");
    await chain.release("v5.0", 900);
    expect((await use(chain, "grid")).named).not.toContain("v5.0");
    await chain.post(`${find("v4.5")?.run}/withdraw`);
    await chain.calm();
    chain.recipes++;
    for (const from of ["backup", undefined] as const) {
        await chain.stop("grid");
        await chain.replace("store", from);
        await chain.calm();
        expect(await describe("store")).toMatchObject({
            state: "failing",
            text: expect.stringContaining("the delivery grid has not reported yet") as string,
        });
        expect(await readMetrics()).toContain("builds_chain_held 1");
        expect((await chain.decide("accept", "v5.0")).status).toBe(409);
        await chain.start("grid");
        await chain.calm();
        expect((await describe("store")).state).toBe("ok");
        expect(chain.store.ledger.list(BUILD).map(({ standing }) => standing)).toEqual([
            "rejected",
            "withdrawn",
            "released",
            "released",
        ]);
        expect([await listLatest(chain), find("v4.4")?.isLatest]).toEqual([["v4.4"], true]);
    }
    await chain.replace("web");
    await chain.calm();
    expect(await describe("build")).toMatchObject({
        problem: expect.stringContaining(
            "the delivery web (tarball, deb) serves nothing as latest instead of v4.4",
        ) as string,
        causes: expect.arrayContaining([
            expect.objectContaining({ fix: expect.stringContaining("--retry v4.4") as string }),
        ]) as unknown,
    });
    expect(await readMetrics()).toContain(`builds_release_problems{build="${BUILD}"} 1`);
    await chain.decide("retry", "v4.4");
    await chain.calm();
    // CVMFS has the first revision, with another hash.
    expect([await listLatest(chain), find("v4.4")?.version]).toEqual([["v4.4"], "reco v4.4-2"]);
});

chainTest("a restart waits only for ZooKeeper, which repairs a damaged file", async () => {
    await begin("v1");
    await chain.stop("web", "store");
    write(chain.path("store/ledger", `${find("v1")?.run}.json`), "{");
    chain.zookeeper.isUp = false;
    await chain.start("store");
    await chain.release("v2");
    expect([find("v1"), find("v2"), list()]).toEqual([undefined, undefined, expect.stringContaining("from ZooKeeper")]);
    chain.zookeeper.isUp = true;
    await chain.calm();
    expect([find("v1")?.standing, (await use(chain, "grid")).latest["env.sh"]]).toEqual(["released", "v2"]);
});

chainTest("without ZooKeeper, a withdrawal applies, but is confirmed only when it is repeated", async () => {
    await begin("v1");
    await chain.release("v2");
    await chain.backUp("store");
    chain.zookeeper.isUp = false;
    expect(await chain.decide("withdraw", "v2")).toEqual({
        status: 503,
        text: expect.stringContaining("not confirmed") as string,
    });
    await chain.calm();
    expect([await listLatest(chain), (await describe("store")).text]).toEqual([
        ["v1"],
        expect.stringContaining("cannot save the ledger"),
    ]);
    chain.zookeeper.isUp = true;
    expect((await chain.decide("withdraw", "v2")).status).toBe(200);
    await chain.replace("store", "backup");
    expect([find("v2")?.standing, find("v1")?.isLatest]).toEqual(["withdrawn", true]);
});

chainTest(
    "if ZooKeeper is restored too, the store waits for a release manager, and users never get what was withdrawn",
    async () => {
        await begin("v1");
        await chain.release("v2");
        await chain.backUp("store");
        const backup = new Map(chain.zookeeper.nodes);
        await chain.decide("withdraw", "v2");
        await chain.calm();
        for (const nodes of [undefined, backup]) {
            chain.zookeeper.restore(nodes);
            await chain.replace("store", "backup");
            await chain.stop("store");
            await chain.start("store");
            await chain.calm();
            expect((await describe("store")).text).toContain("the latest decisions may be missing");
        }
        expect((await chain.post("resume")).status).toBe(200);
        await chain.calm();
        expect([await listLatest(chain), (await describe("store")).text]).toEqual([
            ["v1"],
            expect.stringContaining("--withdraw v2` again"),
        ]);
        await chain.decide("withdraw", "v2");
        await chain.release("v3");
        expect([await listLatest(chain), (await describe("store")).state]).toEqual([["v3"], "ok"]);
    },
);

chainTest(
    "a patch is compared with its own series, and neither it nor a prerelease is latest without a decision",
    async () => {
        await begin("v1.0");
        await chain.release("v2.2", 2);
        await chain.decide("accept", "v2.2");
        await chain.release("v1.0.1", 1);
        await chain.release("v3.0-rc1", 2);
        expect(find("v1.0.1")).toMatchObject({
            standing: "released",
            verdicts: { physics: { reference: find("v1.0")?.run } },
        });
        expect(list()).toMatch(/not latest, because v2.2 is higher[^]*not latest, because it is a prerelease/);
        expect(await listLatest(chain)).toEqual(["v2.2"]);
        const readVersion = (): Promise<string> =>
            shell(
                `grep -A1 '^Package: sw-${BUILD}$' Packages | sed -n 's/^Version: //p'`,
                chain.path("web/dir/files/deb/el9-x86_64"),
            );
        const before = await readVersion();
        await chain.decide("promote", "v1.0");
        await chain.calm();
        expect(await listLatest(chain)).toEqual(["v1.0"]);
        // So a plain upgrade takes machines back too.
        await shell(`dpkg --compare-versions ${await readVersion()} gt ${before}`);
        await chain.release("v3.0", 2);
        expect(await listLatest(chain)).toEqual(["v3.0"]);
    },
);

chainTest("a tag whose build has failed is a problem until it is built or withdrawn", async () => {
    await begin("v2.0");
    for (const tag of ["v2.1", "v2.2", "v2.3"]) chain.tags.set(tag, 1);
    await chain.act("store");
    expect([await chain.build(true), await chain.build(true)]).toEqual(["v2.1", "v2.2"]);
    await chain.calm();
    expect((await describe("build")).problem).toBe("the tag v2.1 could not be built; the tag v2.2 could not be built");
    expect(list()).toContain("--retry v2.1 builds it");
    expect((await readMetrics()).match(/^builds_failed_run/gm)).toHaveLength(2);
    expect((await chain.decide("withdraw", "v2.9")).status).toBe(404);
    await chain.decide("retry", "v2.1");
    await chain.decide("withdraw", "v2.2");
    await chain.calm();
    expect([find("v2.1")?.standing, (await describe("build")).state, await listLatest(chain)]).toEqual([
        "released",
        "ok",
        ["v2.3"],
    ]);
    expect((await chain.decide("retry", "v2.2")).text).toContain("cannot be undone");
});

chainTest("what answers at the port of a validation or of the store is not believed without its key", async () => {
    await begin("v1");
    await chain.release("v2", 2);
    const run = find("v2")?.run ?? "";
    const recorded = await (await fetch(`${chain.urlOf("physics")}verdicts.json?challenge=earlier`)).text();
    const forged = { ...chain.store.ledger.describe(BUILD), succession: [run] };
    const answers = [
        ["physics", (path: string) => JSON.stringify(path === "/verdicts.json" ? { [run]: { state: "passed" } } : [])],
        ["physics", () => recorded],
        ["store", () => JSON.stringify(forged)],
    ] as const;
    for (const [part, answer] of answers) {
        await chain.stop(part);
        const other = await startHttpServer(
            { port: chain.ports[part] },
            createRoutes().get("*", (c) => c.text(answer(c.req.path))),
        );
        await chain.calm();
        const page = await (await fetch(`${chain.urlOf(part === "store" ? "web" : "store")}status.json`)).text();
        await new Promise((done) => other.close(done).closeAllConnections());
        await chain.start(part);
        expect([await listLatest(chain), page]).toEqual([["v1"], expect.stringContaining("has no valid signature")]);
    }
});

chainTest("prune keeps the software of a production, even while that is down and the store restarts", async () => {
    await begin("v1");
    const software = join(chain.softwareOf("pilot") ?? "", "env.sh");
    await chain.stop("pilot", "store");
    await chain.start("store");
    for (const tag of ["v2", "v3"]) await chain.release(tag);
    expect([await shell(`. ${software}; reco`), (await use(chain, "grid")).named]).toEqual(["v1 1", ["v1", "v3"]]);
    expect(list()).toContain("used by pilot");
    write(chain.path("productions.json"), "{}");
    await chain.calm();
    expect(fs.existsSync(software)).toBe(false);
});

chainTest("withdrawing an accepted run puts the passes in doubt that rest on it", async () => {
    await begin("v3");
    await chain.release("v4.0", 500);
    await chain.decide("accept", "v4.0");
    for (const tag of ["v4.3", "v4.4"]) await chain.release(tag, 500);
    expect((await chain.decide("withdraw", "v4.0")).text).toContain(
        "only because they agree with the withdrawn run: v4.4, v4.3.",
    );
    await chain.release("v4.5", 500);
    expect(find("v4.5")).toMatchObject({ standing: "rejected", verdicts: { physics: { reference: find("v3")?.run } } });
    expect((await describe("build")).problem).toContain(
        "v4.4 is the latest, but has passed only because it agrees with the withdrawn v4.0",
    );
    await chain.decide("retry", "v4.4");
    await chain.decide("withdraw", "v4.3");
    await chain.calm();
    expect([find("v4.4")?.standing, await listLatest(chain)]).toEqual(["rejected", ["v3"]]);
    expect([(await use(chain, "grid")).named, (await use(chain, "web")).named]).toEqual([["v3"], ["v3"]]);
});

chainTest("a store and deliveries of 1.3 open with their decisions and their latest", async () => {
    await shell(
        `tar -xzf ${resolve("tests/released/6d63fc8/releases.tgz")}; grep -rlF @DIR@ . | xargs sed -i 's|@DIR@|${chain.dir}|g'`,
        chain.dir,
    );
    for (const [tag, result] of Object.entries({ "v1.0": 1, "v2.0": 2, "v2.1": 2, "v3.0": 3, "v1.0.1": 2 }))
        chain.tags.set(tag, result);
    expect((await use(chain, "grid")).latest).toEqual({ "env.sh": "v1.0.1", "module load": "v3.0" });
    await chain.start(...PARTS);
    await chain.calm();
    expect(chain.store.ledger.list(BUILD).map(({ tag, standing, decision }) => [tag, standing, decision?.by])).toEqual([
        ["v1.0.1", "released", undefined],
        ["v3.0", "rejected", undefined],
        ["v2.1", "withdrawn", "bob"],
        ["v2.0", "released", "ann"],
        ["v1.0", "released", undefined],
    ]);
    expect([await listLatest(chain), list()]).toEqual([
        ["v1.0.1"],
        expect.stringContaining("promoted by an earlier version of the store"),
    ]);
    await chain.release("v3.1", 2);
    expect(await listLatest(chain)).toEqual(["v3.1"]);
});

/** What the store does with the files that builders upload. */
import { createHash } from "node:crypto";
import {
    existsSync,
    mkdirSync,
    mkdtempSync,
    readdirSync,
    readFileSync,
    readlinkSync,
    renameSync,
    rmSync,
    writeFileSync,
} from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { tarballPath } from "../../../../workloads/builds/program/publish";
import type { Package, RunResult } from "../../../../workloads/builds/program/runs";
import { startPageServer } from "../../../../workloads/builds/program/serve";
import { storeSchema } from "../../../../workloads/builds/program/settings";
import { Store } from "../../../../workloads/builds/program/store";

const ARCH = "slc9_x86-64";
let dir: string;
let now: number;
beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "store-"));
    now = Date.now();
});
afterEach(() => rmSync(dir, { recursive: true }));

const openStore = (settings: object = {}, freeMiB = (): number => 1000): Store =>
    new Store({
        config: storeSchema.parse({
            ...{ dir, ports: { rsync: 1, git: 2, page: 3 }, user: "b", secretsFile: "/s", freeMiB: 100, lostSec: 60 },
            mirror: { everySec: 600, sources: {} },
            ...settings,
        }),
        version: "test",
        log: () => undefined,
        now: () => now,
        freeMiB,
    });

const digest = (text: string): string => createHash("sha256").update(text).digest("hex");

function packageOf(name: string, text: string, revision = "1", reused = false): Package {
    const hash = createHash("sha1").update(text).digest("hex");
    return { name, version: "v1.0", revision, hash, reused, ...(reused ? {} : { sha256: digest(text) }) };
}

const pathTo = (...names: string[]): string => join(dir, ...names);
function write(path: string, text: string): void {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
}

/** Uploads a run as a builder does. @param texts contents of the tarballs by package */
function uploadRun(run: string, texts: Readonly<Record<string, string>>, more: Partial<RunResult> = {}): RunResult {
    const packages = Object.entries(texts).map(([name, text]) => packageOf(name, text));
    const result: RunResult = {
        ...{ build: "daily.el9", run, architecture: ARCH, host: "b1", stage: "publishing", startedAt: now },
        ...{ outcome: "built", message: "", endedAt: now, recipes: "abc", packages, lists: {} },
        ...more,
    };
    packages.forEach((pkg) => write(pathTo("incoming", run, "tars", tarballPath(pkg, ARCH)), texts[pkg.name] ?? ""));
    write(pathTo("incoming", run, "log", "build.log"), `log of ${run}`);
    write(pathTo("incoming", run, "result.json"), JSON.stringify(result));
    return result;
}

const link = (name: string, revision = "1"): string =>
    pathTo("store", "TARS", ARCH, name, `${name}-v1.0-${revision}.${ARCH}.tar.gz`);
const links = (): string[] =>
    existsSync(pathTo("store", "TARS", ARCH))
        ? readdirSync(pathTo("store", "TARS", ARCH)).filter((name) => !["store", "dist"].includes(name))
        : [];

test("a successful run is published in aliBuild's layout, with a record of the release", async () => {
    const path = `TARS/${ARCH}/dist/zlib/zlib-v1.0-1/zlib-v1.0-1.${ARCH}.tar.gz`;
    const zlib = packageOf("zlib", "z");
    const target = `../../../../../TARS/${ARCH}/store/${tarballPath(zlib, ARCH)}`;
    uploadRun("r1", { zlib: "z" }, { lists: { [path]: target } });
    const store = openStore();
    await store.processRuns();
    expect(store.status().runs).toMatchObject([{ run: "r1", state: "published" }]);
    expect(readFileSync(link("zlib"), "utf8")).toBe("z");
    expect(readFileSync(pathTo("store", path), "utf8")).toBe("z");
    expect(JSON.parse(readFileSync(pathTo("store/releases/daily.el9/latest.json"), "utf8"))).toMatchObject({
        run: "r1",
        packages: [{ name: "zlib", sha256: digest("z"), tarball: expect.stringContaining(zlib.hash) as string }],
    });
    expect([readdirSync(pathTo("incoming")), readdirSync(pathTo("publishing"))]).toEqual([[], []]);
    expect(readFileSync(pathTo("results/r1/log/build.log"), "utf8")).toBe("log of r1");
});

test("a result that a power cut has emptied during its publication does not stop the store", async () => {
    write(pathTo("publishing/r1/result.json"), "");
    uploadRun("r2", { zlib: "z" });
    const store = openStore();
    await store.processRuns();
    expect(store.status().runs).toMatchObject([{ run: "r2", state: "published" }]);
});

test("a result without the packages that were asked for is refused, also from an older builder", async () => {
    uploadRun("r1", {});
    uploadRun("r2", { zlib: "z" });
    write(pathTo("incoming/r2/details.json"), JSON.stringify({ requested: ["O2"] }));
    const store = openStore();
    await store.processRuns();
    expect(store.findRun("r1")?.message).toContain("did not produce any package");
    expect(store.findRun("r2")?.message).toContain("did not produce O2");
    expect(readdirSync(pathTo("store"))).toEqual([]);
});

test("whatever a check uploads, nothing is published and the store goes on", async () => {
    const store = openStore();
    for (const [run, build] of Object.entries({
        r1: "daily.el9",
        "PR.r2": "daily.el9",
        "PR.r3": "PR.o2",
        "PR.r4": "PR.o2",
    })) {
        uploadRun(run, { zlib: "z" }, { build });
        renameSync(pathTo("incoming", run), pathTo("checks/incoming", run));
    }
    mkdirSync(pathTo("checks/incoming/PR.r3/run.json"));
    write(pathTo("checks/incoming/file"), "");
    await store.processRuns();
    expect(store.status().runs).toMatchObject([{ run: "PR.r4", state: "passed" }]);
    expect(readdirSync(pathTo("store"))).toEqual([]);
});

test("an interrupted publication is completed", async () => {
    for (const stopped of ["before", "after one tarball", "after one link"]) {
        rmSync(dir, { recursive: true });
        mkdirSync(dir);
        openStore();
        const { packages } = uploadRun("r1", { zlib: "z", root: "r" });
        renameSync(pathTo("incoming/r1"), pathTo("publishing/r1"));
        const [zlib] = packages;
        if (stopped !== "before" && zlib !== undefined) {
            const to = pathTo("store", "TARS", ARCH, "store", tarballPath(zlib, ARCH));
            mkdirSync(dirname(to), { recursive: true });
            renameSync(pathTo("publishing/r1/tars", tarballPath(zlib, ARCH)), to);
        }
        const store = openStore();
        await store.processRuns();
        expect([stopped, store.status().runs[0]?.state, links()]).toEqual([stopped, "published", ["root", "zlib"]]);
        expect([readFileSync(link("zlib"), "utf8"), readFileSync(link("root"), "utf8")]).toEqual(["z", "r"]);
    }
});

test.each<[string, Partial<RunResult>, RegExp]>([
    ["a failed run", { outcome: "failed", message: "zlib v1.0 has failed" }, /zlib v1.0 has failed/],
    ["a cancelled run", { outcome: "cancelled", message: "the build was cancelled" }, /cancelled/],
    ["another digest", { packages: [{ ...packageOf("zlib", "z"), sha256: digest("other") }] }, /wrong digest/],
    ["a missing tarball", { packages: [packageOf("zlib", "z"), packageOf("root", "r")] }, /root.*is missing/],
    [
        "a reused package that was deleted",
        { packages: [packageOf("zlib", "z", "1", true)] },
        /was removed from the store/,
    ],
    [
        "a list that leads out of the store",
        { lists: { [`TARS/${ARCH}/dist/a/b/c`]: "../../../../../../etc/passwd" } },
        /not a valid entry of aliBuild's dependency lists/,
    ],
    ["a list at another path", { lists: { "../../x": "y" } }, /not a valid entry of aliBuild's dependency lists/],
])("%s: nothing is published, and the reason and the logs are kept", async (_what, more, reason) => {
    uploadRun("r1", { zlib: "z" }, more);
    const store = openStore();
    await store.processRuns();
    const [run] = store.status().runs;
    expect(run?.state).not.toBe("published");
    expect(run?.message).toMatch(reason);
    expect([links(), existsSync(pathTo("store/releases"))]).toEqual([[], false]);
    expect(readFileSync(pathTo("results/r1/log/build.log"), "utf8")).toBe("log of r1");
    expect(existsSync(pathTo("results/r1/tars"))).toBe(false);
});

test("a build is repeated if another one has published a different package with the same revision", async () => {
    const store = openStore();
    uploadRun("r1", { zlib: "z" });
    await store.processRuns();
    uploadRun("r2", { zlib: "different" });
    uploadRun("r3", { zlib: "z", root: "r" });
    await store.processRuns();
    expect(store.findRun("r2")).toMatchObject({ state: "refused", again: true });
    expect(store.findRun("r3")).toMatchObject({ state: "published" });
    expect(readFileSync(link("zlib"), "utf8")).toBe("z");
    expect(readlinkSync(link("root"))).toMatch(/^\.\.\/\.\.\//);
});

test("nothing is published without free space", async () => {
    uploadRun("r1", { zlib: "z" });
    const store = openStore({}, () => 99);
    await store.processRuns();
    expect(store.findRun("r1")).toMatchObject({ state: "refused", again: false });
    expect(store.status().troubles).toEqual(["only 99 MiB are free: nothing is published"]);
    expect(links()).toEqual([]);
});

test("by default, the oldest packages make room on a full disk, but the newest five runs stay", async () => {
    const names = Array.from({ length: 12 }, (_, index) => `p${10 + index}`);
    const listPresent = (): string[] => names.filter((name) => existsSync(link(name)));
    let diskMiB = 550;
    const store = openStore({}, () => diskMiB - 50 * listPresent().length);
    const counts = [];
    for (const name of names) {
        now += 1000;
        uploadRun(`run-${name}`, { [name]: name });
        await store.processRuns();
        counts.push(listPresent().length);
    }
    expect([counts, listPresent()[0]]).toEqual([[1, 2, 3, 4, 5, 6, 7, 8, 9, 7, 8, 9], "p13"]);
    diskMiB = 250;
    uploadRun("late", { late: "late" });
    await store.processRuns();
    expect([listPresent(), store.findRun("late")?.state]).toEqual([names.slice(-5), "refused"]);
});

describe("a run without reports", () => {
    const news = { build: "daily.el9", run: "r1", architecture: ARCH, host: "b1", stage: "building", startedAt: 1 };
    beforeEach(() => write(pathTo("incoming/r1/state.json"), JSON.stringify(news)));

    test("is lost after lostSec, but its result is still accepted", async () => {
        const store = openStore();
        await store.processRuns();
        expect(store.findRun("r1")?.state).toBe("running");
        now += 61_000;
        await store.processRuns();
        expect(store.findRun("r1")).toMatchObject({ state: "lost", stage: "building" });
        expect(readdirSync(pathTo("incoming"))).toEqual([]);
        uploadRun("r1", { zlib: "z" });
        await store.processRuns();
        expect([store.findRun("r1")?.state, links()]).toEqual(["published", ["zlib"]]);
    });

    test("is not lost because the store was down", async () => {
        now += 3_600_000;
        const store = openStore();
        await store.processRuns();
        expect(store.findRun("r1")?.state).toBe("running");
    });
});

test("a restarted store knows all runs, and keeps keepRuns of each build", async () => {
    const first = openStore();
    for (const run of ["r1", "r2", "r3"]) {
        now += 1000;
        uploadRun(run, { zlib: "z" });
        await first.processRuns();
    }
    uploadRun("s1", { zlib: "z" }, { build: "other.el9" });
    await first.processRuns();
    const restarted = openStore({ keepRuns: 2 });
    await restarted.processRuns();
    expect(
        restarted
            .status()
            .runs.map(({ run }) => run)
            .sort(),
    ).toEqual(["r2", "r3", "s1"]);
    expect(readdirSync(pathTo("results")).sort()).toEqual(["r2", "r3", "s1"]);
    expect(links()).toEqual(["zlib"]);
});

test("the page server sends only logs", async () => {
    uploadRun("r1", { zlib: "z" }, { outcome: "failed", message: "<b>zlib</b> has failed" });
    write(pathTo("secret"), "x");
    const store = openStore();
    await store.processRuns();
    const server = await startPageServer(0, store);
    const get = (path: string) => fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`);
    try {
        const page = await get("/");
        expect([page.status, (await page.text()).includes("<b>zlib")]).toEqual([200, false]);
        const log = await get("/results/r1/log/build.log");
        expect([log.status, log.headers.get("content-type")]).toEqual([200, "text/plain; charset=utf-8"]);
        for (const path of ["r1/..%2F..%2Fsecret", "r1/log/..%2F..%2F..%2Fsecret", "r9/", "r1/result.json"])
            expect([path, (await get(`/results/${path}`)).status]).toEqual([path, 404]);
        expect(await (await get("/metrics")).text()).toContain('builds_runs{build="daily.el9",state="failed"} 1');
    } finally {
        server.close();
    }
});

test("every result opens by its link, and an invalid path is refused", async () => {
    const names = ["a#1.log", "b?c=d&e", "c 100%.txt", "d%23+;ü"];
    uploadRun("r1", { zlib: "z" });
    for (const name of names) write(pathTo(`incoming/r1/log/${name}`), name);
    const store = openStore();
    await store.processRuns();
    const server = await startPageServer(0, store);
    const page = `http://127.0.0.1:${(server.address() as AddressInfo).port}/results/r1/`;
    const read = async (link: string): Promise<string> => (await fetch(new URL(link, page))).text();
    try {
        expect(await read("%E0%A4%A")).toBe("not found\n");
        const hrefs = Array.from((await read("")).matchAll(/href="(.*?)"/g), (match) => match[1] ?? "");
        expect(await Promise.all(hrefs.map(read))).toEqual(expect.arrayContaining(names));
    } finally {
        server.close();
    }
});

describe("keepReleases", () => {
    const listPresent = (): string[] => ["zlib", "a", "b", "c"].filter((name) => existsSync(link(name)));

    beforeEach(async () => {
        for (const name of ["a", "b", "c"]) {
            now += 1000;
            uploadRun(`run-${name}`, { zlib: "z", [name]: name });
            await openStore().processRuns();
        }
    });

    test("deletes only what no kept release of any build uses, and keeps its revision taken", async () => {
        expect(listPresent()).toEqual(["zlib", "a", "b", "c"]);
        uploadRun("other", { b: "b" }, { build: "other.el9" });
        const store = openStore({ keepReleases: 1 });
        await store.processRuns();
        expect(listPresent()).toEqual(["zlib", "b", "c"]);
        uploadRun("different", { a: "changed" });
        uploadRun("same", { a: "a" }, { endedAt: 0 });
        await store.processRuns();
        expect(["different", "same"].map((run) => store.findRun(run)?.state)).toEqual(["refused", "published"]);
        expect(listPresent()).toEqual(["a", "b"]);
    });

    test("deletes nothing while a release cannot be read", async () => {
        write(pathTo("store", "releases", "daily.el9", "run-b.json"), "{");
        const store = openStore({ keepReleases: 1 });
        await store.processRuns();
        expect(listPresent()).toHaveLength(4);
        expect(store.status().troubles).toEqual([expect.stringContaining("run-b.json")]);
    });
});

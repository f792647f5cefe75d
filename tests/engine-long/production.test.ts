/**
 * Reports of everyday changes on a site of about 500 cores: each is to be read in a minute. With KEEP set to
 * a folder the pages are kept there.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ChangeReport } from "../../operations/report/report";
import { resourcesWithVolume } from "../fakes/volumes";
import { type Site, siteOf, Stack } from "../engine/stack";

// A site that has not decided about backups gets a warning in every report.
const prod: Site = { ...siteOf("tests/sites/Pulumi.hybrid.yaml"), backup: false };
const pools = prod["pools"] as Record<string, Site>;
for (const pool of Object.values(pools)) pool["packages"] = [...((pool["packages"] ?? []) as string[]), "docker.io"];
const hosts = prod["hosts"] as Record<string, Site>;
const cloud = prod["openstack"] as Record<string, Site>;
const distribution = prod["distribution"] as Record<string, string>;

/** The site with another image for all that have this one. */
function withImage(site: Site, more: Site = {}): Site {
    const alma9 = { id: "1f0d9c1e-0b7a-4a53-9c53-0d4b3a5e7c11", generation: 2 };
    return { ...site, openstack: { ...cloud, images: { ...cloud["images"], ...more, alma9 } } };
}

let stack: Stack;

beforeAll(() => {
    stack = new Stack(prod);
    const { ok, text } = stack.upInCloud();
    expect([ok, ok ? "" : text.slice(-2000)]).toEqual([true, ""]);
    stack.done();
});
afterAll(() => stack.remove());

interface Told {
    readonly status: number | null;
    readonly report: ChangeReport;
    readonly page: string;
    /** What is to be read without unfolding anything. */
    readonly words: number;
}

function tell(name: string, site: Site): Told {
    stack.declare(site);
    const [json, markdown] = [join(stack.dir, "report.json"), join(stack.dir, "report.md")];
    const { status } = stack.tool("report", "--look", "no", "--json", json, "--markdown", markdown);
    const page = readFileSync(markdown, "utf8");
    const kept = process.env["KEEP"];
    if (kept !== undefined) {
        mkdirSync(kept, { recursive: true });
        writeFileSync(join(kept, `${name}.md`), page);
    }
    expect(stack.done()).toEqual([]);
    const unfolded = page.replace(/<!--.*?-->|<\/summary>.*?<\/details>/gs, "").match(/[^\s|]*\w[^\s|]*/g) ?? [];
    return { status, page, report: JSON.parse(readFileSync(json, "utf8")) as ChangeReport, words: unfolded.length };
}

/** Who reads calmly reads some 240 words a minute. */
const aMinute = 240;

test("nothing to do: no line of any host", () => {
    const { report, page, words } = tell("none", prod);
    expect(report).toMatchObject({ verdict: "no change", dangers: [], hosts: [], cloud: [], others: [] });
    expect(page).toContain("no change; ");
    expect(page).toMatch(/^- \d+ certificates: valid until /m);
    expect(words).toBeLessThan(aMinute);
});

test("less memory for a pool: 12 agents are drained, and that is the first thing that is said", () => {
    const build = { ...pools["build"], resources: { cpus: 23, memMiB: 40_000, diskMiB: 900_000 } };
    const { report, page, words } = tell("memory", { ...prod, pools: { ...pools, build } });
    expect(report.dangers.map(({ kind }) => kind)).toEqual(["agentId"]);
    expect(report.hosts).toHaveLength(1);
    expect(page).toContain("12 agents drained and registered under a new id: alibuild\\[01-12\\] (mem decreases");
    expect(page).toMatch(/On 12 hosts; 12 services restart: from \d+ (s|min), at most 13 h\./);
    expect(page).toContain("503.9 GiB → **468.8 GiB**");
    // The zone with most memory is another than the one with most processors.
    expect(page).toMatch(/without zone cern-geneva-a[^]*without zone S513-C/);
    expect(words).toBeLessThan(aMinute);
});

test("another version of Mesos: one line for each pool, names of files instead of addresses", () => {
    const source = distribution["source"]?.replace("1.11.0", "1.11.1") ?? "";
    const newer = { ...distribution, source, sha256: "4".repeat(64) };
    const { report, page, words } = tell("version", { ...prod, distribution: newer });
    expect(report.hosts).toHaveLength(6);
    expect(page).toContain("alibuild\\[01-12\\]): mesos-1.11.0-x86\\_64.tar.gz → mesos-1.11.1-x86\\_64.tar.gz");
    expect(page).not.toContain("https://");
    expect(page).toContain("alimesos01 → alimesos03 → alimesos02 | one at a time, the leader last");
    expect(words).toBeLessThan(1.5 * aMinute);
});

test("a new image: which machines are replaced, why, and how long that takes", () => {
    const { "alibuild[01-12]": builders = {}, alijenkins01 = {}, ...others } = hosts;
    const zones = builders["zone"] as string[];
    const named = (numbers: readonly number[], more: Site): Site =>
        Object.fromEntries(
            numbers.map((number) => [
                `alibuild${String(number).padStart(2, "0")}`,
                { ...builders, address: `10.1.2.${number}`, zone: zones[(number - 1) % 3], protect: false, ...more },
            ]),
        );
    const pets = { image: "pets", protect: true };
    const site = {
        ...prod,
        hosts: {
            ...others,
            ...named([1, 2, 4, 5, 6, 7, 8, 10, 11, 12], {}),
            ...named([3, 9], pets),
            alijenkins01: { ...alijenkins01, ...pets },
        },
    };
    const { id } = (cloud["images"]?.["alma9"] ?? {}) as { id?: string };
    const { status, report, page, words } = tell("image", withImage(site, { pets: { id } }));
    expect(status).toBe(0);
    expect(report.dangers.map(({ kind }) => kind)).toEqual(["machine", "agentId"]);
    expect(page).toContain(
        "14 virtual machines replaced: alibuild\\[01-02,04-08,10-12\\], alirelval\\[01-04\\] (image ",
    );
    expect(page).toMatch(/pool\/build \| 10 hosts: .*on new machines \| from 1\d min/);
    expect(report.capacity?.after.total).toEqual(report.capacity?.before.total);
    expect(words).toBeLessThan(aMinute);
});

test("a new image for a pet is refused: its name and the way out, instead of the engine's advice", () => {
    const { status, report, page } = tell("pet", withImage(prod));
    expect(status).toBe(1);
    expect(report.dangers.map(({ kind }) => kind).slice(0, 2)).toEqual(["refused", "pet"]);
    expect(page).toMatch(/\*\*Protected\*\*: ali\w+ is protected, but would be removed or replaced/);
    expect(page).not.toContain("state unprotect");
    // Half a preview knows half the agents.
    expect(report.capacity).toBeUndefined();
    expect(page).not.toContain("shrink");
});

test("a new image for a machine with a persistent volume is refused before any machine is replaced", () => {
    writeFileSync(join(stack.hosts, "alirelval02.json.resources"), JSON.stringify(resourcesWithVolume("/db")));
    const { status, report, page } = tell("volume", withImage(prod));
    expect(status).toBe(1);
    expect(page).toContain("the machine of alirelval02 is replaced (another image): /db: data, 10 MiB");
    expect(report.cloud).toEqual([]);
});

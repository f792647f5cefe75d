/** Ports that the site chooses, and what else a plan learns from the deployed campaigns. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { parseExport } from "../../../../clients/pulumiState";
import { planRestarts } from "../../../../provider/host/config";
import { loadStack } from "../../../../site/load";
import { listPlacements } from "../../../../site/plan/placements";
import { outlineSite } from "../../../../site/outline";
import { countRuns } from "../../../support/searches";
import { decide } from "../../../support/keepingLines";
import { changed, type Tree } from "../../site/sites";
import { deploy, siteWith } from "./sites";

const NAMES = ["a", "b", "c", "d"];
const production = (seed: number, more: Tree = {}): Tree => ({
    host: "store1",
    jobs: 9,
    eventsPerJob: 1,
    seed,
    command: "sim {seed} {output}",
    ...more,
});
const withProductions = (productions: Tree): Tree =>
    siteWith({ "workloads validations": {}, "workloads productions": productions });
const withNames = (names: readonly string[]): Tree =>
    withProductions(Object.fromEntries(names.map((name) => [name, production(1 + 10 * NAMES.indexOf(name))])));

test("campaigns come and go without moving or restarting each other", () => {
    const histories = fc.array(fc.subarray(NAMES), { minLength: 4, maxLength: 4 });
    fc.assert(
        fc.property(histories, (history) => {
            let before = deploy(withNames([]));
            for (const names of history) {
                const after = deploy(withNames(names), before.state);
                for (const [name, member] of before.members) {
                    const next = after.members.get(name);
                    if (next !== undefined)
                        expect([after.ports[name], planRestarts(member, next)]).toEqual([before.ports[name], []]);
                }
                // Those that are removed still run when the new ones start.
                const bound = Object.values({ ...before.ports, ...after.ports }).flat();
                expect(new Set(bound).size).toBe(bound.length);
                before = after;
            }
        }),
        { numRuns: countRuns(4), seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1) },
    );
});

test("links, open ports and the verbs follow the chosen ports", () => {
    const { state, ports, plan, site } = deploy(withNames(["a", "b"]), deploy(withNames(["b"])).state);
    expect(ports["b"]).toEqual([9123, 9180]);
    expect(plan.workloads.campaigns[0]?.url).toContain(`:${ports["a"]?.[1]}/`);
    const placed = listPlacements(site).filter(({ role }) => role === "campaign");
    expect(placed.map((one) => one.ports.map(({ value }) => value))).toEqual([ports["a"], ports["b"]]);
    const queried = outlineSite(withNames(["a", "b"]), () => false, state);
    expect(queried?.plan.workloads.campaigns.map(({ url }) => url)).toEqual(
        plan.workloads.campaigns.map(({ url }) => url),
    );
});

test("a declared port is avoided, unless a deployed campaign has it already", () => {
    const site = withProductions({ a: production(1), b: production(11, { port: 9123 }) });
    expect(deploy(site).ports["a"]).not.toContain(9123);
    expect(() => deploy(site, deploy(withNames(["a"])).state)).toThrow(/PORT_CLASH.*productions\.a\.port/);
});

describe("the lab of version 1.3", () => {
    const folder = join(__dirname, "../../../released/6d63fc8/lab");
    const released = parseExport(readFileSync(join(folder, "stack-export.json"), "utf8"));
    const site = decide(loadStack(join(folder, "Pulumi.lab.yaml")).config as Tree, released);
    const upgrade = (changes: Tree) => deploy(changed(changes, structuredClone(site)), released);
    const small = { host: "bm6", resources: { memMiB: 100, diskMiB: 100 } };

    test("keeps its ports beside a new campaign", () => {
        const { ports, codes } = upgrade({ "workloads productions a": production(1000, small) });
        expect(ports["pilot"]).toEqual([9123, 9180]);
        expect(codes.filter((code) => /^CAMPAIGN|^SEEDS/.test(code))).toEqual([]);
    });

    test("refuses the seeds of a production that is removed", () => {
        expect(() => upgrade({ "workloads productions": { a: production(95, small) } })).toThrow("SEEDS_USED");
        expect(upgrade({ "workloads productions": { a: production(101, small) } }).members.has("a")).toBe(true);
    });

    test("refuses another environment in the same change", () => {
        expect(() => upgrade({ "workloads workQueue environment": { TUNE: "2C" } })).toThrow("CAMPAIGN_UPGRADE");
    });
});

describe("the seeds of a production that was removed long ago", () => {
    const { state } = [{ old: production(1, { dir: "/data/old" }) }, {}, {}].reduce(
        (before, productions) => deploy(withProductions(productions), before.state),
        deploy(withNames([])),
    );
    const repeating = withProductions({ a: production(5) });

    test("are refused, and one consent allows them for good", () => {
        expect(() => deploy(repeating, state)).toThrow(/old has used the seeds 1 to 9[^]*seed: 14.*physics:seeds:a/);
        const allowed = deploy({ ...repeating, confirm: "physics:seeds:a" }, state);
        expect(deploy(withProductions({ a: production(5, { jobs: 99 }) }), allowed.state).members.size).toBe(1);
    });

    test.each([{ old: production(1) }, { renamed: production(1, { dir: "/data/old" }) }])(
        "remain those of %j",
        (productions) => expect(deploy(withProductions(productions), state).members.size).toBe(1),
    );
});

test("an image needs its digest", () => {
    const withImage = (image: string) => deploy(siteWith({ "workloads workQueue container": { image } }));
    expect(() => withImage("sim:1")).toThrow(/CAMPAIGN_IMAGE[^]*pulumi-mesos pin/);
    expect(withImage(`sim:1@sha256:${"0".repeat(64)}`).members.size).toBe(2);
});

/** The one placement rule, as the report, the policy and the autoscaler ask it. */
import fc from "fast-check";
import { type App, type Capacity, demandOfApp } from "../../../definitions/marathon";
import { packTasks } from "../../../definitions/placement/packing";
import { countRoom, findExclusion, findUsable, withGpuPolicy } from "../../../definitions/placement/rule";
import { type JsonObject, UNKNOWN } from "../../../common/json";
import { findDangers } from "../../../operations/report/dangers";
import { capacityOf } from "../../../operations/report/capacity";
import { checkHeadroom } from "../../../policy/rules";
import { Headroom } from "../../../site/deployed/headroom";
import { findGpuPolicy } from "../../../site/plan/gpuPolicy";
import { readPreview } from "../../../stack/preview/steps";
import { countRuns } from "../../support/searches";
import { serviceInputs } from "../../support/serviceInputs";

interface Declared {
    readonly type: string;
    readonly inputs: JsonObject;
}

function agent(host: string, zone: string, type: string, cpus: number, more: object = {}): Declared {
    const resources = { cpus, memMiB: 16_000, diskMiB: 1000, ports: [[31_000, 32_000]], ...more };
    const service = { kind: "mesosAgent", pool: type, hostname: host, attributes: { type }, resources };
    return { type: "mesos:index:HostConfig", inputs: serviceInputs({ host, zone, service }) };
}

const app = (id: string, instances: number, cpus: number, more: object = {}): Declared => ({
    type: "mesos:index:MarathonApp",
    inputs: { definition: { id, instances, cpus, mem: 100, ...more } },
});

const onWeb = { constraints: [["type", "IS", "web"]] };
const agents = [
    agent("w1", "a", "web", 8),
    agent("w2", "a", "web", 8),
    ...["a", "b", "c"].map((zone) => agent(`b${zone}`, zone, "batch", 32)),
];

/** @param isNew whether this run creates the apps */
function listDangers(apps: readonly Declared[], isNew = true): string[] {
    const events = [...agents, ...apps].map(({ type, inputs }, index) => {
        const state = { type, urn: `urn:pulumi:s::p::${type}::r${index}`, inputs };
        const isCreated = isNew && index >= agents.length;
        return {
            resourcePreEvent: {
                metadata: {
                    ...state,
                    op: isCreated ? "create" : "same",
                    old: isCreated ? undefined : state,
                    new: state,
                },
            },
        };
    });
    const preview = readPreview(events);
    const capacity = { before: capacityOf(preview, "before"), after: capacityOf(preview, "after") };
    return findDangers({ preview, capacity, hosts: [], cloud: [], work: [] }).map(({ text }) => text);
}

test("apps that need more than their pool has are a danger, and violate the policy", () => {
    const apps = [app("/shop", 2, 6, onWeb), app("/wiki", 2, 6, onWeb)];
    expect(listDangers(apps, false)).toEqual([
        expect.stringMatching(/do not fit on the agents: .* no room for 2 instances of \/wiki$/),
    ]);
    const declared = [...agents, ...apps].map(({ type, inputs }) => ({
        type,
        props: inputs,
        name: "",
        urn: "",
        protect: false,
        secrets: [],
    }));
    expect(checkHeadroom(declared, { sparePercent: 10 })).toHaveLength(1);
});

test("a pool in one zone is a danger in the run that puts an app there", () => {
    expect(listDangers([app("/shop", 2, 6, onWeb)])).toEqual([
        expect.stringMatching(/^without zone a .* 2 instances of \/shop$/),
    ]);
    expect(listDangers([app("/shop", 2, 6, onWeb)], false)).toEqual([]);
});

test.each([
    ["one on each host", [app("/a", 5, 1, { constraints: [["hostname", "UNIQUE"]] })]],
    ["a tie to a host", [app("/a", 1, 1, { constraints: [["hostname", "IS", "w1"]] })]],
    ["an unknown constraint", [app("/a", 1, 1, { constraints: [["type", "IS", UNKNOWN]] })]],
    [
        "a larger app that can run anywhere",
        [app("/any", 2, 8), app("/a", 2, 7, { constraints: [["hostname", "LIKE", "w."]] })],
    ],
    [
        "a reservation",
        [
            app("/a", 2, 1, { role: "db", acceptedResourceRoles: ["db"], constraints: [["hostname", "IS", "w1"]] }),
            {
                type: "mesos:index:MesosReservation",
                inputs: { hostname: "w1", role: "db", resources: { cpus: 2, mem: 200 } },
            },
        ],
    ],
])("there is no danger in %s", (_, apps) => expect(listDangers(apps)).toEqual([]));

const free = { labels: { GPU_SCHEDULING_BEHAVIOR: "unrestricted" } };
const features = ["gpu_resources"];

test.each([
    [{}, {}, "cpu1"],
    [{}, free, "cpu1"],
    [{ features }, {}, "cpu1"],
    [{ features }, free, "gpu1"],
    [{ features }, { gpus: 1 }, "gpu1"],
    [{ features, settings: { gpu_scheduling_behavior: "unrestricted" } }, {}, "gpu1"],
])("with Marathon's %j, an app with %j goes to %s", (marathon, fields, host) => {
    const pools = new Headroom([agent("gpu1", "a", "gpu", 8, { gpus: 1 }), agent("cpu1", "a", "work", 8)]).agents;
    const demand = withGpuPolicy(
        demandOfApp({ id: "/a", cpus: 2, instances: 1, ...fields }),
        findGpuPolicy({ marathon }, "marathon"),
    );
    expect(packTasks([{ name: "/a", count: 1, demand }], pools).hosts).toEqual([host]);
});

test("packing an agent task by task places as many as the checks count at once", () => {
    const amount = fc.integer({ min: 1, max: 30 }).map((tenths) => tenths / 10);
    const role = fc.constantFrom("*", "a", "a/b", "c");
    const roles = fc.option(fc.uniqueArray(role, { minLength: 1 }), { nil: undefined });
    fc.assert(
        fc.property(
            amount,
            amount,
            amount,
            role,
            role,
            roles,
            (need, open, kept, own, keptFor, acceptedResourceRoles) => {
                const reserved = keptFor === "*" ? [] : [{ role: keptFor, cpus: kept, memMiB: 0, diskMiB: 0, gpus: 0 }];
                const cpus = Math.round(10 * (open + kept)) / 10;
                const capacity: Capacity = {
                    pool: "",
                    hostname: "",
                    attributes: {},
                    role: "*",
                    cpus,
                    memMiB: 0,
                    diskMiB: 0,
                    gpus: 0,
                    ports: [],
                    reserved,
                };
                const demand = demandOfApp({
                    id: "/a",
                    instances: 99,
                    cpus: need,
                    role: own,
                    acceptedResourceRoles,
                } as App);
                const usable = findExclusion(demand, capacity) === undefined ? findUsable(demand, capacity) : undefined;
                const [left] = packTasks([{ name: "/a", count: 99, demand }], [{ host: "", capacity }]).left;
                expect(99 - (left?.count ?? 0)).toBe(usable === undefined ? 0 : countRoom(demand, usable));
            },
        ),
        { seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1), numRuns: countRuns(200, 20_000) },
    );
});

/** Sites and apps on which the placement rule is compared with the real Marathon and allocator, and that comparison. */
import fc from "fast-check";
import {
    checkFit,
    type Demand,
    demandOfApp,
    demandOfPod,
    Findings,
    normalizeApp,
    normalizePod,
} from "../../definitions/marathon";
import type { Capacity } from "../../definitions/placement/agents";
import { addTask, findExclusion, findLacking, findUsable, withGpuPolicy } from "../../definitions/placement/rule";
import { asObject, type JsonObject } from "../../common/json";
import { agentCapacities } from "../../site/plan/capacities";
import { findGpuPolicy } from "../../site/plan/gpuPolicy";
import { planReservations } from "../../site/plan/reservations";
import { siteSchema } from "../../site/workloads/siteSchema";
import { changed, planOf } from "../unit/site/sites";

/** Marathon's own. */
export const ROLE = "services";
const GPU_ISOLATION = ["cgroups/cpu", "cgroups/mem", "cgroups/devices", "filesystem/linux", "gpu/nvidia"];
const HOSTS = ["bm4", "bm5", "bm6"] as const;

/** An instance, as the master lists it. */
export interface Launched {
    readonly host: string;
    readonly ports: readonly number[];
}

/** What the real servers did with a definition. */
export interface Placement {
    readonly definition: JsonObject;
    readonly launched: readonly Launched[];
}

/** A line of facts/placement.jsonl. */
export interface Round {
    /** Changes to the tests' small site. */
    readonly site: JsonObject;
    /** In their order, on agents that were empty before the first. */
    readonly placements: readonly Placement[];
}

const sometimes = <T>(value: fc.Arbitrary<T>, oneIn = 3): fc.Arbitrary<T | undefined> =>
    fc.oneof({ arbitrary: fc.constant(undefined), weight: oneIn - 1 }, value);

const agents = fc.record({
    cpus: fc.constantFrom(1, 2.5, 4),
    memMiB: fc.constantFrom(1024, 2048),
    diskMiB: fc.constantFrom(1000, 3000),
    ports: sometimes(fc.constantFrom(["31000-31001"], ["31005-31009"])),
    gpus: sometimes(fc.constantFrom(1, 2), 4),
    attributes: fc.record({
        rack: fc.constantFrom("r1", "r2", "007", "1.50"),
        os: sometimes(fc.constant("alma 9"), 2),
    }),
    region: sometimes(fc.constant("far"), 5),
    share: fc.constantFrom("open", "open", "open", "static", "dynamic", "dynamic"),
    role: fc.constantFrom(ROLE, ROLE, "builds"),
    reserved: fc.record({
        cpus: fc.constantFrom(0.5, 1),
        memMiB: fc.constant(512),
        ports: sometimes(fc.constant(["31005-31005"]), 2),
    }),
});

const toJson = (value: unknown): JsonObject => asObject(JSON.parse(JSON.stringify(value)));

export const sites: fc.Arbitrary<JsonObject> = fc
    .record({
        list: fc.tuple(agents, agents, agents),
        behavior: fc.constantFrom("restricted", "restricted", "unrestricted"),
    })
    .map(({ list, behavior }) => {
        const site: Record<string, unknown> = {
            domain: { region: "near" },
            frameworks: { marathon: { roles: [ROLE] }, other: { roles: ["builds"] } },
            marathon: {
                members: ["bm1"],
                features: ["gpu_resources"],
                settings: { gpu_scheduling_behavior: behavior },
            },
            hosts: { "bm[1-3]": { kind: "bareMetal", address: "10.0.0.[1-3]", zone: ["a", "b", "c"] } },
            pools: {},
        };
        for (const [index, { attributes, region, share, role, reserved, ...resources }] of list.entries()) {
            const host = HOSTS[index] ?? "";
            const zone = index === 0 ? "a" : "b";
            const withGpus =
                resources.gpus === undefined
                    ? {}
                    : { isolation: GPU_ISOLATION, flags: { nvidia_gpu_devices: resources.gpus === 1 ? "0" : "0,1" } };
            site[`hosts ${host}`] = { kind: "bareMetal", address: `10.0.0.${index + 4}`, hostname: host, zone, region };
            const defaultRole = share === "static" ? role : undefined;
            site[`pools ${host}`] = { hosts: [host], resources, attributes, defaultRole, ...withGpus };
            const ports = resources.ports?.[0] === "31000-31001" ? undefined : reserved.ports;
            if (share === "dynamic")
                site[`reservations ${host}`] = { hosts: [host], role, resources: { ...reserved, ports } };
        }
        return toJson(site);
    });

const constraints = fc.constantFrom<readonly string[]>(
    ["hostname", "UNIQUE"],
    ["hostname", "MAX_PER", "2"],
    ["hostname", "LIKE", "bm[45]"],
    ["@hostname", "UNLIKE", "bm4"],
    ["hostname", "CLUSTER"],
    ["rack", "UNIQUE"],
    ["rack", "CLUSTER"],
    ["rack", "CLUSTER", "007"],
    ["rack", "IS", "007"],
    ["rack", "IS", "1.5"],
    ["rack", "LIKE", "r"],
    ["rack", "LIKE", "r.|7"],
    ["rack", "GROUP_BY", "2"],
    ["rack", "GROUP_BY", "3"],
    ["os", "CLUSTER", "alma9"],
    ["os", "UNLIKE", "alma.*"],
    ["os", "MAX_PER", "2"],
    ["@zone", "GROUP_BY", "2"],
    ["@zone", "IS", "b"],
    ["@region", "IS", "far"],
    ["@region", "MAX_PER", "3"],
);

const needs = fc.record({
    kind: fc.constantFrom("app", "app", "app", "pod"),
    instances: fc.constantFrom(1, 2, 3, 5),
    resources: fc.record({
        cpus: fc.constantFrom(0.1, 0.3, 0.5, 1.25),
        mem: fc.constantFrom(64, 64, 256, 700),
        disk: fc.constantFrom(0, 0, 0, 600),
        gpus: sometimes(fc.constant(1), 8),
    }),
    constraints: fc.oneof<fc.Arbitrary<readonly (readonly string[])[]>[]>(
        fc.constant([]),
        fc.uniqueArray(constraints, { minLength: 1, maxLength: 2, selector: ([field]) => field }),
    ),
    acceptedResourceRoles: sometimes(fc.constantFrom(["*"], [ROLE])),
    ports: fc.constantFrom<readonly number[]>([], [0], [0], [0, 0], [31_000], [31_005]),
    behavior: sometimes(fc.constantFrom("restricted", "unrestricted"), 5),
});

export const definitions: fc.Arbitrary<JsonObject> = needs.map((need) => {
    const { instances, resources, ports, acceptedResourceRoles, behavior } = need;
    const labels = behavior && { GPU_SCHEDULING_BEHAVIOR: behavior };
    if (need.kind === "app")
        return toJson({
            ...{ cmd: "sleep 600", instances, ...resources, acceptedResourceRoles, labels },
            constraints: need.constraints,
            portDefinitions: ports.map((port) => ({ port })),
            requirePorts: ports.some(Boolean) || undefined,
        });
    const endpoints = ports.map((hostPort, index) => ({ name: `p${index}`, hostPort }));
    const rules = need.constraints.map(([fieldName, operator, value]) => ({ fieldName, operator, value }));
    return toJson({
        labels,
        networks: [{ mode: "host" }],
        containers: [{ name: "main", resources, endpoints, exec: { command: { shell: "sleep 600" } } }],
        scaling: { kind: "fixed", instances },
        scheduling: { placement: { acceptedResourceRoles, constraints: rules } },
    });
});

export function planCase(changes: JsonObject) {
    const declared = changed(structuredClone(changes));
    const [site, plan] = [siteSchema().parse(declared), planOf(declared)];
    const { reservations } = planReservations(site, plan, (names) => names);
    return { site, plan, reservations };
}

function demandOf(definition: JsonObject): Demand {
    const facts = { role: ROLE, features: ["gpu_resources"] };
    return "containers" in definition
        ? demandOfPod(normalizePod(definition, facts))
        : demandOfApp(normalizeApp(definition, facts));
}

function checkOn(agents: readonly Capacity[], definition: JsonObject): string[] {
    const findings = new Findings();
    checkFit("containers" in definition ? "POD" : "APP", demandOf(definition), agents, findings);
    return findings.all.map(({ code }) => code);
}

/** The check warns that such a pod may stop Marathon, after which nothing could be compared. */
export function mayStopMarathon(changes: JsonObject, definition: JsonObject): boolean {
    const { site, plan, reservations } = planCase(changes);
    return checkOn(agentCapacities(site, plan, reservations), definition).includes("POD_FIT_SPLIT");
}

function canTake(demand: Demand, agent: Capacity, placed: readonly Capacity[]): boolean {
    const usable = findUsable(demand, agent);
    if (usable === undefined || findExclusion(demand, agent, placed) !== undefined) return false;
    return findLacking(demand, usable).length === 0;
}

/** Which offer came first is not recorded. @returns the agents afterwards, if the rule allows these instances in some order */
function replay(
    demand: Demand,
    launched: readonly Launched[],
    free: readonly Capacity[],
    placed: readonly Capacity[] = [],
): { readonly free: readonly Capacity[]; readonly placed: readonly Capacity[] } | undefined {
    if (launched.length === 0) return { free, placed };
    for (const [index, { host, ports }] of launched.entries()) {
        const agent = free.find(({ hostname }) => hostname === host);
        if (agent === undefined || !canTake(demand, agent, placed)) continue;
        // The rule cannot tell which ports Marathon chooses.
        const next = free.with(free.indexOf(agent), addTask({ ...demand, hostPorts: ports, chosenPorts: 0 }, agent));
        const result = replay(demand, launched.toSpliced(index, 1), next, [...placed, agent]);
        if (result !== undefined) return result;
    }
    return undefined;
}

/** @returns the first placement that the rule contradicts, and how */
export function findDisagreement({ site: changes, placements }: Round): string | undefined {
    const { site, plan, reservations } = planCase(changes);
    const empty = agentCapacities(site, plan, reservations);
    let free: readonly Capacity[] = empty;
    for (const { definition, launched } of placements) {
        const demand = withGpuPolicy(demandOf(definition), findGpuPolicy(site, "marathon"));
        const describe = (fault: string): string =>
            `${JSON.stringify(definition)} ran on ${JSON.stringify(launched)}, but ${fault}. Free: ${JSON.stringify(free.map((agent) => ({ ...agent, containers: undefined })))}`;
        const after = replay(demand, launched, free);
        if (after === undefined) return describe("the rule forbids that");
        const isComplete = launched.length === demand.instances;
        const open = isComplete ? undefined : after.free.find((agent) => canTake(demand, agent, after.placed));
        if (open !== undefined) return describe(`the rule has room for another on ${open.hostname}`);
        const misfits = checkOn(empty, definition).filter((code) => !code.endsWith("_FIT_UPDATE"));
        if (isComplete && misfits.length > 0) return describe(`the check finds ${misfits.join()}`);
        free = after.free;
    }
    return undefined;
}

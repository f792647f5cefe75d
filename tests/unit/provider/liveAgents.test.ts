/** Whether running agents have room for an app, from the master's answers. */
import type { OperatorApi } from "../../../clients/mesos/client";
import { capacitiesFor, readLiveAgents } from "../../../provider/resources/liveAgents";
import { Findings } from "../../../definitions/finding";
import { checkFit, type Demand } from "../../../definitions/marathon";

const scalar = (name: string, value: number, role?: string): object => ({
    name,
    type: "SCALAR",
    scalar: { value },
    ...(role === undefined ? {} : { reservations: [{ type: "STATIC", role }] }),
});
const agent = (hostname: string, resources: object[], more: object = {}): object => ({
    active: true,
    agent_info: {
        id: { value: hostname },
        hostname,
        attributes: [
            { name: "rack", type: "TEXT", text: { value: "r1" } },
            { name: "slots", type: "RANGES", ranges: { range: [{ begin: 1, end: 4 }] } },
        ],
        domain: { fault_domain: { region: { name: "eu" }, zone: { name: "a" } } },
    },
    total_resources: [
        ...resources,
        { name: "ports", type: "RANGES", ranges: { range: [{ begin: 31000, end: 31010 }] } },
    ],
    ...more,
});
const master = (agents: object[]): OperatorApi => ({
    callOperatorApi: () => Promise.resolve({ get_agents: { agents } } as never),
});
const plain = [scalar("cpus", 4), scalar("mem", 1024), scalar("disk", 100)];
const demand = (more: Partial<Demand>): Demand => ({
    instances: 1,
    cpus: 1,
    memMiB: 32,
    diskMiB: 0,
    gpus: 0,
    role: "*",
    constraints: [],
    hostPorts: [],
    ...more,
});

async function findWarnings(agents: object[], wanted: Demand): Promise<string[]> {
    const findings = new Findings();
    const running = (await readLiveAgents(master(agents), 1000)) ?? [];
    checkFit("APP", wanted, capacitiesFor(running, wanted), findings, "running agent");
    return findings.all.map(({ message }) => message);
}

test.each<[string, object[], Partial<Demand>, string[]]>([
    ["it fits", [agent("w1", plain)], { cpus: 4 }, []],
    [
        "its constraint names a range",
        [agent("w1", plain)],
        { constraints: [{ field: "slots", operator: "CLUSTER", value: "[1-4]" }] },
        [],
    ],
    ["too large", [agent("w1", plain)], { cpus: 5 }, ["no running agent can hold one instance: cpus 5 > 4"]],
    [
        "resources reserved for other roles do not count",
        [agent("w1", [...plain, scalar("cpus", 8, "gpu")])],
        { cpus: 5 },
        ["no running agent can hold one instance: cpus 5 > 4"],
    ],
    [
        "resources reserved for its role count",
        [agent("w1", [...plain, scalar("cpus", 8, "web")])],
        { cpus: 12, role: "web" },
        [],
    ],
    [
        "agents that take no tasks do not count",
        [
            agent("w1", plain),
            agent("w2", plain, { deactivated: true }),
            agent("w3", plain, { active: false }),
            agent("w4", plain, { drain_info: { state: "DRAINING" } }),
        ],
        { instances: 2, constraints: [{ field: "hostname", operator: "UNIQUE" }] },
        ["constraint hostname UNIQUE needs 2 agents, 1 match"],
    ],
    [
        "attributes, domain and ports are read",
        [agent("w1", plain)],
        {
            constraints: [
                { field: "rack", operator: "IS", value: "r1" },
                { field: "@zone", operator: "IS", value: "a" },
            ],
            hostPorts: [31005],
        },
        [],
    ],
    ["no warning without running agents", [], { cpus: 99 }, []],
])("%s", async (_what, agents, more, expected) => {
    expect(await findWarnings(agents, demand(more))).toEqual(expected);
});

test("a master that does not answer in time, or refuses, is ignored", async () => {
    expect(await readLiveAgents({ callOperatorApi: () => new Promise(() => undefined) }, 20)).toBeUndefined();
    expect(
        await readLiveAgents({ callOperatorApi: () => Promise.reject(new Error("HTTP 401")) }, 1000),
    ).toBeUndefined();
});

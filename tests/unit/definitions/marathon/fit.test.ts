import {
    type App,
    type Capacity,
    checkFit,
    checkConflicts,
    type DeclaredApp,
    demandOfApp,
    Findings,
    normalizeApp,
    plainMarathon,
} from "../../../../definitions/marathon";

const agent = (hostname: string, more: Partial<Capacity> = {}): Capacity => ({
    pool: "work",
    hostname,
    attributes: { rack: hostname < "w4" ? "r1" : "r2" },
    cpus: 15.5,
    memMiB: 64_000,
    diskMiB: 100_000,
    gpus: 0,
    role: "*",
    ports: [[31000, 32000]],
    ...more,
});
const agents = ["w1", "w2", "w3", "w4", "w5"].map((name) => agent(name));
const app = (more: object): App => normalizeApp({ id: "/web", cmd: "serve", ...more }, plainMarathon);

function findMisfits(definition: App, on: readonly Capacity[] = agents): string[] {
    const findings = new Findings();
    checkFit("APP", demandOfApp(definition), on, findings);
    return findings.all.map(({ message }) => message);
}

test.each([
    [undefined, ["POD_FIT_SPLIT"]],
    [["*"], []],
    [["shop"], []],
])("on an agent with a reservation for its role, a pod that accepts %j gets %j", (acceptedRoles, codes) => {
    const reserved = [{ role: "shop", cpus: 1, memMiB: 512, diskMiB: 0, gpus: 0 }];
    const demand = { ...demandOfApp(app({ portDefinitions: [] })), role: "shop", acceptedRoles };
    const findings = new Findings();
    checkFit("POD", demand, [agent("w1", { reserved })], findings);
    expect(findings.all.map(({ code }) => code)).toEqual(codes);
});

const mapped = (hostPort: number): object => ({
    networks: [{ mode: "container/bridge" }],
    container: { docker: { image: "a" }, portMappings: [{ containerPort: 80, hostPort }] },
});

test.each<[string, object, string[], Capacity[]?]>([
    ["a small app", { cpus: 2 }, []],
    [
        "too few ports",
        { portDefinitions: [{ port: 0 }, { port: 0 }] },
        ["no pool can hold one instance: it needs 2 ports, but the resources that it accepts include fewer ports"],
        [agent("w1", { ports: [[31000, 31000]] })],
    ],
    [
        "only remote agents",
        {},
        ["every pool that could run it is in another region than the masters"],
        [agent("w1", { region: "far", isRemote: true })],
    ],
    ["too many CPUs", { cpus: 32 }, ["no pool can hold one instance: cpus 32 > 15.5"]],
    [
        "too many CPUs and too much memory",
        { cpus: 32, mem: 100_000 },
        ["no pool can hold one instance: cpus 32 > 15.5, mem 100000 > 64000"],
    ],
    [
        "UNIQUE",
        { instances: 8, constraints: [["hostname", "UNIQUE"]] },
        ["constraint hostname UNIQUE needs 8 agents, 5 match"],
    ],
    [
        "UNIQUE by rack",
        { instances: 3, constraints: [["rack", "UNIQUE"]] },
        ["constraint rack UNIQUE needs 3 agents, 2 match"],
    ],
    [
        "MAX_PER",
        { instances: 5, constraints: [["rack", "MAX_PER", "2"]] },
        ["constraint rack MAX_PER 2 needs room for 5 instances, 4 match"],
    ],
    [
        "a value that no agent has",
        { constraints: [["rack", "LIKE", "r[5-9]"]] },
        ["constraint rack LIKE r[5-9] matches no agent"],
    ],
    [
        "an attribute that no agent has",
        { constraints: [["disk", "IS", "ssd"]] },
        ["constraint disk IS ssd matches no agent"],
    ],
    ["UNLIKE with an attribute that no agent has", { constraints: [["disk", "UNLIKE", "ssd"]] }, []],
    ["a system port", mapped(80), ["no pool can hold one instance: host port 80 is outside every pool's ports"]],
    [
        "one port on each agent",
        { ...mapped(31080), instances: 6 },
        ["even with no other tasks, the pools have room for only 5 of 6 instances"],
    ],
    ["no instances", { cpus: 99, instances: 0 }, []],
    [
        "agents that are reserved for another role",
        { cpus: 1 },
        ["no pool has resources for the role *"],
        [agent("x", { role: "gpu" })],
    ],
    [
        "constraints before size",
        { cpus: 12, constraints: [["rack", "IS", "r3"]] },
        [],
        [agent("x", { attributes: { rack: "r3" } })],
    ],
])("%s", (_what, more, expected, on = agents) => {
    expect(findMisfits(app(more), on)).toEqual(expected);
});

test("a site without pools is not checked", () => {
    expect(findMisfits(app({ cpus: 99 }), [])).toEqual([]);
});

describe("conflicts", () => {
    const declared = (...apps: object[]): DeclaredApp[] =>
        apps.map((more, index) => ({ kind: "app", definition: app(more), source: `apps/${index}.json` }));
    const findConflicts = (all: DeclaredApp[], count = 5): string[] => {
        const findings = new Findings();
        checkConflicts(all, findings, new Set(["/known"]), count);
        return findings.all.map(({ path, message }) => `${path} ${message}`);
    };
    test.each<[string, object[], string[]]>([
        ["different apps", [{ id: "/a" }, { id: "/b" }], []],
        ["the same id twice", [{ id: "/a" }, { id: "a" }], ["/a is declared twice: in apps/0.json and in apps/1.json"]],
        [
            "the same service port twice",
            [
                { id: "/a", portDefinitions: [{ port: 10001 }] },
                { id: "/b", portDefinitions: [{ port: 10001 }] },
            ],
            ["/b uses service port 10001, which belongs to /a"],
        ],
        [
            "the same host port on too few agents",
            [
                { id: "/a", instances: 3, ...mapped(31080) },
                { id: "/b", instances: 3, ...mapped(31080) },
            ],
            ["/b uses host port 31080, as /a does: together they need 6 agents, but there are only 5"],
        ],
        [
            "the same host port on enough agents",
            [
                { id: "/a", instances: 2, ...mapped(31080) },
                { id: "/b", instances: 3, ...mapped(31080) },
            ],
            [],
        ],
        [
            "an app that is also a group",
            [{ id: "/shop" }, { id: "/shop/web" }],
            ["/shop is an app and also the group of /shop/web"],
        ],
        ["a dependency", [{ id: "/a/b", dependencies: ["/g", "/known"] }, { id: "/g/c" }], []],
        ["an unknown dependency", [{ id: "/a", dependencies: ["/x"] }], ["/a depends on /x, which is not declared"]],
        [
            "a cycle",
            [
                { id: "/a", dependencies: ["/b"] },
                { id: "/b", dependencies: ["/a"] },
            ],
            ["/a the apps depend on each other: /a → /b → /a"],
        ],
    ])("%s", (_what, apps, expected) => {
        expect(findConflicts(declared(...apps))).toEqual(expected);
    });
});

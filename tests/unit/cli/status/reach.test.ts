/** What the status says of services that do not answer, depending on how far a connection gets. */
import { formatTable } from "../../../../cli/status/table";
import { type Reach, testReach } from "../../../../clients/ssh/reach";
import type { SitePlan } from "../../../../site";
import { servicesWith } from "../../../fakes/plannedServices";
import { readHostStatus } from "./samples";

jest.mock("../../../../clients/ssh/reach");
jest.mock("../../../../clients/zookeeper/client", () => ({
    zookeeperClient: { getMode: (address: string) => Promise.resolve(address === "serving" ? "leader" : undefined) },
}));

const reaches: Readonly<Record<string, Reach>> = {
    refusing: { kind: "reached" },
    silent: { kind: "silent" },
    blocked: { kind: "blocked", reason: "this machine has no route there" },
};

const mockMachines = new Map<string, { status: string }>();
jest.mock("../../../../operations/observe/machines", () => ({
    ...jest.requireActual<object>("../../../../operations/observe/machines"),
    readMachineStates: () => Promise.resolve(mockMachines),
}));
afterEach(() => mockMachines.clear());

/** @param addresses of three members of ZooKeeper, each the name of its behaviour */
async function readEnsemble(...addresses: string[]) {
    jest.mocked(testReach).mockImplementation(({ address }) => Promise.resolve(reaches[address] as Reach));
    const members = addresses.map((address, index) => ({
        host: `m${index + 1}`,
        connection: { address },
        service: { kind: "zookeeper", clientPort: 2181 },
    }));
    const plan = {
        ...{ cluster: "lab", masters: { members: [] }, workloads: { campaigns: [] }, schedulers: [] },
        ...{ services: servicesWith(), pools: [], endpoints: { masters: [] } },
        zookeeper: { members },
    } as unknown as SitePlan;
    const status = await readHostStatus(plan);
    const states = status.zones.flatMap(({ hosts }) => hosts.map(({ services }) => services[0]?.state));
    return { status, states, problems: status.problems, table: formatTable(status, { colours: false }) };
}

test("a fault on the way says nothing about the quorum", async () => {
    const { states, problems, table } = await readEnsemble("blocked", "blocked", "blocked");
    expect(states).toEqual(["unknown", "unknown", "unknown"]);
    expect(problems).toEqual(["cannot check ZooKeeper on m[1-3]: this machine has no route there"]);
    expect(table).not.toMatch(/0 of 3|DOWN/);
});

test("a host's row names the obstacle once", async () => {
    const { status } = await readEnsemble("blocked");
    for (const host of status.zones.flatMap(({ hosts }) => hosts))
        Object.assign(host, { services: [...host.services, { ...host.services[0], what: "master" }] });
    expect(formatTable(status)).toContain("ZooKeeper unknown, master unknown: this machine has no route there\n");
});

test("a host's row counts the services that look alike", async () => {
    const { status } = await readEnsemble("blocked");
    const services = ["serving", "down", "serving"].map((state) => ({ what: "campaign", state }));
    for (const host of status.zones.flatMap(({ hosts }) => hosts)) Object.assign(host, { services });
    expect(formatTable(status)).toContain("  2 × campaign serving, campaign DOWN\n");
});

test("a site that is silent as a whole says nothing about the quorum", async () => {
    const { states, problems } = await readEnsemble("silent", "silent", "silent");
    expect(states).toEqual(["unknown", "unknown", "unknown"]);
    expect(problems).toEqual([expect.stringContaining("nothing at this site answers")]);
});

test("stopped machines explain the silence", async () => {
    for (const host of ["m1", "m2", "m3"]) mockMachines.set(host, { status: "SHUTOFF" });
    const { problems } = await readEnsemble("silent", "silent", "silent");
    expect(problems).toEqual(["Nova reports m[1-3] as SHUTOFF; run `openstack server start NAME`"]);
});

test("a stopped machine is one problem", async () => {
    mockMachines.set("m3", { status: "SHUTOFF" });
    const { problems } = await readEnsemble("serving", "serving", "silent");
    expect(problems.filter((problem) => problem.includes("m3"))).toEqual([expect.stringContaining("Nova reports m3")]);
});

test.each(["serving", "refusing"])("silent hosts are down when another one is %s", async (first) => {
    const { states, problems } = await readEnsemble(first, "silent", "silent");
    expect(states.slice(1)).toEqual(["down", "down"]);
    expect(problems[0]).toMatch(/the quorum is lost.*`restore`.*rescue\.md/);
});

test("hosts that refuse the connection show that the network works", async () => {
    const { problems } = await readEnsemble("refusing", "refusing", "refusing");
    expect(problems[0]).toMatch(/^ZooKeeper: 0 of 3 serve; the quorum is lost.*`restore`/);
    expect(problems.join()).not.toContain("VPN");
});

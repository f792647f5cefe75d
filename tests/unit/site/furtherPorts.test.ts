/** `firewall.ports` admits exactly what it declares. */
import fc from "fast-check";
import { planSite, type SitePlan } from "../../../site";
import { listOpenPorts } from "../../../site/openPorts";
import { isWithin } from "../../../site/plan/addresses";
import { nameRule } from "../../../site/plan/cloudNames";
import { countRuns } from "../../support/searches";
import { changed, faultsOf, cloudSections, planOf, type Tree, warningsOf } from "./sites";

const resources = { cpus: 4, memMiB: 4096, diskMiB: 10000 };
const POOLS = { build: ["vm1", "vm2"], batch: ["vm3", "far"] };
const SENDERS = {
    hosts: ["10.0.0.4", "10.0.1.3", "10.0.2.1"],
    admins: ["10.9.0.1"],
    clients: ["10.8.0.1"],
    webClients: ["10.7.0.1"],
    "10.6.0.0/24": ["10.6.0.1"],
};

const declare = (ports: Tree | undefined, { addressGroups, ...networks }: Tree = {}): Tree =>
    changed({
        ...cloudSections(),
        "openstack projects q": { cloud: "other" },
        "openstack security addressGroups": addressGroups,
        firewall: {
            admins: ["10.9.0.0/16"],
            clients: ["10.8.0.0/16"],
            webClients: ["10.7.0.0/16"],
            ...networks,
        },
        "firewall ports": ports,
        "hosts vm[1-3]": { kind: "openstack", project: "p", flavor: "small", address: "10.0.1.[1-3]", zone: "a" },
        "hosts far": { kind: "openstack", project: "q", flavor: "small", address: "10.0.2.1", zone: "a" },
        "pools build": { hosts: POOLS.build, resources },
        "pools batch": { hosts: POOLS.batch, resources },
    });

/** The machines at which Neutron would admit the packet. */
function listReached({ instances, openstack }: SitePlan, sender: string, protocol: string, port: number): string[] {
    const { securityGroups = [], addressGroups = [] } = openstack ?? {};
    const resolve = (project: string, group: string): readonly string[] =>
        addressGroups.find((one) => one.project === project && one.name === group)?.networks ??
        instances
            .filter((one) => one.project === project && one.securityGroups.includes(group))
            .map(({ address }) => `${address}/32`);
    const reached = instances.filter(({ project, securityGroups: names }) =>
        securityGroups
            .filter((group) => group.project === project && names.includes(group.name))
            .flatMap(({ rules }) => rules)
            .filter((rule) => rule.protocol === protocol && rule.ports[0] <= port && port <= rule.ports[1])
            .some(({ remote }) =>
                isWithin(`${sender}/32`, "cidr" in remote ? [remote.cidr] : resolve(project, remote.group)),
            ),
    );
    return reached.map(({ host }) => host).sort();
}

test("a port is reached on the declared machines, from the declared sources, and no rule is repeated", () => {
    const entry = fc
        .record({
            hosts: fc.subarray(["vm1", "vm3", "far"]),
            pools: fc.subarray<keyof typeof POOLS>(["build", "batch"]),
            from: fc.subarray(Object.keys(SENDERS), { minLength: 1 }),
        })
        .filter(({ hosts, pools }) => hosts.length + pools.length > 0);
    const forms = fc.constantFrom<Tree>({}, { hostNetworks: ["10.0.0.0/23"] }, { addressGroups: true });
    const property = fc.property(entry, entry, forms, (one, two, form) => {
        const plan = planOf(
            declare({ one: { ...one, tcp: [9123], udp: ["600-700"] }, two: { ...two, tcp: [9123] } }, form),
        );
        for (const [source, senders] of Object.entries(SENDERS)) {
            const expected = (...entries: (typeof one)[]): string[] => {
                const open = entries.filter(({ from }) => from.includes(source));
                return [
                    ...new Set(open.flatMap(({ hosts, pools }) => [...hosts, ...pools.flatMap((pool) => POOLS[pool])])),
                ].sort();
            };
            for (const sender of senders) {
                expect(listReached(plan, sender, "tcp", 9123)).toEqual(expected(one, two));
                expect(listReached(plan, sender, "udp", 700)).toEqual(expected(one));
                expect(listReached(plan, sender, "tcp", 700)).toEqual([]);
            }
        }
        const { openstack } = plan;
        const names = openstack?.securityGroups.flatMap((group) =>
            group.rules.map((rule) => `${group.project} ${nameRule(openstack, group, rule).join()}`),
        );
        expect(names).toEqual([...new Set(names)]);
    });
    fc.assert(property, { seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1), numRuns: countRuns(25, 500) });
});

const manager = { tcp: [9123], pools: ["build"], from: ["hosts"] };

test("a further group is needed only where none has exactly those machines", () => {
    const listAdded = (pools: string[]) =>
        planOf(declare({ manager: { ...manager, pools } }))
            .openstack?.securityGroups.filter(({ name }) => name.includes("ports"))
            .map(({ project, name }) => `${project} ${name}`);
    expect(listAdded(["build", "batch"])).toEqual([]);
    expect(listAdded(["batch"])).toEqual(["p small-ports-manager"]);
});

test("check lists the ports", () => {
    const result = planSite(declare({ manager: { ...manager, udp: ["600-700"], from: ["hosts", "admins"] } }));
    expect("plan" in result && listOpenPorts(result.site, result.plan)).toContainEqual(
        expect.objectContaining({
            service: "manager",
            ports: ["9123", "600-700/udp"],
            openTo: "the site's hosts, admins",
        }),
    );
});

test.each<[Tree, string]>([
    [{ tcp: [] }, "error EMPTY"],
    [{ tcp: ["22000-20000"] }, "error PORT_RANGE.tcp"],
    [{ udp: ["0-70000"] }, "error PORT_RANGE.udp"],
    [{ pools: [] }, "error EMPTY"],
    [{ pools: ["biuld"] }, "error POOL_UNKNOWN.pools[0]"],
    [{ hosts: ["vm[1-4]"] }, "error HOST_UNKNOWN.hosts[0]"],
    [{ hosts: ["vm[1-"] }, "error RANGE_SYNTAX.hosts[0]"],
    [{ from: ["admin"] }, "error PORT_SOURCE.from[0]"],
    [{ from: ["10.6.0.1"] }, "error PORT_SOURCE.from[0]"],
    [{ from: ["10.6.0.1/24"] }, "error PORT_SOURCE.from[0]"],
    [{ from: ["0.0.0.0/0"] }, "warning OPEN_TO_ALL.from[0]"],
    [{ from: ["clients"] }, "warning PORT_SOURCE.from[0]"],
    [{ pools: ["work"] }, "warning GROUPS_UNMANAGED"],
    [{ tcp: ["5000-6000"] }, "warning PORT_OF_SERVICE.tcp"],
])("%j gets one message: %s", (change, expected) => {
    const site = declare({ manager: { ...manager, ...change } }, { clients: [], bareMetal: "open" });
    const prefix = "firewall.ports.manager";
    const messages = Object.entries({ error: faultsOf(site), warning: warningsOf(site) }).flatMap(([kind, issues]) =>
        issues
            .filter(({ path }) => path.startsWith(prefix))
            .map(({ code, path }) => `${kind} ${code}${path.slice(prefix.length)}`),
    );
    expect(messages).toEqual([expected]);
});

/** Compact security rules against those that name every host. PULUMI_MESOS_SEED and PULUMI_MESOS_RUNS make the search go further. */
import { BlockList } from "node:net";
import { join } from "node:path";
import fc from "fast-check";
import { formatIssues, type OpenStackPlan, placeSite, planSite } from "../../../site";
import { loadStack } from "../../../site/load";
import { countRuns } from "../../support/searches";
import "../../../workloads";

const search = {
    seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1),
    numRuns: countRuns(6, 200),
};
const ID = "11111111-2222-4333-8444-555555555555";
const HOSTS = Array.from({ length: 8 }, (_, index) => `h${index}`);

function plan(config: unknown, addresses = {}) {
    const result = planSite(config, undefined, undefined, addresses);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    return { ...result, cloud: result.plan.openstack as OpenStackPlan };
}

const some = fc.subarray(HOSTS, { minLength: 1, maxLength: 2 });
const networks = fc.subarray([
    "10.0.0.0/28",
    "10.0.0.16/28",
    "10.0.0.0/24",
    "10.0.1.8/29",
    "10.9.0.0/25",
    "10.9.0.128/25",
]);
const sites = fc.record({
    places: fc.array(fc.constantFrom("one", "one", "two", "metal"), { minLength: 8, maxLength: 8 }),
    numbers: fc.uniqueArray(fc.integer({ min: 4, max: 20 }), { minLength: 8, maxLength: 8 }),
    assigned: fc.subarray(HOSTS),
    quorum: fc.subarray(HOSTS, { minLength: 3, maxLength: 3 }),
    others: fc.tuple(some, some, some, some, some),
    ports: fc.shuffledSubarray([5049, 5052, 8080, 8081, 9099, 30_999], { minLength: 3 }),
    admins: networks,
    clients: networks,
    webClients: networks,
});
type Sample = typeof sites extends fc.Arbitrary<infer Value> ? Value : never;

function planSample(
    { places, numbers, assigned, quorum, others, ports, admins, clients, webClients }: Sample,
    { addressGroups, ...networks }: Record<string, unknown>,
) {
    const addresses = Object.fromEntries(
        HOSTS.map((name, at) => [name, `10.0.${Number(places[at] === "metal")}.${numbers[at]}`]),
    );
    const hosts = HOSTS.map((name, at): [string, object] => [
        name,
        places[at] === "metal"
            ? { kind: "bareMetal", address: addresses[name] }
            : {
                  kind: "openstack",
                  flavor: "f",
                  project: places[at],
                  address: assigned.includes(name) ? undefined : addresses[name],
              },
    ]);
    const program = { package: { name: "server" }, program: "/usr/bin/server" };
    const config = {
        cluster: "c",
        ssh: { bastion: "gate" },
        distribution: { kind: "apt" },
        openstack: {
            projects: { one: { cloud: "one" }, two: { cloud: "two" } },
            networks: { lan: { id: ID, cidr: "10.0.0.0/24" } },
            failureDomains: { az1: {} },
            images: { base: { id: ID } },
            keyPairs: { admin: {} },
            security: { addressGroups },
        },
        firewall: { admins: ["10.9.1.1/32", ...admins], clients, webClients, ...networks },
        hosts: {
            ...Object.fromEntries(hosts),
            gate: { kind: "openstack", flavor: "f", project: "one", address: "10.0.0.21" },
        },
        zookeeper: { members: Object.fromEntries(quorum.map((name, index) => [name, index + 1])) },
        masters: { members: quorum },
        pools: { work: { hosts: HOSTS, resources: { cpus: 1, memMiB: 256, diskMiB: 512 } } },
        frameworks: { marathon: { roles: ["a"] }, metronome: { roles: ["b"] } },
        marathon: { members: others[0], port: ports[0], ...program },
        metronome: { members: others[1], port: ports[1], ...program },
        loadBalancer: { hosts: others[2], httpPort: ports[2] },
        discovery: { hosts: others[3] },
        monitoring: { hosts: others[4] },
    };
    return plan(JSON.parse(JSON.stringify(config)), addresses).cloud;
}

const SOURCES = ["10.0.0", "10.0.1", "10.9.0", "10.9.1"].flatMap((net) =>
    [...Array(23).keys(), 32, 127, 128].map((last) => `${net}.${last}`),
);

function selectSources(cidrs: readonly string[], sources = SOURCES): string[] {
    const list = new BlockList();
    for (const [address = "", bits] of cidrs.map((cidr) => cidr.split("/"))) list.addSubnet(address, Number(bits));
    return sources.filter((source) => list.check(source));
}

/** What Neutron would admit, as `SOURCE MACHINE PROTOCOL PORT`, at the edges of all rules. */
function listAdmitted(cloud: OpenStackPlan, other: OpenStackPlan, sources = SOURCES): string[] {
    const rules = [cloud, other].flatMap(({ securityGroups }) => securityGroups.flatMap((group) => group.rules));
    const edges = [...new Set(rules.flatMap(({ ports: [low, high] }) => [low - 1, low, high, high + 1]))];
    const admitted = new Set<string>();
    for (const { name, project, rules: own } of cloud.securityGroups) {
        const membersOf = (group: string) =>
            cloud.instances.filter((one) => one.project === project && one.securityGroups.includes(group));
        const resolve = (group: string) =>
            cloud.addressGroups?.find((one) => one.project === project && one.name === group)?.networks ??
            membersOf(group).map(({ address }) => `${address}/32`);
        for (const {
            protocol,
            ports: [low, high],
            remote,
        } of own) {
            const targets = membersOf(name).flatMap(({ host }) =>
                edges.filter((port) => port >= low && port <= high).map((port) => `${host} ${protocol} ${port}`),
            );
            for (const source of selectSources("cidr" in remote ? [remote.cidr] : resolve(remote.group), sources))
                for (const target of targets) admitted.add(`${source} ${target}`);
        }
    }
    return [...admitted];
}

function compare(before: OpenStackPlan, after: OpenStackPlan, sources?: string[]) {
    const [old, next] = [new Set(listAdmitted(before, after, sources)), new Set(listAdmitted(after, before, sources))];
    expect(old.size).toBeGreaterThan(0);
    return { lost: [...old].filter((one) => !next.has(one)), gained: [...next].filter((one) => !old.has(one)) };
}

test.each([{ hostNetworks: [] }, { addressGroups: true }])(
    "%j admits the same connections",
    (security) => {
        fc.assert(
            fc.property(sites, (sample) => {
                expect(compare(planSample(sample, {}), planSample(sample, security))).toEqual({ lost: [], gained: [] });
            }),
            search,
        );
    },
    600_000,
);

test("hostNetworks adds only these networks, and not to SSH, the quorum, agents, exporters or Metronome", () => {
    fc.assert(
        fc.property(sites, networks, fc.boolean(), (sample, hostNetworks, addressGroups) => {
            const { lost, gained } = compare(
                planSample(sample, {}),
                planSample(sample, { hostNetworks, addressGroups }),
            );
            const [asked, closed] = [selectSources(hostNetworks), [22, 2888, 3888, 5051, 9100, sample.ports[1]]];
            const wrong = gained
                .map((one) => one.split(" "))
                .filter(([source = "", , , port]) => !asked.includes(source) || closed.includes(Number(port)));
            expect({ lost, wrong }).toEqual({ lost: [], wrong: [] });
        }),
        search,
    );
}, 600_000);

describe("the model site", () => {
    interface Model {
        openstack: { security?: object };
        firewall: object;
        hosts: Record<string, object>;
        pools: { metal: { hosts: string[] } };
    }
    const text = JSON.stringify(loadStack(join(__dirname, "..", "..", "..", "Pulumi.prod.yaml")).config);
    const withAddressGroups = { hostNetworks: undefined, addressGroups: true };

    function planModel({ addressGroups, ...networks }: Record<string, unknown>, newHosts: Model["hosts"] = {}) {
        const model = JSON.parse(text) as Model;
        model.openstack.security = { addressGroups };
        Object.assign(model.firewall, networks);
        Object.assign(model.hosts, newHosts);
        model.pools.metal.hosts.push(...Object.keys(newHosts));
        return plan(model);
    }

    const countRules = ({ projects, securityGroups }: OpenStackPlan): number[] =>
        projects.map(
            ({ name }) => securityGroups.filter(({ project }) => project === name).flatMap(({ rules }) => rules).length,
        );

    test.each([
        [{}, [58, 30]],
        [withAddressGroups, [55, 20]],
    ])("with %j it has %j rules, and new hosts add none", (security, counts) => {
        const { cloud } = planModel(security);
        expect(countRules(cloud)).toEqual(counts);
        expect(cloud.securityGroups.filter(({ project }) => project === "mesos")).toHaveLength(9);
        const grown = planModel(security, {
            new1: { kind: "bareMetal", address: "198.51.100.77", zone: "hall-c" },
            new2: { kind: "openstack", project: "tests", flavor: "f", image: "alma9", zone: "geneva-a" },
        });
        expect(grown.cloud.securityGroups).toEqual(cloud.securityGroups);
    });

    test("a group that two kinds of service share admits the same connections", () => {
        const { cloud } = planModel({ hostNetworks: undefined });
        const sources = [
            ...cloud.instances.map(({ address }) => address),
            "198.51.100.1",
            "198.51.100.9",
            "203.0.113.1",
            "203.0.113.70",
            "203.0.113.200",
        ];
        expect(compare(cloud, planModel(withAddressGroups).cloud, sources)).toEqual({ lost: [], gained: [] });
    });

    test.each([{}, { hostNetworks: undefined }])("deployed with %j, it keeps the groups of its ports", (security) => {
        const { cloud } = planModel(security);
        const securityGroups = cloud.securityGroups.map(({ project, name }) => `${project}-${name}`);
        const next = placeSite(planModel({}).site, { addresses: {}, regions: {}, securityGroups });
        expect(next.plan.instances).toEqual(cloud.instances);
    });

    test("without its networks, check names them", () => {
        const { warnings } = planModel({ hostNetworks: undefined }).plan;
        expect(warnings.find(({ code }) => code === "STOCK_QUOTA")?.fix).toContain("hostNetworks: [198.51.100.0/24]");
    });
});

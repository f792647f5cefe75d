/** Sites from single components and from named `MesosSite`s, with Pulumi's mocks. */
import * as pulumi from "@pulumi/pulumi";
import * as mesos from "../../api";
import { changed, cloudSections, openstackSection, smallSite, type Tree } from "../unit/site/sites";
import { register, type Registered } from "./register";

const run = (program: () => unknown): Promise<Registered[]> => register(undefined, {}, undefined, program);
const named = (all: readonly Registered[], name: string) => all.find((resource) => resource.name === name);
const ofPlugins = (all: readonly Registered[]) => all.filter(({ type }) => /^(mesos|openstack):/.test(type));

/** A machine of another provider. */
class Vm extends pulumi.CustomResource {
    declare public readonly address: pulumi.Output<string>;

    public constructor(name: string, address: string) {
        super("test:index:Vm", name, { address });
    }
}

const resources = { cpus: 4, memMiB: 4096, diskMiB: 10000 };
const frameworks = { marathon: { roles: ["services"] }, metronome: { roles: ["jobs"] } };
const web = { id: "/web", cmd: "serve", cpus: 0.1, mem: 32 };
const zones = ["a", "b", "c"];

const createSite = (settings: mesos.ComponentSiteArgs = {}) =>
    new mesos.ComponentSite("zk", { cluster: "small", distribution: { kind: "apt" }, frameworks, ...settings });

function declareParts(createHost: (number: number, zone: string) => mesos.DeclaredHost, site = createSite()) {
    const all = [1, 2, 3, 4, 5, 6].map((number) => createHost(number, zones[(number - 1) % 3] ?? ""));
    const hosts = all.slice(0, 3);
    const zookeeper = new mesos.ZooKeeperEnsemble("zk", { site, hosts });
    const masters = new mesos.MesosMasters("small", { site, hosts, recoveryAgentRemovalLimitPercent: 100 });
    const pool = new mesos.AgentPool("work", { site, hosts: all.slice(3), resources });
    const marathon = new mesos.MarathonService("marathon", { site, hosts, tls: { issuer: "site" } });
    const metronome = new mesos.MetronomeService("metronome", { site, hosts });
    return { zookeeper, masters, pool, marathon, metronome };
}

const onVm = (number: number, zone: string) =>
    new mesos.BareMetalHost(`bm${number}`, { address: new Vm(`vm${number}`, `10.0.0.${number}`).address, zone });

const listHosts = (fields: object) =>
    Object.fromEntries(
        [1, 2, 3, 4, 5, 6].map((number) => [
            `bm${number}`,
            { ...fields, address: `10.0.0.${number}`, zone: zones[(number - 1) % 3] },
        ]),
    );

const withSchedulers = (site: Tree = smallSite()): Tree =>
    changed(
        {
            frameworks,
            marathon: { members: ["bm[1-3]"], tls: { issuer: "site" } },
            metronome: { members: ["bm[1-3]"] },
        },
        site,
    );

/** Without the site's prefix, which the mocks also put into ids and secrets, and without the passwords that are derived from those. */
const describeInputs = (all: readonly Registered[]): unknown =>
    JSON.parse(
        JSON.stringify(
            Object.fromEntries(ofPlugins(all).map(({ type, name, inputs }) => [`${type} ${name}`, inputs])),
        ).replaceAll(/zk:(?!\/)|(?<=secret\\": \\")[\da-f]{64}/g, ""),
    );

test("components give the same resources as a stack file", async () => {
    const ofStackFile = describeInputs(
        await register(withSchedulers(changed({ hosts: listHosts({ kind: "bareMetal" }) }))),
    );
    expect(Object.keys(ofStackFile as object).length).toBeGreaterThan(25);
    expect(describeInputs(await run(() => declareParts(onVm)))).toEqual(ofStackFile);
});

describe("ComponentSite", () => {
    async function joinSite(
        pause: () => Promise<unknown>,
        more?: (site: mesos.ComponentSite, hosts: mesos.DeclaredHost[]) => void,
    ) {
        const site = createSite();
        const all = [1, 2, 3, 4, 5, 6].map((number) => onVm(number, zones[(number - 1) % 3] ?? ""));
        const hosts = all.slice(0, 3);
        new mesos.MarathonService("marathon", { site, hosts, tls: { issuer: "site" } });
        await site.waitFor(
            pause().then(() => {
                new mesos.AgentPool("work", { site, hosts: all.slice(3), resources });
                new mesos.MesosMasters("small", { site, hosts, recoveryAgentRemovalLimitPercent: 100 });
                new mesos.ZooKeeperEnsemble("zk", { site, hosts });
                new mesos.MetronomeService("metronome", { site, hosts });
                more?.(site, hosts);
            }),
        );
    }

    test("in any order and at any time, it gives the same resources and URNs", async () => {
        const listUrns = (all: readonly Registered[]) =>
            all.map(({ parent, type, name }) => `${parent} ${type} ${name}`).sort();
        const ordered = await run(() => declareParts(onVm));
        const joined = await run(() => joinSite(() => new Promise((resolve) => setTimeout(resolve, 600))));
        expect(listUrns(joined)).toEqual(listUrns(ordered));
        expect(describeInputs(joined)).toEqual(describeInputs(ordered));
    });

    test("monitoring, the balancer and discovery are those of a stack file", async () => {
        const section = { hosts: ["bm[1-3]"] };
        const sections = { monitoring: section, loadBalancer: section, discovery: section };
        const ofStackFile = await register(
            withSchedulers(changed({ hosts: listHosts({ kind: "bareMetal" }), ...sections })),
        );
        const joined = await run(() =>
            joinSite(
                () => Promise.resolve(),
                (site, hosts) => {
                    new mesos.Monitoring("watch", { site, hosts });
                    new mesos.LoadBalancer("front", { site, hosts });
                    new mesos.Discovery("names", { site, hosts });
                },
            ),
        );
        expect(describeInputs(joined)).toEqual(describeInputs(ofStackFile));
        expect(named(joined, "zk:node-exporter-bm5")?.parent).toMatch(/Monitoring::watch$/);
    });
});

test("so do hosts on OpenStack, as the parents of their machines", async () => {
    const openstack = changed(
        Object.fromEntries(zones.map((zone) => [`failureDomains ${zone} network`, "n"])),
        openstackSection(),
    );
    const firewall = { admins: ["10.9.0.0/16"] };
    const hosts = listHosts({ kind: "openstack", flavor: "f" });
    const ofStackFile = await register(withSchedulers(changed({ openstack, firewall, hosts })));
    const ofParts = await run(() => {
        const site = createSite({ firewall, openstack: openstack as unknown as mesos.ComponentSiteArgs["openstack"] });
        const createHost = (number: number, zone: string) =>
            new mesos.OpenStackHost(`bm${number}`, { site, flavor: "f", address: `10.0.0.${number}`, zone });
        declareParts(createHost, site);
    });
    expect(describeInputs(ofParts)).toEqual(describeInputs(ofStackFile));
    expect(named(ofParts, "zk:bm4-instance")?.parent).toMatch(/OpenStackHost::bm4$/);
}, 60_000);

test("resources depend on the sources of their addresses, and work on its servers", async () => {
    const all = await run(() => {
        const { marathon, metronome, masters, zookeeper, pool } = declareParts(onVm);
        new mesos.MarathonApp("web", { server: marathon.server, definition: web });
        const once = { cmd: "true", cpus: 0.1, mem: 32, disk: 0 };
        new mesos.MetronomeJob("job", { server: metronome.server, definition: { id: "job", run: once } });
        new mesos.MesosQuota("quota", { ...masters.api, role: "services" });
        new mesos.Provider("client", { marathon: zookeeper.connectString });
        new mesos.MesosWeight("late", { role: "services", weight: 2 }, { dependsOn: [pool] });
    });
    const dependenciesOf = (name: string) => named(all, name)?.options.dependsOn;
    expect(dependenciesOf("zk:agent-bm4")).toEqual(expect.arrayContaining(["vm1", "vm4", "zk:master-bm1"]));
    expect(dependenciesOf("zk:agent-bm4")).not.toContain("vm5");
    expect(dependenciesOf("web")).toEqual(expect.arrayContaining(["zk:marathon-bm1", "zk:marathon-bm3"]));
    expect(dependenciesOf("job")).toContain("zk:metronome-bm2");
    expect(dependenciesOf("quota")).toContain("zk:master-bm2");
    expect(dependenciesOf("client")).toContain("zk:zookeeper-bm3");
    expect(dependenciesOf("late")).toContain("zk:agent-bm6");
    expect(named(all, "web")?.inputs["server"]).toMatchObject({
        urls: [1, 2, 3].map((number) => `https://10.0.0.${number}:8080`),
        password: "value-of-zk:marathon-http",
        ca: "all authorities",
        role: "services",
    });
});

test("an ensemble can stand alone, and leaves its root to other clients", async () => {
    const all = await run(
        () => new mesos.ZooKeeperEnsemble("zk", { site: new mesos.ComponentSite("zk"), hosts: [onVm(1, "a")] }),
    );
    expect(all.filter(({ type }) => type.endsWith("HostConfig")).map(({ name }) => name)).toEqual([
        "zk:firewall-bm1",
        "zk:zookeeper-bm1",
    ]);
    expect(named(all, "zk:zookeeper")?.inputs).toMatchObject({ mode: "shared" });
});

test("a pool joins existing masters with the secrets that the program gives", async () => {
    const all = await run(() => {
        const { address } = new Vm("theirs", "10.0.0.1");
        const site = new mesos.ComponentSite("zk", {
            distribution: { kind: "apt" },
            givenSecrets: {
                "principal-agent": pulumi.secret("of the agents"),
                "principal-operator": "of the operator",
            },
        });
        new mesos.ZooKeeperEnsemble("zk", {
            site,
            existing: { servers: [pulumi.interpolate`${address}:2181`], authenticated: false },
        });
        new mesos.MesosMasters("theirs", { site, existing: { addresses: { m1: address } } });
        new mesos.AgentPool("work", { site, hosts: [onVm(4, "a")], resources });
    });
    const agent = named(all, "zk:agent-bm4");
    expect(JSON.stringify(agent?.inputs["files"])).toMatch(/of the agents/);
    expect(agent?.inputs).toMatchObject({ operator: { secret: "of the operator" } });
    expect(agent?.options.dependsOn).toContain("theirs");
});

test.each([mesos.ZooKeeperEnsemble, mesos.AgentPool, mesos.OpenStackHost])("%p without a site is refused", (part) => {
    expect(() => new part("a", {} as never)).toThrow("`site` must be a ComponentSite");
});

describe("MesosSite", () => {
    const declaration = (site: Tree) => ({ site: site as mesos.SiteDeclaration });

    test("two sites with the same parts have no name in common", async () => {
        const full = (cluster: string) =>
            withSchedulers(
                changed({
                    cluster,
                    secrets: { generation: 1 },
                    quotas: { services: { limits: { cpus: 1 } } },
                    weights: { services: 2 },
                    monitoring: { hosts: ["bm1"] },
                    loadBalancer: { hosts: ["bm2"] },
                    ...cloudSections(),
                    "openstack failureDomains a network": "n",
                    "hosts vm1": {
                        kind: "openstack",
                        flavor: "f",
                        address: "10.0.0.21",
                        zone: "a",
                        dataVolume: { sizeGiB: 9 },
                    },
                    "pools virtual": { hosts: ["vm1"], resources },
                    workloads: {
                        workQueue: {
                            members: ["bm1"],
                            principal: "marathon",
                            catalog: { hosts: ["bm1"] },
                            sizes: [{ name: "s", cores: 1, memMiB: 100, diskMiB: 100 }],
                        },
                    },
                }),
            );
        const all = await run(() => ["a", "b"].map((name) => new mesos.MesosSite(name, declaration(full(name)))));
        const children = all.filter(({ type }) => !/Stack$|MesosSite$/.test(type)).map(({ name }) => name);
        expect(children).toEqual(expect.arrayContaining(["a:vm1-data", "b:workQueue-bm1", "b:services"]));
        expect(children.filter((name) => !/^[ab]:/.test(name))).toEqual([]);
    }, 60_000);

    test.each([
        ["with a name", (opts: object) => new mesos.MesosSite("s", declaration(withSchedulers()), opts), "s:"],
        ["without one", (opts: object) => new mesos.MesosSite(declaration(withSchedulers()), opts), ""],
    ])("%s, it passes on its options, and others can wait for it", async (_title, create, prefix) => {
        const all = await run(() => {
            const site = create({ protect: true, providers: [new mesos.Provider("mine")] });
            new mesos.MarathonApp("web", { server: site.workloads.marathon, definition: web });
            new mesos.MesosWeight("late", { role: "services", weight: 2 }, { dependsOn: [site] });
        });
        const own = ofPlugins(all).filter(({ name }) => !["web", "late"].includes(name));
        expect(own.filter(({ options, provider }) => !options.protect || !provider.includes("::mine::"))).toEqual([]);
        expect(named(all, "web")?.options.dependsOn).toContain(`${prefix}marathon-bm2`);
        expect(named(all, "late")?.options.dependsOn).toContain(`${prefix}agent-bm5`);
    });

    test("with Outputs, its plain fields name what to use instead", async () => {
        await run(() => {
            const hosts = { bm1: { kind: "bareMetal", address: new Vm("vm", "10.0.0.1").address } };
            const single = changed({ hosts, pools: {}, "zookeeper members": { bm1: 1 }, "masters members": ["bm1"] });
            const site = new mesos.MesosSite("s", declaration(single));
            expect(() => site.endpoints).toThrow(/fix: use `endpointsOutput`/);
            new mesos.Provider("client", {
                masters: site.endpointsOutput.apply(({ masters }) => masters[0]?.address ?? ""),
            });
        }).then((all) => expect(named(all, "client")?.inputs).toEqual({ masters: "10.0.0.1" }));
    });
});

describe("a stack file with a site", () => {
    const own = { site: smallSite() as unknown as mesos.SiteDeclaration };
    const team = changed({ cluster: "shop" });
    const runWith = (inFile: Tree, program: () => unknown) => register(inFile, {}, undefined, program);

    test.each([
        ["another cluster", team, "shop"],
        ["the same cluster", changed({ masters: { existing: { addresses: { bm1: "10.0.0.1" } } } }), "small"],
    ])("of %s is refused if the program ignores it", async (_title, inFile, cluster) => {
        await expect(runWith(inFile, () => new mesos.MesosSite("s", own))).rejects.toThrow(
            `declares the site "${cluster}", but the program ignores it and would deploy its own site "small"`,
        );
    });

    test("is deployed beside the program's own sites", async () => {
        const all = await runWith(team, () => [new mesos.MesosSite("s", own), new mesos.MesosSite()]);
        expect(all.map(({ name }) => name)).toEqual(expect.arrayContaining(["agent-bm5", "s:agent-bm5"]));
    });

    test("of a team is not deployed beside the program's own sites", async () => {
        const ofTeam = {
            cluster: "shop",
            distribution: { kind: "installed" },
            zookeeper: { existing: { servers: ["10.0.0.1:2181"] } },
            masters: { existing: { addresses: { bm1: "10.0.0.1" } } },
            marathon: { existing: { urls: ["http://10.0.0.1:8080"] } },
        };
        await expect(runWith(ofTeam, () => [new mesos.MesosSite(), new mesos.MesosSite("s", own)])).rejects.toThrow(
            `for a team's apps, but the program would deploy its own site "small"`,
        );
    });

    test("may be passed on by the program", async () => {
        const all = await runWith(smallSite(), () => new mesos.MesosSite("s", own));
        expect(all.map(({ name }) => name)).toContain("s:agent-bm5");
    });
});

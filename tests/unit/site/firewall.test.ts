/** What the hosts' rules cost, the checks of `firewall`, and deployed sites. tests/processes/site/firewall runs the rules. */
import type { RecordedResource } from "../../../clients/pulumiState";
import { planSite } from "../../../site";
import { SECRETS_TYPE } from "../../../site/deployed/record";
import { formatOpenPorts, listOpenPorts } from "../../../site/openPorts";
import { listServices } from "../../../site/plan/services";
import { listKeptValues } from "../../../site/upgrade";
import { serviceInputs } from "../../support/serviceInputs";
import { changed, cloudSections, faultsOf, planOf, textOf, type Tree } from "./sites";

const RULES = "/etc/pulumi-mesos/firewall-small.nft";
const metronome = { "frameworks metronome": { roles: ["jobs"] }, metronome: { members: ["bm1"] } };
const inCloud = (changes: Tree = {}): Tree =>
    changed({
        ...cloudSections(),
        "hosts bm[1-3]": { kind: "openstack", address: "10.0.0.[1-3]", zone: ["a", "b", "c"], flavor: "m" },
        ...changes,
    });

test.each([
    [undefined, ["bm1", "bm2", "bm3", "bm4", "bm5", "bm6"]],
    [["10.0.0.0/24"], []],
])("with the hostNetworks %j, a new agent changes the rules of %j, and no other service", (hostNetworks, hosts) => {
    const newAgent = { "hosts bm7": { kind: "bareMetal", address: "10.0.0.7" }, "pools work hosts": ["bm[4-7]"] };
    const listInputs = (changes: Tree): string[] =>
        listServices(planOf(changed({ firewall: { hostNetworks }, ...changes })))
            .filter(({ host }) => host !== "bm7")
            .map(({ host, service, files, units }) => JSON.stringify([service.kind, host, service, files, units]));
    const before = listInputs({});
    const updated = listInputs(newAgent).filter((inputs) => !before.includes(inputs));
    expect(updated.map((text) => (JSON.parse(text) as string[]).slice(0, 2))).toEqual(
        hosts.map((host) => ["firewall", host]),
    );
});

test("the agents of a pool share one text, and only sites with DNS names have a timer", () => {
    const { firewalls = [] } = planOf(changed({}));
    expect(new Set(firewalls.map(({ files }) => files[RULES])).size).toBe(2);
    expect(Object.keys(firewalls[0]?.units ?? {})).toEqual(["pulumi-mesos-firewall-small.service"]);
    const [named] = planOf(changed({ "hosts bm[4-6] address": "bm[4-6].example.org" })).firewalls ?? [];
    expect(Object.keys(named?.units ?? {})).toContain("pulumi-mesos-firewall-small.names.timer");
});

test("existing masters, Marathon and load balancers are admitted like the site's hosts", () => {
    const { firewalls = [] } = planOf(
        changed({
            "hosts bm[1-3]": undefined,
            zookeeper: { existing: { servers: ["10.1.0.1:2181"] } },
            masters: { existing: { addresses: { m1: "10.1.0.1", m2: "m2.example.org" } } },
            marathon: { existing: { urls: ["https://10.1.0.8:8080"], loadBalancers: ["http://10.1.0.16:8405"] } },
        }),
    );
    const rules = textOf(firewalls, RULES);
    expect(/chain from_hostsAndClients {[^{]*{ (.*) }/.exec(rules)?.[1]).toBe("10.1.0.1/32, 10.1.0.8/32, 10.1.0.16/32");
    expect(/chain from_agentClients {[^{]*{ (.*) }/.exec(rules)?.[1]).toBe("10.1.0.1/32");
    const sets = [...rules.matchAll(/set (\w+) {[^}]*# look up m2.example.org/g)].map(([, name]) => name);
    expect(sets.sort()).toEqual(["agentClients", "hosts", "hostsAndClients"]);
});

test("check says who reaches a site that names no network", () => {
    const result = planSite(changed({ ...metronome, monitoring: { hosts: ["bm1"] } }));
    const text = "plan" in result ? formatOpenPorts(listOpenPorts(result.site, result.plan)) : "";
    expect(text).toMatch(/^open to the site's hosts:\n {2}ZooKeeper 2181/m);
    expect(text).toMatch(/^open to the site's services that need it, but not tasks:\n {2}Metronome 9000/m);
    expect(text).toMatch(/^open to SSH tunnels:\n {2}Prometheus 9090/m);
    expect(text).not.toMatch(/everybody who|administrators/);
});

test("without gateways, `up` needs a network of its own", () => {
    const unmanaged = { firewall: undefined, "openstack security manage": false };
    expect(faultsOf(inCloud(unmanaged))).toMatchObject([{ code: "ADMINS_MISSING", path: "firewall.admins" }]);
    expect(faultsOf(inCloud({ ...unmanaged, firewall: { bareMetal: "open" } }))).toEqual([]);
});

describe("networks in `openstack.security`", () => {
    const old = inCloud({ firewall: undefined, "openstack security": { admins: ["10.9.0.0/16"], manage: true } });

    test("mean the same as in `firewall`, with a warning that names their place", () => {
        const { warnings, ...plan } = planOf(old);
        expect(warnings).toContainEqual(expect.objectContaining({ code: "KEY_MOVED", path: "openstack.security" }));
        expect(planOf(inCloud()).openstack).toEqual(plan.openstack);
    });

    test("are refused if `firewall` has them too", () => {
        const both = { ...old, firewall: { admins: ["10.8.0.0/16"] } };
        expect(faultsOf(both)).toMatchObject([{ code: "KEY_UNKNOWN", path: "openstack.security.admins" }]);
    });
});

describe("a deployed site", () => {
    function deploy(site: Tree): RecordedResource[] {
        const plan = planOf(site);
        const services = listServices(plan).map((spec) => ({
            type: "mesos:index:HostConfig",
            inputs: { ...spec, machine: plan.instances.find(({ host }) => host === spec.host) && {} },
        }));
        const rules = (plan.openstack?.securityGroups ?? [])
            .flatMap((group) => group.rules)
            .map(({ remote }) => ({
                type: "openstack:networking/secGroupRule:SecGroupRule",
                inputs: { remoteIpPrefix: "cidr" in remote ? remote.cidr : undefined },
            }));
        return JSON.parse(
            JSON.stringify([{ type: SECRETS_TYPE }, ...services, ...rules].map((one) => ({ ...one, urn: "::x" }))),
        ) as RecordedResource[];
    }
    const listChanges = (site: Tree, resources: RecordedResource[]) =>
        listKeptValues(site, resources, ({ path }) => path[0] === "firewall" || path[1] === "access").map(
            ({ path, keep, harm }) => [path.join("."), keep, harm === undefined ? "applied" : "refused"],
        );

    test("needs a choice if its bare metal is open", () => {
        const open = deploy(changed({ ...metronome, "firewall bareMetal": "open" }));
        expect(listChanges(changed(metronome), open)).toEqual([["firewall.bareMetal", "open", "refused"]]);
        expect(listChanges(changed(metronome), deploy(changed(metronome)))).toEqual([]);
    });

    test("needs a choice if its security groups keep the apps private", () => {
        const balancer = {
            "frameworks marathon": { roles: ["a"] },
            marathon: { members: ["bm1"] },
            loadBalancer: { hosts: ["bm2"] },
        };
        const closed = deploy(inCloud({ ...balancer, "firewall publicApps": false }));
        expect(listChanges(inCloud(balancer), closed)).toEqual([["firewall.publicApps", false, "refused"]]);
        expect(listChanges(inCloud({ ...balancer, "firewall webClients": ["10.7.0.0/16"] }), closed)).toEqual([]);
        expect(listChanges(inCloud(balancer), deploy(inCloud(balancer)))).toEqual([]);
    });

    test("has its Metronome closed without a refusal", () => {
        const site = changed({ ...metronome, "firewall bareMetal": "open" });
        const files = { "/etc/pulumi-mesos/firewall.nft": { content: "elements = {\n0.0.0.0/0,\n}" } };
        const rules = { urn: "::firewall-bm1", type: "mesos:index:HostConfig", inputs: serviceInputs({ files }) };
        expect(listChanges(site, [...deploy(site), rules])).toEqual([
            ["metronome.access.networks", ["0.0.0.0/0"], "applied"],
        ]);
    });
});

import { chooseMembers, keepMembers } from "../../../site/plan/elastic";
import { listServices } from "../../../site/plan/services";
import { elasticSite } from "./elasticSite";
import { faultsOf, planOf, textOf, type Tree } from "./sites";

test.each<[what: string, changes: Tree, code: string, path: string]>([
    ["min above max", { "pools burst autoscale min": 4 }, "AUTOSCALE_LIMITS", "pools.burst.autoscale.min"],
    ["max above the hosts", { "pools burst autoscale max": 5 }, "AUTOSCALE_LIMITS", "pools.burst.autoscale.max"],
    ["no autoscaler", { autoscaler: undefined }, "AUTOSCALER_MISSING", "pools.burst.autoscale"],
    ["credentials on an agent", { "autoscaler host": "bm4" }, "AUTOSCALER_ON_AGENT", "autoscaler.host"],
    ["an unknown host", { "autoscaler host": "bm9" }, "HOST_UNKNOWN", "autoscaler.host"],
    ["a port in use", { "autoscaler port": 5050 }, "PORT_CLASH", "masters.port"],
    ["bare metal", { "pools work autoscale": { max: 2 } }, "AUTOSCALE_HOST", "pools.work.hosts"],
    ["a protected host", { "hosts vm[1-4] protect": ["vm2"] }, "AUTOSCALE_HOST", "pools.burst.hosts"],
    ["a data volume", { "hosts vm[1-4] dataVolume": { sizeGiB: 9 } }, "AUTOSCALE_HOST", "pools.burst.hosts"],
    ["another service", { monitoring: { hosts: ["vm1"] } }, "AUTOSCALE_HOST", "pools.burst.hosts"],
    [
        "a reservation",
        { "reservations r": { pool: "burst", role: "r", resources: { cpus: 1 } } },
        "AUTOSCALE_HOST",
        "pools.burst.hosts",
    ],
])("refuses %s", (_what, changes, code, path) => {
    expect(faultsOf(elasticSite(changes)).filter((fault) => fault.code === code)).toMatchObject([{ path }]);
});

test.each<[what: string, min: number, recorded: string[], members: string[]]>([
    ["starts at min", 1, [], ["vm1"]],
    ["keeps the recorded hosts", 1, ["vm2", "vm4"], ["vm2", "vm4"]],
    ["fills up to min", 2, ["vm3"], ["vm3", "vm1"]],
    ["drops the last hosts above max", 0, ["vm1", "vm2", "vm3", "vm4"], ["vm1", "vm2", "vm3"]],
])("an up %s", (_what, min, recorded, members) => {
    const plan = planOf(elasticSite({ "pools burst autoscale min": min }));
    expect([...chooseMembers(plan, new Set(recorded))]).toEqual(members);
});

test("absent hosts have neither machines nor services, and raise no alerts", () => {
    const plan = keepMembers(planOf(elasticSite({ monitoring: { hosts: ["bm2"] } })), new Set(["vm2"]));
    const virtual = listServices(plan).filter(({ host }) => host.startsWith("vm"));
    expect(virtual.map(({ host, service }) => `${host} ${service.kind}`)).toEqual([
        "vm2 mesosAgent",
        "vm2 nodeExporter",
    ]);
    expect(plan.openstack?.instances.map(({ host }) => host)).toEqual(["vm2"]);
    const monitors = plan.services.monitoring;
    expect(textOf(monitors, "/etc/prometheus/prometheus.yml").match(/elastic: "true"/g)).toHaveLength(8);
    const rules = textOf(monitors, "/etc/prometheus/pulumi-mesos.rules.yml");
    for (const part of [
        '"node",elastic!="true"',
        '"mesos-agent",elastic!="true"',
        "slaves_active < 3",
        "autoscaler_troubles",
    ])
        expect(rules).toContain(part);
});

test("the unit changes with the declaration, but not with the administrator's home folder", () => {
    const filesOf = (changes: Tree) => planOf(elasticSite(changes)).services.autoscaler[0]?.files;
    expect(filesOf({ "ssh privateKeyFile": "/home/a/key" })).toEqual(filesOf({ "ssh privateKeyFile": "/home/b/key" }));
    expect(filesOf({ "pools burst resources cpus": 1 })).not.toEqual(filesOf({}));
});

test("Metronome's firewall admits the autoscaler, but no elastic host", () => {
    const siteWith = (network: string): Tree =>
        elasticSite({ "frameworks metronome": {}, metronome: { members: ["bm3"], access: { networks: [network] } } });
    const onServer = planOf(siteWith("10.8.0.0/16")).firewalls?.filter(({ host }) => host === "bm3") ?? [];
    expect(textOf(onServer, "/etc/pulumi-mesos/firewall-small.nft")).toMatch(
        /set metronomeClients {[^}]*10\.0\.0\.1\//,
    );
    expect(faultsOf(siteWith("10.0.0.11/32"))).toMatchObject([{ code: "AUTOSCALE_HOST" }]);
});

test.each([
    ["backups", ["AUTOSCALER_BACKUP"]],
    ["/mnt/backups", []],
    ["ssh://store/backups", []],
])("the autoscaler needs a store that others see too: %s", (to, codes) => {
    const { warnings } = planOf(elasticSite({ backup: { to, recipients: [`age1${"q".repeat(58)}`] } }));
    expect(warnings.map(({ code }) => code).filter((code) => code === "AUTOSCALER_BACKUP")).toEqual(codes);
});

test.each([
    ["debian", "users: [default, {name: ops}]"],
    ["debian", "users: 'default, ops'"],
    ["debian", "users: [{name: debian, ssh_authorized_keys: [key]}]"],
    ["ops", "user: {name: ops}"],
    ["root", "users: [{name: ops}]"],
])("%s can log in after the userData %s", (user, text) => {
    const faults = faultsOf(elasticSite({ "ssh user": user, "hosts vm[1-4] userData": `#cloud-config\n${text}` }));
    expect(faults.filter(({ code }) => code === "USER_DATA")).toEqual([]);
});

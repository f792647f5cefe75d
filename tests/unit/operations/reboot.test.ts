import type { RecordedResource } from "../../../clients/pulumiState";
import { type DeployedHost, listDeployedHosts, selectHosts } from "../../../operations/reboot/hosts";
import { chooseNext } from "../../../operations/reboot/order";
import type { HostConfigInputs } from "../../../provider/host/config";
import type { Role } from "../../../provider/rollout/order";
import type { HostSpec } from "../../../site/plan/types";
import "../../../workloads";
import { agentService, hostConfig, masterService, zookeeperService } from "../../fakes/host";

const agent = (host: string, pool: string, maxUnavailable: number): HostConfigInputs =>
    hostConfig(
        host,
        { ...agentService, pool },
        { rollout: { tier: `pool/${pool}`, maxUnavailable, healthTimeoutSec: 5 } },
    );

const record = (inputs: object, outputs: object = {}) =>
    ({ urn: "", type: "mesos:index:HostConfig", inputs, outputs }) as RecordedResource;

const configs = [
    ...["m1", "m2", "m3"].flatMap((host) => [hostConfig(host, zookeeperService), hostConfig(host, masterService)]),
    ...["a1", "a2", "a10"].map((host) => agent(host, "build", 2)),
    agent("a3", "relval", 1),
];
const site = listDeployedHosts(
    configs.map((config) => record(config)),
    "test",
    [],
);
const namesOf = (hosts: readonly DeployedHost[]): string[] => hosts.map(({ name }) => name);

test("servers go first, the leading master last of them; then each pool, as many hosts at a time as it allows", async () => {
    const roles: Record<string, Role[]> = {
        m1: ["follower", "leader"],
        m2: ["leader", "follower"],
        m3: ["follower", "follower"],
    };
    const waves: string[][] = [];
    for (let remaining = site; remaining.length > 0;) {
        const wave = await chooseNext(remaining, ({ name }) => Promise.resolve(roles[name] ?? []));
        waves.push(namesOf(wave));
        remaining = remaining.filter((host) => !wave.includes(host));
    }
    expect(waves).toEqual([["m3"], ["m2"], ["m1"], ["a1", "a2"], ["a10"], ["a3"]]);
});

test("pools, hosts and ranges can be mixed", () => {
    expect(namesOf(selectHosts(site, ["relval", "m[1-2]", "a3"]))).toEqual(["a3", "m1", "m2"]);
    const groups = new Map(Object.entries({ rack: ["m[1-2]", "printer"], office: ["printer"] }));
    expect(namesOf(selectHosts(site, ["@rack"], groups))).toEqual(["m1", "m2"]);
    expect(() => selectHosts(site, ["@office"], groups)).toThrow('no deployed host in the group "@office"');
});

test.each([
    ["buld", 'the site has no pool or host "buld"; did you mean "build"?'],
    ["nothing-like-it", "pools: build, relval; hosts: a[1-3,10], m[1-3]"],
    ["m[1-", 'the site has no pool or host "m[1-"'],
])("%s is refused", (name, message) => {
    expect(() => selectHosts(site, ["m1", name])).toThrow(message);
});

test("a host has its applied settings, this machine's key files, and the stack file's offline mark", () => {
    const connection = { address: "10.0.0.9", privateKeyFile: "/home/colleague/key" };
    const applied = { ...agent("a1", "build", 1), connection };
    const planned = {
        host: "a1",
        offline: true,
        connection: { ...connection, privateKeyFile: "/home/me/key" },
    } as HostSpec;
    const resources = [
        record(agent("a1", "other", 1), { __pending: { reason: "down", applied } }),
        record(agent("a2", "build", 1), { __pending: { reason: "down", isNew: true } }),
    ];
    expect(listDeployedHosts(resources, "test", [planned])).toEqual([
        { name: "a1", services: [{ ...applied, offline: true, connection: planned.connection }] },
    ]);
});

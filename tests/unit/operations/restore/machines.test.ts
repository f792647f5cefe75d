/** Connections to virtual machines, and their volumes, from the state. */
import type { Connection } from "../../../../clients/ssh/connection";
import { listVolumes } from "../../../../operations/backup/create";
import { describeFacts } from "../../../../operations/rescue/manifest";
import { addMachineConnections, findMembers, type RescueSite } from "../../../../operations/rescue/site";
import { planSite } from "../../../../site";
import { listServices } from "../../../../site/plan/services";
import type { StateResource } from "../../../../stack/pulumiStack";
import { changed, cloudSections } from "../../site/sites";

const vm = { kind: "openstack", flavor: "f", zone: "a" };
const KEYS = ["ssh-ed25519 AAAA"];

function siteOf(more: Record<string, unknown>): RescueSite {
    const planned = planSite(changed({ ...cloudSections(), ...more }));
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const { site, plan } = planned;
    return { stack: "s", folder: ".", file: "f", site, plan, members: findMembers(site, plan) };
}

const machine = (host: string, connection: object, hostKeys: readonly string[] = KEYS): StateResource => ({
    urn: `urn:pulumi:s::p::mesos:index:Machine::${host}-machine`,
    type: "mesos:index:Machine",
    inputs: { host, connection },
    outputs: { host, hostKeys },
});

function connectionsOf({ plan }: RescueSite): Map<string, Connection> {
    return new Map(listServices(plan).map(({ host, connection }) => [host, connection]));
}

test("host keys and external addresses come from the state, everything else from the stack file", () => {
    const site = siteOf({
        "hosts gate1": { ...vm, address: "10.1.0.9" },
        "pools work hosts": ["bm[4-6]", "gate1"],
        "ssh privateKeyFile": "/keys/mine",
    });
    const known = addMachineConnections(site, [
        machine("gate1", { address: "192.0.2.7", privateKeyFile: "/keys/theirs" }),
    ]);
    expect(connectionsOf(known).get("gate1")).toEqual({
        ...connectionsOf(site).get("gate1"),
        address: "192.0.2.7",
        hostKeys: KEYS,
        privateKeyFile: "/keys/mine",
    });
    const others = (someSite: RescueSite): object =>
        Object.fromEntries([...connectionsOf(someSite)].filter(([host]) => host !== "gate1"));
    expect(others(known)).toEqual(others(site));
    expect(known.members).toEqual(site.members);
});

test("the connection of a bastion that is a virtual machine comes from the state too", () => {
    const site = siteOf({
        "hosts gate1": { ...vm, address: "10.1.0.9" },
        "hosts in1": { ...vm, address: "10.1.0.10" },
        "pools work hosts": ["bm[4-6]", "gate1", "in1"],
        "ssh bastion": "gate1",
    });
    const outside = { address: "192.0.2.7" };
    const known = addMachineConnections(site, [
        machine("gate1", outside),
        machine("in1", { address: "10.1.0.10", jump: { host: "gate1", ...outside, hostKeys: KEYS } }, ["ssh-rsa BBBB"]),
    ]);
    const [registered] = known.members.zookeeper;
    expect(registered?.connection.jump).toMatchObject({ host: "gate1", ...outside, hostKeys: KEYS });
    expect(registered?.connection.hostKeys).toBeUndefined();
    expect(connectionsOf(known).get("in1")).toMatchObject({
        address: "10.1.0.10",
        hostKeys: ["ssh-rsa BBBB"],
        jump: { host: "gate1", ...outside, hostKeys: KEYS },
    });
    expect(connectionsOf(known).get("gate1")?.jump).toBeUndefined();
});

test("volumes, which outlive the stack, are described by name and id", () => {
    const volume = { urn: "urn:pulumi:s::p::x$openstack:blockstorage/volume:Volume::store1-data", id: "6f1a" };
    const volumes = listVolumes([{ ...volume, type: "openstack:blockstorage/volume:Volume" }, machine("bm4", {})]);
    expect(volumes).toEqual([{ name: "store1-data", id: "6f1a" }]);
    const facts = { part: "pulumi", cluster: "c", time: 0, stack: "s", resources: 2, volumes } as const;
    expect(describeFacts({ ...facts, volumes })).toBe("stack s, 2 resources, volume store1-data 6f1a");
});

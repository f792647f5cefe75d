/** Which changes endanger which persistent volumes. */
import { factsFromFlags, normalizeApp, normalizePod } from "../../../definitions/marathon";
import { volumesIn } from "../../../clients/mesos/volumes";
import type { JsonObject } from "../../../common/json";
import { type DeployedItem, type VolumeUse, readVolumeUse } from "../../../site/change/volumes/volumeUse";
import { isInScope } from "../../../site/change/volumes/losses";
import { findReplacedMachines } from "../../../site/change/volumes/machines";
import { findVolumeRisks } from "../../../site/change/volumes/risks";
import { listServices } from "../../../site/plan/services";
import { appWithVolume, resourcesWithVolume, volumeResource } from "../../fakes/volumes";
import { serviceInputs } from "../../support/serviceInputs";
import { changed, cloudSections, planOf, type Tree } from "./sites";

const planWith = (changes: Tree) =>
    planOf(
        changed({
            "hosts db1": { kind: "bareMetal", address: "10.0.0.9", zone: "a" },
            "pools db": {
                hosts: ["db1"],
                attributes: { rack: "r1" },
                resources: { cpus: 4, memMiB: 4096, diskMiB: 10000 },
            },
            frameworks: {
                marathon: { roles: ["services", "web"], users: ["root", "www"] },
                other: { roles: ["services"], users: ["root"] },
            },
            marathon: { members: ["bm1", "bm2"] },
            ...structuredClone(changes),
        }),
    );

const deploy = (changes: Tree): Partial<VolumeUse> => ({ services: [...listServices(planWith(changes))] });

/** The causes that apply to the volumes in these resources of db1. */
function findCauses(
    before: Partial<VolumeUse>,
    after: Partial<VolumeUse>,
    resources = resourcesWithVolume("/db"),
): string {
    const volumes = volumesIn(resources, "db1");
    return findVolumeRisks({ ...readVolumeUse([]), ...before }, { ...readVolumeUse([]), ...after })
        .filter(({ scope }) => volumes.some((volume) => isInScope(volume, scope)))
        .map(({ cause }) => cause)
        .join("\n");
}

test.each<[Tree, string]>([
    [{ "pools db resources memMiB": 4000 }, "mem decreases from 4096 to 4000"],
    [{ "pools db resources ports": ["31000-31001"] }, "the ports change"],
    [{ "pools db attributes rack": "r2" }, "attribute rack changes"],
    [{ "pools db defaultRole": "services" }, "role changes"],
    [{ "pools db workDir": "/srv/agent" }, "the work directory changes"],
    [{ "pools db dataDir": "/srv/mesos" }, "the work directory changes"],
    [{ "pools db port": 5052 }, "the port changes"],
    [{ "hosts db1 hostname": "db1.example.org" }, "the host name changes"],
    [{ "hosts db1 address": "10.0.0.10" }, "the address changes from 10.0.0.9 to 10.0.0.10"],
    [{ "pools db": undefined }, "the agent on db1 is removed"],
    [{ "pools db": undefined, "pools work hosts": ["bm4", "db1"] }, "attribute rack is removed"],
    [{ marathon: undefined }, "Marathon is removed"],
    [{ "marathon members": ["bm3"] }, "Marathon is removed from all of its present hosts"],
    [{ "marathon role": "web" }, "Marathon's role changes from services to web"],
    [{ "marathon principal": "other" }, "Marathon's principal changes"],
    [{ "marathon user": "www" }, "Marathon's user changes"],
    [{ "marathon zkPath": "/apps" }, "Marathon's zkPath changes"],
    [{ "zookeeper members": { bm4: 4, bm5: 5, bm6: 6 } }, "another ZooKeeper"],
    [{ "frameworks marathon roles": ["web"] }, "the principal marathon loses the role services"],
])("%j endangers a volume", (changes, cause) => {
    expect(findCauses(deploy({}), deploy(changes))).toContain(cause);
});

test.each<Tree>([
    {},
    { "pools db resources memMiB": 8192 },
    { "pools db attributes disk": "ssd" },
    { "pools db state": "drained" },
    { "pools work resources memMiB": 4000 },
    { "pools work": undefined },
    { "marathon members": ["bm2", "bm3"] },
    { "frameworks marathon roles": ["services"] },
    { "frameworks other": undefined },
])("%j does not", (changes) => {
    expect(findCauses(deploy({}), deploy(changes))).toBe("");
});

test("the volumes of another framework depend on its principal, not on Marathon", () => {
    const resources = [volumeResource("kafka-0", "other")];
    expect(findCauses(deploy({}), deploy({ "frameworks other": undefined, marathon: undefined }), resources)).toBe(
        "the principal other loses the role services",
    );
});

describe("apps and pods", () => {
    const facts = factsFromFlags({ role: "services" });
    const db = appWithVolume("/db");
    const app = (definition: JsonObject): DeployedItem => ({
        kind: "app",
        definition: normalizeApp(definition, facts),
    });
    const containers = [
        { name: "db", resources: { cpus: 0.1, mem: 64 }, volumeMounts: [{ name: "data", mountPath: "data" }] },
    ];
    const pod = (size: number): DeployedItem => ({
        kind: "pod",
        definition: normalizePod({ id: "/db", containers, volumes: [{ name: "data", persistent: { size } }] }, facts),
    });

    test.each<[string, DeployedItem, DeployedItem, RegExp]>([
        ["moved to a group", app(db), app({ ...db, id: "/shop/db" }), /removed or renamed/],
        ["renamed while suspended", app({ ...db, instances: 0 }), app({ ...db, id: "/new" }), /removed or renamed/],
        ["turned into a pod", app(db), pod(10), /removed or renamed/],
        ["resized", app(db), app(appWithVolume("/db", 20)), /recreate the app \/db \(container.volumes\)/],
        ["without its volume", app(db), app({ id: "/db", cmd: "serve" }), /recreate/],
        ["in another role", app(db), app({ ...db, role: "web" }), /\(role\)/],
        ["a resized pod", pod(10), pod(20), /recreate the pod/],
        ["suspended", app(db), app({ ...db, instances: 0 }), /^$/],
        ["updated", app(db), app({ ...db, cmd: "serve --v2" }), /^$/],
    ])("%s", (_, before, after, causes) => {
        expect(findCauses({ items: [before] }, { items: [after] })).toMatch(causes);
    });
});

test.each<[Tree, RegExp]>([
    [{ hostname: "bm4" }, /^the reservation for services on db1 is removed/],
    [{ role: "web" }, /is removed/],
    [{ labels: { owner: "shop" } }, /other labels/],
    [{ volumes: {} }, /^a volume of the reservation/],
    [{ volumes: { store: { sizeMiB: 10, containerPath: "other" } } }, /another path/],
    [{ volumes: { store: { sizeMiB: 20, containerPath: "data" } }, labels: {} }, /^$/],
])("a reservation changes to %j", (changes, causes) => {
    const before = { hostname: "db1", role: "services", volumes: { store: { sizeMiB: 10, containerPath: "data" } } };
    const resources = [volumeResource("store", "operator")];
    expect(findCauses({ reservations: [before] }, { reservations: [{ ...before, ...changes }] }, resources)).toMatch(
        causes,
    );
});

describe("a virtual machine", () => {
    const cloud = {
        ...cloudSections(),
        "hosts db1": { kind: "openstack", address: "10.0.0.9", zone: "a", flavor: "small" },
    };

    test.each<[Tree, string[], string | undefined]>([
        [{}, [], undefined],
        [{ "openstack images i generation": 7 }, [], undefined],
        [{}, ["db1"], "it has failed"],
        [{ "hosts db1 flavor": "large" }, [], "another flavor, zone or boot volume"],
        [{ "openstack images i": { name: "Debian", generation: 7 } }, [], "another image"],
    ])("with %j and the failed servers %j is replaced: %s", (changes, failed, reason) => {
        const { instances = [], images = [] } = planWith(cloud).openstack ?? {};
        const { id: found = "", generation = 0 } = images[0] ?? {};
        const record = (type: string, name: string, inputs: JsonObject) => {
            const project = "urn:pulumi:s::p::pulumi-mesos:openstack:Project";
            return {
                urn: `${project}$${type}::${name}`,
                type,
                provider: `${project}$pulumi:providers:openstack::site:openstack-p::1`,
                inputs,
                outputs: inputs,
            };
        };
        const metadata = { "pulumi-mesos-shape": instances[0]?.shape ?? "", "pulumi-mesos-image": found };
        const state = [
            record("mesos:index:Lookup", "site:image-i", { kind: "image", alias: "i", generation, found }),
            record("openstack:compute/instance:Instance", "site:db1-instance", { metadata }),
            record("mesos:index:HostConfig", "agent-db1", serviceInputs({ host: "db1", machine: { instance: "1" } })),
        ];
        expect(findReplacedMachines(state, planWith({ ...cloud, ...changes }).openstack, failed).get("db1")).toBe(
            reason,
        );
    });

    test.each([
        ["/var/lib/mesos", /moves to another disk/],
        ["/var/lib/mesos-cache", /^$/],
    ])("gets a data volume at %s", (mount, causes) => {
        expect(
            findCauses(deploy(cloud), deploy({ ...cloud, "hosts db1 dataVolume": { sizeGiB: 100, mount } })),
        ).toMatch(causes);
    });
});

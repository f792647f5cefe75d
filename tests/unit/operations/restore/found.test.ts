/** Virtual machines whose state is lost: which cloud resources belong to the site, and which images have changed. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { OpenStack } from "../../../../clients/openstack/client";
import { findImageFault } from "../../../../operations/adopt/adoptMachines";
import { findableTypes, findIds } from "../../../../operations/adopt/findIds";
import { findLostParts, findLostResources } from "../../../../operations/restore/cloud/recoverMachines";
import { findMembers } from "../../../../operations/rescue/site";
import { planSite } from "../../../../site";
import { connectOpenStack, createProject } from "../../../fakes/openstack";
import { changed, cloudSections } from "../../site/sites";

const answer =
    <T>(value: T) =>
    (): Promise<T> =>
        Promise.resolve(value);

const cloud = (replaced: Partial<OpenStack>): OpenStack => connectOpenStack(createProject(), replaced);
const named = (...names: string[]) => names.map((name, index) => ({ id: `${name}-${index}`, name }));

test("all types of resources that the components create can be found", () => {
    const dir = join(__dirname, "..", "..", "..", "..", "components", "openstack");
    const text = readdirSync(dir)
        .map((name) => readFileSync(join(dir, name), "utf8"))
        .join("\n");
    const made = [...text.matchAll(/new openstack\.(\w+)\.(\w+)\(/g)].map(
        ([, module = "", type = ""]) => `openstack:${module}/${type.charAt(0).toLowerCase()}${type.slice(1)}:${type}`,
    );
    expect(made.length).toBeGreaterThan(10);
    expect([...new Set(made)].filter((type) => !findableTypes.includes(type))).toEqual([]);
});

test("a machine is found by its port, not by its name", async () => {
    const api = cloud({
        getPort: (id) => Promise.resolve({ id, name: "m1", description: "", device_id: id === "p1" ? "s1" : "" }),
    });
    const type = "openstack:compute/instance:Instance";
    expect(await findIds(api, type, { name: "m1", networks: [{ port: "p1" }] })).toEqual(["s1"]);
    expect(await findIds(api, type, { name: "m1", networks: [{ port: "p2" }] })).toEqual([]);
});

test("of volumes with the same name, the attached one is found; if none is attached, all are", async () => {
    const type = "openstack:blockstorage/volume:Volume";
    const volume = (id: string, ...servers: string[]) => ({
        id,
        name: "os1-data",
        attachments: servers.map((server) => ({ server_id: server })),
    });
    const ask = (...volumes: ReturnType<typeof volume>[]) =>
        findIds(cloud({ listVolumes: answer(volumes) }), type, { name: "os1-data" });
    expect(await ask(volume("old"), volume("new", "s1"))).toEqual(["new"]);
    expect(await ask(volume("old"), volume("new"))).toEqual(["old", "new"]);
    expect(await ask(volume("old"))).toEqual(["old"]);
});

test("resources with a longer name do not match, nor do ports without the site's mark", async () => {
    const groups = cloud({ listResources: answer(named("a-hosts", "a-hosts-2")) });
    expect(await findIds(groups, "openstack:networking/secGroup:SecGroup", { name: "a-hosts" })).toEqual(["a-hosts-0"]);
    const port = (id: string, description: string) => ({ id, name: "m1", description, device_id: "" });
    const ports = cloud({ listPorts: answer([port("p1", "site a"), port("p2", "site b")]) });
    const asked = { name: "m1", description: "site a" };
    expect(await findIds(ports, "openstack:networking/port:Port", asked)).toEqual(["p1"]);
});

test("a rule matches by ports and remote group", async () => {
    const rule = (id: string, port: number | null, group: string | null) => ({
        id,
        direction: "ingress",
        protocol: "tcp",
        port_range_min: port,
        port_range_max: port,
        remote_ip_prefix: group === null ? "10.0.0.0/8" : null,
        remote_group_id: group,
    });
    const api = cloud({
        listSecurityGroupRules: answer([rule("r1", 22, null), rule("r2", 22, "g"), rule("r3", 2181, "g")]),
    });
    const type = "openstack:networking/secGroupRule:SecGroupRule";
    const inputs = { direction: "ingress", protocol: "tcp", portRangeMin: 22, portRangeMax: 22, remoteGroupId: "g" };
    expect(await findIds(api, type, { ...inputs, securityGroupId: "own" })).toEqual(["r2"]);
});

test("an unknown type is an error, not a missing resource", async () => {
    await expect(findIds(cloud({}), "openstack:dns/zone:Zone", {})).rejects.toThrow(/cannot be looked up/);
});

describe("an image whose name now refers to another image", () => {
    const image = { name: "debian", project: "p", imageName: "debian-12", generation: 1 };
    const plan = planned().openstack;
    const from = (id: string) => ({ metadata: { "pulumi-mesos-image": id } });
    const [host = ""] = plan.instances.map((one) => one.host);
    const own = { ...image, name: plan.instances[0]?.image ?? "" };

    test("is refused with the id from which its machines were created", () => {
        const fault = findImageFault(own, plan, new Map([[host, from("old")]]), "new");
        expect(fault).toMatch(/created from old, but "debian-12" now refers to new\n {2}fix: .*: \{ id: old \}/);
        expect(findImageFault(own, plan, new Map([[host, from("old")]]), new Error("2 images are called so"))).toMatch(
            /cannot be found: 2 images/,
        );
    });

    test("is accepted if the id is the same, or no machine was created from it", () => {
        expect(findImageFault(own, plan, new Map([[host, from("new")]]), "new")).toBeUndefined();
        expect(findImageFault(own, plan, new Map(), new Error("none is called so"))).toBeUndefined();
    });
});

/** Masters and ZooKeeper on three machines with data volumes. */
function planned() {
    const result = planSite(
        changed({
            ...cloudSections(),
            "hosts os[1-3]": {
                kind: "openstack",
                flavor: "f",
                address: "10.0.0.[11-13]",
                zone: "a",
                dataVolume: { sizeGiB: 10, mount: "/data" },
            },
            "zookeeper members": { os1: 1, os2: 2, os3: 3 },
            "zookeeper dataDir": "/data/zookeeper",
            "masters members": ["os[1-3]"],
            "masters workDir": "/data/master",
        }),
    );
    if ("issues" in result || result.plan.openstack === undefined) throw new Error(JSON.stringify(result));
    const { site, plan } = result;
    return { plan, openstack: result.plan.openstack, members: findMembers(site, plan) };
}

test("a backup is needed if most members of a part have lost their data, not only their machines", () => {
    const site = planned();
    const gone = (machines: string[], volumes: string[]) =>
        findLostParts(site, { machines: new Set(machines), volumes: new Set(volumes) });
    expect(gone(["os1", "os2", "os3"], [])).toEqual([]);
    expect(gone(["os1", "os2", "os3"], ["os1"])).toEqual([]);
    expect(gone(["os1", "os2", "os3"], ["os1", "os2"])).toEqual(["zookeeper", "registry"]);
});

test("what is declared and not in the cloud is lost, whether or not the state has it", () => {
    const resource = (type: string, name: string, id: string) => ({
        urn: `urn:pulumi:s::p::x$${type}::${name}`,
        type,
        id,
    });
    const state = [
        resource("openstack:compute/instance:Instance", "os1-instance", "s1"),
        resource("openstack:compute/instance:Instance", "os2-instance", "s2"),
        resource("openstack:blockstorage/volume:Volume", "os1-data", "v1"),
        resource("openstack:blockstorage/volume:Volume", "os2-data", "v2"),
    ];
    const instances = planned().openstack.instances.filter(({ host }) => host.startsWith("os"));
    const { machines, volumes } = findLostResources(instances, state, { ids: new Set(["s1", "v2"]) });
    expect([[...machines], [...volumes]]).toEqual([
        ["os2", "os3"],
        ["os1", "os3"],
    ]);
});

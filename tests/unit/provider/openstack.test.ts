import { CloudUnreachable } from "../../../clients/openstack/api";
import type { CloudResource, OpenStack, Port } from "../../../clients/openstack/client";
import { UNKNOWN } from "../../../common/json";
import { inspectProject } from "../../../provider/functions/checkCloud";
import {
    countNetworkNeeds,
    countFloatingIps,
    countMachineNeeds,
    findShortfalls,
} from "../../../provider/functions/cloudQuotas";
import { clearLeftovers } from "../../../provider/functions/clearLeftovers";
import { cloudProjectType } from "../../../provider/resources/cloudProject";
import { findIdByName, lookupType } from "../../../provider/resources/lookup";
import { parseConsoleKeys, machineType } from "../../../provider/resources/machine";
import type { CheckResult, Context } from "../../../provider/resources/resource";
import { connectOpenStack, createProject } from "../../fakes/openstack";

const cloud = (replaced: Partial<OpenStack> = {}) => connectOpenStack(createProject(), replaced);

const wanted = (name: string, more: object = {}) => ({ name, flavor: "m1", ports: [name], floatingIp: false, ...more });
const NOTHING_AROUND = { networks: [], subnets: [], routers: [], securityGroups: [] };

describe("the project", () => {
    const context: Context = { urn: "u", name: "n", log: () => undefined };
    const check = async (api: Partial<OpenStack>, previous?: Record<string, string>) => {
        const result = await cloudProjectType(() => cloud(api)).check({ project: "two", cloud: {} }, previous, context);
        return result as CheckResult;
    };
    const recorded = { project: "two", projectId: "p1" };
    const another = { getProject: () => Promise.resolve({ id: "p2", name: "lab-one" }) };

    test("is recorded, and credentials of another one are refused", async () => {
        expect(await check({})).toMatchObject({ failures: [], inputs: { projectId: "p1" } });
        expect(await check({}, recorded)).toMatchObject({ failures: [] });
        const { failures } = await check(another, recorded);
        expect(failures[0]?.reason).toContain("project two is now lab-one (p2)");
        expect(failures[0]?.reason).toContain("the site's machines are in the project p1");
    });

    test("stays recorded while the cloud does not answer", async () => {
        const api = { getProject: () => Promise.reject(new CloudUnreachable("down")) };
        expect(await check(api)).toEqual({ failures: [], inputs: { project: "two", cloud: {} } });
        expect(await check(api, recorded)).toMatchObject({ failures: [], inputs: { projectId: "p1" } });
    });

    test("must be that of the OpenStack plugin", async () => {
        const conflict = { id: "p9", cause: "OS_PROJECT_ID is p9", fix: "unset OS_PROJECT_ID" };
        const { failures } = await check({ getProject: () => Promise.resolve({ id: "p1", name: "t", conflict }) });
        expect(failures[0]?.reason).toMatch(
            /would use p9, because OS_PROJECT_ID is p9; nothing was changed\n {2}fix: unset/,
        );
    });
});

describe("quotas", () => {
    test("are needed only for what does not exist yet", () => {
        const flavors = new Map([["m1", { id: "1", name: "m1", vcpus: 2, ram: 2048 }]]);
        const there = { servers: new Set(["a"]), volumes: new Set(["a-data"]), ports: new Set(["a"]) };
        const machines = [
            wanted("a", { dataVolumeGiB: 10, bootVolumeGiB: 20 }),
            wanted("b", { dataVolumeGiB: 10, bootVolumeGiB: 20 }),
        ];
        expect(countMachineNeeds(machines, flavors, there)).toEqual({
            instances: 1,
            cores: 2,
            ramMiB: 2048,
            volumes: 2,
            gigabytes: 30,
            ports: 1,
        });
    });

    test("of networks and security groups count what is created around the machines", async () => {
        const wantedAround = {
            networks: ["s-lan", "s-storage"],
            subnets: ["s-lan", "s-storage"],
            routers: ["s-lan"],
            securityGroups: [
                { name: "s-hosts", rules: 3 },
                { name: "s-masters", rules: 5 },
            ],
        };
        const present = {
            networks: new Set(["s-lan"]),
            subnets: new Set(["s-lan"]),
            routers: new Set<string>(),
            securityGroups: new Set(["s-hosts"]),
        };
        // Neutron adds two rules to a new group.
        const needs = { networks: 1, subnets: 1, routers: 1, securityGroups: 1, securityGroupRules: 7 };
        expect(countNetworkNeeds(wantedAround, present)).toEqual(needs);
        const api = cloud({
            listResources: (kind) =>
                Promise.resolve([...present[`${kind as "network"}s`]].map((name) => ({ id: name, name }))),
            getUsage: () =>
                Promise.resolve({
                    networks: { limit: 2, used: 2 },
                    routers: { limit: 1, used: 0 },
                    securityGroupRules: { limit: 10, used: 4 },
                }),
        });
        const args = { project: "p", cloud: {}, mark: "ours", machines: [], surroundings: wantedAround };
        expect((await inspectProject(() => api, args)).problems).toEqual([
            "project p: 1 more networks are needed, 0 are left of the quota of 2",
            "project p: 7 more security group rules are needed, 6 are left of the quota of 10",
        ]);
    });

    test("of floating IPs count neither those of the machines nor idle ones", () => {
        const machines = [wanted("a", { floatingIp: true }), wanted("b", { floatingIp: true }), wanted("c")];
        const ports = ["a", "b"].map((name) => ({ id: `id-${name}`, name, description: "", device_id: "" }));
        const led = { id: "1", port_id: "id-a" };
        expect(countFloatingIps(machines, ports, [])).toBe(2);
        expect(countFloatingIps(machines, ports, [led])).toBe(1);
        expect(countFloatingIps(machines, ports, [led, { id: "2", port_id: null }])).toBe(0);
        expect(countFloatingIps([wanted("c")], ports, [{ id: "2", port_id: null }])).toBe(0);
    });

    test("that are too small are reported one per line", () => {
        const usage = { cores: { limit: 10, used: 9 }, ramMiB: { limit: -1, used: 0 }, ports: { limit: 3, used: 3 } };
        expect(findShortfalls({ cores: 2, ramMiB: 9e9, ports: 1, volumes: 1 }, usage)).toEqual([
            "2 more cores are needed, 1 are left of the quota of 10",
            "1 more ports are needed, 0 are left of the quota of 3",
        ]);
    });

    test("and flavors are reported together, with the project", async () => {
        const api = cloud({ getUsage: () => Promise.resolve({ instances: { limit: 1, used: 1 } }) });
        const machines = [wanted("a"), { ...wanted("b"), flavor: "m2" }];
        const { problems } = await inspectProject(() => api, {
            project: "p",
            cloud: {},
            mark: "ours",
            machines,
            surroundings: NOTHING_AROUND,
        });
        expect(problems).toEqual([
            'project p: there is no flavor "m2"; there are m1; did you mean "m1"?',
            "project p: 2 more instances are needed, 0 are left of the quota of 1",
        ]);
    });

    test("are not checked when the cloud is out of reach, and the result says so", async () => {
        const api = cloud({ listServers: () => Promise.reject(new CloudUnreachable("Keystone is not reached")) });
        const args = { project: "p", cloud: {}, mark: "ours", machines: [wanted("a")], surroundings: NOTHING_AROUND };
        const seen = await inspectProject(() => api, args);
        expect(seen).toEqual({ unreached: "Keystone is not reached", problems: [], servers: [] });
    });
});

const images: CloudResource[] = [
    { id: "1", name: "debian-12" },
    { id: "2", name: "alma-9" },
    { id: "3", name: "alma-9" },
];
const catalog = connectOpenStack(createProject({ images }));

describe("a lookup", () => {
    test("finds exactly one match, or fails with the candidates", async () => {
        expect(await findIdByName(catalog, "image", "debian-12")).toBe("1");
        await expect(findIdByName(catalog, "image", "alma-9")).rejects.toThrow('2 images are called "alma-9": 2, 3');
        await expect(findIdByName(catalog, "image", "debian-11")).rejects.toThrow(
            /no image is called "debian-11"; there are alma-9, debian-12\n.*did you mean "debian-12"/,
        );
    });

    const lines: string[] = [];
    const context: Context = { urn: "u", name: "n", log: (_severity, line) => void lines.push(line) };
    const type = lookupType(() => catalog);
    const inputs = { kind: "image", alias: "base", cloud: {}, name: "debian-12", generation: 1 };

    test("is recorded, and a new name needs a new generation, because it replaces hosts", async () => {
        const { outputs } = await type.create(inputs, false, context);
        expect(outputs["found"]).toBe("1");
        const renamed = { ...inputs, name: "debian-13" };
        const failures = JSON.stringify(await type.check(renamed, inputs, context));
        expect(failures).toContain("set its generation to 2");
        expect(type.diff(inputs, renamed, context).changes).toEqual([]);
        expect(await type.check({ ...renamed, generation: 2 }, inputs, context)).toEqual([]);
        expect(type.diff(inputs, { ...renamed, generation: 2 }, context).changes).toHaveLength(1);
    });

    test("is not repeated by a refresh: a deleted image replaces no host", async () => {
        const state = await type.read("id", inputs, { found: "gone" }, context);
        expect(state?.outputs["found"]).toBe("gone");
    });

    test("by id needs no cloud, and by name none in a preview", async () => {
        const silent = lookupType(() => {
            throw new Error("no cloud");
        });
        const { outputs } = await silent.create(
            { kind: "image", alias: "base", cloud: {}, given: "9", generation: 1 },
            true,
            context,
        );
        expect(outputs["found"]).toBe("9");
        const unknown = await silent.create(inputs, true, context);
        expect(unknown.outputs["found"]).toBe(UNKNOWN);
        await expect(silent.create(inputs, false, context)).rejects.toThrow("image base: no cloud");
    });
});

const ed = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMbDnGJ0FqAmCTZEFvV5s0cpHnNCg1n4qX4lW1r0Zc9p";
const printed = (key: string) => `[ 12.3] cloud-init[1]: x
-----BEGIN SSH HOST KEY KEYS-----
[   12.4] ${key} root@os1
-----END SSH HOST KEY KEYS-----
`;

describe("a machine", () => {
    test("prints its keys on the console, where the last boot counts", () => {
        expect(parseConsoleKeys(printed(ed))).toEqual([ed]);
        const other = ed.replace("IMbD", "IXXX");
        expect(parseConsoleKeys(printed(ed) + printed(other))).toEqual([other]);
        expect(parseConsoleKeys("-----BEGIN SSH HOST KEY KEYS-----\ngarbage")).toEqual([]);
    });

    const world = (console: string, contact: string[], parts: Partial<OpenStack> = {}) => {
        let now = 0;
        const used: unknown[] = [];
        const lines: string[] = [];
        const type = machineType({
            ssh: {
                runCommand: (_host, connection) => {
                    used.push(connection.hostKeys);
                    return Promise.resolve("");
                },
                fetchHostKeys: () => Promise.resolve(contact),
            },
            openstack: () => cloud({ getConsoleOutput: () => Promise.resolve(console), ...parts }),
            clock: { now: () => now, sleep: (ms) => Promise.resolve(void (now += ms)) },
        });
        const context: Context = { urn: "u", name: "n", log: (_severity, line) => void lines.push(line) };
        return { type, context, used, lines };
    };
    const inputs = { host: "os1", instance: "i1", cloud: {}, connection: { address: "10.0.0.1" } };

    test("is identified by the keys on its console, which the network cannot change", async () => {
        const { type, context, used } = world(printed(ed), ["ssh-ed25519 somebody-else"]);
        const { outputs } = await type.create(inputs, false, context);
        expect(outputs["hostKeys"]).toEqual([ed]);
        expect(used).toEqual([[ed]]);
    });

    test("without keys on its console is identified by its first contact, with a warning", async () => {
        const { type, context, lines } = world("", [ed]);
        const { outputs } = await type.create(inputs, false, context);
        expect(outputs["hostKeys"]).toEqual([ed]);
        expect(lines.join("\n")).toContain("the keys from the first SSH connection are recorded instead");
    });

    test("is never identified by the network because the cloud does not answer", async () => {
        let attempts = 0;
        const getConsoleOutput = () => {
            attempts += 1;
            return attempts < 100 ? Promise.reject(new CloudUnreachable("Nova is down")) : Promise.resolve(printed(ed));
        };
        const late = world("", ["ssh-ed25519 somebody-else"], { getConsoleOutput });
        expect((await late.type.create(inputs, false, late.context)).outputs["hostKeys"]).toEqual([ed]);

        const never = world("", [ed], { getConsoleOutput: () => Promise.reject(new CloudUnreachable("Nova is down")) });
        await expect(never.type.create(inputs, false, never.context)).rejects.toThrow(
            /cannot be compared with the console's: Nova is down/,
        );
    });

    test("that does not boot in time is an error", async () => {
        const { type, context } = world("", []);
        await expect(type.create(inputs, false, context)).rejects.toThrow(/did not boot within 900 s/);
    });

    test.each(["ERROR", "ACTIVE"])(
        "in %s is deleted here only in ERROR, which the OpenStack plugin cannot delete",
        async (status) => {
            let present = true;
            const deleted: string[] = [];
            const { type, context, lines } = world("", [], {
                getServer: (id) =>
                    Promise.resolve(
                        present ? { id, name: "os1", status, metadata: {}, fault: { message: "no disk" } } : undefined,
                    ),
                deleteServer: (id) => {
                    present = false;
                    return Promise.resolve(void deleted.push(id));
                },
            });
            await type.delete("machine/os1", inputs, {}, context);
            expect(deleted).toEqual(status === "ERROR" ? ["i1"] : []);
            expect(lines).toEqual(
                status === "ERROR" ? ["os1: deletes the server, which Nova reports in ERROR (no disk)"] : [],
            );
        },
    );

    test("is removed from the state when its cloud is out of reach", async () => {
        const { type, context } = world("", [], { getServer: () => Promise.reject(new CloudUnreachable("no Nova")) });
        await expect(type.delete("machine/os1", inputs, {}, context)).resolves.toBeUndefined();
    });

    test("that will be replaced loses its services first, and one that was replaced keeps them", () => {
        const { type, context } = world("", []);
        expect(type.diff(inputs, { ...inputs, instance: UNKNOWN }, context)).toMatchObject({
            replaces: [["instance"]],
            deleteBeforeReplace: true,
        });
        const again = type.diff(inputs, { ...inputs, instance: "i2" }, context);
        expect(again.changes).toHaveLength(1);
        expect(again.replaces).toEqual([]);
    });
});

describe("a leftover of an interrupted run", () => {
    const mark = "pulumi-mesos site s";
    const server = (id: string, status: string, site = mark) => ({
        id,
        name: "a",
        status,
        metadata: { "pulumi-mesos-site": site },
    });
    const run = async (servers: ReturnType<typeof server>[], holder: string) => {
        const deleted: string[] = [];
        const api = cloud({
            listServers: () => Promise.resolve(servers),
            getPort: () => Promise.resolve({ id: "p", name: "a", description: mark, device_id: holder }),
            deleteServer: (id) => Promise.resolve(void deleted.push(id)),
        });
        const clear = clearLeftovers(() => api);
        const answer = clear({ cloud: {}, kind: "server", name: "a", mark, port: "p" });
        await answer.catch(() => undefined);
        return { answer, deleted };
    };

    test("is removed if it is the server on our port, or a failed server with the name", async () => {
        const { deleted } = await run([server("1", "ACTIVE"), server("2", "ERROR"), server("3", "ACTIVE")], "1");
        expect(deleted).toEqual(["1", "2"]);
    });

    test("never belongs to somebody else: a server without the site's mark stops the run", async () => {
        const { answer, deleted } = await run([server("1", "ACTIVE", "another site")], "1");
        await expect(answer).rejects.toThrow("which does not belong to this site");
        expect(deleted).toEqual([]);
    });

    test("is a port only if it has the site's mark and no device", async () => {
        const ports: Port[] = [
            { id: "1", name: "a", description: mark, device_id: "" },
            { id: "2", name: "a", description: mark, device_id: "x" },
            { id: "3", name: "a", description: "", device_id: "" },
        ];
        const project = createProject({ ports });
        await clearLeftovers(() => connectOpenStack(project))({ cloud: {}, kind: "port", name: "a", mark });
        expect(project.ports.map(({ id }) => id)).toEqual(["2", "3"]);
    });
});

test("a deleted image stops only the machines that need another instance", async () => {
    const server = { id: "1", name: "renamed", status: "ACTIVE", metadata: {} };
    const api = connectOpenStack(createProject({ servers: [server] }));
    const check = (isOutdated: boolean) =>
        inspectProject(() => api, {
            project: "p",
            cloud: {},
            mark: "ours",
            surroundings: NOTHING_AROUND,
            machines: [wanted("a", { image: "i1", recorded: { id: "1", isOutdated } })],
        });
    expect(await check(false)).toMatchObject({ problems: [], servers: [{ name: "a", id: "1" }] });
    expect((await check(true)).problems).toEqual([
        "project p: there is no image i1",
        expect.stringContaining("raise its generation"),
    ]);
});

test("a retired image stops a machine that the state does not have, and the others are listed", async () => {
    const api = connectOpenStack(createProject({ images: [{ id: "i2", name: "debian-13" }] }));
    const args = { project: "p", cloud: {}, surroundings: NOTHING_AROUND, machines: [wanted("a", { image: "i1" })] };
    const { problems } = await inspectProject(() => api, args);
    expect(problems.join("\n")).toMatch(/there is no image i1\n.*its images are debian-13 \(i2\)/);
});

test("a refresh says how to go on without an instance in RESCUE", async () => {
    const api = cloud({ getServer: (id) => Promise.resolve({ id, name: "a", status: "RESCUE", metadata: {} }) });
    const log = jest.fn();
    const type = machineType({ ssh: { runCommand: jest.fn(), fetchHostKeys: jest.fn() }, openstack: () => api });
    await type.read("machine/a", { host: "a", instance: "1" }, {}, { urn: "u", name: "a-machine", log });
    expect(log).toHaveBeenCalledWith("warning", expect.stringMatching(/state RESCUE\n.*--exclude '\*\*::a-instance'/));
});

/** A site in a cloud that assigns the addresses, and whose key pairs belong to users. */
import { nameOf } from "../../clients/pulumiUrn";
import { UNKNOWN } from "../../common/json";
import { updateRunContext } from "../../common/runContext";
import { findRecordedHosts } from "../../site/plan/elastic";
import { hasPlaceholder } from "../../site/unknownValues";
import { Engine } from "./gate/engine";
import { declareSite, type Outcome, type Shape, Simulation, useSimulatedTime } from "./gate/simulation";
import type { World } from "./gate/world";

useSimulatedTime();

const KEY = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${"A".repeat(43)} admin`;
const large = { flavor: "large" };
const assigned = ({ heads, workers, ...rest }: Shape = {}) =>
    declareSite({ ...rest, heads: { ...heads, address: undefined }, workers: { ...workers, address: undefined } });
const withKey = (publicKey: string) => ({
    openstack: { ...declareSite().openstack, keyPairs: { admin: { publicKey } } },
});
const listDeletions = ({ steps }: Outcome): string[] => steps.filter((step) => step.startsWith("delete"));
const printed = (): string => JSON.stringify([console.log, console.warn].map((log) => jest.mocked(log).mock.calls));

let deployed: Simulation;
let simulation: Simulation;
beforeAll(async () => {
    deployed = await Simulation.deploy(assigned());
});
beforeEach(() => {
    simulation = deployed.fork();
    jest.clearAllMocks();
});

const find = (name: string) => [...simulation.state.values()].find(({ urn }) => nameOf(urn) === name);

describe("assigned addresses", () => {
    test("are in the hosts' files after one run, and the next preview has nothing to do", async () => {
        const files = JSON.stringify(find("agent-w1")?.inputs["files"]);
        for (const host of ["m1", "m2", "m3", "w1"])
            expect(files).toContain((find(`${host}-port`)?.outputs["allFixedIps"] as string[])[0]);
        expect(hasPlaceholder(JSON.stringify([...simulation.state]))).toBe(false);
        expect(await simulation.up(assigned(), { isPreview: true })).toMatchObject({ errors: [], steps: [] });
    });

    test("stay when machines are replaced", async () => {
        const outcome = await simulation.up(assigned({ heads: large, workers: large }));
        expect(outcome).toMatchObject({ errors: [], fewest: { zookeeper: 2, mesosMaster: 2, mesosAgent: 2 } });
        expect(simulation.world.ports).toEqual(deployed.world.ports);
    });

    test("a site that no longer declares its addresses keeps them", async () => {
        const chosen = await Simulation.deploy(declareSite());
        expect(await chosen.up(assigned())).toMatchObject({ errors: [], steps: [] });
    });

    test("a preview names the hosts that a new one touches, and no plugin gets a placeholder", async () => {
        const site = assigned({ pool: { hosts: ["w[1-4]"] }, site: { monitoring: { hosts: ["m2"] } } });
        const hosts = { ...site.hosts, w4: site.hosts["w[1-3]"] };
        const register = jest.spyOn(Engine.prototype, "register");
        expect((await simulation.up({ ...site, hosts }, { isPreview: true })).errors).toEqual([]);
        const sent = JSON.stringify(register.mock.calls.map(([, request]) => request.getObject()?.toJavaScript()));
        register.mockRestore();
        expect(hasPlaceholder(sent)).toBe(false);
        expect(sent).toContain(UNKNOWN);
        expect(printed()).toContain('OpenStack will assign an address to w4; that changes files on m2"');
    });

    test("the files that a preview shows for a new host are those that it gets", async () => {
        const site = assigned({ pool: { hosts: ["w[1-4]"] } });
        const hosts = { ...site.hosts, w4: site.hosts["w[1-3]"] };
        const readFiles = async (isPreview: boolean) => {
            const register = jest.spyOn(Engine.prototype, "register");
            expect((await simulation.up({ ...site, hosts }, { isPreview })).errors).toEqual([]);
            const [, request] = register.mock.calls.find(([, one]) => one.getName() === "agent-w4") ?? [];
            register.mockRestore();
            return request?.getObject()?.toJavaScript()["files"] as Record<string, unknown>;
        };
        const known = Object.entries(await readFiles(true)).filter(
            ([, file]) => !JSON.stringify(file).includes(UNKNOWN),
        );
        expect(known.map(([path]) => path)).toContain("/etc/mesos/agent-credential.json");
        expect(await readFiles(false)).toMatchObject(Object.fromEntries(known));
    });

    test.each<[string, Shape]>([
        ["a worker", { pool: { hosts: ["w[1-3]", "new"] } }],
        ["a monitor", { site: { monitoring: { hosts: ["new"] } } }],
        ["a master in place of another", { site: { masters: { members: ["m1", "m2", "new"] } } }],
        [
            "a ZooKeeper in place of another",
            { site: { zookeeper: { members: { m1: 1, m2: 2, new: 4 } }, confirm: "sim:outage:zookeeper" } },
        ],
    ])("the preview of %s has the same steps and facts as with a declared address", async (_title, shape) => {
        const preview = async (address: string | undefined) => {
            const site = assigned(shape);
            const hosts = { ...site.hosts, new: { ...site.hosts["w[1-3]"], address } };
            const { errors, steps, facts } = await simulation.up({ ...site, hosts }, { isPreview: true });
            return { errors, steps: steps.sort(), facts: facts.map((fact) => JSON.stringify(fact)).sort() };
        };
        const declared = await preview("192.0.2.77");
        expect(declared).toMatchObject({
            errors: [],
            steps: expect.arrayContaining(["create new-instance"]) as string[],
        });
        expect(await preview(undefined)).toEqual(declared);
    });

    test("volumes are still checked before a machine is touched", async () => {
        simulation.world.volumes.push("w3");
        const outcome = await simulation.up(assigned({ workers: large }));
        expect(outcome).toMatchObject({ errors: [expect.stringContaining("w3")], steps: [] });
    });

    test("an elastic pool has the ports of all its hosts, and only the machines of its members", async () => {
        const autoscaler = { host: "m1", directory: "/srv/site", program: "/usr/bin/pulumi-mesos" };
        const site = assigned({ pool: { autoscale: { min: 0, max: 3 } }, site: { autoscaler } });
        updateRunContext({ resize: { add: ["w2"], remove: [] } });
        const { errors, steps } = await new Simulation()
            .up(site, { isPreview: true })
            .finally(() => updateRunContext({ resize: undefined }));
        expect(errors).toEqual([]);
        expect(steps.flatMap((step) => /^create (w\d-.*)/.exec(step)?.[1] ?? []).sort()).toEqual([
            "w1-port",
            "w2-instance",
            "w2-machine",
            "w2-member",
            "w2-port",
            "w3-port",
        ]);
        const urns = ["networking/port:Port::w1-port", "networking/port:Port::w2-port", "PoolMember::w2-member"];
        const instances = ["w1", "w2"].map((host) => ({ host, isAssigned: true })) as never;
        expect([
            ...findRecordedHosts(
                urns.map((urn) => ({ urn: `openstack:${urn}` })),
                { instances },
            ),
        ]).toEqual(["w2"]);
    });
});

describe("what the request for a successor names", () => {
    test.each<[keyof World, RegExp]>([
        ["keyPairs", /this user has no key pair/],
        ["zones", /the zone .*az1.* is not available/],
        ["ports", /its port .* no longer exists/],
    ])("without its %s, no machine is deleted, but other changes go on", async (list, reason) => {
        Object.assign(simulation.world, { [list]: [] });
        for (const outcome of [
            await simulation.fork().up(assigned({ workers: large })),
            await simulation.fork().up(assigned(), { replaces: ["m2-instance"] }),
        ]) {
            expect(outcome.errors[0]).toMatch(reason);
            expect(listDeletions(outcome)).toEqual([]);
        }
        expect((await simulation.up(assigned({ pool: { attributes: { a: "b" } } }))).errors).toEqual([]);
    });

    test("a declared key works for a user without key pairs", async () => {
        simulation.world.keyPairs = [];
        expect((await simulation.up(assigned({ workers: large, site: withKey(KEY) }))).errors).toEqual([]);
        expect(find("w1-instance")?.inputs).not.toHaveProperty("keyPair");
        expect(find("w1-instance")?.inputs["userData"]).toContain(`ssh_authorized_keys: ["${KEY}"]`);
    });

    test("a new machine gets the team's keys besides a key pair in Nova", async () => {
        const site = { ssh: { authorizedKeys: { ann: KEY } } };
        expect((await simulation.up(assigned({ workers: large, site }))).errors).toEqual([]);
        expect(find("w1-instance")?.inputs).toMatchObject({
            keyPair: expect.any(String) as string,
            userData: expect.stringContaining(` ann"]`) as string,
        });
    });

    test("a key that was cut short replaces no machine", async () => {
        const outcome = await simulation.up(assigned({ workers: large, site: withKey(KEY.slice(0, 60)) }));
        expect(outcome).toMatchObject({ errors: [expect.stringContaining("is incomplete")], steps: [] });
    });
});

test("a changed volume type is named, with the way to apply it", async () => {
    const withType = (type: string) =>
        assigned({ workers: { dataVolume: { sizeGiB: 1, type } }, pool: { dataDir: "/data/mesos" } });
    const site = await Simulation.deploy(withType("standard"));
    await site.up(withType("io1"), { isPreview: true });
    expect(printed()).toMatch(
        /w1: the type of its data volume stays standard, although io1 is declared.*--type io1 w1-data/,
    );
});

test("a network without port security is named before it gets a new port", async () => {
    const site = assigned({ pool: { hosts: ["w[1-4]"] } });
    simulation.world.networks = Object.values(site.openstack.networks).map(({ id }) => ({
        id,
        name: "flat",
        port_security_enabled: false,
    }));
    await simulation.up(assigned(), { isPreview: true });
    expect(printed()).not.toContain("port security");
    await simulation.up({ ...site, hosts: { ...site.hosts, w4: site.hosts["w[1-3]"] } }, { isPreview: true });
    expect(printed()).toContain("--enable-port-security");
});

test("what only a first boot uses replaces nothing, is named, and reaches the next machine", async () => {
    const site = await Simulation.deploy(assigned({ site: withKey(KEY) }));
    const workers = { configDrive: true, userData: "#!/bin/sh", metadata: { alias: "web" } };
    const otherKey = withKey(KEY.replace("AAA admin", "ABA admin"));
    const { errors, steps } = await site.up(assigned({ workers, site: otherKey }));
    expect([errors, steps.sort()]).toEqual([[], ["update w1-machine", "update w2-machine", "update w3-machine"]]);
    expect(printed()).toContain("w[1-3]: the changed `userData` or `configDrive` applies only to new machines");
    expect(printed()).toContain("the changed keys of openstack.keyPairs.admin apply only to new machines");

    await site.up(assigned({ workers: { ...workers, ...large }, site: otherKey }));
    expect([...site.state.values()].find(({ urn }) => nameOf(urn) === "w1-instance")?.inputs).toMatchObject({
        configDrive: true,
        metadata: { alias: "web" },
        userData: expect.stringContaining("multipart/mixed") as string,
    });
});

test("a preview refuses a smaller volume", async () => {
    const withSize = (sizeGiB: number) =>
        assigned({ workers: { dataVolume: { sizeGiB } }, pool: { dataDir: "/data/mesos" } });
    const { errors } = await (await Simulation.deploy(withSize(2))).up(withSize(1), { isPreview: true });
    expect(errors[0]).toContain("has 2 GiB, and cannot shrink to 1");
});

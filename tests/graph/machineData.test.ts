/** No machine is deleted with a workload's data unasked. */
import { planSite } from "../../site";
import { checkDestroy } from "../../stack/deploy/destroyCheck";
import { forgetConsents, giveConsents } from "../support/consents";
import { warningsOf } from "../unit/site/sites";
import { confirming, declareSite, large, listDeleted, refused, Simulation, useSimulatedTime } from "./gate/simulation";
import { deleteServer } from "./gate/world";

useSimulatedTime();
afterEach(forgetConsents);

describe("a production's results", () => {
    const declare = (store: object | undefined, production: object | undefined, more = {}) => {
        const base = declareSite({ pool: { packages: ["coop-computing-tools"] } });
        const command = "sim {seed} {events} {output}";
        const resources = { memMiB: 60, diskMiB: 60 };
        const pilot = { host: "store1", jobs: 10, eventsPerJob: 2, seed: 1, command, resources, ...production };
        const store1 = { kind: "openstack", flavor: "small", address: "192.0.2.31", ...store };
        return {
            ...base,
            hosts: { ...base.hosts, ...(store && { store1 }) },
            frameworks: { workqueue: { roles: ["workqueue"] } },
            workloads: {
                workQueue: {
                    catalog: { hosts: ["m1"] },
                    members: ["m1"],
                    sizes: [{ name: "small", memMiB: 100, diskMiB: 100 }],
                },
                ...(production && { productions: { pilot } }),
            },
            ...more,
        };
    };
    const consent = confirming("data:productions.pilot@store1");
    const reason = /store1.*the data of productions.pilot[^]*sim:data:productions.pilot@store1/;
    let producing: Simulation;
    let simulation: Simulation;
    beforeAll(async () => {
        producing = await Simulation.deploy(declare({}, {}));
    });
    beforeEach(() => {
        simulation = producing.fork();
    });

    test("keep their machine from a new flavor, until a consent", async () => {
        expect((await simulation.up(declare(large, {}), { isPreview: true })).errors[0]).toMatch(reason);
        expect(await simulation.up(declare(large, {}))).toMatchObject(refused(reason));
        expect(listDeleted(await simulation.up(declare(large, {}, consent)))).toEqual(["store1"]);
    });

    test("keep a failed machine, also if the state has only their service", async () => {
        const { world } = simulation;
        world.servers = world.servers.map((one) => (one.name === "store1" ? { ...one, status: "ERROR" } : one));
        for (const [urn, { type }] of simulation.state)
            if (type === "mesos:index:WorkData") simulation.state.delete(urn);
        expect(await simulation.up(declare({}, {}))).toMatchObject(refused(reason));
    });

    test("keep a machine that is removed with them, until a consent", async () => {
        const removal = await simulation.up(declare(undefined, undefined));
        expect([removal.errors[0], removal.steps]).toEqual([expect.stringMatching(reason), []]);
        expect(listDeleted(await simulation.up(declare(undefined, undefined, consent)))).toEqual(["store1"]);
    });

    test("keep their machine while the program cannot read the state", async () => {
        const options = { hidesState: true };
        const replacement = await simulation.up(declare(large, {}), options);
        expect(replacement).toMatchObject(refused(/store1.*cannot read the state[^]*sim:unchecked:store1/));
        const removal = await simulation.up(declare(undefined, undefined), options);
        expect([removal.errors[0], listDeleted(removal)]).toEqual([expect.stringMatching(reason), []]);
        // The run that can read it again still knows of them.
        expect((await simulation.up(declare(undefined, undefined))).errors[0]).toMatch(reason);
        expect(listDeleted(await simulation.up(declare(undefined, undefined, consent), options))).toEqual(["store1"]);
    });

    test("keep their machine from destroy, until a consent", async () => {
        const stack = { revealResources: () => Promise.resolve([...simulation.state.values()]) };
        const sources = { ssh: { runCommand: () => Promise.resolve("") }, listAgents: () => Promise.resolve([]) };
        const destroy = () => checkDestroy(stack, { stack: "test", folder: "", file: "none.yaml" }, sources);
        await expect(destroy()).rejects.toThrow(reason);
        giveConsents("sim:data:productions.pilot@store1");
        const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
        await destroy();
        expect(write).toHaveBeenCalledWith(expect.stringContaining("warning: store1: the data of productions.pilot"));
        write.mockRestore();
    });

    test("stay in their folder when the machine gets a data volume", () => {
        const store = { dataVolume: { sizeGiB: 1 } };
        const resources = [...simulation.state.values()];
        const dir = "/var/lib/mesos-campaign/production-pilot";
        const path = "workloads.productions.pilot.dir";
        expect(planSite(declare(store, {}), () => resources)).toMatchObject({
            issues: [{ code: "DEFAULT_CHANGED", path, fix: expect.stringContaining(dir) as string }],
        });
        expect(warningsOf(declare(store, { dir })).map(({ code, message }) => `${code} ${message}`)).toContainEqual(
            expect.stringContaining(`DATA_VOLUME_UNUSED ${path} (${dir})`),
        );
    });

    test("need no consent if they move", async () => {
        expect(listDeleted(await simulation.up(declare(undefined, { host: "w1" })))).toEqual(["store1"]);
    });

    test("need no consent on the data volume, where they are by default", async () => {
        const store = { dataVolume: { sizeGiB: 1 } };
        const onVolume = await Simulation.deploy(declare(store, {}));
        expect(listDeleted(await onVolume.up(declare({ ...store, ...large }, {})))).toEqual(["store1"]);
        expect(listDeleted(await onVolume.up(declare(undefined, undefined), { hidesState: true }))).toEqual(["store1"]);
    });

    test("need no consent if their machine is gone", async () => {
        const { world } = simulation;
        deleteServer(world, world.servers.find(({ name }) => name === "store1")?.id ?? "");
        expect((await simulation.up(declare({}, {}), { refreshes: true, isPreview: true })).errors).toEqual([]);
    });
});

/** What a master answers to an operator. master.test.ts runs this on the fake, and tests/driver/master.test.ts on a real master. */
import type { HttpMesosClient } from "../../clients/mesos/client";
import { volumesIn } from "../../clients/mesos/volumes";
import { asObject, type JsonObject } from "../../common/json";
import { completeSurvey } from "../../operations/restore/catchUp/agents";
import { ports, scalar } from "../fakes/mesos/resources";
import { until } from "../support/until";

/** The operator is `tester`. The only agent is 127.0.0.1 by name and address, with 8 CPUs, 1024 MiB of disk and the ports 31000-32000. */
export interface Subject {
    readonly client: HttpMesosClient;
    /** Starts the task `held` of the framework `tester`, which will not acknowledge its end. */
    startTask(): Promise<void>;
}

const reserved = (resource: JsonObject, principal = "tester"): JsonObject => ({
    ...resource,
    reservations: [{ type: "DYNAMIC", role: "db", principal }],
});
const disk = (sizeMiB: number): JsonObject => reserved(scalar("disk", sizeMiB));
const volume = (sizeMiB: number, id = "data", principal = "tester"): JsonObject => ({
    ...disk(sizeMiB),
    disk: { persistence: { id, principal }, volume: { mode: "RW", container_path: "data" } },
});
const cpus = (value: number) => ({ cpus: { value } });
const quota = (config: object, force = false) => ({ force, quota_configs: [{ role: "db", ...config }] });
const machine = { hostname: "127.0.0.1", ip: "127.0.0.1" };
const schedule = (...windows: object[][]) => ({
    schedule: { windows: windows.map((ids) => ({ machine_ids: ids, unavailability: { start: { nanoseconds: 5 } } })) },
});
const stranger = { agent_id: { value: "stranger" } };

/** In order: the status, where 200 stands for 202 too, the call, and its fields. */
const CALLS: readonly (readonly [number, string, object])[] = [
    [409, "RESERVE_RESOURCES", { resources: [reserved(scalar("cpus", 9))] }],
    [409, "RESERVE_RESOURCES", { resources: [reserved(ports([30999, 31001]))] }],
    [400, "RESERVE_RESOURCES", { resources: [reserved(scalar("cpus", 1), "other")] }],
    [400, "RESERVE_RESOURCES", { resources: [disk(1)], ...stranger }],
    [200, "RESERVE_RESOURCES", { resources: [reserved(scalar("cpus", 2)), disk(100)] }],
    [200, "RESERVE_RESOURCES", { resources: [reserved(ports([31000, 31009]))] }],
    [400, "CREATE_VOLUMES", { volumes: [volume(10, "data", "other")] }],
    [400, "CREATE_VOLUMES", { volumes: [{ ...volume(10), reservations: undefined }] }],
    [409, "CREATE_VOLUMES", { volumes: [volume(101)] }],
    [200, "CREATE_VOLUMES", { volumes: [volume(10), volume(5, "logs")] }],
    [400, "CREATE_VOLUMES", { volumes: [volume(10)] }],
    [409, "GROW_VOLUME", { volume: volume(10), addition: disk(86) }],
    [409, "GROW_VOLUME", { volume: volume(9), addition: disk(20) }],
    [200, "GROW_VOLUME", { volume: volume(10), addition: disk(20) }],
    [400, "SHRINK_VOLUME", { volume: volume(30), subtract: { value: 30 } }],
    [200, "SHRINK_VOLUME", { volume: volume(30), subtract: { value: 5 } }],
    [400, "UNRESERVE_RESOURCES", { resources: [volume(25)] }],
    [409, "UNRESERVE_RESOURCES", { resources: [disk(100)] }],
    [400, "DESTROY_VOLUMES", { volumes: [volume(5, "other")] }],
    [400, "DESTROY_VOLUMES", { volumes: [volume(4, "logs")] }],
    [200, "DESTROY_VOLUMES", { volumes: [volume(5, "logs")] }],
    [200, "UNRESERVE_RESOURCES", { resources: [disk(75), reserved(ports([31000, 31004]))] }],
    [400, "UPDATE_QUOTA", quota({ role: "db/nested", limits: cpus(1) })],
    [400, "UPDATE_QUOTA", quota({ limits: cpus(3), guarantees: cpus(4) }, true)],
    [400, "UPDATE_QUOTA", quota({ limits: cpus(1) })],
    [200, "UPDATE_QUOTA", quota({ limits: cpus(1) }, true)],
    [200, "UPDATE_QUOTA", quota({ guarantees: cpus(5) })],
    [400, "UPDATE_QUOTA", quota({ role: "web", guarantees: cpus(4) })],
    [200, "UPDATE_QUOTA", quota({ role: "web", guarantees: cpus(4) }, true)],
    [200, "UPDATE_QUOTA", quota({ limits: {}, guarantees: {} })],
    [400, "UPDATE_WEIGHTS", { weight_infos: [{ role: "db", weight: 0 }] }],
    [200, "UPDATE_WEIGHTS", { weight_infos: [{ role: "db", weight: 1 }] }],
    [400, "UPDATE_MAINTENANCE_SCHEDULE", schedule([])],
    [400, "UPDATE_MAINTENANCE_SCHEDULE", schedule([machine], [machine])],
    [200, "UPDATE_MAINTENANCE_SCHEDULE", schedule([machine])],
    [400, "DRAIN_AGENT", {}],
    [200, "UPDATE_MAINTENANCE_SCHEDULE", schedule()],
    [400, "REACTIVATE_AGENT", {}],
    [400, "DRAIN_AGENT", stranger],
    [404, "MARK_AGENT_GONE", stranger],
    [400, "TEARDOWN", { framework_id: { value: "stranger" } }],
];

export function testMaster(start: () => Promise<Subject>): void {
    let subject: Subject;
    let id: string;
    const readAgent = async () => (await subject.client.listAgents())[0];
    const read = async (type: string) =>
        ((await subject.client.callOperatorApi(type, {})) as Record<string, unknown>)[type.toLowerCase()];
    const send = (type: string, fields: object = {}): Promise<number> =>
        subject.client.callOperatorApi(type, { [type.toLowerCase()]: { agent_id: { value: id }, ...fields } }).then(
            () => 200,
            (error: unknown) => Number(/HTTP (\d+)/.exec(String(error))?.[1]),
        );

    beforeAll(async () => {
        subject = await start();
        id = (await readAgent())?.id ?? "";
    });

    test.each(CALLS)("call %#: %i for %s", async (status, type, fields) =>
        expect(await send(type, fields)).toBe(status),
    );

    test("shows what these calls have left", async () => {
        const { resources = [] } = (await readAgent()) ?? {};
        expect(volumesIn(resources, "")).toMatchObject([{ id: "data", sizeMiB: 25, role: "db" }]);
        const olderFields = { role: "db", reservation: { principal: "tester" } };
        expect(resources).toContainEqual({ ...reserved(ports([31005, 31009])), ...olderFields });
        expect(resources).toContainEqual({ ...scalar("disk", 999), role: "*" });
        const { configs } = asObject(asObject(await read("GET_QUOTA"))["status"]);
        expect(new Set(configs as object[])).toEqual(new Set([{ role: "db" }, { role: "web", guarantees: cpus(4) }]));
        expect(await read("GET_WEIGHTS")).toEqual({ weight_infos: [{ role: "db", weight: 1 }] });
        expect(await read("GET_TASKS")).toMatchObject({ tasks: [] });
        expect(await read("GET_MAINTENANCE_SCHEDULE")).toEqual({ schedule: {} });
    });

    test("says how it pings its agents", async () =>
        expect(await subject.client.readPings()).toEqual({ timeoutSec: 15, maxTimeouts: 5 }));

    test("shows a restore the volumes of an agent whose host does not answer", async () => {
        const { found } = await completeSurvey(subject.client, { found: [], empty: [], silent: ["127.0.0.1"] });
        expect(found).toMatchObject([{ agent: { id }, volumes: [{ id: "data", role: "db", sizeMiB: 25 }] }]);
    });

    test("drains an agent until it sees that the tasks have ended, and then lets it go", async () => {
        const { client } = subject;
        await send("UPDATE_QUOTA", quota({ role: "web" }));
        await subject.startTask();
        expect(await client.listTasks(id)).toEqual([{ id: "held", framework: "tester", state: "TASK_RUNNING" }]);
        await client.deactivateAgent(id);
        expect(await readAgent()).toMatchObject({ active: false, deactivated: true, drain: undefined });
        await client.drainAgent(id, 60);
        expect(await send("REACTIVATE_AGENT")).toBe(400);
        const [framework] = await client.listFrameworks();
        expect(framework).toMatchObject({ name: "tester", principal: "tester", tasks: 1 });
        await client.tearDownFramework(framework?.id ?? "");
        expect([await client.listTasks(id), await readAgent()]).toMatchObject([[], { drain: "DRAINING" }]);
        await client.drainAgent(id, 60);
        await until(async () => (await readAgent())?.drain === "DRAINED");
        await client.reactivateAgent(id);
        expect(await readAgent()).toMatchObject({ active: true, deactivated: false, drain: undefined });
        expect([await send("MARK_AGENT_GONE"), await send("MARK_AGENT_GONE")]).toEqual([200, 200]);
        expect(await read("GET_AGENTS")).toEqual({ agents: [], recovered_agents: [] });
    });
}

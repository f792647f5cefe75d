import { HttpMesosClient } from "../../../../clients/mesos/client";
import { type JsonObject, asObject, formatValue, objectsIn } from "../../../../common/json";
import { answerVersion, MasterGroup } from "../../../fakes/masterGroup";

const windowOf = (...names: string[]): JsonObject => ({
    machine_ids: names.map((name) => ({ hostname: name, ip: `10.0.0.${name.slice(1)}` })),
    unavailability: { start: { nanoseconds: 5 } },
});

let group: MasterGroup;
let windows: JsonObject[];

/** Refuses to drain a scheduled machine, as Master::Http::drainAgent in src/master/http.cpp of Mesos. */
function answer(type: string, call: JsonObject): { status: number; body?: object | string } {
    switch (type) {
        case "GET_AGENTS": {
            const agents = ["w1", "w2"].map((name) => ({
                agent_info: { id: { value: `S${name}` }, hostname: name },
                active: true,
                pid: `slave(1)@10.0.0.${name.slice(1)}:5051`,
            }));
            return { status: 200, body: { get_agents: { agents } } };
        }
        case "GET_MAINTENANCE_SCHEDULE":
            return { status: 200, body: { get_maintenance_schedule: { schedule: { windows } } } };
        case "UPDATE_MAINTENANCE_SCHEDULE":
            windows = objectsIn(asObject(asObject(call["update_maintenance_schedule"])["schedule"])["windows"]);
            return { status: 200 };
        case "DRAIN_AGENT": {
            const { value } = asObject(asObject(call["drain_agent"])["agent_id"]);
            const isScheduled = windows
                .flatMap(({ machine_ids: machines }) => objectsIn(machines))
                .some(({ hostname }) => `S${formatValue(hostname).toLowerCase()}` === value);
            return isScheduled ? { status: 400, body: "Agent is part of a maintenance schedule" } : { status: 200 };
        }
        default:
            return answerVersion(type) ?? { status: 200 };
    }
}

beforeEach(() => {
    group = new MasterGroup(["m1"]);
    group.answer = (type, _master, call) => answer(type, call);
});
afterEach(() => group.stop());

test("agents with a maintenance window are drained, and keep the window", async () => {
    windows = [windowOf("W1", "w2"), windowOf("w3")];
    const declared = structuredClone(windows);
    const client = new HttpMesosClient(await group.start(), undefined, { route: {} });
    await Promise.all([client.drainAgent("Sw1", 60), client.drainAgent("Sw2", 60)]);
    expect(windows).toEqual(declared);
    expect(group.calls.filter((call) => call === "DRAIN_AGENT on m1")).toHaveLength(2);
    // Otherwise frameworks would get offers while the machine is not in the schedule.
    const [deactivated, changed] = ["DEACTIVATE_AGENT on m1", "UPDATE_MAINTENANCE_SCHEDULE on m1"].map((call) =>
        group.calls.indexOf(call),
    );
    expect(deactivated).toBeLessThan(changed ?? 0);
});

test("the schedule is not touched for other agents", async () => {
    windows = [windowOf("w2")];
    const client = new HttpMesosClient(await group.start(), undefined, { route: {} });
    await client.drainAgent("Sw1", 60);
    expect(group.calls).not.toContain("UPDATE_MAINTENANCE_SCHEDULE on m1");
});

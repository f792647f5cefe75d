import { realClock } from "../../../common/clock";
import { mesosMaintenanceType } from "../../../provider/resources/mesosMaintenance";
import { mesosQuotaType, mesosWeightType, type OperatorDependencies } from "../../../provider/resources/mesosOperator";
import type { CheckFailure, Context } from "../../../provider/resources/resource";
import type { Properties } from "../../../provider/wire";
import { createAgent, FakeMesos } from "../../fakes/mesos/mesos";
import { scalar } from "../../fakes/mesos/resources";

let master: FakeMesos;
let dependencies: OperatorDependencies;
const context: Context = { urn: "urn", name: "x", log: () => undefined };

beforeEach(() => {
    master = new FakeMesos();
    let turn: Promise<unknown> = Promise.resolve();
    dependencies = {
        connectMasters: () => master.connect(),
        runExclusively: <T>(_masters: unknown, work: () => Promise<T>): Promise<T> => {
            const next = turn.then(work, work);
            turn = next;
            return next;
        },
    };
});

test("a quota is created, read, changed and deleted", async () => {
    const quota = mesosQuotaType(dependencies);
    const inputs = { role: "services", limits: { cpus: 8, mem: 4096 } };
    await quota.create(inputs, true, context);
    expect(master.calls).toEqual([]);
    const { id } = await quota.create(inputs, false, context);
    expect(master.quotas.get("services")).toEqual({
        role: "services",
        limits: { cpus: { value: 8 }, mem: { value: 4096 } },
        guarantees: {},
    });
    const read = await quota.read(id, inputs, {}, context);
    expect(quota.diff(read?.inputs ?? {}, inputs, context).changes).toEqual([]);
    const imported = await quota.read(id, {}, {}, context);
    expect(quota.diff(imported?.inputs ?? {}, inputs, context).changes).toEqual([]);
    await quota.update(id, inputs, { role: "services", limits: { cpus: 4 } }, false, context);
    expect(quota.diff((await quota.read(id, inputs, {}, context))?.inputs ?? {}, inputs, context).changes).toHaveLength(
        2,
    );
    await quota.delete(id, inputs, {}, context);
    expect(await quota.read(id, inputs, {}, context)).toBeUndefined();
    expect(quota.diff(inputs, { ...inputs, role: "other" }, context).replaces).toEqual([["role"]]);
});

test.each<[Properties, string]>([
    [{ role: "*" }, "role"],
    [{ role: "" }, "role"],
    [{ role: "services/web", limits: { cpus: 1 } }, "role"],
    [{ role: "a", limits: { cpu: 1 } }, "limits.cpu"],
    [{ role: "a", limits: { cpus: -1 } }, "limits.cpus"],
    [{ role: "a", limits: { cpus: 1 }, guarantees: { cpus: 2 } }, "guarantees.cpus"],
])("the quota %j is refused", (inputs, property) => {
    const failures = mesosQuotaType(dependencies).check(inputs, undefined, context) as CheckFailure[];
    expect(failures.map((failure) => failure.property)).toContain(property);
});

describe("guarantees", () => {
    const inputs = { role: "services", guarantees: { cpus: 8 } };

    test("wait for agents that have not registered with a new leader yet", async () => {
        master.recovered.set("S1", "w1").set("S2", "w2");
        const sleep = jest.spyOn(realClock, "sleep").mockImplementation(() => {
            for (const [id, hostname] of [...master.recovered].slice(0, 1)) {
                master.recovered.delete(id);
                master.agents[hostname] = createAgent(id, { resources: [scalar("cpus", 4)] });
            }
            return Promise.resolve();
        });
        await mesosQuotaType(dependencies).create(inputs, false, context);
        expect(sleep).toHaveBeenCalledTimes(2);
        expect(master.quotas.has("services")).toBe(true);
        sleep.mockRestore();
    });

    test("fail at once when all agents are there", async () => {
        await expect(mesosQuotaType(dependencies).create(inputs, false, context)).rejects.toThrow(
            /HTTP 400.*\n.*a guarantee above the agents' total resources/,
        );
        master.intercept = (type) => (type === "UPDATE_QUOTA" ? { status: 501 } : undefined);
        await expect(mesosQuotaType(dependencies).create(inputs, false, context)).rejects.toThrow(
            "quota of role services: UPDATE_QUOTA on master m1: HTTP 501 \n  fix: quotas need Mesos 1.9 or newer",
        );
    });
});

test("a deleted weight becomes 1", async () => {
    const weight = mesosWeightType(dependencies);
    const inputs = { role: "services", weight: 3 };
    await weight.create(inputs, false, context);
    const read = await weight.read("services", {}, {}, context);
    expect(weight.diff(read?.inputs ?? {}, inputs, context).changes).toEqual([]);
    await weight.delete("services", inputs, {}, context);
    expect(master.weights.get("services")).toBe(1);
    expect(weight.check({ role: "a", weight: 0 }, undefined, context)).toHaveLength(1);
});

describe("a maintenance window", () => {
    const others = [
        { machine_ids: [{ hostname: "old", ip: "10.0.0.9" }], unavailability: { start: { nanoseconds: 5 } } },
    ];
    const inputs: Properties = {
        machines: [{ hostname: "w1", ip: "10.0.0.1" }],
        start: "2027-01-31T22:00:00Z",
        durationSec: 3600,
    };

    test("is added to the others, which stay exactly as they are", async () => {
        master.windows = structuredClone(others);
        const maintenance = mesosMaintenanceType(dependencies);
        const { id } = await maintenance.create(inputs, false, context);
        expect(master.windows).toHaveLength(2);
        expect(master.windows[0]).toEqual(others[0]);
        const read = await maintenance.read(id, inputs, {}, context);
        expect(maintenance.diff(read?.inputs ?? {}, inputs, context).changes).toEqual([]);
        const later = { ...inputs, start: "2027-02-28T23:00:00+01:00" };
        expect(maintenance.diff(inputs, later, context).changes).toHaveLength(1);
        expect(maintenance.diff(inputs, { ...inputs, start: "2027-01-31T23:00:00+01:00" }, context).changes).toEqual(
            [],
        );
        await maintenance.update(id, inputs, later, false, context);
        expect(master.windows).toHaveLength(2);
        await maintenance.delete(id, later, {}, context);
        expect(master.windows).toEqual(others);
    });

    test("does not overwrite one that is created at the same time", async () => {
        const maintenance = mesosMaintenanceType(dependencies);
        const second = { ...inputs, machines: [{ hostname: "w2", ip: "10.0.0.2" }] };
        await Promise.all([maintenance.create(inputs, false, context), maintenance.create(second, false, context)]);
        expect(master.windows).toHaveLength(2);
    });

    test("may not contain a machine of another window", async () => {
        master.windows = structuredClone(others);
        const both = {
            ...inputs,
            machines: [
                { hostname: "old", ip: "10.0.0.9" },
                { hostname: "w1", ip: "10.0.0.1" },
            ],
        };
        await expect(mesosMaintenanceType(dependencies).create(both, false, context)).rejects.toThrow(
            /old: already in another maintenance window/,
        );
        expect(master.windows).toEqual(others);
    });

    test.each<[Properties, string]>([
        [{ ...inputs, start: "tomorrow" }, "start"],
        [{ ...inputs, start: "2027-01-31T22:00:00" }, "start"],
        [{ ...inputs, start: "2027-13-31T22:00:00Z" }, "start"],
        [{ ...inputs, durationSec: 0 }, "durationSec"],
        [{ ...inputs, machines: [] }, "machines"],
        [{ ...inputs, machines: [{ hostname: "w1" }] }, "machines"],
    ])("%j is refused", (bad, property) => {
        const failures = mesosMaintenanceType(dependencies).check(bad, undefined, context) as CheckFailure[];
        expect(failures.map((failure) => failure.property)).toEqual([property]);
    });
});

test("an imported quota equals a declaration with empty and default values", async () => {
    const quota = mesosQuotaType(dependencies);
    const declared: Properties = { role: "services", limits: { cpus: 2 }, guarantees: {}, force: false };
    await quota.create(declared, false, context);
    const imported = await quota.read("services", {}, {}, context);
    expect(quota.diff(imported?.inputs ?? {}, declared, context).changes).toEqual([]);
    expect(quota.diff(imported?.inputs ?? {}, { ...declared, limits: { cpus: 3 } }, context).changes).toHaveLength(1);
});

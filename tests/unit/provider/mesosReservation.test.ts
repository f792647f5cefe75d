import { resourceSchema } from "../../../clients/mesos/messages";
import { volumesIn } from "../../../clients/mesos/volumes";
import { UserError } from "../../../common/errors";
import type { JsonObject } from "../../../common/json";
import { formatRanges } from "../../../common/ranges";
import type { OperatorDependencies } from "../../../provider/resources/mesosOperator";
import { mesosReservationType } from "../../../provider/resources/mesosReservation";
import type { CheckFailure, Context } from "../../../provider/resources/resource";
import type { Properties } from "../../../provider/wire";
import { createAgent, FakeMesos, type MesosAgent } from "../../fakes/mesos/mesos";
import { amountOf, convert, ports, rangesOf, scalar } from "../../fakes/mesos/resources";
import { forgetConsents, giveConsents } from "../../support/consents";

afterEach(forgetConsents);

const UNRESERVED = [scalar("cpus", 2), scalar("mem", 1024), scalar("disk", 1000), ports([31000, 31099])];

let master: FakeMesos;
let agent: MesosAgent;
let messages: string[];
const context: Context = { urn: "urn", name: "x", log: (_severity, message) => messages.push(message) };
const dependencies: OperatorDependencies = {
    connectMasters: () => master.connect(),
    runExclusively: (_masters, work) => work(),
};
const type = mesosReservationType(dependencies);

const inputs = (more: Properties = {}): Properties => ({
    masters: [{ name: "m1", address: "10.0.0.1", port: 5050 }],
    operator: { principal: "operator", secret: "s" },
    hostname: "w1",
    role: "services",
    resources: { cpus: 0.5, disk: 300 },
    volumes: { data: { sizeMiB: 100, containerPath: "data" } },
    cluster: "lab",
    ...more,
});

beforeEach(() => {
    agent = createAgent("S1", { resources: UNRESERVED });
    master = new FakeMesos({ w1: agent });
    master.operator = { principal: "operator", secret: "s" };
    messages = [];
});

const findFree = (name: string) => agent.resources.find((one) => one["name"] === name && !("reservations" in one));
const free = () => Object.fromEntries(["cpus", "mem", "disk"].map((name) => [name, amountOf(findFree(name))]));
const freePorts = (): string => formatRanges(rangesOf(findFree("ports")));
const volumes = () =>
    Object.fromEntries(
        volumesIn(resourceSchema.array().parse(agent.resources), "").map(({ id, sizeMiB }) => [id, sizeMiB]),
    );

/** Somebody else does it. */
function reserve(name: string, value: number, reservation: JsonObject): void {
    const resources = [{ ...scalar(name, value), reservations: [reservation] }];
    agent.resources = convert(agent.resources, "RESERVE_RESOURCES", { resources });
}

const update = (before: Properties, after: Properties): Promise<unknown> =>
    type.update("w1/services", before, after, false, context);

test("a reservation is created, read, imported and deleted", async () => {
    await type.create(inputs(), true, context);
    expect(master.changes).toEqual([]);
    expect(messages).toEqual(["w1: reserves for services: cpus 0.5, disk 300, volume data of 100 MiB"]);
    const { id } = await type.create(inputs(), false, context);
    expect(id).toBe("w1/services");
    expect(master.changes).toEqual(["RESERVE_RESOURCES", "CREATE_VOLUMES"]);
    expect(free()).toEqual({ cpus: 1.5, mem: 1024, disk: 700 });
    // An interrupted run is repeated.
    await type.create(inputs(), false, context);
    expect(master.changes).toHaveLength(2);
    const read = await type.read(id, inputs(), {}, context);
    expect(type.diff(read?.inputs ?? {}, inputs(), context).changes).toEqual([]);
    const { masters, operator } = inputs() as { masters: Properties[]; operator: Properties };
    const imported = await type.read(id, { masters, operator }, {}, context);
    expect(type.diff(imported?.inputs ?? {}, inputs(), context).changes).toEqual([]);
    giveConsents("lab:volumes:services@w1");
    await type.delete(id, inputs(), {}, context);
    expect(free()).toEqual({ cpus: 2, mem: 1024, disk: 1000 });
    expect(await type.read(id, inputs(), {}, context)).toBeUndefined();
});

test("an update requests only the difference, and resizes volumes with their data", async () => {
    await type.create(inputs(), false, context);
    const more = inputs({
        resources: { cpus: 0.2, mem: 64, disk: 500 },
        volumes: { data: { sizeMiB: 250, containerPath: "data" }, logs: { sizeMiB: 50, containerPath: "logs" } },
    });
    await update(inputs(), more);
    expect(master.changes.slice(2)).toEqual([
        "RESERVE_RESOURCES",
        "CREATE_VOLUMES",
        "GROW_VOLUME",
        "UNRESERVE_RESOURCES",
    ]);
    expect(free()).toEqual({ cpus: 1.8, mem: 960, disk: 500 });
    expect(volumes()).toEqual({ data: 250, logs: 50 });
    await update(
        more,
        inputs({ volumes: { ...(more["volumes"] as Properties), data: { sizeMiB: 100, containerPath: "data" } } }),
    );
    expect(volumes()).toEqual({ data: 100, logs: 50 });
    expect(free()).toEqual({ cpus: 1.5, mem: 1024, disk: 700 });
});

test("how the masters are reached changes nothing", () => {
    const secure = inputs({ tls: { mode: "required", ca: "PEM" }, connection: { address: "10.0.0.9" } });
    expect(type.diff(inputs(), secure, context).changes).toEqual([]);
});

describe("ports and labels", () => {
    const bare = inputs();
    delete bare["volumes"];
    const labels = { owner: "db" };
    const labelled = (ranges: string[], more: Properties = {}): Properties => ({
        ...bare,
        resources: {},
        ports: ranges,
        labels,
        ...more,
    });

    test("ranges are reserved and released as a difference, and imported with their labels", async () => {
        const first = labelled(["31000-31009", "31020-31020"]);
        await type.create(first, true, context);
        expect(messages).toEqual(["w1: reserves for services: ports 31000-31009, 31020-31020, label owner=db"]);
        const { id } = await type.create(first, false, context);
        expect(freePorts()).toBe("31010-31019, 31021-31099");
        const read = await type.read(id, first, {}, context);
        expect(type.diff(read?.inputs ?? {}, first, context).changes).toEqual([]);
        const { masters, operator } = bare as { masters: Properties[]; operator: Properties };
        const imported = await type.read(id, { masters, operator }, {}, context);
        expect(imported?.inputs).toMatchObject({ ports: ["31000-31009", "31020-31020"], labels });
        const second = labelled(["31005-31012"]);
        await update(first, second);
        expect(master.changes).toEqual(["RESERVE_RESOURCES", "RESERVE_RESOURCES", "UNRESERVE_RESOURCES"]);
        expect(freePorts()).toBe("31000-31004, 31013-31099");
        await type.delete(id, second, {}, context);
        expect(freePorts()).toBe("31000-31099");
    });

    test("reservations with other labels, or none, are ignored", async () => {
        const by = { type: "DYNAMIC", role: "services", principal: "operator" };
        reserve("cpus", 0.5, by);
        reserve("mem", 64, { ...by, labels: { labels: [{ key: "owner", value: "web" }] } });
        expect(await type.read("w1/services", labelled(["31000-31009"]), {}, context)).toBeUndefined();
        const plain = await type.read("w1/services", { ...bare, resources: { cpus: 0.5 } }, {}, context);
        expect(plain?.inputs).toMatchObject({ resources: { cpus: 0.5 } });
        expect(plain?.inputs).not.toHaveProperty("labels");
    });

    test("new labels need a new reservation, and ports are normalized and checked", () => {
        const before = labelled(["31000-31009"]);
        expect(type.diff(before, labelled(["31000-31009"], { labels: { owner: "web" } }), context)).toMatchObject({
            replaces: [["labels", "owner"]],
            deleteBeforeReplace: true,
        });
        expect(type.check(labelled(["31005-31012", "31000-31004"]), undefined, context)).toMatchObject({
            failures: [],
            inputs: { ports: ["31000-31012"] },
        });
        const failures = type.check(labelled(["31009-31000", "x", "1-70000"]), undefined, context) as CheckFailure[];
        expect(failures.map(({ property }) => property)).toEqual(["ports[0]", "ports[1]", "ports[2]"]);
        const withVolume = { ...inputs(), labels };
        const moved = type.check({ ...inputs(), labels: { owner: "web" } }, withVolume, context) as CheckFailure[];
        expect(moved).toMatchObject([
            { property: "volumes", reason: expect.stringContaining("would be lost") as string },
        ]);
    });
});

test("a reservation that was released outside Pulumi is created again", async () => {
    await type.create(inputs(), false, context);
    agent.resources = UNRESERVED;
    expect(await type.read("w1/services", inputs(), {}, context)).toBeUndefined();
    await type.create(inputs({ volumes: {} }), false, context);
    const read = await type.read("w1/services", inputs(), {}, context);
    expect(type.diff(read?.inputs ?? {}, inputs(), context).changes.map(({ path }) => path.join("."))).toEqual([
        "volumes.data",
    ]);
    await update(read?.inputs ?? {}, inputs());
    expect(volumes()).toEqual({ data: 100 });
});

describe("the data on a volume", () => {
    const without = inputs({ volumes: {} });
    const moved = inputs({ volumes: { data: { sizeMiB: 100, containerPath: "elsewhere" } } });

    test.each([
        ["a removed volume", without],
        ["a volume with a new path", moved],
        ["another agent", inputs({ hostname: "w2" })],
        ["another role", inputs({ role: "batch" })],
    ])("would be lost: %s is refused by the preview", (_what, after) => {
        const failures = type.check(after, inputs(), context) as CheckFailure[];
        expect(failures).toMatchObject([
            {
                property: "volumes",
                reason: expect.stringMatching(/data on volume data of w1 would be lost\n.*confirm: lab/) as string,
            },
        ]);
        expect(type.check({ ...after, confirmed: true }, inputs(), context)).toHaveLength(1);
        const withoutCluster = Object.fromEntries(Object.entries(after).filter(([key]) => key !== "cluster"));
        expect(type.check({ ...withoutCluster, confirmed: true }, inputs(), context)).toEqual([]);
    });

    test("survives a new size", () => {
        const larger = inputs({ volumes: { data: { sizeMiB: 200, containerPath: "data" } } });
        expect(type.check(larger, inputs(), context)).toEqual([]);
    });

    test("is destroyed only if that is confirmed", async () => {
        await type.create(inputs(), false, context);
        await expect(update(inputs(), without)).rejects.toThrow(/would be lost/);
        await expect(type.delete("w1/services", inputs(), {}, context)).rejects.toThrow(/PULUMI_MESOS_CONFIRM=lab/);
        expect(volumes()).toEqual({ data: 100 });
        giveConsents("lab:volumes:services@w1");
        await update(inputs(), without);
        expect(volumes()).toEqual({});
    });

    test("of a framework is not part of the reservation, and prevents its deletion", async () => {
        await type.create(inputs(), false, context);
        const reservations = [{ type: "DYNAMIC", role: "services", principal: "operator" }];
        const theirs = {
            ...scalar("disk", 50),
            reservations,
            disk: { persistence: { id: "theirs", principal: "marathon" } },
        };
        agent.resources = convert(agent.resources, "CREATE_VOLUMES", { volumes: [theirs] });
        const read = await type.read("w1/services", inputs(), {}, context);
        expect(type.diff(read?.inputs ?? {}, inputs(), context).changes).toEqual([]);
        await expect(type.delete("w1/services", without, {}, context)).rejects.toThrow(/data, theirs/);
    });
});

test("resources that tasks use are not reserved: the error has the master's reason and a fix", async () => {
    const wanted = inputs({ resources: { cpus: 3 }, volumes: {} });
    await expect(type.create(wanted, false, context)).rejects.toThrow(
        /w1, reservation for services: .*does not contain[^]*fix: tasks use/,
    );
    await expect(type.create(wanted, false, context)).rejects.toThrow(UserError);
});

test("reservations of frameworks, of flags and of other roles are ignored", async () => {
    reserve("cpus", 0.5, { type: "DYNAMIC", role: "services", principal: "marathon" });
    reserve("cpus", 0.1, {
        type: "DYNAMIC",
        role: "services",
        principal: "operator",
        labels: { labels: [{ key: "framework" }] },
    });
    reserve("mem", 100, { type: "STATIC", role: "services" });
    reserve("mem", 100, { type: "DYNAMIC", role: "batch", principal: "operator" });
    expect(await type.read("w1/services", inputs(), {}, context)).toBeUndefined();
});

test("a drained agent is registered: its reservation can change and be released", async () => {
    await type.create(inputs(), false, context);
    await master.connect().drainAgent("S1", 1);
    expect((await type.read("w1/services", inputs(), {}, context))?.inputs).toEqual(inputs());
    giveConsents("lab:volumes:services@w1");
    await type.delete("w1/services", inputs(), {}, context);
    expect(free()).toEqual({ cpus: 2, mem: 1024, disk: 1000 });
    expect(messages).toEqual([]);
});

describe("an agent that is away", () => {
    test("keeps its recorded reservation", async () => {
        await type.create(inputs(), false, context);
        master.agents["w1"] = undefined;
        const read = await type.read("w1/services", inputs(), {}, context);
        expect(read?.inputs).toEqual(inputs());
        expect(messages.at(-1)).toMatch(/w1 is not registered: its reservation is kept/);
        await expect(type.read("w1/services", {}, {}, context)).rejects.toThrow(/agent w1 is not registered/);
        await type.delete("w1/services", inputs(), {}, context);
        expect(messages.at(-1)).toMatch(/if it comes back, it still has/);
    });
});

test.each([
    [{ role: "*" }, "role"],
    [{ role: "a b" }, "role"],
    [{ hostname: "" }, "hostname"],
    [{ resources: {}, volumes: {} }, "resources"],
    [{ resources: { ports: 1, disk: 300 } }, "resources.ports"],
    [{ resources: { cpus: 0, disk: 300 } }, "resources.cpus"],
    [{ resources: { cpus: 1 } }, "resources.disk"],
    [{ volumes: { "a/b": { sizeMiB: 1, containerPath: "a" } } }, "volumes.a/b"],
    [{ volumes: { a: { sizeMiB: 0, containerPath: "a" } } }, "volumes.a"],
    [{ volumes: { a: { sizeMiB: 1, containerPath: "../a" } } }, "volumes.a"],
    [{ volumes: { a: { sizeMiB: 1, containerPath: "/a" } } }, "volumes.a"],
])("%j is refused", (more, property) => {
    const failures = type.check(inputs(more), undefined, context) as CheckFailure[];
    expect(failures.map((failure) => failure.property)).toEqual([property]);
});

test("an invalid id is refused with the expected form", async () => {
    await expect(type.read("w1", {}, {}, context)).rejects.toThrow(/HOSTNAME\/ROLE/);
});

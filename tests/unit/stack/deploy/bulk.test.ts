import { parseExport, type RecordedResource } from "../../../../clients/pulumiState";
import { UNKNOWN } from "../../../../common/json";
import { INTENDED } from "../../../../provider/intended";
import { isLargeSite, LARGE_STACK_APPS, markResources, planWrites } from "../../../../stack/deploy/bulk";
import type { Step } from "../../../../stack/preview/steps";
import { serviceInputs } from "../../../support/serviceInputs";

const record = (tier: string, host: string, kind = "mesosAgent"): RecordedResource => ({
    urn: `urn:pulumi:s::p::mesos:index:HostConfig::${tier}-${host}`,
    type: "mesos:index:HostConfig",
    id: `${tier}/${host}`,
    custom: true,
    inputs: serviceInputs({ host, service: { kind }, files: { "/flags": {} }, units: {} }),
});

const update = (after: RecordedResource, more?: Partial<Step>): Step => ({
    change: "update",
    urn: after.urn,
    type: after.type,
    name: after.urn,
    after,
    paths: ['files["/flags"].content'],
    replacing: [],
    messages: [],
    facts: [],
    ...more,
});

const pool = Array.from({ length: 99 }, (_, index) => record("big", `w${index}`));
const [other, master] = [record("small", "x"), record("masters", "m1", "mesosMaster")];
const resources = [...pool, other, master];
const steps = pool.map((host) => update(host));
const plan = (all: Step[]) => planWrites({ steps: all, isRefreshed: false }, { resources });

test("a host counts once towards a large site", () => {
    expect(isLargeSite({ resources })).toBe(true);
    expect(isLargeSite({ resources: [...pool, record("exporters", "m1", "nodeExporter")] })).toBe(true);
    expect(isLargeSite({ resources: [...pool, { ...other, type: "other:index:Thing" }] })).toBe(false);
    expect(isLargeSite({ resources: [...pool, master, record("exporters", "w1", "nodeExporter")] })).toBe(false);
});

test("many updates run in bulk, and a few do not", () => {
    expect(plan(steps)).toMatchObject({ kind: "bulk", run: { tiers: ["big"] } });
    expect(plan(steps.slice(0, 10)).kind).toBe("bulk");
    expect(plan(steps.slice(0, 9))).toEqual({ kind: "eachStep", obstacles: [] });
});

test.each([
    ["a creation", update(record("big", "new"), { change: "create" })],
    ["a replacement", update(other, { change: "replace" })],
    ["a deletion", update(other, { change: "delete", after: undefined })],
    ["a master", update(master)],
    ["an attribute", update(other, { paths: ["service.attributes.rack"] })],
    ["an additional file", update({ ...other, inputs: { ...other.inputs, files: { "/flags": {}, "/new": {} } } })],
    ["an additional unit", update({ ...other, inputs: { ...other.inputs, units: { "new.service": {} } } })],
    ["a file and a setting", update(other, { paths: ["files", "service.files"] })],
    ["an update without inputs", update(master, { after: undefined })],
])("%s has every step written", (_, step) => {
    expect(plan([...steps, step])).toEqual({ kind: "eachStep", obstacles: [step] });
});

test("what exists only in the state is no obstacle, and the targets leave out other plugins' resources", () => {
    const ofType = (type: string, custom: boolean) => ({ urn: type, type, custom });
    const inState = [ofType("pulumi:providers:mesos", true), ofType("my:Site", false), ofType("mesos:index:X", false)];
    const all = [...resources, ...inState, { ...other, ...ofType("command:local:Command", true) }];
    const changes = [...steps, update(master, { change: "same" }), ...inState.map((resource) => update(resource))];
    expect(planWrites({ steps: changes, isRefreshed: true }, { resources: all })).toMatchObject({
        run: { isRefreshed: true, mark: expect.stringMatching(/\d{4}-.*Z/) as string },
        targets: ["mesos:index:*", "pulumi:providers:mesos", "my:Site"].map((type) => `--target=**${type}::**`),
    });
});

test("the record of an interrupted creation is not overwritten", () => {
    const state = { resources, pending: [{ type: "creating", resource: other }] } as const;
    expect(planWrites({ steps, isRefreshed: false }, state).kind).toBe("eachStep");
});

test("only the run's tiers are marked, and an earlier mark stays", () => {
    const earlier = { ...record("big", "a"), refreshBeforeUpdate: true, outputs: { __unfinished: "earlier" } };
    const text = JSON.stringify({
        deployment: { resources: [earlier, { ...record("big", "b"), outputs: { system: "Debian" } }, other] },
    });
    const marked = parseExport(markResources(text, { tiers: ["big"], mark: "now", isRefreshed: false }));
    expect(marked.map(({ outputs }) => outputs?.["__unfinished"])).toEqual(["earlier", "now", undefined]);
    expect(marked[1]).toMatchObject({ refreshBeforeUpdate: true, outputs: { system: "Debian" } });
});

describe("apps", () => {
    const app = (id: string, more = {}): RecordedResource => ({
        urn: `urn:pulumi:s::p::mesos:index:MarathonApp::${id}`,
        type: "mesos:index:MarathonApp",
        id: `/${id}`,
        custom: true,
        inputs: { server: { urls: ["http://marathon"] }, definition: { id: `/${id}`, cmd: "serve", ...more } },
    });
    const isNew = { kind: "workEffect", restartedTasks: 0, text: "", message: "", isNew: true } as const;
    const create = (after: RecordedResource): Step => update(after, { change: "create", facts: [isNew] });
    const old = app("old");
    const creations = Array.from({ length: LARGE_STACK_APPS }, (_, index) => create(app(`a${index}`)));
    const planApps = (all: Step[], known = [old]) =>
        planWrites({ steps: all, isRefreshed: false }, { resources: known });

    test("are recorded before they are created, and one that is deleted is marked", () => {
        const found = planApps([...creations, update(old, { change: "delete", after: undefined })]);
        if (found.kind !== "bulk") throw new Error(found.kind);
        const text = JSON.stringify({ deployment: { resources: [old, app("untouched")] } });
        const marks = parseExport(markResources(text, found.run, found.intended)).map(
            ({ outputs }) => outputs?.[INTENDED],
        );
        expect(marks).toEqual(["change", undefined, ...creations.map(() => "create")]);
    });

    test("of a small stack have every step written", () => {
        expect(planApps(creations.slice(2))).toEqual({ kind: "eachStep", obstacles: [] });
    });

    test("follow the first one of a stack, whose record has the password", () => {
        expect(planApps(creations, [])).toEqual({ kind: "prelude", targets: [`--target=${app("a0").urn}`] });
    });

    test.each([
        ["that is taken over", update(app("theirs"), { change: "create" })],
        ["with a volume", create(app("db", { container: { volumes: [{ persistent: { size: 1 } }] } }))],
        ["with an unknown value", create(app("late", { cmd: UNKNOWN }))],
        ["that has vanished", create(old)],
        ["that is replaced", update(old, { change: "replace" })],
    ])("have every step written beside one %s", (_, step) => {
        expect(planApps([...creations, step])).toEqual({ kind: "eachStep", obstacles: [step] });
    });
});

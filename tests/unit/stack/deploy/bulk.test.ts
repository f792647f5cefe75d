import { parseExport, type RecordedResource } from "../../../../clients/pulumiState";
import { isLargeSite, markHosts, planWrites } from "../../../../stack/deploy/bulk";
import type { Step } from "../../../../stack/preview/steps";

const record = (tier: string, host: string, kind = "mesosAgent"): RecordedResource => ({
    urn: `urn:pulumi:s::p::mesos:index:HostConfig::${tier}-${host}`,
    type: "mesos:index:HostConfig",
    id: `${tier}/${host}`,
    custom: true,
    inputs: { host, service: { kind }, files: { "/flags": {} }, units: {} },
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
    expect(isLargeSite({ resources: [...pool, master, record("exporters", "w1", "nodeExporter")] })).toBe(false);
});

test("many updates run in bulk, and a few do not", () => {
    expect(plan(steps)).toMatchObject({ kind: "bulk", run: { tiers: ["big"] } });
    expect(plan(steps.slice(0, 9))).toEqual({ kind: "eachStep", obstacles: [] });
});

test.each([
    ["a creation", update(record("big", "new"), { change: "create" })],
    ["a replacement", update(other, { change: "replace" })],
    ["a deletion", update(other, { change: "delete", after: undefined })],
    ["a master", update(master)],
    ["an attribute", update(other, { paths: ["service.attributes.rack"] })],
    ["an additional file", update({ ...other, inputs: { files: { "/new": {} } } })],
])("%s has every step written", (_, step) => {
    expect(plan([...steps, step])).toEqual({ kind: "eachStep", obstacles: [step] });
});

test("the record of an interrupted creation is not overwritten", () => {
    const state = { resources, pending: [{ type: "creating", resource: other }] } as const;
    expect(planWrites({ steps, isRefreshed: false }, state).kind).toBe("eachStep");
});

test("only the run's tiers are marked, and an earlier mark stays", () => {
    const earlier = { ...record("big", "a"), refreshBeforeUpdate: true, outputs: { __unfinished: "earlier" } };
    const text = JSON.stringify({ deployment: { resources: [earlier, record("big", "b"), other] } });
    const marked = parseExport(markHosts(text, { tiers: ["big"], mark: "now", isRefreshed: false }));
    expect(marked.map(({ outputs }) => outputs?.["__unfinished"])).toEqual(["earlier", "now", undefined]);
});

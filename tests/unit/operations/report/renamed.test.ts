import { createReport } from "../../../../operations/report/report";
import { readPreview } from "../../../../stack/preview/steps";

const server = { urls: ["http://one.invalid", "http://two.invalid"] };
const app = { server, definition: { id: "/web", cmd: "serve", instances: 2 } };

function report(kind: string, id: string, before: object, after: object, op = "create") {
    const type = `mesos:index:${kind}`;
    const describe = (name: string, inputs: object) => ({
        type,
        urn: `urn:pulumi:s::p::${type}::${name}`,
        id,
        custom: true,
        inputs: { ...inputs },
    });
    const [old, next] = [describe("old", before), describe("new", after)];
    const steps = [
        { ...next, op, new: next, old: op === "same" ? next : undefined },
        { ...old, op: "delete", old },
    ];
    const { work, dangers } = createReport(readPreview(steps.map((metadata) => ({ resOutputsEvent: { metadata } }))));
    return { lines: work.map(({ verdict }) => verdict), dangers: dangers.length };
}

test.each([
    ["MarathonApp", "/web", app],
    ["MesosQuota", "batch", { masters: [{ address: "m.invalid", port: 5050 }], role: "batch", limits: { cpus: 1 } }],
])("a renamed %s is one line, and no danger", (kind, id, inputs) => {
    expect(report(kind, id, inputs, inputs)).toEqual({ lines: ["is renamed: nothing restarts"], dangers: 0 });
});

test("one server in common is enough", () => {
    const moved = { ...app, server: { urls: ["http://two.invalid"] } };
    expect(report("MarathonApp", "/web", app, moved)).toEqual({ lines: ["changes"], dangers: 0 });
});

test("the deletion that an interrupted run has left is none", () => {
    expect(report("MarathonApp", "/web", app, app, "same")).toEqual({ lines: [], dangers: 0 });
});

test("the same id on another server is another app", () => {
    const { lines, dangers } = report("MarathonApp", "/web", app, { ...app, server: { urls: ["http://new.invalid"] } });
    expect(lines).toEqual(["is new", "is deleted: ends 2 tasks"]);
    expect(dangers).toBeGreaterThan(0);
});

/** What a report counts and flags comes from facts, whatever the messages say. */
import { createReport, type ChangeReport } from "../../../../operations/report/report";
import { renderMarkdown } from "../../../../operations/report/reportPage";
import { encodeFact, type Fact } from "../../../../provider/facts";
import type { EngineEvent, ResourceState } from "../../../../stack/preview/events";
import { readPreview } from "../../../../stack/preview/steps";

type State = Omit<ResourceState, "type" | "urn">;

/** @returns the events of one step, with a warning and its fact */
function stepEvents(op: string, kind: string, name: string, state: State, message = "", fact?: Fact): EngineEvent[] {
    const type = `mesos:index:${kind}`;
    const urn = `urn:pulumi:s::p::${type}::${name}`;
    const resource = { type, urn, ...state };
    const metadata = { op, urn, type, old: resource, new: resource };
    const log = (severity: string, text: string): EngineEvent => ({
        diagnosticEvent: { urn, severity, message: `<{%reset%}>${text}<{%reset%}>\n` },
    });
    return [
        { resourcePreEvent: { metadata } },
        ...(message === "" ? [] : [log("warning", message)]),
        ...(fact === undefined ? [] : [log("debug", encodeFact(fact, message))]),
        { resOutputsEvent: { metadata } },
    ];
}

const reportOf = (...steps: readonly EngineEvent[][]): ChangeReport => createReport(readPreview(steps.flat()));

const app: State = { inputs: { definition: { id: "/web", instances: 4 } } };
const member = (host: string): State => ({
    inputs: {
        host,
        rollout: { tier: "zookeeper", maxUnavailable: 1, healthTimeoutSec: 60 },
        service: { kind: "zookeeper" },
    },
});

/** A member whose machine is replaced takes part in the rollout without any changed file. */
const moveMember = (host: string, message: string, fact?: Fact): EngineEvent[] =>
    stepEvents("replace", "HostConfig", `zookeeper-${host}`, member(host), message, fact);

/** The message and the fact of a step. */
const told = (fact: Fact): [string, Fact] => ["reworded", fact];

describe("whatever the messages say", () => {
    test.each([
        ["restarts 4 tasks and scales 4 → 2: cmd", 4],
        ["restarts nothing: executorResources", 0],
        ["scales 4 → 2", 0],
    ])("an app that %s", (text, restartedTasks) => {
        const effect = told({ kind: "workEffect", restartedTasks, text });
        expect(reportOf(stepEvents("update", "MarathonApp", "web", app, ...effect))).toMatchObject({
            work: [{ id: "/web", verdict: text, tasks: restartedTasks }],
            dangers: restartedTasks === 0 ? [] : [{ kind: "tasks", text: `app /web ${text}` }],
        });
    });

    test("the order of a quorum", () => {
        const { rollout } = reportOf(
            moveMember("m1", ...told({ kind: "turn", turn: 1, turns: 3, role: "leader" })),
            moveMember("m2", ...told({ kind: "turn", turn: 2, turns: 3, role: "follower" })),
            moveMember("m3", ...told({ kind: "turn", turn: 1, turns: 3, role: "down" })),
        );
        expect(rollout).toMatchObject([{ waves: [["m3"], ["m2"], ["m1"]], orderKnown: true }]);
    });

    test("an unknown leader", () => {
        const unknown = told({ kind: "leaderUnknown" });
        const { rollout, unseen } = reportOf(moveMember("m1", ...unknown));
        expect(rollout).toMatchObject([{ orderKnown: false }]);
        expect(unseen).toContain("the leader of zookeeper-m1 is unknown: no member answered as the leader");
    });

    test("a resource that could not be read has no drift", () => {
        const [message, fact] = told({
            kind: "unreadable",
        });
        const report = reportOf(stepEvents("refresh", "HostConfig", "zookeeper-m1", member("m1"), message, fact));
        expect(report).toMatchObject({ drift: [], unseen: [`zookeeper-m1: ${message.split("\n")[0] ?? ""}`] });
        expect(renderMarkdown(report)).toContain("0 unchanged; not fully checked for drift.");
    });

    test("a missed run is a warning of the whole report", () => {
        const [message, fact] = told({ kind: "missedRun" });
        const report = reportOf(
            stepEvents("update", "MetronomeJob", "a", {}, message, fact),
            stepEvents("update", "MetronomeJob", "c", {}, "about this job alone"),
        );
        expect(report.warnings).toEqual([message]);
    });

    test.each([
        [false, "would be lost"],
        [true, "are given up with `confirm`"],
    ])("the loss of volumes, confirmed: %s", (isConfirmed, verdict) => {
        const losses = [{ cause: "/db is deleted", volumes: ["a on w1", "b on w2"] }];
        const loss = told({ kind: "volumeLoss", isConfirmed, losses });
        expect(reportOf(stepEvents("same", "HostConfig", "x", member("m1"), ...loss)).dangers).toEqual([
            { kind: "data", text: `persistent volumes ${verdict}, because /db is deleted: a on w1; b on w2` },
        ]);
    });
});

test("a message without a fact means nothing", () => {
    const report = reportOf(stepEvents("update", "MarathonApp", "web", app, "/web: restarts 4 tasks: cmd"));
    expect(report.work).toMatchObject([{ verdict: "changes", tasks: 0 }]);
});

test("the tasks of a definition that is secret as a whole are counted", () => {
    const secret = { inputs: { definition: "[secret]" } };
    const fact = { kind: "workEffect", restartedTasks: 3, text: "restarts 3 tasks: cmd" } as const;
    expect(reportOf(stepEvents("update", "MarathonApp", "web", secret, "reworded", fact)).work[0]?.tasks).toBe(3);
});

test("the reason for an unfinished change is the recorded one, or else the engine's", () => {
    const initErrors = ["reworded: late\n  details"];
    const { dangers } = reportOf(
        stepEvents("update", "MesosQuota", "a", { initErrors, outputs: { __unfinished: "late" } }),
        stepEvents("update", "MesosQuota", "b", { initErrors }),
    );
    expect(dangers.map(({ text }) => text.split(": ").slice(1).join(": "))).toEqual(["a (late)", "b (reworded: late)"]);
});

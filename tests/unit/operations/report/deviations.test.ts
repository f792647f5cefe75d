/** Differences between a reviewed preview and a new one. */
import type { JsonObject } from "../../../../common/json";
import { findDeviations } from "../../../../operations/report/deviations";
import type { Preview, Step } from "../../../../stack/preview/steps";

const step = (inputs: object, change: Step["change"] = "update"): Step => {
    const [type, urn] = ["mesos:index:HostConfig", "urn:pulumi:s::p::mesos:index:HostConfig::agent-w1"];
    const state = { type, urn, inputs: inputs as JsonObject };
    return {
        ...{ change, urn, type, name: "agent-w1", paths: [], replacing: [], messages: [], facts: [] },
        after: state,
    };
};
const preview = (...steps: Step[]): Preview => ({
    ...{
        stack: "s",
        site: {},
        refreshed: undefined,
        errors: [],
        warnings: [],
        facts: [],
        violations: [],
        failed: false,
    },
    outputs: { before: undefined, after: undefined },
    steps,
});

const at = (home: string, more: object = {}): object => ({
    connection: {
        address: "10.0.0.1",
        privateKeyFile: `${home}/.ssh/site`,
        proxyJump: { knownHostsFile: `${home}/.ssh/known` },
    },
    ...more,
});

test("the home folder of a pipeline makes no difference, but another address of the host does", () => {
    const reviewed = preview(step(at("/home/runner")));
    expect(findDeviations(reviewed, preview(step(at("/root"))))).toEqual([]);
    const elsewhere = preview(step({ connection: { ...at("/root"), address: "10.0.0.2" } }));
    const [deviation] = findDeviations(preview(step({ connection: { address: "10.0.0.1" } })), elsewhere);
    expect(deviation?.lines).toContain("planned: connection.address: +10.0.0.2");
});

test("a file is named by its path, and other properties by their names", () => {
    const file = (content: string): object => ({ files: { "/etc/x.cfg": { content, mode: "0644" } } });
    const deviations = findDeviations(preview(step(file("a\n"))), preview(step({ ...file("b\n"), confirmed: true })));
    expect(deviations).toEqual([
        {
            names: ["agent-w1"],
            lines: ["planned: confirmed: +true", "planned: /etc/x.cfg: -a", "planned: /etc/x.cfg: +b"],
        },
    ]);
});

test("what another run has changed since the review is a deviation", () => {
    const linesOf = (reviewed: Step, current: Step): unknown =>
        findDeviations(preview(reviewed), preview(current)).flatMap(({ lines }) => lines);
    expect(linesOf(step({}, "same"), step({}, "create"))).toEqual(["unchanged when reviewed, now created"]);
    const from = (port: number): Step => ({ ...step({ port: 3 }), before: step({ port }).after });
    expect(linesOf(from(1), from(2))).toEqual(["present: port: -1", "present: port: +2"]);
});

test("a preview that is refused now is a deviation", () => {
    expect(findDeviations(preview(), { ...preview(), failed: true })).toEqual([
        { names: ["s"], lines: ["the preview is refused now"] },
    ]);
});

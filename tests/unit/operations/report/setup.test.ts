import { ownVariable, stepVariables } from "../../../../clients/setup/step";
import { describeSetup, groupSetup } from "../../../../operations/report/setupChanges";
import type { Change, Step } from "../../../../stack/preview/steps";

interface Inputs {
    readonly script?: string;
    readonly environment?: Record<string, string>;
    readonly undo?: boolean;
}

function state({ script = "mount a\n", environment = {}, undo = false }: Inputs): Step["before"] {
    const inputs = { stdin: script, environment, ...(undo && { delete: "exec node setup.js undo" }) };
    return { type: "command:local:Command", urn: "", inputs };
}

const step = (name: string, change: Change, before?: Inputs, after?: Inputs, paths: string[] = []): Step => ({
    ...{
        change,
        name,
        paths,
        replacing: [],
        messages: [],
        facts: [],
        type: "command:local:Command",
        urn: `urn:pulumi:s::p::pulumi-mesos:shared:HostSetup$command:local:Command::${name}`,
    },
    ...(before && { before: state(before) }),
    ...(after && { after: state(after) }),
});

const describeAll = (steps: readonly Step[]) =>
    groupSetup(steps).map((group) => [describeSetup(group), ...group.lines]);

test("hosts with the same change share an entry, with the changed lines", () => {
    const changed = ["bm4", "bm5", "bm6"].map((host) =>
        step(`${host}/cvmfs`, "update", {}, { script: "mount a\nmount b\n" }),
    );
    expect(
        describeAll([...changed, step("bm7/cvmfs", "create", undefined, {}), step("bm8/cvmfs", "same", {}, {})]),
    ).toEqual([
        ["will run setup step cvmfs on 3 hosts: bm[4-6]", "+mount b"],
        ["will run setup step cvmfs on 1 host: bm7"],
    ]);
});

test("variables are shown by their names in the stack file; a secret is never shown", () => {
    const before = { [ownVariable("PROXY")]: "a", [ownVariable("TOKEN")]: "[secret]", [stepVariables.version]: "1" };
    const after = { ...before, [ownVariable("PROXY")]: "b", [stepVariables.version]: "2" };
    expect(
        describeAll([step("bm4/cvmfs", "update", { environment: before }, { environment: after }, ["environment"])]),
    ).toEqual([["will run setup step cvmfs on 1 host: bm4", "-PROXY=a", "+PROXY=b", "-version=1", "+version=2"]]);
    const path = `environment.${ownVariable("TOKEN")}`;
    for (const paths of [["environment"], [path]])
        expect(
            describeAll([step("bm4/cvmfs", "update", { environment: before }, { environment: before }, paths)]),
        ).toEqual([["will run setup step cvmfs on 1 host: bm4", "+(another secret)"]]);
});

test("another connection runs nothing", () => {
    const environment = (address: string) => ({ environment: { [stepVariables.connection]: address } });
    expect(describeAll([step("bm4/cvmfs", "update", environment("a"), environment("b"), ["environment"])])).toEqual([
        ["setup step cvmfs has changed settings, but does not run again on 1 host: bm4"],
    ]);
});

test("a removed step is undone, or forgotten if it has no undo script", () => {
    expect(describeAll([step("bm4/a", "delete", { undo: true }), step("bm4/b", "delete", {})])).toEqual([
        ["will undo setup step a on 1 host: bm4"],
        ["setup step b is removed without being undone on 1 host: bm4"],
    ]);
});

/** The site's own scripts: which run on hosts, and what is different in them. */
import { secretText } from "../../clients/pulumiState";
import { decidesRun, ownVariableName, stepVariables } from "../../clients/setup/step";
import { groupBy } from "../../common/groupBy";
import { UNKNOWN } from "../../common/json";
import { formatCount, formatNames, sortNames } from "../../common/wording";
import type { Step } from "../../stack/preview/steps";
import { changedLines } from "./lineDiff";

export interface SetupChange {
    readonly step: string;
    readonly hosts: readonly string[];
    /** `run`: the script runs. `undo`: its undo script runs. `forget`: nothing runs, because it has none. `keep`: only other settings change. */
    readonly action: "run" | "undo" | "forget" | "keep";
    /** Removed lines with `-` and added lines with `+`; empty for a script that has not run there yet. */
    readonly lines: readonly string[];
}

/** A program may have commands of its own. */
export const isSetupStep = ({ urn }: Pick<Step, "urn">): boolean => urn.includes(":HostSetup$command:local:Command::");

type Texts = Readonly<Record<string, string>>;

/** Empty if all of it is secret or unknown. */
function variablesOf(state: Step["before"]): Texts {
    const environment = state?.inputs?.["environment"];
    return typeof environment === "object" && environment !== null ? (environment as Texts) : {};
}

function scriptOf(state: Step["before"]): string {
    const script = state?.inputs?.["stdin"];
    return typeof script === "string" ? script : "";
}

/** The name as in the stack file. */
function titleOf(variable: string): string {
    if (variable === stepVariables.version) return "version";
    return ownVariableName(variable) ?? "machine";
}

function variableLines(before: Texts, after: Texts): string[] {
    const names = [...new Set([...Object.keys(before), ...Object.keys(after)])].filter(decidesRun).sort();
    return names.flatMap((name) => {
        const [old, next] = [before[name], after[name]];
        if (old === next) return [];
        // Ids of machines say nothing, and would keep hosts apart.
        if (name === stepVariables.machine) return ["+(a new machine)"];
        const shown = next === UNKNOWN ? "(known after up)" : next;
        return [
            ...(old === undefined ? [] : [`-${titleOf(name)}=${old}`]),
            ...(shown === undefined ? [] : [`+${titleOf(name)}=${shown}`]),
        ];
    });
}

/** The engine masks the old and the new secret alike. Only its list of changed paths shows that there is another one. */
function hasOtherSecret({ before, after, paths }: Step): boolean {
    const [old, next] = [variablesOf(before), variablesOf(after)];
    const secrets = Object.keys(next).filter((name) => next[name] === secretText && old[name] === secretText);
    if (paths.some((path) => secrets.some((name) => path.includes(name)))) return true;
    // Some plugins name only the whole environment.
    const isSame = JSON.stringify(old) === JSON.stringify(next);
    return isSame && secrets.length > 0 && paths.includes("environment");
}

function describeStep(step: Step): Pick<SetupChange, "action" | "lines"> {
    const { change, before, after } = step;
    if (change === "create") return { action: "run", lines: [] };
    if (change === "delete") return { action: before?.inputs?.["delete"] === undefined ? "forget" : "undo", lines: [] };
    const lines = [
        ...changedLines(scriptOf(before), scriptOf(after)),
        ...variableLines(variablesOf(before), variablesOf(after)),
        ...(hasOtherSecret(step) ? ["+(another secret)"] : []),
    ];
    return { action: change === "replace" || lines.length > 0 ? "run" : "keep", lines };
}

/** @returns an entry for each step with the same changes, in the order of the steps */
export function groupSetup(steps: readonly Step[]): SetupChange[] {
    const changes = steps
        .filter((step) => isSetupStep(step) && step.change !== "same")
        .map((step) => {
            const [host = "", ...name] = step.name.split("/");
            return { host, step: name.join("/"), ...describeStep(step) };
        });
    return Array.from(
        groupBy(changes, ({ step, action, lines }) => JSON.stringify([step, action, lines])).values(),
        (group) => {
            const [{ step, action, lines }] = group;
            return { step, hosts: sortNames(group.map(({ host }) => host)), action, lines };
        },
    );
}

/** As in "will run setup step cvmfs on 3 hosts: bm[4-6]". */
export function describeSetup({ step, hosts, action }: SetupChange): string {
    const place = `${formatCount(hosts.length, "host")}: ${formatNames(hosts)}`;
    switch (action) {
        case "run":
            return `will run setup step ${step} on ${place}`;
        case "undo":
            return `will undo setup step ${step} on ${place}`;
        case "forget":
            return `setup step ${step} is removed without being undone on ${place}`;
        case "keep":
            return `setup step ${step} has changed settings, but does not run again on ${place}`;
    }
}

/**
 * Updates many hosts with two writes of the state, where the engine would make two for each host.
 *
 * The first write marks the hosts as unfinished, and the engine's only one, at its end, replaces the marks with the results. After a
 * kill they remain, so any later run reads these hosts before it compares. The plugin refuses every step that has no mark.
 */
import type { ExportedState, RecordedResource } from "../../clients/pulumiState";
import { asObject, asString } from "../../common/json";
import type { BulkRun } from "../../common/runContext";
import { addReason } from "../../provider/unfinishedReason";
import type { Step } from "../preview/steps";
import { editResources } from "../stateEdit";

/** With fewer, the writes cost too little to start the engine for a separate preview. */
export const LARGE_SITE_HOSTS = 100;
/** The marks cost about as much as the writes for that many hosts. */
const MANY_UPDATES = 10;
const NUMEROUS_KINDS = ["mesosAgent", "nodeExporter"];
/** The inputs that a refresh reads from the host. An agent's attributes and resources are not among them. */
const OBSERVED_PATH = /^(files|units|directories|packages|users|holdDrift|isDockerDown|service\.drained)\b/;

/** What a preview has found. */
export interface Changes {
    /** It may lack unchanged resources. */
    readonly steps: readonly Step[];
    readonly isRefreshed: boolean;
}

export type WritePlan =
    | {
          readonly kind: "eachStep";
          /** The steps that keep many hosts from being updated in bulk. */
          readonly obstacles: readonly Step[];
      }
    | {
          readonly kind: "bulk";
          readonly run: BulkRun;
          /** Options of `up` that leave out the resources of other plugins, which would refuse nothing. */
          readonly targets: readonly string[];
      };

const isNumerous = ({ type, inputs = {} }: RecordedResource): boolean =>
    type === "mesos:index:HostConfig" && NUMEROUS_KINDS.includes(asString(asObject(inputs["service"])["kind"]));

/** The plugin's id is `TIER/HOST`. */
const tierOf = ({ id = "" }: RecordedResource): string => id.slice(0, id.lastIndexOf("/"));

const existsOnlyInState = ({ custom, type }: Pick<RecordedResource, "custom" | "type">): boolean =>
    custom !== true || type.startsWith("pulumi:providers:");

export const isLargeSite = ({ resources }: ExportedState): boolean =>
    new Set(resources.filter(isNumerous).map(({ inputs }) => inputs?.["host"])).size >= LARGE_SITE_HOSTS;

/** Whether a refresh would find all that the step does. It looks only at the files and units that the state names. */
function isObservable({ paths, after }: Step, { inputs = {} }: RecordedResource): boolean {
    const addsNothing = (input: string): boolean =>
        Object.keys(asObject(after?.inputs?.[input])).every((name) => name in asObject(inputs[input]));
    return paths.every((path) => OBSERVED_PATH.test(path)) && ["files", "units"].every(addsNothing);
}

/** @returns the exported state, to be imported before the run */
export function markHosts(text: string, { tiers, mark }: BulkRun): string {
    return editResources(text, (resources) =>
        resources.map((resource) =>
            // One that is unfinished or pending already must really be read by this run.
            isNumerous(resource) && tiers.includes(tierOf(resource)) && resource.refreshBeforeUpdate !== true
                ? {
                      ...resource,
                      refreshBeforeUpdate: true,
                      outputs: addReason(resource.outputs ?? {}, new Error(mark)),
                  }
                : resource,
        ),
    );
}

export function planWrites({ steps, isRefreshed }: Changes, { resources, pending = [] }: ExportedState): WritePlan {
    const hosts = new Map(resources.filter(isNumerous).map((resource) => [resource.urn, resource]));
    const updated: RecordedResource[] = [];
    const obstacles: Step[] = [];
    for (const step of steps.filter(({ change }) => change !== "same")) {
        const host = hosts.get(step.urn);
        if (step.change !== "update") obstacles.push(step);
        else if (host !== undefined && isObservable(step, host)) updated.push(host);
        else if (step.after === undefined || !existsOnlyInState(step.after)) obstacles.push(step);
    }
    // An import would drop the pending operations.
    if (updated.length < MANY_UPDATES || pending.length > 0) return { kind: "eachStep", obstacles: [] };
    if (obstacles.length > 0) return { kind: "eachStep", obstacles };
    const mark = `the run of ${new Date().toISOString()} was killed`;
    const run = { mark, isRefreshed, tiers: [...new Set(updated.map(tierOf))] };
    const types = resources.filter(existsOnlyInState).map(({ type }) => type);
    const patterns = new Set(["mesos:index:*", ...types.filter((type) => !type.startsWith("mesos:index:"))]);
    const targets = Array.from(patterns, (type) => `--target=**${type}::**`);
    return { kind: "bulk", run, targets };
}

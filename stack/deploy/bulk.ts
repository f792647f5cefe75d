/**
 * Changes many hosts or apps with two writes of the state, where the engine would make two for each.
 *
 * The first write marks them as unfinished, and records the apps that are going to be created. The engine's only write, at its end,
 * replaces the marks with the results. After a kill they remain, so any later run reads these resources before it compares. The plugin
 * refuses every step that has no mark.
 */
import type { ExportedState, RecordedResource } from "../../clients/pulumiState";
import type { BulkRun } from "../../common/runContext";
import { digestUrn } from "../../provider/bulkRun";
import { INTENDED, isIntended } from "../../provider/intended";
import { addReason } from "../../provider/unfinishedReason";
import { isNumerous, SERVICES } from "../../site/deployed/resources";
import type { StackCommands } from "../engine/stackCommands";
import type { Step } from "../preview/steps";
import { editResources } from "../stateEdit";
import { canMark, findDonors, isApp, isGroup, recordIntention } from "./bulkWork";
import { listWorkFiles } from "./workFiles";

/** With fewer, the writes cost too little to start the engine for a separate preview. */
export const LARGE_SITE_HOSTS = 100;
/** With fewer, the additional runs of the engine cost more than the writes. */
export const LARGE_STACK_APPS = 150;
/** Their digests must fit into a variable of the environment, at most 128 KiB on Linux. */
const MAX_MARKED_WORK = 8000;
/** The marks cost about as much as the writes for that many steps. */
const MANY_UPDATES = 10;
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
          /** The steps that keep many others from being made in bulk. */
          readonly obstacles: readonly Step[];
      }
    | {
          /** An ordinary run must first create these, with the first app of a stack. */
          readonly kind: "prelude";
          readonly targets: readonly string[];
      }
    | {
          readonly kind: "bulk";
          readonly run: BulkRun;
          /** The apps that are going to be created. */
          readonly intended: readonly RecordedResource[];
          /** Options of `up` that leave out the resources of other plugins, which would refuse nothing. */
          readonly targets: readonly string[];
      };

/** The plugin's id is `TIER/HOST`. */
const tierOf = ({ id = "" }: RecordedResource): string => id.slice(0, id.lastIndexOf("/"));

const existsOnlyInState = ({ custom, type }: Pick<RecordedResource, "custom" | "type">): boolean =>
    custom !== true || type.startsWith("pulumi:providers:");

export const isLargeSite = ({ resources }: ExportedState): boolean =>
    resources.filter(isApp).length >= LARGE_STACK_APPS ||
    new Set(resources.filter(isNumerous).map(({ inputs }) => inputs?.["host"])).size >= LARGE_SITE_HOSTS;

/** Only a preview can tell how many apps there are, but a stack with so many files is worth one. */
export const declaresManyApps = (stack: StackCommands): boolean =>
    listWorkFiles(stack, "apps").length >= LARGE_STACK_APPS;

/** Whether a refresh would find all that the step does. It looks only at the files and units that the state names. */
function isObservable({ paths, after }: Step, recorded: RecordedResource): boolean {
    const [next, known] = [SERVICES.read(after), SERVICES.read(recorded)];
    if (next === undefined || known === undefined) return false;
    const addsNothing = (input: "files" | "units"): boolean =>
        Object.keys(next[input] ?? {}).every((name) => name in (known[input] ?? {}));
    return paths.every((path) => OBSERVED_PATH.test(path)) && addsNothing("files") && addsNothing("units");
}

/** @returns the exported state, to be imported before the run */
export function markResources(
    text: string,
    { tiers, work, mark }: BulkRun,
    intended: readonly RecordedResource[] = [],
): string {
    const [digests, created] = [new Set(work), new Set(intended.map(({ urn }) => urn))];
    const addMark = (resource: RecordedResource, more = {}): RecordedResource => ({
        ...resource,
        refreshBeforeUpdate: true,
        outputs: addReason({ ...more, ...resource.outputs }, new Error(mark)),
    });
    const markExisting = (resource: RecordedResource): RecordedResource => {
        // One that is unfinished or pending already must really be read by this run.
        if (resource.refreshBeforeUpdate === true) return resource;
        if (isNumerous(resource)) return tiers.includes(tierOf(resource)) ? addMark(resource) : resource;
        if (!digests.has(digestUrn(resource.urn))) return resource;
        return addMark(resource, isApp(resource) ? { [INTENDED]: "change" } : {});
    };
    return editResources(text, (resources) => [
        ...resources.filter(({ urn }) => !created.has(urn)).map(markExisting),
        ...intended.map((resource) => addMark(resource)),
    ]);
}

/** What a stack of apps creates besides them. None of it waits for anything. */
const isQuickCreation = (step: Step): boolean =>
    step.change === "create" &&
    step.after !== undefined &&
    (existsOnlyInState(step.after) || isGroup(step) || step.type === "mesos:index:GeneratedSecret");

export function planWrites({ steps, isRefreshed }: Changes, { resources, pending = [] }: ExportedState): WritePlan {
    const recorded = new Map(resources.map((resource) => [resource.urn, resource]));
    const updated: RecordedResource[] = [];
    const [work, prelude, obstacles]: [Step[], Step[], Step[]] = [[], [], []];
    for (const step of steps.filter(({ change }) => change !== "same")) {
        const known = recorded.get(step.urn);
        // The preview's refresh has found that it is gone.
        if (step.change === "create" && known !== undefined && !isIntended(known.outputs)) obstacles.push(step);
        else if (canMark(step)) work.push(step);
        else if (isQuickCreation(step)) prelude.push(step);
        else if (step.change !== "update") obstacles.push(step);
        else if (known !== undefined && isNumerous(known) && isObservable(step, known)) updated.push(known);
        else if (step.after === undefined || !existsOnlyInState(step.after)) obstacles.push(step);
    }
    const newApps = work.filter(({ change }) => change === "create");
    const appCount = resources.filter(isApp).length + newApps.length;
    const isWorthwhile =
        updated.length >= MANY_UPDATES ||
        (work.length >= MANY_UPDATES && (appCount >= LARGE_STACK_APPS || isLargeSite({ resources })));
    // An import would drop the pending operations.
    if (!isWorthwhile || pending.length > 0 || work.length > MAX_MARKED_WORK)
        return { kind: "eachStep", obstacles: [] };
    if (obstacles.length > 0) return { kind: "eachStep", obstacles };
    const findDonor = findDonors(resources.filter(({ outputs }) => !isIntended(outputs)));
    // The first in the engine's order depends on no other new one.
    const first = newApps.some((step) => findDonor(step) === undefined) ? newApps.slice(0, 1) : [];
    if (prelude.length + first.length > 0)
        return { kind: "prelude", targets: [...prelude, ...first].map(({ urn }) => `--target=${urn}`) };
    const mark = `the run of ${new Date().toISOString()} was killed`;
    const digests = work.length === 0 ? undefined : work.map(({ urn }) => digestUrn(urn));
    const run = { mark, isRefreshed, tiers: [...new Set(updated.map(tierOf))], work: digests };
    const types = resources.filter(existsOnlyInState).map(({ type }) => type);
    const patterns = new Set(["mesos:index:*", ...types.filter((type) => !type.startsWith("mesos:index:"))]);
    const targets = Array.from(patterns, (type) => `--target=**${type}::**`);
    const intended = newApps.flatMap((step) => {
        const donor = findDonor(step);
        return donor === undefined ? [] : recordIntention(step, donor);
    });
    return { kind: "bulk", run, intended, targets };
}

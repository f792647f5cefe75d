/** The preview of an `up` as a run of its own, and whether it leaves anything for the update to do. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { RecordedResource } from "../../clients/pulumiState";
import { type RunContext, runContextEnv } from "../../common/runContext";
import { previewEnv } from "../engine/checkpoints";
import { importsOtherCode, readProgramTexts } from "../engine/programText";
import type { ForegroundResult, StackRun } from "../engine/run";
import type { StackState } from "../engine/stackCommands";
import type { EngineEvent } from "../preview/events";
import { inPreviewFolder } from "../preview/previewFolder";
import { readPreview } from "../preview/steps";
import { runsPackageProgram } from "../program/packageProgram";
import type { Changes } from "./bulk";
import { EVENT_FILE_OPTION, openEventFile, readEvents } from "./changeSummary";
import { APPROVALS } from "./deployment";
import { hasPlan, runInView, type UpDisplay } from "./display";

interface PreviewRequest extends Pick<StackRun, "run"> {
    /** Those of the `up`. */
    readonly args: readonly string[];
    readonly context: RunContext;
    readonly state: StackState | undefined;
    readonly display?: UpDisplay | undefined;
    /** Whether to find out if the update can be left out. */
    readonly mayBeCurrent: boolean;
}

export interface ShownPreview extends ForegroundResult {
    readonly changes: Changes;
    /** The update would do nothing, and record the same state again. */
    readonly isCurrent: boolean;
    /** @returns whether the update can still go ahead */
    readonly showDetails: () => Promise<boolean> | boolean;
}

/** A program can tell an update from a preview, and the engine's plan lacks these options of a resource. */
const UNPLANNED_CODE = /DryRun|deletedWith|replaceWith|hooks/;

/** False for a program of the user's that may act only in an update, and for one whose sources cannot be searched for that. */
export const previewsAllSteps = (folder: string): boolean =>
    runsPackageProgram(folder) ||
    (existsSync(join(folder, "package.json")) &&
        !readProgramTexts(folder).some((text) => UNPLANNED_CODE.test(text) || importsOtherCode(text)));

type Dependencies = Pick<RecordedResource, "dependencies" | "propertyDependencies">;

/** A resource in the file of `--save-plan` (sdk/go/common/apitype/plan.go in Pulumi). */
interface ResourcePlan {
    readonly steps?: readonly string[];
    readonly goal?: Dependencies &
        Pick<RecordedResource, "parent" | "provider" | "protect" | "customTimeouts"> & {
            readonly inputDiff?: object;
            readonly outputDiff?: object;
        };
}

const listDependencies = ({ dependencies = [], propertyDependencies = {} }: Dependencies): Set<string> =>
    new Set([
        ...dependencies,
        ...Object.entries(propertyDependencies).flatMap(([input, urns]) => urns?.map((urn) => `${input} ${urn}`) ?? []),
    ]);

/** The step `same` still records new inputs, outputs and options. Only the plan compares the secrets among them. */
function isAsRecorded({ steps = [], goal }: ResourcePlan, recorded: RecordedResource): boolean {
    if (goal === undefined || steps.join() !== "same") return false;
    const describe = (resource: NonNullable<ResourcePlan["goal"]>): unknown[] => [
        [resource.parent ?? "", resource.provider ?? "", resource.protect ?? false, resource.customTimeouts ?? {}],
        listDependencies(resource),
    ];
    const differences = Object.keys({ ...goal.inputDiff, ...goal.outputDiff });
    return differences.length === 0 && isDeepStrictEqual(describe(goal), describe(recorded));
}

function matchesState(planFile: string, { resources, pending = [] }: StackState): boolean {
    if (pending.length > 0 || !existsSync(planFile)) return false;
    const { resourcePlans = {} } = JSON.parse(readFileSync(planFile, "utf8")) as {
        resourcePlans?: Readonly<Record<string, ResourcePlan>>;
    };
    return (
        Object.keys(resourcePlans).length === resources.length &&
        resources.every((resource) => isAsRecorded(resourcePlans[resource.urn] ?? {}, resource))
    );
}

/** @returns also `isIdle`: no step changes anything, and the program has left nothing to the update */
async function readChanges(
    all: AsyncIterable<EngineEvent> | readonly EngineEvent[],
    resources: readonly RecordedResource[] = [],
): Promise<Changes & { readonly isIdle: boolean }> {
    const alwaysRead = new Set(resources.filter((resource) => resource.refreshBeforeUpdate).map(({ urn }) => urn));
    const events: EngineEvent[] = [];
    // Pulumi.yaml can ask for a refresh too.
    let isRefreshed = false;
    let isIdle = true;
    for await (const event of all) {
        const { op = "same", urn = "", old, new: next } = event.resourcePreEvent?.metadata ?? {};
        isIdle &&= op === "same" && old?.retainOnDelete === next?.retainOnDelete;
        if (op === "refresh") isRefreshed ||= !alwaysRead.has(urn);
        else if (op !== "same" || event.diagnosticEvent?.severity === "debug") events.push(event);
    }
    const { steps, facts } = readPreview(events);
    isIdle &&= !facts.some(({ kind }) => kind === "pending" || kind === "uncheckedCloud");
    return { steps, isRefreshed, isIdle };
}

async function runPreview(request: PreviewRequest, planFile?: string, passed?: RunContext): Promise<ShownPreview> {
    const { state, display } = request;
    // The engine advises to use the plan, which is gone by then.
    const run: StackRun["run"] = (all, options) => request.run(all, { ...options, hiddenText: planFile });
    const given = request.args.slice(1).filter((arg) => !APPROVALS.includes(arg));
    const args = ["preview", ...(planFile === undefined ? [] : [`--save-plan=${planFile}`]), ...given];
    const env = {
        ...runContextEnv({ ...request.context, ...passed }),
        ...previewEnv(args, process.env, state?.text.length),
        PULUMI_DEBUG_COMMANDS: "true",
    };
    const conclude = async (events: Parameters<typeof readChanges>[0]) => {
        const { isIdle, ...changes } = await readChanges(events, state?.resources);
        return { changes, isCurrent: isIdle && !!planFile && !!state && matchesState(planFile, state) };
    };
    if (display === undefined) {
        const file = openEventFile();
        const result = await run(args.toSpliced(1, 0, EVENT_FILE_OPTION), { file, env });
        const showDetails = async () =>
            (await runPreview({ ...request, args: [...request.args, "--diff"] })).code === 0;
        return { ...result, ...(await conclude(readEvents(file, "resourcePreEvent", "diagnosticEvent"))), showDetails };
    }
    const events: EngineEvent[] = [];
    const result = await runInView({ run, args, env }, display.openView("preview"), (event) => events.push(event));
    const show = hasPlan(result, events) ? await display.showPlan(events) : undefined;
    const showDetails = (): boolean => {
        show?.();
        return true;
    };
    return { ...result, ...(await conclude(events)), showDetails };
}

export function showPreview(request: PreviewRequest): Promise<ShownPreview> {
    const { state, mayBeCurrent } = request;
    // The recovery from a killed run has changed the state since it was read.
    return inPreviewFolder((state?.pending ?? []).length > 0 ? undefined : state, (passed, folder) =>
        runPreview(request, mayBeCurrent ? join(folder, "plan.json") : undefined, passed),
    );
}

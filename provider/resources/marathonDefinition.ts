/** Marathon's apps and pods: one resource type each, with the same life cycle. */
import type { DefinitionKind } from "../../clients/marathon/client";
import {
    type App,
    classifyChange,
    instancesOf,
    keepAssignedPorts,
    type MarathonFacts,
} from "../../definitions/marathon";
import { keepScale } from "../../definitions/marathon/autoscaled";
import { isResident } from "../../definitions/marathon/defaults";
import { outgrowsGroups } from "../../definitions/marathon/upgrade";
import { UNKNOWN } from "../../common/json";
import { wasInterrupted } from "../../common/runContext";
import { findDifferences, type Properties } from "../wire";
import { parseInputs } from "./marathonInputs";
import { describeTakeOver } from "./marathonOwners";
import type { MarathonDependencies } from "./marathonServer";
import { createState, DefinitionStep, isDeployed } from "./marathonStep";
import type { CheckResult, Context, DiffResult, ResourceType, State } from "./resource";

function diffDefinitions(before: Properties, after: Properties): DiffResult {
    const [old, wanted] = [parseInputs(before).definition, parseInputs(after).definition];
    const kept = keepScale(keepAssignedPorts(wanted, old), old);
    const changes = findDifferences(old, kept, ["definition"]);
    if (changes.length === 0 || classifyChange(old, kept).kind !== "replace") return { changes };
    if (old.id !== wanted.id) return { changes, replaces: [["definition", "id"]], deleteBeforeReplace: false };
    // Two definitions with the same id cannot exist at the same time.
    return { changes, replaces: changes.map(({ path }) => path), deleteBeforeReplace: true };
}

interface Effect {
    readonly restartedTasks: number;
    readonly text: string;
    readonly isNew?: true;
}

function describeStart(definition: App, condition = ""): Effect {
    const count = instancesOf(definition);
    return {
        restartedTasks: 0,
        text: `starts ${Number.isNaN(count) ? "its" : count} task${count === 1 ? "" : "s"}${condition}`,
    };
}

/** @throws {UserError} if `up` would refuse it */
async function previewCreation(step: DefinitionStep, warnOfTakeOver: () => void): Promise<Effect> {
    const { definition } = step.inputs;
    const live = await step.findRunning(definition.id);
    if (live === undefined) {
        await step.requireFreeId();
        return { ...describeStart(definition), isNew: true };
    }
    if (isDeployed(definition, live)) {
        warnOfTakeOver();
        // The engine does not tell the plugin about that option.
        const exception = isResident(definition) ? ", unless --replace names it" : "";
        return { restartedTasks: 0, text: `is taken over: nothing restarts${exception}` };
    }
    if (JSON.stringify(definition).includes(UNKNOWN))
        return {
            restartedTasks: 0,
            text: "exists already: up takes it over only if the declared definition turns out to match the running one",
        };
    // One with volumes may be about to be replaced, and is then deleted first.
    if (isResident(live) || isResident(definition))
        return describeStart(
            definition,
            " if this run replaces it; otherwise up refuses it, because it exists with another definition",
        );
    step.mustUpdate(live);
    const { restartedTasks, text } = describeUpdate(live, step.fitToLive(definition, live), await step.readFacts());
    return { restartedTasks, text: `is taken over, and ${text}` };
}

function describeUpdate(live: App, next: App, facts: MarathonFacts): Effect {
    const { kind, tasks, text } = classifyChange(live, next);
    if (kind === "scale" && outgrowsGroups(live, instancesOf(next), facts))
        return {
            restartedTasks: instancesOf(live),
            text: `${text} by two updates of all tasks: Marathon 1.11 cannot add instances under GROUP_BY, but can under MAX_PER`,
        };
    return { restartedTasks: kind === "restart" ? tasks : 0, text };
}

export function marathonDefinitionType(kind: DefinitionKind, dependencies: MarathonDependencies): ResourceType {
    const openStep = (properties: Properties, context: Context): DefinitionStep =>
        new DefinitionStep(kind, dependencies, properties, context);

    return {
        async check(properties, previous, context): Promise<CheckResult> {
            if (properties["definition"] === UNKNOWN) return { failures: [] };
            return openStep(properties, context).check(previous);
        },

        diff: diffDefinitions,

        async create(properties, preview, context): Promise<State> {
            if (!preview) return openStep(properties, context).inTurn((step) => step.create());
            const { definition } = parseInputs(properties);
            const warnOfTakeOver = (): void => {
                if (properties["shared"] === true && !wasInterrupted(context.urn))
                    context.log("warning", describeTakeOver(definition.id));
            };
            const effect =
                properties["definition"] === UNKNOWN
                    ? describeStart(definition)
                    : await previewCreation(openStep(properties, context), warnOfTakeOver);
            context.log("info", `${definition.id}: ${effect.text}`, { kind: "workEffect", ...effect });
            return createState(definition, UNKNOWN);
        },

        async update(id, before, properties, preview, context): Promise<State> {
            const old = parseInputs(before).definition;
            const wanted = keepAssignedPorts(parseInputs(properties).definition, old);
            const step = openStep(properties, context);
            if (!preview) return step.inTurn(() => step.update(id, wanted, old));
            const live = (await step.findRunning(id)) ?? old;
            const next = step.fitToLive(wanted, live);
            step.warnOfScaling(old, live, next);
            const { restartedTasks, text } = describeUpdate(live, next, await step.readFacts());
            context.log("info", `${id}: ${text}`, { kind: "workEffect", restartedTasks, text });
            return createState(wanted, UNKNOWN);
        },

        read: async (id, properties, outputs, context) =>
            openStep(properties, context).read(id.startsWith("/") ? id : `/${id}`, outputs),

        delete: async (id, properties, outputs, context) =>
            openStep(properties, { ...context, outputs }).inTurn((step) => step.delete(id)),
    };
}

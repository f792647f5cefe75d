/** Marathon's apps and pods: one resource type each, with the same life cycle. */
import type { DefinitionKind } from "../../clients/marathon/client";
import {
    type App,
    classifyChange,
    instancesOf,
    keepAssignedPorts,
    type MarathonFacts,
} from "../../clients/marathon/definitions";
import { keepScale } from "../../clients/marathon/definitions/autoscaled";
import { isResident } from "../../clients/marathon/definitions/defaults";
import { outgrowsGroups } from "../../clients/marathon/definitions/upgrade";
import { UNKNOWN } from "../../common/json";
import { isRunFor } from "../../common/runContext";
import { findDifferences, type Properties } from "../wire";
import type { MarathonDependencies } from "./marathonServer";
import { createState, DefinitionStep, isDeployed, parseInputs } from "./marathonStep";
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

function describeCreation(definition: App, isRunning: boolean): string {
    // The engine does not tell the plugin about that option.
    if (isRunning)
        return `is taken over: nothing restarts${isResident(definition) ? ", unless --replace names it" : ""}`;
    const count = instancesOf(definition);
    return `starts ${Number.isNaN(count) ? "its" : count} task${count === 1 ? "" : "s"}`;
}

function describeUpdate(live: App, next: App, facts: MarathonFacts): { restartedTasks: number; text: string } {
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
            const step = properties["definition"] === UNKNOWN ? undefined : openStep(properties, context);
            const live = await step?.findRunning(definition.id);
            // One with volumes may be about to be replaced, and is then deleted first.
            const isCertain =
                live !== undefined &&
                !isResident(live) &&
                !isResident(definition) &&
                !JSON.stringify(definition).includes(UNKNOWN);
            if (isCertain && isRunFor("review")) step?.mustUpdate(live);
            const text = describeCreation(definition, live !== undefined && isDeployed(definition, live));
            context.log("info", `${definition.id}: ${text}`, { kind: "workEffect", restartedTasks: 0, text });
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

/** The steps of a deployment: dependencies first. */
import { classifyChange } from "../../definitions/marathon/change";
import { dependenciesOf } from "../../definitions/marathon/paths";
import type { JsonObject } from "../../common/json";
import { type Action, type Deployment, type Spec, targetOf } from "./model";

export interface Change {
    readonly before: Spec | undefined;
    readonly after: Spec | undefined;
}

export type Kind = "none" | "start" | "stop" | "scale" | "restart";

/** @param forced restarts even an unchanged definition */
export function kindOf({ before, after }: Change, forced = false): Kind {
    if (before === after && !forced) {
        return "none";
    }
    if (before === undefined || after === undefined) {
        return before === after ? "none" : before === undefined ? "start" : "stop";
    }
    if (forced) {
        return "restart";
    }
    // A change of kind (app to pod) is refused elsewhere.
    const { causes, kind } = classifyChange(before.definition, after.definition);
    if (causes.length === 0) {
        return "none";
    }
    return kind === "scale" || causes.every((cause) => cause === "instances" || cause === "scaling.instances")
        ? "scale"
        : "restart";
}

/** Length of the longest chain of dependencies below each id. */
function dependencyDepths(specs: ReadonlyMap<string, Spec>, ids: readonly string[]): Map<string, number> {
    const known = new Map<string, number>();
    const depthOf = (id: string, trail: readonly string[]): number => {
        const spec = specs.get(id);
        if (known.has(id) || spec === undefined || trail.includes(id)) {
            return known.get(id) ?? 0;
        }
        // A dependency on a group is one on all of its members.
        const below = dependenciesOf(spec.definition, id).flatMap((dependency) =>
            [...specs.keys()].filter((specId) => specId === dependency || specId.startsWith(`${dependency}/`)),
        );
        const value = Math.max(0, ...below.filter((specId) => specId !== id).map((specId) => depthOf(specId, [...trail, id]) + 1));
        known.set(id, value);
        return value;
    };
    ids.forEach((id) => depthOf(id, []));
    return known;
}

export function stepsOf(
    changes: readonly Change[],
    specs: ReadonlyMap<string, Spec>,
    forced: ReadonlySet<string> = new Set(),
): Action[][] {
    const specsWithKind = (kind: Kind): Spec[] =>
        changes
            .filter((change) => kindOf(change, forced.has(change.after?.id ?? "")) === kind)
            .flatMap(({ before, after }) => after ?? before ?? []);
    const toAction = (name: Action["action"]) => (spec: Spec): Action => ({ action: name, id: spec.id, kind: spec.kind });
    const [starts, stops, scales, restarts] = [specsWithKind("start"), specsWithKind("stop"), specsWithKind("scale"), specsWithKind("restart")];
    const later = [
        ...starts.filter((spec) => targetOf(spec) > 0).map(toAction("ScaleApplication")),
        ...scales.map(toAction("ScaleApplication")),
        // Without instances there is nothing to replace.
        ...restarts.map((spec) => toAction(targetOf(spec) > 0 ? "RestartApplication" : "ScaleApplication")(spec)),
    ];
    const depth = dependencyDepths(specs, later.map(({ id }) => id));
    const levels = [...new Set(later.map(({ id }) => depth.get(id) ?? 0))].sort((a, b) => a - b);
    return [
        stops.map(toAction("StopApplication")),
        starts.map(toAction("StartApplication")),
        ...levels.map((level) => later.filter(({ id }) => (depth.get(id) ?? 0) === level)),
    ].filter((step) => step.length > 0);
}

export const actionBody = ({ action, id, kind }: Action): JsonObject => ({ action: kind === "app" ? action : action.replace("Application", "Pod"), [kind]: id });

export const planOf = ({ id, steps, version }: Deployment): JsonObject => ({
    id,
    version,
    steps: steps.map((actions) => ({ actions: actions.map(actionBody) })),
});

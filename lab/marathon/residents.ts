/** What Marathon 1.11 refuses to change in an app or pod with persistent volumes (residentUpdateIsValid). It shares no code with our checks. */
import { isDeepStrictEqual } from "node:util";
import type { JsonObject } from "../../common/json";
import { hostPortsOf, scalarsOf } from "./matching";
import type { Spec } from "./model";
import type { Change } from "./plan";
import { isResident, persistentVolumesOf } from "./volumes";
import { parseApp } from "../../definitions/marathon/parsed";

function fixedPartsOf(spec: Spec): Record<string, unknown> {
    const { portDefinitions, requirePorts } = parseApp(spec.definition);
    return {
        ...Object.fromEntries(Object.entries(scalarsOf(spec)).map(([name, amount]) => [name, amount.toFixed(6)])),
        volumes: new Set(persistentVolumesOf(spec)),
        ports: new Set(portDefinitions === undefined ? hostPortsOf(spec) : portDefinitions.map(({ port }) => port)),
        requirePorts,
    };
}

/** @returns the details of the refusal; none if the change is allowed */
export function checkResidentChange({ before, after }: Change): JsonObject[] {
    if (before === undefined || after === undefined || !(isResident(before) || isResident(after))) return [];
    const fixed = fixedPartsOf(before);
    return Object.entries(fixedPartsOf(after))
        .filter(([name, value]) => !isDeepStrictEqual(value, fixed[name]))
        .map(([name]) => ({ path: `/${after.kind}(0)/${name}`, errors: ["cannot change with persistent volumes"] }));
}

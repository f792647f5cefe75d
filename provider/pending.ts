/**
 * Changes that stay pending because their host is out of reach. The step succeeds, so that the run goes on, and the engine records the
 * new inputs. The outputs therefore keep the inputs that still apply, and the engine is told to read the resource before its next
 * update. That read returns them, so checks and differences start from what is really on the host.
 */
import type { RecordedResource } from "../clients/pulumiState";
import { asObject, isObject, type JsonObject } from "../common/json";
import type { DecodedProperties, Path, Properties } from "./wire";

/** The engine shows no property that begins like this. */
const PENDING = "__pending";
const APPLIED = "applied";

export interface Pending {
    /** One line. */
    readonly reason: string;
    /** The inputs that apply. @default - the recorded ones */
    readonly applied?: Properties;
    /** The resource does not exist yet. @default false */
    readonly isNew?: boolean;
}

export const findPending = (outputs: JsonObject | undefined): Pending | undefined =>
    isObject(outputs?.[PENDING]) ? (outputs[PENDING] as unknown as Pending) : undefined;

/** A host with a pending change still has its previous settings. */
export function asApplied(resource: RecordedResource): RecordedResource {
    const applied = findPending(resource.outputs)?.applied;
    return applied === undefined ? resource : { ...resource, inputs: applied };
}

/** @param pending undefined removes the record */
export function withPending(outputs: Properties, pending: Pending | undefined): Properties {
    const others = Object.entries(outputs).filter(([key]) => key !== PENDING);
    return Object.fromEntries(pending === undefined ? others : [...others, [PENDING, pending]]) as Properties;
}

/** The places of the applied inputs' secrets among the outputs. */
export const appliedPaths = (secrets: readonly Path[]): Path[] => secrets.map((path) => [PENDING, APPLIED, ...path]);

/** The inputs that describe the resource as it is. */
export function findAppliedInputs(inputs: DecodedProperties, outputs: DecodedProperties): DecodedProperties {
    const applied = findPending(outputs.value)?.applied;
    if (applied === undefined) return inputs;
    const secrets = outputs.secrets.filter(([first, second]) => first === PENDING && second === APPLIED);
    return { value: asObject(applied), secrets: secrets.map((path) => path.slice(2)) };
}

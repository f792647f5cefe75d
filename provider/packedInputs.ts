/**
 * A short form of inputs for their way from the program to the plugin's check, which unpacks them. The SDK makes dozens of promises for
 * each input, and several for each value in it. The state, previews and policies get only checked inputs, so they never see this form.
 */
import { isObject, type Json } from "../common/json";
import type { Properties } from "./wire";

const PACKED = "__packed";

type Inputs = Record<string, unknown>;

const isRecord = (value: unknown): value is Inputs =>
    typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;

/** Whether it has no Output or promise. */
function isPlain(value: unknown): boolean {
    if (typeof value !== "object" || value === null) return true;
    return (Array.isArray(value) || isRecord(value)) && Object.values(value).every(isPlain);
}

function splitInputs(inputs: Inputs): { plain: Inputs; deferred: Inputs } {
    const [plain, deferred]: [Inputs, Inputs] = [{}, {}];
    for (const [key, value] of Object.entries(inputs)) {
        if (isPlain(value)) plain[key] = value;
        else if (!isRecord(value)) deferred[key] = value;
        else {
            const parts = splitInputs(value);
            plain[key] = parts.plain;
            deferred[key] = parts.deferred;
        }
    }
    return { plain, deferred };
}

/** Plain values become one text. Outputs keep their paths, by which the engine tracks secrets, unknown values and dependencies. */
export function packInputs(inputs: object): Inputs {
    const { plain, deferred } = splitInputs(inputs as Inputs);
    return { ...deferred, [PACKED]: JSON.stringify(plain) };
}

/** Sorts keys, as the protocol's decoder does: checks compare new inputs with recorded ones. */
function mergeValues(plain: Json | undefined, deferred?: Json): Json {
    if (Array.isArray(plain)) return plain.map((item) => mergeValues(item));
    if (!isObject(plain) || (deferred !== undefined && !isObject(deferred))) return deferred ?? plain ?? null;
    const merged: Properties = {};
    for (const key of Object.keys(deferred === undefined ? plain : { ...plain, ...deferred }).sort())
        merged[key] = mergeValues(plain[key], deferred?.[key]);
    return merged;
}

/** @param inputs as the engine sends them, packed or not */
export function unpackInputs(inputs: Properties): Properties {
    const { [PACKED]: text, ...deferred } = inputs;
    return typeof text === "string" ? (mergeValues(JSON.parse(text) as Json, deferred) as Properties) : inputs;
}

/** The shortest definition that means the same. It needs no list of defaults: a field goes if the normal form is the same without it. */
import { stableText } from "../../definitions/compare";
import type { Finding } from "../../definitions/finding";
import { inspectApp, inspectPod, type MarathonFacts } from "../../definitions/marathon";
import { inspectJob, normalizeSchedule } from "../../definitions/metronome";
import { isObject, type Json, type JsonObject, omitKeys } from "../../common/json";

export interface Tidied {
    readonly definition: JsonObject;
    /** Paths of the fields that pulumi-mesos does not know, and that are left out. */
    readonly unknown: readonly string[];
}

type Inspect = (definition: JsonObject) => { readonly normal: JsonObject; readonly findings: readonly Finding[] };

/** Readers look for these, so they come first and stay even with their default values. */
const MAIN_FIELDS = ["id", "cmd", "args", "instances", "cpus", "mem"];

/** @param fits whether the whole definition keeps its meaning with this value in place of the given one */
function prune(value: Json, fits: (shorter: Json) => boolean): Json {
    if (Array.isArray(value)) {
        const items = [...value];
        for (const [index, item] of items.entries())
            items[index] = prune(item, (shorter) => fits(items.with(index, shorter)));
        return items;
    }
    if (!isObject(value)) return value;
    let kept = value;
    for (const [key, field] of Object.entries(value)) {
        if (!MAIN_FIELDS.includes(key) && fits(omitKeys(kept, key))) kept = omitKeys(kept, key);
        else kept = { ...kept, [key]: prune(field, (shorter) => fits({ ...kept, [key]: shorter })) };
    }
    const first = MAIN_FIELDS.filter((key) => key in kept).map((key) => [key, null] as const);
    return { ...Object.fromEntries(first), ...kept };
}

function tidy(live: JsonObject, inspect: Inspect): Tidied {
    const { normal, findings } = inspect(live);
    const meaning = stableText(normal);
    const known = new Set(inspect(normal).findings.map(({ code }) => code));
    const fits = (shorter: Json): boolean => {
        const result = inspect(shorter as JsonObject);
        return stableText(result.normal) === meaning && result.findings.every(({ code }) => known.has(code));
    };
    const unknown = findings.filter(({ code }) => code.endsWith("_KEY_UNKNOWN")).map(({ path }) => path);
    return { definition: prune(normal, fits) as JsonObject, unknown };
}

/** A role that a group enforces stays in the file, because the group is not declared with it. */
export const tidyItem = (kind: "app" | "pod", live: JsonObject, facts: MarathonFacts): Tidied =>
    tidy(live, (definition) =>
        (kind === "app" ? inspectApp : inspectPod)(definition, { ...facts, enforcedGroups: [] }),
    );

/** @param live with its schedules */
export function tidyJob(live: JsonObject): Tidied {
    const job = tidy(omitKeys(live, "schedules"), (definition) => inspectJob(definition));
    const schedules = [live["schedules"]]
        .flat()
        .filter(isObject)
        .map((schedule) => tidy(schedule, (one) => ({ normal: normalizeSchedule(one), findings: [] })).definition);
    return schedules.length === 0 ? job : { ...job, definition: { ...job.definition, schedules } };
}

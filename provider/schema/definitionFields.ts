/**
 * Describes the fields of apps, pods, jobs and schedules in words, from the tables that check them. In the package schema, definitions
 * are open objects with a list of their fields.
 */
import { type Field, type Fields, formatLimits } from "../../definitions/fields";
import { appFields } from "../../definitions/marathon/appFields";
import { podFields } from "../../definitions/marathon/podFields";
import { jobFields, scheduleFields } from "../../definitions/metronome/fields";

/** For one value, and for several. */
const TYPE_NAMES: Readonly<Record<Field["type"], readonly [string, string]>> = {
    text: ["text", "text"],
    number: ["number", "numbers"],
    integer: ["whole number", "whole numbers"],
    boolean: ["true or false", "true or false"],
    enum: ["text", "text"],
    list: ["list", "lists"],
    map: ["map", "maps"],
    object: ["map", "maps"],
    textOrObject: ["text or map", "text or maps"],
    numberOrWord: ["number or text", "numbers or text"],
    any: ["anything", "anything"],
};

const isSetting = ([, { readOnly, removed }]: [string, Field]): boolean => readOnly !== true && removed === undefined;

const settingsOf = (fields: Fields): [string, Field][] => Object.entries(fields).filter(isSetting);

function describeType(field: Field, count: 0 | 1 = 0): string {
    if (field.type === "enum") return field.values.map((value) => `\`${value}\``).join(" or ");
    const name = TYPE_NAMES[field.type][count];
    if (field.type === "list" || field.type === "map") return `${name} of ${describeType(field.items, 1)}`;
    if (!("fields" in field)) return name;
    return `${name} with ${settingsOf(field.fields)
        .map(([key]) => `\`${key}\``)
        .join(", ")}`;
}

/** The default as JSON, unless it is empty or has parts. */
export function formatDefault({ default: value }: Field): string | undefined {
    return value === undefined || typeof value === "object" || value === "" ? undefined : JSON.stringify(value);
}

/** Why a field is accepted but has no effect; undefined for a setting. */
export function describeIgnored({ readOnly, removed }: Field): string | undefined {
    if (removed !== undefined) return `This field ${removed}.`;
    return readOnly === true ? "This field is reported by the server, and ignored in a definition." : undefined;
}

/** The limits of a value that its type does not show. */
export function describeAllowed(field: Field): string | undefined {
    if (field.type === "text") return field.allowed && `Allowed: ${field.allowed}.`;
    if (field.type !== "number" && field.type !== "integer") return undefined;
    const kind = field.type === "integer" ? "A whole number" : "A number";
    const hasLimits = field.min !== undefined || field.max !== undefined;
    return hasLimits ? `${kind}, ${formatLimits(field.min, field.max)}.` : `${kind}.`;
}

function describeField([name, field]: [string, Field]): string {
    const value = formatDefault(field);
    const defaultValue = value === undefined ? "" : ` (default: \`${value}\`)`;
    return `- \`${name}\`${field.required === true ? " (required)" : defaultValue}: ${describeType(field)}`;
}

/** The fields of the resource `MetronomeJob`. Only files have schedules inside their jobs. */
export const jobResourceFields: Fields = {
    ...jobFields,
    schedules: { type: "any", removed: "has no effect in a resource: use MetronomeSchedule" },
};

const listFields = (fields: Fields): string => settingsOf(fields).map(describeField).join("\n");

/** A list in Markdown for the `definition` of each resource type. */
export const definitionFields: Readonly<Record<string, string>> = {
    MarathonApp: listFields(appFields),
    MarathonPod: listFields(podFields),
    MetronomeJob: listFields(jobResourceFields),
    MetronomeSchedule: listFields(scheduleFields),
};

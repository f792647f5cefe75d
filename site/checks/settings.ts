/** Settings that the stack file passes on to a program under the program's own names: flags of Mesos, settings of Marathon. */
import { findReferences, referenceFormats } from "../../definitions/references";
import { formatPath } from "../fieldPath";
import type { Report } from "./report";

interface PassedSettings {
    /** Path of the map in the stack file, e.g. `["masters", "flags"]`. */
    readonly path: readonly string[];
    readonly values: Readonly<Record<string, string | number | boolean>>;
    /** Names that the plan sets itself. They are refused here. */
    readonly planned: Iterable<string>;
    /** Further names that are refused, or planned ones without a field, and what to do instead. */
    readonly refused: Readonly<Record<string, string>>;
    /** Fields of the stack file for planned names, where the names differ. */
    readonly fields: Readonly<Record<string, string>>;
    /** The present name of a renamed setting. @default - none was renamed */
    readonly presentName?: (name: string) => string;
    /** `${secret:NAME}` in a value is replaced. @default false */
    readonly fillsSecrets?: boolean;
    /** All fields of the section. */
    readonly knownFields: readonly string[];
}

const isSettingName = (name: string): boolean => /^[a-z][a-z0-9_]*$/.test(name);

/** The field for a setting of nearly the same name, e.g. `agentPingTimeoutSec` for `agent_ping_timeout`. */
function findField(name: string, fields: readonly string[]): string | undefined {
    const field = name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
    return fields.find((known) => known === field) ?? fields.find((known) => known.startsWith(field));
}

export function checkValue(path: string, value: string, fillsSecrets: boolean, report: Report): void {
    for (const { kind, name, text, unknownFormat } of findReferences(value, false))
        if (kind !== "secret" || !fillsSecrets)
            report.addWarning(
                "FLAG_REFERENCE",
                path,
                "is passed on literally: the reference is not replaced by the stack's value",
                {
                    value: text,
                    allowed: fillsSecrets ? "${secret:NAME}, or the value itself" : "the value itself",
                },
            );
        else if (unknownFormat !== undefined || !/^[A-Za-z0-9]/.test(name))
            report.addError("FLAG_REFERENCE", path, "is not a valid reference to a secret", {
                value: text,
                allowed: `a name that begins with a letter or a digit, and one of the formats ${referenceFormats.join(", ")} or none`,
            });
    if (/[\n\r]/.test(value)) report.addError("FLAG_VALUE", path, "the value must not contain a line break", { value });
}

export function checkSettings(settings: PassedSettings, report: Report): void {
    const { values, refused, fields, knownFields, presentName = (name: string) => name } = settings;
    const planned = new Set(settings.planned);
    for (const [given, value] of Object.entries(values)) {
        const path = formatPath([...settings.path, given]);
        const name = presentName(given);
        const meant = name.replace(/^--/, "").replaceAll("-", "_").toLowerCase();
        if (!isSettingName(name))
            report.addError("FLAG_NAME", path, "is not a valid name", {
                value: name,
                allowed: "lower-case letters, digits and _, without leading dashes",
                fix: isSettingName(meant) ? `"${meant}"` : undefined,
            });
        else if (planned.has(name) || refused[name] !== undefined)
            report.addError("FLAG_OWNED", path, "cannot be set here", {
                value,
                fix: refused[name] ?? `set \`${fields[name] ?? findField(name, knownFields) ?? name}\``,
            });
        checkValue(path, String(value), settings.fillsSecrets ?? false, report);
    }
}

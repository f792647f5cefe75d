/** Whether Marathon and Metronome start with their `settings`. */
import {
    isIgnoredFlag,
    isRemovedValue,
    marathonFeatures,
    marathonFlags,
    oppositeFlag,
} from "../../clients/marathon/flags";
import { findMisspelt } from "../../clients/mesos/flags";
import { isMistakenForNumber, metronomeVariables } from "../../clients/metronome/settings";
import type { Settings, SettingType } from "../../clients/settingTypes";
import { suggestName } from "../../common/nearest";
import { formatPath } from "../fieldPath";
import { titleInSentence } from "../serviceKinds";
import type { Report } from "./report";

type Kind = "marathon" | "metronome";

interface Server {
    readonly settings: Settings;
    readonly features?: readonly string[];
    readonly image?: unknown;
    readonly program?: string;
}

const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const IN_SECONDS = ["draining_seconds", "storage_compaction_interval"];
const SECRET_VALUES = ["metrics_datadog_api_key", "sentry", "backup_location"];

const pathOf = (kind: Kind, name: string): string => formatPath([kind, "settings", name]);

/** The number for a duration with a unit, such as `5min`. */
function suggestNumber(name: string, value: string, type: SettingType): string | undefined {
    if (!/_(timeout|interval|delay|duration|time|ms|seconds|startup_max)$/.test(name)) return undefined;
    const [, amount, unit = ""] = /^([\d.]+) ?(ms|[smhd])(?:(?:ec|econd|in|inute|r|our|ay)s?)?$/.exec(value) ?? [];
    const number = String((Number(amount) * (UNITS_MS[unit] ?? NaN)) / (IN_SECONDS.includes(name) ? 1000 : 1));
    return type.accepts(number) ? number : undefined;
}

/** A package, an archive or a `program` may be an older version or a fork that knows more. Only a misspelling is certain there. */
function reportUnknown(server: Server, path: string, value: string, known: readonly string[], report: Report): void {
    const isCertain =
        findMisspelt(value, known) !== undefined || (server.image !== undefined && server.program === undefined);
    const message = "Marathon 1.11 does not support this, and would not start";
    const suggestion = suggestName(value, known);
    if (isCertain)
        report.addError("FLAG_UNKNOWN", path, message, {
            value,
            fix: suggestion ?? "remove it, or set `program` if the image has a build that supports it",
        });
    else
        report.addWarning("FLAG_UNKNOWN", path, message, {
            value,
            fix: suggestion ?? "keep it only for a build that supports it",
        });
}

function checkSetting(kind: Kind, server: Server, name: string, report: Report): void {
    const types = kind === "marathon" ? marathonFlags : metronomeVariables;
    const [path, type, given] = [pathOf(kind, name), types.get(name), server.settings[name]];
    const value = String(given);
    if (type === undefined) {
        if (kind === "marathon" && !isIgnoredFlag(name)) reportUnknown(server, path, name, [...types.keys()], report);
        else
            report.addWarning("FLAG_UNKNOWN", path, `${titleInSentence(kind)} ignores this setting`, {
                value: name,
                fix: suggestName(name, types.keys()) ?? "remove it",
            });
    } else if (!type.accepts(value))
        report.addError("FLAG_VALUE", path, `${titleInSentence(kind)} would not run with this value`, {
            value: SECRET_VALUES.includes(name) ? undefined : given,
            allowed: type.allowed,
            fix: suggestNumber(name, value, type),
        });
    else if (kind === "marathon" && isRemovedValue(name, value)) reportUnknown(server, path, value, [], report);
    else if (kind === "metronome" && isMistakenForNumber(name, value))
        report.addWarning("FLAG_VALUE", path, "Metronome reads this as milliseconds, not as days", {
            value,
            fix: suggestNumber(name, value, type),
        });
}

function checkPlugins(kind: Kind, settings: Settings, report: Report): void {
    for (const [name, needed] of [
        ["plugin_conf", "plugin_dir"],
        ["plugin_dir", "plugin_conf"],
    ] as const)
        if (name in settings && !(needed in settings))
            report.addError(
                "FLAG_VALUE",
                pathOf(kind, name),
                `${titleInSentence(kind)} would not start without ${needed}`,
                {
                    value: settings[name],
                    fix: "set both, or neither",
                },
            );
}

function checkMarathonPairs(settings: Settings, report: Report): void {
    for (const name of Object.keys(settings)) {
        const opposite = oppositeFlag(name);
        if (name.startsWith("disable_") && opposite !== undefined && opposite in settings)
            report.addError("FLAG_VALUE", pathOf("marathon", name), `${opposite} sets the same switch`, {
                value: settings[name],
                fix: "remove it",
            });
    }
    const { max_running_deployments: deployments = 100, group_versions_cache_size: cacheSize = 1000 } = settings;
    const name = "group_versions_cache_size" in settings ? "group_versions_cache_size" : "max_running_deployments";
    if (Number(cacheSize) <= 2 * Number(deployments))
        report.addError(
            "FLAG_VALUE",
            pathOf("marathon", name),
            "Marathon starts only if group_versions_cache_size is more than twice max_running_deployments",
            {
                value: settings[name],
                fix: `marathon.settings.group_versions_cache_size: ${2 * Number(deployments) + 1}`,
            },
        );
}

/** Follows `checkSettings`: a setting that it has refused gets no second error. */
export function checkSchedulerSettings(kind: Kind, server: Server, report: Report): void {
    const listValid = (): [string, Settings[string]][] =>
        Object.entries(server.settings).filter(
            ([name]) => !report.errors.some(({ path }) => path === pathOf(kind, name)),
        );
    for (const [name] of listValid()) checkSetting(kind, server, name, report);
    checkPlugins(kind, server.settings, report);
    if (kind !== "marathon") return;
    checkMarathonPairs(Object.fromEntries(listValid()), report);
    server.features?.forEach((entry, index) => {
        for (const feature of entry.split(",").map((part) => part.trim()))
            if (feature !== "" && !marathonFeatures.includes(feature))
                reportUnknown(server, `marathon.features[${index}]`, feature, marathonFeatures, report);
    });
}

/**
 * Flags and isolators of Apache Mesos 1.8 to 1.11. `flags.json` holds facts from src/master/flags.*, src/slave/flags.*,
 * src/logging/flags.* and src/slave/containerizer/mesos/containerizer.cpp of its releases: types by name, the first version of what 1.8
 * does not have, and the present names for old ones.
 */
import { distance as editDistance } from "fastest-levenshtein";
import { findNearest } from "../../common/nearest";
import facts from "./flags.json";

export type FlagType = "boolean" | "bytes" | "duration" | "integer" | "number" | "text";
export type MesosProgram = "masters" | "agents";

export const flagTypes = facts as Readonly<Record<MesosProgram, Readonly<Record<string, FlagType>>>>;
export const isolators: readonly string[] = facts.isolators;
/** First versions, e.g. "1.10", of flags and isolators that 1.8 does not have. */
export const firstVersions: Readonly<Record<string, string>> = facts.since;

const presentNames: Readonly<Record<string, string>> = facts.aliases;

/** The present name of a flag that was renamed. Mesos accepts both, but not together. */
export const presentName = (flag: string): string => presentNames[flag] ?? flag;

/** Modules add isolators, allocators and much else under any name. */
export const hasModules = (flags: Readonly<Record<string, unknown>>): boolean =>
    flags["modules"] !== undefined || flags["modules_dir"] !== undefined;

/** The name that was probably meant: the nearest with at most two other letters. */
export function findMisspelt(name: string, known: readonly string[]): string | undefined {
    const nearest = findNearest(name, known);
    const limit = Math.min(2, Math.floor(name.length / 4));
    return nearest !== undefined && editDistance(name, nearest) <= limit ? nearest : undefined;
}

/** Units that people write, and those that Mesos knows. */
const UNITS = {
    duration: {
        secs: ["", "s", "sec", "second", "seconds"],
        mins: ["m", "min", "minute", "minutes"],
        hrs: ["h", "hr", "hour", "hours"],
        days: ["d", "day"],
        weeks: ["w", "week"],
    },
    bytes: { B: [""], KB: ["K", "KIB"], MB: ["M", "MIB"], GB: ["G", "GIB"], TB: ["T", "TIB"] },
} as const;

function correctUnit(type: keyof typeof UNITS, value: string): string | undefined {
    const number = type === "bytes" ? "\\d+" : "\\d+(?:\\.\\d+)?";
    const [, amount, unit = ""] = new RegExp(`^(${number})\\s*([a-z]*)$`, "i").exec(value.trim()) ?? [];
    const spelling = type === "bytes" ? unit.toUpperCase() : unit.toLowerCase();
    const known = Object.entries<readonly string[]>(UNITS[type]).find(
        ([name, others]) => name === spelling || others.includes(spelling),
    );
    return amount === undefined || known === undefined ? undefined : `${amount}${known[0]}`;
}

const FORMATS: Readonly<Record<FlagType, { readonly pattern: RegExp; readonly allowed: string }>> = {
    boolean: { pattern: /^(true|false|1|0)$/, allowed: "true or false" },
    bytes: {
        pattern: /^\d+([KMGT]?B)$/i,
        allowed: "a whole number with B, KB, MB, GB or TB, such as 512MB",
    },
    duration: {
        pattern: /^(\d+\.?\d*|\.\d+)(ns|us|ms|secs|mins|hrs|days|weeks)$/,
        allowed: "a number with ns, us, ms, secs, mins, hrs, days or weeks, such as 30secs",
    },
    integer: { pattern: /^[+-]?\d+$/, allowed: "a whole number" },
    number: { pattern: /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i, allowed: "a number" },
    text: { pattern: /^/, allowed: "text" },
};

export interface ValueFault {
    readonly allowed: string;
    /** The value that was probably meant. */
    readonly meant: string | undefined;
}

/** @returns undefined for a value with which the program starts */
export function findValueFault(type: FlagType, value: string): ValueFault | undefined {
    const { pattern, allowed } = FORMATS[type];
    // Mesos reads such a value from the file, whatever its type is.
    if (pattern.test(value) || value.startsWith("file://")) return undefined;
    if (type === "duration" || type === "bytes") return { allowed, meant: correctUnit(type, value) };
    const isYes = /^(yes|on|y)$/i.test(value);
    const isNo = /^(no|off|n)$/i.test(value);
    return { allowed, meant: type === "boolean" && (isYes || isNo) ? String(isYes) : undefined };
}

/** How answers write amounts of resources, times and durations. */
import type { Resources } from "../../definitions/marathon/demand";
import { roundAmount } from "../../definitions/mesos/amounts";
import { formatMiB } from "../../common/wording";

interface ResourceKind {
    /** Name in `Resources` and in the stack file. */
    readonly key: keyof Resources;
    /** Name in Mesos and in definitions. */
    readonly field: "cpus" | "mem" | "disk" | "gpus";
    /** The reason in Marathon's `/v2/queue`. */
    readonly refusal: string;
    /** E.g. "3 CPUs". */
    readonly format: (amount: number) => string;
    /** E.g. "3 of 8 CPUs". */
    readonly formatShare: (amount: number, total: number) => string;
}

function countedResource(key: "cpus" | "gpus", noun: string, refusal: string): ResourceKind {
    const format = (amount: number): string => `${roundAmount(amount)} ${noun}${amount === 1 ? "" : "s"}`;
    const formatShare = (amount: number, total: number): string => `${roundAmount(amount)} of ${format(total)}`;
    return { key, field: key, refusal, format, formatShare };
}

function spaceResource(key: "memMiB" | "diskMiB", field: "mem" | "disk", noun: string, refusal: string): ResourceKind {
    const format = (mib: number): string => `${formatMiB(mib)} of ${noun}`;
    const formatShare = (mib: number, total: number): string => `${formatMiB(mib)} of ${format(total)}`;
    return { key, field, refusal, format, formatShare };
}

export const resourceKinds: readonly ResourceKind[] = [
    countedResource("cpus", "CPU", "InsufficientCpus"),
    spaceResource("memMiB", "mem", "memory", "InsufficientMemory"),
    spaceResource("diskMiB", "disk", "disk", "InsufficientDisk"),
    countedResource("gpus", "GPU", "InsufficientGpus"),
];

/** `a`, `a and b`, `a, b and c`. */
export function joinWords(words: readonly string[], last = "and"): string {
    const [final = "", ...rest] = [...words].reverse();
    return rest.length === 0 ? final : `${rest.reverse().join(", ")} ${last} ${final}`;
}

/** `2026-12-17 22:20:11 UTC` */
export const formatTime = (isoTime: string): string => isoTime.replace("T", " ").replace(/(\.\d+)?Z$/, " UTC");

/** The time of a server's answer, in whatever form it has; "" for none. */
export function formatMoment(time: string | number | undefined): string {
    if (time === undefined || time === "") return "";
    // Metronome writes +0000 for UTC.
    const date = new Date(typeof time === "string" ? time.replace(/\+0000$/, "Z") : time);
    return Number.isNaN(date.getTime()) ? String(time) : formatTime(date.toISOString());
}

/** Pulumi passes a stack's whole configuration to its program in one environment variable. */
import { type Issue, makeIssue } from "../../common/issue";
import { asObject, type Json, type JsonObject } from "../../common/json";
import { workloadTraits } from "../workloads/traits";

/** MAX_ARG_STRLEN in execve(2) of Linux, with pages of 4 KiB. */
const MAX_KIB = 128;
const WARNING_SHARE = 0.9;
/** The version, nonce and tag of an encrypted value. */
const SECRET_OVERHEAD_CHARS = 44;

/** Go's JSON has six characters for each of these three. */
const toJson = (value: unknown): string => JSON.stringify(value).replace(/[<>&]/g, "\\u0000");

/** A text of about the length that the program gets. */
function toPassedText(value: Json): string {
    const { secure } = asObject(value);
    if (typeof secure === "string") return "x".repeat(Math.max(0, secure.length - SECRET_OVERHEAD_CHARS) * 0.75);
    return typeof value === "string" ? value : toJson(value);
}

export interface SizeIssue {
    readonly issue: Issue;
    /** Otherwise it is near the limit, or this machine may have a higher one. */
    readonly isFatal: boolean;
}

/** @param config of a stack file. @returns undefined if it is well below the limit */
export function checkConfigSize(config: JsonObject): SizeIssue | undefined {
    const passed = Object.fromEntries(Object.entries(config).map(([key, value]) => [key, toPassedText(value)]));
    const sizeKiB = Buffer.byteLength(`PULUMI_CONFIG=${toJson(passed)}\0`) / 1024;
    if (sizeKiB < WARNING_SHARE * MAX_KIB) return undefined;
    const message = `the configuration has about ${Math.ceil(sizeKiB)} KiB, and on Linux Pulumi cannot pass more than ${MAX_KIB} KiB to a program`;
    const fix = [
        "write hosts as ranges, or move the entries of `hosts` to a file: hostFiles: [{kind: hosts, path: hosts.yaml}]",
        ...workloadTraits.list().flatMap(({ sizeAdvice }) => sizeAdvice ?? []),
    ].join("; ");
    return {
        issue: makeIssue("CONFIG_SIZE", "config", message, { fix }),
        isFatal: sizeKiB > MAX_KIB && process.platform === "linux" && process.arch === "x64",
    };
}

/**
 * One of the site's own scripts on one host, as `bin/setup.js` gets it: the script on standard input, everything else in environment
 * variables. Nothing is an argument, so that no secret is in a process list.
 */
import { createHash } from "node:crypto";
import { homedir } from "node:os";
import { UserError } from "../../common/errors";
import { omitUndefined } from "../../common/json";
import type { Connection } from "../ssh/connection";

/** What the step is, apart from the script and its own variables. */
export interface StepSettings {
    readonly host: string;
    readonly step: string;
    readonly cluster: string;
    readonly version: number;
    readonly timeoutSec: number;
    /** The script that removes what the step has done. */
    readonly undo?: string;
    /** Names of the script's variables that hold secrets. */
    readonly secrets: readonly string[];
    /** The host is declared offline, and is not contacted. @default false */
    readonly isOffline?: boolean;
    /** The host belongs to an elastic pool, so the step is not undone if it does not answer. @default false */
    readonly isDisposable?: boolean;
    /** Counts the runs in which the step was pending. Another number makes the engine start the program again. @default - none */
    readonly attempt?: string;
}

/** Has a file for each step that has run on the host. `inspect` in host_state.py lists them. */
export const STEP_RECORDS = "/var/lib/pulumi-mesos/setup";

/** Follows the digest on standard output if the host has a record of the step. Earlier versions left none. */
export const RECORDED_SUFFIX = " recorded";

/** Begins the line on standard error with which the program says that the script has not run, and why. */
export const PENDING_PREFIX = "pending: ";

/** @param stderr of the program @returns undefined if the step is not pending */
export const findPendingReason = (stderr: unknown): string | undefined =>
    typeof stderr === "string" && stderr.startsWith(PENDING_PREFIX)
        ? stderr.slice(PENDING_PREFIX.length).trim()
        : undefined;

export interface Step extends StepSettings {
    readonly script: string;
    /** See {@link digestStep}. */
    readonly digest: string;
    readonly connection: Connection;
    /** Nova's id, if the host is a virtual machine. */
    readonly machine?: string;
    /** The script's variables. */
    readonly environment: Readonly<Record<string, string>>;
}

const prefix = "PULUMI_MESOS_SETUP_";
/** In front of the script's own variables, which must not change the program that starts it. */
const ownPrefix = `${prefix}ENV_`;

/** Names of the variables. They are in people's states: another name runs every step again. */
export const stepVariables = {
    host: `${prefix}HOST`,
    step: `${prefix}STEP`,
    cluster: `${prefix}CLUSTER`,
    version: `${prefix}VERSION`,
    timeoutSec: `${prefix}TIMEOUT_SEC`,
    undo: `${prefix}UNDO`,
    secrets: `${prefix}SECRETS`,
    connection: `${prefix}CONNECTION`,
    machine: `${prefix}MACHINE`,
    offline: `${prefix}OFFLINE`,
    disposable: `${prefix}DISPOSABLE`,
    attempt: `${prefix}ATTEMPT`,
    /** Counts the times that the host has lost the step. */
    rerun: `${prefix}RERUN`,
} as const;

export const ownVariable = (name: string): string => `${ownPrefix}${name}`;

/** @returns undefined for a variable that is not the script's own */
export const ownVariableName = (variable: string): string | undefined =>
    variable.startsWith(ownPrefix) ? variable.slice(ownPrefix.length) : undefined;

export function formatSettings(settings: StepSettings): Record<string, string> {
    const { host, step, cluster, version, timeoutSec, undo, secrets, isOffline, isDisposable, attempt } = settings;
    return {
        [stepVariables.host]: host,
        [stepVariables.step]: step,
        [stepVariables.cluster]: cluster,
        [stepVariables.version]: String(version),
        [stepVariables.timeoutSec]: String(timeoutSec),
        ...(undo === undefined ? {} : { [stepVariables.undo]: undo }),
        ...(secrets.length === 0 ? {} : { [stepVariables.secrets]: [...secrets].sort().join(",") }),
        ...(isOffline === true && { [stepVariables.offline]: "true" }),
        ...(isDisposable === true && undo !== undefined && { [stepVariables.disposable]: "true" }),
        ...(attempt !== undefined && { [stepVariables.attempt]: attempt }),
    };
}

function mapTexts(value: unknown, change: (text: string) => string): unknown {
    if (typeof value === "string") return change(value);
    if (Array.isArray(value)) return value.map((item) => mapTexts(item, change));
    if (typeof value !== "object" || value === null) return value;
    const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
    return Object.fromEntries(entries.map(([key, item]) => [key, mapTexts(item, change)]));
}

/** The same text for every administrator: files in the home directory begin with `~/`. */
export const formatConnection = (connection: Connection, home = homedir()): string =>
    JSON.stringify(
        mapTexts(omitUndefined({ ...connection, isBastion: undefined, gateways: undefined }), (text) =>
            text.startsWith(`${home}/`) ? `~${text.slice(home.length)}` : text,
        ),
    );

export const parseConnection = (text: string, home = homedir()): Connection =>
    mapTexts(JSON.parse(text), (value) => value.replace(/^~(?=\/)/, home)) as Connection;

/** Whether a change of the variable runs the script again. The others only say how and where it runs. */
export const decidesRun = (variable: string): boolean =>
    variable === stepVariables.version ||
    variable === stepVariables.machine ||
    variable === stepVariables.rerun ||
    ownVariableName(variable) !== undefined;

/** Stands for everything that decides whether the script runs again. */
export function digestStep(script: string, variables: Readonly<Record<string, string | undefined>>): string {
    const deciding = Object.entries(variables)
        .filter(([name]) => decidesRun(name))
        .sort(([a], [b]) => (a < b ? -1 : 1));
    return createHash("sha256")
        .update(JSON.stringify([script, deciding]))
        .digest("hex");
}

/**
 * @param variables of the process
 * @throws {UserError} when one is missing
 */
export function parseStep(script: string, variables: Readonly<Record<string, string | undefined>>): Step {
    const read = (name: keyof typeof stepVariables): string => {
        const value = variables[stepVariables[name]];
        if (value === undefined)
            throw new UserError(`${stepVariables[name]} is not set: only Pulumi starts this program`);
        return value;
    };
    return {
        host: read("host"),
        step: read("step"),
        cluster: read("cluster"),
        version: Number(read("version")),
        timeoutSec: Number(read("timeoutSec")),
        undo: variables[stepVariables.undo],
        secrets: variables[stepVariables.secrets]?.split(",") ?? [],
        isOffline: variables[stepVariables.offline] === undefined ? undefined : true,
        isDisposable: variables[stepVariables.disposable] === undefined ? undefined : true,
        script,
        digest: digestStep(script, variables),
        connection: parseConnection(read("connection")),
        machine: variables[stepVariables.machine],
        environment: Object.fromEntries(
            Object.entries(variables).flatMap(([variable, value]) => {
                const name = ownVariableName(variable);
                return name === undefined || value === undefined ? [] : [[name, value]];
            }),
        ),
    };
}

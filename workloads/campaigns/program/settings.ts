/**
 * Settings of campaigns, for stack files and the program. A *production* runs jobs that differ only in their seed. A *validation* runs a
 * list of inputs through several stages.
 */
import { basename } from "node:path";
import * as z from "zod";
import { plainPathSchema, variableSchema } from "../../../programs/service/settings";

/** The limit of generators such as Pythia 8 (`Random:seed`). */
const MAX_SEED = 900_000_000;

const resources = z
    .strictObject({
        cores: z.int().min(1).default(1).describe("Cores."),
        memMiB: z.int().min(1).default(500).describe("Memory; MiB."),
        diskMiB: z.int().min(1).default(500).describe("Disk space, including the inputs; MiB."),
        gpus: z.int().min(0).default(0).describe("GPUs."),
    })
    .describe("Resources of one task. At least one size of workers must be large enough.");

const onWorkers = z
    .strictObject({
        paths: z.array(plainPathSchema).min(1).describe("Files or folders that tasks must see."),
        waitSec: z
            .int()
            .min(0)
            .default(3600)
            .describe("How long the campaign waits for them on a first worker; seconds."),
        lagSec: z
            .int()
            .min(0)
            .default(1800)
            .describe("How long each task then waits for them on its own host; seconds."),
    })
    .describe("Paths that must be visible where the tasks run, such as a release in /cvmfs.");

const requires = z
    .strictObject({
        paths: z
            .array(plainPathSchema)
            .default([])
            .describe("Files or folders that must exist on the campaign's host."),
        onWorkers: onWorkers.optional(),
        waitSec: z
            .int()
            .min(0)
            .default(0)
            .describe("How long to wait for missing files, such as a release that is being published; seconds."),
        freeMiB: z.int().min(0).default(0).describe("Free disk space for the results; MiB."),
        freeInodes: z.int().min(0).default(0).describe("Free inodes for the results."),
        credential: z
            .strictObject({
                file: plainPathSchema.describe("Certificate or proxy, in PEM format."),
                days: z.number().min(0).default(7).describe("Minimum remaining validity; days."),
            })
            .optional()
            .describe("A credential that must stay valid during the run. Default: none."),
    })
    .prefault({})
    .describe("Requirements that are checked before the first task starts.");

const taskCredential = z
    .strictObject({
        file: plainPathSchema.describe("Grid proxy (PEM) or JSON Web Token on the host. You can renew it at any time."),
        variable: variableSchema
            .default("X509_USER_PROXY")
            .describe("Environment variable that gives tasks the path of their copy, e.g. `BEARER_TOKEN_FILE`."),
        hours: z
            .number()
            .min(0)
            .default(1)
            .describe("Minimum remaining validity, at least the duration of a task; hours."),
    })
    .describe("A credential that is sent with each task.");

/** Without a login or a query, which could carry secrets into logs. */
const XROOTD_URL = /^x?roots?:\/\/(?:[\w.-]+|\[[\da-fA-F:]+\])(?::\d{1,5})?\/\/[^\s'"?\\]*$/;
const XROOTD_FORM = "like root://HOST[:PORT]//PATH, with two slashes before the path and no login or query";

export const isXrootdUrl = (text: string): boolean => XROOTD_URL.test(text);

const input = z
    .string()
    .refine((text) => plainPathSchema.safeParse(text).success || (isXrootdUrl(text) && !text.endsWith("/")), {
        error: `must be a file's absolute path without spaces or quotes, or ${XROOTD_FORM}`,
    });

const common = {
    files: z
        .array(plainPathSchema)
        .default([])
        .describe("Programs and data on the host that are copied into the folder of each task."),
    resources: resources.prefault({}),
    requires,
    credentials: z
        .array(taskCredential)
        .optional()
        .describe("Credentials for the tasks. Renewing one does not start a new run. Default: none."),
    upload: z
        .string()
        .regex(XROOTD_URL, { error: `must be ${XROOTD_FORM}` })
        .optional()
        .describe(
            "XRootD folder to which tasks upload the campaign's results: `root://HOST//PATH`. Default: results are kept on the host.",
        ),
    retries: z
        .int()
        .min(0)
        .max(100)
        .default(3)
        .describe("How often a failed task is retried. Lost workers do not count."),
};

export const productionFields = {
    ...common,
    jobs: z.int().min(1).max(1_000_000).describe("Number of jobs. You can add jobs later; finished ones are kept."),
    eventsPerJob: z.int().min(1).describe("Number of events in each job."),
    seed: z
        .int()
        .min(1)
        .max(MAX_SEED)
        .describe(
            `Seed of the first job; each further job adds 1. Seeds are at most ${MAX_SEED}, and productions must not share any.`,
        ),
    command: z
        .string()
        .min(1)
        .describe("Shell command of a job, with the placeholders `{seed}`, `{events}`, `{job}` and `{output}`."),
    extension: z
        .string()
        .regex(/^[A-Za-z0-9.]+$/, { error: "must be letters, digits and dots" })
        .default("out")
        .describe("File name extension of the results: `job-000001.EXTENSION`."),
    chunk: z.int().min(1).max(10_000).default(1000).describe("Number of jobs that are handed to Work Queue together."),
};

const stage = z
    .strictObject({
        name: z
            .string()
            .regex(/^[a-z][a-z0-9-]*$/, { error: "must be lower-case letters, digits and dashes" })
            .describe("E.g. `reconstruction`, `merge`, `qa`."),
        kind: z
            .enum(["each", "merge"])
            .describe(
                "`each`: one task for each file of the previous stage; `merge`: combines all files into one, in steps of `fanIn`.",
            ),
        command: z
            .string()
            .min(1)
            .describe(
                "Shell command of a task, with the placeholders `{input}` (in a merge: `{inputs}`) and `{output}`.",
            ),
        extension: z
            .string()
            .regex(/^[A-Za-z0-9.]+$/, { error: "must be letters, digits and dots" })
            .default("out")
            .describe("File name extension of the stage's results."),
        fanIn: z.int().min(2).default(10).describe("Maximum number of files that one task merges."),
        resources: resources.optional().describe("Resources of one task. Default: those of the validation."),
    })
    .describe("A stage. Its inputs are the results of the previous stage, or the validation's inputs.");

export const validationFields = {
    ...common,
    inputs: z
        .array(input)
        .min(1)
        .describe("Files on the host or `root://` URLs, each for one task of the first stage."),
    stages: z.array(stage).min(1).describe("Stages, in order."),
};

export const productionSchema = z.strictObject({ kind: z.literal("production"), ...productionFields });
export const validationSchema = z.strictObject({ kind: z.literal("validation"), ...validationFields });

/** The file that the program reads. */
export const campaignSchema = z.strictObject({
    name: z.string(),
    /** Contains the folders of all runs. */
    dir: plainPathSchema,
    catalogs: z.array(z.string()).min(1),
    /** File with the password for the manager's workers. */
    passwordFile: plainPathSchema.optional(),
    /** Port of the manager. */
    port: z.int(),
    statusPort: z.int(),
    work: z.discriminatedUnion("kind", [productionSchema, validationSchema]),
});

export type Production = z.output<typeof productionSchema>;
export type Validation = z.output<typeof validationSchema>;
export type Work = Production | Validation;
export type Campaign = z.output<typeof campaignSchema>;
export type CampaignText = z.input<typeof campaignSchema>;
export type TaskCredential = z.output<typeof taskCredential>;
export type Resources = Production["resources"];

export const seedsOf = ({ seed, jobs }: Pick<Production, "seed" | "jobs">): readonly [first: number, last: number] => [
    seed,
    seed + jobs - 1,
];

export interface WorkFault {
    /** E.g. `stages[0].command`. */
    readonly path: string;
    readonly message: string;
    readonly value?: unknown;
    readonly allowed?: string;
}

/** @param required placeholders that the command must use, out of all that are `allowed` */
function commandFaults(
    path: string,
    command: string,
    required: readonly string[],
    allowed: readonly string[],
): WorkFault[] {
    const used = new Set(Array.from(command.matchAll(/\{([a-z]+)\}/g), ([, name = ""]) => name));
    const missing = required.filter((name) => !used.has(name));
    const unknown = [...used].filter((name) => !allowed.includes(name));
    return [
        ...missing.map((name) => ({ path, message: `the command does not use {${name}}`, value: command })),
        ...unknown.map((name) => ({
            path,
            message: `{${name}} is not a placeholder of this command`,
            value: command,
            allowed: allowed.map((placeholder) => `{${placeholder}}`).join(", "),
        })),
    ];
}

/** The shell and makeflow need no quotes for these names. */
const PLAIN_NAME = /^[A-Za-z0-9][A-Za-z0-9._+-]*$/;
/** Names that the campaign itself uses in a run's folder. */
const RESERVED_NAMES = ["in", "results", "logs", "task.sh", "summary.json", "summary.html", "summary.svg", "check"];

function fileFaults(files: readonly string[]): WorkFault[] {
    const names = files.map((file) => basename(file));
    return names.flatMap((name, index): WorkFault[] => {
        const path = `files[${index}]`;
        if (!PLAIN_NAME.test(name)) {
            const allowed = "letters, digits, . _ + -";
            return [{ path, message: "tasks cannot use a file with this name", value: name, allowed }];
        }
        if (names.indexOf(name) !== index) {
            return [{ path, message: "another file has the same name", value: name }];
        }
        const isReserved = RESERVED_NAMES.includes(name) || name.startsWith("chunk-");
        return isReserved ? [{ path, message: "this name is reserved for the campaign's own files", value: name }] : [];
    });
}

function credentialFaults({ credentials = [], files }: Work): WorkFault[] {
    return credentials.flatMap(({ file, variable }, index): WorkFault[] => {
        if (files.includes(file)) {
            const message = "remove this file from `files`, where each renewal would start a new run";
            return [{ path: `credentials[${index}].file`, message, value: file }];
        }
        if (credentials.findIndex((other) => other.variable === variable) === index) return [];
        return [
            {
                path: `credentials[${index}].variable`,
                message: "another credential uses this variable",
                value: variable,
            },
        ];
    });
}

function productionFaults(work: Production): WorkFault[] {
    const faults = commandFaults("command", work.command, ["seed", "output"], ["seed", "events", "job", "output"]);
    const [, lastSeed] = seedsOf(work);
    if (lastSeed > MAX_SEED) {
        const message = `the seed of the last job is ${lastSeed}`;
        faults.push({ path: "seed", message, value: work.seed, allowed: `at most ${MAX_SEED}` });
    }
    return faults;
}

function validationFaults({ stages, inputs }: Validation): WorkFault[] {
    const faults = stages.flatMap(({ name, kind, command }, index) => {
        const placeholders = [kind === "each" ? "input" : "inputs", "output"];
        const stageFaults = commandFaults(`stages[${index}].command`, command, placeholders, placeholders);
        if (stages.findIndex((stage) => stage.name === name) !== index) {
            stageFaults.push({
                path: `stages[${index}].name`,
                message: "another stage has the same name",
                value: name,
            });
        }
        return stageFaults;
    });
    inputs.forEach((path, index) => {
        if (inputs.indexOf(path) !== index) {
            faults.push({ path: `inputs[${index}]`, message: "this input is listed twice", value: path });
        }
    });
    return faults;
}

/** Finds the faults that the schema cannot express. */
export const workFaults = (work: Work): WorkFault[] => [
    ...fileFaults(work.files),
    ...credentialFaults(work),
    ...(work.kind === "production" ? productionFaults(work) : validationFaults(work)),
];

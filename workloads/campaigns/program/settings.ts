/**
 * Settings of campaigns, for stack files and the program. A *production* runs jobs that differ only in their seed. A *validation* runs a
 * list of inputs through several stages.
 */
import * as z from "zod";
import { plainPathSchema, variableSchema } from "../../../programs/service/settings";

/** The limit of generators such as Pythia 8 (`Random:seed`). */
export const MAX_SEED = 900_000_000;

const resources = z
    .strictObject({
        cores: z.int().min(1).default(1).describe("Cores."),
        memMiB: z.int().min(1).default(500).describe("Memory; MiB."),
        diskMiB: z.int().min(1).default(500).describe("Disk space, including the inputs; MiB."),
        gpus: z.int().min(0).default(0).describe("GPUs."),
    })
    .describe(
        "Resources of one task. It runs alone on a worker of this size, and fails if it uses more memory or disk space.",
    );

export const onWorkers = z
    .strictObject({
        paths: z.array(plainPathSchema).min(1).describe("Files or folders that tasks must see."),
        waitSec: z
            .int()
            .min(0)
            .default(3600)
            .describe("How long the campaign waits for these paths to appear on a first worker; seconds."),
        lagSec: z
            .int()
            .min(0)
            .default(1800)
            .describe("How long each task then waits for these paths on its own host; seconds."),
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
            .optional()
            .describe(
                "Minimum remaining validity for a task to start; hours. Default: 1 hour for a proxy, 5 minutes for a token.",
            ),
    })
    .describe("A credential that each task fetches by HTTPS.");

/** Without a login or a query, which could carry secrets into logs. */
const XROOTD_URL = /^x?roots?:\/\/(?:[\w.-]+|\[[\da-fA-F:]+\])(?::\d{1,5})?\/\/[^\s'"?\\]*$/;
const HTTPS_URL = /^https:\/\/(?:[\w.-]+|\[[\da-fA-F:]+\])(?::\d{1,5})?\/[^\s'"?#\\]*$/;
const REDIRECT_TARGET = /^https?:\/\/(?:(?:\*\.)?[a-z\d_-]+(?:\.[a-z\d_-]+)*|\[[\da-f:]+\])$/;
const STORAGE_URL = new RegExp(`${XROOTD_URL.source}|${HTTPS_URL.source}`);
const URL_FORM =
    "like root://HOST[:PORT]//PATH (with two slashes before the path) or https://HOST[:PORT]/PATH, with no login or query";
export const INPUT_FORM = `a file's absolute path without spaces or quotes, or ${URL_FORM}`;

export const isStorageUrl = (text: string): boolean => STORAGE_URL.test(text);

export const isInput = (text: string): boolean =>
    isStorageUrl(text) ? !text.endsWith("/") : plainPathSchema.safeParse(text).success;

const extension = z.string().regex(/^[A-Za-z0-9.]+$/, { error: "must be letters, digits and dots" });
const timeLimitSec = z.int().min(1).optional();
const fanIn = z.int().min(2).default(10).describe("Maximum number of files that one task merges.");

const outputs = z
    .array(
        z.string().regex(/^(?:\{output\}[._+-]|[A-Za-z0-9])[A-Za-z0-9._+-]*$/, {
            error: "must be a file name of letters, digits and . _ + -, which may begin with {output}",
        }),
    )
    .optional()
    .describe(
        "Further files that each task must write: `xsec.txt` is kept as `results/TASK.xsec.txt`, and `{output}.idx` under its own name. Default: none.",
    );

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
    trustedRedirects: z
        .array(
            z.string().regex(REDIRECT_TARGET, {
                error: "must be like https://HOST or https://*.DOMAIN (or http://), in lower case, with no port or path",
            }),
        )
        .optional()
        .describe(
            "Other hosts to which `https://` storage may redirect. `https://HOST` and `https://*.DOMAIN` get the token if they demand it. `http://HOST` and `http://*.DOMAIN` allow unencrypted transfers, without the token. Default: none.",
        ),
    upload: z
        .string()
        .regex(STORAGE_URL, { error: `must be ${URL_FORM}` })
        .optional()
        .describe(
            "Folder to which tasks upload the campaign's results: `root://HOST//PATH` or `https://HOST/PATH`. Default: results are kept on the host.",
        ),
    retries: z
        .int()
        .min(0)
        .max(100)
        .default(3)
        .describe("How often a failed task is retried, on another host if there is one. Lost workers do not count."),
    timeLimitSec: timeLimitSec.describe(
        "Time on a worker after which a task is ended and counts as failed; seconds. Default: no limit.",
    ),
};

const stageLimits = {
    resources: resources.optional().describe("Resources of one task. Default: those of the campaign."),
    timeLimitSec: timeLimitSec.describe("Time limit of one task; seconds. Default: that of the campaign."),
};

const merge = z
    .strictObject({
        command: z
            .string()
            .min(1)
            .describe(
                "Shell command with the placeholders `{inputs}` and `{output}`. It must also accept its own results as inputs.",
            ),
        extension: extension.optional().describe("File name extension of the merged files. Default: that of the jobs."),
        outputs,
        fanIn,
        ...stageLimits,
    })
    .describe(
        "Combines the jobs' results into one, in steps of `fanIn`. Changing it repeats no job. Default: no merge.",
    );

export const productionFields = {
    ...common,
    release: z
        .string()
        .min(1)
        .optional()
        .describe(
            "`RELEASE` or `RELEASE.BUILDER` of `workloads.builds`, or one of its runs. The production takes the latest run when it begins, and stays with it. Jobs start with its environment, and `{release}` is its folder. Default: none.",
        ),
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
    extension: extension.default("out").describe("File name extension of the results: `job-000001.EXTENSION`."),
    chunk: z
        .int()
        .min(1)
        .optional()
        .describe(
            "Maximum number of jobs that run or wait in Work Queue at a time. You can change it while the run goes on. Default: as many as the workers can take.",
        ),
    outputs,
    maxFailedPercent: z
        .number()
        .min(0)
        .lt(100)
        .optional()
        .describe("Share of the jobs that may fail in a production that passes; percent. Default: 0."),
    allowIdenticalResults: z
        .boolean()
        .optional()
        .describe(
            "Allows jobs to write identical `{output}` files. Otherwise, identical results fail the production unless they could be a coincidence. Changing this setting repeats no job. Default: false.",
        ),
    merge: merge.optional(),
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
        extension: extension.default("out").describe("File name extension of the stage's results."),
        outputs,
        verdict: z
            .boolean()
            .optional()
            .describe(
                "Exit status 1 means that the input differs from the reference: the task keeps its files and is not retried, and the validation does not pass. Default: false.",
            ),
        fanIn,
        ...stageLimits,
    })
    .describe("A stage. Its inputs are the results of the previous stage, or the validation's inputs.");

export const validationFields = {
    ...common,
    release: z
        .string()
        .min(1)
        .optional()
        .describe(
            "`RELEASE` or `RELEASE.BUILDER` of `workloads.builds`. Each of its published runs is validated. Tasks start with its environment; `{release}` is its folder, and `{reference}` is the file that corresponds to `{input}` in the last good run. Default: the validation runs once.",
        ),
    keepRuns: z
        .int()
        .min(1)
        .optional()
        .describe(
            "With `release`, the number of runs whose results and reports are kept, besides the last good one. Default: 10.",
        ),
    inputs: z
        .array(z.string().refine(isInput, { error: `must be ${INPUT_FORM}` }))
        .default([])
        .describe("Files on the host, or `root://` or `https://` URLs, each for one task of the first stage."),
    inputList: plainPathSchema.optional().describe("File on the host with one input on each line."),
    inputsFrom: plainPathSchema.optional().describe("Folder of the production whose results are the inputs."),
    stages: z.array(stage).min(1).describe("Stages, in order."),
};

export const productionSchema = z.strictObject({ kind: z.literal("production"), ...productionFields });
export const validationSchema = z.strictObject({ kind: z.literal("validation"), ...validationFields });

/** Where a campaign finds the release that its work names. */
const releasesSchema = z.strictObject({
    /** Address of the build store's page. */
    store: z.string(),
    build: z.string(),
    /** Set if it names a single run. */
    run: z.string().optional(),
    delivery: z.string(),
    format: z.enum(["cvmfs", "tarball"]),
    /** The store's name for this campaign, and the file with their common key. @default - nothing is signed */
    identity: z.strictObject({ part: z.string(), keyFile: plainPathSchema }).optional(),
    everySec: z.number().positive().optional(),
});

/** As `describeWorkerEnvironment` returns it. */
const workersSchema = z.strictObject({
    digest: z.string(),
    image: z.string().optional(),
    environment: z.record(z.string(), z.string()).readonly(),
    volumes: z.array(z.strictObject({ host: z.string(), container: z.string(), readOnly: z.boolean() })).readonly(),
});

export type ReleasesConfig = z.output<typeof releasesSchema>;

export interface UsedRelease extends Pick<ReleasesConfig, "format"> {
    readonly run: string;
    readonly version: string;
    /** A folder in CVMFS, or the URL of a tarball. */
    readonly location: string;
    /** The run with which a validation compares it. */
    readonly reference?: string | undefined;
}

export interface RunFolder {
    readonly path: string;
    /** As `identifyRun` returns it. */
    readonly identity: string;
    /** In the order of the work's `files`. */
    readonly files: readonly { readonly source: string; readonly sha256: string }[];
    /** `LOCATION` or `LOCATION SHA256`. */
    readonly inputs: readonly string[];
}

/** The published run that a campaign works on now. */
export interface Assignment {
    readonly folder: RunFolder;
    readonly release: UsedRelease;
    /** On the campaign's host. */
    readonly tarball: string | undefined;
    /** Of the validation of the last good run. */
    readonly referenceFolder?: string | undefined;
    /** Why it cannot pass, even if all tasks agree. */
    readonly doubt?: string | undefined;
}

/** The file that the program reads. */
export const campaignSchema = z.strictObject({
    name: z.string(),
    /** Contains the folders of all runs. */
    dir: plainPathSchema,
    catalogs: z.array(z.string()).min(1),
    /** File with the password for the manager's workers. */
    passwordFile: plainPathSchema.optional(),
    /** No other project has that password. Only its user's group can read its runs, and only its owner the output of its tasks. @default false */
    isPrivate: z.boolean().optional(),
    /** Encrypts the workers' connections. If it is only `wanted`, a library that lacks TLS does without. @default - plain text */
    tls: z.enum(["wanted", "required"]).optional(),
    /** File with the owner's token. Without it, the page only shows the status. */
    tokenFile: plainPathSchema.optional(),
    /** JSON file with the stack file's names of hosts by address. @default - hosts have the names that their workers report */
    hostNamesFile: plainPathSchema.optional(),
    /** A Python that has Work Queue's library. @default - the first that has it, of the PATH's and the system's */
    python: plainPathSchema.optional(),
    /** How long it can take until an idle worker is replaced by one on another host. */
    replaceWorkerSec: z.number().positive().default(10),
    /** Where tasks reach `statusPort`. @default - the host's first address */
    address: z.string().optional(),
    /** Of the largest agent, and so the most that a merge asks for. @default - no limit */
    workerDiskMiB: z.int().optional(),
    /** URLs of the members of Work Queue's framework, which knows why a worker has ended. */
    frameworkUrls: z.array(z.string()).optional(),
    /** Port of the manager. */
    port: z.int(),
    statusPort: z.int(),
    releases: releasesSchema.optional(),
    /** What its workers give to the tasks. @default - any worker will do */
    workers: workersSchema.optional(),
    /** The files and the list that come from the project, so that a preview announces their changes. @default - none do */
    projectFiles: z.array(plainPathSchema).optional(),
    work: z.discriminatedUnion("kind", [productionSchema, validationSchema]),
});

export type Production = z.output<typeof productionSchema>;
export type Validation = z.output<typeof validationSchema>;
export type Work = Production | Validation;
/** With `releases`, the program adds either its assignment, or what it is waiting for. */
export type Campaign = z.output<typeof campaignSchema> & {
    readonly assignment?: Assignment;
    readonly awaited?: string;
};
export type CampaignText = z.input<typeof campaignSchema>;
export type TaskCredential = z.output<typeof taskCredential>;
export type Resources = Production["resources"];

type Seeds = readonly [first: number, last: number];

export const seedsOf = ({ seed, jobs }: Pick<Production, "seed" | "jobs">): Seeds => [seed, seed + jobs - 1];

/** Name of the campaign's Work Queue project. */
export const projectOf = ({ name, work }: Pick<Campaign, "name" | "work">): string => `${work.kind}-${name}`;

/** Settings of release builds and of their store, for stack files and programs. They name files with credentials, but contain none. */
import { z } from "zod";
import { plainPathSchema, variableSchema } from "../service/settings";

/** All that aliBuild 1.17 accepts as `--architecture`. */
export const ARCHITECTURES = [
    ...["slc6_x86-64", "slc7_x86-64", "slc8_x86-64", "slc9_x86-64", "slc10_x86-64", "slc9_aarch64", "slc7_ppc64"],
    ...["ubuntu2004_x86-64", "ubuntu2204_x86-64", "ubuntu2404_x86-64", "fedora33_x86-64", "fedora34_x86-64"],
] as const;

/** Names of packages and sources, which become parts of paths. */
export const nameSchema = z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9._+-]*$/, { error: "must be letters, digits, dots, dashes, + and _" });

/** `https://…`, `git://…`, `ssh://…` or `file:///…`, without a password. */
const urlSchema = z.string().regex(/^[a-z][a-z+]*:\/\/(?!\/?[^/]*:[^/]*@)[^\s'"]+$/, {
    error: "must be a URL without a password; credentials go into `mirror.credentialFile`",
});

export const mirrorSourcesSchema = z
    .record(z.string().regex(/^[a-z0-9][a-z0-9._+-]*$/, { error: "must be lower-case" }), urlSchema)
    .default({})
    .describe(
        "Git repositories, including the recipes', by the name of their package in lower case. Builders read them only from the mirror.",
    );

const recipesSchema = z
    .strictObject({
        source: z
            .string()
            .min(1)
            .describe(
                "Git repository of aliBuild's recipes: a name from `mirror.sources`, or a URL that builders can reach.",
            ),
        ref: z
            .string()
            .regex(/^[A-Za-z0-9][A-Za-z0-9._/+-]*$/, { error: "must be a branch, a tag or a commit" })
            .default("HEAD")
            .describe("Branch, tag or commit."),
    })
    .describe("The recipes for the packages.");

const qaSchema = z
    .strictObject({
        command: z
            .string()
            .min(1)
            .describe(
                "Shell command that runs after the build. Files in `$QA_RESULTS` are kept. `$RECIPES` is the folder of the recipes, and `$INSTALLED/PACKAGE/latest` that of a package.",
            ),
        timeoutSec: z.int().min(1).default(3600).describe("Time limit; seconds."),
    })
    .describe("Quality checks that must succeed before the packages are published.");

/** Settings of a release that both stack files and the build program use. */
export const releaseFields = {
    recipes: recipesSchema,
    packages: z.array(nameSchema).min(1).describe("Packages to build, together with their dependencies."),
    defaults: nameSchema.default("release").describe("aliBuild's defaults: `defaults-NAME.sh` in the recipes."),
    arguments: z.array(z.string().min(1)).default([]).describe("Additional arguments for `aliBuild build`."),
    environment: z
        .record(variableSchema, z.string())
        .default({})
        .describe("Environment variables for the build and QA. Secrets are not allowed."),
    qa: qaSchema.optional().describe("Default: packages are published without QA."),
    timeoutSec: z.int().min(1).default(28_800).describe("Time limit for the build; seconds."),
};

/** Settings of the store that both stack files and the store program use. */
export const storeFields = {
    keepRuns: z.int().min(1).default(50).describe("Number of runs of each build whose results and logs are kept."),
    freeMiB: z
        .int()
        .min(0)
        .default(10_000)
        .describe("Disk space that must stay free; MiB. Below this, nothing is published, and a new store is refused."),
    lostSec: z
        .int()
        .min(5)
        .default(180)
        .describe("A run is lost when its builder has not reported for this time; seconds."),
};

/** Settings that a build's job passes to the program. */
export const buildSchema = z.strictObject({
    name: nameSchema,
    architecture: z.enum(ARCHITECTURES),
    ...releaseFields,
    /** Number of parallel jobs in aliBuild. */
    jobs: z.int().min(1),
    program: plainPathSchema.default("/usr/bin/aliBuild"),
    store: z.strictObject({
        /** `host:port` of the rsync server. */
        rsync: z.string(),
        /** URL of the store's page. */
        url: z.string(),
        user: z.string(),
        passwordFile: plainPathSchema,
    }),
    mirror: z.strictObject({
        /** `git://host:port`. */
        url: z.string(),
        sources: mirrorSourcesSchema,
        /** Folder for this host's copies. */
        dir: plainPathSchema,
    }),
    heartbeatSec: z.number().min(0.1).default(10),
    /** How long a build waits for an unavailable store. */
    patienceSec: z.number().min(1).default(1800),
});

/** Scheduled runs that are replaced if their host is lost. */
const patrolSchema = z.strictObject({
    /** Metronome's servers. */
    urls: z.array(z.string()).min(1),
    /** Certificates of the authorities for Metronome's servers, PEM. */
    ca: z.string().optional(),
    jobs: z.array(z.strictObject({ job: z.string(), build: nameSchema, startWithinSec: z.int().min(1) })),
    everySec: z.number().min(0.1).default(10),
});

/** Settings that the store's app passes to the program. */
export const storeSchema = z.strictObject({
    dir: plainPathSchema,
    ...storeFields,
    ports: z.strictObject({ rsync: z.int(), git: z.int(), page: z.int() }),
    user: z.string(),
    secretsFile: plainPathSchema,
    mirror: z.strictObject({
        everySec: z.number().min(0.1),
        sources: mirrorSourcesSchema,
        credentialFile: plainPathSchema.optional(),
    }),
    patrol: patrolSchema.optional(),
    /** Addresses of the deliveries' pages, by name. */
    deliveries: z.record(z.string(), z.string()).optional(),
});

export type PatrolConfig = z.output<typeof patrolSchema>;
export type Build = z.output<typeof buildSchema>;
/** Settings as they may be written: defaults may be omitted. */
export type BuildText = z.input<typeof buildSchema>;
export type StoreConfig = z.output<typeof storeSchema>;
export type StoreText = z.input<typeof storeSchema>;

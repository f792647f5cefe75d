/** Settings of release builds and of their store, for stack files and programs. They name files with credentials, but contain none. */
import * as z from "zod";
import { plainPathSchema, variableSchema } from "../../../programs/service/settings";

/** aliBuild's name of a system and a processor. It becomes part of paths and of aliBuild's regular expressions. */
export const architectureSchema = z.string().regex(/^[a-z][a-z0-9]*_[a-z][a-z0-9-]*$/, {
    error: "must be SYSTEM_PROCESSOR as `aliBuild architecture` prints it, such as slc9_x86-64 or slc10_aarch64",
});

/** Names of packages and sources, which become parts of paths. */
export const nameSchema = z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9._+-]*$/, { error: "must be letters, digits, dots, dashes, + and _" });

/** `https://…`, `git://…`, `ssh://…` or `file:///…`, without a password. */
export const urlSchema = z.string().regex(/^[a-z][a-z+]*:\/\/(?!\/?[^/]*:[^/]*@)[^\s'"]+$/, {
    error: "must be a URL without a password; credentials go into `mirror.credentialFile`",
});

export const httpUrlSchema = z.string().regex(/^https?:\/\/[^\s/@?#]+(\/[^\s?#]*)?$/, {
    error: "must be an http or https URL without a login or a query",
});

export const networksSchema = z.array(
    z.string().regex(z.regexes.cidrv4, { error: "must be a network such as 10.1.2.0/24" }),
);

export const refSchema = z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9._/+-]*$/, { error: "must be a branch, a tag or a commit" });

export const mirrorSourcesSchema = z
    .record(z.string().regex(/^[a-z0-9][a-z0-9._+-]*$/, { error: "must be lower-case" }), urlSchema)
    .default({})
    .describe(
        "Git repositories, including the recipes', by the name of their package in lower case. Builders read them only from the mirror. A build fails if its recipe has another URL, unless `replaces` lists that URL.",
    );

export const replacesSchema = z
    .record(z.string(), z.array(z.string().min(1)))
    .optional()
    .describe("Other URLs in recipes that a source replaces, by the name of the source. Default: none.");

const recipesSchema = z
    .strictObject({
        source: z
            .string()
            .min(1)
            .describe(
                "Git repository of aliBuild's recipes: a name from `mirror.sources`, or a URL that builders can reach.",
            ),
        ref: refSchema.default("HEAD").describe("Branch, tag or commit."),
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
    tags: z
        .record(nameSchema, refSchema)
        .optional()
        .describe("Tags, branches or commits to build instead of those in the recipes, by package. Default: none."),
    arguments: z.array(z.string().min(1)).default([]).describe("Additional arguments for `aliBuild build`."),
    environment: z
        .record(variableSchema, z.string())
        .default({})
        .describe(
            "Environment variables for the build and QA. They change the hashes of all packages, so only builds with the same variables share packages. Secrets are not allowed.",
        ),
    qa: qaSchema.optional().describe("Default: packages are published without QA."),
    timeoutSec: z.int().min(1).default(28_800).describe("Time limit for the build; seconds."),
};

/** Settings of the store that both stack files and the store program use. */
export const storeFields = {
    keepRuns: z.int().min(1).default(50).describe("Number of runs of each build whose results and logs are kept."),
    keepReleases: z
        .int()
        .min(1)
        .optional()
        .describe(
            "Number of published runs of each build whose packages are kept. Packages that only older runs use are deleted. Default: all, until less than `freeMiB` is free; then the oldest runs are deleted, except the newest 5 of each build.",
        ),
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

/**
 * Settings that a build's job passes to the program. Hosts may have an older program, which rejects unknown fields: a new field is
 * written only if the stack file uses it.
 */
export const buildSchema = z.strictObject({
    name: nameSchema,
    architecture: architectureSchema,
    ...releaseFields,
    /** Variables that are not part of hashes. */
    hostEnvironment: z.record(variableSchema, z.string()).default({}),
    publicStores: z.array(httpUrlSchema).default([]),
    /** Set for the check of a pull request: the name of its repository in `mirror.sources`. */
    checkedSource: z.string().optional(),
    /** Set for a release that follows tags. If no tag waits, a run builds the last one again, or with a schedule the declared sources. */
    follow: z.strictObject({ source: z.string(), hasSchedule: z.boolean() }).optional(),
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
        /** Those that have signed the page's certificate. @default - it has none */
        authoritiesFile: plainPathSchema.optional(),
    }),
    mirror: z.strictObject({
        /** `git://host:port`. */
        url: z.string(),
        sources: mirrorSourcesSchema,
        replaces: replacesSchema,
        /** Folder for this host's copies. */
        dir: plainPathSchema,
    }),
    heartbeatSec: z.number().min(0.1).default(10),
    /** How long a build waits for an unavailable store. */
    patienceSec: z.number().min(1).default(1800),
});

/** The rsync user and module with which checks upload their logs. They cannot publish. */
export const CHECK_LOGIN = { user: "checker", module: "checks" } as const;
/** Checks upload here. Nothing in it is ever published. */
export const CHECK_UPLOADS = "checks/incoming";
/** The names of the builds and runs of checks begin with it. Those of releases are in lower case. */
export const CHECK_PREFIX = "PR.";

/** Settings of a check of pull requests that both stack files and the store program use. */
export const checkFields = {
    forge: z.enum(["github", "gitlab"]).describe("Kind of server that has the repository."),
    branches: z
        .array(refSchema)
        .min(1)
        .optional()
        .describe("Only pull requests to these branches are checked. Default: all."),
    trustedUsers: z
        .array(z.string().min(1))
        .default([])
        .describe(
            "Logins that are trusted like the repository's members: their pull requests need no approval, and they can approve those of others.",
        ),
    parallel: z.int().min(1).default(2).describe("Number of checks that run at a time on each builder's pool."),
    everySec: z.int().min(1).default(60).describe("Interval at which the open pull requests are read; seconds."),
    retrySec: z
        .int()
        .min(60)
        .default(86_400)
        .describe("A check that has failed is repeated after this time, when no other is waiting; seconds."),
};

const checkSchema = z.strictObject({
    name: nameSchema,
    ...checkFields,
    api: httpUrlSchema,
    repository: z.string(),
    tokenFile: plainPathSchema,
    /** `context` is the name of the status on the forge. */
    builds: z.array(z.strictObject({ job: z.string(), build: nameSchema, context: z.string() })),
});

const checksSchema = z.object({
    /** The store's page, for links in statuses. */
    url: z.string(),
    repositories: z.array(checkSchema),
});

export const followFields = {
    source: z
        .string()
        .min(1)
        .describe("The repository with the tags, from `mirror.sources`: that of a package, or of the recipes."),
    tags: z
        .string()
        .regex(/^[A-Za-z0-9*?][A-Za-z0-9._/+*?-]*$/, {
            error: "must be a pattern such as v*, in which * stands for any text and ? for one character",
        })
        .describe("Pattern of the tags, such as `v*`: `*` stands for any text, and `?` for one character."),
    everySec: z.int().min(1).default(60).describe("Interval at which the tags are read; seconds."),
};

const followSchema = z.strictObject({ job: z.string(), build: nameSchema, ...followFields });

/** The campaigns that use a build's runs. */
export const chainSchema = z.strictObject({
    /** Addresses of their pages, by name. */
    validations: z.record(z.string(), z.string()),
    /** Those that a run must pass to be released. */
    waitFor: z.array(z.string()),
    /** Runs that productions name. */
    pinned: z.array(z.string()),
});

/** Settings that the store's app passes to the program. `up` installs the program before it changes the app, so earlier fields are ignored. */
export const storeSchema = z.object({
    dir: plainPathSchema,
    ...storeFields,
    ports: z.strictObject({ rsync: z.int(), git: z.int(), page: z.int() }),
    user: z.string(),
    secretsFile: plainPathSchema,
    mirror: z.strictObject({
        everySec: z.number().min(0.1),
        sources: mirrorSourcesSchema,
        credentialFile: plainPathSchema.optional(),
        automatic: z.boolean().default(true),
    }),
    /** Set if there are releases or checks. */
    launcher: z.strictObject({ settingsFile: plainPathSchema, tokenFile: plainPathSchema }).optional(),
    checks: checksSchema.optional(),
    follow: z.object({ builds: z.array(followSchema) }).optional(),
    /** By build. */
    chains: z.record(z.string(), chainSchema).optional(),
    /** The networks that may read a private store. With them, it is private in any case. */
    readers: networksSchema.optional(),
    /** Has the `zk://` address of the ledger's second copy, with a login. @default - no decision is confirmed */
    zookeeperFile: plainPathSchema.optional(),
    /** Has the release manager's token. */
    tokenFile: plainPathSchema.optional(),
    /** Addresses of the deliveries' pages, by name. */
    deliveries: z.record(z.string(), z.string()).optional(),
    /** JSON file with the same for the productions that use a release. The store need not restart for another one. */
    productionsFile: plainPathSchema.optional(),
    /** Has a file `KIND-NAME` with the key of each delivery and campaign. @default - their answers are not signed */
    keysDir: plainPathSchema.optional(),
});

export type ChainConfig = z.output<typeof chainSchema>;
export type FollowConfig = z.output<typeof followSchema>;
export type CheckConfig = z.output<typeof checkSchema>;
export type ChecksConfig = z.output<typeof checksSchema>;
export type Build = z.output<typeof buildSchema>;
/** Settings as they may be written: defaults may be omitted. */
export type BuildText = z.input<typeof buildSchema>;
export type StoreConfig = z.output<typeof storeSchema>;
export type StoreText = z.input<typeof storeSchema>;

/** What a builder reports about its run, and what the store keeps of it. */
import * as z from "zod";
import { architectureSchema, nameSchema } from "./settings";

export const packageSchema = z.strictObject({
    name: nameSchema,
    /** Part of a file name, like the revision. */
    version: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._+~-]*$/),
    revision: z.string().regex(/^[1-9]\d*$/),
    hash: z.string().regex(/^[0-9a-f]{40}$/),
    /** The package comes from the store. */
    reused: z.boolean(),
    /** Digest of the tarball of a new package. */
    sha256: z
        .string()
        .regex(/^[0-9a-f]{64}$/)
        .optional(),
});

/** Sent repeatedly during a run. */
export const progressSchema = z.strictObject({
    build: nameSchema,
    run: nameSchema,
    architecture: architectureSchema,
    host: z.string(),
    /** Id of the Mesos task, which contains the launcher's id of the run. */
    task: z.string().optional(),
    stage: z.enum(["preparing", "merging", "building", "qa", "publishing"]),
    /** Milliseconds since 1970. */
    startedAt: z.number(),
});

/** Sent once, after all other files. */
export const resultSchema = progressSchema.extend({
    outcome: z.enum(["built", "failed", "cancelled"]),
    /** Reason for any other outcome than "built". */
    message: z.string(),
    endedAt: z.number(),
    /** Commit of the recipes. */
    recipes: z.string(),
    /** In the order in which they were built. */
    packages: z.array(packageSchema),
    /** Links that aliBuild uses as lists of packages that belong together: path → target. */
    lists: z.record(z.string(), z.string()),
});

/** What a run was asked to build, and how. It is a file of its own, because older stores reject unknown fields in the others. */
export const detailsSchema = z.object({
    requested: z.array(nameSchema),
    /** The followed tag, or empty. Builders up to version 1.3 do not send it. */
    tag: z.string().optional(),
    /** Tags that replace those of the recipes, by package. */
    tags: z.record(z.string(), z.string()).default({}),
    /** Names only: everybody can read the store. */
    variables: z.array(z.string()).default([]),
    /** Packages that come from a public store. */
    imported: z.array(nameSchema).default([]),
});

export type RunDetails = z.output<typeof detailsSchema>;
export type Package = z.output<typeof packageSchema>;
export type RunProgress = z.output<typeof progressSchema>;
/** Older builders send no details. */
export type RunResult = z.output<typeof resultSchema> & Partial<RunDetails>;
export type Stage = RunProgress["stage"];

/**
 * `passed`: the check of a pull request has succeeded. `refused`: the build has succeeded, but the store cannot accept it. `lost`: the
 * builder no longer reports.
 */
export const STATES = ["running", "published", "passed", "failed", "cancelled", "refused", "lost"] as const;
export type State = (typeof STATES)[number];

/** What the store keeps of a run. */
export const runRecordSchema = z.object({
    ...progressSchema.shape,
    ...detailsSchema.partial().shape,
    state: z.enum(STATES),
    message: z.string(),
    endedAt: z.number().optional(),
    recipes: z.string().optional(),
    packages: z.array(packageSchema).readonly(),
    /** The same build may succeed if it is repeated at once. */
    again: z.boolean().optional(),
    /** It got its tag from the queue, and was not started by hand. @default false */
    isQueuedTag: z.literal(true).optional(),
});

export type RunRecord = Readonly<z.output<typeof runRecordSchema>>;

/** E.g. `O2 v1.2-1`: the requested packages, or else the one that was built last. */
export function formatVersion(release: {
    readonly requested?: readonly string[] | undefined;
    readonly packages: readonly Pick<Package, "name" | "version" | "revision">[];
}): string {
    const { packages, requested = [] } = release;
    const named = packages.filter(({ name }) => requested.some((other) => other.toLowerCase() === name.toLowerCase()));
    return (named.length === 0 ? packages.slice(-1) : named)
        .map(({ name, version, revision }) => `${name} ${version}-${revision}`)
        .join(", ");
}

/** E.g. `2 built, 40 reused`. @param noun follows the first number */
export function formatPackageCounts({ packages, imported = [] }: RunRecord, noun = ""): string {
    const reused = packages.filter((pkg) => pkg.reused).length;
    const text = `${packages.length - reused - imported.length}${noun && ` ${noun}`} built, ${reused} reused`;
    return imported.length === 0 ? text : `${text}, ${imported.length} from a public store`;
}

/** Says what a result lacks of the packages that were asked for; undefined if it is complete. */
export function describeMissing({
    packages,
    requested = [],
}: Pick<RunResult, "packages" | "requested">): string | undefined {
    const missing = requested.filter((name) => packages.every((pkg) => pkg.name !== name));
    if (missing.length === 0 && packages.length > 0) return undefined;
    return (
        `aliBuild succeeded, but did not produce ${missing.join(", ") || "any package"}: ` +
        "check the release's `arguments`, and whether the defaults disable the package"
    );
}

/**
 * Separates the newest runs of each build from those to be deleted.
 * @param keep number of runs to keep of each build
 * @returns both lists with the newest first
 */
export function separateOldRuns(
    runs: readonly RunRecord[],
    keep: number,
): { readonly kept: readonly RunRecord[]; readonly old: readonly RunRecord[] } {
    const counts = new Map<string, number>();
    const kept: RunRecord[] = [];
    const old: RunRecord[] = [];
    for (const run of [...runs].sort((a, b) => b.startedAt - a.startedAt)) {
        const count = (counts.get(run.build) ?? 0) + 1;
        counts.set(run.build, count);
        (count > keep && run.state !== "running" ? old : kept).push(run);
    }
    return { kept, old };
}

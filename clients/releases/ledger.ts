/** A build's ledger, as the store keeps it in its folder and in ZooKeeper, and as it serves it. */
import * as z from "zod";
import {
    DECISIONS,
    hideLine,
    isNegative,
    type PublishedRun,
    type Standing,
    type TagRecord,
    VERDICT_STATES,
} from "./types";

/** Becomes the name of a file. */
const nameSchema = z.string().regex(/^[A-Za-z0-9][\w.+-]*$/);
const authorshipSchema = z.object({ by: z.string(), reason: z.string(), at: z.number() });
const decisionSchema = z.object({ kind: z.enum(DECISIONS), ...authorshipSchema.shape });

/** An entry must fit into a node of ZooKeeper. */
const MAX_VERDICT_CHARS = 2000;

export const verdictSchema = z.object({
    state: z.enum(VERDICT_STATES),
    /** Earlier versions have stored the last line of a failed task in it. */
    text: z
        .string()
        .transform((text) => hideLine(text).slice(0, MAX_VERDICT_CHARS))
        .optional(),
    reference: z.string().optional(),
    url: z.string().optional(),
    round: z.int().optional(),
});

/** {@link PublishedRun} describes the fields that have no comment here. */
export const entrySchema = z.object({
    build: nameSchema,
    run: nameSchema,
    version: z.string(),
    tag: z.string().optional(),
    endedAt: z.number(),
    /** Equal for runs with the same packages. */
    contents: z.string(),
    recordSha256: z.string().optional(),
    verdicts: z.record(z.string(), verdictSchema),
    /** The validations that have held it back. */
    waitFor: z.array(z.string()).readonly(),
    isReleased: z.boolean(),
    /** The earliest versions did not record enough for a delivery. */
    isDeliverable: z.boolean(),
    /** `keepReleases` has deleted its packages. */
    isRemoved: z.boolean().optional(),
    decision: decisionSchema.optional(),
    promotion: authorshipSchema.optional(),
    restsOn: z.string().optional(),
    round: z.int().optional(),
    /** Its place in the order of time. @default its name */
    position: z.string().optional(),
    /** Counts its changes. */
    revision: z.int().default(0),
});

export type Entry = Readonly<z.output<typeof entrySchema>>;

export const tagRecordSchema = z.object({
    tag: z.string(),
    withdrawal: decisionSchema.optional(),
    failedRun: z.string().optional(),
});

/** Served as `/releases/BUILD/ledger.json`. */
export interface BuildLedger {
    readonly build: string;
    /** Changes with the runs and tags. A delivery of version 1.4 outside the site needs it. */
    readonly digest: string;
    readonly tags: readonly TagRecord[];
    /** Newest first, including those whose packages are gone. */
    readonly runs: readonly (PublishedRun & Entry)[];
    /** The latest run, and then those that it has replaced. */
    readonly succession: readonly string[];
    /** The tags that could not be built, and are not withdrawn. */
    readonly failedTags: readonly TagRecord[];
    /** Only named readers may have its packages. */
    readonly isPrivate?: boolean;
    /** Why the store does not trust its own ledger yet. */
    readonly hold?: string | undefined;
}

export const isWithdrawn = ({ decision }: Pick<Entry, "decision">): boolean => decision?.kind === "withdraw";

export function standingOf(entry: Entry, isStored = true): Standing {
    const { decision, isReleased, waitFor, verdicts } = entry;
    if (isWithdrawn(entry)) return "withdrawn";
    if (isReleased || decision?.kind === "accept") return "released";
    if (waitFor.some((name) => isNegative(verdicts[name]))) return "rejected";
    return isStored ? "held" : "unknown";
}

/** The later of two states of a run, but a withdrawal always stays. @returns `own` itself if the other adds nothing */
export function mergeEntries(own: Entry | undefined, other: Entry): Entry {
    if (own === undefined) return other;
    const isOtherLater = ((other.round ?? 0) - (own.round ?? 0) || other.revision - own.revision) > 0;
    const [later, earlier] = isOtherLater ? [other, own] : [own, other];
    return isWithdrawn(earlier) && !isWithdrawn(later) ? { ...later, decision: earlier.decision } : later;
}

/** @returns `own` itself if the other adds nothing */
export function mergeTags(own: TagRecord | undefined, other: TagRecord): TagRecord {
    if (own === undefined) return other;
    return own.withdrawal === undefined && other.withdrawal !== undefined ? { ...own, ...other } : own;
}

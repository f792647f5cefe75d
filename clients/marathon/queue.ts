/** Marathon's launch queue: what waits for offers, and why the latest ones were refused (`GET /v2/queue`). */
import * as z from "zod";
import { listOf, parseAnswer } from "../answer";
import { makeCapacity, sumByRole } from "../mesos/agentList";
import { rangeListSchema } from "../mesos/messages";
import { definitionSchema } from "./answers";
import type { App, Capacity } from "../../definitions/marathon";

/** The last offer of an agent that was not used. */
export interface RefusedOffer {
    readonly agent: Capacity;
    /** In Marathon's words, e.g. "InsufficientCpus". */
    readonly reasons: readonly string[];
    readonly time: string;
}

export interface QueueEntry {
    readonly kind: "app" | "pod";
    readonly definition: App;
    /** Instances that are still to be started. */
    readonly waiting: number;
    /** Time until the next attempt after failures, seconds. */
    readonly delaySec: number;
    readonly since: string;
    /** Offers since then. */
    readonly processedOffers: number;
    /** Empty unless they were asked for. */
    readonly refusedOffers: readonly RefusedOffer[];
    /** For each reason, how many of the agents' last offers were refused. */
    readonly refusals: readonly { readonly reason: string; readonly declined: number; readonly processed: number }[];
}

/** Unlike Mesos, Marathon does not wrap amounts in objects. */
const resourceSchema = z
    .object({ name: z.string(), role: z.string(), scalar: z.number().optional(), ranges: rangeListSchema })
    .transform(({ name, role, scalar, ranges: range }) => ({
        name,
        role,
        scalar: scalar === undefined ? undefined : { value: scalar },
        ranges: { range },
    }));

/** As constraints see it. */
const attributeSchema = z
    .object({ name: z.string(), text: z.string().optional(), scalar: z.number().optional(), set: listOf(z.string()) })
    .transform(({ name, text, scalar, set }) => [name, text ?? scalar?.toString() ?? `{${set.join(",")}}`] as const);

const offerSchema = z
    .object({
        offer: z.object({
            hostname: z.string(),
            attributes: listOf(attributeSchema),
            resources: listOf(resourceSchema),
        }),
        reason: listOf(z.string()),
        timestamp: z.string(),
    })
    .transform(({ offer: { hostname, attributes, resources }, reason, timestamp }): RefusedOffer => ({
        agent: makeCapacity({ hostname, attributes: Object.fromEntries(attributes), pool: "" }, sumByRole(resources)),
        reasons: reason,
        time: timestamp,
    }));

const entrySchema = z.object({
    app: definitionSchema.optional(),
    pod: definitionSchema.optional(),
    count: z.number(),
    since: z.string(),
    delay: z.object({ timeLeftSeconds: z.number() }).optional(),
    processedOffersSummary: z
        .object({
            processedOffersCount: z.number(),
            rejectSummaryLastOffers: listOf(
                z.object({ reason: z.string(), declined: z.number(), processed: z.number() }),
            ),
        })
        .optional(),
    lastUnusedOffers: listOf(offerSchema),
});

const queueSchema = z.object({ queue: z.array(entrySchema) });

export const parseQueue = (answer: unknown): QueueEntry[] =>
    parseAnswer(queueSchema, answer, "Marathon's queue").queue.flatMap((entry) => {
        const { app, pod, processedOffersSummary: summary } = entry;
        const definition = app ?? pod;
        if (definition === undefined) return [];
        return {
            kind: app === undefined ? "pod" : "app",
            definition,
            waiting: entry.count,
            delaySec: entry.delay?.timeLeftSeconds ?? 0,
            since: entry.since,
            processedOffers: summary?.processedOffersCount ?? 0,
            refusedOffers: entry.lastUnusedOffers,
            refusals: summary?.rejectSummaryLastOffers.filter(({ declined }) => declined > 0) ?? [],
        };
    });

/** @returns undefined when no instance of the app or pod waits */
export const findQueueEntry = (queue: readonly QueueEntry[], id: string): QueueEntry | undefined =>
    queue.find(({ definition }) => definition.id === id);

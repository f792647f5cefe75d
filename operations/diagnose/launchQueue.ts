/** Marathon's launch queue: what waits for offers, and why the latest ones were refused (`GET /v2/queue`). */
import type { Capacity } from "../../definitions/marathon";
import { makeCapacity, parseAttributes, sumByRole } from "../../clients/mesos/state";
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../common/json";

/** The last offer of an agent that was not used. */
export interface RefusedOffer {
    readonly agent: Capacity;
    /** In Marathon's words, e.g. "InsufficientCpus". */
    readonly reasons: readonly string[];
    readonly time: string;
}

export interface QueueEntry {
    /** Instances that are still to be started. */
    readonly waiting: number;
    /** Time until the next attempt after failures, seconds. */
    readonly delaySec: number;
    readonly since: string;
    /** Offers since then. */
    readonly processedOffers: number;
    readonly refusedOffers: readonly RefusedOffer[];
    /** How many of the agents' last offers were refused for each reason. */
    readonly refusals: Readonly<Record<string, number>>;
}

function parseOffer({ offer, reason, timestamp }: JsonObject): RefusedOffer {
    const { hostname, attributes, resources } = asObject(offer);
    const agent = { hostname: asString(hostname), attributes: parseAttributes(attributes), pool: "" };
    return {
        agent: makeCapacity(agent, sumByRole(resources)),
        reasons: Array.isArray(reason) ? reason.map(String) : [],
        time: asString(timestamp),
    };
}

/** @returns undefined when no instance of the app or pod waits */
export function findQueueEntry(answer: unknown, id: string): QueueEntry | undefined {
    const item = objectsIn(asObject(answer)["queue"]).find(({ app, pod }) => asObject(app ?? pod)["id"] === id);
    if (item === undefined) return undefined;
    const summary = asObject(item["processedOffersSummary"]);
    const refusals = objectsIn(summary["rejectSummaryLastOffers"])
        .map(({ reason, declined }) => [asString(reason), asNumber(declined)] as const)
        .filter(([, declined]) => declined > 0);
    return {
        waiting: asNumber(item["count"]),
        delaySec: asNumber(asObject(item["delay"])["timeLeftSeconds"]),
        since: asString(item["since"]),
        processedOffers: asNumber(summary["processedOffersCount"]),
        refusedOffers: objectsIn(item["lastUnusedOffers"]).map(parseOffer),
        refusals: Object.fromEntries(refusals),
    };
}

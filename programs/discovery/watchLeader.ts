/**
 * Notices that Marathon has a new leader. A host that has lost its power closes no connection, so its event stream and the requests to it
 * only time out after half a minute. By then the new leader may have replaced every task that a load balancer knows.
 */
import { setTimeout as sleep } from "node:timers/promises";
import * as z from "zod";
import { type Endpoint, HttpGroup } from "../../clients/http/group";

/** Well within the 10 s after which ZooKeeper gives up a leader by default. */
const WITH_LEADER_MS = 3000;
const WITHOUT_LEADER_MS = 500;
/** A standby forwards the request to the dead leader, and does not give it up when there is a new one. */
const ANSWER_MS = 1000;

const leaderSchema = z.object({ leader: z.string().min(1) });

interface Answer {
    readonly url: string;
    readonly leader: string;
}

async function askServer(endpoint: Endpoint, url: string): Promise<Answer> {
    const body = await new HttpGroup("Marathon", { ...endpoint, urls: [url] }).tryGet("/v2/leader", ANSWER_MS);
    return { url, leader: leaderSchema.parse(body).leader };
}

/** @param onChange gets the URL of a server that reaches the new leader. After a time without one, the same server may lead again */
export async function watchLeader(
    endpoint: Endpoint,
    signal: AbortSignal,
    onChange: (url: string) => void,
): Promise<void> {
    let answer: Answer | undefined;
    while (!signal.aborted) {
        const urls: readonly string[] = answer === undefined ? endpoint.urls : [answer.url];
        const previous = answer?.leader;
        answer = await Promise.any(urls.map((url) => askServer(endpoint, url))).catch(() => undefined);
        if (answer !== undefined && answer.leader !== previous) onChange(answer.url);
        const pauseMs = answer === undefined ? WITHOUT_LEADER_MS : WITH_LEADER_MS;
        await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
    }
}

/** The client of the Work Queue framework's `/ended.json`. A manager sees only that a worker's connection has closed; the framework knows why. */
import { requestText } from "./http/request";
import { joinUrl } from "../common/formats/url";
import { asNumber, asString, objectsIn } from "../common/json";

export const ENDED_PATH = "/ended.json";
const TIMEOUT_MS = 2000;
const CAUSES = ["memory", "disk", "eviction"] as const;

export interface EndedWorker {
    /** Of its Mesos task. Its jobs have it in `WORKER_ID`. */
    readonly id: string;
    /** When Mesos reported the end, in milliseconds since 1970. */
    readonly timeMs: number;
    /** Completes "its worker ended: ", e.g. "it was evicted for the app /web". */
    readonly reason: string;
    /** The limit that it has exceeded, or that the framework has evicted it. @default - any other end */
    readonly cause?: (typeof CAUSES)[number] | undefined;
}

async function askMember(url: string, project: string): Promise<EndedWorker[]> {
    const path = `${ENDED_PATH}?project=${encodeURIComponent(project)}`;
    const { response, text } = await requestText(joinUrl(url, path), { headers: {} }, TIMEOUT_MS);
    if (response.statusCode !== 200) throw new Error(`${url} is not the leader`);
    return objectsIn(JSON.parse(text)).map(({ id, timeMs, reason, cause }) => ({
        id: asString(id),
        timeMs: asNumber(timeMs),
        reason: asString(reason),
        cause: CAUSES.find((known) => known === cause),
    }));
}

/**
 * Lists a project's recently ended workers, the newest last. A new leader does not know those that ended before it took over.
 * @param urls of the framework's members
 * @returns an empty list if no leader answers
 */
export const fetchEndedWorkers = (urls: readonly string[], project: string): Promise<EndedWorker[]> =>
    Promise.any(urls.map((url) => askMember(url, project))).catch(() => []);

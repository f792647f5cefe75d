/** Follows the apps of Marathon. It reads them after each event, and regularly if there are no events. */
import { setTimeout as sleep } from "node:timers/promises";
import pLimit from "p-limit";
import { EventStream } from "../../clients/http/eventStream";
import { type Endpoint, HttpGroup } from "../../clients/http/group";
import { firstLine } from "../../common/errors";
import { parseServices, type Service } from "./services";
import { watchLeader } from "./watchLeader";

export interface FollowOptions {
    readonly endpoint: Endpoint;
    /** Longest time between two readings, milliseconds. */
    readonly everyMs: number;
    /** Events within this time are handled together, milliseconds. */
    readonly gatherMs: number;
    /** Addresses of agents by name. @default - the names are resolved */
    readonly agents?: Readonly<Record<string, string>>;
    /** From before a restart: a new leader of Marathon cannot say which tasks were healthy. @default - none */
    readonly known?: readonly Service[];
    /** Called after each reading, even if nothing has changed. */
    readonly onServices: (services: readonly Service[]) => void | Promise<void>;
    readonly log: (line: string) => void;
}

/** Longest time between two readings while there is no event stream. */
const WITHOUT_EVENTS_MS = 1000;
const RETRY_MS = 1000;
const TIMEOUTS = { answerMs: 10_000, failoverMs: 0, retryMs: 200 };

const APPS = "/v2/apps?embed=apps.tasks&embed=apps.readiness&embed=apps.deployments";

/** Calls `read` at once, after each event and regularly. @param read returns whether it has succeeded */
async function readOnEvents(
    http: HttpGroup,
    { everyMs, gatherMs }: FollowOptions,
    signal: AbortSignal,
    read: () => Promise<boolean>,
): Promise<void> {
    const events = new EventStream(http);
    let hasChanged = false;
    let wake = (): void => undefined;
    const unlisten = events.addListener(() => {
        hasChanged = true;
        wake();
    });
    signal.addEventListener("abort", unlisten);
    const pause = (ms: number): Promise<void> => sleep(ms, undefined, { signal }).catch(() => undefined);
    const waitForChange = async (): Promise<void> => {
        const event = new Promise<void>((resolve) => (wake = resolve));
        if (!hasChanged)
            await Promise.race([event, pause(events.isOpen ? everyMs : Math.min(WITHOUT_EVENTS_MS, everyMs))]);
        if (hasChanged) await pause(gatherMs);
        hasChanged = false;
    };
    while (!signal.aborted) await ((await read()) ? waitForChange() : pause(RETRY_MS));
}

/** While Marathon does not answer, the last services stay in use. @returns a function that stops it */
export function followMarathon(options: FollowOptions): () => void {
    const { endpoint, agents, onServices, log } = options;
    const stop = new AbortController();
    const inTurn = pLimit(1);
    const readings = { begun: 0, used: 0 };
    let services = options.known ?? [];
    let failure: string | undefined;
    let connection: AbortController | undefined;

    const readApps = async (http: HttpGroup, signal: AbortSignal): Promise<boolean> => {
        const reading = ++readings.begun;
        try {
            const { status, body } = await http.requestJson("GET", APPS);
            // A late answer of the last leader must not replace one of its successor.
            if (reading < readings.used || stop.signal.aborted) return false;
            if (status !== 200) throw new Error(`HTTP ${status} for GET ${APPS}`);
            services = parseServices(body, services, agents);
            readings.used = reading;
            await inTurn(async () => onServices(services));
            if (failure !== undefined) log("Marathon is available again");
            failure = undefined;
            return true;
        } catch (error) {
            if (signal.aborted) return false;
            const reason = firstLine(error);
            if (reason !== failure) log(`cannot update the list of apps, so the previous list stays in use: ${reason}`);
            failure = reason;
            return false;
        }
    };
    const connect = (urls: readonly string[]): void => {
        if (stop.signal.aborted) return;
        connection?.abort();
        connection = new AbortController();
        const { signal } = connection;
        const http = new HttpGroup("Marathon", { ...endpoint, urls }, TIMEOUTS);
        void readOnEvents(http, options, signal, () => readApps(http, signal));
    };

    connect(endpoint.urls);
    if (endpoint.urls.length > 1)
        void watchLeader(endpoint, stop.signal, (url) => connect([...new Set([url, ...endpoint.urls])]));
    return () => {
        stop.abort();
        connection?.abort();
    };
}

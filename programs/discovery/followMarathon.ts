/** Follows the apps of Marathon. It reads them after each event, and regularly if there are no events. */
import { setTimeout as sleep } from "node:timers/promises";
import { EventStream } from "../../clients/http/eventStream";
import { type Endpoint, HttpGroup } from "../../clients/http/group";
import { firstLine } from "../../common/errors";
import { parseServices, type Service } from "./services";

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

const APPS = "/v2/apps?embed=apps.tasks&embed=apps.readiness&embed=apps.deployments";

/** While Marathon does not answer, the last services stay in use. @returns a function that stops it */
export function followMarathon({
    endpoint,
    everyMs,
    gatherMs,
    agents,
    known = [],
    onServices,
    log,
}: FollowOptions): () => void {
    const http = new HttpGroup("Marathon", endpoint, { answerMs: 10_000, failoverMs: 0, retryMs: 200 });
    const stop = new AbortController();
    const events = new EventStream(http);
    let hasChanged = false;
    let wake = (): void => undefined;
    const unlisten = events.addListener(() => {
        hasChanged = true;
        wake();
    });
    const pause = (ms: number): Promise<void> => sleep(ms, undefined, { signal: stop.signal }).catch(() => undefined);
    const waitForChange = async (): Promise<void> => {
        const event = new Promise<void>((resolve) => (wake = resolve));
        if (!hasChanged)
            await Promise.race([event, pause(events.isOpen ? everyMs : Math.min(WITHOUT_EVENTS_MS, everyMs))]);
        if (hasChanged) await pause(gatherMs);
        hasChanged = false;
    };
    let services = known;
    const readApps = async (): Promise<void> => {
        const { status, body } = await http.requestJson("GET", APPS);
        if (status !== 200) throw new Error(`HTTP ${status} for GET ${APPS}`);
        services = parseServices(body, services, agents);
        await onServices(services);
    };
    const run = async (): Promise<void> => {
        let failure: string | undefined;
        while (!stop.signal.aborted) {
            try {
                await readApps();
                if (failure !== undefined) log("Marathon is available again");
                failure = undefined;
                await waitForChange();
            } catch (error) {
                const reason = firstLine(error);
                if (reason !== failure) log(`the last known apps stay in use: ${reason}`);
                failure = reason;
                await pause(RETRY_MS);
            }
        }
    };
    void run();
    return () => {
        stop.abort();
        unlisten();
    };
}

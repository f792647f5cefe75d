/** Marathon's server-sent events as a signal that something may have changed. Listeners also poll, as events can be missed. */
import { setTimeout as sleep } from "node:timers/promises";
import type { HttpGroup } from "./group";

const EVENT_TYPES = [
    "deployment_success",
    "deployment_failed",
    "status_update_event",
    "instance_changed_event",
    "instance_health_changed_event",
];
const PATH = `/v2/events?plan-format=light&${EVENT_TYPES.map((type) => `event_type=${type}`).join("&")}`;
const RECONNECT_MS = 1000;
/** Marathon sends something every 10 s. After this silence the connection is dead. */
const SILENCE_MS = 30_000;

/** Connected while it has listeners. They are called at every event, and when a stream begins or ends. */
export class EventStream {
    private connection: AbortController | undefined;
    private readonly listeners = new Set<() => void>();
    private isConnected = false;
    /** Attempts since the last stream. */
    private failures = 0;

    public constructor(
        private readonly http: HttpGroup,
        private readonly silenceMs = SILENCE_MS,
    ) {}

    /** Whether events arrive at present. Without them, listeners must poll more often. */
    public get isOpen(): boolean {
        return this.isConnected;
    }

    /** @returns a function that removes the listener */
    public addListener(listener: () => void): () => void {
        this.listeners.add(listener);
        if (this.connection === undefined) {
            this.connection = new AbortController();
            void this.keepConnected(this.connection.signal);
        }
        return () => {
            this.listeners.delete(listener);
            if (this.listeners.size > 0) return;
            this.connection?.abort();
            this.connection = undefined;
        };
    }

    private callListeners(): void {
        for (const listener of this.listeners) listener();
    }

    private async keepConnected(signal: AbortSignal): Promise<void> {
        const isAborted = (): boolean => signal.aborted;
        while (!isAborted()) {
            // Without a stream (a proxy in between, a change of leader) the listeners poll.
            await this.readStream(signal).catch(() => undefined);
            this.isConnected = false;
            if (isAborted()) return;
            this.callListeners();

            await sleep(RECONNECT_MS, undefined, { signal, ref: false }).catch(() => undefined);
        }
    }

    private async readStream(signal: AbortSignal): Promise<void> {
        const response = await this.http.openStream(PATH, "text/event-stream", signal, this.silenceMs, this.failures++);
        if (response.statusCode !== 200) {
            response.destroy();
            return;
        }
        this.isConnected = true;
        this.failures = 0;
        this.callListeners();
        for await (const chunk of response as AsyncIterable<Buffer>) if (chunk.includes("event:")) this.callListeners();
    }
}

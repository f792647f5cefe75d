/** The event stream at `/v2/events`. */
import type { ServerResponse } from "node:http";
import type { JsonObject } from "../../common/json";

/** A listener with more unread bytes is disconnected. */
const MAX_UNREAD_BYTES = 4 * 1024 * 1024;
const HEARTBEAT_MS = 10_000;

export class Events {
    private readonly listeners = new Map<ServerResponse, ReadonlySet<string>>();

    public emitEvent(eventType: string, body: JsonObject = {}): void {
        const timestamp = new Date().toISOString();
        const frame = `event: ${eventType}\ndata: ${JSON.stringify({ ...body, eventType, timestamp })}\n\n`;
        for (const [response, types] of this.listeners) {
            if (types.size > 0 && !types.has(eventType)) {
                continue;
            }
            if (response.writableLength > MAX_UNREAD_BYTES) {
                response.destroy();
            } else {
                response.write(frame);
            }
        }
    }

    /** @param types event types to send; all if empty */
    public addListener(response: ServerResponse, types: readonly string[], remoteAddress: string): void {
        response.writeHead(200, {
            "Content-Type": "text/event-stream;charset=utf-8",
            "Cache-Control": "no-cache, no-store, must-revalidate",
        });
        this.listeners.set(response, new Set(types));
        const beat = setInterval(() => response.write("\r\n"), HEARTBEAT_MS);
        response.on("error", () => undefined);
        response.on("close", () => {
            clearInterval(beat);
            this.listeners.delete(response);
        });
        this.emitEvent("event_stream_attached", { remoteAddress });
    }

    public close(): void {
        this.listeners.forEach((_, response) => response.destroy());
    }
}

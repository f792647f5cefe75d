/** Shows on a terminal that a long reading of a site advances. */
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { RECEIVED_CHANNEL } from "../clients/http/request";
import { runningSweeps } from "../operations/observe/sweep";

const INTERVAL_MS = 1000;
export const CLEAR_LINE = "\r\u001b[K";

type Terminal = Pick<NodeJS.WriteStream, "isTTY" | "columns"> & { write(text: string): unknown };

/** The line appears only when there is something to count, and is removed at the end. */
export async function withProgressLine<T>(read: () => Promise<T>, terminal: Terminal = process.stderr): Promise<T> {
    if (!terminal.isTTY) return read();
    let receivedMiB = 0;
    let line = "";
    const count = (bytes: unknown): void => {
        receivedMiB += Number(bytes) / 2 ** 20;
    };
    const timer = setInterval(() => {
        const parts = Array.from(runningSweeps, ({ done, total, title }) => `${done} of ${total} ${title}`);
        if (receivedMiB >= 0.5) parts.unshift(`${receivedMiB.toFixed(1)} MiB`);
        if (parts.length === 0) return;
        // A line that wraps cannot be replaced.
        line = `reading the site: ${parts.join(", ")}`.slice(0, (terminal.columns || 80) - 1);
        terminal.write(`${CLEAR_LINE}${line}`);
    }, INTERVAL_MS);
    subscribe(RECEIVED_CHANNEL, count);
    try {
        return await read();
    } finally {
        clearInterval(timer);
        unsubscribe(RECEIVED_CHANNEL, count);
        if (line !== "") terminal.write(CLEAR_LINE);
    }
}

/**
 * Whether a piece of work has changed anything on a server or a host. When it fails afterwards, that must be recorded; what was refused
 * or never sent needs no record.
 *
 * Only a client knows whether its server has accepted a change, and it serves many resources at the same time. So each change is noted
 * in the asynchronous context of the work that caused it.
 */
import { AsyncLocalStorage } from "node:async_hooks";

const current = new AsyncLocalStorage<ChangeTracker>();

export class ChangeTracker {
    private isChanged = false;

    /** Some work in {@link run} has changed something, or may have. */
    public get hasChanged(): boolean {
        return this.isChanged;
    }

    public run<T>(work: () => Promise<T>): Promise<T> {
        return current.run(this, work);
    }

    public note(): void {
        this.isChanged = true;
    }
}

/** For clients: a server or host has changed something, or may have. */
export const noteChange = (): void => current.getStore()?.note();

/** Sends a request that changes something, and notes the change unless the server refuses it or never received the request. */
export async function sendChange<Response extends { readonly status: number }>(
    send: () => Promise<Response>,
): Promise<Response> {
    try {
        const response = await send();
        const isRefused = response.status >= 300 && response.status < 500;
        if (!isRefused) noteChange();
        return response;
    } catch (error) {
        if ((error as { readonly mayHaveArrived?: boolean }).mayHaveArrived !== false) noteChange();
        throw error;
    }
}

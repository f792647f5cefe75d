/** Repeats commands that need the store while the store is unavailable. */
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { CommandResult } from "../../../programs/service/command";

const CONNECT_TIMEOUT_MS = 5000;

/** Whether nothing accepts connections at `scheme://host:port`. */
export function isUnavailable(url: string): Promise<boolean> {
    const { hostname, port } = new URL(url);
    return new Promise((resolve) => {
        const socket = connect({ host: hostname, port: Number(port), timeout: CONNECT_TIMEOUT_MS });
        const finishWith = (unavailable: boolean): void => {
            socket.destroy();
            resolve(unavailable);
        };
        socket
            .on("connect", () => finishWith(false))
            .on("error", () => finishWith(true))
            .on("timeout", () => finishWith(true));
    });
}

export interface RetryOptions {
    readonly patienceSec: number;
    readonly signal: AbortSignal;
    readonly log: (line: string) => void;
    /** @default 2000 */
    readonly retryMs?: number;
}

/**
 * Repeats a failed command while the store is unavailable, and once more when it is available: it may just have returned.
 * @returns the last result
 */
export async function retryCommand(
    run: () => Promise<CommandResult>,
    isStoreUnavailable: () => Promise<boolean>,
    { patienceSec, signal, log, retryMs = 2000 }: RetryOptions,
): Promise<CommandResult> {
    const deadline = Date.now() + patienceSec * 1000;
    let hasLogged = false;
    let isLastAttempt = false;
    for (;;) {
        const result = await run();
        if (result.code === 0 || signal.aborted || Date.now() > deadline) return result;
        if (await isStoreUnavailable()) {
            if (!hasLogged) log("waiting for the store");
            hasLogged = true;
        } else if (isLastAttempt) {
            return result;
        } else {
            isLastAttempt = true;
        }
        await sleep(retryMs);
    }
}

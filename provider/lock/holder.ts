/** The command that holds the site's lock. */
import { randomUUID } from "node:crypto";
import { hostname, userInfo } from "node:os";
import { asString, isObject, type Json } from "../../common/json";
import { readRunContext } from "../../common/runContext";

export interface Holder {
    readonly id: string;
    /** `USER@MACHINE`. */
    readonly user: string;
    readonly pid: number;
    /** Without its arguments, which may contain secrets. */
    readonly verb: string;
    /** Milliseconds since 1970. */
    readonly sinceMs: number;
    /** It is brief and often unattended, so it waits for others, and they wait for it. */
    readonly isRoutine: boolean;
}

/** `USER@MACHINE`. */
export function describeUser(): string {
    try {
        return `${userInfo().username}@${hostname()}`;
    } catch {
        // In a container, the user may have no name.
        return `${process.getuid?.() ?? "unknown"}@${hostname()}`;
    }
}

export const createHolder = (verb: string, isRoutine = false): Holder => ({
    id: randomUUID(),
    user: describeUser(),
    pid: process.pid,
    verb,
    sinceMs: Date.now(),
    isRoutine,
});

export function parseHolder(value: Json | undefined): Holder | undefined {
    if (!isObject(value)) return undefined;
    const readText = (key: string): string => asString(value[key]).replace(/\p{Cc}/gu, "");
    return {
        id: readText("id"),
        user: readText("user"),
        pid: Number(value["pid"]),
        verb: readText("verb"),
        sinceMs: Number(value["sinceMs"]),
        isRoutine: value["isRoutine"] === true,
    };
}

/** @returns undefined unless this code runs on behalf of a verb that has the lock */
export const readInheritedHolder = (): Holder | undefined => parseHolder(readRunContext().holder);

export function describeHolder({ user, pid, verb, sinceMs }: Holder): string {
    const seconds = Math.max(0, Math.round((Date.now() - sinceMs) / 1000));
    const age = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
    return `"${verb}" of ${user} (process ${pid}, started ${age} ago)`;
}

import type { KnownTask } from "../../../programs/service/tasks";
import type { JoinedAgent } from "./joinedAgents";
import type { SessionSpec } from "./settings";
import type { CommanderState } from "./wire";

export interface Agent extends KnownTask {
    readonly session: string;
    /** Identifies the package from which the agent was started. */
    readonly generation: string;
}

/** Why the framework ends an agent. */
export type KillReason =
    "not needed" | "session over" | "package replaced" | "not joined" | "not started" | "unknown session";

export const createAgentId = (session: string, generation: string, suffix: string): string =>
    `${session}.${generation}.${suffix}`;

/** Undefined for an id that {@link createAgentId} cannot have created. */
export function parseAgentId(id: string): Pick<Agent, "session" | "generation"> | undefined {
    const [, session, generation] = /^([A-Za-z0-9_-]+)\.([0-9a-f]+)\.[0-9a-f]+$/.exec(id) ?? [];
    return session === undefined || generation === undefined ? undefined : { session, generation };
}

/** What is stored of a session in ZooKeeper; released versions read these fields. */
export interface SessionRecord {
    /** Digest of the package and the settings to which the record applies. */
    readonly of: string;
    /** When agents ended unexpectedly, milliseconds since 1970. */
    readonly losses: readonly number[];
    /** Too many agents have been lost: no more are started. */
    readonly givenUp: boolean;
    /** Describes the last loss. Missing in older records. */
    readonly lastEnd?: string;
}

export interface SessionState {
    readonly name: string;
    spec: SessionSpec;
    /** Undefined while the package cannot be read. */
    generation: string | undefined;
    record: SessionRecord;
    /** Times of ends that are losses unless the session is ending too. */
    pendingLosses: readonly number[];
    commander: { state: CommanderState | undefined; answeredMs: number; closedSince: number | undefined };
    /** The last list of agents that have joined, and why there is no newer one. */
    joined: { listedMs: number; agents: readonly JoinedAgent[]; error?: string | undefined } | undefined;
    /** No agents are started before. */
    backoffUntilMs: number;
    /** Consecutive early failures. */
    failures: number;
    lastEnd: string;
}

export const newSessionState = (name: string): Omit<SessionState, "spec" | "generation" | "record"> => ({
    name,
    commander: { state: undefined, answeredMs: 0, closedSince: undefined },
    joined: undefined,
    pendingLosses: [],
    backoffUntilMs: 0,
    failures: 0,
    lastEnd: "",
});

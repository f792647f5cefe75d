/** Decides which agents to start and kill, from what Mesos and the commanders report. It has no side effects. */
import type { Offer, TaskStatus } from "../../../clients/scheduler";
import { suggestsHostFault } from "../../../programs/service/hosts";
import type { Placement } from "../../../programs/service/placing";
import { isStuck, reachableTasks } from "../../../programs/service/tasks";
import { TaskTracker } from "../../../programs/service/taskTracker";
import type { Waiting } from "../../../programs/sharing/waiting";
import type { JoinedAgent } from "./joinedAgents";
import { type MissingAgents, placeAgents, demandOfAgent } from "./placing";
import {
    type Agent,
    type KillReason,
    newSessionState,
    parseAgentId,
    type SessionRecord,
    type SessionState,
} from "./sessions";
import type { Config, SessionSpec } from "./settings";
import type { CommanderState } from "./wire";

/** After the end of an agent, its session may be ending too: the commander must answer again first. */
const CONFIRM_MS = 3000;
const MAX_BACKOFF_MS = 60_000;
/** An agent that ends within this time without having joined has failed early. */
const EARLY_MS = 60_000;
const REPEAT_KILL_MS = 20_000;

export interface Kill {
    readonly agent: Agent;
    readonly reason: KillReason;
}

export type AgentTrackerConfig = Pick<Config, "avoid" | "startSec" | "goneSec" | "role">;

/** Whether an agent runs in this directory. */
const isDirectoryOf = ({ id }: Agent, { workDir }: JoinedAgent): boolean => workDir.split("/").includes(id);

export class AgentTracker extends TaskTracker<Agent, MissingAgents> {
    public readonly sessions = new Map<string, SessionState>();
    public readonly counters = { launched: 0, ended: 0, lost: 0, killed: 0 };
    /** Sessions whose {@link SessionRecord} the caller must store. */
    public readonly unsavedSessions = new Set<string>();
    private readonly kills = new Map<string, { reason: KillReason; killedMs: number }>();
    /** When each agent was last listed by its commander. */
    private readonly listedMs = new Map<string, number>();

    public constructor(protected override readonly config: AgentTrackerConfig) {
        super(config, [config.role]);
    }

    /**
     * Adds or changes a session.
     * @param generation of its package; undefined while the package cannot be read
     * @param digest of package and settings: with another one, losses are counted from zero
     * @param stored record of an earlier process
     */
    public setSession(
        name: string,
        spec: SessionSpec,
        generation: string | undefined,
        digest: string,
        stored?: SessionRecord,
    ): void {
        const before = this.sessions.get(name);
        const known = before?.record ?? stored;
        const isKnown = known !== undefined && (known.of === digest || generation === undefined);
        const record: SessionRecord = isKnown ? known : { of: digest, losses: [], givenUp: false };
        const state =
            before !== undefined && before.generation === generation
                ? { ...before }
                : { ...newSessionState(name), lastEnd: record.lastEnd ?? "" };
        if (!isKnown) {
            this.unsavedSessions.add(name);
            state.failures = 0;
            state.backoffUntilMs = 0;
        }
        this.sessions.set(name, { ...state, spec, generation, record });
    }

    public removeSession(name: string): void {
        this.sessions.delete(name);
        this.unsavedSessions.delete(name);
    }

    public updateCommander(name: string, state: CommanderState, nowMs: number): void {
        const session = this.sessions.get(name);
        if (session === undefined) {
            return;
        }
        const { answeredMs, closedSince = nowMs } = session.commander;
        const answers = state.kind === "answers";
        session.commander = {
            state,
            answeredMs: answers ? nowMs : answeredMs,
            closedSince: state.kind === "closed" ? closedSince : undefined,
        };
        if (answers) {
            this.confirmLosses(session, nowMs);
        } else {
            // These agents may have ended with their session.
            session.pendingLosses = [];
        }
    }

    private confirmLosses(session: SessionState, nowMs: number): void {
        const isConfirmed = (endMs: number): boolean => nowMs - endMs >= CONFIRM_MS;
        const confirmed = session.pendingLosses.filter(isConfirmed);
        session.pendingLosses = session.pendingLosses.filter((endMs) => !isConfirmed(endMs));
        if (confirmed.length === 0) {
            return;
        }
        const { withinSec, replacements } = session.spec;
        const losses = [...session.record.losses, ...confirmed].filter((endMs) => nowMs - endMs < withinSec * 1000);
        const givenUp = session.record.givenUp || losses.length > replacements;
        session.record = { ...session.record, losses, givenUp, lastEnd: session.lastEnd };
        this.counters.lost += confirmed.length;
        this.unsavedSessions.add(session.name);
    }

    /** @param result the agents that have joined, or why they cannot be listed */
    public updateJoined(name: string, result: readonly JoinedAgent[] | Error, nowMs: number): void {
        const session = this.sessions.get(name);
        if (session === undefined) {
            return;
        }
        if (result instanceof Error) {
            const { listedMs = 0, agents = [] } = session.joined ?? {};
            session.joined = { listedMs, agents, error: result.message };
            return;
        }
        session.joined = { listedMs: nowMs, agents: result };
        for (const agent of this.tasks.values()) {
            if (agent.session === name && result.some((joined) => isDirectoryOf(agent, joined))) {
                this.listedMs.set(agent.id, nowMs);
            }
        }
    }

    /** Whether the last list of the agent's session contains it. */
    public hasJoined({ id, session }: Agent): boolean {
        const listedMs = this.sessions.get(session)?.joined?.listedMs;
        return listedMs !== undefined && this.listedMs.get(id) === listedMs;
    }

    /** Agents that count towards the number that the session needs. */
    private activeAgents({ name, generation }: SessionState): Agent[] {
        return reachableTasks(this.tasks).filter(
            (agent) => agent.session === name && agent.generation === generation && !this.kills.has(agent.id),
        );
    }

    /** Whether the session has ended for good. */
    public isOver({ commander: { state, closedSince } }: SessionState, nowMs: number): boolean {
        return (
            state?.kind === "other session" ||
            (closedSince !== undefined && nowMs - closedSince > this.config.goneSec * 1000)
        );
    }

    public missingTasks(nowMs: number): MissingAgents[] {
        if (this.isPaused(nowMs)) {
            return [];
        }
        return [...this.sessions.values()].flatMap((session): MissingAgents[] => {
            const { name, spec, generation, record, commander, backoffUntilMs } = session;
            const count = spec.agents - this.activeAgents(session).length;
            // The commander must have answered since the last loss, so that the session is not ending.
            const isReady =
                !record.givenUp &&
                commander.state?.kind === "answers" &&
                nowMs >= backoffUntilMs &&
                commander.answeredMs >= backoffUntilMs;
            return generation !== undefined && isReady && count > 0
                ? [{ key: `${name} ${generation}`, session: name, generation, spec, count, role: this.config.role }]
                : [];
        });
    }

    protected describeMissing({ session, spec, role }: MissingAgents): Omit<Waiting, "count"> {
        const demand = demandOfAgent(spec, role);
        const perHost = { field: "hostname", operator: "MAX_PER", value: String(spec.agentsPerHost) } as const;
        const own = [...this.tasks.values()].filter((agent) => agent.session === session);
        return {
            name: `DDS session ${session}`,
            demand: { ...demand, constraints: [...demand.constraints, perHost] },
            placedOn: own.flatMap((agent) => this.hostOf(agent) ?? []),
        };
    }

    protected placeTasks(offers: readonly Offer[], nowMs: number): Placement<MissingAgents> {
        return placeAgents(this.missingTasks(nowMs), offers, [...this.tasks.values()], this.hosts, nowMs);
    }

    protected parseTaskId(id: string): Pick<Agent, "session" | "generation"> | undefined {
        return parseAgentId(id);
    }

    protected override onTaskRefused(agent: Agent, nowMs: number): void {
        const session = this.sessions.get(agent.session);
        if (session !== undefined) {
            this.backOff(session, true, nowMs);
        }
    }

    protected onTaskEnded(agent: Agent, status: TaskStatus, nowMs: number): void {
        const killReason = this.kills.get(agent.id)?.reason;
        const hadJoined = this.listedMs.has(agent.id);
        this.kills.delete(agent.id);
        this.listedMs.delete(agent.id);
        this.counters.ended += 1;
        const session = this.sessions.get(agent.session);
        const isExpected = killReason !== undefined && killReason !== "not joined" && killReason !== "not started";
        if (session === undefined || isExpected) {
            return;
        }
        const { state, message, reason } = status;
        const cause = message || reason;
        session.lastEnd = this.describeEnd(agent, cause ? `${state}, ${cause}` : state);
        if (state !== "TASK_FINISHED" && state !== "TASK_KILLED") {
            this.lastError = session.lastEnd;
        }
        // An agent that finishes successfully is a loss too. Agents on lost hosts are not.
        const isLoss = ["TASK_FINISHED", "TASK_FAILED", "TASK_ERROR", "TASK_KILLED"].includes(state);
        const isEarly = nowMs - (agent.runningSince ?? agent.since) < EARLY_MS && !hadJoined;
        if (isLoss && agent.generation === session.generation) {
            session.pendingLosses = [...session.pendingLosses, nowMs];
            this.backOff(session, isEarly || state === "TASK_ERROR", nowMs);
        }
        const host = this.hostOf(agent);
        if (host === undefined) {
            return;
        }
        if (isEarly && isLoss && (suggestsHostFault(status) || killReason !== undefined)) {
            this.recordFailure(host, cause || state, nowMs);
        } else if (hadJoined) {
            this.recordSuccess(host);
        }
    }

    private backOff(session: SessionState, isEarly: boolean, nowMs: number): void {
        session.failures = isEarly ? session.failures + 1 : 0;
        const waitMs = Math.min(MAX_BACKOFF_MS, CONFIRM_MS * 2 ** Math.min(session.failures, 10));
        session.backoffUntilMs = Math.max(session.backoffUntilMs, nowMs + waitMs);
    }

    /** Agents to kill now. A kill without effect is repeated. */
    public nextKills(nowMs: number): Kill[] {
        // Mesos may still report agents that an earlier process has started.
        if (this.isPaused(nowMs)) {
            return [];
        }
        const kills = [...this.tasks.values()].flatMap((agent): Kill[] => {
            const reason = this.killReason(agent, nowMs);
            return reason === undefined ? [] : [{ agent, reason }];
        });
        const ids = new Set(kills.map(({ agent }) => agent.id));
        for (const session of this.sessions.values()) {
            kills.push(...this.surplusAgents(session, ids).map((agent): Kill => ({ agent, reason: "not needed" })));
        }
        return kills.filter(({ agent, reason }) => {
            const before = this.kills.get(agent.id);
            if (before !== undefined && nowMs - before.killedMs < REPEAT_KILL_MS) {
                return false;
            }
            this.kills.set(agent.id, { reason: before?.reason ?? reason, killedMs: nowMs });
            this.counters.killed += Number(before === undefined);
            return true;
        });
    }

    private killReason(agent: Agent, nowMs: number): KillReason | undefined {
        const session = this.sessions.get(agent.session);
        if (session === undefined) {
            return "unknown session";
        }
        const kill = this.kills.get(agent.id);
        if (kill !== undefined) {
            return kill.reason;
        }
        if (session.generation !== undefined && agent.generation !== session.generation) {
            return "package replaced";
        }
        if (this.isOver(session, nowMs)) {
            return "session over";
        }
        if (isStuck(agent, nowMs, this.config.startSec * 1000)) {
            return "not started";
        }
        return this.isMissingAtCommander(agent, session) ? "not joined" : undefined;
    }

    private isMissingAtCommander(agent: Agent, { joined, commander, spec }: SessionState): boolean {
        const isListed = joined !== undefined && joined.error === undefined && commander.state?.kind === "answers";
        if (agent.state !== "running" || agent.runningSince === undefined || !isListed) {
            return false;
        }
        const lastMs = this.listedMs.get(agent.id) ?? agent.runningSince;
        return joined.listedMs - lastMs > spec.joinSec * 1000;
    }

    /**
     * More agents than the session needs: first those that have not joined, then those with the fewest busy slots, then the youngest.
     * @param excluded ids of agents that are killed anyway
     */
    private surplusAgents(session: SessionState, excluded: ReadonlySet<string>): Agent[] {
        const agents = this.activeAgents(session).filter(({ id }) => !excluded.has(id));
        const busySlots = (agent: Agent): number => {
            const entry = session.joined?.agents.find((joined) => isDirectoryOf(agent, joined));
            return entry === undefined ? -1 : entry.slots - entry.idle;
        };
        return agents
            .sort((a, b) => busySlots(a) - busySlots(b) || b.since - a.since)
            .slice(0, Math.max(0, agents.length - session.spec.agents));
    }
}

/** The framework's status as JSON, as metrics and as a page. */
import { formatStatusPage, type FrameworkStatus, statusMetrics } from "../../../programs/service/frameworkStatus";
import { formatSection } from "../../../programs/service/html";
import { createMetric, formatMetrics, type Metric } from "../../../programs/service/prometheus";
import type { AgentTracker } from "./agentTracker";
import type { SessionState } from "./sessions";

export interface SessionStatus {
    readonly name: string;
    /** `complete`, `fills`, `stops`, `stopped`, or a sentence. */
    readonly state: string;
    /** `host:port` at which tools reach the commander. */
    readonly commander: string | undefined;
    readonly agents: {
        readonly wanted: number;
        /** Running Mesos tasks. */
        readonly running: number;
        /** Running tasks whose agents have joined the session. */
        readonly joined: number;
        /** Joined agents that others have started. */
        readonly others: number;
    };
    readonly slots: { readonly total: number; readonly idle: number };
    readonly hosts: readonly string[];
    /** Agents that have recently ended unexpectedly. */
    readonly losses: number;
    /** Losses that are replaced before the session is given up. */
    readonly replacements: number;
    readonly lastEnd: string;
}

export interface DdsStatus extends FrameworkStatus {
    readonly sessions?: readonly SessionStatus[];
    readonly counters?: AgentTracker["counters"];
}

interface SessionContext {
    readonly commander: string | undefined;
    /** Why the package cannot be used. */
    readonly packageError: string | undefined;
}

/** Describes what prevents the session from having its agents; undefined when nothing does. */
function describeTrouble(
    { record, generation, joined, spec, lastEnd, commander: { state } }: SessionState,
    { commander = "the commander", packageError }: SessionContext,
): string | undefined {
    if (packageError !== undefined && generation === undefined) {
        return `no package: ${packageError}`;
    }
    if (state !== undefined && state.kind !== "answers") {
        return `${commander} does not answer (${state.message}): no agents are started until it does`;
    }
    if (record.givenUp) {
        const { replacements, withinSec } = spec;
        return `given up: more than ${replacements} agents have ended unexpectedly within ${withinSec} s (last: ${lastEnd || "before a restart"}); change the session or its package`;
    }
    return joined?.error === undefined ? undefined : `agents cannot be counted: ${joined.error}`;
}

function describeEndedSession({ commander: { state } }: SessionState, agentCount: number, commander: string): string {
    const cause =
        state?.kind === "other session" ? `another session is at ${commander}` : `nothing listens at ${commander}`;
    const agents = agentCount === 0 ? "all agents have ended" : `ending ${agentCount} agents`;
    return `over: ${cause}; ${agents}, and none are started until there is a new worker package`;
}

function describeState(
    tracker: AgentTracker,
    session: SessionState,
    nowMs: number,
    context: SessionContext,
    joinedCount: number,
): { readonly state: string; readonly isTrouble: boolean } {
    const { spec, name } = session;
    const agentCount = [...tracker.tasks.values()].filter((agent) => agent.session === name).length;
    const hasPackage = context.packageError === undefined || session.generation !== undefined;
    if (hasPackage && tracker.isOver(session, nowMs)) {
        const state = describeEndedSession(session, agentCount, context.commander ?? "the commander");
        return { state, isTrouble: spec.agents > 0 };
    }
    const trouble = describeTrouble(session, context);
    if (trouble !== undefined) {
        return { state: trouble, isTrouble: true };
    }
    if (spec.agents === 0) {
        return { state: agentCount === 0 ? "stopped" : "stops", isTrouble: false };
    }
    return { state: joinedCount === spec.agents ? "complete" : "fills", isTrouble: false };
}

export function describeSession(
    tracker: AgentTracker,
    session: SessionState,
    nowMs: number,
    context: SessionContext,
): { readonly status: SessionStatus; readonly isTrouble: boolean } {
    const { name, spec, record, lastEnd } = session;
    const running = [...tracker.tasks.values()].filter((agent) => agent.session === name && agent.state === "running");
    const joinedCount = running.filter((agent) => tracker.hasJoined(agent)).length;
    const listed = tracker.isOver(session, nowMs) ? [] : (session.joined?.agents ?? []);
    const isForeign = ({ workDir }: (typeof listed)[number]): boolean =>
        !workDir.split("/").some((part) => tracker.tasks.has(part));
    const { state, isTrouble } = describeState(tracker, session, nowMs, context, joinedCount);
    const status = {
        name,
        state,
        commander: context.commander,
        agents: {
            wanted: spec.agents,
            running: running.length,
            joined: joinedCount,
            others: listed.filter(isForeign).length,
        },
        slots: {
            total: listed.reduce((sum, { slots }) => sum + slots, 0),
            idle: listed.reduce((sum, { idle }) => sum + idle, 0),
        },
        hosts: [...new Set(running.map(({ host, agentId }) => host ?? agentId ?? ""))].sort(),
        losses: record.losses.length,
        replacements: spec.replacements,
        lastEnd,
    };
    return { status, isTrouble };
}

export function formatDdsMetrics(status: DdsStatus): string {
    const { sessions = [], counters } = status;
    const sessionMetric = (name: string, help: string, valueOf: (session: SessionStatus) => number): Metric =>
        createMetric(
            "gauge",
            name,
            help,
            sessions.map((session) => ({ value: valueOf(session), labels: { session: session.name } })),
        );
    return formatMetrics("dds_framework_", [
        ...statusMetrics(status),
        createMetric("counter", "agents_launched_total", "Agents launched.", counters?.launched),
        createMetric("counter", "agents_lost_total", "Agents that have ended unexpectedly.", counters?.lost),
        sessionMetric("agents_wanted", "Agents that the session needs.", ({ agents }) => agents.wanted),
        sessionMetric("agents_running", "Agents that run as Mesos tasks.", ({ agents }) => agents.running),
        sessionMetric("agents_joined", "Running agents that have joined the session.", ({ agents }) => agents.joined),
        sessionMetric("slots", "Slots of all joined agents.", ({ slots }) => slots.total),
        sessionMetric("slots_idle", "Idle slots of all joined agents.", ({ slots }) => slots.idle),
    ]);
}

export function formatDdsPage(status: DdsStatus): string {
    const head = ["session", "agents needed", "running", "joined", "foreign", "slots", "idle", "commander", "state"];
    const rows = (status.sessions ?? []).map(({ name, agents, slots, commander = "", state }) => [
        name,
        agents.wanted,
        agents.running,
        agents.joined,
        agents.others,
        slots.total,
        slots.idle,
        commander,
        state,
    ]);
    return formatStatusPage(status, [formatSection("Sessions", head, rows)]);
}

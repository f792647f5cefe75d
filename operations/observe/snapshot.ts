/** One reading of a site's servers, which `status`, `why` and the front page share. Each list is read once, when it is first needed. */
import type { MarathonClient } from "../../clients/marathon/client";
import { askBalancers, type BalancerAnswer } from "../../clients/marathon/serving";
import { type AgentList, readAgentList } from "../../clients/mesos/agentList";
import { limitAgentRequests } from "../../clients/mesos/agentTasks";
import type { HttpMesosClient } from "../../clients/mesos/client";
import { getFrameworks } from "../../clients/mesos/operator";
import { readRoles } from "../../clients/mesos/state";
import { findOwner } from "../../clients/mesos/taskOwner";
import { isEndedState, readTaskSummaries, type TaskSummary } from "../../clients/mesos/tasks";
import type { LiveJob } from "../../clients/metronome/answers";
import type { MetronomeClient } from "../../clients/metronome/client";
import { groupBy } from "../../common/groupBy";
import type { NamedAgent } from "../../site/plan/types";

export interface Servers {
    readonly masters: HttpMesosClient;
    readonly marathon?: MarathonClient | undefined;
    readonly metronome?: MetronomeClient | undefined;
    /** Metronome's name in Mesos. */
    readonly jobFramework?: string | undefined;
    /** @default - the site knows none */
    readonly balancers?: Parameters<typeof askBalancers>[0] | undefined;
    /** @default - agents are called by their names in Mesos */
    readonly declaredAgents?: readonly NamedAgent[];
}

/** @returns the stack file's name of an agent that is down, and undefined for one that is connected */
export type FindDown = (hostname: string) => string | undefined;

/** The host of each lost run, by the run's id; "" if Mesos no longer knows it. */
export type LostRuns = ReadonlyMap<string, string>;

/** Up to this many agents, or this share of a large site's, short answers about each are faster than the master's whole list. */
const MAX_SINGLE_AGENTS = 20;
const MAX_SINGLE_SHARE = 0.02;
const LATEST_TASKS = 1000;

function once<T>(read: () => Promise<T>): () => Promise<T> {
    let reading: Promise<T> | undefined;
    return () => (reading ??= read());
}

const listConnected = ({ agents }: AgentList) => agents.filter(({ trouble }) => trouble !== "disconnected");

/** A server that the site does not have has empty lists. Those of one that does not answer are rejected. */
export class Snapshot {
    /** By their names in Mesos. */
    private readonly declared: ReadonlyMap<string, NamedAgent>;

    public constructor(private readonly servers: Servers) {
        this.declared = new Map(servers.declaredAgents?.map((agent) => [agent.hostname, agent]));
    }

    public readonly readAgents = once(() =>
        readAgentList(this.servers.masters, { poolOf: (hostname) => this.declared.get(hostname)?.pool }),
    );
    public readonly readRoles = once(() => readRoles(this.servers.masters));
    public readonly readApps = once(async () => this.servers.marathon?.listApps("tasks", "lastTaskFailure") ?? []);
    public readonly readPods = once(async () => this.servers.marathon?.listPods() ?? []);
    public readonly readDeployments = once(async () => this.servers.marathon?.listDeployments() ?? []);
    public readonly readQueue = once(async () => this.servers.marathon?.readQueue() ?? []);
    public readonly readJobs = once(async () => this.servers.metronome?.listJobsWithResults() ?? []);
    /** About all apps that are not served. */
    public readonly readBalancers = once(() => this.askBalancers());

    public async askBalancers(app?: string): Promise<BalancerAnswer[]> {
        const { balancers } = this.servers;
        return balancers === undefined ? [] : askBalancers(balancers, app);
    }

    private nameHost(hostname: string): string {
        return this.declared.get(hostname)?.host ?? hostname;
    }

    private createFindDown(lists: readonly AgentList[]): FindDown {
        const names = new Set(lists.flatMap(listConnected).map(({ hostname }) => hostname));
        return (hostname) => (hostname === "" || names.has(hostname) ? undefined : this.nameHost(hostname));
    }

    /**
     * Marathon and Metronome go on counting the work of a dead agent for minutes, or for ever, so the leading master is asked.
     * The result is undefined when no master leads, which is reported anyway.
     */
    public readonly readDown = once(() =>
        this.readAgents().then(
            (list) => this.createFindDown([list]),
            () => undefined,
        ),
    );

    /** Like `readDown`, for questions about these agents only. */
    public async readDownAmong(agentIds: readonly string[]): Promise<FindDown | undefined> {
        const ids = [...new Set(agentIds)];
        if (ids.length > Math.max(MAX_SINGLE_AGENTS, this.declared.size * MAX_SINGLE_SHARE)) return this.readDown();
        return Promise.all(ids.map((id) => limitAgentRequests(() => readAgentList(this.servers.masters, { id })))).then(
            (lists) => this.createFindDown(lists),
            () => undefined,
        );
    }

    /** The newest first. */
    private async listJobTasks(): Promise<TaskSummary[]> {
        const { masters, jobFramework } = this.servers;
        const own = (await getFrameworks(masters)).filter(({ name }) => name === jobFramework);
        const lists = own.map(({ id }) => readTaskSummaries(masters, { framework_id: id, limit: `${LATEST_TASKS}` }));
        return (await Promise.all(lists)).flat();
    }

    /** The master does not list an unreachable agent, but its tasks have their addresses. */
    private findHost({ agentId, addresses }: TaskSummary, { agents }: AgentList): string {
        const listed = agents.find(({ id }) => id === agentId);
        if (listed !== undefined) return this.nameHost(listed.hostname);
        return [...this.declared.values()].find(({ connection }) => addresses.includes(connection.address))?.host ?? "";
    }

    public async findLostRuns(jobs: readonly LiveJob[]): Promise<LostRuns> {
        const runs = jobs.flatMap(({ activeRuns }) => activeRuns);
        const list = runs.length === 0 ? undefined : await this.readAgents().catch(() => undefined);
        if (list === undefined) return new Map();
        const tasks = await this.listJobTasks().catch(() => undefined);
        const byRun = groupBy(tasks ?? [], ({ id }) => {
            const owner = findOwner(id, "", false);
            return owner.kind === "job" ? owner.run : "";
        });
        const connected = new Set(listConnected(list).map(({ id }) => id));
        return new Map(
            runs.flatMap((run): [string, string][] => {
                const { id } = run;
                const active = byRun.get(id)?.filter(({ state }) => !isEndedState(state)) ?? [];
                if (active.some(({ agentId }) => connected.has(agentId))) return [];
                if (active[0] !== undefined) return [[id, this.findHost(active[0], list)]];
                const states = run.tasks.map(({ status }) => status);
                // A new leader does not know the tasks of the agents that it waits for.
                const isUnknown = tasks !== undefined && list.awaited.length > 0 && !byRun.has(id) && states.length > 0;
                return isUnknown || states.includes("TASK_UNREACHABLE") ? [[id, ""]] : [];
            }),
        );
    }
}

/** The work that is out of reach. Marathon and Metronome go on counting it for minutes, or for ever, so the leading master is asked. */
import { type AgentList, readAgentList, type RegisteredAgent } from "../../../clients/mesos/agentList";
import { agentRequests } from "../../../clients/mesos/agentTasks";
import { getFrameworks } from "../../../clients/mesos/operator";
import { findOwner } from "../../../clients/mesos/taskOwner";
import { isEndedState, readTaskSummaries, type TaskSummary } from "../../../clients/mesos/tasks";
import type { LiveJob } from "../../../clients/metronome/answers";
import { groupBy } from "../../../common/groupBy";
import type { SiteServers } from "../servers";

/** @returns the stack file's name of an agent that is down, and undefined for one that is connected */
export type FindDown = (hostname: string) => string | undefined;

/** The host of each lost run, by the run's id; "" if Mesos no longer knows it. */
export type LostRuns = ReadonlyMap<string, string>;

export const NONE_DOWN: FindDown = () => undefined;

/** Up to this many agents, or this share of a large site's, short answers about each are faster than the master's whole list. */
const MAX_SINGLE_AGENTS = 20;
const MAX_SINGLE_SHARE = 0.02;
const LATEST_TASKS = 1000;

const listConnected = (lists: readonly AgentList[]): RegisteredAgent[] =>
    lists.flatMap(({ agents }) => agents).filter(({ trouble }) => trouble !== "disconnected");

/**
 * @param hosts the stack file's names by those in Mesos. @default - the latter are used
 */
export function createFindDown(lists: readonly AgentList[], hosts?: ReadonlyMap<string, string>): FindDown {
    const names = new Set(listConnected(lists).map(({ hostname }) => hostname));
    return (hostname) => (hostname === "" || names.has(hostname) ? undefined : (hosts?.get(hostname) ?? hostname));
}

/** What the leading master knows of its agents. */
export class Connections {
    private readonly connected: readonly RegisteredAgent[];
    /** A new leader waits for agents, and does not know their tasks. */
    private readonly isWaiting: boolean;

    private constructor(
        private readonly servers: SiteServers,
        lists: readonly AgentList[],
    ) {
        this.connected = listConnected(lists);
        this.isWaiting = lists.some(({ awaited }) => awaited.length > 0);
        const hosts = new Map(Array.from(servers.agents.values(), ({ hostname, host }) => [hostname, host]));
        this.findDown = createFindDown(lists, hosts);
    }

    public readonly findDown: FindDown;

    /**
     * @param agentIds all that will be asked about. @default - any
     * @returns undefined when no master leads, which is reported anyway
     */
    public static async read(servers: SiteServers, agentIds?: readonly string[]): Promise<Connections | undefined> {
        const ids = [...new Set(agentIds)];
        const isFew =
            agentIds !== undefined && ids.length <= Math.max(MAX_SINGLE_AGENTS, servers.agents.size * MAX_SINGLE_SHARE);
        try {
            const read = (id?: string): Promise<AgentList> =>
                agentRequests.run(() => readAgentList(servers.masters, { id }));
            return new Connections(servers, await Promise.all(isFew ? ids.map(read) : [read()]));
        } catch {
            return undefined;
        }
    }

    /** The newest first. */
    private async listJobTasks(): Promise<TaskSummary[]> {
        const { masters, access } = this.servers;
        const own = (await getFrameworks(masters)).filter(({ name }) => name === access.site.metronome?.frameworkName);
        const lists = own.map(({ id }) => readTaskSummaries(masters, { framework_id: id, limit: `${LATEST_TASKS}` }));
        return (await Promise.all(lists)).flat();
    }

    /** The master does not list an unreachable agent, but its tasks have their addresses. */
    private findHost({ addresses }: TaskSummary): string {
        return [...this.servers.agents.values()].find((one) => addresses.includes(one.connection.address))?.host ?? "";
    }

    public async findLostRuns(jobs: readonly LiveJob[]): Promise<LostRuns> {
        const runs = jobs.flatMap(({ activeRuns }) => activeRuns);
        if (runs.length === 0) return new Map();
        const tasks = await this.listJobTasks().catch(() => undefined);
        const byRun = groupBy(tasks ?? [], ({ id }) => {
            const owner = findOwner(id, "", false);
            return owner.kind === "job" ? owner.run : "";
        });
        const agentIds = new Set(this.connected.map(({ id }) => id));
        return new Map(
            runs.flatMap((run): [string, string][] => {
                const { id } = run;
                const active = byRun.get(id)?.filter(({ state }) => !isEndedState(state)) ?? [];
                if (active.some((task) => agentIds.has(task.agentId))) return [];
                if (active[0] !== undefined) return [[id, this.findHost(active[0])]];
                const states = run.tasks.map(({ status }) => status);
                const isUnknown = tasks !== undefined && this.isWaiting && !byRun.has(id) && states.length > 0;
                return isUnknown || states.includes("TASK_UNREACHABLE") ? [[id, ""]] : [];
            }),
        );
    }
}

/** The tasks of a site, with their owners and hosts. The leading master knows them; without one, the agents do. */
import type { AgentAddress } from "../../../clients/mesos/agent";
import { limitAgentRequests, type ListedAgent, readAgentTasks } from "../../../clients/mesos/agentTasks";
import { findOwner, type Owner, shortenTaskId } from "../../../clients/mesos/taskOwner";
import { getTaskListing, type MesosTask, type TaskListing } from "../../../clients/mesos/tasks";
import { firstLine, UnreachableError } from "../../../common/errors";
import type { SiteServers } from "../servers";
import { sweepHosts } from "../sweep";
import { findTaskPlaces, type TaskGroup } from "./taskPlaces";

export interface SiteTask extends MesosTask {
    readonly shortId: string;
    readonly owner: Owner;
    /** The name of its framework. */
    readonly framework: string;
    /** As the stack file names it, or else Mesos; "" if neither knows it. */
    readonly host: string;
    /** Undefined when its host is not known. */
    readonly agent: AgentAddress | undefined;
}

export interface SiteTasks {
    /** The oldest first. */
    readonly tasks: readonly SiteTask[];
    /** All that are declared or registered. */
    readonly agents: readonly AgentAddress[];
    /** Why tasks may be missing. */
    readonly warnings: readonly string[];
}

const byStart = (a: SiteTask, b: SiteTask): number =>
    (a.startedMs ?? Number.MAX_SAFE_INTEGER) - (b.startedMs ?? Number.MAX_SAFE_INTEGER);

export class TaskReader {
    /** By the host name under which each registers. */
    private readonly declared = new Map<string, AgentAddress>();
    private marathonId: Promise<string | undefined> | undefined;

    public constructor(public readonly servers: SiteServers) {
        for (const { host, hostname, connection, port } of servers.agents.values())
            this.declared.set(hostname, { host, address: connection.address, port });
    }

    private async readMarathonId(): Promise<string | undefined> {
        return (await this.servers.marathon?.tryReadInfo())?.frameworkId;
    }

    private async complete(
        { tasks, frameworks }: TaskListing,
        agentOf: (task: MesosTask) => AgentAddress | undefined,
    ): Promise<SiteTask[]> {
        const marathonId = await (this.marathonId ??= this.readMarathonId());
        return tasks.map((task) => {
            const framework = frameworks.get(task.frameworkId) ?? task.frameworkId;
            const isOfMarathon = marathonId === undefined ? undefined : task.frameworkId === marathonId;
            const agent = agentOf(task);
            const owner = findOwner(task.id, framework, isOfMarathon);
            return { ...task, shortId: shortenTaskId(task.id), owner, framework, host: agent?.host ?? "", agent };
        });
    }

    private addressOf({ hostname, address, port }: ListedAgent): AgentAddress {
        return this.declared.get(hostname) ?? { host: hostname, address, port };
    }

    private async askMaster(): Promise<SiteTasks> {
        return this.locateTasks(await getTaskListing(this.servers.masters));
    }

    private async locateTasks(listing: TaskListing): Promise<SiteTasks> {
        const byId = new Map(listing.agents.map((agent) => [agent.id, this.addressOf(agent)]));
        const agents = [...new Set([...this.declared.values(), ...byId.values()])];
        // The master lists neither unreachable agents nor earlier ones of the same host.
        const byAddress = new Map(agents.map((agent) => [agent.address, agent]));
        const tasks = await this.complete(
            listing,
            (task) => byId.get(task.agentId) ?? byAddress.get(task.address ?? ""),
        );
        return { tasks: tasks.sort(byStart), agents, warnings: [] };
    }

    private async askAgents(agents: readonly AgentAddress[]): Promise<SiteTasks & { isAnswered: boolean }> {
        const warnings: string[] = [];
        const ask = async (agent: AgentAddress): Promise<SiteTask[] | undefined> => {
            try {
                return await this.complete(await this.servers.connectAgent(agent).listTasks(), () => agent);
            } catch (error) {
                warnings.push(firstLine(error));
                return undefined;
            }
        };
        const distinct = [...new Set(agents)];
        const lists = await sweepHosts(
            "agents",
            distinct,
            (agent) => limitAgentRequests(() => ask(agent)),
            Array.isArray,
        );
        const isAnswered = warnings.length < lists.size;
        if (lists.size < distinct.length)
            warnings.push(`the other ${distinct.length - lists.size} agents were not asked`);
        const tasks = distinct.flatMap((agent) => lists.get(agent) ?? []);
        return { tasks: tasks.sort(byStart), agents, warnings: warnings.sort(), isAnswered };
    }

    /** Asks only the agent of a declared host. @returns undefined if it has none, or that does not answer */
    public async readTasksOfHost(name: string): Promise<SiteTasks | undefined> {
        const found = await this.askAgents([...this.declared.values()].filter(({ host }) => host === name));
        return found.isAnswered ? found : undefined;
    }

    /** Asks only these agents. Those that do not answer are left out. */
    public async readTasksOfAgents(ids: readonly string[]): Promise<SiteTasks> {
        const { servers } = this;
        return this.locateTasks(
            await readAgentTasks(servers.masters, ids, (agent) => servers.connectAgent(this.addressOf(agent))),
        );
    }

    /** All tasks of the agents that the group's scheduler points to. @returns undefined if only the master's whole list will do */
    public async readTasksAround(group: TaskGroup): Promise<SiteTasks | undefined> {
        if (!this.servers.isLarge) return undefined;
        const places = await findTaskPlaces(this.servers, group).catch(() => undefined);
        if (places === undefined) return undefined;
        const found = await this.readTasksOfAgents(places.flatMap(({ agentId }) => agentId || []));
        const ids = new Set(found.tasks.map(({ id }) => id));
        return places.every(({ taskId, isRequired }) => !isRequired || ids.has(taskId)) ? found : undefined;
    }

    /** @throws {Error} when neither a leading master nor an agent answers */
    public async readTasks(): Promise<SiteTasks> {
        try {
            return await this.askMaster();
        } catch (error) {
            if (!(error instanceof UnreachableError)) throw error;
            const found = await this.askAgents([...this.declared.values()]);
            if (!found.isAnswered)
                throw new UnreachableError(
                    `${firstLine(error)}, and no agent answers\n  fix: \`pulumi-mesos status\` shows whether the site is down or cannot be reached from here`,
                );
            return { ...found, warnings: [`${firstLine(error)}; the agents were asked instead`, ...found.warnings] };
        }
    }

    /** At least the tasks of the group. If a task that was active is not listed, as by a new leading master, its agent is asked. */
    public async readTasksWith(followed: readonly SiteTask[], group: TaskGroup): Promise<SiteTasks> {
        const addFollowed = (known: SiteTasks): Promise<SiteTasks> => {
            const ids = new Set(known.tasks.map(({ id }) => id));
            const missing = followed.filter(({ id, hasEnded }) => !hasEnded && !ids.has(id));
            return this.addForgotten({ ...known, agents: missing.flatMap(({ agent }) => agent ?? []) });
        };
        const around = await this.readTasksAround(group);
        const found = around && (await addFollowed(around));
        return found?.warnings.length === 0 ? found : addFollowed(await this.readTasks());
    }

    /** Adds the ended tasks that only agents remember: a master forgets them when another one takes over. */
    public async addForgotten(known: SiteTasks): Promise<SiteTasks> {
        // Then the agents are the source already.
        if (known.warnings.length > 0) return known;
        const found = await this.askAgents(known.agents);
        const keyOf = ({ frameworkId, id }: SiteTask): string => `${frameworkId} ${id}`;
        const keys = new Set(known.tasks.map(keyOf));
        const forgotten = found.tasks.filter((task) => !keys.has(keyOf(task)));
        return { ...found, tasks: [...known.tasks, ...forgotten].sort(byStart) };
    }
}

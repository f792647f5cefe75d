/** The operator API of Mesos, as far as the provisioner uses it: leader, agents, frameworks and tasks. */
import pLimit from "p-limit";
import { noteChange } from "../../common/changeTracker";
import { UnreachableError, UserError } from "../../common/errors";
import { SharedReads } from "../../common/sharedReads";
import { pollUntil } from "../../common/poll";
import type { Credential } from "../credential";
import { RequestError } from "../http/request";
import { AgentClient } from "./agent";
import { readAgent } from "./agentList";
import { limitAgentRequests, MAX_AGENTS_OF_SMALL_SITE } from "./agentTasks";
import { type Leader, LeaderFinder, type MasterAddress } from "./leader";
import { changeInTurn, getWindows, type Window, withoutMachine } from "./maintenance";
import { type MasterHealth, type Pings, readMasterHealth, readPings } from "./masterHealth";
import { type Agent, getAgents, getFrameworks, type OperatorApi } from "./operator";
import { type MesosRequest, type MesosResponse, type MesosTransport, requestMesos } from "./request";
import { getTasks, type MesosTask } from "./tasks";

export type { Agent, MasterAddress, MasterHealth, OperatorApi, Pings };

/** A task that has not ended, or whose end its framework has not acknowledged. */
export interface HeldTask {
    readonly id: string;
    /** Name of its framework. */
    readonly framework: string;
    /** E.g. "TASK_KILLING". */
    readonly state: string;
    /** A label says that it does not end by itself. */
    readonly isService?: true | undefined;
    /** The agent to which a label says that its scheduler is pinned. */
    readonly schedulerHost?: string | undefined;
}

/** A framework that has not ended. */
export interface Framework {
    readonly id: string;
    readonly name: string;
    readonly principal: string | undefined;
    /** Number of tasks that have not ended. */
    readonly tasks: number;
}

export interface MesosClient {
    /** @returns undefined when the master does not answer */
    getHealth(master: MasterAddress): Promise<MasterHealth | undefined>;
    /** @returns the version of the leading master, e.g. "1.11.0"; undefined while it reads its registry */
    readVersion(): Promise<string | undefined>;
    readPings(): Promise<Pings>;
    listAgents(): Promise<Agent[]>;
    /** Stops new tasks on the agent. Its running tasks continue. */
    deactivateAgent(agentId: string): Promise<void>;
    /** Begins to drain an agent, also during a maintenance window. */
    drainAgent(agentId: string, graceSec: number): Promise<void>;
    reactivateAgent(agentId: string): Promise<void>;
    markGone(agentId: string): Promise<void>;
    /** Frameworks that have not ended, connected or not. */
    listFrameworks(): Promise<Framework[]>;
    listTasks(agentId: string): Promise<HeldTask[]>;
    /** Ends a framework and all of its tasks. */
    tearDownFramework(frameworkId: string): Promise<void>;
}

/** A new leader answers 503 while it reads the registry. */
const RECOVERY_MS = 30_000;
const RETRY_MS = 500;
const MAX_PARALLEL_CALLS = 32;

/** A new leader asks the other masters only once, and may then wait in vain (`ImplicitPromiseProcess` in src/log/consensus.cpp). */
const notServingError = ({ name }: MasterAddress, { status, body }: MesosResponse): UnreachableError =>
    new UnreachableError(
        `master ${name} leads, but does not serve: HTTP ${status} ${body.trim().slice(0, 200)}\n  fix: it restarts by itself after masters.registryFetchTimeoutSec; if a quorum of masters runs, \`pulumi-mesos ssh ${name} systemctl restart mesos-master\` is faster`,
    );

const toHeldTask = (
    { id, frameworkId, state, isService, schedulerHost }: MesosTask,
    frameworks: ReadonlyMap<string, string>,
): HeldTask => ({ id, framework: frameworks.get(frameworkId) ?? frameworkId, state, isService, schedulerHost });

export interface MesosClientOptions extends Pick<MesosTransport, "route" | "tls" | "answerMs"> {
    /** For masters that do not accept the current credential yet. @default - none */
    readonly previousOperator?: Credential | undefined;
}

type LeaderResponse = MesosResponse & Pick<Leader, "master">;

export class HttpMesosClient implements MesosClient, OperatorApi {
    private readonly leaders: LeaderFinder;
    private readonly limit = pLimit(MAX_PARALLEL_CALLS);
    private readonly reads = new SharedReads<unknown>();
    private lastAgents: readonly Agent[] = [];

    public constructor(
        private readonly masters: readonly MasterAddress[],
        private readonly operator: Credential | undefined,
        private readonly options: MesosClientOptions,
        private readonly send = requestMesos,
    ) {
        this.leaders = new LeaderFinder(masters, (master, request) => this.sendRequest(master, request));
    }

    private async sendRequest(master: MasterAddress, request: MesosRequest): Promise<MesosResponse> {
        const { previousOperator } = this.options;
        const response = await this.send(master, { ...request, credential: this.operator }, this.options);
        if (response.status !== 401 || previousOperator === undefined) return response;
        return this.send(master, { ...request, credential: previousOperator }, this.options);
    }

    public getHealth(master: MasterAddress): Promise<MasterHealth | undefined> {
        return readMasterHealth(master, (path) => this.sendRequest(master, { path }));
    }

    /** @returns the leader's response, whatever its status */
    private askLeader(request: MesosRequest, isRead: boolean): Promise<LeaderResponse> {
        // From now on, or the calls in the queue would wait for the same recovery one after the other.
        const deadline = Date.now() + RECOVERY_MS;
        return this.limit(() => this.askLeaderUntil(deadline, { ...request, mayTakeLong: isRead }, isRead));
    }

    private async askLeaderUntil(deadline: number, request: MesosRequest, isRead: boolean): Promise<LeaderResponse> {
        const isLeading = ({ status }: { readonly status: number }): boolean => status !== 503 && status !== 307;
        let attempts = 0;
        const ask = async (): Promise<LeaderResponse> => {
            attempts++;
            const leader = await this.leaders.findLeader();
            const { master } = leader;
            const response = await this.sendRequest(master, request).catch((error: unknown) => error as Error);
            if (response instanceof Error) {
                await this.leaders.forgetLeader(leader);
                // The master may have carried out a change that it did not answer.
                const isRepeatable = isRead || (response instanceof RequestError && !response.mayHaveArrived);
                if (!isRepeatable) noteChange();
                if (isRepeatable && attempts === 1) return ask();
                throw new UnreachableError(`master ${master.name}, ${master.address}: ${response.message}`);
            }
            if (!isRead && response.status < 300) noteChange();
            if (!isLeading(response)) await this.leaders.forgetLeader(leader);
            return { ...response, master };
        };
        const response = await pollUntil((deadline - Date.now()) / 1000, ask, isLeading, { pauseMs: RETRY_MS });
        if (!isLeading(response)) throw notServingError(response.master, response);
        return response;
    }

    /** @returns the body of the leader's answer */
    private async callLeader(type: string, parts: object = {}): Promise<string> {
        const request = { method: "POST", path: "/api/v1", body: { type, ...parts } };
        const { status, body, master } = await this.askLeader(request, type.startsWith("GET_"));
        if (status === 200 || status === 202) return body;
        throw new UserError(`${type} on master ${master.name}: HTTP ${status} ${body.trim().slice(0, 500)}`);
    }

    /** Other callers may get the same answer to a read, so it must not be changed. */
    public async callOperatorApi(type: string, parts: object): Promise<unknown> {
        const call = async (): Promise<unknown> => {
            const body = await this.callLeader(type, parts);
            return body.trim() === "" ? {} : JSON.parse(body);
        };
        return type.startsWith("GET_") ? this.reads.read(JSON.stringify([type, parts]), call) : call();
    }

    /** Reads an endpoint of the leader, e.g. "/slaves". Other callers may get the same answer. */
    public readPath(path: string): Promise<unknown> {
        return this.reads.read(path, async (): Promise<unknown> => {
            const { status, body, master } = await this.askLeader({ path }, true);
            if (status !== 200) throw new UserError(`reading ${path} of master ${master.name}: HTTP ${status}`);
            return JSON.parse(body);
        });
    }

    public async findLeader(): Promise<MasterAddress> {
        return (await this.leaders.findLeader()).master;
    }

    public async readVersion(): Promise<string | undefined> {
        return (await this.leaders.findLeader()).version;
    }

    public readPings(): Promise<Pings> {
        return readPings(this);
    }

    public async listAgents(): Promise<Agent[]> {
        this.lastAgents = (await getAgents(this)).agents;
        return [...this.lastAgents];
    }

    public async listFrameworks(): Promise<Framework[]> {
        const [frameworks, { held }] = await Promise.all([getFrameworks(this), getTasks(this)]);
        return frameworks.map(({ id, name, principal }) => ({
            id,
            name,
            principal,
            tasks: held.filter(({ frameworkId }) => frameworkId === id).length,
        }));
    }

    private async isIdle(agentId: string): Promise<boolean> {
        const agent = await readAgent(this, agentId);
        return agent?.resources.used.length === 0 && agent.load.used.cpus + agent.load.used.memMiB === 0;
    }

    /** @returns undefined on a small site, and for an agent that was not listed */
    private async askAgentForTasks(agentId: string): Promise<HeldTask[] | undefined> {
        if (this.lastAgents.length <= MAX_AGENTS_OF_SMALL_SITE) return undefined;
        const listed = this.lastAgents.find(({ id }) => id === agentId);
        if (listed?.endpoint === undefined) return undefined;
        const agent = new AgentClient({ host: listed.hostname, ...listed.endpoint }, this.operator, this.options);
        const { tasks, frameworks } = await limitAgentRequests(() => agent.listTasks("held"));
        return tasks.filter((task) => task.agentId === agentId).map((task) => toHeldTask(task, frameworks));
    }

    /** On a large site, the agent is asked first. Only the master can say that there is no task: one may be on its way. */
    public async listTasks(agentId: string): Promise<HeldTask[]> {
        const known = await this.askAgentForTasks(agentId).catch(() => undefined);
        if (known !== undefined && (known.length > 0 || (await this.isIdle(agentId)))) return known;
        const [frameworks, { held }] = await Promise.all([getFrameworks(this), getTasks(this)]);
        const names = new Map(frameworks.map(({ id, name }) => [id, name]));
        return held.filter((task) => task.agentId === agentId).map((task) => toHeldTask(task, names));
    }

    public async tearDownFramework(frameworkId: string): Promise<void> {
        await this.callLeader("TEARDOWN", { teardown: { framework_id: { value: frameworkId } } });
    }

    public async deactivateAgent(agentId: string): Promise<void> {
        await this.callLeader("DEACTIVATE_AGENT", { deactivate_agent: { agent_id: { value: agentId } } });
    }

    public async drainAgent(agentId: string, graceSec: number): Promise<void> {
        const drain = { agent_id: { value: agentId }, max_grace_period: { seconds: graceSec }, mark_gone: false };
        await changeInTurn(this.masters, async () => {
            const restoreSchedule = await this.leaveSchedule(agentId);
            await this.callLeader("DRAIN_AGENT", { drain_agent: drain }).finally(restoreSchedule);
        });
    }

    /**
     * Mesos refuses to drain a machine with a maintenance window, but only when the drain begins: the window may come back right after
     * (drainAgent and updateMaintenanceSchedule in src/master/http.cpp).
     *
     * @returns puts the machine back into the schedule
     */
    private async leaveSchedule(agentId: string): Promise<() => Promise<void>> {
        const windows = await getWindows(this);
        const agent = windows.length === 0 ? undefined : (await this.listAgents()).find(({ id }) => id === agentId);
        const others = agent && withoutMachine(windows, { hostname: agent.hostname, ip: agent.endpoint?.address });
        if (others === undefined) return () => Promise.resolve();
        // Frameworks that avoid the window would otherwise get offers in between.
        await this.deactivateAgent(agentId);
        await this.updateSchedule(others);
        return () => this.updateSchedule(windows);
    }

    private async updateSchedule(windows: readonly Window[]): Promise<void> {
        await this.callLeader("UPDATE_MAINTENANCE_SCHEDULE", {
            update_maintenance_schedule: { schedule: { windows } },
        });
    }

    public async reactivateAgent(agentId: string): Promise<void> {
        await this.callLeader("REACTIVATE_AGENT", { reactivate_agent: { agent_id: { value: agentId } } });
    }

    public async markGone(agentId: string): Promise<void> {
        await this.callLeader("MARK_AGENT_GONE", { mark_agent_gone: { agent_id: { value: agentId } } });
    }
}

/** Empties an agent: it gets no new tasks, its services move, its running work finishes, and Mesos ends the rest. */
import type { Agent, HeldTask, MesosClient } from "../../clients/mesos/client";
import { CancelledError, endWaitIfCancelled } from "../../common/cancellation";
import type { Clock } from "../../common/clock";
import { firstLine, HostError } from "../../common/errors";
import { askTwice, lookUp } from "../../common/lookup";
import { waitFor } from "../../common/poll";
import { isOlderVersion } from "../../common/versions";
import { hasConsent } from "../gate/consent";
import type { Gate } from "../gate/gate";
import { unknownError } from "../gate/unknown";
import type { HostConfigInputs } from "../host/config";
import { allowsElsewhere } from "../resources/liveAgents";
import { listVolumes } from "../volumes/inventory";
import { serviceOf } from "./agentEffects";
import { drainError, isForgotten } from "./drainErrors";
import { awaitsStoppedSchedulers, endOwnTasks, type TaskEnder } from "./hostedSchedulers";
import type { ServiceMover } from "./moving";
import { waitForRunningWork } from "./runningWork";
import type { PreparedHost } from "./strategy";

/** The master learns of the last task's end some time after the grace period. */
const DRAIN_MARGIN_SEC = 60;
/** How often a drain is checked for being stuck. */
const STUCK_DRAIN_MS = 10_000;

/** Every version of Marathon puts the UUID of an instance into the ids of its tasks. */
const MARATHON_TASK = /\.(instance-|marathon-)?[0-9a-f]{8}-[0-9a-f]{4}-/;

/** First version of Mesos that can drain agents. */
export const FIRST_DRAINING = "1.9";

const cannotDrain = (version: string | undefined): boolean =>
    version !== undefined && isOlderVersion(version, FIRST_DRAINING);

/** Whether the agent was told to take no more tasks. */
export const isDeactivated = ({ deactivated, drain }: Agent): boolean => deactivated || drain !== undefined;

/** What a drain does with tasks before Mesos ends the rest. */
export interface AgentWork extends ServiceMover {
    readonly endTasks: TaskEnder;
}

export class AgentDrainer {
    /** Ids of agents that this run has deactivated. The others were deactivated by an interrupted run. */
    private readonly deactivated = new Set<string>();

    public constructor(
        private readonly connect: (config: HostConfigInputs) => MesosClient,
        private readonly work: AgentWork,
        private readonly gate: Pick<Gate, "listReplaced">,
        private readonly clock: Clock,
    ) {}

    /** The agent that is registered with the host's name; of several, the active one, or else one that is not drained. */
    public async findAgent(config: HostConfigInputs): Promise<Agent | undefined> {
        const agents = await this.connect(config).listAgents();
        const found = agents.filter(({ hostname }) => hostname === serviceOf(config).hostname);
        return found.find(({ active }) => active) ?? found.find(({ drain }) => drain !== "DRAINED") ?? found[0];
    }

    /** Deactivates several agents before the first one is drained: its tasks would otherwise move to the next one. */
    public async deactivateAll(hosts: readonly PreparedHost[]): Promise<void> {
        const [first] = hosts;
        if (first === undefined || hosts.length === 1) return;
        const client = this.connect(first.config);
        const agents = (await client.listAgents()).filter(({ active }) => active);
        for (const host of hosts) {
            const agent = agents.find(({ hostname }) => hostname === serviceOf(host.config).hostname);
            if (agent === undefined) continue;
            await client.deactivateAgent(agent.id);
            this.deactivated.add(agent.id);
            host.info("gets no more tasks");
        }
    }

    /** See `Strategy.closeAgent`. */
    public async closeAgent(config: HostConfigInputs, keptApps: readonly string[]): Promise<boolean> {
        const agent = await askTwice(() => this.findAgent(config));
        if (agent === undefined || isDeactivated(agent)) return false;
        if (listVolumes([agent]).some(({ app = "" }) => keptApps.includes(app))) return false;
        await this.connect(config).deactivateAgent(agent.id);
        this.deactivated.add(agent.id);
        return true;
    }

    /** Stops new work, moves services, and lets running work finish. */
    private async vacateAgent(host: PreparedHost, client: MesosClient, agent: Agent): Promise<void> {
        const deadlineMs = this.clock.now() + serviceOf(host.config).drainGraceSec * 1000;
        if (!agent.deactivated) {
            await client.deactivateAgent(agent.id);
            this.deactivated.add(agent.id);
        }
        await this.moveServices(host, client, agent);
        await waitForRunningWork(host, { client, agentId: agent.id }, deadlineMs, this.clock);
        await endOwnTasks(host, { client, agent, endTasks: this.work.endTasks }, this.clock);
    }

    /** Starts the agent's Marathon tasks elsewhere before the drain ends them. */
    private async moveServices(host: PreparedHost, client: MesosClient, agent: Agent): Promise<void> {
        const marathon = [host.config.marathon, host.before?.marathon].filter((endpoint) => endpoint !== undefined);
        if (marathon.length === 0) return;
        // Saves the wait for a Marathon that is gone, as in a `destroy`.
        const tasks = await lookUp(client.listTasks(agent.id));
        if (tasks.kind === "known" && !tasks.value.some(({ id }) => MARATHON_TASK.test(id))) return;
        try {
            await this.work.moveServices(marathon, {
                agentId: agent.id,
                resumed: !this.deactivated.has(agent.id),
                timeoutSec: host.config.rollout.healthTimeoutSec,
                async hasOthers(demand) {
                    const others = (await client.listAgents()).filter((other) => other.active && !isDeactivated(other));
                    return demand === undefined ? others.length > 0 : allowsElsewhere(demand, agent, others);
                },
                info: (line) => host.info(line),
                warn: (line) => host.warn(line),
            });
        } catch (error) {
            if (error instanceof CancelledError) throw error;
            const hasLeftWithMachine = this.gate
                .listReplaced(host.config)
                .some(({ service }) => service.kind === "marathon");
            if (!hasLeftWithMachine && !hasConsent(host.config, "unchecked", host.host)) {
                host.warn("takes no new tasks until this change is finished, or undone with up --refresh");
                throw unknownError(host.config, "whether Marathon's tasks can start elsewhere", firstLine(error));
            }
            host.warn(`services are not started elsewhere first: ${firstLine(error)}`);
        }
    }

    public async drainAgent(host: PreparedHost): Promise<void> {
        const client = this.connect(host.config);
        const agent = await this.findAgent(host.config);
        if (agent === undefined || agent.drain === "DRAINED") return;
        // A deactivated agent is not active either, but may have tasks.
        const isLost = !agent.active && (!agent.deactivated || host.isUnreachable === true);
        // A lost machine is created again, and an agent that is behind may be refused until it has changed: neither can be drained.
        const cannotReturn = host.comesBack === true || host.before?.isBehind === true || isForgotten(host);
        if ((isLost && cannotReturn) || host.config.offline === true) return;
        const { drainGraceSec, drained } = serviceOf(host.config);
        const oldVersion = await this.findOldVersion(host.config, agent);
        if (oldVersion !== undefined) {
            const reason = `Mesos ${oldVersion} cannot drain agents`;
            if (drained === true || !hasConsent(host.config, "tasks", host.host))
                throw new HostError(host.host, "drain", reason, `install Mesos ${FIRST_DRAINING} or newer first`);
            host.warn(`${reason}: the agent's tasks end when it stops`);
            return;
        }
        host.info(`drains (tasks have up to ${drainGraceSec} s to end)`);
        if (agent.drain === undefined) {
            // Nothing runs on an agent that is away.
            if (agent.active || agent.deactivated) await this.vacateAgent(host, client, agent);
            await client.drainAgent(agent.id, drainGraceSec);
        }
        await this.waitUntilDrained(host, agent.id, drainGraceSec, "empty");
        host.info("drained");
    }

    /** @returns the version of the master or the agent, if it cannot drain */
    public async findOldVersion(config: HostConfigInputs, agent: Agent | undefined): Promise<string | undefined> {
        const version = await this.connect(config)
            .readVersion()
            .catch(() => undefined);
        return [version, agent?.version].find(cannotDrain);
    }

    /** @param goal `empty` does not wait for a scheduler that another drain has stopped */
    private async waitUntilDrained(
        host: PreparedHost,
        agentId: string,
        graceSec: number,
        goal: "empty" | "acknowledged",
    ): Promise<void> {
        const client = this.connect(host.config);
        let checkedMs = this.clock.now();
        const isDrained = async (): Promise<true | undefined> => {
            endWaitIfCancelled(`Mesos continues to drain ${host.host}`);
            // A change of leader or a lost answer does not end a drain.
            const agents = await client.listAgents().catch(() => undefined);
            const now = agents?.find(({ id }) => id === agentId);
            if (now?.drain === "DRAINING" && this.clock.now() - checkedMs >= STUCK_DRAIN_MS) {
                checkedMs = this.clock.now();
                const tasks = await client.listTasks(agentId).catch(() => undefined);
                if (goal === "empty" && awaitsStoppedSchedulers(tasks ?? [], agents ?? [])) return true;
                // The master does not notice that a drain is over when the last tasks leave with their framework's teardown. Another
                // DRAIN_AGENT makes it look (the callers of `checkAndTransitionDrainingAgent` in Mesos' src/master).
                if (tasks?.length === 0) await client.drainAgent(agentId, graceSec).catch(() => undefined);
            }
            return agents !== undefined && (now === undefined || now.drain === "DRAINED") ? true : undefined;
        };
        const timeoutSec = graceSec + DRAIN_MARGIN_SEC;
        const createError = (tasks: readonly HeldTask[] = []): HostError =>
            drainError(host.host, agentId, timeoutSec, tasks);
        await waitFor(isDrained, timeoutSec, createError, { clock: this.clock }).catch(async (error: unknown) => {
            if (error instanceof CancelledError) throw error;
            throw createError(await client.listTasks(agentId).catch(() => []));
        });
    }

    /** Mesos cannot stop a drain: it reactivates an agent only when all of its tasks have ended. */
    public async finishEarlierDrain(host: PreparedHost): Promise<void> {
        const agent = await this.findAgent(host.config).catch(() => undefined);
        if (agent?.drain !== "DRAINING") return;
        const graceSec = [host.config, host.before ?? host.config].map((config) => serviceOf(config).drainGraceSec);
        host.info("is still being drained, and takes tasks again when its present tasks have ended");
        await this.waitUntilDrained(host, agent.id, Math.max(...graceSec), "acknowledged");
    }
}

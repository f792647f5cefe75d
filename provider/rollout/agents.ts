/** Changes Mesos agents: most changes restart an agent in place, others drain it first, and some give it a new id. */
import pLimit from "p-limit";
import type { Agent, MesosClient, Pings } from "../../clients/mesos/client";
import { type Clock, realClock } from "../../common/clock";
import { adviseConsent } from "../../common/consent";
import { firstLine } from "../../common/errors";
import { type Issue, makeIssue } from "../../common/issue";
import { askTwice, lookUp } from "../../common/lookup";
import { isRefusedByMasters } from "../../site/change/secretChange";
import { canKeepReservations } from "../../site/change/volumes/reservations";
import type { AgentService } from "../../site/plan/types";
import { hasConsent, refuseLoss, type VolumeLossError } from "../gate/consent";
import type { Gate } from "../gate/gate";
import { unknownError } from "../gate/unknown";
import type { HostConfigInputs } from "../host/config";
import { agentIdentityPaths } from "../host/inspect";
import { listVolumes } from "../volumes/inventory";
import { AgentDrainer, type AgentWork, FIRST_DRAINING, isDeactivated } from "./agentDrains";
import { findReplacedKey, findStrandedExecutors, newIdReason, previewAgentChange, serviceOf } from "./agentEffects";
import type { AgentTester } from "./agentTest";
import { isForgotten, removalError } from "./drainErrors";
import { planPoolWaves, type Role } from "./order";
import { healthError, type ObservedService, type PreparedHost, type Strategy, waitForHost } from "./strategy";

/** How long one answer of the master serves all hosts of a refresh, milliseconds. */
const CACHE_MS = 5000;
const maxUnavailableOf = ([first]: readonly PreparedHost[]): number => first?.config.rollout.maxUnavailable ?? 1;

/** Until it has restarted, the masters know an agent by its previous name. */
function underOldName(host: PreparedHost): PreparedHost {
    const { config, before = config } = host;
    return { ...host, config: { ...config, service: { ...serviceOf(config), hostname: serviceOf(before).hostname } } };
}

const selectAgents = (agents: readonly Agent[], { service }: HostConfigInputs): Agent[] =>
    agents.filter(({ hostname }) => hostname === (service as AgentService).hostname);

/** @returns undefined if the host's agent has no volumes */
const refuseAgentLoss = (
    agents: readonly Agent[],
    config: HostConfigInputs,
    cause: string,
): VolumeLossError | undefined =>
    refuseLoss(cause, listVolumes(selectAgents(agents, config)), config.cluster, config.host);

/** The agent's record of its reservations, if it could not start with it. The directories of its volumes stay. */
function findUnfitReservations(agents: readonly Agent[], before: HostConfigInputs, config: HostConfigInputs): string[] {
    const [old, next] = [before.service as AgentService, config.service as AgentService];
    const fit = selectAgents(agents, before).every(({ resources = [] }) =>
        canKeepReservations(resources, old.resources, next.resources),
    );
    return fit || old.workDir !== next.workDir ? [] : [`${next.workDir}/meta/resources`];
}

/** Those of Mesos, for masters that do not show their flags. */
const DEFAULT_PINGS: Pings = { timeoutSec: 15, maxTimeouts: 5 };
/** The master writes to its registry before it drops an agent from its list. */
const MARGIN_MS = 1000;

interface Absence {
    readonly agentId: string;
    /** -Infinity if it had begun before this run. */
    readonly sinceMs: number;
}

/**
 * The master resets its count of missed pings when an agent answers one, not when it registers again (`SlaveObserver` in Mesos'
 * src/master/master.cpp). An agent that returns just after the last ping is therefore active for a moment, and then unreachable.
 */
class MissedPings {
    private readonly absences = new Map<string, Absence>();
    private pings: Promise<Pings> | undefined;

    public constructor(private readonly clock: Clock) {}

    /** @param isAway the agent may have missed pings already */
    public noteRestart(host: string, agent: Agent | undefined, isAway: boolean): void {
        if (agent === undefined) this.absences.delete(host);
        else this.absences.set(host, { agentId: agent.id, sinceMs: isAway ? -Infinity : this.clock.now() });
    }

    /**
     * For an agent that has just registered.
     * @returns milliseconds until the master has either pinged it again or given it up; 0 if it cannot have missed enough pings
     */
    public async findWaitMs(client: MesosClient, host: string, agent: Agent): Promise<number> {
        const absence = this.absences.get(host);
        this.absences.delete(host);
        if (absence?.agentId !== agent.id) return 0;
        const awayMs = this.clock.now() - absence.sinceMs;
        const { timeoutSec, maxTimeouts } = await (this.pings ??= client.readPings().catch(() => DEFAULT_PINGS));
        return awayMs < (maxTimeouts - 1) * timeoutSec * 1000 ? 0 : timeoutSec * 1000 + MARGIN_MS;
    }
}

export class AgentStrategy implements Strategy {
    public readonly isQuorum = false;
    /** Each agent's registration before its restart: only a newer one shows that it is back. */
    private readonly oldRegistrations = new Map<string, string>();
    private readonly missedPings: MissedPings;
    private readonly drainer: AgentDrainer;
    private cache: { readonly agents: Promise<readonly Agent[]>; readonly until: number } | undefined;

    public constructor(
        private readonly connect: (config: HostConfigInputs) => MesosClient,
        work: AgentWork,
        private readonly gate: Pick<Gate, "budget" | "listReplaced">,
        private readonly clock: Clock = realClock,
        private readonly tester?: Pick<AgentTester, "testAgent">,
    ) {
        this.missedPings = new MissedPings(clock);
        this.drainer = new AgentDrainer(connect, work, gate, clock);
    }

    public async readRoles(configs: readonly HostConfigInputs[]): Promise<ReadonlyMap<string, Role>> {
        const [first] = configs;
        if (first === undefined) return new Map();
        // Without an answer only the order is lost: `prepareChange` restarts no running agent that it cannot look up.
        const client = this.connect(first);
        const listed = await lookUp(askTwice(() => client.listAgents()));
        if (listed.kind === "unknown") return new Map(configs.map(({ host }) => [host, "down"]));
        const agents = listed.value;
        const active = new Set(agents.filter((agent) => agent.active).map(({ hostname }) => hostname));
        return new Map(
            configs.map((config) => [config.host, active.has(serviceOf(config).hostname) ? "serving" : "down"]),
        );
    }

    public async planWaves(batch: readonly PreparedHost[]): Promise<PreparedHost[][]> {
        const drained = batch.filter(
            ({ before, config }) =>
                before !== undefined && serviceOf(config).drained === true && serviceOf(before).drained !== true,
        );
        await this.drainer.deactivateAll(drained);
        // Agents that the masters refuse are away already, and lose their tasks if they stay away too long: all change at once.
        const refused = batch.filter(({ before, config }) => before && isRefusedByMasters(before.files, config.files));
        const others = batch.filter((host) => !refused.includes(host));
        const candidates = others.map((host) => ({ ...host, drains: drained.includes(host) }));
        return [...(refused.length > 0 ? [refused] : []), ...planPoolWaves(candidates, maxUnavailableOf(batch))];
    }

    /** Counts the agent against its pool's budget, and notes its registration. */
    private async admitRestart({ host, config, before, seen }: PreparedHost): Promise<void> {
        const found = await lookUp(this.drainer.findAgent(config));
        const isRunning = Object.values(seen.units).some(({ active }) => active);
        const isHarmless = before === undefined || !isRunning || isRefusedByMasters(before.files, config.files);
        if (found.kind === "unknown" && !isHarmless && !hasConsent(config, "unchecked", host))
            throw unknownError(config, "whether the agent could register again", found.reason);
        const agent = found.kind === "known" ? found.value : undefined;
        if (!isHarmless && agent?.active === true) this.gate.budget.take(config);
        this.oldRegistrations.set(host, agent?.registration ?? "");
        this.missedPings.noteRestart(host, agent, !isRunning || (agent?.active === false && !isDeactivated(agent)));
    }

    public async prepareChange(host: PreparedHost): Promise<readonly string[]> {
        const { before, config } = host;
        // An interrupted run has already finished this host.
        if (host.drift.length === 0) return [];
        const reason = before && newIdReason(before, config);
        const unfit = reason === undefined ? [] : await this.prepareVolumes(host, reason);
        if (host.restarts || reason !== undefined) await this.admitRestart(host);
        const stranded = before ? findStrandedExecutors(before, config, host.seen) : findReplacedKey(host);
        if (stranded !== undefined) {
            host.info(stranded);
            await this.drainAgent(underOldName(host));
        }
        if (reason === undefined) return [];
        host.info(`needs a new agent id: ${reason}`);
        await this.drainAgent(underOldName(host));
        return [...agentIdentityPaths(config), ...unfit];
    }

    /** For an agent that gets a new id. @returns paths to put aside */
    private async prepareVolumes(
        { host, config, before = config, warn }: PreparedHost,
        reason: string,
    ): Promise<string[]> {
        const agents = await this.connect(config).listAgents();
        const refusal = refuseAgentLoss(agents, before, `the agent on ${host} gets a new id (${reason})`);
        if (refusal !== undefined && !hasConsent(config, "volumes", host)) throw refusal;
        const unfit = findUnfitReservations(agents, before, config);
        if (unfit.length > 0) warn("gives up its reservations, which do not fit its new resources");
        return unfit;
    }

    public closeAgent(config: HostConfigInputs, keptApps: readonly string[]): Promise<boolean> {
        return this.drainer.closeAgent(config, keptApps);
    }

    public drainAgent(host: PreparedHost): Promise<void> {
        return this.drainer.drainAgent(host);
    }

    /** Waits until the agent has registered since its restart, and `isReady` agrees. */
    private waitForAgent(host: PreparedHost, isReady: (agent: Agent) => Promise<boolean> | boolean): Promise<Agent> {
        const { config } = host;
        const findReady = async (): Promise<Agent | undefined> => {
            const agent = await this.drainer.findAgent(config).catch(() => undefined);
            const isBack = agent !== undefined && agent.registration !== this.oldRegistrations.get(host.host);
            return isBack && (await isReady(agent)) ? agent : undefined;
        };
        const reason = `the agent did not register with the leading master within ${config.rollout.healthTimeoutSec} s`;
        return waitForHost(host, findReady, () => healthError(config, reason), this.clock);
    }

    private async outlastMissedPings(host: PreparedHost): Promise<void> {
        const agent = await this.waitForAgent(host, () => true);
        const waitMs = await this.missedPings.findWaitMs(this.connect(host.config), host.host, agent);
        if (waitMs === 0) return;
        host.info(
            `has missed pings: waits ${Math.round(waitMs / 1000)} s to check that the masters do not drop the agent`,
        );
        await this.clock.sleep(waitMs);
    }

    public async waitUntilHealthy(host: PreparedHost): Promise<void> {
        const { config } = host;
        const shouldBeDrained = serviceOf(config).drained === true;
        if (this.oldRegistrations.has(host.host)) await this.outlastMissedPings(host);
        if (!shouldBeDrained) await this.drainer.finishEarlierDrain(host);
        let isReactivated = false;
        const isHealthy = async (agent: Agent): Promise<boolean> => {
            if (shouldBeDrained) return agent.active || isDeactivated(agent);
            if (agent.drain === "DRAINING") return false;
            if (isDeactivated(agent) && !isReactivated) {
                await this.connect(config).reactivateAgent(agent.id);
                isReactivated = true;
                host.info("reactivated: takes tasks again");
                return false;
            }
            return agent.active;
        };
        const agent = await this.waitForAgent(host, isHealthy);
        this.oldRegistrations.delete(host.host);
        host.info(`registered as ${agent.id}`);
        // Also when nothing has restarted: an earlier run may have stopped at this very test.
        await (shouldBeDrained ? this.drainAgent(host) : this.tester?.testAgent(host, agent));
        this.gate.budget.release(config);
    }

    public listAgentsCached(config: HostConfigInputs): Promise<readonly Agent[]> {
        const now = this.clock.now();
        if (this.cache === undefined || this.cache.until < now)
            this.cache = { agents: this.connect(config).listAgents(), until: now + CACHE_MS };
        return this.cache.agents;
    }

    /** Old versions of Mesos accept all changes that need no drain. */
    public async findObjections(config: HostConfigInputs, before: HostConfigInputs): Promise<readonly Issue[]> {
        const isDrainedNow = serviceOf(config).drained === true && serviceOf(before).drained !== true;
        const reason =
            newIdReason(before, config) ??
            findStrandedExecutors(before, config) ??
            (isDrainedNow ? "it is declared as drained" : undefined);
        if (reason === undefined || (!isDrainedNow && hasConsent(config, "tasks", config.host))) return [];
        const agents = await this.listAgentsCached(before).catch(() => []);
        const agent = agents.find(({ hostname, active }) => active && hostname === serviceOf(before).hostname);
        const version = await this.drainer.findOldVersion(before, agent);
        if (version === undefined) return [];
        const subject = `${config.rollout.tier}, ${config.host}`;
        return [
            makeIssue("AGENT_DRAIN", subject, `the agent must be drained, because ${reason}`, {
                value: `Mesos ${version}`,
                allowed: `Mesos ${FIRST_DRAINING} or newer, which can drain agents`,
                fix: isDrainedNow
                    ? "upgrade Mesos first"
                    : `upgrade Mesos first; to let the agent's tasks end without a drain, ${adviseConsent(config.cluster, "tasks", config.host)}`,
            }),
        ];
    }

    /** An interrupted run or an operator may have left an agent drained that should take tasks, or the reverse. */
    public async observeService(config: HostConfigInputs): Promise<ObservedService> {
        const planned = serviceOf(config);
        const found = (await this.listAgentsCached(config)).filter(({ hostname }) => hostname === planned.hostname);
        if (found.length === 0 || found.every(isDeactivated) === (planned.drained === true))
            return { service: planned, drift: [] };
        const { drained, ...active } = planned;
        return drained === true
            ? { service: active, drift: ["the agent is active, although it is declared drained"] }
            : { service: { ...active, drained: true }, drift: ["the agent gets no tasks: it was drained"] };
    }

    public async prepareRemoval(leaving: readonly PreparedHost[]): Promise<ReadonlyMap<string, Error>> {
        // If the masters do not answer, each drain reports it.
        await this.drainer.deactivateAll(leaving).catch(() => undefined);
        const refusals = new Map<string, Error>();
        const limit = pLimit(maxUnavailableOf(leaving));
        await Promise.all(
            leaving.map(async (host) => {
                try {
                    await limit(() => this.drainAgent(host));
                } catch (error) {
                    if (isForgotten(host) || hasConsent(host.config, "tasks", host.host))
                        host.warn(`is removed without being drained: ${firstLine(error)}`);
                    else refusals.set(host.host, removalError(host, error as Error));
                }
            }),
        );
        return refusals;
    }

    /** A drained agent must not come back with its old id. */
    public obsoletePaths({ config }: PreparedHost): readonly string[] {
        return agentIdentityPaths(config);
    }

    /** The id never comes back, so the master need not wait for it. */
    public async finishRemoval(host: PreparedHost): Promise<void> {
        const agent = await this.drainer.findAgent(host.config).catch((error: unknown) => {
            host.warn(`its agent is not marked gone, so the masters will list it as unreachable: ${firstLine(error)}`);
            return undefined;
        });
        if (agent === undefined) return;
        await this.connect(host.config).markGone(agent.id);
        host.info(`agent ${agent.id} is marked gone`);
    }

    public readonly previewChange = previewAgentChange;
}

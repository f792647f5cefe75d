/** The tiers of this run by cluster and name, and everything that a HostConfig needs. */
import type { MesosClient } from "../../clients/mesos/client";
import type { ProbeClient } from "../../clients/probe";
import type { SchedulerClient } from "../../clients/schedulerHealth";
import type { ZooKeeperClient } from "../../clients/zookeeper/client";
import type { ServiceKind } from "../../site/serviceKind";
import { type ServiceKindName, serviceKinds } from "../../site/serviceKinds";
import type { TurnFact } from "../facts";
import { type HostConfigInputs, planRestarts } from "../host/config";
import { getOrCreate } from "../resources/connections";
import type { HostConfigDependencies } from "../resources/hostConfig";
import { accessStrategy, timerStrategy } from "./access";
import { AgentStrategy } from "./agents";
import type { Tools } from "./batch";
import { MasterQuorum } from "./masters";
import type { ServiceMover } from "./moving";
import { planQuorumWaves, type Role } from "./order";
import { QuorumStrategy } from "./quorum";
import { SchedulerStrategy } from "./schedulers";
import type { Strategy } from "./strategy";
import { type QuietMs, Tier } from "./tier";
import { ZooKeeperEnsemble } from "./zookeeper";

/** All connections of the plugin to the outside. Tests replace them. */
export interface Clients extends Tools {
    readonly zookeeper: ZooKeeperClient;
    readonly schedulers: SchedulerClient;
    readonly access: ProbeClient;
    readonly serviceMover: ServiceMover;
    /** The masters that a host's service belongs to. */
    mesos(config: HostConfigInputs): MesosClient;
}

/** A preview's order is complete after this time without a request, milliseconds. */
const QUIET_MS = 1000;

interface PreviewRequest {
    readonly config: HostConfigInputs;
    readonly before: HostConfigInputs;
    readonly resolve: (turn: TurnFact | undefined) => void;
}

/** Collects the previewed changes of one quorum tier, and answers each with its place in the order. */
class OrderPreview {
    private requests: PreviewRequest[] = [];
    private timer: NodeJS.Timeout | undefined;

    public constructor(private readonly strategy: Strategy) {}

    /** @returns undefined when the host does not restart */
    public findTurn(config: HostConfigInputs, before: HostConfigInputs): Promise<TurnFact | undefined> {
        return new Promise((resolve) => {
            this.requests.push({ config, before, resolve });
            clearTimeout(this.timer);
            const isComplete = "members" in config.service && this.requests.length >= config.service.members.length;
            this.timer = setTimeout(() => void this.answerAll(), isComplete ? 0 : QUIET_MS);
        });
    }

    private async answerAll(): Promise<void> {
        const requests = this.requests;
        this.requests = [];
        const roles = await this.strategy
            .readRoles(requests.map(({ before }) => before))
            .catch(() => new Map<string, Role>());
        const isLeaderKnown = [...roles.values()].includes("leader");
        const candidates = requests.map(({ config, before, resolve }) => ({
            host: config.host,
            role: roles.get(config.host) ?? "down",
            restarts: planRestarts(before, config).length > 0,
            isNew: false,
            resolve,
        }));
        // The order of a healthy rollout, in which all members serve.
        const state = { serving: roles.size, members: roles.size, quorum: 1, newcomersFirst: true };
        const turns = planQuorumWaves(candidates, state)
            .flat()
            .filter(({ restarts }) => restarts)
            .map(({ host }) => host);
        for (const { host, restarts, role, resolve } of candidates)
            if (!restarts) resolve(undefined);
            else if (isLeaderKnown) resolve({ kind: "turn", turn: turns.indexOf(host) + 1, turns: turns.length, role });
            else resolve({ kind: "leaderUnknown" });
    }
}

interface TierEntry {
    readonly strategy: Strategy;
    readonly tier: Tier;
    readonly orderPreview: OrderPreview;
}

export function hostDependencies(clients: Clients, quietMs?: QuietMs): HostConfigDependencies & { stop(): void } {
    const { zookeeper } = clients;
    const connectMesos = (config: HostConfigInputs): MesosClient => clients.mesos(config);
    const strategies: Record<ServiceKind["servers"], (kind: ServiceKindName) => Strategy> = {
        quorum: (kind) =>
            new QuorumStrategy(
                kind === "zookeeper" ? new ZooKeeperEnsemble(zookeeper) : new MasterQuorum(connectMesos, zookeeper),
            ),
        leader: () => new SchedulerStrategy(clients.schedulers, connectMesos, zookeeper),
        agent: () => new AgentStrategy(connectMesos, clients.serviceMover),
        independent: () => accessStrategy(clients.access),
        timer: timerStrategy,
    };
    const tiers = new Map<string, TierEntry>();
    const findTier = ({ cluster, rollout, service: { kind } }: HostConfigInputs): TierEntry =>
        getOrCreate(tiers, `${cluster} ${rollout.tier}`, () => {
            const strategy = strategies[serviceKinds()[kind].servers](kind);
            return { strategy, tier: new Tier(strategy, clients, quietMs), orderPreview: new OrderPreview(strategy) };
        });
    return {
        ssh: clients.ssh,
        tier: (config) => findTier(config).tier,
        strategy: (config) => findTier(config).strategy,
        async previewOrder(config, before) {
            const { strategy, orderPreview } = findTier(config);
            return strategy.isQuorum ? orderPreview.findTurn(config, before) : undefined;
        },
        stop: () => tiers.forEach(({ tier }) => tier.stop()),
    };
}

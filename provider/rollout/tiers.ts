/** The tiers of this run by cluster and name, and everything that a HostConfig needs. */
import type { MesosClient } from "../../clients/mesos/client";
import type { SchedulerClient } from "../../clients/schedulerHealth";
import type { ZooKeeperClient } from "../../clients/zookeeper/client";
import { realClock } from "../../common/clock";
import type { ServiceKind } from "../../common/serviceKind";
import { type ServiceKindName, serviceKinds } from "../../site/serviceKinds";
import { EmptyQuorumGate } from "../gate/emptyQuorum";
import { Gate } from "../gate/gate";
import type { HostConfigInputs } from "../host/config";
import { getOrCreate } from "../resources/connections";
import type { HostConfigDependencies } from "../resources/hostConfig";
import { type AccessClient, accessStrategy, timerStrategy } from "./access";
import type { AgentWork } from "./agentDrains";
import { AgentStrategy } from "./agents";
import type { AgentTester } from "./agentTest";
import type { Tools } from "./batch";
import { createTaskEnder } from "./hostedSchedulers";
import { MasterQuorum } from "./masters";
import type { ServiceMover } from "./moving";
import { OrderPreview } from "./orderPreview";
import { QuorumStrategy } from "./quorum";
import { type QuietMs, RollCall } from "./rollCall";
import { SchedulerStrategy } from "./schedulers";
import type { Strategy } from "./strategy";
import { Tier } from "./tier";
import { ZooKeeperEnsemble } from "./zookeeper";

/** All connections of the plugin to the outside. Tests replace them. */
export interface Clients extends Tools {
    readonly zookeeper: ZooKeeperClient;
    readonly schedulers: SchedulerClient;
    readonly access: AccessClient;
    readonly serviceMover: ServiceMover;
    /** @default - an agent is healthy when it has registered */
    readonly agentTester?: Pick<AgentTester, "testAgent">;
    /** The masters that a host's service belongs to. */
    mesos(config: HostConfigInputs): MesosClient;
}

interface TierEntry {
    readonly kind: ServiceKindName;
    readonly strategy: Strategy;
    readonly startGate: EmptyQuorumGate;
    readonly tier: Tier;
    readonly orderPreview: OrderPreview;
}

export function hostDependencies(clients: Clients, quietMs?: QuietMs): HostConfigDependencies & { stop(): void } {
    const { zookeeper } = clients;
    const connectMesos = (config: HostConfigInputs): MesosClient => clients.mesos(config);
    const gate: Gate = new Gate({
        ssh: clients.ssh,
        listAgents: (config) =>
            findTier(config).strategy.listAgentsCached?.(config) ?? connectMesos(config).listAgents(),
        findQuorumRefusal: async (config) => findTier(config).strategy.refuseAbsence?.(config),
    });
    const agentWork: AgentWork = {
        endTasks: createTaskEnder(clients.ssh),
        async moveServices(marathon, agent) {
            // The same run may be restarting Marathon, which moves nothing meanwhile.
            for (const { kind, tier } of tiers.values()) if (kind === "marathon") await tier.waitUntilIdle();
            await clients.serviceMover.moveServices(marathon, agent);
        },
    };
    const strategies: Record<ServiceKind["servers"], (kind: ServiceKindName, startGate: EmptyQuorumGate) => Strategy> =
        {
            quorum: (kind, startGate) =>
                new QuorumStrategy(
                    kind === "zookeeper" ? new ZooKeeperEnsemble(zookeeper) : new MasterQuorum(connectMesos, zookeeper),
                    realClock,
                    startGate,
                    clients.ssh,
                ),
            leader: (_, startGate) =>
                new SchedulerStrategy(clients.schedulers, connectMesos, zookeeper, realClock, startGate, clients.ssh),
            agent: () => new AgentStrategy(connectMesos, agentWork, gate, realClock, clients.agentTester),
            independent: () => accessStrategy(clients.access),
            timer: timerStrategy,
        };
    const tiers = new Map<string, TierEntry>();
    const findTier = ({ cluster, rollout, service: { kind } }: HostConfigInputs): TierEntry =>
        getOrCreate(tiers, `${cluster} ${rollout.tier}`, () => {
            const startGate = new EmptyQuorumGate(clients);
            const strategy = strategies[serviceKinds()[kind].servers](kind, startGate);
            const rollCall = new RollCall(quietMs);
            return {
                kind,
                strategy,
                startGate,
                tier: new Tier(strategy, clients, rollCall),
                orderPreview: new OrderPreview(strategy, clients.ssh, rollCall),
            };
        });
    return {
        ssh: clients.ssh,
        gate,
        updates: clients.updates,
        tier: (config) => findTier(config).tier,
        strategy: (config) => findTier(config).strategy,
        startGate: (config) => findTier(config).startGate,
        async previewOrder(config, before) {
            const { strategy, orderPreview } = findTier(config);
            return strategy.isQuorum ? orderPreview.findTurn(config, before) : undefined;
        },
        stop: () => tiers.forEach(({ tier }) => tier.stop()),
    };
}

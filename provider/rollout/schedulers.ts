/** Changes Marathon, Metronome and our own frameworks: one server at a time, the leader last. Their tasks keep running. */
import type { Framework, MesosClient } from "../../clients/mesos/client";
import type { SchedulerClient, SchedulerHealth } from "../../clients/schedulerHealth";
import type { Ssh } from "../../clients/ssh/ssh";
import type { ZooKeeperClient } from "../../clients/zookeeper/client";
import { type Clock, realClock } from "../../common/clock";
import { adviseConsent } from "../../common/consent";
import { firstLine, HostError } from "../../common/errors";
import { lookUp } from "../../common/lookup";
import { sharesAuthority } from "../../site/change/certificateChange";
import { isInScope } from "../../site/change/volumes/losses";
import type { SchedulerService } from "../../site/plan/types";
import { titleInSentence } from "../../site/serviceKinds";
import { allowsRemoval, hasConsent, refuseLoss } from "../gate/consent";
import type { EmptyQuorumGate } from "../gate/emptyQuorum";
import { requireKnown } from "../gate/unknown";
import type { HostConfigInputs } from "../host/config";
import { listVolumes } from "../volumes/inventory";
import { restartMember } from "./leavingLeader";
import { planQuorumWaves, type Role } from "./order";
import { describeRestarts, healthError, joinPreview, type PreparedHost, type Strategy, waitForHost } from "./strategy";
import { closeZooKeeperState, lockOutFormerServers, shareZooKeeperState } from "./zookeeperState";

const serviceOf = (config: HostConfigInputs): SchedulerService => config.service as SchedulerService;

/** The name of the member at an address. */
function findMember(config: HostConfigInputs, leader: string | undefined): string | undefined {
    const { members, port } = serviceOf(config);
    return members.find(({ name, address }) => leader === `${name}:${port}` || leader === `${address}:${port}`)?.name;
}

export class SchedulerStrategy implements Strategy {
    public readonly isQuorum = false;
    /** Servers that have left. The engine may delete the servers of one framework in several batches. */
    private readonly removed = new Set<string>();
    /** What ends with the last server, and on which host that is done. */
    private ending: { readonly host: string; readonly frameworks: readonly Framework[] } | undefined;

    public constructor(
        private readonly client: SchedulerClient,
        private readonly mesos: (config: HostConfigInputs) => MesosClient,
        private readonly zookeeper: ZooKeeperClient,
        private readonly clock: Clock = realClock,
        private readonly startGate?: EmptyQuorumGate,
        private readonly ssh?: Pick<Ssh, "runCommand">,
    ) {}

    /** A server forwards the question to the leader, which may still have the previous password. */
    private async readHealth(config: HostConfigInputs, address: string): Promise<SchedulerHealth | undefined> {
        const { port, kind, tls } = serviceOf(config);
        const url = `${tls ? "https" : "http"}://${address}:${port}`;
        const server = { kind, url, ca: tls?.ca, route: config.connection };
        const health = await this.client.getHealth(server, config.login);
        const previous = config.previous?.login;
        if (health === undefined || health.leader !== undefined || previous === undefined) return health;
        return this.client.getHealth(server, previous);
    }

    /** Finds a server that has no certificate yet. It is asked without a password, which would be sent in plain text. */
    private async readPlainHealth(config: HostConfigInputs, address: string): Promise<SchedulerHealth | undefined> {
        const { port, kind, tls } = serviceOf(config);
        return tls && this.client.getHealth({ kind, url: `http://${address}:${port}`, route: config.connection });
    }

    /**
     * Whether a server cannot forward questions to the leader during this change: between passwords, between HTTP and HTTPS, or between
     * authorities that have nothing in common. The leader changes last, so all others then have its new password.
     */
    private async cannotReachLeader(host: PreparedHost, health: SchedulerHealth): Promise<boolean> {
        const { before, config, role } = host;
        if (health.isRefused === true) return role !== "leader";
        const { tls: now, members } = serviceOf(config);
        if (before === undefined) {
            const others = members.filter(({ name }) => name !== host.host);
            const plain = await Promise.all(others.map(({ address }) => this.readPlainHealth(config, address)));
            return plain.some((other) => other !== undefined);
        }
        const old = serviceOf(before).tls;
        return old === undefined || now === undefined ? old !== now : !sharesAuthority(old.ca, now.ca);
    }

    public async readRoles([first]: readonly HostConfigInputs[]): Promise<ReadonlyMap<string, Role>> {
        if (first === undefined) return new Map();
        const { members } = serviceOf(first);
        const healths = await Promise.all(
            members.map(
                async ({ address }) => (await this.readHealth(first, address)) ?? this.readPlainHealth(first, address),
            ),
        );
        const leaders = healths.map((health) => findMember(first, health?.leader));
        return new Map(
            members.map(({ name }, index): [string, Role] => {
                if (healths[index] === undefined) return [name, "down"];
                return [name, leaders.includes(name) ? "leader" : "follower"];
            }),
        );
    }

    public async planWaves(batch: readonly PreparedHost[]): Promise<PreparedHost[][]> {
        await this.startGate?.check(batch, this);
        // A server that joins during a renewal starts first, and has only the new password.
        if (batch.some(({ config, before = config }) => before.stateOwner?.secret === config.stateOwner?.secret))
            for (const host of batch) await shareZooKeeperState(this.zookeeper, host);
        const serving = batch.filter(({ role }) => role === "leader" || role === "follower").length;
        const state = { serving, quorum: 1, members: batch.length, newcomersFirst: true };
        return planQuorumWaves(batch, state);
    }

    public async prepareChange(host: PreparedHost): Promise<readonly string[]> {
        this.removed.delete(host.host);
        await shareZooKeeperState(this.zookeeper, host);
        return [];
    }

    /** A leaving server keeps the old password until the end of the run. After a restart, it is the last in line for the lead. */
    private async restartLeaving({ config: { leaving = [] }, info, warn }: PreparedHost): Promise<void> {
        const { ssh } = this;
        if (ssh === undefined) return;
        info(
            `restarts ${leaving.map(({ host }) => host).join(", ")}, which could be the leader and still use the old password`,
        );
        await Promise.all(
            leaving.map((member) => restartMember(ssh, member).catch((error: unknown) => warn(firstLine(error)))),
        );
    }

    public async waitUntilHealthy(host: PreparedHost): Promise<void> {
        const { config } = host;
        const { healthTimeoutSec } = config.rollout;
        const { kind, members } = serviceOf(config);
        const address = members.find(({ name }) => name === host.host)?.address;
        let problem = "it does not answer";
        let mayLeaverLead = (config.leaving ?? []).length > 0;
        const findLeader = async (): Promise<string | undefined> => {
            // The old leader writes with the old password until it ends, and the new one must read that too.
            await shareZooKeeperState(this.zookeeper, host);
            const health = address && (await this.readHealth(config, address));
            if (!health) return undefined;
            problem = "it reports no leader";
            if (health.isRefused === true && mayLeaverLead) {
                mayLeaverLead = false;
                await this.restartLeaving(host);
                return undefined;
            }
            return health.leader ?? ((await this.cannotReachLeader(host, health)) ? "" : undefined);
        };
        const leader = await waitForHost(
            host,
            findLeader,
            () =>
                healthError(config, `${titleInSentence(kind)} is not healthy within ${healthTimeoutSec} s: ${problem}`),
            this.clock,
        );
        await shareZooKeeperState(this.zookeeper, host);
        if (leader === "") {
            host.info("answers; it will find the leader when all servers have changed");
            return;
        }
        const name = findMember(config, leader) ?? leader;
        host.info(name === host.host ? "leads" : `stands by; ${name} leads`);
    }

    private async findFrameworks(config: HostConfigInputs): Promise<readonly Framework[]> {
        const { frameworkName } = serviceOf(config);
        return (await this.mesos(config).listFrameworks()).filter(({ name }) => name === frameworkName);
    }

    /** Suspended apps have no tasks, but keep their volumes. */
    private async refuseTeardown(config: HostConfigInputs): Promise<Error | undefined> {
        const { kind, principal } = serviceOf(config);
        if (kind !== "marathon" || allowsRemoval(config, "volumes", kind)) return undefined;
        const agents = requireKnown(
            await lookUp(this.mesos(config).listAgents()),
            config,
            "whether Marathon has persistent volumes",
            ["volumes", kind],
        );
        const volumes = listVolumes(agents).filter((volume) => isInScope(volume, { principal, isOfMarathon: true }));
        return refuseLoss("Marathon is removed", volumes, config.cluster, kind);
    }

    /** Without its last server a framework's tasks would run unattended until Mesos kills them all. */
    public async prepareRemoval(
        leaving: readonly PreparedHost[],
        successors: readonly HostConfigInputs[] = [],
    ): Promise<ReadonlyMap<string, Error>> {
        const [first] = leaving;
        if (first === undefined || successors.length > 0) return new Map();
        // A server whose machine is replaced comes back and needs its state.
        const leavingForGood = leaving.filter(({ comesBack }) => comesBack !== true).map(({ host }) => host);
        const { kind, members } = serviceOf(first.config);
        if (!members.every(({ name }) => this.removed.has(name) || leavingForGood.includes(name))) return new Map();
        const refusal = await this.refuseTeardown(first.config);
        if (refusal !== undefined) return new Map(leaving.map(({ host }) => [host, refusal]));
        const found = await lookUp(this.findFrameworks(first.config));
        const { tier } = first.config.rollout;
        const mayEndTasks = hasConsent(first.config, "tasks", tier);
        const frameworks =
            mayEndTasks && found.kind === "unknown"
                ? []
                : requireKnown(found, first.config, `whether ${titleInSentence(kind)} still has tasks`, [
                      "tasks",
                      tier,
                  ]);
        const tasks = frameworks.reduce((sum, framework) => sum + framework.tasks, 0);
        if (tasks > 0 && !mayEndTasks) {
            const reason = `${tasks} tasks of ${titleInSentence(kind)} that this stack does not declare are still running, and would be ended with it`;
            const fix = `end or import them first; to end them all, ${adviseConsent(first.config.cluster, "tasks", tier)}`;
            return new Map(leaving.map(({ host }) => [host, new HostError(host, "removal", reason, fix)]));
        }
        this.ending = { host: first.host, frameworks };
        return new Map();
    }

    public lockOut(successor: HostConfigInputs): Promise<boolean> {
        return lockOutFormerServers(this.zookeeper, successor);
    }

    public finishPasswordChange(last: PreparedHost): Promise<void> {
        return closeZooKeeperState(this.zookeeper, last);
    }

    /**
     * The framework and its state are removed with the last server: their passwords are lost with the stack, and nobody could open or
     * remove them later.
     */
    public async finishRemoval(host: PreparedHost): Promise<void> {
        const { config } = host;
        if (host.comesBack !== true) this.removed.add(host.host);
        if (this.ending?.host !== host.host) return;
        const { zookeeper } = serviceOf(config);
        try {
            for (const { id } of this.ending.frameworks) {
                await this.mesos(config).tearDownFramework(id);
                host.info(`framework ${id} was torn down`);
            }
            if (config.stateOwner !== undefined) {
                await this.zookeeper.removeSubtree(
                    zookeeper.servers,
                    zookeeper.path,
                    config.stateOwner,
                    config.connection,
                );
                host.info(`its state in ZooKeeper, ${zookeeper.path}, is removed`);
            }
        } catch (error) {
            host.warn(`its framework or its state in ZooKeeper could not be removed: ${firstLine(error)}`);
        }
    }

    public previewChange(config: HostConfigInputs, before: HostConfigInputs): string {
        return joinPreview(describeRestarts(config, before, ", tasks keep running"));
    }
}

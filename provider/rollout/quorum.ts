/** Changes the members of a quorum: never without a quorum, followers first, the leader last. */
import type { Ssh } from "../../clients/ssh/ssh";
import { type Clock, realClock } from "../../common/clock";
import { formatCommand } from "../../common/commandText";
import { adviseConsent } from "../../common/consent";
import { HostError, UserError } from "../../common/errors";
import type { Issue } from "../../common/issue";
import { waitFor } from "../../common/poll";
import type { QuorumMember } from "../../site/plan/types";
import { hasConsent } from "../gate/consent";
import type { EmptyQuorumGate } from "../gate/emptyQuorum";
import type { HostConfigInputs } from "../host/config";
import { LeavingLeader } from "./leavingLeader";
import {
    explainQuorumLoss,
    explainRemovalRefusal,
    isServing,
    planQuorumWaves,
    type QuorumState,
    type Role,
} from "./order";
import { isRemedy } from "./remedy";
import { healthError, type PostponedChanges, type PreparedHost, type Strategy, waitForHost } from "./strategy";
import { MEMBER_FIX } from "./unreachable";

/** What differs between ZooKeeper and the Mesos masters. */
export interface QuorumService {
    /** As in "refused for the sake of …". */
    readonly title: string;
    /** Members do not follow a leader that is missing in their configuration: it must not lead while they forget it. */
    readonly needsKnownLeader: boolean;
    /** What is wrong with a member that is not healthy in time. */
    readonly symptom: string;
    listMembers(config: HostConfigInputs): readonly QuorumMember[];
    quorumSize(config: HostConfigInputs): number;
    /** Whether new members start before the present ones change. @param serving number of present members that serve */
    startsNewcomersFirst(config: HostConfigInputs, before: HostConfigInputs, serving: number): boolean;
    /** Why the present members restart together; undefined when they take turns. */
    describeOutage?(config: HostConfigInputs, before: HostConfigInputs): string | undefined;
    /** Role of every present member, by name. @param after may add members that count already */
    readRoles(before: HostConfigInputs, after?: HostConfigInputs): Promise<Map<string, Role>>;
    /**
     * A number that must be reached again after the change: members that serve, or registered agents. Members that leave do not count,
     * because they are no longer asked.
     */
    readBaseline(before: HostConfigInputs, after: HostConfigInputs): Promise<number>;
    /** What is enough when the baseline is not reached for a long time. @default - nothing less */
    lowerBaseline?(baseline: number): number;
    /** See {@link Strategy.lockOut}. @default - the others ignore a member that is missing in their configuration */
    lockOut?(successor: HostConfigInputs): Promise<boolean>;
    /** @returns undefined while the host is not healthy, or the baseline is not reached */
    describeHealth(host: PreparedHost, baseline: number): Promise<string | undefined>;
    /** Data that a member must put aside to form a new quorum with the others. Only where that was confirmed. */
    pathsToReset?(host: PreparedHost): readonly string[];
    /** Data that is useless when all members are removed together. Masters keep theirs: their registry depends on no password. */
    pathsToDiscard?(config: HostConfigInputs): readonly string[];
    /** What must be done elsewhere before the member changes. */
    prepareMember?(host: PreparedHost): Promise<void>;
    /** The change locks clients out until they have changed too: there is no point in waiting for them. */
    losesClients?(host: PreparedHost): boolean;
    findObjections?(config: HostConfigInputs, before: HostConfigInputs): Promise<readonly Issue[]>;
    postponeChanges?(config: HostConfigInputs, before: HostConfigInputs): Promise<PostponedChanges>;
}

/** After this time, what has not come back is taken to be down for a reason of its own. */
const PATIENCE_MS = 45_000;

const countServing = (roles: ReadonlyMap<string, Role>): number => [...roles.values()].filter(isServing).length;

const quorumLossError = (host: string, reason: string): HostError => new HostError(host, "quorum", reason, MEMBER_FIX);

export class QuorumStrategy implements Strategy {
    public readonly isQuorum = true;
    private readonly baselines = new Map<string, number>();
    private readonly leavingLeader: LeavingLeader | undefined;

    public constructor(
        private readonly service: QuorumService,
        private readonly clock: Clock = realClock,
        private readonly startGate?: EmptyQuorumGate,
        ssh?: Pick<Ssh, "runCommand">,
    ) {
        this.leavingLeader = ssh && new LeavingLeader(service, ssh, clock);
    }

    public async readRoles([first]: readonly HostConfigInputs[]): Promise<ReadonlyMap<string, Role>> {
        return first === undefined ? new Map() : this.confirmRoles(first);
    }

    /** One lost answer must not count as a member that is down: such members restart without the quorum's safeguards. */
    private async confirmRoles(before: HostConfigInputs, after?: HostConfigInputs): Promise<Map<string, Role>> {
        const roles = await this.service.readRoles(before, after);
        if ([...roles.values()].every(isServing)) return roles;
        for (const [name, role] of await this.service.readRoles(before, after))
            if (isServing(role)) roles.set(name, role);
        return roles;
    }

    private async readState(
        before: HostConfigInputs,
        config: HostConfigInputs,
    ): Promise<QuorumState & { roles: ReadonlyMap<string, Role> }> {
        const roles = await this.confirmRoles(before, config);
        const serving = countServing(roles);
        return {
            roles,
            serving,
            members: this.service.listMembers(before).length,
            quorum: this.service.quorumSize(before),
            newcomersFirst: this.service.startsNewcomersFirst(config, before, serving),
        };
    }

    /** Masters end themselves when ZooKeeper is away for long, as it may just have been, and take some seconds to start again. */
    private async waitForStayingMembers(before: HostConfigInputs, config: HostConfigInputs): Promise<void> {
        const [old, next] = [before, config].map((one) => this.service.listMembers(one).map(({ name }) => name));
        const staying = old?.filter((name) => next?.includes(name)) ?? [];
        if (staying.length === old?.length || staying.length === next?.length) return;
        const areServing = async (): Promise<true | undefined> => {
            const roles = await this.service.readRoles(before);
            const hasLeader = [...roles.values()].includes("leader");
            return hasLeader && staying.every((name) => isServing(roles.get(name))) ? true : undefined;
        };
        // Whatever is wrong after that, the rollout reports.
        await waitFor(areServing, PATIENCE_MS / 1000, () => new Error(), { clock: this.clock }).catch(() => undefined);
    }

    public async planWaves(batch: readonly PreparedHost[]): Promise<PreparedHost[][]> {
        await this.startGate?.check(batch, this);
        const first = batch.find(({ before }) => before !== undefined) ?? batch[0];
        if (first === undefined) return [];
        const together = [[...batch]];
        if (batch.some((host) => this.service.pathsToReset?.(host).length)) return together;
        const { config, before = config } = first;
        await this.waitForStayingMembers(before, config);
        const state = await this.readState(before, config);
        const newcomers = batch.filter(({ isNew }) => isNew);
        this.refuseNewMajority(config, newcomers.length, state);
        // A member that joins during a renewal may start first, and has only the new password.
        if (newcomers.length > 0 && state.serving >= state.quorum)
            for (const host of batch) await this.service.prepareMember?.(host);
        // In a restore that has moved most members, those that stay are too few to start first.
        if (newcomers.length < state.quorum && batch.some((host) => this.hasOutage(host)))
            return [batch.filter(({ isNew }) => !isNew), ...newcomers.map((host) => [host])];
        // A single server accepts no connections from others: it and its first companion can only form a quorum together.
        const wasSingle = batch.some((host) => host.before && this.service.listMembers(host.before).length === 1);
        return wasSingle ? together : planQuorumWaves(batch, state);
    }

    public describeOutage(config: HostConfigInputs, before: HostConfigInputs): string | undefined {
        return this.service.describeOutage?.(config, before);
    }

    private hasOutage({ config, before = config }: PreparedHost): boolean {
        return this.describeOutage(config, before) !== undefined;
    }

    public findRefusal(
        config: HostConfigInputs,
        before: HostConfigInputs,
        roles: ReadonlyMap<string, Role>,
        repaired: ReadonlySet<string>,
    ): HostError | undefined {
        const { host } = config;
        const present = this.service.listMembers(before).map(({ name }) => name);
        const [serving, quorum] = [countServing(roles), this.service.quorumSize(before)];
        if (serving < quorum || isRemedy(config, before) || this.describeOutage(config, before) !== undefined)
            return undefined;
        const newcomersFirst = this.service.startsNewcomersFirst(config, before, serving);
        const newcomers = this.service.listMembers(config).filter(({ name }) => !present.includes(name));
        const returning = present.filter((name) => repaired.has(name) && !isServing(roles.get(name)));
        const expected = serving + returning.length + (newcomersFirst ? newcomers.length : 0);
        const candidate = { host, role: roles.get(host) ?? "absent", restarts: true, isNew: false };
        const reason = explainQuorumLoss(candidate, {
            serving: expected,
            quorum,
            members: present.length,
            newcomersFirst,
        });
        return reason === undefined ? undefined : quorumLossError(host, reason);
    }

    /** New members have no data. If they were a quorum on their own, they could decide without those that have it. */
    private refuseNewMajority(config: HostConfigInputs, newcomers: number, { serving }: QuorumState): void {
        const quorum = this.service.quorumSize(config);
        if (serving > 0 && newcomers >= quorum)
            throw new UserError(
                `${newcomers} new members would be a quorum of ${this.service.title} on their own and could outvote the ${serving} that hold its data\n  fix: add fewer than ${quorum} at a time, one ${formatCommand("up")} after the other`,
            );
    }

    public async prepareChange(host: PreparedHost): Promise<readonly string[]> {
        const takesTurn = !this.hasOutage(host);
        if (takesTurn && this.service.needsKnownLeader) await this.leavingLeader?.passLead(host);
        // Read again for each host: the state may have changed since the waves were planned.
        const state = await this.readState(host.before ?? host.config, host.config);
        if (takesTurn) this.refuseLeavingLeader(host, state.roles);
        const paths = this.service.pathsToReset?.(host) ?? [];
        const role = state.roles.get(host.host) ?? "absent";
        const hasQuorum = state.serving >= state.quorum && paths.length === 0;
        const isGuarded = hasQuorum && takesTurn && !isRemedy(host.config, host.before);
        const reason = isGuarded ? explainQuorumLoss({ ...host, role }, state) : undefined;
        if (reason !== undefined) throw quorumLossError(host.host, reason);
        await this.service.prepareMember?.(host);
        // After a reset, too, agents need time to find the new registry.
        const losesClients = paths.length > 0 || this.service.losesClients?.(host);
        const { before = host.config, config } = host;
        this.baselines.set(host.host, losesClients ? 0 : await this.service.readBaseline(before, config));
        return paths;
    }

    private refuseLeavingLeader({ host, config }: PreparedHost, roles: ReadonlyMap<string, Role>): void {
        if (!this.service.needsKnownLeader) return;
        const leader = [...roles.keys()].find((name) => roles.get(name) === "leader");
        if (leader === undefined || this.service.listMembers(config).some(({ name }) => name === leader)) return;
        throw new HostError(
            host,
            "quorum",
            `${leader} is being removed, but is the leader: the remaining members would not follow a leader that is missing from their configuration`,
            `let another member lead (on ${leader}: systemctl restart zookeeper), then run again`,
        );
    }

    public async waitUntilHealthy(host: PreparedHost): Promise<void> {
        const { healthTimeoutSec } = host.config.rollout;
        const baseline = this.baselines.get(host.host) ?? 0;
        const patientUntil = this.clock.now() + PATIENCE_MS;
        const lowered = this.service.lowerBaseline?.(baseline) ?? baseline;
        const describeHealth = async (): Promise<string | undefined> => {
            // The restart of this host may have made a leaving member the leader.
            if (!this.service.needsKnownLeader) await this.leavingLeader?.passLead(host);
            return this.service.describeHealth(host, this.clock.now() < patientUntil ? baseline : lowered);
        };
        const health = await waitForHost(
            host,
            describeHealth,
            () => healthError(host.config, `${this.service.symptom} within ${healthTimeoutSec} s`),
            this.clock,
        );
        host.info(health);
    }

    public async refuseAbsence(config: HostConfigInputs): Promise<Error | undefined> {
        const { host } = config;
        return (await this.prepareRemoval([{ host, config, comesBack: true }])).get(host);
    }

    public async prepareRemoval(
        leaving: readonly Pick<PreparedHost, "host" | "config" | "comesBack">[],
    ): Promise<ReadonlyMap<string, Error>> {
        const [first] = leaving;
        if (first === undefined || leaving.every(({ host, config }) => hasConsent(config, "quorum", host)))
            return new Map();
        const members = this.service.listMembers(first.config).map(({ name }) => name);
        const roles = await this.confirmRoles(first.config);
        const serving = new Set([...roles.keys()].filter((name) => isServing(roles.get(name))));
        const names = new Set(leaving.map(({ host }) => host));
        const staying = members.filter((name) => !names.has(name));
        const isReplacement = leaving.some(({ comesBack }) => comesBack === true);
        const reason =
            isReplacement && members.length > 1 && staying.length === 0
                ? "all members' machines would be replaced at once"
                : explainRemovalRefusal(members, names, serving);
        if (reason === undefined) return new Map();
        const fix = removalFix(isReplacement, staying, serving);
        return new Map(
            leaving.map(({ host, config }) => [
                host,
                new HostError(
                    host,
                    "removal",
                    `refused for the sake of ${this.service.title}: ${reason}`,
                    `${fix}, ${adviseConsent(config.cluster, "quorum", ...names)}`,
                ),
            ]),
        );
    }

    public async lockOut(successor: HostConfigInputs): Promise<boolean> {
        return (await this.service.lockOut?.(successor)) ?? true;
    }

    public obsoletePaths({ config, comesBack }: PreparedHost, leaving: readonly PreparedHost[]): readonly string[] {
        const names = new Set(leaving.map(({ host }) => host));
        const isLast = this.service.listMembers(config).every(({ name }) => names.has(name));
        return (isLast && comesBack !== true && this.service.pathsToDiscard?.(config)) || [];
    }

    public async postponeChanges(config: HostConfigInputs, before: HostConfigInputs): Promise<PostponedChanges> {
        return (await this.service.postponeChanges?.(config, before)) ?? { config, reasons: [] };
    }

    public async findObjections(config: HostConfigInputs, before: HostConfigInputs): Promise<readonly Issue[]> {
        return (await this.service.findObjections?.(config, before)) ?? [];
    }
}

/** The fix for a refused removal; how to confirm it follows. */
function removalFix(isReplacement: boolean, staying: readonly string[], serving: ReadonlySet<string>): string {
    if (isReplacement) return "bring the other members back first, then run again; to do it all the same";
    // A run that failed between removing a member and creating it again looks like the end of the site.
    if (staying.length > 0 && !staying.some((name) => serving.has(name)))
        return `to keep the site, bring ${staying.join(", ")} back with ${formatCommand("up")}; to end the whole site`;
    return "put the host back into the stack file; to do it all the same";
}

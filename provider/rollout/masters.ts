/** The Mesos masters of a site, as a quorum. */
import type { MasterAddress, MasterHealth, MesosClient } from "../../clients/mesos/client";
import { isOutsideQuorum } from "../../clients/mesos/masterHealth";
import type { ZooKeeperClient } from "../../clients/zookeeper/client";
import { HostError } from "../../common/errors";
import { formatIssues, type Issue } from "../../common/issue";
import { lookUp } from "../../common/lookup";
import { checkAnonymousFrameworks, startsRequiringFrameworks } from "../../site/change/authenticationChange";
import { checkMasterChange } from "../../site/change/masterChange";
import { describeMoveOutage } from "../../site/change/placeChange";
import {
    checkPrincipalsChange,
    findRemovedPrincipals,
    keepPrincipals,
    listManagedFrameworks,
} from "../../site/change/principalChange";
import { refusesAgents } from "../../site/change/secretChange";
import { masterPaths } from "../../site/plan/paths";
import type { MasterService } from "../../site/plan/types";
import { requiresAgents } from "../../site/takeover/runningServer";
import { hasConsent } from "../gate/consent";
import { requireKnown } from "../gate/unknown";
import { applyConsents } from "../gate/waivers";
import type { HostConfigInputs } from "../host/config";
import { findPredecessor } from "../host/takeOver";
import { isServing, type Role } from "./order";
import type { QuorumService } from "./quorum";
import type { PostponedChanges, PreparedHost } from "./strategy";
import { closeZooKeeperState, lockOutFormerServers, shareZooKeeperState } from "./zookeeperState";

type Healths = ReadonlyMap<string, MasterHealth | undefined>;

const serviceOf = (config: HostConfigInputs): MasterService => config.service as MasterService;

export function listMasterAddresses(config: HostConfigInputs): MasterAddress[] {
    const { members, port } = serviceOf(config);
    return members.map(({ name, address }) => ({ name, address, port }));
}

const uniqueMasters = (masters: readonly MasterAddress[]): MasterAddress[] => [
    ...new Map(masters.map((master) => [JSON.stringify(master), master])).values(),
];

function roleOf(health: MasterHealth | undefined): Role {
    if (health?.elected === true) return "leader";
    return health?.recovered === true ? "follower" : "down";
}

const findLeader = (healths: Healths): [string, MasterHealth] | undefined =>
    [...healths].find((entry): entry is [string, MasterHealth] => entry[1]?.elected === true);

export class MasterQuorum implements QuorumService {
    public readonly title = "the Mesos masters";
    public readonly needsKnownLeader = false;
    public readonly symptom =
        "the master did not become healthy (registry recovered, leader elected, all agents registered again)";

    public constructor(
        private readonly connect: (config: HostConfigInputs) => MesosClient,
        private readonly zookeeper: ZooKeeperClient,
    ) {}

    public listMembers(config: HostConfigInputs): MasterService["members"] {
        return serviceOf(config).members;
    }

    public quorumSize(config: HostConfigInputs): number {
        return serviceOf(config).quorum;
    }

    /**
     * Includes members that leave: one of them may still lead, because the leader goes last. Until its turn, a master has its old
     * address and port.
     */
    private async readHealths(config: HostConfigInputs, before = config): Promise<Healths> {
        const client = this.connect(config);
        const places = uniqueMasters([...listMasterAddresses(before), ...listMasterAddresses(config)]);
        const answers = await Promise.all(places.map((master) => client.getHealth(master)));
        const healths = new Map<string, MasterHealth | undefined>();
        places.forEach(({ name }, index) => healths.set(name, answers[index] ?? healths.get(name)));
        const hasLeader = findLeader(healths) !== undefined;
        for (const [name, health] of healths) if (isOutsideQuorum(health, hasLeader)) healths.set(name, undefined);
        return healths;
    }

    public describeOutage(config: HostConfigInputs, before: HostConfigInputs): string | undefined {
        return describeMoveOutage(before, config);
    }

    /** While a master is down, the others can only restart when a new one has taken its place in the quorum. */
    public startsNewcomersFirst(_config: HostConfigInputs, before: HostConfigInputs, serving: number): boolean {
        return serving < serviceOf(before).members.length && serving <= serviceOf(before).quorum;
    }

    /** A new master counts as soon as it has the registry: masters find each other through ZooKeeper. */
    public async readRoles(before: HostConfigInputs, config = before): Promise<Map<string, Role>> {
        return new Map([...(await this.readHealths(config, before))].map(([name, health]) => [name, roleOf(health)]));
    }

    /** Active agents. */
    public async readBaseline(before: HostConfigInputs): Promise<number> {
        return findLeader(await this.readHealths(before))?.[1].activeAgents ?? 0;
    }

    /** An agent that has just lost its power counts as active for another minute or so. */
    public lowerBaseline(baseline: number): number {
        return baseline <= 1 ? baseline : baseline - Math.ceil(baseline / 10);
    }

    public lockOut(successor: HostConfigInputs): Promise<boolean> {
        return lockOutFormerServers(this.zookeeper, successor);
    }

    public finishPasswordChange(last: PreparedHost): Promise<void> {
        return closeZooKeeperState(this.zookeeper, last);
    }

    public async describeHealth({ host, config, before }: PreparedHost, baseline: number): Promise<string | undefined> {
        const healths = await this.readHealths(config, before);
        const health = healths.get(host);
        const [leader, leaderHealth] = findLeader(healths) ?? [];
        if (health?.recovered !== true || health.rejectsCredential === true || leaderHealth === undefined)
            return undefined;
        // A leader that has reported its agents before must do so again.
        if (leaderHealth.rejectsCredential === true && (baseline === 0 || config.previous?.operator !== undefined))
            return `stands by, registry recovered; ${leader ?? ""} leads, and has a different password until it is updated`;
        const { activeAgents } = leaderHealth;
        if (activeAgents < baseline) return undefined;
        const agents = `${activeAgents} agent${activeAgents === 1 ? "" : "s"} active`;
        return health.elected
            ? `leads, registry recovered, ${agents}`
            : `stands by, registry recovered; ${leader ?? ""} leads, ${agents}`;
    }

    /** A minority of its replicas cannot extend the replicated log: rather than lose data, it would never answer again. */
    public pathsToReset({ before, config }: PreparedHost): readonly string[] {
        const service = serviceOf(config);
        const issues = before === undefined ? [] : checkMasterChange(serviceOf(before), service);
        return issues.some(({ code }) => code === "MASTER_LOG_LOST") ? [`${service.workDir}/replicated_log`] : [];
    }

    public async prepareMember(host: PreparedHost): Promise<void> {
        const { config, before, role } = host;
        if (before !== undefined && isServing(role)) {
            const found = await lookUp(this.readObjections(config, before));
            const isSkipped = found.kind === "unknown" && hasConsent(config, "unchecked", "masters");
            const objections = isSkipped
                ? []
                : requireKnown(found, config, "whether the change locks a framework out", ["unchecked", "masters"]);
            if (objections.length > 0) throw new HostError(host.host, "preflight", formatIssues(objections));
        }
        await shareZooKeeperState(this.zookeeper, host);
    }

    public losesClients({ before, config, seen }: PreparedHost): boolean {
        // The agents of a cluster that was taken over still have its credentials.
        const predecessor = findPredecessor(config, seen);
        if (predecessor !== undefined) return requiresAgents(predecessor);
        if (before === undefined) return false;
        return refusesAgents(before.files, config.files) || describeMoveOutage(before, config) !== undefined;
    }

    private findLeavingPrincipals(config: HostConfigInputs, before: HostConfigInputs): string[] {
        const [oldRules, rules] = [before, config].map(({ files }) => files[masterPaths.acls]?.content);
        return findRemovedPrincipals(oldRules, rules);
    }

    /** A framework keeps its principal until it is gone, which is known in the next run. */
    public async postponeChanges(config: HostConfigInputs, before: HostConfigInputs): Promise<PostponedChanges> {
        const leaving = this.findLeavingPrincipals(config, before);
        if (leaving.length === 0) return { config, reasons: [] };
        // While no master answers, any of them may still be in use.
        const frameworks = await this.connect(before)
            .listFrameworks()
            .catch(() => undefined);
        const kept = leaving.filter(
            (principal) => frameworks?.some((framework) => framework.principal === principal) ?? true,
        );
        if (kept.length === 0) return { config, reasons: [] };
        // If this run fails before the scheduler is removed, the next one must still know it.
        const managed = [before, config].flatMap((one) => listManagedFrameworks(serviceOf(one)));
        const service = { ...serviceOf(config), managedFrameworks: [...new Set(managed)] };
        return {
            config: { ...config, service, files: keepPrincipals(before.files, config.files, kept) },
            reasons: kept.map(
                (principal) =>
                    `the principal ${principal} stays until its framework is gone; the first up after that removes it`,
            ),
        };
    }

    public async findObjections(config: HostConfigInputs, before: HostConfigInputs): Promise<readonly Issue[]> {
        const objections = await lookUp(this.readObjections(config, before));
        // A preview works without the masters. `prepareMember` asks again.
        return objections.kind === "known" ? objections.value : [];
    }

    private async readObjections(config: HostConfigInputs, before: HostConfigInputs): Promise<readonly Issue[]> {
        const leaving = this.findLeavingPrincipals(config, before);
        const locksOut = startsRequiringFrameworks(before.files, config.files);
        if (leaving.length === 0 && !locksOut) return [];
        // The running masters still accept the old password.
        const frameworks = await this.connect(before).listFrameworks();
        const issues = [
            ...checkPrincipalsChange(leaving, frameworks, serviceOf(before)),
            ...(locksOut ? checkAnonymousFrameworks(frameworks, config.files) : []),
        ];
        return applyConsents(issues, config);
    }
}

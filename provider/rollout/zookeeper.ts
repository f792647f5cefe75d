/** The members of a ZooKeeper ensemble, as a quorum. */
import type { ZooKeeperClient } from "../../clients/zookeeper/client";
import { describeMoveOutage } from "../../site/change/placeChange";
import { classifyReplacement, REPLACEMENT_OUTAGE } from "../../site/change/zookeeperChange";
import { zookeeperPaths } from "../../site/plan/paths";
import type { ZooKeeperService } from "../../site/plan/types";
import { loggingJar } from "../../site/plan/zookeeperInstall";
import { type HostConfigInputs, planRestarts } from "../host/config";
import { dataPaths } from "../host/inspect";
import { isServing, type Role } from "./order";
import type { QuorumService } from "./quorum";
import type { PostponedChanges, PreparedHost } from "./strategy";

const serviceOf = (config: HostConfigInputs): ZooKeeperService => config.service as ZooKeeperService;

const classifyChange = (config: HostConfigInputs, before: HostConfigInputs): ReturnType<typeof classifyReplacement> =>
    classifyReplacement(serviceOf(before).members, serviceOf(config).members);

export class ZooKeeperEnsemble implements QuorumService {
    public readonly title = "the ZooKeeper ensemble";
    public readonly needsKnownLeader = true;
    public readonly symptom = "ZooKeeper did not join a quorum";

    public constructor(private readonly client: ZooKeeperClient) {}

    public listMembers(config: HostConfigInputs): ZooKeeperService["members"] {
        return serviceOf(config).members;
    }

    public quorumSize(config: HostConfigInputs): number {
        return Math.floor(serviceOf(config).members.length / 2) + 1;
    }

    public startsNewcomersFirst(config: HostConfigInputs, before: HostConfigInputs): boolean {
        return classifyChange(config, before) === "none";
    }

    public describeOutage(config: HostConfigInputs, before: HostConfigInputs): string | undefined {
        return classifyChange(config, before) === "outage" ? REPLACEMENT_OUTAGE : describeMoveOutage(before, config);
    }

    /** New members do not count before the others know them. */
    public async readRoles(config: HostConfigInputs): Promise<Map<string, Role>> {
        const { members, clientPort } = serviceOf(config);
        const roles = await Promise.all(
            members.map(async ({ name, address }): Promise<[string, Role]> => {
                const mode = await this.client.getMode(address, clientPort, config.connection);
                if (mode === "standalone") return [name, "leader"];
                return [name, mode === "leader" || mode === "follower" ? mode : "down"];
            }),
        );
        return new Map(roles);
    }

    /** Members that serve. */
    public async readBaseline(before: HostConfigInputs, after: HostConfigInputs): Promise<number> {
        const roles = await this.readRoles(before);
        return serviceOf(after).members.filter(({ name }) => isServing(roles.get(name))).length;
    }

    /** All members that served before must serve again, in sync with the leader, before the next one goes down. */
    public async describeHealth({ host, config }: PreparedHost, baseline: number): Promise<string | undefined> {
        const { members, clientPort } = serviceOf(config);
        const roles = await this.readRoles(config);
        const role = roles.get(host);
        const leader = members.find(({ name }) => roles.get(name) === "leader");
        const serving = [...roles.values()].filter(isServing).length;
        if (role === undefined || !isServing(role) || leader === undefined || serving < baseline) return undefined;
        if (members.length === 1) return "serves";
        const synced = await this.client.countSyncedFollowers(leader.address, clientPort, config.connection);
        // A leader that has not been taken over yet may refuse `mntr`, which is off by default.
        if (synced === "refused") return `serves as ${role}; ${leader.name} leads`;
        if (synced === undefined || synced < baseline - 1) return undefined;
        return `serves as ${role}; ${leader.name} leads, ${synced} followers in sync`;
    }

    /** A member that runs without the logging jar in its class path does not need it, and gets it when it restarts anyway. */
    public postponeChanges(config: HostConfigInputs, before: HostConfigInputs): Promise<PostponedChanges> {
        const [old, unit] = [before, config].map(({ files }) => files[zookeeperPaths.unit]);
        const lacksJar =
            old !== undefined &&
            old.content !== unit?.content &&
            old.content === unit?.content.replace(`:${loggingJar}`, "");
        const kept = lacksJar ? { ...config, files: { ...config.files, [zookeeperPaths.unit]: old } } : config;
        return Promise.resolve({ config: planRestarts(before, kept).length === 0 ? kept : config, reasons: [] });
    }

    /** The data is protected with passwords that are lost with the stack: new masters could not write their own nodes. */
    public pathsToDiscard(config: HostConfigInputs): readonly string[] {
        return dataPaths(config);
    }
}

/** Decides what a restore does with a part, from the state of its hosts. */
import { type HostPart, partTitles } from "./manifest";

/** A part on one of its hosts. */
export type HostState =
    | {
          readonly leads: boolean;
          /** The systemd unit is active; the service may still be unhealthy. */
          readonly active: boolean;
          readonly hasData: boolean;
          /** Id of the copy that an interrupted restore has installed, else "". */
          readonly restored: string;
          /** Why its master could not be asked whether it leads. @default - it has answered */
          readonly failedRequests?: readonly string[];
      }
    | { readonly error: string };

export interface RestoreRequest {
    /** Id of the copy to install; "" if it is not known yet. */
    readonly copy: string;
    /** Host whose data is used instead of a backup. */
    readonly survivor?: string;
    /** Moves existing data aside. */
    readonly replace: boolean;
    /** The data is that of another cluster, so that its quorum does not count. @default false */
    readonly isOtherCluster?: boolean;
    readonly cluster: string;
}

export type Decision =
    | { readonly action: "leave"; readonly reason: string }
    | { readonly action: "install"; readonly hosts: readonly string[] }
    | { readonly action: "refuse"; readonly reasons: readonly string[] };

/** Leaves a part alone if it has a quorum, or enough data for one: that is more recent than any copy. */
export function decideRestore(
    part: HostPart,
    states: ReadonlyMap<string, HostState>,
    { copy, survivor, replace, isOtherCluster = false, cluster }: RestoreRequest,
): Decision {
    const members = [...states].map(([host, state]) => ({ host, ...state }));
    const isMajority = ({ length }: readonly unknown[]): boolean => length > members.length / 2;
    const leader = members.find((member) => "leads" in member && member.leads);
    // A server that has just lost its quorum claims to lead until its session ends. Hosts without data do not follow it.
    const followers = members.filter((member) => "error" in member || member.hasData);
    if (leader !== undefined && isMajority(followers) && !isOtherCluster)
        return { action: "leave", reason: `${leader.host} leads ${partTitles[part]}` };
    // A copy from an interrupted restore does not count as the host's data.
    const isCopy = (restored: string): boolean => restored !== "" && (copy === "" || restored === copy);
    const holders = members
        .filter((member) => "hasData" in member && member.hasData && !isCopy(member.restored))
        .map(({ host }) => host);
    if (isMajority(holders) && survivor === undefined && !replace)
        return { action: "leave", reason: `a quorum of members has data: ${holders.join(", ")}` };
    const errors = members.flatMap((member) => ("error" in member ? [member.error] : []));
    if (errors.length > 0) return { action: "refuse", reasons: errors };
    if (survivor !== undefined && !holders.includes(survivor))
        return { action: "refuse", reasons: [`${survivor} has no data of ${partTitles[part]}`] };
    const obstacles = holders.filter((host) => host !== survivor);
    if (obstacles.length === 0 || replace)
        return { action: "install", hosts: [...states.keys()].filter((host) => host !== survivor) };
    const hosts = `${obstacles.join(", ")} still ${obstacles.length > 1 ? "have" : "has"}`;
    return {
        action: "refuse",
        reasons: [
            `${hosts} data of ${partTitles[part]} that is newer than any backup, but there is no quorum` +
                `\n  fix: bring the other hosts back with their data, use this data with --survivor ${obstacles[0] ?? ""}, or move it aside with --replace ${cluster}`,
        ],
    };
}

export interface KnownAgent {
    readonly id: string;
    readonly hostname: string;
}

/**
 * Agents of the registry that will never return, because the disks of their hosts no longer have their ids.
 *
 * If the masters know this before the frameworks register, they answer the first question about the tasks of such an agent with
 * "gone". Otherwise they give no answer for `agentReregisterTimeoutSec`, and Marathon asks again only every ten minutes. A leader that
 * misses too many agents at once then gives up (`recovery_agent_removal_limit`).
 *
 * @param storedIds id on the disk of each reachable agent's host, by host name
 */
export function findLostAgents(known: readonly KnownAgent[], storedIds: ReadonlyMap<string, string>): KnownAgent[] {
    return known.filter(({ id, hostname }) => storedIds.has(hostname) && storedIds.get(hostname) !== id);
}

/** What a change of the ZooKeeper members puts at risk. It is known at preview, from the old and the new members. */
import { formatCommand } from "../../common/commandText";
import { type Issue, makeIssue } from "../../common/issue";
import { majority } from "../plan/quorum";
import type { ZooKeeperMember } from "../plan/types";

const path = "zookeeper.members";

/** A server id stands for the votes that its member has cast, so neither may get another one. */
function checkServerIds(old: readonly ZooKeeperMember[], next: readonly ZooKeeperMember[]): Issue[] {
    return next.flatMap(({ id, name }) => {
        const owner = old.find((member) => member.id === id)?.name;
        const oldId = old.find((member) => member.name === name)?.id;
        if (owner !== undefined && owner !== name)
            return makeIssue("ZK_ID_MOVED", `${path}.${name}`, `the server id ${id} belongs to ${owner}`, {
                value: id,
                allowed: "an id that no member ever had",
                fix: `give ${name} a new id, and add ${id} to zookeeper.retiredIds`,
            });
        if (oldId !== undefined && oldId !== id)
            return makeIssue("ZK_ID_CHANGED", `${path}.${name}`, `a member must keep its server id ${oldId}`, {
                value: id,
                allowed: String(oldId),
            });
        return [];
    });
}

/**
 * Whether two halves of an ensemble could each have a quorum during a rolling change: the servers that have restarted with the
 * new list of members, and those that still use the old one. Both halves would elect a leader and accept writes.
 *
 * With `k` old members restarted, the new half has `newcomers + k` voters and the old half `old - k`. The new half first has a
 * quorum at `k = majority(next) - newcomers`; by then, the old half must have lost its own. One member more or less is always
 * safe; 1→3, 3→5, 5→3 and the replacement of a running member are not.
 */
export function couldSplit(old: number, next: number, newcomers: number): boolean {
    const restarted = Math.max(0, majority(next) - newcomers);
    return old - restarted >= majority(old);
}

/**
 * How members are replaced by others. The new ones start last: the first quorum of the new list then consists of members that stay, which
 * leaves too few for a quorum of the old list, whatever the removed members do.
 *
 * - `rolling`: enough members stay to restart one at a time.
 * - `outage`: every member that stays is needed for a quorum, so they restart together.
 * - `none`: no member is replaced, or too few stay to form the new quorum safely.
 */
export function classifyReplacement(
    old: readonly ZooKeeperMember[],
    next: readonly ZooKeeperMember[],
): "rolling" | "outage" | "none" {
    const staying = old.filter(({ name }) => next.some((member) => member.name === name)).length;
    const isReplacement = staying < old.length && staying < next.length;
    if (!isReplacement || staying < majority(next.length) || couldSplit(old.length, next.length, 0)) return "none";
    return staying > majority(Math.max(old.length, next.length)) ? "rolling" : "outage";
}

export const REPLACEMENT_OUTAGE =
    "the members that stay restart together, so ZooKeeper is out of service for some seconds, and masters and schedulers may elect new leaders; tasks keep running";

/**
 * Checks a change of members.
 * @returns no issues if there was no ensemble before, or if none remains
 */
export function checkZooKeeperChange(old: readonly ZooKeeperMember[], next: readonly ZooKeeperMember[]): Issue[] {
    if (old.length === 0 || next.length === 0) return [];
    const issues = checkServerIds(old, next);
    const newcomers = next.map(({ name }) => name).filter((name) => old.every((member) => member.name !== name));
    const removed = old.length + newcomers.length - next.length;
    const value = next.map(({ name }) => name);
    const oneByOne = `run \`${formatCommand("up")}\` after each (with zookeeper.allowEven: true in between)`;
    const replacement = classifyReplacement(old, next);
    if (replacement === "outage")
        issues.push(
            makeIssue("ZK_OUTAGE", path, `this replacement needs a short outage: ${REPLACEMENT_OUTAGE}`, {
                value,
            }),
        );
    if (replacement !== "none") return issues;
    if (newcomers.length >= majority(next.length))
        issues.push(
            makeIssue("ZK_NEWCOMERS", path, `${newcomers.join(", ")} have no data, but could outvote the others`, {
                value,
                allowed: `${old.length} → ${old.length + 1} members`,
                fix: `add the members one by one, and ${oneByOne}`,
            }),
        );
    else if (couldSplit(old.length, next.length, newcomers.length))
        issues.push(
            makeIssue("ZK_SPLIT", path, "during this change, two halves of the ensemble could each elect a leader", {
                value,
                allowed: "one member more, or one less",
                fix:
                    removed > 0 && newcomers.length > 0
                        ? `replace one member at a time, and keep the number of members the same in that run`
                        : `change the members one by one, and ${oneByOne}`,
            }),
        );
    return issues;
}

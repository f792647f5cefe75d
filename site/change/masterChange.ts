/** What a change of the masters does to their registry. It is known at preview, from the old and the new plan. */
import { formatCommand } from "../../common/commandText";
import { type Issue, makeIssue } from "../../common/issue";
import type { MasterService } from "../plan/types";

/** The steps from one number of masters to another, each of which needs a `pulumi up`. */
function describeSteps(old: MasterService, next: MasterService): string {
    const from = old.members.length;
    const to = next.members.length;
    const steps: string[] = [];
    if (to >= from) {
        // The old masters must know the larger quorum before there is a new one, which could otherwise decide with too few of them.
        for (let quorum = old.quorum + 1; quorum <= next.quorum; quorum++)
            steps.push(
                `masters.quorum: ${quorum} with the present masters`,
                `then ${Math.min(2 * quorum - 1, to)} masters`,
            );
    } else {
        for (let quorum = old.quorum; quorum > next.quorum; quorum--)
            steps.push(
                `${Math.max(2 * quorum - 3, to)} masters with masters.quorum: ${quorum}`,
                `then masters.quorum: ${quorum - 1}`,
            );
    }
    return `one \`${formatCommand("up")}\` for each step: ${steps.join("; ")}`;
}

/**
 * Checks a change of masters or quorum against docs/operational-guide.md of Mesos.
 * @returns no issues if there were no masters before, or if none remain
 */
export function checkMasterChange(old: MasterService, next: MasterService): Issue[] {
    const oldCount = old.members.length;
    const nextCount = next.members.length;
    if (oldCount === 0 || nextCount === 0) return [];
    const oldNames = new Set(old.members.map(({ name }) => name));
    const kept = next.members.filter(({ name }) => oldNames.has(name)).length;
    const added = nextCount - kept;
    const removed = oldCount - kept;
    const value = { members: next.members.map(({ name }) => name), quorum: next.quorum };
    if (kept < old.quorum || (oldCount === 1 && added > 0)) {
        const reason =
            oldCount === 1 && kept === 1
                ? "the registry of a single master cannot be extended to others and must be deleted"
                : `only ${kept} of the present masters remain, but ${old.quorum} are needed to keep the registry`;
        return [
            makeIssue(
                "MASTER_LOG_LOST",
                "masters.members",
                `${reason}; the list of agents, quotas, weights and maintenance would be lost`,
                {
                    value,
                    allowed: "a change that keeps a quorum of the present masters",
                },
            ),
        ];
    }
    const isQuorumChanged = next.quorum !== old.quorum;
    const areMastersChanged = added + removed > 0;
    if (Math.abs(next.quorum - old.quorum) > 1 || (areMastersChanged && isQuorumChanged)) {
        const step = areMastersChanged
            ? `masters and quorum cannot change together, from ${oldCount} with quorum ${old.quorum} to ${nextCount} with ${next.quorum}`
            : `cannot change from ${old.quorum} to ${next.quorum} at once`;
        return [
            makeIssue(
                "MASTER_QUORUM_STEP",
                "masters.quorum",
                `${step}: during the change, some masters would use the old quorum and some the new one`,
                {
                    value,
                    allowed:
                        "either change the masters and keep the quorum, or keep the masters and change the quorum by one",
                    fix: describeSteps(old, next),
                },
            ),
        ];
    }
    if (added > 0 && removed > 1)
        return [
            makeIssue("MASTER_REPLACE_MANY", "masters.members", `${removed} masters are replaced at once`, {
                value,
                allowed: "one",
                fix: `replace one master, run \`${formatCommand("up")}\`, then replace the next`,
            }),
        ];
    return [];
}

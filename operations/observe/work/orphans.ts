/** Tasks and volumes that no scheduler looks after, as work that is failing. */
import { listOrphans, type OrphanedFramework } from "../../../clients/mesos/orphans";
import { formatVolume } from "../../../clients/mesos/volumes";
import { lookUp } from "../../../common/lookup";
import { formatCount } from "../../../common/wording";
import type { SiteServers } from "../servers";
import type { WorkItem } from "./item";

const RUNBOOK = "docs/runbooks/empty-cluster.md";
const SHOWN_TASKS = 10;

export function describeOrphans({ id, name, successorId, taskIds, volumes }: OrphanedFramework): WorkItem {
    const apps = [...new Set(volumes.flatMap(({ app }) => app ?? []))].sort();
    const contents = [
        ...(taskIds.length > 0 ? [formatCount(taskIds.length, "task")] : []),
        ...(volumes.length > 0 ? [`${formatCount(volumes.length, "volume")} (${apps.join(", ")})`] : []),
    ].join(" and ");
    const isAbandoned = name === undefined || successorId !== undefined;
    const successor = successorId === undefined ? "" : ", which now runs under another id";
    const cause = {
        text: `No scheduler is connected as the framework ${id}.`,
        evidence: [...volumes.map(formatVolume), ...taskIds.slice(0, SHOWN_TASKS)],
        fix: isAbandoned
            ? `if the masters have lost their data, \`restore\` brings the framework back; otherwise \`restore discard ${id}\` removes its remaining tasks and volumes (${RUNBOOK})`
            : "start its scheduler",
    };
    const text = `no scheduler for ${contents} of ${name ?? "a Marathon"}${successor}${isAbandoned ? `; see ${RUNBOOK}` : ""}`;
    return { kind: "orphan", name: id, state: "failing", text, causes: [cause] };
}

export async function readOrphans({ masters }: Pick<SiteServers, "masters">): Promise<WorkItem[]> {
    // The lack of a leader is a problem of its own.
    if ((await lookUp(masters.findLeader())).kind === "unknown") return [];
    const orphans = await lookUp(listOrphans(masters));
    if (orphans.kind === "known") return orphans.value.map(describeOrphans);
    return [{ kind: "orphan", name: "tasks", state: "unknown", text: orphans.reason }];
}

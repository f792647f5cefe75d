/** What the framework lacks, and what it has lost in a restore. */
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import type { MissingTasks } from "../../site/workloads/needs";
import type { RestoredFramework } from "../../site/workloads/workload";
import type { DdsConfig } from "./plan";
import { demandOfAgent } from "./program/placing";

/** @param status the framework's `/status.json` */
export function listMissingAgents(status: JsonObject, site: SiteConfig, dds: DdsConfig): MissingTasks[] {
    return objectsIn(status["sessions"]).flatMap(({ name, agents }) => {
        const session = dds.sessions[asString(name)];
        const { wanted, running } = asObject(agents);
        const count = asNumber(wanted) - asNumber(running);
        if (session === undefined || count <= 0) return [];
        const demand = { ...demandOfAgent(session, schedulerRole(site, dds)), instances: count };
        return [{ name: `DDS session ${asString(name)}`, noun: "DDS agent", count, demand }];
    });
}

/** A session that was submitted is stored only in ZooKeeper, together with its package. */
export function findLostSessions({ kind, taskIds, hasNode }: RestoredFramework): string[] {
    if (kind !== "dds") return [];
    const sessions = new Set(taskIds.flatMap((id) => /^(r-\d+)\./.exec(id)?.[1] ?? []));
    return [...sessions]
        .filter((name) => !hasNode(`submissions/${name}`))
        .map((name) => `DDS session ${name}: submitted since the backup; its agents end: submit it again`);
}

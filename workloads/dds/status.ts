/** What the framework lacks, and what it has lost in a restore. */
import * as z from "zod";
import type { JsonObject } from "../../common/json";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import type { MissingTasks } from "../../site/workloads/needs";
import type { RestoredFramework } from "../../site/workloads/workload";
import type { DdsConfig } from "./plan";
import { demandOfAgent } from "./program/placing";

/** The part of `DdsStatus` that tells what is missing. A standby reports no sessions. */
const statusSchema = z.object({
    sessions: z.array(z.object({ name: z.string(), agents: z.object({ wanted: z.number(), running: z.number() }) })),
});

/** @param status the framework's `/status.json` */
export function listMissingAgents(status: JsonObject, site: SiteConfig, dds: DdsConfig): MissingTasks[] {
    return (statusSchema.safeParse(status).data?.sessions ?? []).flatMap(({ name, agents }) => {
        const session = dds.sessions[name];
        const count = agents.wanted - agents.running;
        if (session === undefined || count <= 0) return [];
        const demand = { ...demandOfAgent(session, schedulerRole(site, dds)), instances: count };
        return [{ name: `DDS session ${name}`, noun: "DDS agent", count, demand }];
    });
}

/** A session that was submitted is stored only in ZooKeeper, together with its package. */
export function findLostSessions({ kind, taskIds, hasNode }: RestoredFramework): string[] {
    if (kind !== "dds") return [];
    const sessions = new Set(taskIds.flatMap((id) => /^(r-\d+)\./.exec(id)?.[1] ?? []));
    return [...sessions]
        .filter((name) => !hasNode(`submissions/${name}`))
        .map(
            (name) => `DDS session ${name}: submitted after the backup, so its agents will be stopped; submit it again`,
        );
}

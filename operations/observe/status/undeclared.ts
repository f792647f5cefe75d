/** Apps, pods and jobs that the servers have, but the site does not declare. No `up` changes or removes those that are not in its state. */
import { compareNames } from "../../../common/wording";
import { listDeclaredIds } from "../../../stack/declaredWork";
import type { SiteServers } from "../servers";
import type { UndeclaredWork } from "./model";

function subtract(ids: readonly string[], declared: readonly string[]): string[] {
    const known = new Set(declared);
    return ids.filter((id) => !known.has(id)).sort(compareNames);
}

/**
 * @param recordedIds of the work that a program declares beside the site
 * @returns undefined when the site has neither Marathon nor Metronome
 */
export async function readUndeclared(
    servers: SiteServers,
    recordedIds: readonly string[] = [],
): Promise<UndeclaredWork | undefined> {
    const { site, work } = servers.access;
    if (servers.marathon === undefined && servers.metronome === undefined) return undefined;
    const shared = (["marathon", "metronome"] as const).filter((kind) => site[kind]?.existing !== undefined);
    if (work === undefined)
        return {
            apps: [],
            pods: [],
            jobs: [],
            shared,
            unchecked: ["the definitions have errors: run pulumi-mesos check"],
        };
    const declared = listDeclaredIds(work);
    const [apps, pods, jobs] = await Promise.all([servers.listIds("app"), servers.listIds("pod"), servers.listJobs()]);
    return {
        apps: subtract(apps, [...declared.apps, ...recordedIds]),
        pods: subtract(pods, [...declared.pods, ...recordedIds]),
        jobs: subtract(jobs, [...declared.jobs, ...recordedIds]),
        shared,
        unchecked: [...servers.failures.values()].sort(),
    };
}

/** Tasks that the site's own frameworks want to start, from their `/status.json` and the stack file. */
import type { Demand } from "../../clients/marathon/definitions";
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import type { AnalysisStatus } from "../../programs/analysis/report";
import { OVERHEAD_MIB } from "../../programs/workqueue/placing";
import { roleOfProject } from "../../programs/workqueue/settings";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import type { Waiting } from "./reasons/obstacles";
import { quotaRoleOf } from "./reasons/quota";

type TaskSize = Pick<Demand, "role" | "cpus" | "memMiB" | "diskMiB" | "gpus">;

const makeWaiting = (
    noun: string,
    count: number,
    size: TaskSize,
    attributes: readonly [string, string][] = [],
): Waiting => ({
    noun,
    count,
    placedOn: [],
    demand: {
        ...size,
        instances: count,
        constraints: attributes.map(([field, value]) => ({ field, operator: "IS", value })),
        hostPorts: [],
    },
});

function listMissingWorkers(site: SiteConfig, status: JsonObject): Waiting[] {
    const { workQueue } = site.workloads;
    if (workQueue === undefined) return [];
    const findRole = roleOfProject({ role: schedulerRole(site, workQueue), roles: workQueue.roles });
    return objectsIn(status["missing"]).flatMap(({ project, size: name, count }) => {
        const size = workQueue.sizes.find((one) => one.name === name);
        if (size === undefined || asNumber(count) === 0) return [];
        const { cpus = size.cores, memMiB, diskMiB, gpus } = size;
        const role = findRole(asString(project));
        return [makeWaiting("worker", asNumber(count), { role, cpus, memMiB: memMiB + OVERHEAD_MIB, diskMiB, gpus })];
    });
}

function listMissingAgents(site: SiteConfig, status: JsonObject): Waiting[] {
    const { dds } = site.workloads;
    if (dds === undefined) return [];
    return objectsIn(status["sessions"]).flatMap(({ name, agents }) => {
        const session = dds.sessions[asString(name)];
        const { wanted, running } = asObject(agents);
        const count = asNumber(wanted) - asNumber(running);
        if (session === undefined || count <= 0) return [];
        const { cpus, memMiB, diskMiB, attributes } = session;
        const size = { role: schedulerRole(site, dds), cpus, memMiB, diskMiB, gpus: 0 };
        return [makeWaiting("DDS agent", count, size, Object.entries(attributes))];
    });
}

const listMissingDaskWorkers = ({ clusters = [] }: Pick<AnalysisStatus, "clusters">): Waiting[] =>
    clusters
        .filter(({ missing }) => missing > 0)
        .map(({ missing, role, size }) => ({
            ...makeWaiting("Dask worker", missing, { ...size, role, gpus: 0 }),
            quotaRole: quotaRoleOf(role),
        }));

/** @param status of the leader; undefined when none leads */
export function listMissingTasks(site: SiteConfig, status: JsonObject | undefined): Waiting[] {
    return status === undefined
        ? []
        : [...listMissingWorkers(site, status), ...listMissingAgents(site, status), ...listMissingDaskWorkers(status)];
}

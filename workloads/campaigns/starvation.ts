/** Warns when a production that does not give way can keep other declared work from starting. */
import { type Demand, demandOfApp, demandOfJob, demandOfPod } from "../../definitions/marathon";
import { summarizeNames } from "../../common/wording";
import type { DeclaredWork, DefinitionReport } from "../../site/checks/definitions/work";
import { formatPath } from "../../site/fieldPath";
import { agentShapes } from "../../site/plan/agents";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import { listNeeds } from "../../site/workloads/workload";
import type { WorkQueueConfig } from "../workQueue/plan";
import { takesTurns } from "../workQueue/program/settings";
import { campaignProjectName, type DeclaredCampaign, listCampaigns } from "./plan";
import { demandOfCampaign } from "./tasks";

interface Rival {
    readonly name: string;
    readonly demand: Demand;
    /** Those on which it fits. @default all */
    readonly pools?: readonly string[] | undefined;
}

const KEYS = ["cpus", "memMiB", "diskMiB"] as const;

/** One worker of a campaign; `instances` is the most that it can have. */
function findWorkers(site: SiteConfig, queue: WorkQueueConfig, campaign: DeclaredCampaign): Demand {
    const { config } = campaign;
    const worker = demandOfCampaign(site, queue, campaign);
    const jobs = "jobs" in config ? Math.min(config.jobs, config.chunk ?? Infinity) : 1;
    const limits: Partial<Demand>[] = [queue.ceiling, site.quotas[worker.role]?.limits ?? {}];
    const bounds = limits.flatMap((limit) => KEYS.map((key) => Math.floor((limit[key] ?? Infinity) / worker[key])));
    return { ...worker, instances: Math.min(jobs, queue.ceiling.workers ?? Infinity, ...bounds) };
}

/** The fewest workers that leave no agent with room for the rival; Infinity if they cannot, or if none has room anyway. */
function countBlockers(site: SiteConfig, queue: WorkQueueConfig, worker: Demand, { demand, pools }: Rival): number {
    const eligible = Object.entries(site.pools).filter(([name]) => pools?.includes(name) ?? true);
    const counts = eligible.flatMap(([name, pool]) =>
        agentShapes(pool).map(({ resources }) => {
            const isOpenTo = (role: string): boolean => ["*", role].includes(pool.defaultRole);
            if (!isOpenTo(demand.role) || KEYS.some((key) => resources[key] < demand[key])) return 0;
            const hasWorkers =
                isOpenTo(worker.role) &&
                (queue.pools?.includes(name) ?? true) &&
                (resources.gpus ?? 0) > 0 === worker.gpus > 0;
            const most = Math.min(...KEYS.map((key) => Math.floor(resources[key] / worker[key])));
            const enough = Math.min(...KEYS.map((key) => Math.floor((resources[key] - demand[key]) / worker[key]) + 1));
            return hasWorkers && enough <= most ? enough : Infinity;
        }),
    );
    return counts.reduce((sum, count) => sum + count, 0) || Infinity;
}

function listRivals({ site, items, jobs }: DeclaredWork): Rival[] {
    const jobRole = site.metronome === undefined ? "*" : schedulerRole(site, site.metronome);
    const reserving = Object.values(site.reservations).map(({ role }) => role);
    const tasks = listNeeds(site, "tasks").filter(
        ({ path }) => !/^workloads\.(workQueue|productions|validations)\b/.test(path),
    );
    return [
        ...jobs.map(({ definition, pools }) => ({
            name: `job ${definition.id}`,
            demand: demandOfJob(definition, jobRole),
            pools,
        })),
        ...items.map(({ kind, definition, pools }) => ({
            name: `${kind} ${definition.id}`,
            demand: kind === "app" ? demandOfApp(definition) : demandOfPod(definition),
            pools,
        })),
        ...tasks.map(({ path, demand, pools }) => ({ name: path, demand, pools })),
    ].filter(({ demand }) => demand.instances > 0 && !reserving.includes(demand.role));
}

export function checkStarvation(work: DeclaredWork, report: DefinitionReport): void {
    const { site } = work;
    const { workQueue: queue } = site.workloads;
    if (queue === undefined) return;
    const campaigns = listCampaigns(site).map((campaign) => {
        const { kind, name, config } = campaign;
        const source = "inputsFrom" in config ? config.inputsFrom : undefined;
        const follows = source && campaignProjectName("productions", source);
        const demand = findWorkers(site, queue, campaign);
        const path = formatPath(["workloads", kind, name]);
        return { kind, path, follows, name: campaignProjectName(kind, name), demand, pools: queue.pools };
    });
    for (const { kind, path, name, demand: worker } of campaigns) {
        if (kind !== "productions" || queue.filling?.roles.includes(worker.role) === true) continue;
        const isLarger = ({ demand }: Rival): boolean => KEYS.some((key) => demand[key] > worker[key]);
        // A production always passes workers on, but only one for one, and never its last.
        const getsNoTurn = (rival: Rival): boolean =>
            rival.demand.cpus > worker.cpus || countBlockers(site, queue, worker, rival) === 1;
        const otherCampaigns = takesTurns(queue)
            ? []
            : campaigns.filter((other) => other.name !== name && other.follows !== name && getsNoTurn(other));
        const starved = [...listRivals(work), ...otherCampaigns]
            // Small tasks get the room of the next worker whose life ends.
            .filter((rival) => queue.lifeSec === undefined || isLarger(rival))
            .filter((rival) => countBlockers(site, queue, worker, rival) <= worker.instances);
        if (starved.length > 0)
            report.warn(
                "WORK_STARVES",
                path,
                `its workers can fill the agents so that none has room for ${summarizeNames(
                    starved.map((rival) => rival.name),
                    "pieces of work",
                )}`,
                {
                    fix: `add ${worker.role} to workloads.workQueue.filling.roles, or limit workloads.workQueue.pools; see docs/sharing.md`,
                },
            );
    }
}

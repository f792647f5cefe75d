/** The jobs that run on workers: what an eviction would lose, and what has been lost. */
import { groupBy } from "../../../common/groupBy";
import type { Task } from "./answers";
import { isSameHost } from "./blockedHosts";
import { isWaiting, isWithdrawn, sizeOfCategory, sizeOfTask } from "./records";
import { findSize, type Size, sizeFor, tasksPerWorker } from "./sizes";

export interface RunningJob {
    /** As its worker reports it, in lower case. */
    readonly host: string;
    /** `address:port` of its worker's connection. */
    readonly connection: string;
    /** Its part of the CPUs that its worker holds in Mesos. */
    readonly cores: number;
    /** By our clock. */
    readonly beganMs: number;
    /** Differs for each start. */
    readonly attempt: number;
    readonly isOfCampaign?: boolean;
}

/**
 * Follows one manager's jobs. A job that was running, and then waits or has started again, has lost its work. A campaign submits such a
 * job as a new task, and adds up the lost seconds of each step in the tags of that step's tasks.
 */
export class JobLedger {
    /** Undefined until the manager has listed them. */
    public running: readonly RunningJob[] | undefined;
    public lostCoreSec = 0;
    private listedMs = 0;
    private byId = new Map<number, RunningJob>();
    /** The largest sum in the tags so far, by category. */
    private readonly taggedSec = new Map<string, number>();

    public constructor(private readonly sizes: readonly Size[] = []) {}

    private countCpus(record: Task): number {
        const ofJob = sizeOfCategory(record.category);
        if (ofJob !== undefined) return findSize(ofJob, this.sizes)?.cpus ?? 1;
        const task = sizeOfTask(record);
        const size = sizeFor(task, this.sizes);
        return size === undefined ? (task.cores ?? 1) : size.cpus / tasksPerWorker(task, size);
    }

    /** The sums in the first list may have been counted by the framework's former leader. */
    private countTaggedLosses(tasks: readonly Task[]): void {
        for (const task of tasks) {
            const { category: step = "", tag = "" } = task;
            const sumSec = Number(/ lost=(\d+)/.exec(tag)?.[1] ?? 0);
            const newSec = sumSec - (this.taggedSec.get(step) ?? 0);
            if (newSec <= 0) continue;
            this.taggedSec.set(step, sumSec);
            if (this.running !== undefined) this.lostCoreSec += this.countCpus(task) * newSec;
        }
    }

    public update(tasks: readonly Task[], nowMs: number): void {
        this.countTaggedLosses(tasks);
        const before = this.byId;
        this.byId = new Map();
        for (const task of tasks) {
            const { id, host = "", connection = "", time_when_commit_start: attempt } = task;
            if (isWithdrawn(task)) continue;
            const earlier = before.get(id);
            const isRepeated = host === "" ? isWaiting(task) : attempt !== earlier?.attempt;
            if (earlier?.isOfCampaign === false && isRepeated) this.lostCoreSec += sumCoreSec([earlier], this.listedMs);
            if (host === "" || attempt === 0) continue;
            this.byId.set(id, {
                host: host.toLowerCase(),
                connection,
                cores: this.countCpus(task),
                beganMs: nowMs - Math.max(0, task.current_time - attempt) / 1000,
                attempt,
                isOfCampaign: sizeOfCategory(task.category) !== undefined,
            });
        }
        this.running = [...this.byId.values()];
        this.listedMs = nowMs;
    }
}

const sumCoreSec = (jobs: readonly RunningJob[], nowMs: number): number =>
    jobs.reduce((sum, { cores, beganMs }) => sum + (cores * (nowMs - beganMs)) / 1000, 0);

const shortName = (host: string): string => host.split(".")[0] ?? host;

/** Finds what each of a project's workers on a host has computed, the most first. */
export function indexWork(
    jobs: readonly RunningJob[],
    nowMs: number,
): (host: string, address: string | undefined) => number[] {
    const workers = [...groupBy(jobs, ({ connection }) => connection)].map(([connection, own]) => ({
        host: own[0].host,
        address: connection.slice(0, connection.lastIndexOf(":")),
        coreSec: sumCoreSec(own, nowMs),
    }));
    const byName = groupBy(workers, ({ host }) => shortName(host));
    const byAddress = groupBy(workers, ({ address }) => address);
    return (host, address = "") => {
        const name = host.toLowerCase();
        const named = byName.get(shortName(name))?.filter((worker) => isSameHost(worker.host, name)) ?? [];
        const found = named.length > 0 ? named : byAddress.get(address);
        return (found ?? []).map(({ coreSec }) => coreSec).sort((a, b) => b - a);
    };
}

/** A production and release builds on simulated hosts. */
import { randomUUID } from "node:crypto";
import { SCHEDULER_HOST_LABEL } from "../../../clients/mesos/tasks";
import { PRODUCTION_DIR, STORE_DIR } from "../../support/weeks/files";
import type { Build } from "../../support/weeks/site";
import type { MesosTask } from "../mesos/mesos";
import type { SimulatedApps } from "./apps";
import type { SimulatedHost } from "./host";
import type { SimulatedMasters } from "./masters";

export const PRODUCTION_UNIT = "mesos-campaign-production-mc";

/** A drain looks at its agent's tasks once before it moves the services, and then while it waits. */
const LOOKS_BEFORE_END = 3;

interface RunningBuild {
    readonly id: string;
    readonly host: SimulatedHost;
    readonly agentId: string;
    readonly boots: number;
    /** Where it publishes. */
    readonly store: SimulatedHost;
    /** Times that the tasks were listed since its agent was deactivated. */
    looks: number;
    hasEnded: boolean;
}

function openDirectory(host: SimulatedHost, path: string): Set<string> {
    const files = host.data.get(path) ?? new Set(["settings"]);
    host.data.set(path, files);
    return files;
}

export const listResults = (host: SimulatedHost): string[] =>
    [...(host.data.get(PRODUCTION_DIR) ?? [])].filter((name) => /^\d+$/.test(name));

export class SimulatedWork {
    /** The store is their framework: the masters hold an ended one until it has acknowledged that. */
    private builds: RunningBuild[] = [];
    private requests = 0;
    /** The job that each manager has under way. */
    private readonly jobs = new WeakMap<object, string>();

    public constructor(
        private readonly masters: SimulatedMasters,
        private readonly apps: SimulatedApps,
    ) {}

    public get storeHost(): SimulatedHost | undefined {
        return this.apps.tasks.find(({ spec }) => spec.id === "/builds/store")?.host;
    }

    public listTasks(): MesosTask[] {
        return this.builds.map(({ id, agentId, store, hasEnded }) => ({
            id,
            agentId,
            frameworkId: "builds",
            labels: [{ key: SCHEDULER_HOST_LABEL, value: store.name }],
            state: hasEnded ? "TASK_KILLED" : "TASK_RUNNING",
        }));
    }

    /** Every other build runs beside the store. */
    public startBuild(hosts: readonly SimulatedHost[]): void {
        const store = this.storeHost;
        const others = hosts.filter((host) => this.masters.findActive(host.name));
        const host = this.requests++ % 2 === 0 ? store : others[this.requests % others.length];
        if (store === undefined || host?.agentId === undefined) throw new Error("the store cannot start a build");
        const id = `builds_nightly_here_20200101000000abcde.${randomUUID()}`;
        this.builds.push({ id, host, agentId: host.agentId, boots: host.boots, store, looks: 0, hasEnded: false });
        host.starts.push("build");
    }

    public listBuilds(host: SimulatedHost): Build[] {
        const published = [...openDirectory(host, STORE_DIR)].filter((name) => name.startsWith("builds_"));
        return [
            ...published.map((id): Build => ({ id, state: "published" })),
            ...this.builds.map(({ id }): Build => ({ id, state: "running" })),
        ];
    }

    public noteLook(): void {
        for (const build of this.builds) if (this.masters.mesos.agents[build.host.name]?.isDeactivated) build.looks++;
    }

    public releaseBuilds(): void {
        for (const build of this.builds) build.looks = Infinity;
    }

    public advanceBuilds(): void {
        const { storeHost } = this;
        if (storeHost !== undefined) openDirectory(storeHost, STORE_DIR);
        for (const build of this.builds.filter(({ hasEnded }) => !hasEnded)) {
            const agent = this.masters.mesos.agents[build.host.name];
            const isKilled =
                agent?.id !== build.agentId ||
                agent.drain !== undefined ||
                build.host.boots !== build.boots ||
                build.host.endedTasks.has(build.id);
            // It waits for a store that is down, and fails at one that has moved.
            build.hasEnded = isKilled || (build.looks >= LOOKS_BEFORE_END && storeHost !== undefined);
            if (build.hasEnded && !isKilled && storeHost === build.store)
                openDirectory(storeHost, STORE_DIR).add(build.id);
        }
        if (storeHost !== undefined) this.builds = this.builds.filter(({ hasEnded }) => !hasEnded);
    }

    /** Each running manager gets the result of its job, and starts the first one that has no result in its directory. */
    public advanceProduction(hosts: readonly SimulatedHost[]): void {
        const worker = hosts.find((host) => this.masters.findActive(host.name));
        const hasWorkers = worker !== undefined && hosts.some((host) => host.findProcess("mesos-workqueue"));
        for (const host of hosts) {
            const manager = host.findProcess(PRODUCTION_UNIT);
            if (manager === undefined) continue;
            const files = openDirectory(host, PRODUCTION_DIR);
            if (!hasWorkers) continue;
            files.add(this.jobs.get(manager) ?? "settings");
            let job = 1;
            while (files.has(String(job))) job++;
            this.jobs.set(manager, String(job));
            worker.starts.push(String(job));
        }
    }
}

/** Launches builds as a framework of Mesos. Whatever goes wrong with Mesos, the store goes on serving its packages. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { findOwner } from "../../../../clients/mesos/taskOwner";
import { MastersList, readCredential, SubscriptionEnded } from "../../../../clients/scheduler";
import { firstLine } from "../../../../common/errors";
import type { FrameworkParts } from "../../../../programs/service/framework";
import type { FrameworkStatus } from "../../../../programs/service/frameworkStatus";
import type { RunRecord } from "../runs";
import { BuildFramework, FileIdStore } from "./framework";
import type { ActiveRun, Launcher } from "./launcher";
import { type Mishap, type Run, RunList } from "./runList";
import { type LauncherConfig, launcherSchema } from "./settings";
import { BuildTracker } from "./tracker";

/** Served as `/launcher/status.json`, and as part of the store's status. */
export interface LauncherStatus extends Pick<
    FrameworkStatus,
    "leads" | "master" | "frameworkId" | "waiting" | "troubles"
> {
    readonly runs: readonly (ActiveRun & { readonly job: string; readonly host: string | undefined })[];
    /** `isReported`: the store has a record of the run, which says more. */
    readonly mishaps: readonly (Mishap & { readonly build: string; readonly isReported: boolean })[];
    /** The next time of each schedule, in milliseconds since 1970. */
    readonly schedules: readonly { readonly job: string; readonly dueMs: number }[];
}

export interface LauncherOptions {
    readonly settingsFile: string;
    /** For its own files. */
    readonly dir: string;
    readonly version: string;
    readonly listRecords: () => readonly RunRecord[];
    readonly now: () => number;
    readonly log: (line: string) => void;
}

type Access = Omit<LauncherConfig, "jobs" | "tls"> & Pick<FrameworkParts, "credential" | "tls">;

/** How long builds outlive a store that is down. */
const FAILOVER_TIMEOUT_SEC = 86_400;
/** After Mesos has refused the subscription. */
const RETRY_MS = 10_000;
/** A change of the leading master takes less. */
const SUBSCRIPTION_PATIENCE_MS = 30_000;

const toActiveRun = ({ id, createdMs, task }: Run): ActiveRun => ({
    id,
    createdAt: new Date(createdMs).toISOString(),
    tasks: task === undefined ? [] : [{ status: `TASK_${task.state.replace("launching", "staging").toUpperCase()}` }],
});

export class StoreLauncher implements Launcher {
    private readonly list: RunList;
    private framework: BuildFramework | undefined;
    /** What the framework was started with, as JSON. */
    private accessText = "";
    private retryMs = 0;
    private subscribedMs: number;
    private settingsError: string | undefined;
    private subscriptionError: string | undefined;

    public constructor(private readonly options: LauncherOptions) {
        this.list = new RunList(join(options.dir, "runs.json"), options.log);
        this.subscribedMs = options.now();
        this.readSettings();
    }

    public listRuns(job: string): Promise<ActiveRun[]> {
        return Promise.resolve(this.list.listActive(job).map(toActiveRun));
    }

    /** @throws {Error} when the job is not declared */
    public start(request: Pick<Run, "job" | "cause" | "variant">): string {
        return this.list.start(request, this.options.now());
    }

    /** For tags and pull requests. */
    public startRun(job: string): Promise<string> {
        return new Promise((resolve) => resolve(this.start({ job, cause: "queue" })));
    }

    public stopRun(job: string, id: string): Promise<void> {
        this.list.stop(job, id);
        return Promise.resolve();
    }

    /**
     * Whether the run of this task should end if no tag waits for it, because another run does what it was started for. During an upgrade
     * from version 1.4, the task may be Metronome's: its runs of a job count until the store starts that job itself.
     */
    public isSpare(task: string): boolean {
        const own = this.list.runs.find(({ id }) => task.includes(id));
        if (own !== undefined) return own.cause === "queue";
        const owner = findOwner(task, "", false);
        return owner.kind === "job" && this.list.hasTakenOver(owner.name, this.options.now());
    }

    private findRecord(run: string): RunRecord | undefined {
        return this.options.listRecords().find(({ task }) => task?.includes(run) === true);
    }

    /** `up` changes the files while the store runs. @returns undefined when they cannot be read */
    private readSettings(): Access | undefined {
        const { settingsFile } = this.options;
        try {
            const { jobs, tls, ...rest } = launcherSchema.parse(JSON.parse(readFileSync(settingsFile, "utf8")));
            const access = {
                ...rest,
                credential: readCredential(rest),
                tls: tls && { mode: tls.mode, ca: readFileSync(tls.authoritiesFile, "utf8") },
            };
            this.list.jobs = jobs;
            this.settingsError = undefined;
            return access;
        } catch (error) {
            // With the last release, the file is removed before the store restarts.
            this.list.jobs = {};
            this.settingsError = `cannot use ${settingsFile}: ${firstLine(error)}`;
            return undefined;
        }
    }

    /** Follows the settings and the schedules, and keeps the framework running. Call it every second. */
    public async advance(): Promise<void> {
        const { now, listRecords } = this.options;
        const access = this.readSettings();
        if (this.framework?.scheduler.master !== undefined) {
            this.subscribedMs = now();
            this.subscriptionError = undefined;
        }
        if (access === undefined) return;
        this.list.followMove(access.address, now());
        this.list.replaceLost(now(), (id) => this.findRecord(id)?.state);
        this.list.advance(now(), (name) => listRecords().some((run) => run.build === name && run.state === "running"));
        const isChanged = JSON.stringify(access) !== this.accessText;
        if (isChanged) await this.stop();
        if (this.framework === undefined && (isChanged || now() >= this.retryMs)) this.startFramework(access);
    }

    private startFramework(access: Access): void {
        const { name, user, address, role, credential, tls } = access;
        const { dir, version, log, now } = this.options;
        // Mesos refuses an id that another principal has registered.
        const store = new FileIdStore(join(dir, `framework-id.${encodeURIComponent(access.principal)}`));
        const config = { name, user, failoverTimeoutSec: FAILOVER_TIMEOUT_SEC, pollSec: 1 };
        const masters = new MastersList(access.masters);
        const parts = { config, version, address, masters, store, credential, tls, log };
        const tracker = new BuildTracker(access, this.list, (run) => this.findRecord(run) !== undefined, now());
        const framework = new BuildFramework(parts, tracker, role);
        this.framework = framework;
        this.accessText = JSON.stringify(access);
        framework
            .start()
            .then(() => framework.scheduler.ended)
            .catch((error: unknown) => this.handleEnd(framework, store, error));
    }

    private async handleEnd(framework: BuildFramework, store: FileIdStore, error: unknown): Promise<void> {
        if (this.framework !== framework) return;
        const isRemoved = error instanceof SubscriptionEnded && error.kind === "removed";
        const text = isRemoved ? "Mesos has removed the store's framework and all its tasks" : firstLine(error);
        if (text !== this.subscriptionError) this.options.log(text);
        this.subscriptionError = text;
        this.retryMs = isRemoved ? 0 : this.options.now() + RETRY_MS;
        if (isRemoved) await store.clearId().catch(() => undefined);
        await this.stop();
    }

    /** Disconnects from Mesos. The builds run on. */
    public async stop(): Promise<void> {
        const { framework } = this;
        this.framework = undefined;
        await framework?.stop();
    }

    public status(): LauncherStatus {
        const { list } = this;
        const { master, frameworkId, waiting = [] } = this.framework?.status() ?? {};
        const isAway = master === undefined && this.options.now() - this.subscribedMs > SUBSCRIPTION_PATIENCE_MS;
        const obstacle =
            this.settingsError ??
            this.subscriptionError ??
            (isAway ? "the store is not subscribed to a Mesos master; see the store's log for the reason" : undefined);
        return {
            leads: true,
            master,
            frameworkId,
            waiting,
            troubles: [obstacle && `cannot launch builds: ${obstacle}`, list.trouble].flatMap((text) => text ?? []),
            runs: list.listActive().map((run) => ({ ...toActiveRun(run), job: run.job, host: run.task?.host })),
            mishaps: list.mishaps.flatMap((mishap) => {
                const build = list.jobOf(mishap)?.build.name;
                const isReported = mishap.run !== undefined && this.findRecord(mishap.run) !== undefined;
                return build === undefined ? [] : { ...mishap, build, isReported };
            }),
            schedules: Object.keys(list.jobs).flatMap((job) => {
                const dueMs = list.findDueMs(job);
                return dueMs === undefined ? [] : { job, dueMs };
            }),
        };
    }
}

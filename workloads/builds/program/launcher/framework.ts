/** The store as a framework of Mesos. */
import { existsSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { SCHEDULER_HOST_LABEL } from "../../../../clients/mesos/tasks";
import { type FrameworkIdStore, killPolicy } from "../../../../clients/scheduler";
import { containerInfo } from "../../../../programs/service/containers";
import { type FrameworkParts, type TaskDescription, TaskFramework } from "../../../../programs/service/framework";
import type { FrameworkStatus } from "../../../../programs/service/frameworkStatus";
import { putText } from "../delivery/files";
import { KILL_GRACE_SEC } from "./settings";
import { type BuildTask, type BuildTracker, createTaskId, type MissingBuild } from "./tracker";

/** The store runs on one host, so the id is kept, backed up and restored with its other files. */
export class FileIdStore implements FrameworkIdStore {
    public constructor(public readonly location: string) {}

    public loadId(): Promise<string | undefined> {
        const id = existsSync(this.location) ? readFileSync(this.location, "utf8").trim() : "";
        return Promise.resolve(id === "" ? undefined : id);
    }

    public saveId(id: string): Promise<void> {
        putText(this.location, `${id}\n`);
        return Promise.resolve();
    }

    public clearId(): Promise<void> {
        return rm(this.location, { force: true });
    }
}

export class BuildFramework extends TaskFramework<BuildTask, MissingBuild, BuildTracker> {
    public constructor(parts: FrameworkParts, tracker: BuildTracker, role: string) {
        super(parts, tracker, {
            roles: [role],
            // Without it, Mesos would not offer the agents of a builder's pool that have GPUs.
            capabilities: ["GPU_RESOURCES"],
            tasksName: "builds",
            logsFinishedTasks: true,
        });
    }

    /** The list of runs is always up to date. */
    protected updateDemand(): Promise<void> {
        return Promise.resolve();
    }

    protected tasksToKill(nowMs: number): BuildTask[] {
        return this.tracker.takeTasksToKill(nowMs);
    }

    protected createTaskId({ run }: MissingBuild): string {
        return createTaskId(run);
    }

    protected describeTask(id: string, { run, job }: MissingBuild): TaskDescription {
        const variables = [
            { name: "MESOS_BUILD", value: JSON.stringify(job.build) },
            // Marathon and Metronome set it, Mesos does not.
            { name: "MESOS_TASK_ID", value: id },
        ];
        // Marathon names the store's agent there.
        const host = process.env["HOST"];
        return {
            name: run.job,
            labels: host === undefined ? undefined : { labels: [{ key: SCHEDULER_HOST_LABEL, value: host }] },
            command: { shell: true, value: job.command, user: job.user, environment: { variables } },
            kill_policy: killPolicy(KILL_GRACE_SEC),
            container: containerInfo(undefined, []),
        };
    }

    protected summaryLines(): ReadonlyMap<string, string> {
        return new Map();
    }

    public status(): FrameworkStatus {
        return this.leaderStatus([]);
    }
}

/** Predicts which jobs miss a run because of the changes in a preview. The engine previews no deletion: the program reports those. */
import { describeMissedRuns, findDependentJobs } from "../../definitions/metronome/dependents";
import { formatValue, type JsonObject } from "../../common/json";
import type { Context } from "./resource";

/** One for each server, shared by its jobs and schedules. */
export class MetronomePreview {
    private readonly declared = new Map<string, JsonObject>();
    private readonly created = new Set<string>();
    private readonly reported = new Set<string>();
    /** Read at the first update of an existing job: until then, the server may not exist either. */
    private deployed: Promise<readonly JsonObject[]> | undefined;
    private present: Promise<readonly JsonObject[]> | undefined;
    private hasUpdate = false;

    public constructor(private readonly listJobs: () => Promise<readonly JsonObject[]>) {}

    /** A job that the server has although the stack does not, with its schedules. */
    public async findJob(id: string): Promise<JsonObject | undefined> {
        return (await (this.present ??= this.listJobs().catch(() => []))).find((job) => job["id"] === id);
    }

    /** A new job is affected by the updates that follow it, and their order is not known yet. */
    public createJob(job: JsonObject, context: Context): Promise<void> {
        this.declared.set(formatValue(job["id"]), job);
        this.created.add(formatValue(job["id"]));
        return this.report(context);
    }

    public updateJob(job: JsonObject, context: Context): Promise<void> {
        this.declared.set(formatValue(job["id"]), job);
        return this.noteUpdate(formatValue(job["id"]), context);
    }

    /** For every change that Metronome takes for an update, including a new schedule. */
    public noteUpdate(jobId: string, context: Context): Promise<void> {
        this.hasUpdate = true;
        if (!this.created.has(jobId)) this.deployed ??= this.listJobs().catch(() => []);
        return this.report(context);
    }

    private async report(context: Context): Promise<void> {
        if (!this.hasUpdate) return;
        const dependents = findDependentJobs([...((await this.deployed) ?? []), ...this.declared.values()]);
        if (dependents === undefined) return;
        const replaced = dependents.replaced.filter((id) => !this.reported.has(id));
        for (const id of replaced) this.reported.add(id);
        const warning = describeMissedRuns("any change of a job or schedule", { ...dependents, replaced });
        if (warning !== undefined) context.log("warning", warning, { kind: "missedRun" });
    }
}

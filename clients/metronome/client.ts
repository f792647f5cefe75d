/** A client for Metronome's REST API. It avoids the requests that Metronome 0.6 never answers, and repairs what its updates break. */
import * as z from "zod";
import { formatValue, isObject, type JsonObject, omitKeys } from "../../common/json";
import { parseAnswer } from "../answer";
import { type Endpoint, HttpError, HttpGroup, type HttpResponse, type HttpTimeouts, lacksLeader } from "../http/group";
import { formatReasons, refusalError } from "../http/refusal";
import { definitionSchema } from "../marathon/answers";
import type { App } from "../../definitions/marathon";
import { type JobRun, jobSchema, jobsSchema, type LiveJob, parseJob, runSchema } from "./answers";
import { normalizeJob } from "../../definitions/metronome";
import { dependenciesOf, type DependentJobs, findDependentJobs } from "../../definitions/metronome/dependents";
import { jobToSend } from "../../definitions/metronome/versions";

/**
 * A server whose leader has died reports an internal error of its own, in JSON (ErrorHandler.scala of Metronome 0.6). The leader does
 * the same when it is stuck with a job, so only reads wait for another leader.
 */
const isLeaderless = (response: HttpResponse, method: string): boolean =>
    lacksLeader(response) || (response.status === 500 && method === "GET");

const definitionsSchema = z.array(definitionSchema);
const runsSchema = z.array(runSchema);

export class MetronomeClient {
    private readonly http: HttpGroup;
    /** The end of the last update: one job at a time is updated. */
    private lastUpdate: Promise<unknown> = Promise.resolve();
    private waitingUpdates = 0;
    /** Updated last, since {@link repairDependents} was called. */
    private updatedJob: string | undefined;

    public constructor(endpoint: Endpoint, patience?: HttpTimeouts) {
        this.http = new HttpGroup("Metronome", endpoint, patience, isLeaderless);
    }

    /** Hosts and ports of its servers. */
    public get address(): string {
        return this.http.address;
    }

    /** Repeats a change that can be repeated when a new leader may have taken over. */
    private async send(method: string, path: string, body?: unknown): Promise<HttpResponse> {
        const answer = await this.http.requestJson(method, path, body);
        if (answer.status !== 500 || (method !== "PUT" && method !== "DELETE")) return answer;
        await this.http.requestJson("GET", "/info");
        return this.http.requestJson(method, path, body);
    }

    /** @returns the answer's body; undefined when there is nothing to read or delete */
    private async request(action: string, method: string, path: string, body?: unknown): Promise<unknown> {
        const answer = await this.send(method, path, body);
        if (answer.status < 300) return answer.body;
        if (answer.status === 404 && (method === "GET" || method === "DELETE")) return undefined;
        const fix =
            answer.status === 500 ? "restart Metronome's leader: version 0.6 can get stuck with a job" : undefined;
        throw refusalError(action, answer, fix);
    }

    /** @returns undefined when the server has no such object */
    private async find<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
        const body = await this.request(`reading ${path}`, "GET", path);
        return body === undefined ? undefined : parseAnswer(schema, body, `Metronome's ${path}`);
    }

    private async list<T>(query: string, schema: z.ZodType<T[]>): Promise<T[]> {
        return parseAnswer(
            schema,
            await this.request("reading the jobs", "GET", `/v1/jobs${query}`),
            "Metronome's jobs",
        );
    }

    /** Its definition, with its schedules and active runs. */
    public getJob(id: string): Promise<App | undefined> {
        return this.find(`/v1/jobs/${id}?embed=schedules&embed=activeRuns`, definitionSchema);
    }

    /** Also has the ends of the latest runs. */
    public getJobWithHistory(id: string): Promise<LiveJob | undefined> {
        return this.find(`/v1/jobs/${id}?embed=schedules&embed=activeRuns&embed=history`, jobSchema);
    }

    public listJobs(): Promise<App[]> {
        return this.list("", definitionsSchema);
    }

    /** Asks each server once. @returns no jobs if none answers */
    public async tryListJobs(timeoutMs: number): Promise<App[]> {
        return definitionsSchema.safeParse(await this.http.tryGet("/v1/jobs?embed=schedules", timeoutMs)).data ?? [];
    }

    /** Asks each server once. @returns an empty object if none answers */
    public async tryGetInfo(timeoutMs: number): Promise<JsonObject> {
        const info = await this.http.tryGet("/info", timeoutMs);
        return isObject(info) ? info : {};
    }

    /** Asks each server once. @returns whether one answers, and accepts the login */
    public async isServing(timeoutMs: number): Promise<boolean> {
        return (await this.http.tryGet("/v1/jobs", timeoutMs)) !== undefined;
    }

    public listJobsWithSchedules(): Promise<App[]> {
        return this.list("?embed=schedules", definitionsSchema);
    }

    public listJobsWithRuns(): Promise<LiveJob[]> {
        return this.list("?embed=activeRuns", jobsSchema);
    }

    /** Also has the times of each job's last success and failure. */
    public listJobsWithResults(): Promise<LiveJob[]> {
        return this.list("?embed=activeRuns&embed=historySummary", jobsSchema);
    }

    public async createJob(job: JsonObject): Promise<void> {
        await this.request(`creating job ${formatValue(job["id"])}`, "POST", "/v1/jobs", jobToSend(job));
    }

    private async putJob(job: JsonObject): Promise<void> {
        const id = formatValue(job["id"]);
        await this.request(`updating job ${id}`, "PUT", `/v1/jobs/${id}`, jobToSend(job));
    }

    /** Runs one update after the other, and repairs its effect on other jobs after the last one. */
    private async updateInTurn(jobId: string, update: () => Promise<unknown>): Promise<DependentJobs | undefined> {
        this.waitingUpdates++;
        const turn = this.lastUpdate.then(async () => {
            try {
                await update();
                this.updatedJob = jobId;
            } finally {
                this.waitingUpdates--;
            }
        });
        const repair = (): Promise<DependentJobs | undefined> =>
            this.waitingUpdates > 0 ? Promise.resolve(undefined) : this.repairDependents();
        // Also after an update that was refused: those before it have left the repair to it.
        const end = turn.then(repair, async (error: unknown) => {
            await repair().catch(() => undefined);
            throw error;
        });
        this.lastUpdate = end.catch(() => undefined);
        return end;
    }

    /** The last update is one that changes nothing, of a job that has dependencies: see dependents.ts. */
    private async repairDependents(): Promise<DependentJobs | undefined> {
        if (this.updatedJob === undefined) return undefined;
        const jobs = (await this.listJobs()).map(normalizeJob);
        const dependents = findDependentJobs(jobs);
        const first = jobs.find(({ id }) => id === dependents?.started);
        if (first !== undefined && first.id !== this.updatedJob) await this.putJob(first);
        this.updatedJob = undefined;
        return dependents;
    }

    /** Changes a job but not its schedules. @returns what is left of the effect on jobs with dependencies */
    public updateJob(job: JsonObject): Promise<DependentJobs | undefined> {
        return this.updateInTurn(formatValue(job["id"]), () => this.putJob(job));
    }

    /**
     * Deletes a job without active runs.
     * @param onUpdate receives the effect on other jobs, if this one has dependencies
     * @returns false when it has active runs
     */
    public async deleteJob(
        id: string,
        onUpdate: (dependents?: DependentJobs) => void = () => undefined,
    ): Promise<boolean> {
        const job = await this.getJob(id);
        if (job === undefined) return true;
        if (parseJob(job).activeRuns.length > 0) return false;
        const independent = omitKeys(normalizeJob(job), "dependencies");
        // Otherwise it would still be started when they finish: a deletion does not stop that.
        if (dependenciesOf(job).length > 0) onUpdate(await this.updateInTurn(id, () => this.putJob(independent)));
        try {
            await this.request(`deleting job ${id}`, "DELETE", `/v1/jobs/${id}?stopCurrentJobRuns=false`);
            return true;
        } catch (error) {
            if (error instanceof HttpError && error.status === 409 && /active/i.test(formatReasons(error.body)))
                return false;
            throw error;
        }
    }

    /** Lists a job's active runs. */
    public async listRuns(jobId: string): Promise<JobRun[]> {
        return (await this.find(`/v1/jobs/${jobId}/runs`, runsSchema)) ?? [];
    }

    /** @returns the run's id */
    public async startRun(jobId: string): Promise<string> {
        const run = await this.request(`starting job ${jobId}`, "POST", `/v1/jobs/${jobId}/runs`);
        return parseAnswer(runSchema.pick({ id: true }), run, `the new run of ${jobId}`).id;
    }

    /** @returns undefined when the run has ended */
    public getRun(jobId: string, id: string): Promise<JobRun | undefined> {
        return this.find(`/v1/jobs/${jobId}/runs/${id}`, runSchema);
    }

    /** Does nothing when the run has ended. */
    public async stopRun(jobId: string, id: string): Promise<void> {
        try {
            await this.request(`stopping run ${id} of ${jobId}`, "POST", `/v1/jobs/${jobId}/runs/${id}/actions/stop`);
        } catch (error) {
            if (!(error instanceof HttpError && error.status === 404)) throw error;
        }
    }

    /** @returns undefined when there is no such job */
    public listSchedules(jobId: string): Promise<App[] | undefined> {
        return this.find(`/v1/jobs/${jobId}/schedules`, definitionsSchema);
    }

    /** For a job without a schedule. For a second schedule, the server never answers. */
    public createSchedule(jobId: string, schedule: JsonObject): Promise<DependentJobs | undefined> {
        return this.updateInTurn(jobId, () =>
            this.request(`scheduling job ${jobId}`, "POST", `/v1/jobs/${jobId}/schedules`, schedule),
        );
    }

    /** For an existing schedule. For any other, the server never answers. */
    public updateSchedule(jobId: string, schedule: JsonObject): Promise<DependentJobs | undefined> {
        const id = formatValue(schedule["id"]);
        const path = `/v1/jobs/${jobId}/schedules/${id}`;
        return this.updateInTurn(jobId, () =>
            this.request(`updating schedule ${id} of ${jobId}`, "PUT", path, schedule),
        );
    }

    /** For an existing schedule. */
    public deleteSchedule(jobId: string, id: string): Promise<DependentJobs | undefined> {
        return this.updateInTurn(jobId, () =>
            this.request(`deleting schedule ${id} of ${jobId}`, "DELETE", `/v1/jobs/${jobId}/schedules/${id}`),
        );
    }
}

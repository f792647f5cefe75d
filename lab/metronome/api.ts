/** Metronome's REST API. */
import type { Json, JsonObject } from "../../common/json";
import { asObject, isObject, formatValue, omitKeys } from "../../common/json";
import { checkJobs, checkSchedule, inspectJob, type Job, normalizeSchedule, predictRefusal, type Schedule } from "../../definitions/metronome";
import { type ApiResponse, isTrue, type ApiRequest, refuse } from "../marathon/http";
import { formatTime } from "./time";
import type { JobRecord, Metronome, Run } from "./metronome";
import { LAST_SOURCE, omitLaterFields, refuseLaterFields } from "./releases";

const EMBEDS = ["activeRuns", "schedules", "history", "historySummary"];

export class MetronomeApi {
    public constructor(
        private readonly metronome: Metronome,
        private readonly about: { readonly leader: () => string; readonly version: string },
    ) {}

    private get isRelease(): boolean {
        return !this.about.version.startsWith(LAST_SOURCE);
    }

    public handleRequest = async (request: ApiRequest): Promise<ApiResponse> => {
        const answer = await this.routeRequest(request);
        await this.metronome.flushWrites();
        return answer;
    };

    private routeRequest(request: ApiRequest): ApiResponse | Promise<ApiResponse> {
        const { path, method } = request;
        const [area = "", kind = "", id, part, name, ...more] = path.split("/").slice(1);
        const unknown: ApiResponse = { status: 404, body: { message: "Unknown route.", requestPath: path } };
        if (method === "GET") {
            switch (path) {
                case "/ping":
                    return { status: 200, body: "pong", type: "text/plain" };
                case "/info":
                    return { status: 200, body: { version: this.about.version, libVersion: "stand-in", ...(!this.isRelease && { config: {} }) } };
                case "/leader":
                    return this.isRelease ? unknown : { status: 200, body: { leader: this.about.leader() } };
                case "/v1/queue":
                    return { status: 200, body: this.listQueue() };
                case "/v1/metrics":
                    return { status: 200, body: {} };
                default:
            }
        }
        if (area === "v0" && kind === "scheduled-jobs") {
            return id === undefined && method === "POST"
                ? this.createJob(request)
                : id !== undefined && method === "PUT" && part === undefined
                  ? this.updateJob(id, request, true)
                  : unknown;
        }
        if (area !== "v1" || kind !== "jobs") {
            return unknown;
        }
        if (id === undefined) {
            return method === "GET" ? this.listJobs(request) : method === "POST" ? this.createJob(request) : unknown;
        }
        switch (part) {
            case undefined:
                return this.handleJob(id, request) ?? unknown;
            case "schedules":
                return this.handleSchedules(id, name, request) ?? unknown;
            case "runs":
                return this.handleRuns(id, name, more, request) ?? unknown;
            default:
                return unknown;
        }
    }

    private parseBody({ text, headers, path }: ApiRequest): Json {
        if (!/^(?:application|text)\/json\b/.test(headers["content-type"] ?? "")) {
            return refuse(415, { message: "Expecting text/json or application/json body", requestPath: path });
        }
        try {
            return JSON.parse(text) as Json;
        } catch (error) {
            return refuse(400, { message: `Invalid Json: ${(error as Error).message}`, requestPath: path });
        }
    }

    private getJob(id: string): JobRecord {
        return this.metronome.jobs.get(id) ?? refuse(404, { id, message: "Job not found" });
    }

    private scheduleBody(schedule: Schedule): JsonObject {
        const next = this.metronome.nextRunOf(schedule);
        return { ...schedule, ...(next !== undefined && { nextRunAt: formatTime(next) }) };
    }

    private jobBody({ job, schedules }: JobRecord, withSchedules = false): JsonObject {
        return {
            ...(this.isRelease ? omitLaterFields(job) : job),
            ...((withSchedules || !this.isRelease) && { schedules: schedules.map((schedule) => this.scheduleBody(schedule)) }),
        };
    }

    private detailedBody(record: JobRecord, { query, path }: ApiRequest): JsonObject {
        const embeds = query.getAll("embed");
        if (embeds.some((name) => !EMBEDS.includes(name))) {
            const message = `Unknown embed options. Valid options are: ${EMBEDS.join(", ")}`;
            return refuse(400, { message, requestPath: path });
        }
        const { successCount, failureCount, lastSuccessAt, lastFailureAt } = record.history;
        return {
            ...this.jobBody(record, embeds.includes("schedules")),
            ...(embeds.includes("activeRuns") && { activeRuns: this.metronome.runsOf(record.job.id).map(runBody) }),
            ...(embeds.includes("history") && { history: { ...record.history } as unknown as JsonObject }),
            ...(embeds.includes("historySummary") && {
                historySummary: { successCount, failureCount, lastSuccessAt, lastFailureAt },
            }),
        };
    }

    private listJobs(request: ApiRequest): ApiResponse {
        const all = [...this.metronome.jobs.values()].sort((a, b) => (a.job.id < b.job.id ? -1 : 1));
        return { status: 200, body: all.map((record) => this.detailedBody(record, request)) };
    }

    /** Checks and normalizes a job like the real Metronome. @throws {Refused} */
    private validateJob(given: Json, { path }: ApiRequest): { job: Job; schedules: Schedule[] } {
        if (this.isRelease) refuseLaterFields(path.startsWith("/v0/") ? omitKeys(asObject(given), "schedules") : given);
        const { findings, normal: job } = inspectJob(given);
        const refusal = predictRefusal(findings);
        const [fault] = refusal?.body.details ?? [];
        if (fault?.path === "/dependencies") {
            refuse(422, { message: fault.errors[0] ?? "" });
        }
        if (refusal !== undefined) {
            // Some refusals of the real Metronome have no message, only the path.
            refuse(refusal.status, refusal.body.message === "" ? {} : { ...refusal.body });
        }
        const schedules = isObject(given) && Array.isArray(given["schedules"]) ? given["schedules"].map(normalizeSchedule) : [];
        return { job, schedules };
    }

    private checkDependencies(job: Job): void {
        const otherJobs = [...this.metronome.jobs.values()].map((record) => record.job).filter(({ id }) => id !== job.id);
        const [fault] = checkJobs([...otherJobs, job]).flatMap(({ server }) => server ?? []);
        if (fault !== undefined) {
            refuse(422, { message: fault.error });
        }
    }

    private createJob(request: ApiRequest): ApiResponse {
        const { job, schedules } = this.withPath(request, () => this.validateJob(this.parseBody(request), request));
        if (this.metronome.jobs.has(job.id)) {
            return { status: 409, body: { message: "Job with this id already exists" } };
        }
        this.checkDependencies(job);
        this.metronome.createJob(job, schedules);
        return { status: 201, body: this.jobBody(this.getJob(job.id)) };
    }

    private withPath<T>({ path }: ApiRequest, work: () => T): T {
        try {
            return work();
        } catch (error) {
            const { status, body } = error as { status?: number; body?: JsonObject };
            if (status === 500 || (body !== undefined && Object.keys(body).length === 0)) {
                return refuse(500, { requestPath: path });
            }
            throw error;
        }
    }

    private updateJob(id: string, request: ApiRequest, withSchedules: boolean): ApiResponse {
        const given = this.parseBody(request);
        const { job, schedules } = this.withPath(request, () => this.validateJob(given, request));
        const known = this.getJob(id);
        const renamed = { ...job, id };
        this.checkDependencies(renamed);
        this.metronome.updateJob({ ...known, job: renamed, ...(withSchedules && { schedules }) });
        return { status: 200, body: this.jobBody(this.getJob(id)) };
    }

    private handleJob(id: string, request: ApiRequest): ApiResponse | undefined {
        switch (request.method) {
            case "GET":
                return { status: 200, body: this.detailedBody(this.getJob(id), request) };
            case "PUT":
                return this.updateJob(id, request, false);
            case "DELETE": {
                const record = this.getJob(id);
                if (this.metronome.runsOf(id).length > 0 && !isTrue(request.query, "stopCurrentJobRuns")) {
                    const message = "There are active job runs. Override with stopCurrentJobRuns=true";
                    return { status: 409, body: { message } };
                }
                const needed = [...this.metronome.jobs.values()].some(({ job }) => {
                    const dependencies = Array.isArray(job["dependencies"]) ? job["dependencies"] : [];
                    return dependencies.some((dependency) => isObject(dependency) && dependency["id"] === id);
                });
                if (needed) {
                    // The real Metronome fails here with an internal error.
                    return { status: 500, body: { requestPath: request.path } };
                }
                const body = this.jobBody(record);
                this.metronome.removeJob(id);
                return { status: 200, body };
            }
            default:
                return undefined;
        }
    }

    private handleSchedules(id: string, name: string | undefined, request: ApiRequest): ApiResponse | undefined {
        const { method, path } = request;
        const record = this.getJob(id);
        const found = record.schedules.find((schedule) => schedule.id === name);
        // The real Metronome never answers such requests; its HTTP server reports an error after 10 s.
        const lost: ApiResponse = { status: 500, body: { requestPath: path } };
        const missing: ApiResponse = { status: 404, body: { id: name ?? "", message: "Schedule not found" } };
        if (name === undefined) {
            if (method === "GET") {
                return { status: 200, body: record.schedules.map((schedule) => this.scheduleBody(schedule)) };
            }
            if (method !== "POST") {
                return undefined;
            }
            const schedule = this.validateSchedule(this.parseBody(request));
            if (record.schedules.length > 0) {
                return lost;
            }
            this.metronome.updateJob({ ...record, schedules: [schedule] });
            return { status: 201, body: this.scheduleBody(schedule) };
        }
        switch (method) {
            case "GET":
                return found === undefined ? missing : { status: 200, body: this.scheduleBody(found) };
            case "PUT": {
                const schedule = { ...this.validateSchedule(this.parseBody(request)), id: name };
                if (found === undefined) {
                    return lost;
                }
                this.metronome.updateJob({ ...record, schedules: [schedule] });
                return { status: 200, body: this.scheduleBody(schedule) };
            }
            case "DELETE":
                if (found === undefined) {
                    return lost;
                }
                this.metronome.updateJob({ ...record, schedules: [] });
                return { status: 200 };
            default:
                return undefined;
        }
    }

    private validateSchedule(given: Json): Schedule {
        const refusal = predictRefusal(checkSchedule(given));
        return refusal === undefined ? normalizeSchedule(given) : refuse(refusal.status, { ...refusal.body });
    }

    private handleRuns(id: string, name: string | undefined, more: readonly string[], { method }: ApiRequest): ApiResponse | undefined {
        this.getJob(id);
        if (name === undefined) {
            return method === "GET"
                ? { status: 200, body: this.metronome.runsOf(id).map(runBody) }
                : method === "POST"
                  ? { status: 201, body: runBody(this.metronome.startRun(id)) }
                  : undefined;
        }
        const run = this.metronome.runs.get(name);
        if (run?.job !== id) {
            return { status: 404, body: { jobSpec: id, id: name, message: "Job Run not found" } };
        }
        if (method === "GET" && more.length === 0) {
            return { status: 200, body: runBody(run) };
        }
        return method === "POST" && more.join("/") === "actions/stop"
            ? { status: 200, body: runBody(this.metronome.stopRun(run)) }
            : undefined;
    }

    private listQueue(): JsonObject[] {
        const waiting = this.metronome.listWaiting().filter(({ createdAt }) => Date.now() - createdAt > 1000);
        const jobs = [...new Set(waiting.map(({ job }) => job))];
        return jobs.map((jobId) => ({
            jobId,
            runs: waiting.filter(({ job }) => job === jobId).map(({ id }) => ({ runId: id })),
        }));
    }
}

function runBody({ id, job, status, createdAt, completedAt, task, taskStatus, startedAt }: Run): JsonObject {
    const tasks = task === undefined ? [] : [{ id: task, ...(startedAt !== undefined && { startedAt: formatTime(startedAt) }), status: formatValue(taskStatus ?? "TASK_STAGING") }];
    return { id, jobId: job, status, createdAt: formatTime(createdAt), completedAt: completedAt === undefined ? null : formatTime(completedAt), tasks };
}

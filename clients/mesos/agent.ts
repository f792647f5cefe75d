/** A client for the operator API of one agent: its tasks, what they use, and their output. */
import { posix } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import * as z from "zod";
import { UnreachableError, UserError } from "../../common/errors";
import { listOf, parseAnswer } from "../answer";
import type { Credential } from "../credential";
import { listAgentLogins, OPERATOR } from "./agentLogin";
import { roundAmount } from "../../definitions/mesos/amounts";
import { idSchema } from "./messages";
import { type MesosResponse, type MesosTransport, requestMesos } from "./request";
import { type MesosTask, stateSchema, type TaskAmounts, type TaskListing } from "./tasks";

/** An agent knows a reader's login, but its access rules do not allow the call. */
export class ReaderRefusedError extends UserError {}

export interface AgentAddress {
    /** For messages. */
    readonly host: string;
    /** Under which it registers. @default - `host` */
    readonly hostname?: string | undefined;
    readonly address: string;
    readonly port: number;
}

export type OutputStream = "stdout" | "stderr";
export type OutputFile = OutputStream | `${OutputStream}.${number}`;

/** @param age how often the file was rotated */
export const outputFile = (stream: OutputStream, age: number): OutputFile => (age === 0 ? stream : `${stream}.${age}`);

export interface FilePart {
    /** Of the whole file, bytes. */
    readonly size: number;
    readonly data: Buffer;
}

/** What the agent's isolators measure and enforce. The amounts include the executor. */
export interface ContainerUse {
    readonly used: Partial<TaskAmounts>;
    readonly limits: Partial<TaskAmounts>;
}

/** Agents send at most 16 pages of a file at a time (`FilesProcess::_read` in src/files/files.cpp of Mesos). */
export const MAX_READ_BYTES = 65_536;
const MIB = 2 ** 20;

/** A task's container in the results of {@link AgentClient.measureUse}. */
export const containerKeyOf = (task: Pick<MesosTask, "frameworkId" | "executorId" | "nestedContainerId">): string =>
    task.nestedContainerId ?? `${task.frameworkId} ${task.executorId}`;

/** Each isolator adds its own fields. */
const statisticsSchema = z
    .object({
        timestamp: z.number(),
        cpus_user_time_secs: z.number(),
        cpus_system_time_secs: z.number(),
        cpus_limit: z.number(),
        mem_rss_bytes: z.number(),
        mem_total_bytes: z.number(),
        mem_limit_bytes: z.number(),
    })
    .partial();

type Statistics = z.infer<typeof statisticsSchema>;

const containerSchema = z.object({
    container_id: idSchema,
    // Nested containers have neither.
    framework_id: idSchema.optional(),
    executor_id: idSchema.optional(),
    resource_statistics: statisticsSchema.default({}),
});

const ANSWERS = {
    all: z.object({ get_state: stateSchema("all") }),
    held: z.object({ get_state: stateSchema("held") }),
    // Without containers, the answer has only its type (src/internal/evolve.cpp of Mesos).
    containers: z.object({ get_containers: z.object({ containers: listOf(containerSchema) }).prefault({}) }),
    flags: z.object({
        get_flags: z.object({ flags: listOf(z.object({ name: z.string(), value: z.string().optional() })) }),
    }),
    files: z.object({
        list_files: z
            .object({ file_infos: listOf(z.object({ path: z.string(), size: z.coerce.number().optional() })) })
            .prefault({}),
    }),
    file: z.object({ read_file: z.object({ size: z.coerce.number(), data: z.string().default("") }) }),
};

const toMiB = (bytes: number | undefined): number | undefined => (bytes ? Math.round(bytes / MIB) : undefined);

const cpuSecOf = ({ cpus_user_time_secs: user, cpus_system_time_secs: system = 0 }: Statistics): number | undefined =>
    user === undefined ? undefined : user + system;

/** @param before empty if the container is new */
function compareStatistics(before: Statistics, now: Statistics): ContainerUse {
    const [start, end] = [cpuSecOf(before), cpuSecOf(now)];
    const seconds = (now.timestamp ?? NaN) - (before.timestamp ?? NaN);
    const isMeasured = start !== undefined && end !== undefined && seconds > 0;
    return {
        used: {
            cpus: isMeasured ? roundAmount(Math.max(0, end - start) / seconds) : undefined,
            // The total includes the page cache, which the kernel frees before it ends a task.
            memMiB: toMiB(now.mem_rss_bytes) ?? toMiB(now.mem_total_bytes),
        },
        limits: { cpus: now.cpus_limit ? roundAmount(now.cpus_limit) : undefined, memMiB: toMiB(now.mem_limit_bytes) },
    };
}

export class AgentClient {
    private workDir: string | undefined;
    private logins: readonly (Credential | undefined)[];

    /**
     * @param operator the login at the masters
     * @param mayShareLogin the agent may have the masters' password
     */
    public constructor(
        public readonly agent: AgentAddress,
        private readonly operator: Credential | undefined,
        private readonly transport: MesosTransport,
        mayShareLogin = false,
    ) {
        const { address, host, hostname = host } = agent;
        this.logins = listAgentLogins(operator, { address, hostname }, mayShareLogin);
    }

    /** Tries each login until one is accepted, and then keeps to that one. */
    private async post(body: object, [credential, ...others] = this.logins): Promise<MesosResponse> {
        const request = { method: "POST", path: "/api/v1", body, credential };
        const response = await requestMesos(this.agent, request, this.transport);
        if (response.status === 401 && others.length > 0) return this.post(body, others);
        if (response.status === 200) this.logins = [credential];
        return response;
    }

    private explainRefusal(subject: string, status: number): UserError {
        const { principal = OPERATOR } = this.operator ?? {};
        if (principal === OPERATOR)
            return new UserError(`${subject} refuses the operator's credential (HTTP ${status})`);
        const message = `${subject} denies the reader ${principal} access (HTTP ${status})`;
        return status === 403 ? new ReaderRefusedError(message) : new UserError(message);
    }

    /**
     * @returns undefined for HTTP 404
     * @throws {UnreachableError} when the agent does not answer, or is recovering
     */
    private async call<T>(type: string, schema: z.ZodType<T>, parts: object = {}): Promise<T | undefined> {
        const subject = `the agent on ${this.agent.host}`;
        const { status, body } = await this.post({ type, ...parts }).catch((error: unknown) => {
            throw new UnreachableError(`${subject} does not answer (${(error as Error).message})`);
        });
        if (status === 200) return parseAnswer(schema, JSON.parse(body), `the answer of ${subject} to ${type}`);
        if (status === 404) return undefined;
        if (status === 503) throw new UnreachableError(`${subject} is still starting`);
        if (status === 401 || status === 403) throw this.explainRefusal(subject, status);
        throw new UserError(`${subject} refuses ${type}: HTTP ${status} ${body.trim().slice(0, 200)}`);
    }

    /** @param which `all` has the ended ones that it remembers, which a new leading master does not; `held` only those whose end is not acknowledged */
    public async listTasks(which: "all" | "held" = "all"): Promise<TaskListing> {
        const answer = await this.call("GET_STATE", ANSWERS[which]);
        if (answer === undefined) throw new UserError(`the agent on ${this.agent.host} does not list its tasks`);
        return answer.get_state;
    }

    private async readStatistics(): Promise<Map<string, Statistics>> {
        const answer = await this.call("GET_CONTAINERS", ANSWERS.containers, { get_containers: { show_nested: true } });
        return new Map(
            answer?.get_containers.containers.map((container) => {
                const { framework_id: frameworkId, executor_id: executorId } = container;
                const key =
                    frameworkId && executorId
                        ? containerKeyOf({ frameworkId, executorId, nestedContainerId: undefined })
                        : container.container_id;
                return [key, container.resource_statistics];
            }),
        );
    }

    /** @param intervalMs agents report CPU time, so its rate takes two readings */
    public async measureUse(intervalMs: number): Promise<Map<string, ContainerUse>> {
        const before = await this.readStatistics();
        await sleep(intervalMs);
        const now = await this.readStatistics();
        return new Map(Array.from(now, ([key, one]) => [key, compareStatistics(before.get(key) ?? {}, one)]));
    }

    private async readWorkDir(): Promise<string> {
        const answer = await this.call("GET_FLAGS", ANSWERS.flags);
        return answer?.get_flags.flags.find(({ name }) => name === "work_dir")?.value ?? "";
    }

    /** The paths are those of src/slave/paths.cpp in Mesos. Each start of a pod has the same executor, and only its latest a virtual path. */
    private async findSandbox(task: MesosTask): Promise<string> {
        const { id, agentId, frameworkId, executorId, containerId, nestedContainerId } = task;
        const runs = `/frameworks/${frameworkId}/executors/${executorId}/runs`;
        const nested = nestedContainerId === undefined ? "" : `/containers/${nestedContainerId}`;
        if (executorId === id || containerId === undefined) return `${runs}/latest${nested}`;
        // A reader may not view the flags.
        this.workDir ??= await this.readWorkDir().catch((error: unknown) => {
            if (error instanceof UnreachableError) throw error;
            return "";
        });
        if (this.workDir === "") return `${runs}/latest${nested}`;
        return posix.join(this.workDir, "slaves", agentId, runs, containerId, nested);
    }

    /** The size of both streams of a task, with their rotated files. */
    public async measureOutputMiB(task: MesosTask): Promise<number> {
        const answer = await this.call("LIST_FILES", ANSWERS.files, {
            list_files: { path: await this.findSandbox(task) },
        });
        return (answer?.list_files.file_infos ?? [])
            .filter(({ path }) => /\/std(out|err)(\.\d+)?$/.test(path))
            .reduce((sum, { size = 0 }) => sum + size / MIB, 0);
    }

    /**
     * @param length bytes; 0 reads only the size
     * @returns undefined when the agent has no such file
     */
    public async readOutput(
        task: MesosTask,
        file: OutputFile,
        offset: number,
        length = MAX_READ_BYTES,
    ): Promise<FilePart | undefined> {
        const path = `${await this.findSandbox(task)}/${file}`;
        // Unlike /files/read, this call encodes the bytes, so a part may end within a character.
        const answer = await this.call("READ_FILE", ANSWERS.file, { read_file: { path, offset, length } });
        return answer && { size: answer.read_file.size, data: Buffer.from(answer.read_file.data, "base64") };
    }
}

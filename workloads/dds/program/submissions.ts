/** The interface of the ALICE plug-in of 2016: its file of seven lines, and the body of its REST calls. */
import * as z from "zod";
import { type SessionSpec, specOf } from "./settings";

/** Lines 2 to 7. The first one names a master, and is ignored. */
export interface SubmitFile {
    readonly agents: number;
    /** Empty for none. */
    readonly image: string;
    readonly directory: string;
    readonly cpus: string;
    readonly memMiB: string;
    /** `host:port` of the framework. */
    readonly rest: string;
}

const DEFAULT_LINES = ["localhost:5050", "1", "", "DDSEnvironment", "1", "1024", "localhost:80"] as const;

/** @throws {Error} with all faults */
export function parseSubmitFile(text: string): SubmitFile {
    const lines = text.split(/\r?\n/).map((line) => line.trim());
    const [, agents, image, directory, cpus, memMiB, rest] = DEFAULT_LINES.map(
        (defaultLine, index) => lines[index] || defaultLine,
    ) as [string, string, string, string, string, string, string];
    const faults: string[] = [];
    if (!/^\d+$/.test(agents)) faults.push(`line 2 is "${agents}": must be the number of agents`);
    if (!(Number(cpus) > 0)) faults.push(`line 5 is "${cpus}": must be the number of CPUs`);
    if (!/^[1-9]\d*$/.test(memMiB)) faults.push(`line 6 is "${memMiB}": must be the memory in MiB`);
    if (!/^[^:/\s]+:\d{1,5}$/.test(rest)) faults.push(`line 7 is "${rest}": must be host:port of the framework`);
    if (lines.slice(DEFAULT_LINES.length).some(Boolean)) faults.push("it has more than seven lines");
    if (faults.length > 0) {
        throw new Error(
            `the submit file has ${faults.length} fault${faults.length === 1 ? "" : "s"}: ${faults.join("; ")}`,
        );
    }
    return { agents: Number(agents), image, directory, cpus, memMiB, rest };
}

/** The plug-in sends numbers as text. */
const amountSchema = z.union([z.number(), z.string().regex(/^\d+(\.\d+)?$/, "must be a number")]).transform(Number);

const requestSchema = z.object({
    DDSSubmissionId: z.string().min(1),
    Resources: z.object({
        NumAgents: z.int().min(1),
        CpusPerTask: amountSchema.refine((value) => value > 0, "must be more than 0").default(1),
        MemorySizePerTask: amountSchema.refine((value) => value >= 1, "must be at least 1 MiB").default(1024),
        /** Missing in requests of the plug-in of 2016. */
        SlotsPerAgent: z.int().min(1).optional(),
    }),
    Docker: z.object({ ImageName: z.string().default(""), TemporaryDirectoryName: z.string().default("") }).optional(),
    WorkerPackageName: z.string().default("DDSWorker.sh"),
    WorkerPackageData: z.base64().min(1),
});

export interface Submission {
    /** The commander's id: a repeated request has the same one. */
    readonly submission: string;
    readonly spec: SessionSpec;
    readonly data: Buffer;
}

/** Settings that apply to all submissions. */
export type SubmissionRules = Pick<SessionSpec, "replacements" | "withinSec" | "agentsPerHost" | "commander"> & {
    readonly volumes?: SessionSpec["volumes"] | undefined;
};

/** @throws {Error} with all faults */
export function parseSubmission(body: string, rules: SubmissionRules): Submission {
    let request: unknown;
    try {
        request = JSON.parse(body);
    } catch {
        throw new Error("the request is not JSON");
    }
    const result = requestSchema.safeParse(request);
    if (!result.success) {
        throw new Error(result.error.issues.map(({ path, message }) => `${path.join(".")}: ${message}`).join("; "));
    }
    const { DDSSubmissionId: submission, Resources: resources, Docker: docker, WorkerPackageData: data } = result.data;
    const { replacements, withinSec, agentsPerHost, commander } = rules;
    const spec = specOf({
        agents: resources.NumAgents,
        cpus: resources.CpusPerTask,
        memMiB: Math.ceil(resources.MemorySizePerTask),
        slots: resources.SlotsPerAgent,
        container: docker?.ImageName ? { image: docker.ImageName } : undefined,
        // Agents without an image see the host's directories, and their hosts may be unable to mount any.
        volumes: docker?.ImageName ? rules.volumes : undefined,
        replacements,
        withinSec,
        agentsPerHost,
        commander,
    });
    return { submission, spec, data: Buffer.from(data, "base64") };
}

/** The body of `POST /dds-submit`. */
export const createRequest = (
    file: Pick<SubmitFile, "agents" | "cpus" | "memMiB" | "image" | "directory">,
    submission: string,
    workerPackage: Buffer,
    slots?: number,
): object => ({
    DDSSubmissionId: submission,
    Resources: {
        NumAgents: file.agents,
        CpusPerTask: file.cpus,
        MemorySizePerTask: file.memMiB,
        SlotsPerAgent: slots,
    },
    Docker: { ImageName: file.image, TemporaryDirectoryName: file.directory },
    WorkerPackageName: "DDSWorker.sh",
    WorkerPackageData: workerPackage.toString("base64"),
});

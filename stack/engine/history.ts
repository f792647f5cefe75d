/** Thins out the past of a stack in a folder or an S3 bucket. */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { firstLine } from "../../common/errors";
import { PROJECT_DIR } from "../../common/project";
import { type CommandStack, findBackendFolder, findStateFile } from "./backends";
import { HISTORY_FOLDERS, listSpareFiles } from "./spareHistory";

/** The next run continues where this one stops. */
const BUCKET_TIMEOUT_MS = 60_000;

function pruneFolder(stack: CommandStack): void {
    const { backend, folder, name } = stack;
    const [top, state] = [findBackendFolder(backend, folder), findStateFile(backend, stack)];
    if (top === undefined || state === undefined) return;
    const project = relative(join(top, "stacks"), dirname(state));
    for (const path of HISTORY_FOLDERS.map((kind) => join(top, kind, project, name)).filter(existsSync))
        for (const spare of listSpareFiles(name, readdirSync(path)))
            for (const file of [`${spare}.attrs`, spare]) rmSync(join(path, file), { force: true });
}

/** In a process of its own, so that not every verb has to contain Amazon's client. */
function pruneBucket({ backend, project, name }: CommandStack, env: NodeJS.ProcessEnv): void {
    const { status, stderr } = spawnSync(
        process.execPath,
        [join(PROJECT_DIR, "bin", "pruneBucket.js"), project, name],
        {
            env: { ...env, PULUMI_BACKEND_URL: backend, NODE_NO_WARNINGS: "1" },
            encoding: "utf8",
            timeout: BUCKET_TIMEOUT_MS,
        },
    );
    if (status !== 0) throw new Error(stderr || `timed out after ${BUCKET_TIMEOUT_MS / 1000} s`);
}

/** Touches neither the state itself nor other stacks, and never fails. */
export function pruneHistory(stack: CommandStack, log: (line: string) => void, env = process.env): void {
    if (env["PULUMI_MESOS_KEEP_HISTORY"]) return;
    try {
        if (stack.backend.startsWith("s3://")) pruneBucket(stack, env);
        else pruneFolder(stack);
    } catch (error) {
        log(`warning: old copies of the state were not removed: ${firstLine(error)}`);
    }
}

/** Runs one attempt on this machine, in the sandbox that stageScript.ts describes. It does what the manager and a worker do together. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
    closeSync,
    constants,
    existsSync,
    mkdirSync,
    openSync,
    readdirSync,
    readFileSync,
    readSync,
    renameSync,
    rmSync,
    statSync,
    writeFileSync,
} from "node:fs";
import { cp } from "node:fs/promises";
import { dirname, join } from "node:path";
import { quoteForShell } from "../../../common/formats/shell";
import ownTmpScript from "../../workQueue/program/ownTmp.sh";
import { isStorageUrl } from "../program/settings";
import { type StageScript, TASK_FILES } from "../program/stageScript";
import type { TrialOptions, TriedTask } from "./types";

const POLL_MS = 100;
const MAX_CAUSE_CHARS = 300;
/** Where grid tools and Kerberos look in /tmp if no variable names a file. */
const CREDENTIALS = new RegExp(`^(x509up_u|bt_u|krb5cc_)${process.getuid?.()}$`);

export interface TaskFile {
    /** A path or a URL. */
    readonly location: string;
    /** In the command's folder. */
    readonly name: string;
}

export interface LocalTask {
    readonly id: string;
    readonly stage: StageScript;
    /** Of the placeholders. */
    readonly values: Readonly<Record<string, string | undefined>>;
    readonly files: readonly TaskFile[];
    readonly release: string | undefined;
    readonly trustedRedirects: readonly string[] | undefined;
    /** That of the site's workers. */
    readonly environment: Readonly<Record<string, string>>;
}

async function fillSandbox(sandbox: string, task: LocalTask): Promise<void> {
    const { id, stage, values, files, release, trustedRedirects = [] } = task;
    const steps = [`_task=${id}`, `_trusted_redirects=${quoteForShell(trustedRedirects.join(" "))}`];
    mkdirSync(join(sandbox, "job"), { recursive: true });
    mkdirSync(join(sandbox, "_tmp"));
    for (const { location, name } of files) {
        const target = join(sandbox, "job", name);
        if (isStorageUrl(location))
            steps.push(". ./_transfer.sh", `_download ${quoteForShell(location)} ${quoteForShell(`job/${name}`)}`);
        else {
            mkdirSync(dirname(target), { recursive: true });
            await cp(location, target, { recursive: true, dereference: true, mode: constants.COPYFILE_FICLONE });
        }
    }
    if (release !== undefined) steps.push(`_release=${quoteForShell(release)}`);
    const texts = {
        ...TASK_FILES,
        ...stage.scripts,
        "_command.sh": stage.parts.map((part, index) => (index % 2 === 0 ? part : (values[part] ?? ""))).join(""),
        "_steps.sh": [...steps, stage.steps, ""].join("\n"),
        _log: "",
    };
    for (const [name, text] of Object.entries(texts)) writeFileSync(join(sandbox, name), text);
}

/** Work Queue's worker sets the same folders (work_queue_process.c). The stack's passphrase and tokens are none of a job's business. */
function makeEnvironment(sandbox: string, { environment }: LocalTask): NodeJS.ProcessEnv {
    const own = Object.entries(process.env).filter(([name]) => !name.startsWith("PULUMI_"));
    const temporary = join(sandbox, "_tmp");
    return {
        ...Object.fromEntries(own),
        ...environment,
        TMPDIR: temporary,
        TEMP: temporary,
        TMP: temporary,
        PWD: sandbox,
    };
}

/**
 * Makes the folder that the task sees as /tmp. On the site it is empty. Here it keeps the user's credentials, and what the task's paths
 * and variables name, such as its sandbox.
 */
function makeTmp(folder: string, paths: readonly (string | undefined)[]): void {
    const named = paths.flatMap((text = "") => Array.from(text.matchAll(/(?<=(?:^|:)\/tmp\/)[^/:]+/g), String));
    mkdirSync(folder);
    for (const name of readdirSync("/tmp")) {
        if (!named.includes(name) && !CREDENTIALS.test(name)) continue;
        if (statSync(join("/tmp", name), { throwIfNoEntry: false })?.isDirectory()) mkdirSync(join(folder, name));
        else writeFileSync(join(folder, name), "");
    }
}

function killGroup(pid: number | undefined): void {
    try {
        if (pid !== undefined) process.kill(-pid, "SIGKILL");
    } catch {
        // It has no process left.
    }
}

/** @returns why it has failed, if it has */
async function runSandbox(
    sandbox: string,
    task: LocalTask,
    { signal, onOutput }: TrialOptions,
): Promise<string | undefined> {
    const log = openSync(join(sandbox, "_log"), "r");
    let tail = "";
    const passOutput = (): void => {
        const buffer = Buffer.alloc(64 * 1024);
        for (let bytes = readSync(log, buffer); bytes > 0; bytes = readSync(log, buffer)) {
            onOutput(Buffer.from(buffer.subarray(0, bytes)));
            tail = (tail + buffer.toString("utf8", 0, bytes)).slice(-4096);
        }
    };
    const [env, tmp] = [makeEnvironment(sandbox, task), `${sandbox}.tmp`];
    makeTmp(tmp, [task.release, ...Object.values(env)]);
    const child = spawn("/bin/sh", ["-c", ownTmpScript, "own-tmp", tmp, "/bin/sh", "_task.sh"], {
        cwd: sandbox,
        env,
        detached: true,
        stdio: "ignore",
    });
    const { timeLimitSec = Infinity } = task.stage;
    const deadlineMs = Date.now() + timeLimitSec * 1000;
    let ending: string | undefined;
    const timer = setInterval(() => {
        passOutput();
        if (signal.aborted) ending ??= "it was interrupted";
        if (Date.now() > deadlineMs) ending ??= `it ran for longer than timeLimitSec, ${timeLimitSec} s`;
        if (ending !== undefined) killGroup(child.pid);
    }, POLL_MS);
    try {
        await once(child, "exit");
    } finally {
        clearInterval(timer);
        killGroup(child.pid);
        passOutput();
        closeSync(log);
        // The task may have left read-only folders.
        spawnSync("chmod", ["-R", "u+rwX", tmp]);
        rmSync(tmp, { recursive: true, force: true, maxRetries: 3 });
    }
    if (child.exitCode === 0) return undefined;
    const lastLine = tail.trim().split("\n").at(-1)?.slice(0, MAX_CAUSE_CHARS);
    const end = child.exitCode === null ? `signal ${child.signalCode}` : `exit status ${child.exitCode}`;
    return ending ?? (lastLine ? `${end}: ${lastLine}` : end);
}

/** @param folder gets the results and the log */
export async function runLocalTask(folder: string, task: LocalTask, options: TrialOptions): Promise<TriedTask> {
    const { id, stage } = task;
    const sandbox = join(folder, id);
    await fillSandbox(sandbox, task);
    const startMs = Date.now();
    const cause = await runSandbox(sandbox, task, options);
    const sec = (Date.now() - startMs) / 1000;
    const report = existsSync(join(sandbox, "_report"))
        ? readFileSync(join(sandbox, "_report"), "utf8").split("\n")
        : [];
    const listNotes = (word: string): string[] =>
        report.flatMap((line) => (line.startsWith(`${word} `) ? line.slice(word.length + 1) : []));
    const findPeakMiB = (word: string): number | undefined =>
        listNotes(word).length === 0 ? undefined : Math.ceil(Math.max(...listNotes(word).map(Number)) / 1024);
    for (const file of listNotes("undeclared")) options.onNote(`warning: ${file} is not kept; declare it in outputs`);
    const names = stage.outputs
        .map(({ suffix }) => id + suffix)
        .filter((name) => existsSync(join(sandbox, "_out", name)));
    const results = names.map((name) => {
        const path = join(folder, "results", name);
        renameSync(join(sandbox, "_out", name), path);
        return { path, bytes: statSync(path).size };
    });
    const log = join(folder, "logs", `${id}.log`);
    renameSync(join(sandbox, "_log"), log);
    if (cause === undefined) rmSync(sandbox, { recursive: true, force: true, maxRetries: 3 });
    const outcome = report.includes("differs") ? "differs" : "done";
    return {
        task: id,
        state: cause === undefined ? outcome : "failed",
        cause,
        sec,
        peakMemMiB: findPeakMiB("memKiB"),
        peakDiskMiB: findPeakMiB("diskKiB"),
        resources: stage.resources,
        results,
        log,
        folder: cause === undefined ? undefined : join(sandbox, "job"),
    };
}

/** Runs a build: fetches sources and recipes, builds with aliBuild, runs QA, and hands the packages to the store. */
import {
    existsSync,
    lstatSync,
    mkdirSync,
    readdirSync,
    readFileSync,
    readlinkSync,
    symlinkSync,
    writeFileSync,
} from "node:fs";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { type CommandOptions, type CommandResult, runCommand } from "../service/command";
import { sha256OfFile } from "../service/files";
import { redirectGit } from "./git";
import { fetchFromMirror } from "./mirror";
import { tarballPath } from "./publish";
import { isUnavailable, retryCommand } from "./retry";
import { type Package, packageSchema, type RunProgress, type RunRecord, type RunResult, type Stage } from "./runs";
import type { Build } from "./settings";
import stageProgram from "./stage.py";
import { StoreClient } from "./storeClient";

/** A failure whose message becomes the result of the run. */
class BuildFailure extends Error {}

const CANCELLED = "the build was cancelled";

const lastLines = (text: string, count = 20): string => text.trimEnd().split("\n").slice(-count).join("\n");

/** Finds the cause in the output of aliBuild (1.17): `BUILD FAILED: PACKAGE@VERSION`, or its last error. */
export function findFailure(output: string): { readonly message: string; readonly package?: string } {
    // eslint-disable-next-line no-control-regex
    const text = output.replace(/\x1b\[[0-9;]*m/g, "");
    const [, name, version = ""] = /BUILD FAILED: ([^@\s]+)@(\S+)/.exec(text) ?? [];
    if (name !== undefined) return { message: `${name} ${version} has failed`, package: name };
    const errors = [...text.matchAll(/\bERROR(?::[^:\n]*:[^:\n]*:\d*)?: *(.+)$/gm)];
    return { message: errors.at(-1)?.[1] ?? (lastLines(text, 3) || "aliBuild has failed without a message") };
}

/** Sorts by time, and is unique. */
export function createRunName(build: string, now: Date, random: number): string {
    const digits = now.toISOString().replace(/\D/g, "");
    const suffix = Math.floor(random * 36 ** 4)
        .toString(36)
        .padStart(4, "0");
    return `${build}-${digits.slice(0, 8)}-${digits.slice(8, 14)}-${suffix}`;
}

/** All symbolic links below a folder: path → target. */
function listLinks(dir: string, prefix: string): Record<string, string> {
    const links: Record<string, string> = {};
    for (const name of existsSync(dir) ? readdirSync(dir) : []) {
        const path = join(dir, name);
        const stat = lstatSync(path);
        if (stat.isSymbolicLink()) links[`${prefix}/${name}`] = readlinkSync(path);
        else if (stat.isDirectory()) Object.assign(links, listLinks(path, `${prefix}/${name}`));
    }
    return links;
}

/** The Python interpreter in aliBuild's first line, which has aliBuild's modules. */
function findInterpreter(program: string): string {
    const [firstLine = ""] = existsSync(program) ? readFileSync(program, "utf8").split("\n", 1) : [];
    return /^#!\s*(\/\S*python\S*)\s*$/.exec(firstLine)?.[1] ?? "python3";
}

export interface RunOptions {
    readonly build: Build;
    /** An empty folder. */
    readonly folder: string;
    readonly signal: AbortSignal;
    readonly log: (line: string) => void;
}

class BuildRun {
    private readonly name: string;
    private readonly startedAt = Date.now();
    private readonly folder: string;
    private stage: Stage = "preparing";
    /** Commit of the recipes. */
    private recipes = "";

    public constructor(private readonly options: RunOptions) {
        this.folder = resolve(options.folder);
        this.name = createRunName(options.build.name, new Date(this.startedAt), Math.random());
    }

    private pathTo(...names: string[]): string {
        return join(this.folder, ...names);
    }

    private progress(): RunProgress {
        const { name: build, architecture } = this.options.build;
        const { name: run, stage, startedAt } = this;
        const task = process.env["MESOS_TASK_ID"] || undefined;
        return { build, run, architecture, host: hostname(), task, stage, startedAt };
    }

    /** @returns the store's record of the run; undefined when the store could not be reached */
    public async runStages(): Promise<RunRecord | undefined> {
        const { build, signal, log } = this.options;
        for (const name of ["out/log", "home/.config/alibuild", "sources", "stage", "qa"])
            mkdirSync(this.pathTo(name), { recursive: true });
        // Without this file, aliBuild sends analytics.
        writeFileSync(this.pathTo("home/.config/alibuild/disable-analytics"), "");
        writeFileSync(this.pathTo("out/details.json"), JSON.stringify({ requested: build.packages }));
        const store = new StoreClient(build, this.name, this.pathTo("out"), log, signal);
        log(`run ${this.name}`);
        void store.startReporting(() => this.progress());
        let failure: string | undefined;
        try {
            await this.prepareSources();
            await this.buildPackages();
            await this.runQa();
            this.startStage("publishing");
        } catch (error) {
            if (!(error instanceof BuildFailure) && !signal.aborted) log((error as Error).stack ?? "");
            failure = (error as Error).message;
        }
        const tarballs = this.pathTo("stage", "TARS", build.architecture, "store");
        const hasTarballs = failure === undefined && existsSync(tarballs);
        return store.finishRun(await this.createResult(failure), hasTarballs ? tarballs : undefined);
    }

    private async createResult(failure: string | undefined): Promise<RunResult> {
        const result = {
            ...this.progress(),
            endedAt: Date.now(),
            recipes: this.recipes,
            packages: await this.listPackages(),
            lists: {},
        };
        if (failure === undefined) return { ...result, outcome: "built", message: "", lists: this.findLists() };
        if (this.options.signal.aborted) return { ...result, outcome: "cancelled", message: CANCELLED };
        return { ...result, outcome: "failed", message: failure };
    }

    private startStage(stage: Stage): void {
        if (this.options.signal.aborted) throw new BuildFailure(CANCELLED);
        this.stage = stage;
        this.options.log(stage);
    }

    /** @param logName the output is kept in `NAME.log` */
    private runProgram(
        program: string,
        args: readonly string[],
        logName: string,
        options: CommandOptions,
    ): Promise<CommandResult> {
        return runCommand(program, args, {
            cwd: this.folder,
            env: this.environment(),
            output: this.pathTo("out", "log", `${logName}.log`),
            signal: this.options.signal,
            ...options,
        });
    }

    private environment(): NodeJS.ProcessEnv {
        const { mirror, environment } = this.options.build;
        const copies = Object.fromEntries(
            Object.entries(mirror.sources).map(([name, url]) => [url, `file://${mirror.dir}/${name}`]),
        );
        return {
            PATH: process.env["PATH"] ?? "/usr/local/bin:/usr/bin:/bin",
            HOME: this.pathTo("home"),
            LC_ALL: "C.UTF-8",
            GIT_TERMINAL_PROMPT: "0",
            ...redirectGit(copies),
            ...environment,
        };
    }

    /** Updates this host's copies of the sources, and checks out the recipes. */
    private async prepareSources(): Promise<void> {
        const { build, signal, log } = this.options;
        const { mirror, recipes, patienceSec } = build;
        for (const name of Object.keys(mirror.sources)) {
            const { code, text } = await retryCommand(
                () => fetchFromMirror(mirror, name, build.store.passwordFile, signal),
                () => isUnavailable(mirror.url),
                { patienceSec, signal, log },
            );
            if (code !== 0)
                throw new BuildFailure(`cannot fetch ${name} from the mirror (${code}): ${lastLines(text, 3)}`);
            // aliBuild creates its own copies of all other sources in this folder.
            symlinkSync(join(mirror.dir, name), this.pathTo("sources", name));
        }
        const url = mirror.sources[recipes.source] ?? recipes.source;
        const steps = [
            ["clone", "-q", url, "recipes"],
            ["-C", "recipes", "checkout", "-q", recipes.ref],
            ["-C", "recipes", "rev-parse", "HEAD"],
        ];
        for (const args of steps) {
            const { code, text } = await this.runProgram("git", args, "recipes", { timeoutSec: 1800 });
            if (code !== 0)
                throw new BuildFailure(
                    `cannot fetch the recipes ${url} at ${recipes.ref} (${code}): ${lastLines(text, 3)}`,
                );
            this.recipes = text.trim();
        }
    }

    private async buildPackages(): Promise<void> {
        this.startStage("building");
        const { build } = this.options;
        const { architecture, store, timeoutSec } = build;
        writeFileSync(this.pathTo("stage.py"), stageProgram);
        const args = [
            ...["stage.py", "packages.jsonl", "out/log", String(build.patienceSec), build.program],
            ...["build", "-a", architecture, "--defaults", build.defaults, "-j", String(build.jobs)],
            ...["-c", "recipes", "-w", "sw", "--reference-sources", this.pathTo("sources")],
            ...["--remote-store", `rsync://${store.rsync}/store`, "--write-store", this.pathTo("stage")],
            ...build.arguments,
            ...build.packages,
        ];
        const { code, text } = await this.runProgram(findInterpreter(build.program), args, "build", { timeoutSec });
        if (code === 0) return;
        if (code === "timeout") throw new BuildFailure(`the build took longer than ${timeoutSec} s`);
        const failure = findFailure(text);
        const log = this.pathTo("sw", "BUILD", `${failure.package ?? ""}-latest`, "log");
        if (failure.package === undefined || !existsSync(log)) throw new BuildFailure(failure.message);
        const logText = readFileSync(log, "utf8");
        writeFileSync(this.pathTo("out", "log", `${failure.package}.log`), logText);
        throw new BuildFailure(`${failure.message}\n${lastLines(logText)}`);
    }

    private async runQa(): Promise<void> {
        const { qa, architecture } = this.options.build;
        if (qa === undefined) return;
        this.startStage("qa");
        const results = this.pathTo("out", "log", "qa");
        mkdirSync(results, { recursive: true });
        const { code, text } = await this.runProgram("sh", ["-c", qa.command], "qa", {
            cwd: this.pathTo("qa"),
            timeoutSec: qa.timeoutSec,
            env: {
                ...this.environment(),
                RECIPES: this.pathTo("recipes"),
                INSTALLED: this.pathTo("sw", architecture),
                WORK_DIR: this.pathTo("sw"),
                QA_RESULTS: results,
            },
        });
        if (code === "timeout") throw new BuildFailure(`QA took longer than ${qa.timeoutSec} s`);
        if (code !== 0) throw new BuildFailure(`QA has failed (${code})\n${lastLines(text)}`);
    }

    /** Reads what stage.py has recorded, and adds the digests of new tarballs. */
    private async listPackages(): Promise<Package[]> {
        const { architecture } = this.options.build;
        const file = this.pathTo("packages.jsonl");
        if (!existsSync(file)) return [];
        const lines = readFileSync(file, "utf8").trim().split("\n");
        return Promise.all(
            lines.map(async (line) => {
                const pkg = packageSchema.parse(JSON.parse(line));
                const tarball = this.pathTo("stage", "TARS", architecture, "store", tarballPath(pkg, architecture));
                return pkg.reused || !existsSync(tarball) ? pkg : { ...pkg, sha256: await sha256OfFile(tarball) };
            }),
        );
    }

    private findLists(): Record<string, string> {
        const top = `TARS/${this.options.build.architecture}`;
        const lists = ["dist", "dist-direct", "dist-runtime"].map((kind) =>
            listLinks(this.pathTo("stage", top, kind), `${top}/${kind}`),
        );
        return Object.assign({}, ...lists) as Record<string, string>;
    }
}

/** Another build may publish a conflicting package first. */
const MAX_ATTEMPTS = 3;

/** Builds a release, again if the store asks for it. */
export async function buildRelease(options: RunOptions): Promise<RunRecord | undefined> {
    for (let attempt = 1; ; attempt += 1) {
        const run = new BuildRun({ ...options, folder: join(options.folder, `attempt-${attempt}`) });
        const record = await run.runStages();
        if (record?.state !== "refused" || record.again !== true || attempt === MAX_ATTEMPTS) return record;
        options.log(`${record.message}; building again`);
    }
}

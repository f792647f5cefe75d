/** Runs a build: fetches sources and recipes, builds with aliBuild, runs QA, and hands the packages to the store. */
import { appendFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { type CommandOptions, type CommandResult, runCommand } from "../../../programs/service/command";
import { type BuiltPackages, readLists, readPackages, runAliBuild } from "./aliBuild";
import { checkOutTarget, mergePull, pullBranch } from "./checks/merge";
import type { Assignment } from "./checks/queue";
import { BuildFailure, lastLines } from "./failure";
import { describeMissing, type RunDetails, type RunProgress, type RunRecord, type RunResult, type Stage } from "./runs";
import type { Build } from "./settings";
import { BuildSources } from "./sources";
import { formatRedirects } from "./sourceUrls";
import { StoreClient } from "./storeClient";

const CANCELLED = "the build was cancelled";

/** Sorts by time, and is unique. */
export function createRunName(build: string, now: Date, random: number): string {
    const digits = now.toISOString().replace(/\D/g, "");
    const suffix = Math.floor(random * 36 ** 4)
        .toString(36)
        .padStart(4, "0");
    return `${build}-${digits.slice(0, 8)}-${digits.slice(8, 14)}-${suffix}`;
}

export interface RunOptions {
    readonly build: Build;
    /** An empty folder. */
    readonly folder: string;
    readonly signal: AbortSignal;
    readonly log: (line: string) => void;
}

class BuildRun {
    private readonly startedAt = Date.now();
    private readonly folder: string;
    private stage: Stage = "preparing";
    /** Commit of the recipes. */
    private recipes = "";
    private built: BuiltPackages = { packages: [], imported: [] };
    private readonly store: StoreClient;
    private readonly sources: BuildSources;

    public constructor(
        private readonly options: RunOptions,
        private readonly name = createRunName(options.build.name, new Date(), Math.random()),
        /** The followed tag. */
        private readonly tag = "",
    ) {
        this.folder = resolve(options.folder);
        const { build, signal } = options;
        this.store = new StoreClient(build, this.name, this.pathTo("out"), options.log, signal);
        const log = (line: string): void => {
            options.log(line);
            appendFileSync(this.pathTo("out/log/sources.log"), `${line}\n`);
        };
        this.sources = new BuildSources({ build, store: this.store, environment: this.environment(), signal, log });
    }

    /** Asks the store for the next pull request to check. @returns undefined when the store could not be reached */
    public async claimPull(): Promise<{ readonly pull?: Assignment } | undefined> {
        return (await this.store.ask("/checks", { build: this.options.build.name })) as
            { pull?: Assignment } | undefined;
    }

    /**
     * Asks the store whether this run is needed, and for the tag to build.
     * @returns this run with that tag; "none" if the run is not needed; undefined when the store could not be reached
     */
    public async withNextTag(): Promise<BuildRun | "none" | undefined> {
        const { build, log } = this.options;
        const { follow, recipes, tags } = build;
        const claim = (await this.store.ask("/tags", { build: build.name, task: this.progress().task })) as
            { tag?: string; last?: string; isSpare?: true } | undefined;
        if (claim?.isSpare === true) return "none";
        if (follow === undefined) return this;
        if (claim === undefined) return undefined;
        if (claim.tag === undefined && follow.hasSchedule) return this;
        const tag = claim.tag ?? claim.last;
        if (tag === undefined) throw new Error(`${follow.source} has no tag that this release follows; push one`);
        log(`tag ${tag} of ${follow.source}`);
        const changes =
            follow.source === recipes.source
                ? { recipes: { ...recipes, ref: tag } }
                : { tags: { ...tags, [follow.source]: tag } };
        return new BuildRun({ ...this.options, build: { ...build, ...changes } }, this.name, tag);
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

    /**
     * @param pull is merged and checked; nothing is published then
     * @returns the store's record of the run; undefined when the store could not be reached
     */
    public async runStages(pull?: Assignment): Promise<RunRecord | undefined> {
        const { build, signal, log } = this.options;
        this.prepareFolder();
        log(`run ${this.name}`);
        void this.store.startReporting(() => this.progress());
        let failure: string | undefined;
        try {
            await this.prepareSources(pull);
            await this.buildPackages();
            await this.runQa();
            if (pull === undefined) this.startStage("publishing");
        } catch (error) {
            if (!(error instanceof BuildFailure) && !signal.aborted) log((error as Error).stack ?? "");
            failure = (error as Error).message;
        }
        this.writeDetails();
        const tarballs = this.pathTo("stage", "TARS", build.architecture, "store");
        const hasTarballs = failure === undefined && pull === undefined && existsSync(tarballs);
        return this.store.finishRun(this.createResult(failure), hasTarballs ? tarballs : undefined);
    }

    private prepareFolder(): void {
        for (const name of ["home/.config/alibuild", "stage", "qa"]) mkdirSync(this.pathTo(name), { recursive: true });
        // Without this file, aliBuild sends analytics.
        writeFileSync(this.pathTo("home/.config/alibuild/disable-analytics"), "");
        const { sources } = this.options.build.mirror;
        const copies = Object.entries(sources).map(
            ([name, url]) => [url, `file://${this.sources.pathOf(name)}`] as const,
        );
        writeFileSync(this.pathTo("home/.gitconfig"), formatRedirects(Object.fromEntries(copies)));
        this.writeDetails();
    }

    private writeDetails(): void {
        const { packages: requested, tags = {}, environment } = this.options.build;
        const details: RunDetails = {
            requested,
            tag: this.tag,
            tags,
            variables: Object.keys(environment),
            imported: this.built.imported,
        };
        writeFileSync(this.pathTo("out/details.json"), JSON.stringify(details));
    }

    private createResult(failure: string | undefined): RunResult {
        const { packages } = this.built;
        const result = { ...this.progress(), endedAt: Date.now(), recipes: this.recipes, packages, lists: {} };
        if (failure === undefined)
            return { ...result, outcome: "built", message: "", lists: readLists(this.folder, result.architecture) };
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

    private environment(): Record<string, string> {
        const { hostEnvironment, environment } = this.options.build;
        return {
            PATH: process.env["PATH"] ?? "/usr/local/bin:/usr/bin:/bin",
            HOME: this.pathTo("home"),
            LC_ALL: "C.UTF-8",
            GIT_TERMINAL_PROMPT: "0",
            // The redirects also apply if the stack file sets HOME.
            GIT_CONFIG_COUNT: "1",
            GIT_CONFIG_KEY_0: "include.path",
            GIT_CONFIG_VALUE_0: this.pathTo("home/.gitconfig"),
            ...hostEnvironment,
            ...environment,
        };
    }

    private readonly runGit = (...args: string[]): Promise<CommandResult> =>
        this.runProgram("git", args, "recipes", { timeoutSec: 1800 });

    /** Updates this host's copies of the declared sources, and checks out the recipes. */
    private async prepareSources(pull: Assignment | undefined): Promise<void> {
        const { recipes, checkedSource: source } = this.options.build;
        await this.sources.fetchDeclared();
        const isForRecipes = source === recipes.source;
        if (!isForRecipes) await this.checkOutRecipes();
        if (pull !== undefined && source !== undefined) {
            const path = this.pathTo(isForRecipes ? "recipes" : "pull");
            await checkOutTarget(this.runGit, pull, this.sources.pathOf(source), path);
            this.startStage("merging");
            await mergePull(this.runGit, pull, path);
            if (!isForRecipes) this.sources.replace({ source, path, branch: pullBranch(pull) });
        }
        this.recipes = (await this.runGit("-C", "recipes", "rev-parse", "HEAD")).text.trim();
    }

    private async checkOutRecipes(): Promise<void> {
        const { mirror, recipes } = this.options.build;
        const { source, ref } = recipes;
        const url = Object.hasOwn(mirror.sources, source) ? `file://${this.sources.pathOf(source)}` : source;
        const steps = [
            ["clone", "-q", url, "recipes"],
            ["-C", "recipes", "checkout", "-q", ref, "--"],
        ];
        for (const args of steps) {
            const { code, text } = await this.runGit(...args);
            if (code !== 0)
                throw new BuildFailure(`cannot fetch the recipes ${source} at ${ref} (${code}): ${lastLines(text, 3)}`);
        }
    }

    private async buildPackages(): Promise<void> {
        this.startStage("building");
        const { build } = this.options;
        try {
            await runAliBuild(build, this.folder, this.sources, (program, args) =>
                this.runProgram(program, args, "build", { timeoutSec: build.timeoutSec }),
            );
        } finally {
            this.built = await readPackages(this.folder, build.architecture);
        }
        const missing = describeMissing({ packages: this.built.packages, requested: build.packages });
        if (missing !== undefined) throw new BuildFailure(missing);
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
}

/** Checks the pull request that is next in the store's queue. @returns undefined when the store could not be reached */
export async function checkNextPull(options: RunOptions): Promise<RunRecord | "none" | undefined> {
    const run = new BuildRun(options);
    const claim = await run.claimPull();
    if (claim === undefined) return undefined;
    return claim.pull === undefined ? "none" : run.runStages(claim.pull);
}

/** Another build may publish a conflicting package first. */
const MAX_ATTEMPTS = 3;

/** Builds a release, again if the store asks for it. */
export async function buildRelease(options: RunOptions): Promise<RunRecord | "none" | undefined> {
    for (let attempt = 1; ; attempt += 1) {
        const run = await new BuildRun({
            ...options,
            folder: join(options.folder, `attempt-${attempt}`),
        }).withNextTag();
        if (run === "none") return run;
        const record = await run?.runStages();
        if (record?.state !== "refused" || record.again !== true || attempt === MAX_ATTEMPTS) return record;
        options.log(`${record.message}; building again`);
    }
}

/**
 * Runs the pipelines of a repository as the runners of GitHub and GitLab do: in a new clone, with a new home folder, and with only the
 * variables that the forge and the pipeline's file set. Runner images and GitHub's actions are not run.
 */
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { parse, stringify } from "yaml";

const root = join(__dirname, "..", "..");

type Variables = Readonly<Record<string, string>>;

export interface Job {
    readonly status: number | null;
    readonly log: string;
}

export interface MergeRequest {
    readonly repository: string;
    /** For clones and home folders. */
    readonly scratch: string;
    readonly forgeUrl: string;
    readonly token: string;
    /** What the administrator has set at the forge. */
    readonly settings: Variables;
}

export function runProgram(cwd: string, env: NodeJS.ProcessEnv, program: string, ...args: string[]): Promise<Job> {
    const child = spawn(program, args, { cwd, env, stdio: ["ignore", "pipe", "pipe"], timeout: 900_000 });
    let log = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (data: Buffer) => (log += data.toString()));
    return new Promise((resolve, reject) =>
        child.on("error", reject).on("close", (status) => resolve({ status, log })),
    );
}

const readNpmSetting = (name: string): string =>
    execFileSync("npm", ["config", "get", name], { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] }).trim();

/** A machine without Python, which shares only the way to the npm registry and the choice of the engine with this one. */
function createMachine(scratch: string): { home: string; workspace: string; env: NodeJS.ProcessEnv } {
    const home = mkdtempSync(join(scratch, "runner-"));
    const tools = join(home, "tools");
    mkdirSync(tools);
    for (const name of ["python", "python3"])
        writeFileSync(join(tools, name), "#!/bin/sh\nexit 127\n", { mode: 0o755 });
    const shared = Object.entries(process.env).filter(([name]) =>
        /^(PULUMI_MESOS_ENGINE|NODE_EXTRA_CA_CERTS|npm_config_registry|(https?|no)_proxy)$/i.test(name),
    );
    const env = {
        ...Object.fromEntries(shared),
        CI: "true",
        HOME: home,
        PATH: `${tools}:${process.env["PATH"] ?? ""}`,
        npm_config_userconfig: readNpmSetting("userconfig"),
        npm_config_cache: readNpmSetting("cache"),
        npm_config_prefer_offline: "true",
    };
    return { home, workspace: join(home, "workspace"), env };
}

/** In place of a forge's cache: that of this machine, which has the engine. */
function restoreCache(path: string): void {
    const { PULUMI_MESOS_CACHE, XDG_CACHE_HOME = join(homedir(), ".cache") } = process.env;
    const cache = PULUMI_MESOS_CACHE ?? join(XDG_CACHE_HOME, "pulumi-mesos");
    for (const folder of [cache, dirname(path)]) mkdirSync(folder, { recursive: true });
    symlinkSync(cache, path);
}

const clone = (repository: string, workspace: string): void =>
    void execFileSync("git", ["clone", "--quiet", repository, workspace]);

interface GithubStep {
    readonly uses?: string;
    readonly with?: Variables;
    readonly run?: string;
    readonly env?: Variables;
}

/** GitHub replaces a secret or variable that is not set by the empty string. */
function fillIn(text: string, stack: string, { token, settings }: MergeRequest): string {
    return text.replace(/\$\{\{ (.*?) \}\}/g, (_, expression: string) => {
        const setting = /^(?:secrets|vars)\.(\w+)$/.exec(expression)?.[1];
        if (setting !== undefined) return settings[setting] ?? "";
        if (expression === "matrix.stack") return stack;
        if (expression === "github.token") return token;
        throw new Error(`the test's runner does not know the expression ${expression}`);
    });
}

/** Runs the job of one stack in the matrix, up to the first step that fails. */
export async function runGithubJob(request: MergeRequest, stack: string): Promise<Job & { summary: string }> {
    const { home, workspace, env } = createMachine(request.scratch);
    const text = readFileSync(join(request.repository, ".github", "workflows", "preview.yml"), "utf8");
    const { steps } = (parse(text) as { jobs: { preview: { steps: GithubStep[] } } }).jobs.preview;
    const summary = join(home, "summary.md");
    writeFileSync(summary, "");
    const predefined = {
        GITHUB_ACTIONS: "true",
        GITHUB_API_URL: request.forgeUrl,
        GITHUB_EVENT_PATH: join(root, "tests", "engine", "pullRequest.json"),
        GITHUB_REPOSITORY: "site/mesos",
        GITHUB_STEP_SUMMARY: summary,
    };
    let job: Job = { status: 0, log: "" };
    for (const { uses = "", with: inputs = {}, run, env: declared = {} } of steps) {
        if (run !== undefined) {
            const own = Object.entries(declared).map(([name, value]) => [name, fillIn(value, stack, request)] as const);
            const variables = { ...env, ...predefined, ...Object.fromEntries(own) };
            const step = await runProgram(workspace, variables, "bash", "-e", "-c", fillIn(run, stack, request));
            job = { status: step.status, log: job.log + step.log };
            if (job.status !== 0) break;
        } else if (uses.startsWith("actions/checkout@")) clone(request.repository, workspace);
        else if (uses.startsWith("actions/cache@")) restoreCache((inputs["path"] ?? "").replace(/^~/, home));
        else if (!uses.startsWith("actions/setup-node@")) throw new Error(`the test's runner does not know ${uses}`);
    }
    return { ...job, summary: readFileSync(summary, "utf8") };
}

/** gitlab-ci-local evaluates the rules and variables, and runs the script in a shell. */
export function runGitlabPipeline({ repository, scratch, forgeUrl, token, settings }: MergeRequest): Promise<Job> {
    const { home, workspace, env } = createMachine(scratch);
    clone(repository, workspace);
    const { preview } = parse(readFileSync(join(workspace, ".gitlab-ci.yml"), "utf8")) as {
        preview: { cache: { paths: string[] } };
    };
    for (const path of preview.cache.paths) restoreCache(join(workspace, path));
    const predefined = {
        CI_API_V4_URL: forgeUrl,
        CI_MERGE_REQUEST_IID: "7",
        CI_MERGE_REQUEST_SOURCE_PROJECT_ID: "42",
        CI_PIPELINE_SOURCE: "merge_request_event",
        // For a job with an image, gitlab-ci-local would name the folder in the container.
        CI_PROJECT_DIR: workspace,
        CI_PROJECT_ID: "42",
    };
    const variables = { ...settings, GITLAB_TOKEN: token };
    writeFileSync(join(workspace, ".gitlab-ci-local-variables.yml"), stringify(variables));
    return runProgram(
        workspace,
        env,
        process.execPath,
        ...["--require", join(root, "tests", "unit", "cli", "report", "setUnion.cjs")],
        join(root, "node_modules", "gitlab-ci-local", "dist", "index.js"),
        ...["--force-shell-executor", "--home", home, "--ignore-predefined-vars", Object.keys(predefined).join(",")],
        // In the file of variables, a value that is a path would be read as a file.
        ...Object.entries(predefined).flatMap(([name, value]) => ["--variable", `${name}=${value}`]),
    );
}

/**
 * Runs the pipelines of a repository as the runners of GitHub and GitLab do: in a new clone, with a new home folder, and with only the
 * variables that the forge and the pipeline's file set. Runner images and GitHub's actions are not run.
 */
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { runInNewContext } from "node:vm";
import { parse, stringify } from "yaml";

const root = join(__dirname, "..", "..");

type Variables = Readonly<Record<string, string>>;

export interface Job {
    readonly status: number | null;
    readonly log: string;
}

export interface MergeRequest {
    readonly repository: string;
    /** For clones and home folders. Programs in its folder `tools` replace those of the machine. */
    readonly scratch: string;
    readonly forgeUrl: string;
    readonly token: string;
    /** What the administrator has set at the forge. */
    readonly settings: Variables;
    /** Secrets that only the default branch gets: those of the environment `site`, or protected variables. @default - none */
    readonly protectedSettings?: Variables;
}

/** What starts a pipeline. The default branch is `main`, and the request has the number 7. */
export type Trigger =
    | { readonly kind: "request"; readonly commit: string }
    | { readonly kind: "push" | "schedule"; readonly commit?: string }
    | { readonly kind: "manual"; readonly user: string; readonly inputs: Variables; readonly commit?: undefined };

export interface Pipeline extends Job {
    /** Names of the jobs that have run. */
    readonly jobs: readonly string[];
}

function runProgram(cwd: string, env: NodeJS.ProcessEnv, program: string, ...args: string[]): Promise<Job> {
    const child = spawn(program, args, { cwd, env, stdio: ["ignore", "pipe", "pipe"], timeout: 900_000 });
    let log = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (data: Buffer) => (log += data.toString()));
    return new Promise((resolve, reject) =>
        child.on("error", reject).on("close", (status) => resolve({ status, log })),
    );
}

/** For `npm install`. Without URLs in the lock file, the runners would look versions up in a cache that may be outdated. */
export const withTarballUrls = ["--omit-lockfile-registry-resolved=false"];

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
        PATH: `${tools}:${join(scratch, "tools")}:${process.env["PATH"] ?? ""}`,
        npm_config_userconfig: readNpmSetting("userconfig"),
        npm_config_cache: readNpmSetting("cache"),
        npm_config_audit: "false",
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

function clone(repository: string, workspace: string, commit = "origin/main"): void {
    execFileSync("git", ["clone", "--quiet", "--no-checkout", repository, workspace]);
    execFileSync("git", ["checkout", "--quiet", "--detach", commit], { cwd: workspace });
}

interface GithubStep {
    readonly id?: string;
    readonly if?: string;
    readonly uses?: string;
    readonly with?: Variables;
    readonly run?: string;
    readonly env?: Variables;
}

interface Workflow {
    readonly on: object;
    readonly env?: Variables;
    readonly jobs: Readonly<Record<string, { if?: string; environment?: string; steps: GithubStep[] }>>;
}

/** The expressions of our workflows are also JavaScript, except that a missing property is no error. */
const evaluate = (expression: string, contexts: object): unknown =>
    runInNewContext(expression.replaceAll(".", "?."), { ...contexts });

const fillIn = (text: string, contexts: object): string =>
    text.replace(
        /\$\{\{ (.*?) \}\}/g,
        (_, expression: string) => (evaluate(expression, contexts) as string | undefined) ?? "",
    );

interface GithubRun {
    readonly commit: string | undefined;
    readonly contexts: object;
    readonly env: Variables;
}

/** Runs up to the first step that fails. */
async function runGithubJob(request: MergeRequest, steps: readonly GithubStep[], started: GithubRun): Promise<Job> {
    const { home, workspace, env } = createMachine(request.scratch);
    const outputFile = join(home, "outputs");
    const contexts = { ...started.contexts, steps: {} as Record<string, object> };
    let job: Job = { status: 0, log: "" };
    for (const { id = "", if: condition = "true", uses = "", with: inputs = {}, run, env: declared } of steps) {
        if (job.status !== 0 || !evaluate(condition, contexts)) continue;
        if (run !== undefined) {
            const own = Object.entries({ ...started.env, ...declared }).map(
                ([name, value]) => [name, fillIn(value, contexts)] as const,
            );
            const variables = { ...env, ...Object.fromEntries(own), GITHUB_OUTPUT: outputFile };
            writeFileSync(outputFile, "");
            const step = await runProgram(workspace, variables, "bash", "-e", "-c", fillIn(run, contexts));
            job = { status: step.status, log: job.log + step.log };
            const outputs = new URLSearchParams(readFileSync(outputFile, "utf8").replaceAll("\n", "&"));
            contexts.steps[id] = { outputs: Object.fromEntries(outputs) };
        } else if (uses.startsWith("actions/checkout@")) clone(request.repository, workspace, started.commit);
        else if (uses.startsWith("actions/cache@")) restoreCache((inputs["path"] ?? "").replace(/^~/, home));
        else if (!uses.startsWith("actions/setup-node@")) throw new Error(`the test's runner does not know ${uses}`);
    }
    rmSync(home, { recursive: true });
    return job;
}

const githubEvents = {
    request: ["pull_request", "pull_request_target"],
    push: ["push"],
    schedule: ["schedule"],
    manual: ["workflow_dispatch"],
};

function describeEvent(name: string, trigger: Trigger, token: string): object {
    const repository = "site/mesos";
    const pull =
        trigger.kind === "request"
            ? { number: "7", head: { sha: trigger.commit, repo: { full_name: repository } } }
            : undefined;
    const event = { repository: { default_branch: "main" }, pull_request: pull };
    return {
        event_name: name,
        event,
        repository,
        token,
        ref_name: name === "pull_request" ? "7/merge" : "main",
        base_ref: pull && "main",
    };
}

/** Runs the jobs that the trigger starts, one after the other. */
export async function runGithubWorkflows(
    request: MergeRequest,
    trigger: Trigger,
): Promise<Pipeline & { summary: string }> {
    const { repository, scratch, settings, protectedSettings } = request;
    const summary = join(scratch, "summary.md");
    writeFileSync(summary, "");
    const { user, inputs } = trigger.kind === "manual" ? trigger : { user: "author", inputs: {} };
    const folder = join(repository, ".github", "workflows");
    let pipeline: Pipeline = { status: 0, log: "", jobs: [] };
    for (const file of readdirSync(folder).sort()) {
        const workflow = parse(readFileSync(join(folder, file), "utf8")) as Workflow;
        const event = githubEvents[trigger.kind].find((name) => name in workflow.on);
        if (event === undefined) continue;
        const env = {
            ...workflow.env,
            GITHUB_ACTIONS: "true",
            GITHUB_ACTOR: user,
            GITHUB_API_URL: request.forgeUrl,
            GITHUB_EVENT_NAME: event,
            GITHUB_EVENT_PATH: join(root, "tests", "engine", "pullRequest.json"),
            GITHUB_REPOSITORY: "site/mesos",
            GITHUB_STEP_SUMMARY: summary,
            GITHUB_TRIGGERING_ACTOR: user,
        };
        const github = describeEvent(event, trigger, request.token);
        const commit = event === "pull_request_target" ? undefined : trigger.commit;
        for (const [name, { if: condition = "true", environment, steps }] of Object.entries(workflow.jobs)) {
            const secrets =
                environment === "site" && event !== "pull_request" ? { ...settings, ...protectedSettings } : settings;
            const contexts = { github, inputs, secrets, vars: settings };
            if (!evaluate(condition, contexts)) continue;
            const { status, log } = await runGithubJob(request, steps, { commit, contexts, env });
            pipeline = {
                status: pipeline.status === 0 ? status : pipeline.status,
                log: pipeline.log + log,
                jobs: [...pipeline.jobs, name],
            };
        }
    }
    return { ...pipeline, summary: readFileSync(summary, "utf8") };
}

const gitlabSources = { request: "merge_request_event", push: "push", schedule: "schedule", manual: "web" };

/** gitlab-ci-local evaluates the rules and variables, and runs the script in a shell. */
export async function runGitlabPipeline(request: MergeRequest, trigger: Trigger): Promise<Pipeline> {
    const { repository, scratch, forgeUrl, settings, protectedSettings } = request;
    const { home, workspace, env } = createMachine(scratch);
    clone(repository, workspace, trigger.commit);
    // Also where a job has no cache, so that it need not download the engine.
    for (const folder of [home, workspace]) restoreCache(join(folder, ".cache", "pulumi-mesos"));
    const isRequest = trigger.kind === "request";
    const predefined = {
        CI_API_V4_URL: forgeUrl,
        CI_COMMIT_BRANCH: isRequest ? "" : "main",
        CI_COMMIT_REF_PROTECTED: String(!isRequest),
        CI_DEFAULT_BRANCH: "main",
        CI_MERGE_REQUEST_IID: isRequest ? "7" : "",
        CI_MERGE_REQUEST_SOURCE_PROJECT_ID: isRequest ? "42" : "",
        CI_PIPELINE_SOURCE: gitlabSources[trigger.kind],
        // For a job with an image, gitlab-ci-local would name the folder in the container.
        CI_PROJECT_DIR: workspace,
        CI_PROJECT_ID: "42",
        ...(trigger.kind === "manual" && trigger.inputs),
    };
    const variables = isRequest ? settings : { ...settings, ...protectedSettings };
    writeFileSync(join(workspace, ".gitlab-ci-local-variables.yml"), stringify(variables));
    // A real runner leaves no files of its own in the checkout.
    writeFileSync(join(workspace, ".git", "info", "exclude"), "/.gitlab-ci-local*\n/.cache\n");
    const job = await runProgram(
        workspace,
        env,
        process.execPath,
        ...["--require", join(root, "tests", "processes", "cli", "report", "setUnion.cjs")],
        join(root, "node_modules", "gitlab-ci-local", "dist", "index.js"),
        ...["--force-shell-executor", "--home", home, "--ignore-predefined-vars", Object.keys(predefined).join(",")],
        // In the file of variables, a value that is a path would be read as a file.
        ...Object.entries(predefined).flatMap(([name, value]) => ["--variable", `${name}=${value}`]),
    );
    rmSync(home, { recursive: true });
    return { ...job, jobs: job.log.match(/^\w+(?= +starting shell)/gm) ?? [] };
}

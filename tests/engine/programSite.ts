/** A program's site on fake hosts. Its masters, its agent and its campaign answer on loopback ports, with the site's certificates and logins. */
import { execFile, execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { request as forward, type RequestListener } from "node:http";
import { createServer, type Server } from "node:https";
import { join } from "node:path";
import { parseExport, type RecordedResource } from "../../clients/pulumiState";
import { asString } from "../../common/json";
import { FakeForge } from "../fakes/forge";
import { writeLockSsh } from "../fakes/lockHosts";
import { FakeMarathon } from "../fakes/marathon";
import { createAgeKey } from "../support/team";
import { OnCallProject } from "../unit/cli/onCall/project";
import { COMMAND_FILE, listen, type Outcome } from "./command";
import { Stack } from "./stack";

export const MARATHON_PASSWORD = "given-by-the-program";

/** A site may not give a host a loopback address. */
const RESOLVER = `const dns = require("node:dns");
const { lookup } = dns;
dns.lookup = (name, ...rest) => lookup(name.endsWith(".invalid") ? "127.0.0.1" : name, ...rest);`;

const failed = { task: "job-000001", state: "failed", failures: 1, files: [] };
const CAMPAIGN: Readonly<Record<string, unknown>> = {
    "/status.json": {
        state: "running",
        tasks: { done: 1, failed: 0, total: 5 },
        failures: [],
        running: [],
        troubles: [],
        warnings: [],
    },
    "/tasks.json?state=running&after=": { tasks: [] },
    "/tasks.json?state=failed&after=": { tasks: [failed] },
    "/runs.json": [{ id: "run-3f9a6c01d2e4", isCurrent: true, state: "unfinished", began: "2027-01-01T00:00:00Z" }],
    "/logs/job-000001.log": "no field map\n",
    "/pause": "paused",
    "/retry": "queued again",
};

const answerAsCampaign: RequestListener = ({ url = "" }, response) => {
    const answer = CAMPAIGN[url];
    response
        .writeHead(answer === undefined ? 404 : 200)
        .end(typeof answer === "string" ? answer : JSON.stringify(answer));
};

const passTo =
    (url: string): RequestListener =>
    (request, response) => {
        const { method, headers } = request;
        const passed = forward(`${url}${request.url ?? ""}`, { method, headers }, (answer) =>
            answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers)),
        );
        request.pipe(passed);
    };

/** @param open paths that need no password */
const requirePassword =
    (password: string, answer: RequestListener, open = /^$/): RequestListener =>
    (request, response) => {
        const login = Buffer.from(request.headers.authorization?.replace("Basic ", "") ?? "", "base64").toString();
        if (login.endsWith(`:${password}`) || open.test(request.url ?? "")) answer(request, response);
        else response.writeHead(401).end();
    };

export class ProgramSite {
    public readonly stack = new Stack({});
    public readonly keyFile = join(this.stack.dir, "age.key");
    public commit = "";
    private readonly recipient = createAgeKey(this.keyFile);
    private readonly marathon = new FakeMarathon({ credentials: `admin:${MARATHON_PASSWORD}` });
    private readonly mesos = new OnCallProject();
    private readonly forge = new FakeForge();
    private readonly servers = { master: createServer(), agent: createServer(), campaign: createServer() };
    private readonly ports = { master: 0, agent: 0, campaign: 0 };
    private marathonUrl = "";
    public env: NodeJS.ProcessEnv = {};

    /** @param changes of the production, and the name of the app's resource */
    public declare({ app = "web", ...changes }: Readonly<Record<string, unknown>> = {}, workloads: object = {}): void {
        const mc = {
            host: "w1",
            statusPort: this.ports.campaign,
            jobs: 5,
            eventsPerJob: 1,
            seed: 1,
            command: "echo {seed} >{output}",
            resources: { memMiB: 50, diskMiB: 50 },
            ...changes,
        };
        const sizes = [{ name: "small", cores: 1, memMiB: 100, diskMiB: 100 }];
        const workQueue = { catalog: { hosts: ["m2"] }, members: ["m2"], worker: "/sw/worker", sizes };
        const settings = {
            distribution: { kind: "installed" },
            frameworks: { workqueue: { roles: ["workqueue"] } },
            workloads: { workQueue, productions: { mc }, ...workloads },
            backup: { recipients: [this.recipient], to: join(this.stack.dir, "backups") },
            givenSecrets: { "api-password": MARATHON_PASSWORD },
        };
        const existing = { urls: [this.marathonUrl], user: "admin", passwordSecret: "api-password" };
        this.stack.useProgram(`const site = new mesos.ComponentSite("shop", ${JSON.stringify(settings)});
            const [m2, w1] = ["m2", "w1"].map((name) => new mesos.BareMetalHost(name, { address: name + ".invalid", hostname: name }));
            new mesos.ZooKeeperEnsemble("zk", { site, hosts: [m2] });
            new mesos.MesosMasters("masters", { site, hosts: [m2], port: ${this.ports.master} });
            const resources = { cpus: 4, memMiB: 4096, diskMiB: 8192, ports: ["2000-2010"] };
            new mesos.AgentPool("batch", { site, hosts: [w1], port: ${this.ports.agent}, resources });
            const { server } = new mesos.MarathonService("marathon", { site, existing: ${JSON.stringify(existing)} });
            const definition = { id: "/shop/web", cmd: "serve", cpus: 0.1, mem: 32 };
            new mesos.MarathonApp(${JSON.stringify(app)}, { server, definition });
            Object.assign(exports, site.outputs);`);
    }

    public async deploy(): Promise<void> {
        const { stack, servers, ports } = this;
        for (const kind of ["master", "agent", "campaign"] as const) ports[kind] = await listen(servers[kind]);
        this.marathonUrl = await this.marathon.start();
        const urls = await Promise.all([this.mesos.agent.start(), this.mesos.master.start()]);
        writeLockSsh(
            stack.tools,
            `[[ "$*" = *uptime* ]] && { echo pulumi-mesos:start | tee /dev/stderr; echo "ssh $*"; exit 0; }`,
        );
        writeFileSync(join(stack.dir, "resolver.cjs"), RESOLVER);
        this.env = {
            NODE_OPTIONS: `--require ${join(stack.dir, "resolver.cjs")}`,
            GITHUB_API_URL: await this.forge.start(),
            GITHUB_REPOSITORY: "site/mesos",
            GITHUB_TOKEN: this.forge.token,
            GITHUB_EVENT_NAME: "push",
            CI_API_V4_URL: undefined,
            // For `import`.
            PULUMI_MESOS_MARATHON: this.marathonUrl,
            PULUMI_MESOS_MARATHON_CREDENTIALS: `admin:${MARATHON_PASSWORD}`,
        };
        stack.setValue("site", undefined);
        this.declare();
        const git = (...args: string[]): string => execFileSync("git", args, { cwd: stack.dir, encoding: "utf8" });
        git("init", "-q");
        git("-c", "user.name=tests", "-c", "user.email=tests@example.org", "commit", "-qm", "Begin", "--allow-empty");
        this.commit = git("rev-parse", "HEAD").trim();
        this.forge.merged = { commit: this.commit, head: this.commit };
        await this.succeed("up", "-s", "test", "--yes", "--skip-preview");
        const { text } = stack.pulumi("stack", "export", "-s", "test", "--show-secrets");
        this.startServers(parseExport(text), urls);
    }

    private startServers(resources: readonly RecordedResource[], [agent = "", master = ""]: readonly string[]): void {
        const { mesos, ports } = this;
        const readSecret = (name: string): string =>
            asString(resources.find(({ urn }) => urn.endsWith(`GeneratedSecret::shop:${name}`))?.outputs?.["value"]);
        const serve = (kind: keyof typeof ports, host: string, answer: RequestListener): Server => {
            const { outputs = {} } =
                resources.find(
                    ({ type, inputs }) =>
                        type.endsWith(":Certificate") && JSON.stringify(inputs?.["names"]).includes(`${host}.invalid`),
                ) ?? {};
            this.servers[kind].setSecureContext({
                cert: asString(outputs["certificate"]),
                key: asString(outputs["key"]),
            });
            return this.servers[kind].on("request", answer);
        };
        mesos.reset();
        const answers = JSON.stringify(mesos.master.answers)
            // The fake Marathon uses an agent's name as its id.
            .replaceAll('"f00d-w1"', '"w1"')
            .replaceAll('"port":0', `"port":${ports.agent}`)
            .replaceAll('{"state":"TASK_RUNNING",', '$&"container_status":{"container_id":{"value":"c0ffee"}},');
        mesos.master.answers = {
            ...(JSON.parse(answers) as object),
            GET_AGENTS: { get_agents: {} },
            GET_TASKS: { get_tasks: {} },
        };
        serve("master", "m2", requirePassword(readSecret("principal-operator"), passTo(master)));
        serve("agent", "w1", passTo(agent));
        serve(
            "campaign",
            "w1",
            requirePassword(readSecret("campaign-production-mc-token"), answerAsCampaign, /status/),
        );
    }

    /** @returns its output */
    public async succeed(...args: string[]): Promise<string> {
        const { status, text } = await this.run(...args);
        if (status !== 0) throw new Error(text);
        return text;
    }

    /** This process goes on serving meanwhile. */
    public run(...args: string[]): Promise<Outcome> {
        const env = { ...this.stack.env(), ...this.env };
        return new Promise((resolve) => {
            const child = execFile(
                process.execPath,
                [COMMAND_FILE, ...args],
                { cwd: this.stack.dir, env },
                (_, stdout, stderr) => resolve({ status: child.exitCode, text: stdout + stderr }),
            );
            child.stdin?.end();
        });
    }

    public async stop(): Promise<void> {
        for (const server of Object.values(this.servers)) server.close().closeAllConnections();
        await Promise.all([this.marathon.stop(), this.forge.stop(), this.mesos.agent.stop(), this.mesos.master.stop()]);
        for (const folder of [this.mesos.folder, this.stack.dir]) rmSync(folder, { recursive: true, force: true });
    }
}

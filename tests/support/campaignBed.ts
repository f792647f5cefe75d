/** The real campaign program with real Work Queue workers, on loopback. Each worker has a host name of its own. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { makeAuthority, makeCertificate } from "../../clients/x509/issue";
import { pagePaths } from "../../programs/pages/settings";
import { writeText } from "../../programs/service/files";
import type { Status, Summary } from "../../workloads/campaigns/program/api";
import { bundlePath } from "./bundles";
import { reservePort } from "./ports";
import { countRuns } from "./searches";

export const TOKEN = "the-owners-token";
const PROGRAM = bundlePath("programs/mesos-campaign");
export const NAMESPACES = [
    ...(process.getuid?.() === 0 ? [] : ["-r"]),
    "-u",
    "-m",
    "-p",
    "-f",
    "--kill-child",
    "--mount-proc",
];

/** Folders with `work_queue_worker` and `python3`. */
const INSTALLATIONS = { "Debian's CCTools": "/usr/bin", "CCTools 7": process.env["PULUMI_MESOS_CCTOOLS7"] ?? "" };
type Installation = keyof typeof INSTALLATIONS;
export const installations = Object.keys(INSTALLATIONS) as Installation[];
/** For what hardly depends on the version: one of them, and all with `PULUMI_MESOS_RUNS=all`. */
export const someInstallations = (usual: Installation): Installation[] => (countRuns(1) > 1 ? installations : [usual]);

async function end(child: ChildProcess | undefined, signal: NodeJS.Signals): Promise<void> {
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    child.kill(signal);
    await once(child, "exit");
}

export class CampaignBed {
    /** Jobs on the framework's workers do not see the machine's /tmp. */
    public readonly dir = mkdtempSync("/var/tmp/campaign-");
    public log = "";
    private program: ChildProcess | undefined;
    private readonly workers = new Map<string, ChildProcess>();
    private readonly others: CampaignBed[] = [];

    private constructor(
        public readonly bin: string,
        public readonly port: number,
        private readonly statusPort: number,
    ) {
        // The program first tries whether its Python has the library, which takes as long as the manager's start.
        writeFileSync(this.path("python3"), `#!/bin/sh\n[ "$2" = -c ] || exec ${bin}/python3 "$@"\n`, { mode: 0o755 });
    }

    public static create = async (bin: string): Promise<CampaignBed> =>
        new CampaignBed(bin, await reservePort(), await reservePort());

    /** For a second campaign in the same test. */
    public async createOther(): Promise<CampaignBed> {
        const other = await CampaignBed.create(this.bin);
        this.others.push(other);
        return other;
    }

    public get url(): string {
        return `http://127.0.0.1:${this.statusPort}/`;
    }

    public path = (...names: string[]): string => join(this.dir, ...names);
    public current = (...names: string[]): string => this.path("out", "current", ...names);
    public read = (name: string): string => readFileSync(this.current(name), "utf8");
    public summary = (): Summary => JSON.parse(this.read("summary.json")) as Summary;
    public listResults = (): string[] => readdirSync(this.current("results")).sort();
    /** What commands have appended to `$BED/starts`. */
    public starts = (): string[] =>
        existsSync(this.path("starts")) ? readFileSync(this.path("starts"), "utf8").trim().split("\n") : [];

    public write(name: string, content: string | Buffer = ""): string {
        writeFileSync(this.path(name), content);
        return this.path(name);
    }

    /** Gives the page a certificate, and the workers its authority. Credentials need both. */
    public async offerHttps(): Promise<void> {
        const subject = { organisation: "test", name: "page", names: ["127.0.0.1"], days: 1 };
        const authority = await makeAuthority({ ...subject, name: "authority" }, Date.now());
        const { key, certificate } = await makeCertificate(subject, authority, Date.now());
        const paths = pagePaths(this.statusPort, this.dir);
        writeText(paths.access, JSON.stringify({ requiresTls: false, isBehindBalancers: false }));
        writeText(paths.key, `${key}${certificate}`);
        for (const file of [paths.authorities, this.path("site.pem")]) writeText(file, authority.certificate);
    }

    /** A program that runs picks the change up. */
    public declare(work: object, more: object = {}): void {
        const { port, statusPort } = this;
        const settings = {
            ...{ name: "test", dir: this.path("out"), address: "127.0.0.1", port, statusPort, replaceWorkerSec: 2 },
            // Reports to a catalog go by UDP, so nothing receives them.
            catalogs: [`127.0.0.1:${statusPort}`],
            python: this.path("python3"),
            tokenFile: this.path("owner-token"),
            passwordFile: this.path("password"),
        };
        writeText(settings.tokenFile, TOKEN);
        writeText(settings.passwordFile, "secret");
        writeText(this.path("campaign.json"), JSON.stringify({ ...settings, work, ...more }));
    }

    /** Also restarts it. */
    public async start(work?: object, more?: object): Promise<void> {
        await this.stop();
        if (work !== undefined) this.declare(work, more);
        // A minimal Debian 12 has only an empty shell of distutils.
        mkdirSync(this.path("python"), { recursive: true });
        this.write("python/distutils.py");
        const minimal = { PYTHONPATH: this.path("python"), SETUPTOOLS_USE_DISTUTILS: "stdlib" };
        const env = {
            ...process.env,
            ...minimal,
            CATALOG_UPDATE_PROTOCOL: "udp",
            MESOS_PAGES_FILE: this.path("pages.json"),
        };
        const program = spawn(process.execPath, [PROGRAM, this.path("campaign.json")], { env });
        for (const stream of [program.stdout, program.stderr]) stream.on("data", (text) => (this.log += String(text)));
        this.program = program;
    }

    public stop = (signal: NodeJS.Signals = "SIGTERM"): Promise<void> => end(this.program, signal);

    /** Kills the Python process, and leaves the server. */
    public killManager(): void {
        const { stdout } = spawnSync("pgrep", ["-P", String(this.program?.pid)], { encoding: "utf8" });
        for (const pid of stdout.split("\n").filter(Boolean)) spawnSync("kill", ["-KILL", pid]);
    }

    /** Starts a host's workers. Each tries to connect once a second, and is replaced whenever it exits. Tasks see `$BED`. */
    public addWorker(host = "a", count = 2, environment: NodeJS.ProcessEnv = {}): void {
        mkdirSync(this.path(host), { recursive: true });
        const hosts = this.write(`${host}.hosts`, `127.0.0.1 localhost\n192.0.2.1 ${host}\n`);
        const size = "--cores 2 --memory 2000 --disk 5000 --gpus 0";
        const worker = `${this.bin}/work_queue_worker --single-shot -b 1 ${size} -P ../password -s . 127.0.0.1 ${this.port}`;
        const repeat = `for n in $(seq 2000); do ${worker}; sleep 0.2; done`;
        const script = `hostname ${host} && mount --bind ${hosts} /etc/hosts && for place in $(seq ${count}); do ${repeat} & done; wait`;
        const env = {
            ...process.env,
            BED: this.dir,
            no_proxy: "*",
            WORKER_HOST_CACHE: this.path(`${host}.cache`),
            WORKER_PASSWORD_FILE: this.path("password"),
            WORKER_AUTHORITIES_FILE: this.path("site.pem"),
            ...environment,
        };
        this.workers.set(
            host,
            spawn("unshare", [...NAMESPACES, "sh", "-c", script], { cwd: this.path(host), env, stdio: "ignore" }),
        );
    }

    /** With its tasks. */
    public killWorker = (host: string): Promise<void> => end(this.workers.get(host), "SIGKILL");

    public ask = (path: string, init: RequestInit = {}): Promise<Response> =>
        fetch(`${this.url}${path}`, { headers: { authorization: `Bearer ${TOKEN}` }, ...init });
    public get = async (path: string): Promise<string> => (await this.ask(path)).text();
    public post = async (path: string): Promise<number> => (await this.ask(path, { method: "POST" })).status;

    public async until(isSo: (status: Status) => unknown, timeoutMs = 90_000): Promise<Status> {
        for (const deadline = Date.now() + timeoutMs; ; await sleep(200)) {
            const text = await this.get("status.json").catch(() => undefined);
            const status = text === undefined ? undefined : (JSON.parse(text) as Status);
            if (status !== undefined && Boolean(await isSo(status))) return status;
            if (Date.now() > deadline || /Traceback|SIGABRT|SIGSEGV/.test(this.log) || this.program?.exitCode !== null)
                throw new Error(`never so: ${isSo.toString()}\n${JSON.stringify(status)}`);
        }
    }

    public ended = (): Promise<Status> => this.until(({ state }) => state === "passed" || state === "failed");

    /** Starts the program, with a worker if there is none, and waits for the campaign's end. */
    public async run(work?: object): Promise<Status> {
        await this.start(work);
        if (this.workers.size === 0) this.addWorker();
        return this.ended();
    }

    public async remove(): Promise<void> {
        await Promise.all([
            this.stop(),
            ...[...this.workers.keys()].map(this.killWorker),
            ...this.others.map((other) => other.remove()),
        ]);
        rmSync(this.dir, { recursive: true, force: true, maxRetries: 5 });
    }
}

const hasNamespaces = spawnSync("unshare", [...NAMESPACES, "true"]).status === 0;

/** Skipped without CCTools, or without the other programs that it needs. These tests mostly wait, so they run side by side. */
export function campaignTest(
    name: string,
    body: (bed: CampaignBed) => Promise<void>,
    installation: Installation = "Debian's CCTools",
    hasOtherPrograms = true,
): void {
    const bin = INSTALLATIONS[installation];
    const canRun = hasOtherPrograms && hasNamespaces && existsSync(join(bin, "work_queue_worker"));
    const run = async (): Promise<void> => {
        const bed = await CampaignBed.create(bin);
        try {
            await body(bed);
        } catch (error) {
            process.stderr.write(`The end of the campaign's log in "${name}":\n${bed.log.slice(-3000)}\n`);
            throw error;
        } finally {
            await bed.remove();
        }
    };
    (canRun ? test.concurrent : test.skip)(name, run, 300_000);
}

/** Job N notes its start, runs `before`, and writes its seed, 100 + N. */
export const production = (jobs: number, before = ":", more: object = {}): object => ({
    ...{ kind: "production", jobs, eventsPerJob: 3, seed: 101 },
    command: `echo {job} $(hostname) >>$BED/starts; ${before}; echo {seed} >{output}`,
    ...more,
});

/** A command that waits for a file in the bed's folder. */
export const waitFor = (name: string): string => `until [ -e $BED/${name} ]; do sleep 0.2; done`;

/** Changes of large sites: the real command, engine, program and rollout, with the fake hosts and Marathon of the engine's tests. */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
    bundle,
    judge,
    type Measured,
    note,
    type PartResult,
    type Project,
    project,
    round,
    scratch,
    takeTurns,
} from "../lib.mjs";
import { largeSite } from "../scale.mjs";
import { Laptop } from "./network";

const [SMALL = 30, MEDIUM = 300, LARGE = 3000] = process.env["BENCH_HOSTS"]?.split(",").map(Number) ?? [];
const WRITE_ONCE = { PULUMI_SKIP_CHECKPOINTS: "true" };
const ONLY_AGENTS = ["--target", "**HostConfig::agent-*"];
const SAMPLE = { args: ["--target", "**HostConfig::agent-r00n01*"], hosts: 10 };
const WITHOUT_HOSTS = `config:
  pulumi-mesos:site:
    cluster: large
    distribution: {kind: installed}
    zookeeper: {existing: {servers: ["10.29.0.1:2181"]}}
    masters: {existing: {addresses: {m1: 10.29.0.1}}}
`;
const GIVEN_SECRETS = ["zookeeper-digest", "principal-operator", "principal-agent", "executor-key"].map(
    (name) => `--secret=${name}=secret-of-${name}`,
);

class FakeSite {
    private changes = 0;

    private constructor(
        private readonly laptop: Laptop,
        private readonly site: Project,
        private readonly agents: number,
        private readonly marathon: string,
    ) {}

    /** @param agents 0 for a stack that has only the app */
    public static async deploy(laptop: Laptop, agents: number, marathon: string): Promise<FakeSite> {
        const pool = `      all:\n        maxUnavailable: ${Math.ceil(agents / 10)}\n        gcDiskHeadroom: 0.1\n`;
        const hosts = agents === 0 ? WITHOUT_HOSTS : largeSite(agents).replace("      all:\n", pool);
        const site = await project(`changes${agents}`, {
            large: `${hosts}    marathon: {existing: {urls: ["${marathon}"]}}\n    apps: [apps]\n`,
        });
        bundle("tests/fakes/plugin.ts", join(site.dir, "bin", "plugin", "provider.js"));
        for (const name of ["hosts", "apps"]) mkdirSync(join(site.dir, name));
        if (agents === 0) await laptop.runVerb(site, ["config", "set-all", ...GIVEN_SECRETS]);
        const fake = new FakeSite(laptop, site, agents, marathon);
        fake.writeApp();
        note(`deployed ${agents} fake hosts in ${(await fake.up([], WRITE_ONCE)).cpu} CPU s`);
        return fake;
    }

    private up(args: readonly string[], env?: NodeJS.ProcessEnv): Promise<Measured> {
        return this.laptop.runVerb(this.site, ["up", "--yes", "--skip-preview", ...args], {
            ...env,
            FAKE_HOSTS: join(this.site.dir, "hosts"),
        });
    }

    private writeApp(): void {
        const app = { id: `/web${this.agents}`, cmd: `serve ${++this.changes}`, cpus: 0.1, mem: 32 };
        writeFileSync(join(this.site.dir, "apps", "web.json"), JSON.stringify(app));
    }

    public async changeApp(): Promise<Measured> {
        this.writeApp();
        const run = await this.up(this.agents === 0 ? [] : ["--target", `**MarathonApp::web${this.agents}`]);
        const { output } = await this.laptop.run([
            "curl",
            "-s",
            "--noproxy",
            "*",
            `${this.marathon}/v2/apps/web${this.agents}`,
        ]);
        assert.match(output, new RegExp(`"serve ${this.changes}"`));
        return run;
    }

    public async changeFlag(
        args: readonly string[],
        env?: NodeJS.ProcessEnv,
        changed = this.agents,
    ): Promise<Measured> {
        const [file, log] = [join(this.site.dir, "Pulumi.large.yaml"), join(this.site.dir, "hosts", "log")];
        writeFileSync(file, readFileSync(file, "utf8").replace(/(?<=gcDiskHeadroom: )\S+/, `0.1${++this.changes}`));
        writeFileSync(log, "");
        const run = await this.up(args, env);
        assert.equal(readFileSync(log, "utf8").match(/^converge pool/gm)?.length, changed);
        return run;
    }
}

export const measurePart = (): Promise<PartResult> =>
    Laptop.use(async (laptop) => {
        const services = bundle("tests/fakes/services.ts", join(scratch("services"), "services.js"));
        const { marathon } = JSON.parse(await laptop.startServer(process.execPath, services, "services")) as {
            marathon: string;
        };
        const deploy = (agents: number): Promise<FakeSite> => FakeSite.deploy(laptop, agents, marathon);
        const [apart, small, medium] = [await deploy(0), await deploy(SMALL), await deploy(MEDIUM)];
        const large = await deploy(LARGE);
        const once = await takeTurns(1, {
            small: () => medium.changeFlag(ONLY_AGENTS, WRITE_ONCE),
            large: () => large.changeFlag(ONLY_AGENTS, WRITE_ONCE),
        });
        const app = await takeTurns(1, {
            small: () => small.changeApp(),
            large: () => large.changeApp(),
            apart: () => apart.changeApp(),
        });
        // With a write of the state at every step, the whole pool would take hours.
        const steps = await takeTurns(1, {
            small: () => medium.changeFlag([]),
            large: () => large.changeFlag(SAMPLE.args, {}, SAMPLE.hosts),
        });
        const cpuPerHost = (steps.large.cpu - app.large.cpu) / (SAMPLE.hosts - 1);
        const toRow = (what: string, agents: number, { cpu, wall, peakMiB }: Measured): (string | number)[] => [
            what,
            agents,
            cpu,
            wall,
            peakMiB,
        ];
        const titles = {
            steps: "one pool flag, state written at every step",
            once: "one pool flag, only agents targeted, state written once",
            app: "one app, with `--target`",
            apart: "one app, in a stack of its own",
        };
        const rows = [
            toRow(titles.steps, MEDIUM, steps.small),
            toRow(`the same for only ${SAMPLE.hosts} hosts`, LARGE, steps.large),
            toRow(titles.once, MEDIUM, once.small),
            toRow(titles.once, LARGE, once.large),
            toRow(titles.app, SMALL, app.small),
            toRow(titles.app, LARGE, app.large),
            toRow(titles.apart, 0, app.apart),
        ];
        return {
            goals: [
                judge(
                    `${titles.steps}: CPU for each host, ${LARGE} (from a sample) against ${MEDIUM}`,
                    cpuPerHost,
                    steps.small.cpu / MEDIUM,
                    1.2,
                ),
                judge(
                    `${titles.once}: CPU for each host, ${LARGE} against ${MEDIUM}`,
                    once.large.cpu / LARGE,
                    once.small.cpu / MEDIUM,
                    1.2,
                ),
                judge(`${titles.app}: CPU, ${LARGE} agents against ${SMALL}`, app.large.cpu, app.small.cpu, 2),
                judge(`${titles.apart}: CPU against the site of ${SMALL}`, app.apart.cpu, app.small.cpu, 2),
            ],
            tables: [
                {
                    title: "`pulumi-mesos up --skip-preview` on fake hosts (one run each)",
                    head: ["change", "agents", "CPU s", "wall s", "peak MiB"],
                    rows,
                },
            ],
            notes: [
                "`maxUnavailable` is a tenth of the pool. The state is in a folder; `PULUMI_SKIP_CHECKPOINTS=true` has it written once.",
                `The sample costs ${round(cpuPerHost)} CPU s for each further host, compared with the change of one app on the same site.`,
                "Hosts and masters are faked inside the plugin, so SSH, test tasks and the masters' lists of agents are not counted.",
            ],
        };
    });

/** A project on disk whose servers answer on loopback ports, in the forms of Mesos 1.11. tests/long/onCall.test.ts has the real ones. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text as readText } from "node:stream/consumers";
import { stringify } from "yaml";
import type { SitePlan } from "../../../../site";
import type { StackSecrets } from "../../../../stack/stackSecrets";
import { AnsweringServer } from "../../../fakes/answers";
import { HttpFake } from "../../../fakes/httpFake";
import { app, framework, mesosAnswers, role, slave } from "../../operations/diagnose/answers";

export const WEB = "shop_web.instance-6f42aa48-e87a-11f1-8a14-92eacf6ffdfd._app.2";
export const OLD_WEB = WEB.replace(/2$/, "1");
export const DELETED_WEB = "web.instance-0badc0de-e87a-11f1-8a14-92eacf6ffdfd._app.1";
export const NIGHTLY = "db_nightly_20261125032350wc8t9.a284ab11-e87f-11f1-b4dd-c6597d3d0cce";

export function mesosTask(id: string, frameworkId: string, state: string, ageSec: number, message = ""): object {
    const timestamp = Date.now() / 1000 - ageSec;
    const scalar = (name: string, value: number): object => ({ name, type: "SCALAR", scalar: { value } });
    return {
        name: "web.shop",
        task_id: { value: id },
        framework_id: { value: frameworkId },
        agent_id: { value: "f00d-w1" },
        state,
        resources: [scalar("cpus", 0.5), scalar("mem", 128)],
        statuses: [
            { state: "TASK_STARTING", timestamp },
            { state, message, timestamp: timestamp + 1 },
        ],
    };
}

const running = mesosTask(WEB, "id-marathon", "TASK_RUNNING", 600);
const failed = mesosTask(OLD_WEB, "id-marathon", "TASK_FAILED", 900, "Command exited with status 3");
const deleted = mesosTask(DELETED_WEB, "id-marathon", "TASK_KILLED", 9000);
const nightly = mesosTask(NIGHTLY, "id-metronome", "TASK_FAILED", 7300, "Command exited with status 1");
const frameworks = { frameworks: [framework("marathon", ["services"]), framework("metronome", ["jobs"])] };

/** In place of `readStackSecrets`. A stack file may not give a host a loopback address, so the plan gets it here. */
export const withoutSecrets = (plan: SitePlan): StackSecrets => ({
    plan: JSON.parse(JSON.stringify(plan).replaceAll("w1.invalid", "127.0.0.1")) as SitePlan,
    operator: undefined,
    authorities: undefined,
});

export class FakeAgent extends HttpFake {
    /** By `TASK/STREAM`. */
    public readonly files = new Map<string, string>();
    public isDown = false;
    private cpuSec = 0;

    private answer({
        type,
        read_file: file,
        list_files: folder,
    }: {
        type: string;
        list_files?: { path: string };
        read_file?: { path: string; offset: number; length: number };
    }): object | undefined {
        // Only the agent remembers the job's task.
        if (type === "GET_STATE")
            return {
                get_state: {
                    get_tasks: { launched_tasks: [running], completed_tasks: [failed, nightly] },
                    get_frameworks: frameworks,
                },
            };
        if (type === "GET_CONTAINERS") {
            this.cpuSec += 1;
            const statistics = {
                timestamp: 4 * this.cpuSec,
                cpus_user_time_secs: this.cpuSec,
                cpus_system_time_secs: 0,
                mem_rss_bytes: 40 << 20,
                mem_limit_bytes: 160 << 20,
            };
            const container = {
                framework_id: { value: "id-marathon" },
                executor_id: { value: WEB },
                container_id: { value: "c1" },
                resource_statistics: statistics,
            };
            return { get_containers: { containers: [container] } };
        }
        if (folder !== undefined) {
            const own = [...this.files].filter(([path]) => folder.path.includes(dirname(path)));
            return { list_files: { file_infos: own.map(([path, { length }]) => ({ path, size: length })) } };
        }
        const content = this.files.get(
            file?.path.replace(/^\/frameworks\/id-\w+\/executors\/(.*)\/runs\/latest/, "$1") ?? "",
        );
        if (file === undefined || content === undefined) return undefined;
        const bytes = Buffer.from(content);
        return {
            read_file: {
                size: bytes.length,
                data: bytes.subarray(file.offset, file.offset + file.length).toString("base64"),
            },
        };
    }

    protected async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
        if (this.isDown) return void request.socket.destroy();
        const answer = this.answer(JSON.parse(await readText(request)) as { type: string });
        response.writeHead(answer === undefined ? 404 : 200).end(JSON.stringify(answer ?? ""));
    }
}

export class OnCallProject {
    public readonly folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-on-call-"));
    public readonly options = { stack: "test", cwd: this.folder };
    public readonly agent = new FakeAgent();
    public readonly master = new AnsweringServer({});
    public readonly marathon = new AnsweringServer({});
    public agentPort = 0;

    /** @param existing further fields of `marathon.existing` */
    public async start(sections: object = {}, existing: object = {}): Promise<void> {
        const [agent = "", master = "", marathon] = await Promise.all(
            [this.agent, this.master, this.marathon].map((server) => server.start()),
        );
        this.agentPort = Number(new URL(agent).port);
        const site = {
            cluster: "small",
            distribution: { kind: "installed" },
            hosts: { w1: { kind: "bareMetal", address: "w1.invalid", zone: "a" } },
            zookeeper: { existing: { servers: ["127.0.0.1:1"] } },
            masters: { existing: { addresses: { m1: "127.0.0.1" } }, port: Number(new URL(master).port) },
            pools: {
                batch: {
                    hosts: ["w1"],
                    port: this.agentPort,
                    resources: { cpus: 16, memMiB: 65_536, diskMiB: 8000, ports: ["2000-2010"] },
                },
            },
            marathon: { existing: { urls: [marathon], ...existing }, role: "services" },
            ...sections,
        };
        writeFileSync(join(this.folder, "Pulumi.yaml"), "name: mine\nruntime: nodejs\n");
        writeFileSync(join(this.folder, "Pulumi.test.yaml"), stringify({ config: { "pulumi-mesos:site": site } }));
    }

    /** @param ended further tasks that the master remembers */
    public reset(...ended: object[]): void {
        const mesos = mesosAnswers({
            slaves: [slave("w1")],
            roles: [role("services", { cpus: 8 }, { cpus: 8 }), role("web", { cpus: 4 }, { cpus: 1 })],
            frameworks: frameworks.frameworks,
        });
        const agents = [{ agent_info: { id: { value: "f00d-w1" }, hostname: "w1", port: this.agentPort } }];
        this.master.answers = {
            GET_VERSION: { get_version: { version_info: { version: "1.11.0" } } },
            GET_STATE: {
                get_state: {
                    get_tasks: { tasks: [running], completed_tasks: [failed, deleted, ...ended] },
                    get_frameworks: frameworks,
                    get_agents: { agents },
                },
            },
            GET_FRAMEWORKS: mesos.frameworks,
            "/slaves": mesos.slaves,
            "/roles": mesos.roles,
            "/maintenance/schedule": mesos.schedule,
            "/maintenance/status": mesos.maintenance,
        };
        const failure = {
            state: "TASK_FAILED",
            message: "Command exited with status 3",
            taskId: OLD_WEB,
            host: "w1",
            version: "9999",
        };
        this.marathon.answers = {
            "/v2/info": { frameworkId: "id-marathon", version: "1.11.24", marathon_config: { mesos_role: "services" } },
            "/v2/groups": { id: "/", groups: [] },
            "/v2/apps": { apps: [app()] },
            "/v2/apps/shop/web": { app: app({ tasks: [], lastTaskFailure: failure }) },
            "/v2/tasks": { tasks: [{ id: WEB, healthCheckResults: [{ alive: false, consecutiveFailures: 2 }] }] },
            "/v2/pods": [],
            "/v2/queue": { queue: [] },
            "/v2/deployments": [],
        };
        this.agent.isDown = false;
        this.agent.files.clear();
        for (const [task, name] of [
            [WEB, "new"],
            [OLD_WEB, "old"],
            [NIGHTLY, "job"],
        ] as const) {
            this.agent.files.set(`${task}/stdout`, `${name} 1\n${name} 2\n`);
            this.agent.files.set(`${task}/stderr`, `${name} complains`);
        }
    }

    public async stop(): Promise<void> {
        await Promise.all([this.agent, this.master, this.marathon].map((server) => server.stop()));
        rmSync(this.folder, { recursive: true, force: true });
    }
}

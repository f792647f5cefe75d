/** Agents behind the tests' master. They offer what is free, and really run the commands of tasks, each under its own host name. */
import { execFileSync, spawn } from "node:child_process";
import { closeSync, mkdtempSync, openSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Offer, TaskInfo, TaskState } from "../../../clients/scheduler";
import type { FakeMaster, HeardCall } from "../../fakes/master";

/** Mesos' default. */
const ALLOCATION_MS = 1000;
/** As with a pool's default isolation, a task sees only its own processes. */
const NAMESPACES = ["--uts", "--pid", "--mount-proc", "--fork"];

interface Agent {
    readonly name: string;
    freeCpus: number;
    isOffered: boolean;
}

interface OfferCall {
    readonly offer_ids: readonly { readonly value: string }[];
    readonly operations?: readonly { readonly launch: { readonly task_infos: readonly TaskInfo[] } }[];
}

/** Every task takes one CPU. */
export class Agents {
    private readonly agents: ReadonlyMap<string, Agent>;
    private isSuppressed = false;
    private serial = 0;

    public constructor(
        private readonly master: FakeMaster,
        count: number,
        cpus: number,
    ) {
        const names = Array.from({ length: count }, (_, index) => `agent${index + 1}`);
        this.agents = new Map(names.map((name) => [name, { name, freeCpus: cpus, isOffered: false }]));
        const lines = names.map((name, index) => `192.0.2.${index + 1} ${name}\n`);
        writeFileSync("hosts", `127.0.0.1 localhost\n${lines.join("")}`);
        execFileSync("mount", ["--bind", "hosts", "/etc/hosts"]);
    }

    public async run(): Promise<never> {
        setInterval(() => this.offer(), ALLOCATION_MS);
        for (;;) {
            await this.master.until(({ calls }) => calls.length > 0);
            for (const call of this.master.calls.splice(0)) this.follow(call);
        }
    }

    private offer(): void {
        const free = [...this.agents.values()].filter(({ freeCpus, isOffered }) => freeCpus > 0 && !isOffered);
        if (this.isSuppressed || free.length === 0 || this.master.subscriptions.length === 0) return;
        const offers = free.map(({ name, freeCpus: cpus }): Offer => {
            const amounts = Object.entries({ cpus, mem: 4000 * cpus, disk: 4000 * cpus });
            return {
                id: { value: `${name} ${++this.serial}` },
                framework_id: { value: this.master.frameworkId },
                agent_id: { value: name },
                hostname: name,
                resources: amounts.map(([key, value]) => ({ name: key, type: "SCALAR", scalar: { value } })),
            };
        });
        for (const agent of free) agent.isOffered = true;
        this.master.send({ type: "OFFERS", offers: { offers } });
    }

    private follow({ type, accept, decline }: HeardCall): void {
        if (type === "SUPPRESS" || type === "REVIVE") this.isSuppressed = type === "SUPPRESS";
        const { offer_ids: ids = [], operations = [] } = (accept ?? decline ?? {}) as Partial<OfferCall>;
        for (const agent of ids.flatMap(({ value }) => this.agents.get(value.split(" ")[0] ?? "") ?? [])) {
            agent.isOffered = false;
            for (const task of operations.flatMap(({ launch }) => launch.task_infos)) this.launch(agent, task);
        }
    }

    private launch(agent: Agent, { task_id: id, agent_id: agentId, command }: TaskInfo): void {
        const sandbox = resolve(mkdtempSync("sandbox-"));
        const variables = (command?.environment?.variables ?? []).map(({ name, value }) => [name, value] as const);
        const env = { PATH: process.env["PATH"], ...Object.fromEntries(variables), MESOS_SANDBOX: sandbox };
        const report = (state: TaskState, message?: string): void =>
            this.master.send({
                type: "UPDATE",
                update: { status: { task_id: id, agent_id: agentId, state, message } },
            });
        const log = openSync(join(sandbox, "output"), "w");
        // As Mesos does for the volume of a campaign's worker.
        const mountTmp = `mkdir ${sandbox}/tmp && mount --bind ${sandbox}/tmp /tmp`;
        const script = `hostname ${agent.name} && ${mountTmp} && (${command?.value ?? ""}); exit`;
        agent.freeCpus -= 1;
        spawn("unshare", [...NAMESPACES, "sh", "-c", script], { env, stdio: ["ignore", log, log] }).once(
            "exit",
            (code) => {
                agent.freeCpus += 1;
                report(code === 0 ? "TASK_FINISHED" : "TASK_FAILED", `Command exited with status ${code}`);
            },
        );
        closeSync(log);
        report("TASK_RUNNING");
    }
}

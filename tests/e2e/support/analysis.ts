/** Interactive analysis on the lab: the site, ROOT files, and kernels that are reached through the load balancer. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readText, sendRequest } from "../../../clients/http/request";
import { schedulerSource } from "../../../lab/schedulers";
import { operatorCall } from "./endpoints";
import { addressOf, AGENTS, on, QUORUM } from "./hosts";
import { LAB, ROOT } from "./places";
import { must } from "./processes";
import { outputs, type Site } from "./stack";
import { eventually } from "./steps";

export const WORKER_HOSTS = [AGENTS[0], AGENTS[1]] as const;
export const NOTEBOOK_HOST = AGENTS[2];
export const MEMBERS = [QUORUM[0], QUORUM[1]] as const;
export const DATA = "/srv/e2e-analysis";
export const FILE_COUNT = 200;
export const PYTHON = "/usr/lib/mesos-analysis-env/bin/python3";
export const BALANCER_IDLE_SEC = 15;
export const BALANCER_HOST = QUORUM[2];
const BALANCER = addressOf(BALANCER_HOST);

/** Other suites do without the environment, whose wheels take minutes to download. */
export async function offerEnvironment(): Promise<void> {
    const program = `
        import { readSettings } from "./lab/settings.mjs";
        import { offerWheels } from "./lab/wheels.mjs";
        import { listEnvironments } from "./toolchain/workloads.mjs";
        await offerWheels(readSettings(), listEnvironments());`;
    await must(process.execPath, ["--input-type=module", "-e", program], { cwd: ROOT, timeoutSec: 590 });
}

const scriptText = (name: string): string => readFileSync(join(__dirname, "analysis", name), "utf8");

/** The same files on every agent stand in for a shared file system. */
export async function placeFiles(): Promise<void> {
    for (const host of AGENTS)
        await on(host, `mkdir -p ${DATA} && ${PYTHON} - ${DATA} ${FILE_COUNT}`, scriptText("write_files.py"));
    await on(NOTEBOOK_HOST, `cat >${DATA}/run_cell.py`, scriptText("run_cell.py"));
}

/** Room for six workers. Bob has twice the weight of Alice. */
export function addAnalysis(site: Site, names: readonly string[] = ["alice", "bob"]): void {
    for (const { resources } of Object.values(site.pools)) Object.assign(resources, { cpus: 3, memMiB: 3072 });
    Object.assign(site["frameworks"] as object, { analysis: { roles: ["analysis"] } });
    Object.assign(site, {
        marathon: {
            members: [QUORUM[0]],
            ...schedulerSource("marathon"),
            port: 8180,
        },
        loadBalancer: { hosts: [BALANCER_HOST], idleTimeoutSec: BALANCER_IDLE_SEC },
        weights: { "analysis/bob": 2 },
        workloads: {
            analysis: {
                members: [...MEMBERS],
                domain: "lab.test",
                pools: ["build"],
                homesDir: `${DATA}/homes`,
                // A test puts a broken module there.
                software: { environment: { PYTHONPATH: `${DATA}/modules` } },
                notebook: { memMiB: 1400, diskMiB: 100 },
                worker: { memMiB: 900, diskMiB: 100 },
                maxWorkers: 8,
                idleSec: 5,
                shareSec: 5,
                users: Object.fromEntries(names.map((name) => [name, { host: NOTEBOOK_HOST }])),
            },
        },
    });
}

export async function loginOf(user: string): Promise<{ readonly host: string; readonly token: string }> {
    const { url = "", token = "" } = (await outputs()).workloads.notebooks?.[user] ?? {};
    return { host: new URL(url).host, token };
}

/** @param options `token`: instead of the user's own */
export async function askJupyter(
    user: string,
    path: string,
    { method = "GET", token }: { readonly method?: "GET" | "POST"; readonly token?: string } = {},
): Promise<{ readonly status: number | undefined; readonly text: string }> {
    const login = await loginOf(user);
    const headers = { Host: login.host, Authorization: `token ${token ?? login.token}` };
    const signal = AbortSignal.timeout(60_000);
    const { authorities: ca } = await outputs();
    const response = await sendRequest(new URL(`https://${BALANCER}${path}`), { method, headers, signal, ca });
    return { status: response.statusCode, text: await readText(response) };
}

export const jupyterAnswers = (user: string): Promise<true> =>
    eventually(
        `the JupyterLab of ${user} answers`,
        async () => (await askJupyter(user, "/api/status")).status === 200 || undefined,
        { timeoutSec: 120, everyMs: 1000 },
    );

type CellOutput = Readonly<Record<"stdout" | "stderr" | "error", string>>;

export class Kernel {
    private constructor(
        private readonly user: string,
        private readonly id: string,
    ) {}

    public static async start(user: string): Promise<Kernel> {
        await jupyterAnswers(user);
        const { text } = await askJupyter(user, "/api/kernels", { method: "POST" });
        const kernel = new Kernel(user, (JSON.parse(text) as { id: string }).id);
        await kernel.run("import getpass, json, os, time\nfrom distributed import Client, as_completed, wait");
        await kernel.run("from pulumi_mesos_dask import MesosCluster");
        return kernel;
    }

    /** @throws {Error} when the cell raises one */
    public async run(code: string): Promise<CellOutput> {
        const { authorities } = await outputs();
        const input = JSON.stringify({
            ...(await loginOf(this.user)),
            authorities,
            balancer: BALANCER,
            kernel: this.id,
            code,
        });
        const args = ["-F", join(LAB, "ssh_config"), NOTEBOOK_HOST, `${PYTHON} ${DATA}/run_cell.py`];
        const stdout = await must("ssh", args, { input, timeoutSec: 240 });
        const output = JSON.parse(stdout) as CellOutput;
        if (output.error !== "") throw new Error(`${output.error}\n${output.stderr}`);
        return output;
    }

    public async evaluate<T>(expression: string): Promise<T> {
        return JSON.parse((await this.run(`print(json.dumps(${expression}))`)).stdout) as T;
    }
}

/** Ids of a user's workers, as the master has them. */
export async function workersOf(user: string): Promise<string[]> {
    const answer = await operatorCall("GET_TASKS");
    if (answer === undefined) throw new Error("no master answers");
    const { tasks = [] } = answer["get_tasks"] as { tasks?: { name: string; task_id: { value: string } }[] };
    return tasks.flatMap(({ name, task_id: id }) => (name === `Dask worker of ${user}` ? [id.value] : [])).sort();
}

export const hasWorkers = (user: string, count: number): Promise<string[]> =>
    eventually(
        `${user} has ${count} workers`,
        async () => {
            const ids = await workersOf(user);
            return ids.length === count ? ids : undefined;
        },
        { timeoutSec: 120, everyMs: 1000 },
    );

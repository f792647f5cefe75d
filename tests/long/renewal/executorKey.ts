/** The executors' key is renewed under an app and a pod, whose executors know only the former one. */
import { agentIds, agents } from "../../e2e/support/endpoints";
import { AGENTS, invocations, on, QUORUM } from "../../e2e/support/hosts";
import { allSecrets, listChangedSecrets } from "../../e2e/support/secrets";
import { healthy } from "../../e2e/support/site";
import { preview, up } from "../../e2e/support/stack";
import { eventually, pause, tell } from "../../e2e/support/steps";
import { appNow, askMarathon, declareServices, marathonPassword, runningTasks, write } from "../../e2e/support/work";

const INSTANCES = 4;
/** Of them on one agent. */
const MAX_PER = 2;

/** All agents in one pool, so that one at a time is one of all. */
function declareApps(generations: object = {}): void {
    write("apps", "web", {
        id: "/e2e/web",
        cmd: "echo here >index.html; exec python3 -m http.server $PORT0",
        cpus: 0.05,
        mem: 32,
        instances: INSTANCES,
        portDefinitions: [{ port: 0 }],
        constraints: [["hostname", "MAX_PER", String(MAX_PER)]],
        healthChecks: [{ protocol: "HTTP", path: "/", gracePeriodSeconds: 10, intervalSeconds: 2, timeoutSeconds: 2 }],
    });
    // Its executor speaks the agent's HTTP API, and proves itself there by what the key has signed.
    write("apps", "duo", {
        id: "/e2e/duo",
        scaling: { kind: "fixed", instances: 2 },
        containers: ["a", "b"].map((name) => ({
            name,
            resources: { cpus: 0.05, mem: 16 },
            exec: { command: { shell: "exec sleep 3600" } },
        })),
    });
    write("jobs", "tick", { id: "e2e-tick", run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 } });
    declareServices({}, (site) => {
        const { build } = site.pools;
        if (build !== undefined) site.pools = { build: { ...build, hosts: [...AGENTS] } };
        site["secrets"] = { generations };
    });
}

/** How the agents and the app were, seen several times a second. */
interface Look {
    readonly away: readonly string[];
    readonly healthy: number;
}

async function looksDuring(work: () => Promise<unknown>): Promise<Look[]> {
    const looks: Look[] = [];
    const stop = new AbortController();
    const look = (async () => {
        while (!stop.signal.aborted) {
            const [all, app] = await Promise.all([agents(), appNow("/e2e/web")]);
            const active = (all ?? []).filter((agent) => agent.active).map(({ hostname }) => hostname);
            if (all !== undefined) {
                looks.push({ away: AGENTS.filter((host) => !active.includes(host)), healthy: app.tasksHealthy });
            }
            await pause(100);
        }
    })();
    await work().finally(() => stop.abort());
    await look;
    return looks;
}

const isStable = async (pod: string): Promise<true | undefined> => {
    const { status, instances = [] } = (await askMarathon(`/v2/pods${pod}::status`)).body as {
        status: string;
        instances?: { status: string }[];
    };
    return status === "STABLE" && instances.every((one) => one.status === "STABLE") ? true : undefined;
};

const atFullCount = (): Promise<unknown> =>
    eventually("the app and the pod are at full count", async () => {
        const { tasksHealthy, tasksRunning } = await appNow("/e2e/web");
        const isFull = tasksHealthy === INSTANCES && tasksRunning === INSTANCES;
        return isFull && (await isStable("/e2e/duo")) ? true : undefined;
    });

/** Executors on a host, each with when it began: process ids come again. */
const executorsOn = async (host: string): Promise<string[]> =>
    (await on(host, "ps -eo pid=,lstart=,args= | grep -E '/mesos-(default-)?executor( |$)' | grep -v grep || true"))
        .split("\n")
        .filter(Boolean)
        .map((line) => `${host} ${line.trim()}`);

export function testExecutorKey(): void {
    test("executor-key: one agent after the other is drained, the services go on elsewhere, and new executors are accepted", async () => {
        declareApps();
        await up();
        await marathonPassword();
        await atFullCount();
        const [former, ids, tasks] = [await allSecrets(), await agentIds(), await runningTasks()];
        const lives = await invocations(QUORUM);
        const executors = await Promise.all(AGENTS.map(executorsOn));

        const generations = { "executor-key": 2 };
        declareApps(generations);
        expect(await preview()).toMatch(/drains, then restarts: running executors know only the previous key/);
        const looks = await looksDuring(() => up());

        expect(listChangedSecrets(former, await allSecrets())).toEqual(["executor-key"]);
        const fewest = Math.min(...looks.map((one) => one.healthy));
        tell(`${looks.length} looks; fewest healthy instances: ${fewest} of ${INSTANCES}`);
        expect(looks.filter(({ away }) => away.length > 1)).toEqual([]);
        expect(new Set(looks.flatMap(({ away }) => away))).toEqual(new Set(AGENTS));
        expect(fewest).toBeGreaterThanOrEqual(INSTANCES - MAX_PER);
        // Each begins when the one before takes tasks again.
        const begins = looks.filter(({ away }, index) => away.length > 0 && looks[index - 1]?.away.length === 0);
        expect(begins).toHaveLength(AGENTS.length);
        await atFullCount();
        expect((await runningTasks()).filter((task) => tasks.includes(task))).toEqual([]);
        expect(await agentIds()).toEqual(ids);
        expect(await invocations(QUORUM)).toEqual(lives);
        // None that knows only the former key is left.
        const now = await Promise.all(AGENTS.map(executorsOn));
        expect(now.flat().filter((one) => executors.flat().includes(one))).toEqual([]);
        expect(now.flat().length).toBeGreaterThanOrEqual(INSTANCES);
        await healthy();
        await up("--refresh", "--expect-no-changes");
    });
}

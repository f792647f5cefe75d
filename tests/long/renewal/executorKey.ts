/**
 * Secrets that work in progress holds are made anew, each alone: the executors' key under services, the password of Work Queue under a
 * production, the builds' password under a build. What the runbook says happens, and nothing else does.
 */
import { addBuilds, buildNow, built, isOver, placeUpstream, published, runOf, start } from "../e2e/support/builds";
import { agentIds, agents } from "../e2e/support/endpoints";
import { AGENTS, invocations, on, QUORUM } from "../e2e/support/hosts";
import { allSecrets } from "../e2e/support/secrets";
import { healthy } from "../e2e/support/site";
import { declare, preview, up } from "../e2e/support/stack";
import { eventually, pause, tell } from "../e2e/support/steps";
import {
    appNow,
    askMarathon,
    declareServices,
    marathonPassword,
    removeDefinitions,
    runningTasks,
    write,
} from "../e2e/support/work";
import {
    addWork,
    campaign,
    everyResultOnce,
    finished,
    leader,
    placeSources,
    SEED,
    workerTasks,
    working,
} from "../e2e/support/workqueue";

beforeAll(() => Promise.all([placeSources(), placeUpstream()]));

const INSTANCES = 4;
/** Of them on one agent. */
const MAX_PER = 2;
/** Of the production, two seconds each on five workers. */
const JOBS = 100;
/** The jobs after these wait for the file GO_ON, so that the production outlasts an `up` on any machine. */
const FREE_JOBS = 60;
const GO_ON = "/srv/e2e-go-on";
/** Its own life's id for every unit that the tests' sites have beside ZooKeeper, masters and agents. */
const OTHERS = [...QUORUM, ...AGENTS].map(
    (host) => [host, "marathon mesos-workqueue mesos-catalog metronome"] as const,
);

type Generations = Readonly<Record<string, number>>;
type Secrets = Readonly<Record<string, string>>;

const changedFrom = (before: Secrets, now: Secrets): string[] =>
    Object.keys(now).filter((name) => now[name] !== before[name]);

/** All agents in one pool, so that one at a time is one of all. */
function declareApps(generations: Generations = {}): void {
    write("apps", "web", {
        id: "/e2e/web",
        cmd: "echo here >index.html; exec python3 -m http.server $PORT0",
        cpus: 0.05,
        mem: 32,
        instances: INSTANCES,
        user: "nobody",
        portDefinitions: [{ port: 0 }],
        constraints: [["hostname", "MAX_PER", String(MAX_PER)]],
        healthChecks: [{ protocol: "HTTP", path: "/", gracePeriodSeconds: 10, intervalSeconds: 2, timeoutSeconds: 2 }],
    });
    // Its executor speaks the agent's HTTP API, and proves itself there by what the key has signed.
    write("apps", "duo", {
        id: "/e2e/duo",
        user: "nobody",
        scaling: { kind: "fixed", instances: 2 },
        containers: ["a", "b"].map((name) => ({
            name,
            resources: { cpus: 0.05, mem: 16 },
            exec: { command: { shell: "exec sleep 3600" } },
        })),
    });
    write("jobs", "tick", { id: "e2e-tick", run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0, user: "nobody" } });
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

    expect(changedFrom(former, await allSecrets())).toEqual(["executor-key"]);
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

function declareWork(jobs: number, generations: Generations = {}): void {
    declare((site) => {
        addWork(site, jobs);
        const { workQueue, productions } = site["workloads"] as Record<string, unknown>;
        const { e2e } = productions as { e2e: { command: string } };
        e2e.command = `until test {seed} -lt ${SEED + FREE_JOBS} -o -e ${GO_ON}; do sleep 1; done; ${e2e.command}`;
        addBuilds(site);
        Object.assign(site["workloads"] as object, { workQueue, productions });
        site["secrets"] = { generations };
    });
}

/** Every life of what may not restart. */
async function lives(): Promise<Readonly<Record<string, string>>> {
    const others = await Promise.all(
        OTHERS.map(
            async ([host, units]) => [host, await on(host, `systemctl show -p Id,InvocationID ${units}`)] as const,
        ),
    );
    return { ...(await invocations()), ...Object.fromEntries(others) };
}

const CAMPAIGN_PASSWORD = "campaign-production-e2e-password";

test("a campaign's password: the workers of a running production change over, and no result is lost", async () => {
    removeDefinitions();
    declareWork(5);
    await up();
    await finished("production", 120);
    declareWork(JOBS);
    await up();
    await working(4);
    const [former, before, units] = [await allSecrets(), await workerTasks(), await invocations()];
    const done = (await campaign("production"))?.tasks.done ?? 0;

    declareWork(JOBS, { [CAMPAIGN_PASSWORD]: 2 });
    expect(await preview()).toContain(`${CAMPAIGN_PASSWORD}: regenerated; the campaign restarts`);
    await up();
    expect(changedFrom(former, await allSecrets())).toEqual([CAMPAIGN_PASSWORD]);
    // The production was really in its midst, and what was done stays done.
    const after = await campaign("production");
    expect(after?.state).toBe("running");
    expect(after?.tasks.done).toBeGreaterThanOrEqual(done);
    await eventually(
        "workers with the new password have taken over",
        async () => {
            const now = await workerTasks();
            return now.length >= 4 && !now.some((task) => before.includes(task)) ? true : undefined;
        },
        { timeoutSec: 60 },
    );
    // No host is to blame for it.
    const { report } = (await leader()) ?? {};
    expect([report?.avoided, report?.troubles]).toEqual([[], []]);
    await Promise.all(AGENTS.map((host) => on(host, `touch ${GO_ON}`)));
    await finished("production", 180);
    await everyResultOnce(JOBS);
    expect(await invocations()).toEqual(units);
    await up("--refresh", "--expect-no-changes");
});

test("builds-password: a build before it, one that it meets and one after it are published, and nothing restarts", async () => {
    const held = { [CAMPAIGN_PASSWORD]: 2 };
    await marathonPassword();
    expect((await built("good")).state).toBe("published");
    await start("long");
    const { run } = await runOf("long", ({ stage }) => stage === "building");
    const [former, tasks, before] = [await allSecrets(), await runningTasks(), await lives()];

    declareWork(JOBS, { ...held, "builds-password": 2 });
    await up();
    expect(changedFrom(former, await allSecrets())).toEqual(["builds-password"]);
    expect(await lives()).toEqual(before);
    expect(await runningTasks()).toEqual(tasks);
    expect(await runOf("long", isOver)).toMatchObject({ run, state: "published" });
    const { code, stdout } = await buildNow("good", "--package", "greeting");
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^published, /)]);
    expect((await published()).unfinished).toEqual([]);
    await up("--refresh", "--expect-no-changes");
});

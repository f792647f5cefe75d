/**
 * The site's own work by `pulumi up`, with real CCTools on real Mesos: workers come with the backlog and go when idle; workers,
 * framework and agents are killed; every result is there exactly once.
 */
import { addressOf, AGENTS, invocations, lab, on, powerOn, QUORUM, tryOn } from "../e2e/support/hosts";
import { expectOnlyDeclaredPorts, listeningPorts } from "../e2e/support/ports";
import { healthy } from "../e2e/support/site";
import { allSecrets, listChangedSecrets } from "../e2e/support/secrets";
import { declare, preview, type Site, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually } from "../e2e/support/steps";
import { mustVerb, tryVerb } from "../e2e/support/verbs";
import {
    addWork,
    campaign,
    campaignAt,
    everyResultOnce,
    finished,
    INPUTS,
    leader,
    MANAGERS,
    placeSources,
    SEED,
    workersOf,
    workerTasks,
    working,
} from "../e2e/support/workqueue";

startFrom(asProgram());

beforeAll(placeSources);

const PASSWORD = "campaign-production-e2e-password";
const generations: Record<string, number> = {};
let jobs = 0;

function declareWork(count: number, workers?: number, change?: (site: Site) => void): void {
    declare((site) => {
        addWork(site, count, workers);
        site["secrets"] = { generations };
        change?.(site);
    });
}

/** Adds jobs to the production: those that are done stay. */
async function add(more: number, workers?: number): Promise<void> {
    jobs += more;
    declareWork(jobs, workers);
    await up();
}

test("one up installs it all, and a production and a validation run to their end", async () => {
    await add(20);
    await Promise.all([finished("production", 120), finished("validation", 120)]);
    await everyResultOnce(jobs);
    const qa = JSON.parse(
        await on(MANAGERS, "cat /var/lib/mesos-campaign/validation-e2e/current/results/qa-00001.json"),
    ) as { files: number; events: number };
    expect(qa).toMatchObject({ files: INPUTS, events: INPUTS * 300 });
    const now = await leader();
    // Each time that a project had tasks and no worker: from its first task to its first worker that runs.
    expect(now?.report.waits?.count).toBeGreaterThan(0);
    expect(await preview()).toMatch(/Resources:\n\s+\d+ unchanged\n/);
});

test("only declared ports are open, and the catalog takes two", async () => {
    await expectOnlyDeclaredPorts();
    expect(await listeningPorts(QUORUM[2])).toEqual(expect.arrayContaining([9097, 9098]));
});

test("idle workers leave, and offers are wanted no more", async () => {
    await eventually("no worker is left", async () => {
        const now = await leader();
        return now !== undefined && workersOf(now.report) === 0 && now.report.suppressed === true ? now : undefined;
    });
    expect(await workerTasks()).toEqual([]);
});

test("a job of one campaign can neither read another's credential nor take its tasks", async () => {
    const credential = `e30.${Buffer.from('{"exp":4000000000}').toString("base64url")}.of-the-robot`;
    await on(MANAGERS, "umask 077; cat >/root/robot-token", credential);
    const hold = (name: string): string => `until [ -e /srv/apart/${name} ]; do sleep 1; done`;
    const signal = (name: string) => Promise.all(AGENTS.map((host) => on(host, `touch /srv/apart/${name}`)));
    // It has its own password, the site's as a user's own manager has it, and the exact paths.
    const curious = [
        `: {seed}; ${hold("look")}`,
        'for file in $(cat /srv/apart/paths); do ! cat "$file" >/dev/null 2>&1 || echo "read $file"; done >{output}',
        "for password in /etc/mesos-workers/production-curious.password /srv/apart/password; do",
        `test -r $password; timeout 20 work_queue_worker -t 2 -s . --cores 1 -P $password ${addressOf(MANAGERS)} 9126 2>&1 | grep -o 'wrong password' | uniq >>{output}`,
        "done",
    ].join("\n");
    const common = {
        host: MANAGERS,
        eventsPerJob: 1,
        retries: 0,
        allowIdenticalResults: true,
        resources: { memMiB: 80, diskMiB: 200 },
    };
    const productions = {
        // An agent has room for three workers, so each agent gets one of these seven, and two places are left.
        curious: { ...common, port: 9125, statusPort: 9185, jobs: 7, seed: 1, command: curious },
        robot: {
            ...{ ...common, port: 9126, statusPort: 9186, jobs: 4, seed: 100 },
            command: `: {seed}; ${hold("finish")}; id -un >{output}`,
            credentials: [{ file: "/root/robot-token", variable: "BEARER_TOKEN_FILE" }],
        },
    };
    const start = async (count: number, ...names: (keyof typeof productions)[]): Promise<void> => {
        declareWork(jobs, 9, (site) => {
            const workloads = site["workloads"] as { productions: object };
            Object.assign(workloads.productions, Object.fromEntries(names.map((name) => [name, productions[name]])));
        });
        await up();
        const { statusPort } = productions[names.at(-1) ?? "robot"];
        await eventually(
            "its jobs run",
            async () => (await campaignAt(statusPort))?.tasks.running === count || undefined,
        );
    };
    const lives = await invocations();
    await start(7, "curious");
    await start(2, "curious", "robot");
    expect(await invocations()).toEqual(lives);

    const password = (await allSecrets())["workqueue-password"];
    const places = "/var/lib/mesos/agent /var/lib/mesos-campaign /run/mesos-* /etc/mesos-campaign";
    const found = await Promise.all(
        AGENTS.map(async (host) => {
            const copies = `grep -rlF -D skip of-the-robot ${places} 2>/dev/null`;
            const others =
                "find /etc/mesos-workers /etc/mesos-campaign /var/lib/mesos-campaign -type f -path '*production-robot*' ! -name '*.hosts' ! -name '*.identity' 2>/dev/null";
            await on(host, "mkdir -p /srv/apart; cat >/srv/apart/password", password);
            return on(host, `{ ${copies}; ${others}; true; } | tee /srv/apart/paths`);
        }),
    );
    expect(found.join("")).toMatch(/^\/var\/lib\/mesos\/agent\/.*worker-/m);
    expect(found.join("")).toMatch(/^\/var\/lib\/mesos-campaign\/production-robot\/run-/m);
    const readResults = async (name: keyof typeof productions): Promise<string> => {
        const hasEnded = async () => (await campaignAt(productions[name].statusPort))?.summary;
        expect(await eventually(`${name} has ended`, hasEnded, { timeoutSec: 180 })).toMatchObject({ passed: true });
        return on(MANAGERS, `cat /var/lib/mesos-campaign/production-${name}/current/results/*`);
    };
    await signal("look");
    expect(await readResults("curious")).toBe("wrong password\n".repeat(2 * 7));
    await signal("finish");
    const owner = await on(MANAGERS, "stat -c %U /etc/mesos-workers/production-robot.password");
    expect(await readResults("robot")).toBe(owner.repeat(4));
});

test("a campaign's password is renewed: the workers of a running production change over, and no result is lost", async () => {
    const [count, gate] = [30, "/srv/e2e-go-on"];
    // The last jobs wait, so that the production outlasts an `up` on any machine.
    const holdLastJobs = (site: Site): void => {
        const { e2e } = (site["workloads"] as { productions: { e2e: { command: string } } }).productions;
        e2e.command = `until test {seed} -lt ${SEED + count - 10} -o -e ${gate}; do sleep 1; done; ${e2e.command}`;
    };
    declareWork(count, 5, holdLastJobs);
    await up();
    await working(4);
    const [former, before, lives] = [await allSecrets(), await workerTasks(), await invocations()];
    const done = await eventually("a job is done", async () => (await campaign("production"))?.tasks.done || undefined);

    generations[PASSWORD] = 2;
    declareWork(count, 5, holdLastJobs);
    expect(await preview()).toContain(`${PASSWORD}: regenerated; the campaign restarts`);
    await up();
    expect(listChangedSecrets(former, await allSecrets())).toEqual([PASSWORD]);
    const after = await campaign("production");
    expect(after?.state).toBe("running");
    expect(after?.tasks.done).toBeGreaterThanOrEqual(done);
    await eventually("workers with the new password have taken over", async () => {
        const now = await workerTasks();
        return (now.length >= 4 && !now.some((task) => before.includes(task))) || undefined;
    });
    // No host is to blame for it.
    expect((await leader())?.report).toMatchObject({ avoided: [], troubles: [] });
    await Promise.all(AGENTS.map((host) => on(host, `touch ${gate}`)));
    await finished("production", 180);
    await everyResultOnce(count);
    expect(await invocations()).toEqual(lives);
    await up("--refresh", "--expect-no-changes");
});

test("a host on which all jobs fail is named, and costs none of them", async () => {
    declareWork(60, 8, (site) => {
        const { productions } = site["workloads"] as { productions: { e2e: { command: string } } };
        productions.e2e.command = `[ $(hostname) != ${AGENTS[0]} ] || exit 127; ${productions.e2e.command}`;
    });
    await up();
    await finished("production", 240);
    await everyResultOnce(60);
    expect(await mustVerb("why", "production/e2e")).toMatch(
        new RegExp(`${AGENTS[0]}\\S* is avoided: .* succeeded elsewhere`),
    );
});

test("workers are killed at random: every result is there once", async () => {
    await add(40);
    await working(3);
    for (const host of AGENTS) expect(await on(host, "ps -eo args")).not.toMatch(/--task_environment=.*PASSWORD/);
    let kills = 0;
    for (let round = 0; (await campaign("production"))?.state === "running" && round < 60; round += 1) {
        const host = AGENTS[round % AGENTS.length] ?? AGENTS[0];
        const { stdout } = await tryOn(host, "pkill -9 -o -x work_queue_work && echo killed");
        kills += Number(stdout.includes("killed"));
        await new Promise((resolve) => setTimeout(resolve, kills < 8 ? 1500 : 5000));
    }
    expect(kills).toBeGreaterThan(3);
    await finished("production", 180);
    await everyResultOnce(jobs);
});

test("the leading framework is killed: another leads under the same id, and no worker ends for it", async () => {
    await add(90);
    const before = await working(5);
    const running = await workerTasks();
    await on(before.host, "systemctl kill -s KILL mesos-workqueue");
    const after = await eventually("another instance leads", async () => {
        const now = await leader();
        return now !== undefined && now.host !== before.host && now.report.master !== undefined ? now : undefined;
    });
    expect(after.report.frameworkId).toBe(before.report.frameworkId);
    expect(await workerTasks()).toEqual(expect.arrayContaining(running));
    await eventually("it knows them all", async () =>
        workersOf((await leader())?.report, "running") >= running.length ? true : undefined,
    );
});

test("the manager is killed as well: it goes on from what is done", async () => {
    const done = (await campaign("production"))?.tasks.done ?? 0;
    expect(done).toBeLessThan(jobs);
    await on(MANAGERS, "systemctl kill -s KILL mesos-campaign-production-e2e");
    await finished("production", 240);
    await everyResultOnce(jobs);
});

test("an agent is lost: its workers are replaced, and what they had is done by others", async () => {
    const lostBefore = (await leader())?.report.counters?.lost ?? 0;
    // More than are done before Mesos gives the agent up, after 25 s.
    await add(150);
    await working(5);
    // Not the managers' own host, and one that has workers: five of them fit on two agents.
    const [first, second] = await Promise.all(
        [AGENTS[0], AGENTS[1]].map(async (host) => Number(await on(host, "pgrep -c work_queue_work || true"))),
    );
    const victim = (first ?? 0) > (second ?? 0) ? AGENTS[0] : AGENTS[1];
    await lab("power-cut", victim);
    try {
        await eventually(
            "its workers are given up and replaced",
            async () => {
                const { report } = (await leader()) ?? {};
                const gone = workersOf(report, "unreachable") + (report?.counters?.lost ?? 0) - lostBefore;
                return gone > 0 && workersOf(report, "running") >= 4 ? true : undefined;
            },
            { timeoutSec: 180, everyMs: 500 },
        );
        await finished("production", 300);
        await everyResultOnce(jobs);
    } finally {
        await powerOn(victim);
    }
});

test("a host whose workers cannot reach the manager is avoided, and the others do its work", async () => {
    // The host may have just come back from its power cut.
    await healthy(AGENTS, { timeoutSec: 180 });
    // The other two agents hold six workers, so this host gets at least two. The framework restarts before there are jobs.
    await add(0, 8);
    await on(AGENTS[0], `ip route add blackhole ${addressOf(MANAGERS)}`);
    await add(60, 8);
    const now = await eventually(
        `${AGENTS[0]} is avoided`,
        async () => {
            const { report } = (await leader()) ?? {};
            return report?.avoided?.some(({ host }) => host === AGENTS[0]) === true ? report : undefined;
        },
        { timeoutSec: 120, everyMs: 500 },
    );
    expect(now.avoided).toMatchObject([{ host: AGENTS[0], reason: "cannot reach the manager of production-e2e" }]);
    await finished("production", 180);
    await everyResultOnce(jobs);
    await on(AGENTS[0], `ip route del blackhole ${addressOf(MANAGERS)}`);
});

test("a worker that hangs does not outlive its manager", async () => {
    await add(30, 8);
    await working(3);
    const signal = "pkill -STOP -o -x work_queue_work && echo stopped";
    const answers = await Promise.all(AGENTS.map((host) => tryOn(host, signal)));
    expect(answers.some(({ stdout }) => stdout.includes("stopped"))).toBe(true);
    await finished("production", 240);
    await everyResultOnce(jobs);
    await eventually("no worker is left", async () => (await workerTasks()).length === 0 || undefined, {
        timeoutSec: 90,
    });
    expect((await leader())?.report.lastError).toContain("the worker hung");
});

test("jobs that share an agent have their own /tmp and $HOME, on workers of their size", async () => {
    const command = [
        "echo {seed} | tee -a /tmp/card >>~/card; sleep 2",
        "echo $(cat /tmp/card ~/card) $(ls -A /tmp) $WORKER_SIZE $(stat -c %u /etc) >{output}",
    ].join("; ");
    declareWork(12, 5, (site) => {
        const { productions } = site["workloads"] as { productions: { e2e: object } };
        Object.assign(productions.e2e, { command, retries: 0, resources: { memMiB: 70, diskMiB: 50 } });
    });
    await up();
    await finished("production", 240);
    const results = await on(MANAGERS, "cat /var/lib/mesos-campaign/production-e2e/current/results/*");
    // In a user namespace, /etc would belong to nobody: Mesos itself has mounted /tmp.
    const lines = Array.from({ length: 12 }, (_, job) => `${SEED + job} ${SEED + job} card 1c-70m-50d-0g 0\n`);
    expect(results).toBe(lines.join(""));
});

test("a job that exceeds its memory fails after its retries, and the page names the cause", async () => {
    declareWork(2, 5, (site) => {
        const { productions } = site["workloads"] as { productions: { e2e: object } };
        const greedy = "python3 -c 'x = bytes(range(256)) * 1600000'";
        Object.assign(productions.e2e, { retries: 1, command: `[ {job} = 2 ] || ${greedy}; echo {seed} >{output}` });
    });
    await up();
    const { tasks, troubles } = await eventually(
        "the production has failed",
        async () => {
            const status = await campaign("production");
            return status?.state === "failed" ? status : undefined;
        },
        { timeoutSec: 240, everyMs: 1000 },
    );
    expect(tasks).toMatchObject({ done: 1, failed: 1 });
    expect(troubles).toContainEqual(expect.stringContaining("1 task has run out of memory (job-000001)"));
    expect((await tryVerb("why", "production/e2e")).stdout).toContain("(out of memory)");
});

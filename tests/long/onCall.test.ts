/** A day on call: every everyday verb on a site whose work and hosts fail. The tests go on from each other. */
import { readFileSync, statSync } from "node:fs";
import type { SiteStatus } from "../../operations/observe/status/model";
import type { TaskList } from "../../operations/observe/tasks/taskList";
import { AGENTS, lab, on, powerOn, QUORUM } from "../e2e/support/hosts";
import { healthy } from "../e2e/support/site";
import { siteFetch } from "../e2e/support/siteFetch";
import { preview, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually } from "../e2e/support/steps";
import { listRunning, mustVerb, startVerb, tryVerb } from "../e2e/support/verbs";
import { balanced, balancersServe, underLoad, watched, writeWeb } from "../e2e/support/web";
import { declareServices, marathonPassword, write } from "../e2e/support/work";

startFrom(asProgram());

const [, , PINNED] = AGENTS;
const [, , MANAGER] = QUORUM;
/** While it exists on a host, the work that looks for it fails. Not in /tmp, which services have for themselves. */
const BROKEN = "/srv/e2e-broken";
const small = { cpus: 0.05, mem: 32 };

const onAgents = (command: string): Promise<unknown> => Promise.all(AGENTS.map((host) => on(host, command)));

function declareSite(): void {
    writeWeb(2);
    const count = 'i=0; while :; do i=$((i+1)); echo "grüß $i"; sleep 1; done';
    write("apps", "talker", {
        id: "/e2e/talker",
        cmd: `echo warming up >&2; if [ -e ${BROKEN} ]; then echo no database >&2; exit 7; fi; touch up; ${count}`,
        healthChecks: [
            {
                protocol: "COMMAND",
                command: { value: "test -e up" },
                intervalSeconds: 2,
                timeoutSeconds: 1,
                delaySeconds: 0,
            },
        ],
        constraints: [["hostname", "IS", PINNED]],
        maxLaunchDelaySeconds: 10,
        ...small,
    });
    const container = (name: string): object => ({
        name,
        exec: { command: { shell: `echo I am ${name}; exec sleep 100000` } },
        resources: { cpus: 0.05, mem: 32 },
    });
    write("apps", "pair", { id: "/e2e/pair", containers: [container("left"), container("right")] });
    const job = (id: string, cmd: string): object => ({ id, run: { cmd, disk: 0, ...small } });
    write(
        "jobs",
        "report",
        job("e2e.report", `echo begun; sleep 2; if [ -e ${BROKEN} ]; then echo no data >&2; exit 3; fi; printf done`),
    );
    const schedules = [{ id: "never", cron: "0 0 1 * *", concurrencyPolicy: "FORBID", enabled: false }];
    write("jobs", "slow", { ...job("e2e.slow", `echo working; [ -e ${BROKEN} ] || sleep 100000`), schedules });
    declareServices({}, (site) => {
        Object.assign(site, balanced, {
            monitoring: { ...watched.monitoring, everySec: 2, alerts: { forSec: 2, failedTasks: 1000 } },
        });
        Object.assign(site.masters, { agentPingTimeoutSec: 5, maxAgentPingTimeouts: 5 });
        (site["frameworks"] as Record<string, unknown>)["workqueue"] = { roles: ["workqueue"] };
        for (const pool of Object.values(site.pools)) pool["packages"] = ["coop-computing-tools"];
        const command = `if [ -e ${BROKEN} ]; then no-such-program; else echo {seed} {events} >{output}; fi`;
        site["workloads"] = {
            workQueue: {
                catalog: { hosts: [MANAGER] },
                members: [QUORUM[0]],
                sizes: [{ name: "small", cores: 1, cpus: 0.3, memMiB: 80, diskMiB: 200 }],
                idleSec: 4,
            },
            productions: {
                pilot: {
                    host: MANAGER,
                    statusPort: 9190,
                    jobs: 1,
                    eventsPerJob: 1,
                    seed: 1,
                    retries: 1,
                    command,
                    resources: { memMiB: 80, diskMiB: 200 },
                },
            },
        };
    });
}

async function readStatus(): Promise<SiteStatus & { readonly code: number }> {
    const { code, stdout } = await tryVerb("status", "--json");
    return { ...(JSON.parse(stdout) as SiteStatus), code };
}

/** Waits until the problems are as wanted. Most alerts depend on this machine's load and disk, or last for ten minutes. */
function untilProblems(isWanted: (problems: string) => boolean): ReturnType<typeof readStatus> {
    let last = "";
    const probe = async (): Promise<Awaited<ReturnType<typeof readStatus>> | undefined> => {
        const status = await readStatus();
        last = status.problems.filter((problem) => !/^alert (?!AgentsMissing)/.test(problem)).join("\n");
        return isWanted(last) ? status : undefined;
    };
    return eventually("the status has the wanted problems", probe, { timeoutSec: 180, everyMs: 2000 }, () => last);
}

/** Runs the command that a `fix:` names. */
function followFix(text: string): ReturnType<typeof tryVerb> {
    const [verb = "", ...args] = /fix: .*?`pulumi-mesos (.*?)`/.exec(text)?.[1]?.split(" ") ?? [];
    return tryVerb(verb, ...args);
}

test("a failed campaign is a problem, why has its cause, and the fix works", async () => {
    // The campaign fails from its start; the app only after its deployment.
    await onAgents(`touch ${BROKEN}`);
    declareSite();
    write("apps", "talker", { id: "/e2e/talker", cmd: "sleep 100000", ...small });
    await up();
    await marathonPassword();
    const status = await untilProblems((problems) =>
        problems.includes("production pilot: failed, 0 of 1 tasks done, 1 failed"),
    );
    expect(status.code).toBe(1);
    const answer = await tryVerb("why", "pilot");
    expect(answer).toMatchObject({
        code: 1,
        text: expect.stringMatching(/no-such-program: (command )?not found/) as string,
    });
    await onAgents(`rm ${BROKEN}`);
    expect(await followFix(answer.text)).toMatchObject({ code: 0 });
    declareSite();
    await up();
    const { work = [] } = await untilProblems((problems) => problems === "");
    expect(work.map(({ kind, name, text }) => `${kind} ${name}: ${text}`)).toEqual(
        expect.arrayContaining([
            expect.stringMatching(/^app \/e2e\/web: 2 of 2 instances healthy(, but all on \w+)?$/),
            "pod /e2e/pair: 1 of 1 instance healthy",
            "job e2e.report: no result yet",
            expect.stringMatching(/^quota services: 0\.\d+ of 2 CPUs$/),
        ]),
    );
    await eventually(
        "the campaign passes",
        async () => /passed, 1 of 1/.exec(await mustVerb("why", "production/pilot")) ?? undefined,
        { timeoutSec: 120 },
    );
});

test("tasks: what runs where, its health, and its use", async () => {
    const web = await listRunning("web");
    expect(web.map(({ health, requested }) => [health, requested])).toEqual(
        Array(2).fill(["healthy", { cpus: 0.05, memMiB: 32 }]),
    );
    for (const { used, limits, startedAt = "" } of web) {
        expect(used.memMiB).toBeGreaterThan(1);
        expect(used.memMiB).toBeLessThanOrEqual(limits.memMiB);
        expect(used.cpus).toBeGreaterThanOrEqual(0);
        expect(Date.now() - Date.parse(startedAt)).toBeLessThan(1_800_000);
    }
    expect((await listRunning("pair")).map(({ name }) => name).sort()).toEqual(["left", "right"]);
    expect(new Set((await listRunning(PINNED)).map(({ host }) => host))).toEqual(new Set([PINNED]));
    expect(await mustVerb("tasks")).toMatch(
        new RegExp(`^\\w{8}\\.\\d+ +/e2e/talker +${PINNED} +running, healthy `, "m"),
    );
    expect(await mustVerb("tasks", "Work Queue", "--all")).toContain("worker 1c-80m-200d-0g for ");
});

test("logs: of an app, of a pod's containers, and of a service", async () => {
    expect(await mustVerb("logs", "talker", "-n", "2")).toMatch(/^grüß \d+\ngrüß \d+\n$/);
    expect(await mustVerb("logs", "talker", "--stderr")).toContain("warming up\n");
    expect((await mustVerb("logs", "pair")).match(/^\[\S+ \w+\] I am \w+$/gm)).toHaveLength(2);
    const journal = await mustVerb("logs", QUORUM[0], "master", "-n", "all");
    expect(journal).toMatch(/^\S+Z mesos-master: .*master\.cpp/m);
    const password = /mesos:(\w+)@/.exec(await on(QUORUM[0], "grep -rh zk://mesos: /etc/mesos"))?.[1] ?? "";
    expect(password).toHaveLength(32);
    expect(journal + (await mustVerb("logs", QUORUM[0], "-n", "all"))).not.toContain(password);
    const follower = startVerb("logs", PINNED, "agent", "-f", "-n", "1", "--json");
    await follower.says(/"unit":"mesos-agent"/);
    await on(PINNED, "systemctl restart mesos-agent");
    await follower.says(/Started .*Mesos agent/);
    process.kill(follower.pid, "SIGINT");
    expect((await follower.ended).code).toBe(0);
    await eventually("journalctl has ended", async () =>
        (await on(PINNED, "pgrep -x journalctl; true")) === "" ? true : undefined,
    );
    await healthy();
    expect(await tryVerb("logs", "list")).toMatchObject({ code: 0 });
});

test("exec: in an app and in a pod's container, with the exit status and a terminal", async () => {
    const script = 'id -un; ls up; echo "$MARATHON_APP_ID $0"; exit 7';
    expect(await tryVerb("exec", "talker", "--", "sh", "-c", script, "it's $one")).toMatchObject({
        code: 7,
        stdout: "task-marathon\nup\n/e2e/talker it's $one\n",
    });
    expect(await tryVerb("exec", "talker", "-t", "--", "test", "-t", "0")).toMatchObject({ code: 0 });
    expect(await tryVerb("exec", "pair", "--", "true")).toMatchObject({
        code: 2,
        text: expect.stringContaining("left, right") as string,
    });
    expect(await mustVerb("exec", "pair", "--container", "right", "--", "cat", "stdout")).toContain("I am right");
});

test("restart: no request fails, logs -f goes on with the new task, and a pod restarts too", async () => {
    await balancersServe();
    const before = (await Promise.all(["web", "talker", "pair"].map(listRunning))).flat().map(({ id }) => id);
    const outcome = await underLoad(() => mustVerb("restart", "web"));
    expect(outcome.failed).toEqual({});
    const follower = startVerb("logs", "talker", "-f", "-n", "1");
    await follower.says(/grüß/);
    expect(JSON.parse(await mustVerb("restart", "talker", "--json"))).toMatchObject({
        name: "/e2e/talker",
        state: "restarted",
    });
    await follower.says(/\] grüß 1\n/);
    await follower.says(/has ended: killed/);
    process.kill(follower.pid, "SIGINT");
    expect((await follower.ended).code).toBe(0);
    await mustVerb("restart", "pair");
    const after = (await Promise.all(["web", "talker", "pair"].map(listRunning))).flat().map(({ id }) => id);
    expect(after.filter((id) => !before.includes(id))).toHaveLength(5);
    await preview("--refresh", "--expect-no-changes");
});

test("a restart that fails keeps the old instance, and an app without an instance is a problem with its cause", async () => {
    const before = await listRunning("talker");
    await on(PINNED, `touch ${BROKEN}`);
    const failed = await tryVerb("restart", "talker", "--timeout", "15");
    expect(failed).toMatchObject({ code: 1, text: expect.stringContaining("status 7") as string });
    expect((await listRunning("talker")).map(({ id }) => id)).toContain(before[0]?.id);
    await on(PINNED, `rm ${BROKEN}`);
    await eventually("the restart finishes by itself", async () =>
        (await tryVerb("why", "talker")).code === 0 ? true : undefined,
    );
    expect((await listRunning("talker")).map(({ id }) => id)).not.toContain(before[0]?.id);
    await on(
        PINNED,
        `touch ${BROKEN}; for pid in $(pgrep -u task-marathon -f '^(/bin/)?sh -c echo warming'); do kill -9 $pid; done`,
    );
    await untilProblems((problems) => problems.includes("app /e2e/talker: 0 of 1 instance healthy"));
    const answer = await eventually("why names the exit status", async () => {
        const { text } = await tryVerb("why", "talker");
        return /status 7[^]*fix: `pulumi-mesos logs/.test(text) ? text : undefined;
    });
    expect((await followFix(answer.slice(answer.indexOf("The last task")))).stdout).toContain("no database");
    await on(PINNED, `rm ${BROKEN}`);
    await untilProblems((problems) => problems === "");
});

test("status counts the restarts of the app that has failed", async () => {
    const { work = [] } = await readStatus();
    expect(work.find(({ name }) => name === "/e2e/talker")?.restarts?.count).toBeGreaterThan(0);
});

test("why and logs find the failure of a pod that has started again", async () => {
    const left = (await listRunning("pair")).find(({ id }) => id.includes(".left."))?.id ?? "";
    await tryVerb(
        "exec",
        left,
        "--",
        "sh",
        "-c",
        "for p in /proc/[0-9]*; do [ $p/cwd -ef . ] && grep -qx sleep $p/comm && kill -9 ${p#/proc/}; done",
    );
    await eventually(
        "why has the failure",
        async () => /Earlier, a task failed/.exec((await tryVerb("why", "pair")).text)?.[0],
        { timeoutSec: 120 },
    );
    expect(await mustVerb("logs", left)).toContain("I am left");
});

test("run: output and result; a failed job is a problem until a run succeeds", async () => {
    await onAgents(`touch ${BROKEN}`);
    const failed = await tryVerb("run", "e2e.report", "--wait");
    expect(failed).toMatchObject({ code: 1, stdout: expect.stringContaining("begun\n") as string });
    expect(failed.text).toMatch(/no data\n[^]*has failed\. Its task failed on \w+ .*status 3/);
    expect((await followFix(failed.text)).stdout).toContain("no data");
    expect((await readStatus()).problems).toContainEqual(
        expect.stringMatching(/^job e2e\.report: the last run failed/),
    );
    await onAgents(`rm ${BROKEN}`);
    expect(await mustVerb("run", "e2e.report")).toMatch(/^Run \w+ of e2e\.report has started\.\n$/);
    await untilProblems((problems) => problems === "");
    // The executor writes to the same file, at any moment.
    expect(await mustVerb("logs", "e2e.report", "-f")).toMatch(/begun\n[^]*done/);
});

test("run: FORBID holds for a run by hand, and Ctrl-C stops the run", async () => {
    const waiting = startVerb("run", "e2e.slow", "--wait");
    await waiting.says(/working/);
    expect(await tryVerb("run", "e2e.slow")).toMatchObject({
        code: 1,
        text: expect.stringContaining("FORBID") as string,
    });
    process.kill(waiting.pid, "SIGINT");
    expect(await waiting.ended).toMatchObject({ code: 1, text: expect.stringContaining("was stopped") as string });
    await eventually("its task ends", async () => ((await listRunning("e2e.slow")).length === 0 ? true : undefined));
    await onAgents(`touch ${BROKEN}`);
    expect(JSON.parse(await mustVerb("run", "e2e.slow", "--wait", "--json"))).toMatchObject({ state: "succeeded" });
    await onAgents(`rm ${BROKEN}`);
});

test("ssh: the command's output and exit status", async () => {
    expect(await tryVerb("ssh", PINNED, "uname", "-n;", "exit", "255")).toMatchObject({
        code: 255,
        text: `${PINNED}\n`,
    });
    const { code, stdout } = await tryVerb("ssh", PINNED, "--json", "echo out; echo err >&2; exit 4");
    expect([code, JSON.parse(stdout)]).toEqual([
        4,
        { version: 1, host: PINNED, exitStatus: 4, stdout: "out\n", stderr: "err\n" },
    ]);
    expect(await mustVerb("ssh", "--tty", PINNED, "tty")).toMatch(/^\/dev\/pts\//);
});

test("the live page has tasks, output and reasons for whoever has its key", async () => {
    const server = startVerb("status", "--serve", "--port", "0");
    const [, url = "", file = ""] = await server.says(/(http:\S+) [^]*the address is in (\S+)\n/);
    try {
        expect(statSync(file).mode & 0o777).toBe(0o600);
        const keyUrl = readFileSync(file, "utf8").trim();
        const read = async (address: string): Promise<string> => (await siteFetch(address)).text();
        expect(await read(url)).toContain("2 of 2 instances healthy");
        const link = /href="(logs\?[^"]+)"/.exec(await read(`${keyUrl}tasks?name=talker`))?.[1] ?? "";
        expect(await read(`${keyUrl}${link}`)).toContain("grüß");
        expect(await read(`${url}${link}`)).not.toContain("grüß");
        expect(await read(`${keyUrl}why?name=pilot`)).toContain("Production pilot: passed");
    } finally {
        process.kill(server.pid, "SIGINT");
        await server.ended;
    }
});

test("a host that is down: each verb says so, and its alert is a problem", async () => {
    const [task] = await listRunning("talker");
    await lab("power-cut", PINNED);
    const [tasks, logs, journal, ssh] = await Promise.all([
        tryVerb("tasks", PINNED),
        tryVerb("logs", task?.id ?? ""),
        tryVerb("logs", PINNED),
        tryVerb("ssh", PINNED, "true"),
    ]);
    for (const { text } of [tasks, logs]) expect(text).toContain(`the agent on ${PINNED} does not answer`);
    for (const { text } of [journal, ssh]) expect(text).toMatch(new RegExp(`error: ${PINNED}: .*\n +fix: `));
    expect([tasks, logs, journal, ssh].map(({ code }) => code)).toEqual([1, 3, 3, 255]);
    await untilProblems(
        (problems) =>
            problems.includes("alert AgentsMissing: only 2 of 3") && /this affects .*app \/e2e\/talker/.test(problems),
    );
    expect(await tryVerb("why", "AgentsMissing")).toMatchObject({
        code: 1,
        text: expect.stringContaining("docs/runbooks/agents.md") as string,
    });
    // The master no longer lists the agent, but the task still has its host.
    await eventually("the master gives the agent up", async () => {
        const list = JSON.parse((await tryVerb("tasks", task?.id ?? "", "--json")).stdout) as TaskList;
        return list.tasks.some(({ state, host }) => state !== "running" && host === PINNED) || undefined;
    });
});

test("when the host is back, the problems end", async () => {
    await powerOn(PINNED);
    await healthy(AGENTS, { timeoutSec: 180 });
    await untilProblems((problems) => problems === "");
});

test("without a leading master, and after a new one has forgotten the task, a job's output is still there", async () => {
    await mustVerb("run", "e2e.report", "--wait");
    await Promise.all(QUORUM.map((host) => on(host, "systemctl stop mesos-master")));
    const without = await tryVerb("logs", "e2e.report");
    await Promise.all(QUORUM.map((host) => on(host, "systemctl start mesos-master")));
    expect(without).toMatchObject({ code: 0, stdout: expect.stringContaining("done") as string });
    expect(without.text).toContain("the agents were asked instead");
    await healthy(AGENTS, { timeoutSec: 180 });
    expect(await mustVerb("logs", "e2e.report")).toContain("done");
    await untilProblems((problems) => problems === "");
});

test("none of this has left drift", async () => {
    expect(await preview("--refresh", "--expect-no-changes")).toMatch(/\d+ unchanged/);
});

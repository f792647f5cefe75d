/** Whole commands. Only the engine, which reads the stack's secrets, is left out. */
import type { JsonObject } from "../../../../common/json";
import type { TaskList } from "../../../../operations/observe/tasks/taskList";
import type { SitePlan } from "../../../../site";
import { AnsweringServer } from "../../../fakes/answers";
import { app } from "../../operations/diagnose/answers";
import { pulumiMesos } from "../runCommandLine";
import { DELETED_WEB, OnCallProject, mesosTask, NIGHTLY, OLD_WEB, WEB, withoutSecrets } from "./project";

const mockSecrets = withoutSecrets;
jest.mock("../../../../stack/stackSecrets", () => ({
    readStackSecrets: (plan: SitePlan) => mockSecrets(plan),
}));
// The signals of this process belong to jest.
jest.mock("../../../../stack/lock/hosts", () => ({ findLockHosts: () => Promise.resolve([]) }));
jest.mock("../../../../cli/interruption", () => ({ watchInterruption: () => new AbortController().signal }));

const site = new OnCallProject();
beforeAll(() => site.start());
beforeEach(() => site.reset());
afterAll(() => site.stop());

const run = (verb: string, ...args: string[]) => pulumiMesos(verb, "-s", "test", "-C", site.folder, ...args);

describe("tasks", () => {
    test("an app's tasks with health, age and use, and those that have ended", async () => {
        const { status, stdout } = await run("tasks", "web");
        expect(stdout.split("\n").map((line) => line.split(/ {2,}/))).toEqual([
            ["TASK", "OF", "HOST", "STATE", "SINCE", "CPUS", "MEMORY (MiB)"],
            ["6f42aa48.2", "/shop/web", "w1", "running, unhealthy", "10 min", "0.25/0.5", "40/160"],
            ["6f42aa48.1", "/shop/web", "w1", "failed: Command exited with status 3", "15 min", "-/0.5", "-/128"],
            [""],
        ]);
        expect(status).toBe(0);
    });

    test.each<[string[], string[]]>([
        [[], [WEB]],
        [["--all"], [WEB, OLD_WEB, DELETED_WEB]],
        [["web"], [WEB, OLD_WEB]],
        [["/web"], [DELETED_WEB]],
        [["w1"], [WEB]],
        [["marathon"], [WEB]],
        [["6f42aa48.1"], [OLD_WEB]],
        [["nightly"], [NIGHTLY]],
    ])("tasks %p", async (args, ids) => {
        const { tasks } = JSON.parse((await run("tasks", "--json", ...args)).stdout) as TaskList;
        expect(tasks.map(({ id }) => id)).toEqual(ids);
    });

    test("a silent agent is named, and its tasks are doubted", async () => {
        site.agent.isDown = true;
        const { status, stdout, stderr } = await run("tasks");
        expect(stdout).toContain("running? (no answer)");
        expect(stderr).toBe("warning: the agent on w1 does not answer (ECONNRESET)\n");
        expect(status).toBe(1);
    });

    test("without a leading master, the agents are asked", async () => {
        site.master.answers = {};
        const { status, stdout, stderr } = await run("tasks");
        expect(stdout).toContain("6f42aa48.2");
        expect(stderr).toMatch(/^warning: no Mesos master leads .*; the agents were asked instead\n$/);
        expect(status).toBe(1);
        site.agent.isDown = true;
        expect(await run("tasks")).toMatchObject({ status: 3, stdout: "" });
    });
});

describe("logs", () => {
    test("of a job's last run, although a new leading master knows only an earlier one", async () => {
        const job = { id: "db.nightly", history: { failedFinishedRuns: [{ tasks: [NIGHTLY] }] } };
        const metronome = new AnsweringServer({ "/v1/jobs": [job], "/v1/jobs/db.nightly": job });
        const own = new OnCallProject();
        await own.start({ metronome: { existing: { urls: [await metronome.start()] } } });
        own.reset(mesosTask(NIGHTLY.replace("1125", "1124"), "id-metronome", "TASK_FINISHED", 90_000));
        const result = await pulumiMesos("logs", "-s", "test", "-C", own.folder, "nightly");
        await Promise.all([own.stop(), metronome.stop()]);
        expect(result).toMatchObject({ status: 0, stdout: "job 1\njob 2\n" });
    });

    test.each<[string[], string]>([
        [["web"], "new 1\nnew 2\n"],
        [["web", "-n", "1"], "new 2\n"],
        [["web", "--stderr"], "new complains\n"],
        [["6f42aa48.1"], "old 1\nold 2\n"],
        [["nightly"], "job 1\njob 2\n"],
        [["nightly", "-f"], "job 1\njob 2\n"],
        [["a284ab11", "-n", "1", "--json"], `{"task":"${NIGHTLY}","host":"w1","stream":"stdout","line":"job 2"}\n`],
    ])("logs %p", async (args, stdout) => {
        expect(await run("logs", ...args)).toMatchObject({ status: 0, stdout });
    });

    test("it says how a task has ended, and that lines were left out", async () => {
        expect((await run("logs", "nightly", "-n", "1")).stderr).toBe(
            "earlier lines are left out; --lines all shows them\n" +
                "task a284ab11 on w1 has ended: failed (Command exited with status 1)\n",
        );
    });

    test("a host that is down, and a sandbox that is gone", async () => {
        site.agent.files.clear();
        const gone = await run("logs", "6f42aa48.1");
        expect(gone.stderr).toContain("the agent no longer has its sandbox");
        site.agent.isDown = true;
        const down = await run("logs", "web");
        expect(down.stderr).toMatch(/the agent on w1 does not answer .*\n {2}fix: `pulumi-mesos why w1`/);
        expect([gone.status, down.status]).toEqual([3, 3]);
    });

    test("the fix that why prints shows the failed task, not its successor", async () => {
        const [, command = ""] = /fix: `pulumi-mesos logs (.*?)`/.exec((await run("why", "/shop/web")).stdout) ?? [];
        expect((await run("logs", ...command.split(" "))).stdout).toBe("old complains\n");
    });
});

describe("why", () => {
    test("knows a quota by name", async () => {
        expect(await run("why", "services")).toMatchObject({
            status: 0,
            stdout: "Quota services: used up: 8 of 8 CPUs.\n",
        });
    });

    test("a name that meant an app still does", async () => {
        expect((await run("why", "web")).stdout).toMatch(
            /^\/shop\/web runs [^]*There is also quota web: ask `why quota\/web`\.\n$/,
        );
        expect((await run("why", "quota/web")).stdout).toBe("Quota web: 1 of 4 CPUs.\n");
    });
});

test("ssh --json without a command says how the host is reached", async () => {
    const { stdout } = await run("ssh", "w1", "--json");
    expect(JSON.parse(stdout)).toMatchObject({ version: 1, host: "w1", address: "w1.invalid", port: 22, user: "root" });
});

test.each<[string, string]>([
    ["tasks wbe", 'there is no app, pod, job, host, framework or task "wbe"'],
    ["tasks --kind job", "--kind job needs a name"],
    ["logs 6f42aa48", `"6f42aa48" matches the tasks ${OLD_WEB}, ${WEB}: give the whole id`],
    ["logs web -n many", '--lines is "many": a whole number or "all" is allowed'],
    ["logs w1 master", 'w1 has no service "master"; it has agent'],
    ["logs web agent", 'there is no host "web"; there are host w1'],
    ["restart sho", '"sho" is only a part of a name; did you mean app /shop/web?'],
    ["restart web --timeout 0", '--timeout is "0": 1 to 999999 seconds are allowed'],
    ["run nightly", 'the site has no Metronome, so there is no job "nightly"'],
    ["ssh nowhere true", 'there is no host "nowhere"'],
    ["ssh w1 --tty --json top", "--tty excludes --json"],
])("%s is wrong usage", async (line, message) => {
    const [verb = "", ...args] = line.split(" ");
    expect(await run(verb, ...args)).toMatchObject({ status: 2, stderr: expect.stringContaining(message) as string });
});

test.each<[string[], number, string]>([
    [["nightly", "--", "ls"], 255, "the job db.nightly does not run"],
    [["6f42aa48.1", "ls", "-l"], 255, `the task ${OLD_WEB} does not run`],
    [["nothing", "--", "ls"], 2, '"nothing"'],
    [["web", "--container", "a", "--", "ls"], 2, "the app /shop/web is not a pod"],
    [["web", "-t", "--json", "--", "ls"], 2, "--tty excludes --json"],
    [["web", "--", ""], 2, "the command is empty"],
])("exec %p is refused", async (args, status, text) => {
    expect(await run("exec", ...args)).toMatchObject({ status, stderr: expect.stringContaining(text) as string });
});

describe("why reads the sandbox", () => {
    const serve = (more: JsonObject): void => {
        site.marathon.answers = {
            ...site.marathon.answers,
            "/v2/apps/shop/web": { app: app({ instances: 1, ...more }) },
        };
    };
    const tasks = [{ id: WEB, host: "w1", state: "TASK_RUNNING" }];

    test("for a check that cannot run, and does without an agent that is down", async () => {
        serve({ tasks, healthChecks: [{ protocol: "MESOS_HTTP" }] });
        const cause = "Failed to os::execvpe on path 'curl': No such file or directory";
        const warning = `W1229 10:00:00.000001    12 health_checker.cpp:273] HTTP health check for task '${WEB}' failed: ${cause}\n`;
        site.agent.files.set(`${WEB}/stderr.1`, warning + "noise\n".repeat(20_000));
        expect((await run("why", "web")).stdout).toMatch(
            new RegExp(`HTTP health check failed: curl is not installed[^]*fix: add curl`),
        );
        site.agent.isDown = true;
        expect((await run("why", "web")).stdout).toContain("1 instance on w1 is out of reach");
    });

    test("for output that has filled the disk", async () => {
        const message = "Disk usage (3080KB) exceeds quota (2MB)";
        serve({ tasks, lastTaskFailure: { state: "TASK_FAILED", message, taskId: OLD_WEB, version: "9999" } });
        expect((await run("why", "web")).stdout).toContain("it used more disk than it asked for");
        site.agent.files.set(`${OLD_WEB}/stdout`, "x".repeat(3_000_000));
        expect((await run("why", "web")).stdout).toMatch(/its own output \(3 MiB [^]*`taskOutput`/);
    });
});

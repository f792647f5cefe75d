/** Real containers under the site's access rules: what readers see of them, `exec`, and what their sandboxes explain. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { formatHostCommand } from "../../cli/exec/command";
import { AgentClient } from "../../clients/mesos/agent";
import { requestMesos } from "../../clients/mesos/request";
import { type MesosTask, readFrameworkTasks } from "../../clients/mesos/tasks";
import { asObject, objectsIn } from "../../common/json";
import { findCause } from "../../operations/diagnose/reasons/taskEnd";
import { countRestarts } from "../../operations/observe/status/restarts";
import { explainChecks } from "../../provider/resources/marathonChecks";
import { fillSecrets, type HostSpec } from "../../site";
import { agentPaths, masterPaths } from "../../site/plan/paths";
import { agentHttpCredentials } from "../../site/plan/principals";
import type { SiteConfig } from "../../site/schema";
import { parseSite } from "../../site/validate";
import { run } from "../e2e/support/processes";
import { eventually } from "../e2e/support/steps";
import { changed, planOf } from "../unit/site/sites";
import { Cluster, type Server } from "./cluster";
import { CGROUP, listMountedControllers, removeCgroup } from "./sandbox";
import { TaskRunner, writeImage } from "./taskRunner";

const hasContainers =
    spawnSync("unshare", ["--mount", "true"]).status === 0 &&
    ["freezer", "cpu", "cpuacct"].every((name) => listMountedControllers().includes(name));
const login = (principal: string) => ({ principal, secret: "generated" });
const INSTANCE = "instance-6f42aa48-e87a-11f1-8a14-92eacf6ffdfd";
/** Asks seldom, because each answer is a request to Mesos. */
const until = (isSo: () => Promise<boolean>) => eventually(isSo.toString(), async () => (await isSo()) || undefined);
const container = { type: "MESOS", mesos: { image: { type: "DOCKER", docker: { name: "tiny" } } } };

(hasContainers ? describe : describe.skip)("tasks in containers", () => {
    let cluster: Cluster;
    let master: Server;
    let agent: Server;
    let runner: TaskRunner;
    let client: AgentClient;
    let runtimeDir: string;
    let plain: MesosTask;

    const readOutput = async (task: MesosTask): Promise<string> =>
        (await client.readOutput(task, "stdout", 0))?.data.toString() ?? "";

    async function start(
        id: string,
        options?: Parameters<TaskRunner["launch"]>[2],
        rest = "echo ready; exec sleep 900",
    ): Promise<MesosTask> {
        await runner.launch(id, `echo ${id} >name; ${rest}`, options);
        const task = await runner.awaitState(id, "TASK_RUNNING");
        await until(async () => /^ready$/m.test(await readOutput(task)));
        return task;
    }

    const lineFor = (task: MesosTask, ...command: string[]): string =>
        formatHostCommand(task, { runtimeDir, flags: {} }, command, false);
    const exec = (task: MesosTask, script: string, input = "") =>
        run("sh", ["-c", lineFor(task, "sh", "-c", script)], { input });

    beforeAll(async () => {
        cluster = new Cluster();
        // The tasks run on this machine, which has no users for frameworks.
        const users = ["nobody"];
        const frameworks = {
            compose: { viewTasks: true, users },
            blind: { users },
            other: { viewTasks: true, users: ["root"] },
        };
        const declared = changed({ frameworks, readers: { proxy: {}, board: { agents: false } } });
        const plan = planOf(declared);
        const secrets = Object.fromEntries(plan.secrets.map(({ name }) => [name, "generated"]));
        const read = (spec: HostSpec | undefined, path: string): string =>
            fillSecrets(spec?.files[path]?.content ?? "", secrets);
        const [masterSpec, agentSpec] = [plan.masters.members[0], plan.pools[0]?.agents[0]];
        // A stack file cannot give a host this address.
        const credentials = agentHttpCredentials(parseSite(declared) as SiteConfig, {
            address: "127.0.0.1",
            hostname: "w1",
        });
        const http = { MESOS_AUTHENTICATE_HTTP_READONLY: "true", MESOS_AUTHENTICATE_HTTP_READWRITE: "true" };
        const key = cluster.writeFile("key", "generated");
        const folder = dirname(key);
        chmodSync(folder, 0o755);
        writeImage(folder);
        runtimeDir = join(folder, "run");
        master = await cluster.startMaster({
            ...http,
            MESOS_CREDENTIALS: cluster.writeFile("master.json", read(masterSpec, masterPaths.credentials)),
            // The agent has no credential here.
            MESOS_ACLS: read(masterSpec, masterPaths.acls).replace('{"values":["agent"]}', '{"type":"ANY"}'),
        });
        agent = await cluster.startAgent(master.address, {
            ...http,
            MESOS_HTTP_CREDENTIALS: cluster.writeFile(
                "agent.json",
                fillSecrets(JSON.stringify({ credentials }), secrets),
            ),
            MESOS_ACLS: read(agentSpec, agentPaths.acls),
            MESOS_AUTHENTICATE_HTTP_EXECUTORS: "true",
            MESOS_JWT_SECRET_KEY: key,
            MESOS_LAUNCHER: "linux",
            MESOS_LAUNCHER_DIR: join(folder, "dist/usr/libexec/mesos"),
            MESOS_CGROUPS_ROOT: CGROUP,
            MESOS_ISOLATION: "cgroups/cpu,filesystem/linux,namespaces/pid,docker/runtime,disk/du",
            MESOS_SWITCH_USER: "true",
            MESOS_RUNTIME_DIR: runtimeDir,
            MESOS_IMAGE_PROVIDERS: "docker",
            MESOS_IMAGE_PROVISIONER_BACKEND: "copy",
            MESOS_DOCKER_REGISTRY: folder,
            MESOS_DOCKER_STORE_DIR: join(folder, "store"),
            MESOS_ENFORCE_CONTAINER_DISK_QUOTA: "true",
            MESOS_CONTAINER_DISK_WATCH_INTERVAL: "200ms",
            MESOS_EXECUTOR_ENVIRONMENT_VARIABLES: JSON.stringify({ PATH: "/usr/bin:/bin" }),
        });
        client = new AgentClient({ host: "w1", address: "127.0.0.1", port: agent.port }, login("operator"), {});
        runner = new TaskRunner(master, login("compose"), login("operator"));
        await runner.scheduler.start();
        plain = await start("plain");
    });

    afterAll(async () => {
        try {
            await runner.scheduler.stop();
        } finally {
            await cluster.remove();
            for (const name of readdirSync("/sys/fs/cgroup")) removeCgroup(join("/sys/fs/cgroup", name, CGROUP));
        }
    });

    const ask = ({ port }: Server, principal: string, path: string, method = "GET", body?: object) =>
        requestMesos({ address: "127.0.0.1", port }, { path, method, body, credential: login(principal) }, {});

    test("mesos-compose's requests show a framework its tasks, if it has viewTasks", async () => {
        const query = `?task_id=plain&framework_id=${plain.frameworkId}`;
        for (const principal of ["compose", "blind", "other"]) {
            const answers = [
                await ask(master, principal, `/tasks/${query}`, "POST"),
                await ask(master, principal, `/frameworks/${query}`),
            ];
            for (const { body } of answers) expect(body.includes('"plain"')).toBe(principal === "compose");
        }
        expect((await ask(master, "compose", `/slaves/${plain.agentId}`, "POST")).body).toContain(plain.agentId);
    });

    test("the agent does not know the operator's password", async () => {
        expect((await ask(master, "operator", "/flags")).status).toBe(200);
        expect((await ask(agent, "operator", "/flags")).status).toBe(401);
    });

    test("a reader sees the tasks, agents and containers that Traefik's provider needs", async () => {
        expect((await ask(master, "proxy", "/tasks?order=asc&limit=-1")).body).toContain('"plain"');
        expect((await ask(master, "proxy", "/slaves/")).body).toContain(plain.agentId);
        expect((await ask(agent, "proxy", "/containers")).body).toContain(plain.containerId);
        // The provider's own spelling: see docs/security.md.
        expect((await ask(agent, "proxy", "/containers/")).body).toContain("not an authorizable endpoint");
        expect((await ask(master, "board", "/metrics/snapshot")).status).toBe(200);
        expect((await ask(agent, "board", "/containers")).status).toBe(401);
    });

    test("a reader sees no environment, flag or sandbox, and changes nothing", async () => {
        for (const server of [master, agent]) {
            const state = await ask(server, "proxy", "/api/v1", "POST", { type: "GET_STATE" });
            expect(state.body).toContain(plain.frameworkId);
            expect(state.body + (await ask(server, "proxy", "/state")).body).not.toContain("GREETING");
            expect((await ask(server, "proxy", "/flags")).status).toBe(403);
        }
        await expect(new AgentClient(client.agent, login("proxy"), {}).readOutput(plain, "stdout", 0)).rejects.toThrow(
            "403",
        );
        const teardown = { type: "TEARDOWN", teardown: { framework_id: { value: plain.frameworkId } } };
        expect((await ask(master, "proxy", "/api/v1", "POST", teardown)).status).toBe(403);
    });

    test.each([
        ["command", {}, ""],
        ["image", { container }, "yes inside"],
        ["pod", { pod: "p1" }, ""],
        ["pod-image", { pod: "p2", container }, "yes inside"],
    ])("exec has the user, environment, files, processes and cgroups of the task: %s", async (id, options, ofImage) => {
        const task = await start(id, options, "echo $$ >pid; echo ready; exec sleep 900");
        const script = `id -u; cat name -; echo $GREETING; echo $OF_IMAGE $(cat /etc/mark 2>/dev/null); p=/proc/$(cat pid); cat $p/comm
for file in cgroup limits; do [ "$(cat $p/$file)" = "$(cat /proc/self/$file)" ] || echo other $file; done; exit 7`;
        expect(await exec(task, script, "piped\n")).toMatchObject({
            code: 7,
            text: `65534\n${id}\npiped\ngrüß dich\n${ofImage}\nsleep\n`,
        });
    });

    test.each([{}, { pod: "p3" }])(
        "exec finds the environment of a server that has overwritten its own: %j",
        async (options) => {
            const task = await start(
                `titled${options.pod ?? ""}`,
                options,
                `exec perl -e '$0 = "x" x 9999; $| = 1; print "ready\\n"; sleep 900'`,
            );
            expect((await exec(task, "echo $GREETING $MESOS_EXECUTOR_AUTHENTICATION_TOKEN")).text).toBe("grüß dich\n");
        },
    );

    test("exec ends as a shell would", async () => {
        expect((await run("sh", ["-c", lineFor(plain, "no-such")])).code).toBe(127);
        expect((await run("sh", ["-c", lineFor(plain, "./name")])).code).toBe(126);
        expect((await exec(plain, "kill $$")).code).toBe(143);
        expect((await exec(plain, "yes | head -1")).text).toBe("y\n");
        expect(await exec({ ...plain, containerId: "gone" }, "true")).toMatchObject({
            code: 255,
            text: expect.stringContaining("it has ended") as string,
        });
    });

    test("exec gives a shell job control in a terminal", async () => {
        const input = "test -t 0 && case $- in *m*) exit 5; esac; exit 1\n";
        const { code, text } = await run("script", ["-qec", lineFor(plain, "sh"), "/dev/null"], { input });
        expect(text).not.toContain("tty");
        expect(code).toBe(5);
    });

    test("exec ends the command when its client has gone", async () => {
        const child = spawn("sh", ["-c", lineFor(plain, "sh", "-c", "echo begun; sleep 900")]);
        await once(child.stdout, "data");
        child.stderr.destroy();
        expect(await once(child, "exit")).toEqual([129, null]);
    });

    test("an earlier run of a pod keeps its output, and counts as a restart", async () => {
        await runner.launch(`duo.${INSTANCE}.main.1`, "echo the-cause; exit 3", { pod: "duo" });
        const first = await runner.awaitState(`duo.${INSTANCE}.main.1`, "TASK_FAILED");
        const readFramework = async () =>
            objectsIn(
                asObject(await runner.masters.readPath(`/frameworks?framework_id=${first.frameworkId}`))["frameworks"],
            )[0] ?? {};
        await until(async () =>
            objectsIn((await readFramework())["executors"]).every((one) => one["executor_id"] !== "duo"),
        );
        await start(`duo.${INSTANCE}.main.2`, { pod: "duo" });
        expect(await readOutput(first)).toContain("the-cause\n");
        expect(
            countRestarts(await readFrameworkTasks(runner.masters, first.frameworkId), Date.now()).get("/duo")?.count,
        ).toBe(1);
    });

    test.each([
        ["stdout.1", "its own output"],
        ["data", "more disk than it asked for"],
    ])("a disk that %s has filled", async (file, text) => {
        await runner.launch(file, `head -c 9000000 /dev/zero >${file}; sleep 900`);
        const task = await runner.awaitState(file, "TASK_FAILED");
        const outputMiB = await client.measureOutputMiB(task);
        expect(findCause({ ...task, host: "", time: 0, outputMiB }, 64)?.text).toContain(text);
    });

    test("a command's health check sees the files of the task's image", async () => {
        const health_check = {
            type: "COMMAND",
            command: { value: "test -e /etc/mark" },
            delay_seconds: 0,
            interval_seconds: 1,
            grace_period_seconds: 900,
        };
        const { id } = await start("checked", { container, health_check });
        await until(async () => (await runner.awaitState(id, "TASK_RUNNING")).isHealthy === true);
    });

    test("a late deployment has the failure of a check that is still in its grace period", async () => {
        const check = {
            type: "HTTP",
            http: { port: agent.port, path: "/none" },
            delay_seconds: 0,
            interval_seconds: 1,
            grace_period_seconds: 900,
        };
        await start(`shop_web.${INSTANCE}._app.1`, { health_check: check });
        const masters = {
            masters: [{ name: "m1", address: "127.0.0.1", port: master.port }],
            operator: login("operator"),
        };
        const text = await eventually(
            "the check fails",
            async () => (await explainChecks(masters, "/shop/web", 60)) || undefined,
            { timeoutSec: 30 },
        );
        expect(text).toMatch(/^\n {2}the executor reports: HTTP health check failed: .*404/);
        expect(await explainChecks(masters, "/shop", 60)).toBe("");
    });
});

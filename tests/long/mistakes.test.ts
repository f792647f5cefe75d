/**
 * Mistakes in the stack file. Those that would lose data are refused. After the others, the former file or a corrected one repairs the site.
 * The tests build on each other.
 */
import { realMesos } from "../../lab/site";
import { agentAnswers, agentIds } from "../e2e/support/endpoints";
import { AGENTS, invocation, on, QUORUM, tryOn } from "../e2e/support/hosts";
import { copyDir } from "../e2e/support/places";
import { run } from "../e2e/support/processes";
import { Registry } from "../e2e/support/registry";
import { healthy } from "../e2e/support/site";
import { failingUp, type Pool, refusedPreview, type Site, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually } from "../e2e/support/steps";
import { listRunning, mustVerb } from "../e2e/support/verbs";
import {
    appNow,
    askMarathon,
    askMetronome,
    declareServices,
    marathonPassword,
    removeDefinition,
    runningTasks,
    write,
} from "../e2e/support/work";

startFrom(asProgram());

/** A failed deployment is not rolled back, so the next run has to repair it. */
const declareWork = (change: (site: Site) => unknown = () => undefined, timeoutSec?: number): void =>
    declareServices({ timeoutSec }, (site) => {
        Object.assign(site["marathon"] as object, { onFailure: "keep" });
        (site["frameworks"] as Record<string, object>)["metronome"] = { roles: ["jobs"] };
        delete (site["metronome"] as { principal?: string }).principal;
        change(site);
    });

function removeMetronome(site: Site): void {
    delete site["metronome"];
    delete site["jobs"];
    delete (site["frameworks"] as Record<string, object>)["metronome"];
}

describe("changes that would lose a volume", () => {
    /** The only agent of the pool `relval`. */
    const HOST = AGENTS[2];
    const VOLUME = `/e2e/db: data, 10 MiB, on ${HOST}`;
    const DATA = "/var/lib/mesos/agent/volumes/roles/services/e2e_db#data#*/rows";

    function writeApp(changes: object = {}, size = 10): void {
        write("apps", "db", {
            id: "/e2e/db",
            cmd: "touch data/rows && exec sleep 3600",
            cpus: 0.1,
            mem: 64,
            constraints: [["hostname", "CLUSTER", HOST]],
            container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size } }] },
            ...changes,
        });
    }

    const poolOf = (site: Site): Pool => site.pools["relval"] as Pool;
    const lowerMemory = (): void => declareWork((site) => (poolOf(site).resources["memMiB"] = 500));
    const hasData = async (): Promise<boolean> => (await tryOn(HOST, `ls ${DATA}`)).code === 0;

    async function expectRefusal(text: string, cause: string): Promise<void> {
        expect(text).toContain(cause);
        expect(text).toContain(VOLUME);
        expect(text).toMatch(/confirm: lab|PULUMI_MESOS_CONFIRM=lab/);
        expect(text).not.toContain("unprotect");
        expect((await on(HOST, `cat ${DATA}`)).trim()).toBe("precious");
    }

    beforeEach(() => {
        // They keep the folders from being empty.
        write("apps", "idle", { id: "/e2e/idle", cmd: "true", cpus: 0.1, mem: 32, instances: 0 });
        write("jobs", "idle", { id: "e2e-idle", run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 } });
        writeApp();
        declareWork();
    });

    test("an app writes to its volume", async () => {
        await up();
        await marathonPassword();
        await eventually("the app has created its file", async () => (await hasData()) || undefined);
        // Not by the app, which would write it again on a new volume.
        await on(HOST, `echo precious | tee ${DATA}`);
        expect(await runningTasks()).toHaveLength(1);
    });

    test.each<[string, () => void]>([
        ["mem decreases", lowerMemory],
        ["the work directory changes", () => declareWork((site) => (poolOf(site)["workDir"] = "/var/lib/mesos/other"))],
        [
            `the agent on ${HOST} is removed`,
            () => {
                writeApp({ constraints: [] });
                declareWork((site) => delete site.pools["relval"]);
            },
        ],
        ["the app /e2e/db is removed or renamed", () => writeApp({ id: "/e2e/database" })],
        ["Marathon must delete and recreate the app", () => writeApp({}, 20)],
        [
            "Marathon is removed",
            () => declareWork((site) => Object.assign(site, { marathon: undefined, apps: undefined })),
        ],
    ])("an up without a preview touches nothing when %s", async (cause, change) => {
        const before = [await agentIds(), await runningTasks()];
        change();
        await expectRefusal(await failingUp(), cause);
        expect([await agentIds(), await runningTasks()]).toEqual(before);
    });

    test("destroy is refused", async () => {
        const args = ["cli/pulumi-mesos.mjs", "destroy", "--stack", "lab", "--yes", "--skip-preview"];
        const { code, text } = await run(process.execPath, args, { cwd: copyDir() });
        await expectRefusal(text, "the stack is destroyed");
        expect(code).toBe(1);
        await healthy();
    });

    test("the volume of a suspended app counts", async () => {
        writeApp({ instances: 0 });
        await up();
        await eventually("its task has ended", async () => (await runningTasks()).length === 0 || undefined);
        lowerMemory();
        await expectRefusal(await refusedPreview(), "mem decreases");
    });

    test("one run with `confirm` deletes the app and its data", async () => {
        removeDefinition("apps", "db");
        declareWork((site) => (site["confirm"] = "lab:volumes:/e2e/db"));
        expect(await up()).toContain(VOLUME);
        await eventually("the volume is deleted", async () => !(await hasData()) || undefined, {
            timeoutSec: 150,
            everyMs: 1000,
        });
    });
});

describe("changes that fail half-way", () => {
    const app = (cmd: string): object => ({ id: "/e2e/one", cmd, cpus: 0.1, mem: 32 });

    test("an agent that does not start with a new flag starts again with the former file", async () => {
        declareWork((site) => {
            const build = site.pools["build"];
            // Mesos aborts: no module has it.
            if (build !== undefined)
                Object.assign(build, { flags: { hooks: "org_example_missing" }, healthTimeoutSec: 20 });
        });
        await failingUp();
        declareWork();
        await up();
        await healthy();
        expect(await agentAnswers("bm4")).toBe(true);
    });

    test("the former definition of an app is sent again after a failed update", async () => {
        write("apps", "one", app("exec sleep 1000"));
        declareWork(undefined, 30);
        await up();
        write("apps", "one", app("false"));
        await failingUp();
        write("apps", "one", app("exec sleep 1000"));
        await up();
        expect(await appNow("e2e/one")).toMatchObject({ cmd: "exec sleep 1000", tasksRunning: 1, deployments: [] });
    });

    test("a corrected app replaces its own stuck deployment", async () => {
        write("apps", "one", app("false"));
        await failingUp();
        write("apps", "one", app("exec sleep 2000"));
        await up();
        expect(await appNow("e2e/one")).toMatchObject({ cmd: "exec sleep 2000", tasksRunning: 1, deployments: [] });
    });

    test("Metronome is removed together with its jobs and its principal", async () => {
        expect((await askMetronome("/v1/jobs/e2e-idle")).status).toBe(200);
        removeDefinition("jobs", "idle");
        declareWork(removeMetronome, 30);
        expect(await up()).toContain("the principal metronome stays until its framework is gone");
        // Only now may the masters forget the principal.
        await up();
        expect(await on(QUORUM[0], "cat /etc/mesos/acls.json")).not.toContain("metronome");
        await up("--refresh", "--expect-no-changes");
        await eventually("Marathon still answers", async () =>
            (await askMarathon("/v2/apps/e2e/one")).status === 200 ? true : undefined,
        );
    });
});

describe("agents that cannot do their job", () => {
    const [FIRST, SECOND, REGISTRY_HOST] = AGENTS;
    const registry = new Registry(REGISTRY_HOST, "site:word", [FIRST]);

    afterAll(() => registry.remove());

    const declarePool = (fields: object): void =>
        declareWork((site) => {
            removeMetronome(site);
            Object.assign(site.pools["build"] ?? {}, fields);
        });

    const app = { cpus: 0.3, mem: 64, constraints: [["hostname", "IS", FIRST]] };

    test("an app's output is rotated, and stays below its disk", async () => {
        const cmd = "sleep 4; for i in $(seq 20); do seq 400000; sleep 1; done; echo finished; exec sleep 9000";
        write("apps", "chatty", { ...app, id: "/chatty", cmd, disk: 20 });
        declarePool({});
        await up();
        const [task] = await listRunning("chatty");
        await eventually(
            "the app has written 50 MB",
            async () => (await mustVerb("logs", "chatty")).includes("finished") || undefined,
            { timeoutSec: 120, everyMs: 5000 },
        );
        const sizes = await on(
            FIRST,
            `cd /var/lib/mesos/agent/slaves/*/frameworks/*/executors/${task?.id ?? ""}/runs/latest; stat -c '%n %s %U' stdout.*`,
        );
        expect(sizes).toBe([1, 2, 3].map((number) => `stdout.${number} 2097152 task-marathon\n`).join(""));
        expect(await listRunning("chatty")).toMatchObject([{ id: task?.id }]);
    });

    test("an agent whose executors fail stops the rollout, also in the next run, and no app is deployed to its pool", async () => {
        const untouched = await invocation(SECOND, "mesos-agent");
        write("apps", "late", { ...app, id: "/late", cmd: "exec sleep 9000" });
        // The first ends the lab's executor, the second a real one.
        declarePool({
            flags: {
                executor_environment_variables: JSON.stringify({
                    PYTHONHOME: "/nowhere",
                    LIBPROCESS_SSL_ENABLED: "true",
                }),
            },
        });
        for (const text of [await failingUp(), await failingUp()]) {
            expect(text).toMatch(
                /has registered, but a test task with the containerizer mesos ended with TASK_FAILED.*the end of its stderr/s,
            );
            expect(text).toContain(`${SECOND}: not changed`);
            expect(text).not.toMatch(/MarathonApp \S*late creat/);
        }
        expect(await invocation(SECOND, "mesos-agent")).toBe(untouched);
        removeDefinition("apps", "late");
    });

    test("an agent that exits beside its tasks shows its own reason", async () => {
        declarePool({ flags: { modules_dir: "/nowhere" } });
        const text = await failingUp();
        expect(text).toMatch(/last log lines:.*\/nowhere/s);
        expect(text).not.toMatch(/remains running|left-over/);
        declarePool({});
        expect(await up()).toContain(`${FIRST}: ran a test task with the containerizer mesos`);
    });

    // The lab's own Mesos has no Docker executor.
    (realMesos() === undefined ? test.skip : test)(
        "Docker loses only images that are unused and can be pulled again",
        async () => {
            const docker = { containerizers: ["mesos", "docker"], packages: ["docker.io"] };
            await registry.start();
            declarePool(docker);
            expect(await up()).toContain(`${FIRST}: ran a test task with the containerizer docker`);
            const [used, unused] = [await registry.pushImage("used", "a"), await registry.pushImage("unused", "b")];
            await on(
                FIRST,
                `docker login -u site --password-stdin ${registry.name} && docker pull ${unused} && docker pull ${used}`,
                "word",
            );
            const cmd = "busybox yes $(printf %0999d 0) | busybox head -n 12000; exec busybox sleep 9000";
            write("apps", "boxed", {
                ...app,
                id: "/boxed",
                cmd,
                container: { type: "DOCKER", docker: { image: used } },
            });
            await up();
            const tasks = (await listRunning("boxed")).map(({ id }) => ({ id }));
            expect(await mustVerb("exec", "boxed", "--", "sh", "-c", "echo $GREETING")).toBe("a\n");
            const readLogSize = async (): Promise<number> =>
                Number(
                    await on(
                        FIRST,
                        "stat -c %s $(docker inspect -f '{{.LogPath}}' $(docker ps -q -f ancestor=" + used + "))",
                    ),
                );
            await eventually(
                "Docker has its copy of the output",
                async () => (await readLogSize()) > 12e6 || undefined,
            );

            declarePool({ ...docker, imageDiskHeadroom: 1 });
            await up();
            const images = await on(FIRST, "docker images --format '{{.Repository}}:{{.Tag}}'");
            expect(images.trim().split("\n").sort()).toEqual([used, "pulumi-mesos-test:2"].sort());
            expect(await readLogSize()).toBeLessThan(1e6);
            expect(await listRunning("boxed")).toMatchObject(tasks);
            removeDefinition("apps", "boxed");
            await up();
        },
    );
});

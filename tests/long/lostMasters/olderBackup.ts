/** Restores from a backup that is older than the site. */
import { mesosDistribution } from "../../../lab/site";
import { agentAnswers, ask, leadingMaster, operatorAuth } from "../../e2e/support/endpoints";
import { addressOf, AGENTS, lab, on, powerOn, QUORUM } from "../../e2e/support/hosts";
import { load } from "../../e2e/support/load";
import {
    database,
    expectRemovedToStayRemoved,
    job,
    keyFile,
    listRuns,
    listSleepers,
    readVolumes,
    removeStateBackups,
    setUpBackups,
    stopRuns,
    writeAfterBackup,
    writeBeforeBackup,
} from "../../e2e/support/rebuild";
import { forgetStack, lose, refused, startRescue, succeeds } from "../../e2e/support/rescue";
import { up } from "../../e2e/support/stack";
import { eventually, pause, tell } from "../../e2e/support/steps";
import { HTTP_PORT, web } from "../../e2e/support/versions";
import {
    askMarathon,
    askMetronome,
    changeMarathon,
    declareServices,
    FIRST,
    marathonPassword,
    removeDefinition,
    runningTasks,
    write,
} from "../../e2e/support/work";

const [DB_HOST, LATE_HOST, SURVIVOR] = AGENTS;
/** The real Marathon asks for the state of its tasks, and scales its apps, 15 s after it has started. */
const SETTLE_MS = 25_000;

let backup: object;

/** One server of Marathon and the load balancer outlive the masters. */
function declareSite(weights: object, frameworks: object = {}): void {
    declareServices({}, (site) => {
        Object.assign(site["marathon"] as object, { members: [FIRST, SURVIVOR] });
        Object.assign(site["frameworks"] as object, frameworks);
        Object.assign(site, { backup, weights, loadBalancer: { hosts: [SURVIVOR], httpPort: HTTP_PORT } });
    });
}

const execCheck = { exec: { command: { shell: "true" } }, intervalSeconds: 5, timeoutSeconds: 4, delaySeconds: 1 };

const pod = {
    id: "/e2e/pod",
    containers: [
        {
            name: "main",
            resources: { cpus: 0.05, mem: 32 },
            exec: { command: { shell: "exec sleep 86400" } },
            // clusterd refuses a pod's exec checks, as `check` warns.
            healthCheck: mesosDistribution().flavour === "clusterd" ? undefined : execCheck,
        },
    ],
};

const volumesHave = (...expected: string[]): Promise<unknown> => {
    let found: string[] = [];
    const check = async () => ((found = await readVolumes()).join() === expected.join() ? true : undefined);
    return eventually(`the volumes have ${expected.join(", ")}`, check, { timeoutSec: 120 }, () => found.join(", "));
};

async function startRun(name: string): Promise<void> {
    await askMetronome(`/v1/jobs/e2e-${name}/runs`, "POST");
    await eventually(`${name} runs`, async () => (await listRuns(name)).find(({ status }) => status === "ACTIVE"));
}

const restoreArguments = (): string[] => ["restore", "-i", keyFile()];

export function testOlderBackup(): void {
    test("a backup is made, and then the site changes", async () => {
        backup = await setUpBackups();
        writeBeforeBackup();
        write("apps", "web", web("v1", { instances: 2 }));
        write("apps", "crashed", database("crashed", "v1", SURVIVOR));
        write("jobs", "early", job("early", "exec sleep 86398"));
        declareSite({ tests: 2 });
        await up();
        await marathonPassword();
        await startRun("early");
        await succeeds("backup");

        await stopRuns("early");
        writeAfterBackup();
        write("apps", "web", web("v2", { instances: 2 }));
        write("apps", "crashed", database("crashed", "v2", SURVIVOR));
        write("apps", "pod", pod);
        declareSite({ services: 3 });
        await up();
        await startRun("late");
        await changeMarathon("/v2/apps/e2e/manual", "PUT", database("manual", "v1", DB_HOST));
        await volumesHave("crashed: v1 v2", "db: v1 precious v2", "late: v1", "manual: v1");
    });

    test("all masters lost: an interrupted restore keeps every task, run and volume, and fails no request", async () => {
        const isUndisturbed = (id: string) => !/^e2e_(crashed|manual)\./.test(id);
        const [tasks, runs] = [(await runningTasks()).filter(isUndisturbed), await listRuns("late")];
        const podInstances = async () =>
            (
                (await askMarathon("/v2/pods/e2e/pod::status")).body as { instances: { id: string; status: string }[] }
            ).instances.map(({ id, status }) => [id, status]);
        const servicePorts = async () =>
            ((await askMarathon("/v2/apps/e2e/late")).body as { app: { portDefinitions: unknown } }).app
                .portDefinitions;
        const [pods, ports] = [await podInstances(), await servicePorts()];
        await lose(...QUORUM);
        await on(
            SURVIVOR,
            "for p in $(pgrep -u task-marathon -x sleep); do if grep -qa e2e/crashed /proc/$p/environ; then kill $p; fi; done",
        );

        expect(await refused(...restoreArguments())).toContain(
            `app /e2e/manual: neither in the backup nor in the repository; LOST: 1 running instance, volume "data" on ${DB_HOST}`,
        );
        expect(await on(FIRST, "ls -d /var/lib/zookeeper /var/lib/pulumi-mesos-holds 2>/dev/null; true")).toBe("");
        write("apps", "manual", database("manual", "v2", DB_HOST));
        write("apps", "crashed", database("crashed", "v1", SURVIVOR));
        expect(await refused(...restoreArguments())).toMatch(/app \/e2e\/crashed: .* would start on newer data/);
        write("apps", "crashed", database("crashed", "v2", SURVIVOR));
        const check = await succeeds(...restoreArguments(), "--check");
        tell(check);
        for (const line of [
            `app /e2e/late: new since the backup; kept: 1 running instance, volume "data" on ${LATE_HOST}`,
            `app /e2e/crashed: changed since the backup; kept: volume "data" on ${SURVIVOR}`,
            "app /e2e/gone: removed since the backup; it stays removed",
            "pod /e2e/pod: new since the backup; kept: 1 running instance",
            `job e2e-late: run ${runs[0]?.id ?? ""} started since the backup; it continues`,
            "weight of tests: removed since the backup; it stays removed",
        ])
            expect(check).toContain(line);

        const requests = load([{ address: addressOf(SURVIVOR), port: HTTP_PORT, host: "web.example.org" }], 5);
        try {
            const interrupted = startRescue(...restoreArguments());
            await interrupted.says(/state of Marathon updated/, 900);
            process.kill(interrupted.pid, "SIGKILL");
            await interrupted.ended;
            tell(await succeeds(...restoreArguments()));
            await pause(SETTLE_MS);
        } finally {
            tell(`load: ${JSON.stringify(await requests.stop())}`);
        }
        await volumesHave("crashed: v1 v2 v2", "db: v1 precious v2", "late: v1", "manual: v1 v2");
        expect((await runningTasks()).filter(isUndisturbed)).toEqual(tasks);
        expect([await podInstances(), await servicePorts()]).toEqual([pods, ports]);
        expect([await listRuns("late"), await listRuns("early")]).toEqual([runs, []]);
        await expectRemovedToStayRemoved();
        const { body } = await ask((await leadingMaster()) ?? FIRST, 5050, "/weights", { auth: await operatorAuth() });
        const weights = (JSON.parse(body) as { weight: number }[]).filter(({ weight }) => weight !== 1);
        expect(weights).toEqual([{ role: "services", weight: 3 }]);
        expect((await requests.stop()).failed).toEqual({});
        await up("--refresh", "--expect-no-changes");
    });

    test("Metronome still controls the run that it has taken over", async () => {
        const before = await listSleepers();
        await stopRuns("late");
        await eventually("its task ends", async () =>
            (await listSleepers()).length === before.length - 1 ? true : undefined,
        );
    });

    test("Pulumi's state lost too, and an agent down: the restore asks for it, and starts no old version", async () => {
        removeDefinition("apps", "pod");
        await up();
        declareSite({ services: 3 }, { newcomer: { roles: ["tests"] } });
        await lose(...QUORUM);
        await forgetStack();
        removeStateBackups();
        await lab("power-cut", LATE_HOST);
        expect(await refused(...restoreArguments())).toContain(
            `app /e2e/late: may have volumes that are newer than the backup on ${LATE_HOST}`,
        );
        await powerOn(LATE_HOST);
        await eventually("its agent answers", async () => (await agentAnswers(LATE_HOST)) || undefined);

        tell(await succeeds(...restoreArguments()));
        await pause(SETTLE_MS);
        await volumesHave("crashed: v1 v2 v2 v2", "db: v1 precious v2 v2", "late: v1 v1", "manual: v1 v2 v2");
        await expectRemovedToStayRemoved();
        await up("--refresh", "--expect-no-changes");
    });

    test("an agent whose volumes are all in the backup may be down during the restore", async () => {
        await succeeds("backup");
        await lose(...QUORUM);
        await lab("power-cut", LATE_HOST);
        const text = await refused(...restoreArguments());
        tell(text);
        expect(text).toContain(`app /e2e/late: volume "data" on ${LATE_HOST} is kept, and waits for its agent`);
        expect(text).toContain(`PROBLEM: agents have not registered again: ${LATE_HOST}`);
        expect(text).toContain("PROBLEM: /e2e/late: 0 of 1 instances are healthy; 1 is on a missing agent");
        await powerOn(LATE_HOST);
        await volumesHave("crashed: v1 v2 v2 v2", "db: v1 precious v2 v2", "late: v1 v1 v1", "manual: v1 v2 v2");
        await succeeds(...restoreArguments());
    });
}

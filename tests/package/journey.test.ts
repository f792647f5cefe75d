/**
 * The site that `init` writes does its work, on the defaults until the last steps. With a real Mesos or clusterd in the lab, the journey
 * also runs workers and apps in Docker and opens Mesos' web interface. The jobs record their own starts, and last longer than any grace
 * period for killing a task.
 */
import { readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { mesosDistribution, realMesos } from "../../lab/site";
import { schedulerSource } from "../../lab/schedulers";
import { Clients } from "../e2e/support/clients";
import { ask } from "../e2e/support/endpoints";
import { addressOf, on, tryOn } from "../e2e/support/hosts";
import { LAB } from "../e2e/support/places";
import { defineApp } from "../e2e/support/redundantSite";
import { eventually, pause, tell } from "../e2e/support/steps";
import { Browser } from "../support/browser";
import { HeldJobs, holdJob, RECORDS, type Start } from "./support/heldJobs";
import { canMakeHosts, makeFolder, root, run } from "./support/installed";
import { type MesosTask, NewSite, SERVER, WORKERS } from "./support/newSite";
import { expectSafeDefaults } from "./support/safeDefaults";

/** Longer than the 10 s after which Mesos killed a worker, and than the default of `filling.graceSec`. */
const HOLD_MS = 25_000;
const LIFE_SEC = 20;
/** Two on each agent. */
const FULL = 4;
const IMAGE = "journey/worker:1";
const APP_IMAGE = "journey/python:1";
const PATIENCE = { timeoutSec: 240, everyMs: 2000 };
const QUEUE = "workloads.workQueue";

const hasDocker = realMesos() !== undefined;
const testWithDocker = hasDocker ? test : test.skip;
const [FIRST, SECOND] = WORKERS;
const site = new NewSite();
const jobs = new HeldJobs(WORKERS);

let productions = 0;
const production = (name: string): object => ({
    host: "mesos1",
    port: 9130 + 2 * ++productions,
    statusPort: 9200 + productions,
    jobs: 200,
    eventsPerJob: 1,
    seed: 1000 * productions,
    resources: { memMiB: 100, diskMiB: 100 },
    command: `${holdJob(`${name}-{job}`)}; echo {seed} >{output}`,
});

const listWorkers = async (state: string): Promise<MesosTask[]> =>
    (await site.listTasks()).filter((task) => task.name.startsWith("worker ") && task.state === state);

const waitForNotices = (count: number): Promise<unknown> =>
    eventually(
        `${count} workers are asked to leave`,
        async () => (await listWorkers("TASK_KILLING")).length >= count || undefined,
        PATIENCE,
    );

/** Drains the second agent while its jobs go on. @returns those that have not ended there when `up` has */
async function drain(prefix: string): Promise<Start[]> {
    const held = (await jobs.listOpen(prefix)).filter(({ host }) => host === SECOND);
    expect(held).toHaveLength(2);
    site.edit({ "pools.work.overrides": { worker2: { state: "drained" } } });
    const up = site.start("up", "--yes", "--skip-preview");
    await up.says(/waits up to/, PATIENCE.timeoutSec);
    await waitForNotices(2);
    await pause(HOLD_MS);
    await jobs.release(held);
    const { code, text } = await up.ended;
    expect([code, text]).toEqual([0, expect.stringContaining("drained")]);
    site.edit({ "pools.work.overrides": undefined });
    return (await jobs.listStarts(prefix)).filter(
        ({ job, host, hasEnded }) => host === SECOND && !hasEnded && held.some((one) => one.job === job),
    );
}

/** @param changes of the stack file, for this kind of worker */
function describeSharing(kind: string, changes: Record<string, unknown>): void {
    const [first, second] = [`${kind}-a`, `${kind}-b`];
    const expectNoRepeats = async (): Promise<void> => expect(await jobs.listRepeated(kind)).toEqual([]);

    test(`${kind} workers fill the site, and run jobs as their user`, async () => {
        site.edit({ ...changes, "workloads.productions": { [first]: production(first) } });
        await site.up();
        for (const { host, uid } of await jobs.waitForOpen(kind, FULL))
            expect(await on(host, `id -un ${uid}`)).toMatch(/^task-campaign-\d+\n$/);
        if (kind === "docker") expect(await on(FIRST, `docker ps -q --filter ancestor=${IMAGE} | wc -l`)).toBe("2\n");
    });

    test(`a second production gets half of the ${kind} workers, and no job is repeated`, async () => {
        const held = await jobs.listOpen(kind);
        site.edit({ [`workloads.productions.${second}`]: production(second) });
        await site.up();
        await waitForNotices(FULL / 2);
        await pause(HOLD_MS);
        expect(await jobs.listOpen(kind)).toEqual(held);
        await jobs.finish(kind, held);
        await jobs.waitForOpen(second, FULL / 2);
        await jobs.waitForOpen(first, FULL / 2);
        await expectNoRepeats();
    });

    test(`a drain lets ${kind} workers finish their jobs`, async () => {
        expect(await drain(kind)).toEqual([]);
        await expectNoRepeats();
    });

    test(`after lifeSec, ${kind} workers finish their jobs and leave`, async () => {
        site.edit({ [`${QUEUE}.lifeSec`]: LIFE_SEC });
        const before = (await listWorkers("TASK_RUNNING")).map(({ id }) => id);
        await site.up();
        const held = (await jobs.waitForOpen(kind, FULL)).filter(({ host }) => host === SECOND);
        const mortal = (await listWorkers("TASK_RUNNING")).filter(({ id }) => !before.includes(id));
        expect(mortal).toHaveLength(2);
        await pause(LIFE_SEC * 1000 + HOLD_MS);
        await jobs.finish(kind, held);
        const haveLeft = async (): Promise<true | undefined> => {
            const finished = await listWorkers("TASK_FINISHED");
            return mortal.every(({ id }) => finished.some((task) => task.id === id)) || undefined;
        };
        await eventually("the workers have left", haveLeft);
        await expectNoRepeats();
        site.edit({ [`${QUEUE}.lifeSec`]: undefined });
    });

    test(`an app evicts one of the ${kind} workers, and only its job is repeated`, async () => {
        const held = await jobs.waitForOpen(kind, FULL);
        const constraints = [["hostname", "IS", addressOf(FIRST)]];
        site.write(
            "apps/large.json",
            JSON.stringify({ id: "/large", cmd: "sleep 3600", cpus: 1, mem: 64, constraints }),
        );
        await site.up();
        await jobs.finish(kind, held);
        const repeated = await jobs.listRepeated(kind);
        expect(held.filter(({ job }) => repeated.includes(job)).map(({ host }) => host)).toEqual([FIRST]);
        expect(repeated).toHaveLength(1);
        rmSync(join(site.folder, "apps/large.json"));
    });

    test(`at its deadline, a drain ends ${kind} workers, and says so`, async () => {
        const countJobs = async () => (await tryOn(SECOND, "pgrep -cf '_shell[.]sh'")).stdout.trim();
        await eventually("the agent runs jobs", async () => (await countJobs()) !== "0" || undefined, PATIENCE);
        site.edit({ "pools.work.drainGraceSec": 15, "pools.work.overrides": { worker2: { state: "drained" } } });
        expect(await site.up()).toMatch(/ends unfinished work: 2 tasks of workqueue[^]*drained/);
        await eventually("its jobs are gone", async () => (await countJobs()) === "0" || undefined);
        site.edit({ "pools.work.drainGraceSec": undefined, "pools.work.overrides": undefined });
    });
}

/** Only what the manual asks of an image. Its entry point and its signal would both break a worker that used them. */
const BUILD_IMAGE = `set -e; cd /
programs="/bin/sh /bin/dash /bin/grep /usr/bin/work_queue_worker $(dpkg -L coreutils | grep bin/)"
libraries=$(ldd $programs 2>/dev/null | grep -o '/[^ :]*\\.so[^ :]*' | sort -u)
tar -ch --hard-dereference $programs $libraries 2>/dev/null | docker import - journey/files
printf 'FROM journey/files\\nENTRYPOINT ["false"]\\nSTOPSIGNAL SIGWINCH\\n' | docker build -q -t ${IMAGE} -`;

const BUILD_APP_IMAGE = `set -e; cd /
programs="/bin/sh /usr/bin/python3"
libraries=$(ldd $programs /usr/lib/python3.*/lib-dynload/*.so 2>/dev/null | grep -o '/[^ :]*\\.so[^ :]*' | sort -u)
tar -ch --hard-dereference $programs $libraries /usr/lib/python3.* 2>/dev/null | docker import - ${APP_IMAGE}`;

/** With an instance on each agent, and without a secret, whose rotation would restart it. */
function defineDockerApp(name: string): object {
    const app = defineApp(name, "1") as { env: object };
    return {
        ...app,
        env: { ...app.env, TOKEN: undefined },
        instances: WORKERS.length,
        constraints: [["hostname", "UNIQUE"]],
        upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 },
        container: { type: "DOCKER", docker: { image: APP_IMAGE } },
    };
}

function buildFrameworkOf(release: string): string {
    const folder = makeFolder(release);
    run(root, "sh", "-c", `git archive ${release} | tar -x -C "$0"`, folder);
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
    run(folder, process.execPath, "build.mjs");
    return join(folder, "bin/programs/mesos-workqueue.js");
}

(canMakeHosts ? describe : describe.skip)("the site that init writes", () => {
    beforeAll(async () => {
        await site.create();
        await jobs.reset();
    });
    beforeEach(() => tell(expect.getState().currentTestName ?? ""));
    afterAll(() => site.remove());

    test("is deployed with the lab's sources, and without Metronome", async () => {
        const distribution = mesosDistribution();
        site.uncomment("marathon", "apps", ...(hasDocker ? ["containerizers", "packages"] : []));
        site.edit({
            distribution,
            marathon: { members: ["mesos1"], ...schedulerSource("marathon") },
            "zookeeper.heapMiB": 128,
            "pools.work.resources": { cpus: 2.5, memMiB: 4096, diskMiB: 20_480 },
            "pools.work.systemdSupport": distribution.flavour === "clusterd" ? undefined : false,
            [`pools.work.packages${hasDocker ? ".3" : ""}`]: hasDocker
                ? "coop-computing-tools"
                : ["coop-computing-tools"],
            "frameworks.workqueue": { roles: ["relval", "montecarlo"] },
            [QUEUE]: {
                catalog: { hosts: ["mesos1"] },
                members: ["mesos1"],
                sizes: [{ name: "small", cores: 1, memMiB: 256, diskMiB: 1000 }],
                roles: { montecarlo: "production-.*" },
                filling: { roles: ["montecarlo"] },
            },
        });
        await site.run("check");
        await site.up();
        expect(await site.run("status")).toMatch(/^healthy$/m);
        const authorities = await site.run("stack", "output", "authorities");
        await expectSafeDefaults({ servers: [SERVER], agents: WORKERS, authorities, hasDocker });
    });

    describeSharing("plain", {});

    test("a tag becomes a validated release, although the store is killed during its build", async () => {
        const example = (path: string): string => readFileSync(join(root, "examples", path), "utf8");
        const upstream = example("release/upstream.sh").replace(/^install -D .*reco"$/m, `${holdJob("build")}\n$&`);
        site.write("upstream.sh", example("builds/upstream.sh") + upstream.replace(/^\[ -d .*push-tag v1$/m, ""));
        site.edit({
            "pools.work.setup": [{ name: "upstream", scriptFile: "upstream.sh" }],
            "workloads.builds": {
                store: { host: "worker1", dir: "/srv/builds", freeMiB: 100, memMiB: 256 },
                mirror: { sources: { recipes: "file:///srv/upstream/recipes", reco: "file:///srv/upstream/reco" } },
                builders: {
                    lab: {
                        pool: "work",
                        architecture: "slc9_x86-64",
                        sizes: { small: { cpus: 1, memMiB: 512, diskMiB: 1000 } },
                    },
                },
                releases: {
                    tagged: {
                        builders: ["lab"],
                        size: "small",
                        recipes: { source: "recipes", ref: "main" },
                        packages: ["reco"],
                        follow: { source: "reco", tags: "v*" },
                        waitFor: ["physics"],
                    },
                },
                deliveries: { downloads: { host: "worker1", releases: ["tagged"], tarballs: true, freeMiB: 100 } },
            },
            "workloads.validations.physics": {
                host: "worker1",
                release: "tagged",
                inputs: ["/etc/hostname"],
                resources: { memMiB: 100, diskMiB: 100 },
                stages: [
                    {
                        name: "count",
                        kind: "each",
                        command: `${holdJob("validation")}; reco {input} >{output}`,
                        verdict: true,
                    },
                ],
            },
        });
        await site.up();
        await on(FIRST, "push-tag v1");
        const build = await jobs.waitForOpen("build", 1);
        await on(FIRST, "pkill -KILL -u mesos-store");
        await pause(HOLD_MS);
        expect(await site.run("tasks", "builds.tagged.lab")).toContain("running");
        expect(await site.run("logs", "builds.tagged.lab")).toContain("reco");
        await jobs.release(build);
        const validation = await jobs.waitForOpen("validation", 1);
        expect(await site.run("build", "tagged", "--list")).not.toContain("latest");
        await jobs.release(validation);
        await eventually(
            "the release is the latest",
            async () =>
                /reco v1-1 +latest +physics: passed/.exec(await site.run("build", "tagged", "--list")) ?? undefined,
            PATIENCE,
        );
        expect(await jobs.listStarts("build")).toMatchObject([{ hasEnded: true }]);
    });

    test("the store's host reboots during a build, which runs once and reaches the users", async () => {
        // The drain would wait for their jobs.
        site.edit({ "workloads.productions": undefined });
        await site.up();
        const validation = await jobs.listStarts("validation");
        await jobs.reset();
        await jobs.release(validation);
        await on(FIRST, "touch /run/this-boot && push-tag v2");
        const build = await jobs.waitForOpen("build", 1);
        const reboot = site.start("reboot", "worker1");
        // A build beside the store holds up the reboot. One on the other agent must outlast it.
        const isBesideStore = build.some(({ host }) => host === FIRST);
        tell(`the build runs ${isBesideStore ? "beside the store" : "on the other agent"}`);
        if (isBesideStore) {
            await reboot.says(/waits up to/, PATIENCE.timeoutSec);
            await pause(HOLD_MS);
        } else await reboot.ended;
        const hasRebooted = async (): Promise<boolean> => (await on(FIRST, "ls /run")).search(/^this-boot$/m) < 0;
        expect(await hasRebooted()).toBe(!isBesideStore);
        await jobs.release(build);
        const { code, text } = await reboot.ended;
        expect([code, text]).toEqual([0, expect.stringContaining("rebooted: worker1")]);
        expect(await hasRebooted()).toBe(true);
        const url = `http://${addressOf(FIRST)}:8732/files/tarballs/tagged.lab/latest.tar.gz`;
        const isDelivered = async (): Promise<true | undefined> =>
            (await tryOn(SECOND, `curl -sfL ${url} | tar -tz`)).stdout.includes("/reco/v2-1/") || undefined;
        await eventually("users get v2", isDelivered, PATIENCE);
        expect(await site.run("build", "tagged", "--list")).toMatch(/reco v2-1 +latest +physics: passed/);
        expect(await jobs.listStarts("build")).toMatchObject([{ hasEnded: true }]);
        site.edit({ "workloads.builds": undefined, "workloads.validations": undefined });
    });

    testWithDocker("why shows the output of workers that cannot start", async () => {
        // Without a registry, only its id names an image for good, so all hosts get the same one.
        const image = (await on(FIRST, BUILD_IMAGE)).trim().split("\n").at(-1);
        await on(SECOND, "base64 -d | docker load", await on(FIRST, `docker save ${IMAGE} | gzip | base64`));
        site.edit({
            [`${QUEUE}.container`]: { image },
            [`${QUEUE}.volumes`]: [{ host: RECORDS, readOnly: false }],
            [`${QUEUE}.projectWorkers`]: [{ projects: ".*", worker: "no_such_worker" }],
            "workloads.productions": { broken: production("broken") },
        });
        await site.up();
        let text = "";
        const isExplained = async (): Promise<true | undefined> => {
            ({ text } = await site.start("why", "broken").ended);
            return /failed in a row[^]*no_such_worker: not found/.test(text) || undefined;
        };
        await eventually("why names the missing program", isExplained, PATIENCE, () => text);
        tell(text);
        expect((await site.start("status").ended).text).toContain("failed in a row");
    });

    if (hasDocker) describeSharing("docker", { [`${QUEUE}.projectWorkers`]: undefined });

    testWithDocker("Docker is a service of its pool", async () => {
        await on(FIRST, "systemctl stop docker.socket docker");
        const why = await site.start("why", "worker1").ended;
        tell(why.text);
        expect([why.code, why.text]).toEqual([1, expect.stringContaining("Docker")]);
        await site.run("up", "--yes", "--skip-preview", "--refresh");
        expect((await tryOn(FIRST, "docker info")).code).toBe(0);
    });

    testWithDocker("a browser opens Mesos' interface and a sandbox", async () => {
        const browser = new Browser();
        try {
            const logins = new Map([[`${addressOf(SERVER)}:5050`, await site.readLogin()]]);
            for (const host of WORKERS) {
                const text = await on(host, "cat /etc/mesos/agent-http-credentials.json");
                logins.set(`${addressOf(host)}:5051`, `operator:${/"secret": "(\w+)"/.exec(text)?.[1]}`);
            }
            const page = await browser.open(`http://${addressOf(SERVER)}:5050/`, {
                width: 1400,
                login: ({ host }) => logins.get(host) ?? "",
            });
            let text = "";
            const shows = (pattern: RegExp): Promise<unknown> =>
                eventually(
                    `the page shows ${pattern}`,
                    async () =>
                        pattern.exec((text = await page.evaluate<string>("document.body.innerText"))) ?? undefined,
                    {},
                    () => `${text}\n${page.log.join("\n")}`,
                );
            await shows(/worker 1c-100m-100d-0g for production-docker/);
            expect(text).not.toContain("Failed to connect");
            await page.evaluate('[...document.links].find((link) => link.innerText.trim() === "Sandbox").click()');
            await shows(/stderr[^]*stdout/);
        } finally {
            await browser.close();
        }
    });

    testWithDocker("the secrets are rotated while Docker apps serve, and no request or container is lost", async () => {
        const apps = ["web", "steady"];
        await Promise.all(WORKERS.map((host) => on(host, BUILD_APP_IMAGE)));
        for (const name of apps) site.write(`apps/${name}.json`, JSON.stringify(defineDockerApp(name)));
        site.edit({ loadBalancer: { hosts: ["mesos1"] }, "workloads.productions": undefined });
        await site.up();
        const listContainers = async (): Promise<string[]> => {
            const lists = await Promise.all(
                WORKERS.map((host) => on(host, `docker ps -q --filter ancestor=${APP_IMAGE}`)),
            );
            return lists.flatMap((list) => list.match(/\w+/g) ?? []).sort();
        };
        const [containers, former] = [await listContainers(), await site.readLogin()];
        expect(containers).toHaveLength(apps.length * WORKERS.length);
        const isServed = async (name: string): Promise<true | undefined> =>
            (await tryOn(FIRST, `curl -fsm 5 -H 'Host: ${name}.test' http://${addressOf(SERVER)}/`)).code === 0 ||
            undefined;
        for (const name of apps) await eventually(`${name} is served`, () => isServed(name));
        const clients = new Clients(addressOf(SERVER), []);
        try {
            site.edit({ secrets: { generation: 2 } });
            await site.up();
            // Marathon would now end the tasks that it no longer knows.
            await pause(HOLD_MS);
            for (const name of apps) expect(await clients.listServing(name)).toHaveLength(WORKERS.length);
        } finally {
            site.forgetLogin();
            await clients.stop();
        }
        expect(clients.attempts).toBeGreaterThan(0);
        expect([clients.failures, clients.endedStreams]).toEqual([[], []]);
        expect(await listContainers()).toEqual(containers);
        const askAs = async (auth: string): Promise<number> => (await ask(SERVER, 5050, "/flags", { auth })).status;
        expect([await askAs(former), await askAs(await site.readLogin())]).toEqual([401, 200]);
        await site.run("preview", "--refresh", "--expect-no-changes");
        for (const name of apps) rmSync(join(site.folder, `apps/${name}.json`));
    });

    // Agents then use their older executor, which gives a worker less time. Docker's is like that either way.
    test("without TLS, a drain still lets workers finish their jobs", async () => {
        site.edit({
            [`${QUEUE}.container`]: undefined,
            [`${QUEUE}.volumes`]: undefined,
            "masters.tls": { mode: "offered" },
        });
        await site.up();
        site.edit({ "masters.tls": false });
        await site.up();
        site.edit({ "workloads.productions": { clear: production("clear") } });
        await site.up();
        await jobs.waitForOpen("clear", FULL);
        expect(await drain("clear")).toEqual([]);
        expect(await jobs.listRepeated("clear")).toEqual([]);
    });

    // This shows that the test of drains can fail, which matters where the executors are not ours.
    testWithDocker("the drain fails with the workers of version 1.3", async () => {
        const program = "/opt/released.js";
        const dropIn = "/run/systemd/system/mesos-workqueue.service.d/released.conf";
        const restart = "systemctl daemon-reload && systemctl restart mesos-workqueue";
        run(root, "scp", "-q", "-F", join(LAB, "ssh_config"), buildFrameworkOf("6d63fc8"), `${SERVER}:${program}`);
        const config = "/opt/released.json";
        const settings = JSON.parse(await on(SERVER, "cat /etc/mesos-workqueue/config.json")) as object;
        // It refuses the settings that are newer.
        const newer = ["hostCache", "managersFile", "setsDockerUser", "authoritiesFileOnAgents"];
        const known = Object.entries(settings).filter(([name]) => !newer.includes(name));
        await on(SERVER, `cat >${config}`, JSON.stringify(Object.fromEntries(known)));
        const unit = `[Service]\nExecStart=\nExecStart=/usr/bin/node ${program} ${config}\n`;
        await on(SERVER, `install -D -m 644 /dev/stdin ${dropIn} && ${restart}`, unit);
        try {
            site.edit({ "workloads.productions": { old: { ...production("old"), ownWorkers: false } } });
            await site.up();
            await jobs.waitForOpen("old", FULL);
            expect(await drain("old")).toHaveLength(2);
        } finally {
            await on(SERVER, `rm ${dropIn} && ${restart}`);
        }
    });
});

/** What runs on Marathon is reached, and stays reached: under a steady load, through updates, bad updates and a lost leader. */
import { Resolver } from "node:dns/promises";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { leadingMaster, operatorCall } from "../e2e/support/endpoints";
import { addressOf, on, QUORUM } from "../e2e/support/hosts";
import { load } from "../e2e/support/load";
import { copyDir } from "../e2e/support/places";
import { trustVariables } from "../e2e/support/secure";
import { exportState, outputs, preview, pulumi, startUp, up } from "../e2e/support/stack";
import { eventually, tell } from "../e2e/support/steps";
import { gate, HTTP_PORT, targets, underLoad, web } from "../e2e/support/versions";
import { SERVE_FILES } from "../e2e/support/web";
import {
    appNow,
    askMarathon,
    askMetronome,
    changeMarathon,
    changeMetronome,
    declareServices,
    leaderOf,
    MARATHON_PORT,
    marathonPassword,
    METRONOME_HOST,
    METRONOME_PORT,
    runningTasks,
    SERVERS,
    type Task,
    write,
} from "../e2e/support/work";

const DNS_HOST = QUORUM[2];

const declareAll = (options: Parameters<typeof declareServices>[0] = {}, more: object = {}): void =>
    declareServices(options, (site) =>
        Object.assign(site, {
            loadBalancer: { hosts: [...SERVERS], httpPort: HTTP_PORT },
            discovery: { hosts: [DNS_HOST] },
            ...more,
        }),
    );

test("a service of four is reached by both load balancers, and by name", async () => {
    write("apps", "web", web("v1"));
    write("apps", "duo", {
        id: "/e2e/duo",
        containers: ["a", "b"].map((name) => ({
            name,
            resources: { cpus: 0.05, mem: 16 },
            exec: { command: { shell: "exec sleep 3600" } },
        })),
    });
    write("jobs", "tick", {
        id: "e2e-tick",
        run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 },
        schedules: [{ id: "daily", cron: "0 4 * * *" }],
    });
    declareAll();
    await up();
    await marathonPassword();
    for (const { address, port, host = "" } of targets) {
        await eventually(`${address} serves`, async () => {
            const requests = load([{ address, port, host }], 20);
            await new Promise((resolve) => setTimeout(resolve, 500));
            const { failed } = await requests.stop();
            return Object.keys(failed).length === 0 ? true : undefined;
        });
    }
    const resolver = new Resolver({ timeout: 2000, tries: 2 });
    resolver.setServers([addressOf(DNS_HOST)]);
    const tasks = ((await askMarathon("/v2/tasks")).body as { tasks: Task[] }).tasks.filter(
        ({ appId }) => appId === "/e2e/web",
    );
    const addresses = [...new Set(tasks.map(({ host }) => addressOf(host)))].sort();
    // It follows Marathon's events: what was deployed a moment ago may be known in the next.
    await eventually("its name has all addresses", async () => {
        const known = await resolver.resolve4("web-e2e.marathon.mesos").catch(() => []);
        return known.sort().join() === addresses.join() ? true : undefined;
    });
    const places = await resolver.resolveSrv("_web-e2e._tcp.marathon.mesos");
    expect(places.map(({ port }) => port).sort()).toEqual(tasks.flatMap(({ ports }) => ports).sort());
    for (const { name, port } of places) {
        const [address = ""] = await resolver.resolve4(name);
        expect(await (await fetch(`http://${address}:${port}/`)).text()).toBe("v1");
    }
    const leader = await eventually("a master leads", leadingMaster);
    expect(await resolver.resolve4("leader.mesos")).toEqual([addressOf(leader)]);
    await expect(resolver.resolve4("nobody.marathon.mesos")).rejects.toThrow("ENOTFOUND");
});

test("a bad update under load is rolled back; the old one serves all the time", async () => {
    declareAll({ timeoutSec: 60 });
    write("apps", "web", web("bad"));
    const { value, outcome } = await underLoad(() => startUp().ended);
    expect(value.code).not.toBe(0);
    expect(value.text).toMatch(/rolled back to the previous version/);
    expect(value.text).toMatch(
        /\/e2e\/web: 0 of 4 new instances are healthy after 60 s; \d run, but fail their health check/,
    );
    tell(/\/e2e\/web: 0 of 4 new instances.*/.exec(value.text)?.[0] ?? "");
    expect(outcome.failed).toEqual({});
    expect(Object.keys(outcome.answers)).toEqual(["v1"]);
    write("apps", "web", web("v1"));
    await up("--refresh");
    await up("--refresh", "--expect-no-changes");
});

test("Marathon's leader is lost in the middle of a deployment: the run waits and ends well, and no request fails", async () => {
    // The deployment cannot end before the gate is opened, and does not give up before another one leads.
    await gate("rm -f");
    // A new leader ends as many old instances as new ones have started, so only half of them may start.
    write("apps", "web", web("v3", { upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 0.5 } }));
    declareAll();
    const { value, outcome } = await underLoad(async () => {
        const run = startUp();
        await eventually(
            "the deployment has begun",
            async () => {
                const { tasksRunning, deployments } = await appNow("e2e/web");
                return deployments.length > 0 && tasksRunning > 4 ? true : undefined;
            },
            { timeoutSec: 120 },
        );
        const old = await eventually("a server leads", leaderOf);
        tell(`${old}: Marathon is killed`);
        try {
            // For longer than a restart takes, so that the other one leads.
            await on(old, "systemctl kill -s KILL marathon && systemctl stop marathon");
            await eventually(
                "the other one leads",
                async () => ([undefined, old].includes(await leaderOf()) ? undefined : true),
                { timeoutSec: 120 },
            );
            await eventually(
                "it has ended two old instances",
                async () => ((await appNow("e2e/web")).tasksHealthy === 2 ? true : undefined),
                { timeoutSec: 120 },
            );
            await gate("touch");
            return await run.ended;
        } finally {
            await on(old, "systemctl start marathon");
        }
    });
    expect(value).toMatchObject({ code: 0 });
    expect(outcome.failed).toEqual({});
    const after = await appNow("e2e/web");
    expect(after).toMatchObject({ tasksHealthy: 4, tasksRunning: 4, deployments: [] });
    expect(after.cmd).toContain('b"v3"');
});

test("what was changed and deleted behind our back is shown and mended: app, pod, job, schedule, quota", async () => {
    await changeMarathon("/v2/apps//e2e/web", "PUT", { instances: 3 });
    await changeMarathon("/v2/pods/e2e/duo", "DELETE");
    const job = (await askMetronome("/v1/jobs/e2e-tick")).body as { run: object };
    await changeMetronome("/v1/jobs/e2e-tick", "PUT", { ...job, run: { ...job.run, cmd: "false" } });
    await changeMetronome("/v1/jobs/e2e-tick/schedules/daily", "DELETE");
    const config = { role: "services", limits: { cpus: { value: 1.5 } } };
    await eventually("the quota is changed", () =>
        operatorCall("UPDATE_QUOTA", { update_quota: { quota_configs: [config] } }),
    );
    await eventually("Marathon has done it", async () => {
        const { body } = await askMarathon("/v2/deployments");
        return Array.isArray(body) && body.length === 0 ? true : undefined;
    });
    const shown = await preview("--refresh");
    expect(shown).toMatch(/instances *: 3 *=> *4/);
    expect(shown).toMatch(/\+ .*MarathonPod.*\n.*|e2e\/duo: starts 1 task/);
    expect(shown).toMatch(/cmd *: "false" *=> *"true"/);
    expect(shown).toMatch(/\+ mesos:index:MetronomeSchedule/);
    expect(shown).toMatch(/cpus *: 1\.5 *=> *2/);
    await up("--refresh");
    await up("--refresh", "--expect-no-changes");
    expect((await askMarathon("/v2/pods/e2e/duo::status")).body).toMatchObject({ status: "STABLE" });
    expect((await askMetronome("/v1/jobs/e2e-tick/schedules")).body).toHaveLength(1);
});

test("what runs already is imported: app, pod, job, schedule, quota; the next preview is empty", async () => {
    const { resources } = await exportState();
    const wanted = [
        ["MarathonApp", "e2e/web", "/e2e/web"],
        ["MarathonPod", "e2e/duo", "/e2e/duo"],
        ["MetronomeSchedule", "e2e-tick", "e2e-tick/daily"],
        ["MetronomeJob", "e2e-tick", "e2e-tick"],
        ["MesosQuota", "services", "services"],
    ] as const;
    const parents: Record<string, string> = {
        Marathon: "MarathonWork::",
        Metronome: "MetronomeWork::",
        Mesos: "OperatorSettings::",
    };
    const parentOf = (type: string): string => {
        const kind = /^(Marathon|Metronome|Mesos)/.exec(type)?.[0] ?? "";
        return resources.find(({ urn }) => urn.includes(parents[kind] ?? "none"))?.urn ?? "";
    };
    const before = await runningTasks();
    for (const [type, name] of wanted) {
        const urn = resources.find((one) => one.urn.endsWith(`:${type}::${name}`))?.urn ?? `no ${type} ${name}`;
        expect(await pulumi(["state", "delete", "--yes", urn])).toMatchObject({ code: 0 });
    }
    const file = join(copyDir(), "import.json");
    const nameTable = Object.fromEntries(wanted.map(([type]) => [type, parentOf(type)]));
    const imports = wanted.map(([type, name, id]) => ({ type: `mesos:index:${type}`, name, id, parent: type }));
    writeFileSync(file, JSON.stringify({ nameTable, resources: imports }));
    const { operator } = await outputs();
    const url = (hosts: readonly string[], port: number): string =>
        hosts.map((host) => `https://${addressOf(host)}:${port}`).join(",");
    const { code, text } = await pulumi(
        ["import", "--yes", "--skip-preview", "--generate-code=false", "--protect=false", "-f", file],
        {
            ...(await trustVariables()),
            PULUMI_MESOS_MARATHON: url(SERVERS, MARATHON_PORT),
            PULUMI_MESOS_MARATHON_CREDENTIALS: `marathon:${await marathonPassword()}`,
            PULUMI_MESOS_METRONOME: url([METRONOME_HOST], METRONOME_PORT),
            PULUMI_MESOS_MASTERS: url(QUORUM, 5050),
            PULUMI_MESOS_MASTERS_CREDENTIALS: `${operator.principal}:${operator.secret}`,
        },
    );
    expect({ code, text }).toMatchObject({ code: 0 });
    expect(text).toMatch(/5 imported/);
    await preview("--expect-no-changes");
    // The state knows where their servers are, and as whom they are asked.
    await up("--refresh", "--expect-no-changes");
    expect(await runningTasks()).toEqual(before);
});

describe("updates that Marathon alone would get wrong", () => {
    const check = { protocol: "HTTP", path: "/ok", portIndex: 0, intervalSeconds: 3, timeoutSeconds: 2 };
    /** Logs each start, and ends at once when it is told to. */
    const plain = (name: string, version: string, more: object = {}): object => ({
        id: `/e2e/${name}`,
        cmd: `mkdir -p data; echo $V >>data/log; sleep 0$SLOW; test $V = bad || printf $V | tee ok >index.html; ${SERVE_FILES}`,
        env: { V: version },
        cpus: 0.05,
        mem: 32,
        healthChecks: [check],
        ...more,
    });
    const database = {
        upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 },
        container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }] },
    };

    function writeVersion(version: string): void {
        write("apps", "unique", plain("unique", version, { instances: 2, constraints: [["hostname", "UNIQUE"]] }));
        write("apps", "db", plain("db", version, database));
        const shell = version === "bad" ? "exit 3" : `echo ${version}; exec sleep 3600`;
        const container = { name: "a", resources: { cpus: 0.05, mem: 32 }, exec: { command: { shell } } };
        write("apps", "solo", { id: "/e2e/solo", containers: [container] });
    }

    test("a slow start fails no request", async () => {
        const labels = { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "slow.example.org" };
        const slowTargets = targets.map((target) => ({ ...target, host: labels.HAPROXY_0_VHOST }));
        write("apps", "slow", plain("slow", "v1", { labels }));
        writeVersion("v1");
        declareAll({}, { confirm: "lab:volumes:/e2e/db" });
        await up();
        write("apps", "slow", plain("slow", "v2", { labels, env: { V: "v2", SLOW: "9" } }));
        const { outcome } = await underLoad(() => up(), slowTargets);
        expect(outcome.failed).toEqual({});
        expect(Object.keys(outcome.answers).sort()).toEqual(["v1", "v2"]);
    });

    test("bad versions are rolled back and corrected: with UNIQUE, without room for an extra instance, and a pod that exits", async () => {
        writeVersion("bad");
        declareAll({ timeoutSec: 45 }, { confirm: "lab:volumes:/e2e/db" });
        const { code, text } = await startUp().ended;
        expect(code).not.toBe(0);
        for (const name of ["unique", "db", "solo"])
            expect(text).toMatch(new RegExp(`/e2e/${name}: .*\\n\\s*rolled back to the previous`));
        writeVersion("v2");
        await up();
        expect(await appNow("e2e/unique")).toMatchObject({
            env: { V: "v2" },
            instances: 2,
            tasksRunning: 2,
            deployments: [],
        });
        const { tasks } = (await askMarathon("/v2/apps/e2e/db/tasks")).body as { tasks: Task[] };
        const logs = tasks.map(async ({ host, ports }) =>
            (await fetch(`http://${addressOf(host)}:${ports[0] ?? 0}/data/log`)).text(),
        );
        expect(await Promise.all(logs)).toEqual(["v1\nbad\nv1\nv2\n"]);
    });

    test("other resources for an app with a volume are refused by the preview, as by the server", async () => {
        write("apps", "db", plain("db", "v2", { ...database, mem: 64 }));
        await expect(preview()).rejects.toThrow("mem 32 → 64");
        await expect(changeMarathon("/v2/apps/e2e/db", "PUT", { mem: 64 })).rejects.toThrow("HTTP 422");
    });
});

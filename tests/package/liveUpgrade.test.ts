/** A site that a released version has built, with tasks running, gets its first `up` from today's package. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { schedulerSource } from "../../lab/schedulers";
import { Clients } from "../e2e/support/clients";
import { addressOf, AGENTS, HOSTS, lab, on, QUORUM } from "../e2e/support/hosts";
import { BALANCERS, defineApp, NAME_SERVERS } from "../e2e/support/redundantSite";
import { baseSite } from "../e2e/support/stack";
import { eventually, tell } from "../e2e/support/steps";
import { campaign, MANAGERS } from "../e2e/support/workqueue";
import { canMakeHosts, makeFolder, mesos, pack, root, run, startMesos } from "./support/installed";

const OLDER_RELEASES = ["a66aec9", "52f782f"];
const UP = ["up", "--yes", "--skip-preview", "--non-interactive"];

const web = {
    id: "/web",
    cmd: "exec python3 -m http.server $PORT0",
    cpus: 0.1,
    mem: 64,
    instances: 3,
    user: "nobody",
    constraints: [["hostname", "UNIQUE"]],
    portDefinitions: [{ port: 10000 }],
    labels: { HAPROXY_GROUP: "external" },
    healthChecks: [{ protocol: "MESOS_HTTP", portIndex: 0, path: "/", intervalSeconds: 5, timeoutSeconds: 4 }],
};

const listProcesses = (): Promise<string[]> =>
    Promise.all(AGENTS.map((host) => on(host, "pgrep -f '^python3 (-m http.server|-c .*ThreadingHTTPServer)'")));

const describeOnHosts = canMakeHosts ? describe : describe.skip;
const marathon = { members: [QUORUM[0], QUORUM[1]], ...schedulerSource("marathon") };
// The releases need /leader.
const metronome = { members: [QUORUM[2]], ...schedulerSource("metronome"), javaOptions: [], principal: "marathon" };

function declareSite(site: string, sections: object): void {
    const quotas = { services: { limits: { cpus: 2 } } };
    const declaration = { ...baseSite(), marathon, metronome, apps: ["work"], quotas, ...sections };
    const file = join(site, "Pulumi.live.yaml");
    const [salt = ""] = /^encryptionsalt: .*\n/m.exec(readFileSync(file, "utf8")) ?? [];
    writeFileSync(file, salt + stringify({ config: { "pulumi-mesos:site": declaration } }));
}

const writeApp = (site: string, name: string, app: object): void =>
    writeFileSync(join(site, "work", `${name}.json`), JSON.stringify(app));

/** Before the tests, the release deploys the site, and today's package is installed. @returns the site's folder */
function useSiteOf(release: string, sections: object, apps: Readonly<Record<string, object>>): string {
    const site = makeFolder(`upgraded-${release}-${Object.keys(apps).join("-")}`);
    beforeAll(async () => {
        await lab("up", String(HOSTS.length));
        run(site, "npm", "install", `git+file://${root}#${release}`);
        mesos(site, "init", "live");
        declareSite(site, sections);
        run(site, "mkdir", "work");
        for (const [name, app] of Object.entries(apps)) writeApp(site, name, app);
        mesos(site, "stack", "select", "--create", "live");
        mesos(site, ...UP);
        run(site, "npm", "install", pack());
    });
    afterAll(() => {
        mesos(site, "stack", "rm", "live", "--force", "--yes");
        run(root, process.execPath, "lab/hosts.mjs", "down", "--purge");
    });
    return site;
}

function expectSettled(site: string): void {
    mesos(site, "preview", "--refresh", "--expect-no-changes");
    expect(mesos(site, "status")).toMatch(/^app +\/web +ok /m);
}

/** Older releases have no shared address, so each load balancer gets clients of its own. */
async function expectUnnoticed(servedVersion: string, work: () => Promise<unknown>): Promise<void> {
    const all = BALANCERS.map((host) => new Clients(addressOf(host), NAME_SERVERS.map(addressOf)));
    try {
        await work();
        for (const clients of all)
            await eventually(`version ${servedVersion} is served`, async () => {
                const tasks = await clients.listServing("web");
                return (tasks.length === 3 && tasks.every((task) => task.startsWith(`${servedVersion} `))) || undefined;
            });
    } finally {
        await Promise.all(all.map((clients) => clients.stop()));
    }
    for (const { attempts, failures, endedStreams } of all) {
        tell(`${failures.length} of ${attempts} failed, ${endedStreams.length} streams ended`);
        expect({ failures, endedStreams }).toEqual({ failures: [], endedStreams: [] });
    }
}

describeOnHosts.each(["6d63fc8", "c5ccdbd", "d138a8f"])("clients of a site of %s do not notice", (release) => {
    const sections = { loadBalancer: { hosts: BALANCERS }, discovery: { hosts: NAME_SERVERS } };
    const site = useSiteOf(release, sections, { web: defineApp("web", "1"), steady: defineApp("steady", "1") });

    test("the upgrade, which restarts no task", async () => {
        const before = await listProcesses();
        await expectUnnoticed("1", () => startMesos(site, "up", "--yes", "--refresh"));
        expect(await listProcesses()).toEqual(before);
        expectSettled(site);
    });

    test("the move to today's defaults, which restarts no task", async () => {
        const before = await listProcesses();
        declareSite(site, {
            ...sections,
            masters: { ...baseSite().masters, recoveryAgentRemovalLimitPercent: 100, registryFetchTimeoutSec: 60 },
            marathon: {
                ...marathon,
                onFailure: "rollBack",
                crashLoopSec: 60,
                taskKilling: true,
                logDefinitions: false,
                settings: {
                    scale_apps_interval: 15_000,
                    launch_queue_request_timeout: 30_000,
                    leader_proxy_read_timeout: 30_000,
                },
            },
            metronome: { ...metronome, logDefinitions: false },
            loadBalancer: { hosts: BALANCERS, drainSec: 0 },
        });
        await expectUnnoticed("1", async () => expect(await startMesos(site, ...UP)).not.toContain("DEFAULT_KEPT"));
        expect(await listProcesses()).toEqual(before);
    });

    test("the first update of an app that the release has started", async () => {
        writeApp(site, "web", defineApp("web", "2"));
        await expectUnnoticed("2", () => startMesos(site, ...UP));
        expectSettled(site);
    });
});

describeOnHosts("a production that c5ccdbd has begun", () => {
    const [jobs, finished] = [30, 14];
    const { pools, frameworks } = baseSite();
    const waits = `[ {job} -le ${finished} ] || until [ -e /srv/go ]; do sleep 1; done`;
    const pilot = {
        ...{ host: MANAGERS, jobs, chunk: 10, eventsPerJob: 1, seed: 1, resources: { memMiB: 20, diskMiB: 20 } },
        // A repeated job would have another result.
        command: `${waits}; echo {seed} $(date +%s%N) >{output}`,
    };
    const sizes = [{ name: "small", cores: 4, cpus: 0.3, memMiB: 128, diskMiB: 200 }];
    const sections = {
        loadBalancer: { hosts: [QUORUM[2]] },
        pools: Object.fromEntries(
            Object.entries(pools).map(([name, pool]) => [name, { ...pool, packages: ["coop-computing-tools"] }]),
        ),
        frameworks: { ...(frameworks as object), workqueue: { roles: ["workqueue"], users: ["nobody"] } },
        workloads: {
            workQueue: { catalog: { hosts: [QUORUM[2]] }, members: [QUORUM[0]], sizes },
            productions: { pilot },
        },
    };
    const site = useSiteOf("c5ccdbd", sections, { web });
    const readResults = async () =>
        (await on(MANAGERS, "cat /var/lib/mesos-campaign/production-pilot/current/results/*")).trim().split("\n");

    test("continues after the upgrade, and repeats no finished job", async () => {
        const isHalfDone = async () => (await campaign("production"))?.tasks.done === finished || undefined;
        await eventually(`${finished} jobs are done`, isHalfDone, { timeoutSec: 180, everyMs: 1000 });
        const [results, processes] = [await readResults(), await listProcesses()];
        expect(mesos(site, "preview")).toMatch(/up to 6 /);
        mesos(site, ...UP, "--refresh");
        await Promise.all(AGENTS.map((host) => on(host, "touch /srv/go")));
        mesos(site, "run", "pilot", "--wait");
        const all = await readResults();
        expect(all.slice(0, finished)).toEqual(results);
        expect(all.map((line) => parseInt(line))).toEqual(Array.from({ length: jobs }, (_, index) => index + 1));
        expect(await listProcesses()).toEqual(processes);
        expectSettled(site);
    });
});

describeOnHosts.each(OLDER_RELEASES)("a site of %s", (release) => {
    const site = useSiteOf(release, { loadBalancer: { hosts: [QUORUM[2]] } }, { web });

    test("is upgraded without a restart of a task", async () => {
        const before = await listProcesses();
        mesos(site, ...UP, "--refresh");
        expect(await listProcesses()).toEqual(before);
        expectSettled(site);
    });
});

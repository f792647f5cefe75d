/**
 * The README's stack file with some work, and without a field about security. It is deployed five years ago, and gets no further `up`.
 * The file does not name this machine, which therefore is both the administrator's laptop and a host outside the site.
 */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { parse } from "yaml";
import { mesosDistribution } from "../../lab/site";
import { schedulerSource } from "../../lab/schedulers";
import { Capture } from "../e2e/support/capture";
import { addressOf, AGENTS, HOSTS, lab, on, QUORUM } from "../e2e/support/hosts";
import { DAY_SEC, setPluginClockBack } from "../e2e/support/pastClock";
import { copyDir, ROOT } from "../e2e/support/places";
import { listeningPorts } from "../e2e/support/ports";
import { keyFile, setUpBackups } from "../e2e/support/rebuild";
import { forgetStack, initStack, lose } from "../e2e/support/rescue";
import { readGeneratedSecrets } from "../e2e/support/secrets";
import { siteFetch } from "../e2e/support/siteFetch";
import { baseSite, declare, exportState, type Site, upWith } from "../e2e/support/stack";
import { NO_SITE, startFrom } from "../e2e/support/startingPoints";
import { eventually, tell } from "../e2e/support/steps";
import { mustVerb, tryVerb } from "../e2e/support/verbs";

const APP_NAME = "web.lab.test";
const BACKUP_HOST = "bm7";
const [, , BALANCER] = QUORUM;
const [, , STORE] = AGENTS;
const PATIENCE = { timeoutSec: 240, everyMs: 3000 };
const ZOOKEEPER_PORT = 2181;

let capture: Capture;

startFrom(NO_SITE);

function readReadmeSite(): Site {
    const text = /```yaml\n(config:[^]*?)```/.exec(readFileSync(join(ROOT, "README.md"), "utf8"))?.[1] ?? "";
    return (parse(text) as { config: { "pulumi-mesos:site": Site } }).config["pulumi-mesos:site"];
}

/** Only what is another place: addresses, sources and sizes. */
function moveToLab(site: Site): void {
    const zone = ["rack-a", "rack-b", "rack-c"];
    const net = addressOf(STORE).replace(/\d+$/, "");
    site.hosts = {
        "mesos[1-3]": { kind: "bareMetal", address: `${net}[11-13]`, zone },
        "worker[01-03]": { kind: "bareMetal", address: `${net}[14-16]`, zone },
    };
    Object.assign(site, { cluster: "lab", ssh: baseSite()["ssh"], distribution: mesosDistribution() });
    site.zookeeper["heapMiB"] = 128;
    Object.assign(site.pools["work"] ?? {}, {
        hosts: ["worker[01-03]"],
        resources: { cpus: 2, memMiB: 2048, diskMiB: 8192 },
        systemdSupport: false,
    });
}

async function addWork(site: Site): Promise<void> {
    for (const name of ["services", "production", "builds"])
        cpSync(join(ROOT, "examples", name), join(copyDir(), "lab-work", name), { recursive: true });
    const app = join(copyDir(), "lab-work/services/apps/web.yaml");
    writeFileSync(app, readFileSync(app, "utf8").replace("external}", `external, HAPROXY_0_VHOST: ${APP_NAME}}`));
    const readWorkloads = (name: string) =>
        (parse(readFileSync(join(ROOT, "examples", name, "site.yaml"), "utf8").replaceAll("bm6", "worker03")) as Site)[
            "workloads"
        ] as Record<string, Record<string, Record<string, object>>>;
    const { workQueue, productions } = readWorkloads("production");
    const { builds } = readWorkloads("builds");
    Object.assign(builds?.["builders"]?.["lab"] ?? {}, { pool: "work" });
    Object.assign(site.pools["work"] ?? {}, {
        packages: ["coop-computing-tools"],
        setup: [{ name: "upstream", scriptFile: "lab-work/builds/upstream.sh" }],
    });
    Object.assign(site, {
        frameworks: {
            marathon: { roles: ["services"] },
            metronome: { roles: ["jobs"] },
            workqueue: { roles: ["workqueue"] },
        },
        marathon: { members: ["mesos1"], ...schedulerSource("marathon") },
        metronome: { members: ["mesos2"], ...schedulerSource("metronome") },
        loadBalancer: { hosts: ["mesos3"] },
        apps: ["lab-work/services/apps"],
        jobs: ["lab-work/services/jobs"],
        workloads: {
            workQueue: { ...workQueue, catalog: { hosts: ["mesos3"] }, members: ["mesos1"] },
            productions: { pilot: { ...productions?.["pilot"], jobs: 8 } },
            builds,
        },
        backup: { ...(await setUpBackups()), to: `ssh://root@${addressOf(BACKUP_HOST)}/srv/backups` },
    });
}

beforeAll(async () => {
    await lab("up", String(HOSTS.length));
    await lab("add", BACKUP_HOST);
    const site = readReadmeSite();
    moveToLab(site);
    await addWork(site);
    declare((declared) => {
        for (const key of Object.keys(declared)) Reflect.deleteProperty(declared, key);
        Object.assign(declared, site);
    });
    await forgetStack();
    await initStack();
    // SSH and the lab's packages.
    capture = await Capture.start(join(copyDir(), "bridge.pcap"), [22, 8213]);
});

async function expectAppAndJob(): Promise<void> {
    const isServed = async (): Promise<true | undefined> => {
        const answer = await siteFetch(`http://${addressOf(BALANCER)}/`, { headers: { Host: APP_NAME }, ca: "" });
        return (await answer.text()).startsWith("Hello from") || undefined;
    };
    await eventually("the load balancer serves the app", isServed, PATIENCE);
    expect(JSON.parse(await mustVerb("run", "disk-report", "--force", "--wait", "--json"))).toMatchObject({
        state: "succeeded",
    });
}

async function expectHealthy(): Promise<void> {
    let text = "";
    const isHealthy = async (): Promise<true | undefined> => {
        ({ text } = await tryVerb("status"));
        return /^healthy$/m.test(text) || undefined;
    };
    await eventually("the site is healthy", isHealthy, PATIENCE, () => text);
}

const readResults = (): Promise<string> =>
    on(STORE, "find /var/lib /srv -name results.sha256 -path '*pilot*' -exec cat {} +");

test("five years after its only up, the site serves, runs jobs, builds and simulates", async () => {
    await upWith({ env: setPluginClockBack(5 * 366 * DAY_SEC), timeoutSec: 1500 });
    const start = await on(STORE, "openssl x509 -noout -startdate -in /etc/mesos/agent-tls-certificate.pem");
    expect(new Date(start.replace("notBefore=", "")).getFullYear()).toBeLessThanOrEqual(new Date().getFullYear() - 5);
    await expectAppAndJob();
    await mustVerb("build", "daily.lab");
    await mustVerb("run", "pilot", "--wait");
    expect(await readResults()).not.toBe("");
    expect(await mustVerb("logs", "/web")).not.toBe("");
    await mustVerb("backup");
});

test("each framework's tasks have a user of their own", async () => {
    const list = (host: string): Promise<string> => on(host, "ps -eo user:32=,args= | grep '[h]ttp.server' || true");
    const users = (await Promise.all(AGENTS.map(list))).join("").match(/^\S+/gm);
    expect(new Set(users)).toEqual(new Set(["task-marathon"]));
});

test("the only secrets on the wire were ZooKeeper's passwords", async () => {
    const secrets = readGeneratedSecrets((await exportState("--show-secrets")).resources);
    const { [ZOOKEEPER_PORT]: atZooKeeper = [], ...elsewhere } = await capture.find(secrets);
    expect(elsewhere).toEqual({});
    expect(atZooKeeper).toContain("zookeeper-digest");
    expect(atZooKeeper.filter((name) => !name.includes("zookeeper"))).toEqual([]);
});

const isReachable = (host: string, port: number): Promise<boolean> =>
    new Promise((resolve) => {
        const socket = connect({ host: addressOf(host), port, timeout: 3000 });
        const end = (isOpen: boolean): void => {
            socket.destroy();
            resolve(isOpen);
        };
        socket.once("connect", () => end(true));
        for (const event of ["timeout", "error"]) socket.once(event, () => end(false));
    });

test("from outside, only the load balancer can be reached", async () => {
    const reachable: string[] = [];
    for (const host of HOSTS) {
        const ports = await listeningPorts(host, Infinity);
        const answers = await Promise.all(ports.map((port) => isReachable(host, port)));
        tell(`${host} listens on ${ports.join(", ")}`);
        reachable.push(...ports.filter((_, index) => answers[index]).map((port) => `${host}:${port}`));
    }
    expect(reachable.sort()).toEqual([`${BALANCER}:443`, `${BALANCER}:80`]);
});

test("one restore rebuilds the site, its results and its builds after all hosts and the state are lost", async () => {
    const [results, runs] = [await readResults(), await mustVerb("build", "daily", "--list")];
    await lose(...HOSTS);
    await forgetStack();
    const summary = await mustVerb("restore", "-i", keyFile());
    tell(summary);
    await expectAppAndJob();
    expect(summary).toMatch(/^releases: on hold.* --resume`$/m);
    expect(await mustVerb("build", "daily", "--list")).toContain("all releases are on hold");
    await mustVerb("build", "daily", "--resume");
    expect([await readResults(), await mustVerb("build", "daily", "--list")]).toEqual([results, runs]);
    await expectHealthy();
});

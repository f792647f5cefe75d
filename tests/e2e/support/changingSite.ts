/** A site with work on it whose servers come and go, and what must hold for it whatever happens. */
import { leaderBy, openSession, zookeeperMode } from "./endpoints";
import { addressOf, AGENTS, HOSTS, lab, on, PREFIX, QUORUM } from "./hosts";
import { healthy } from "./site";
import { siteFetch } from "./siteFetch";
import { pulumi, type Site, up } from "./stack";
import { eventually, pause } from "./steps";
import { declareServices, MARATHON_PORT, marathonPassword, write } from "./work";

/** The consents that replacing a server needs while it is down. */
export const consentToReplace = (lost: string) => ({ PULUMI_MESOS_CONFIRM: `lab:outage:zookeeper,lab:forget:${lost}` });
/** The only agent of the pool `relval`. */
export const VOLUME_HOST = AGENTS[2];
const VOLUME_FILE = "/var/lib/mesos/agent/volumes/roles/services/e2e_db#data#*/rows";
const WEB_INSTANCES = 2;
const ZONES = ["zone-a", "zone-b", "zone-c"];

const web = (version: string) => ({
    id: "/e2e/web",
    cmd: version === "broken" ? "exit 1" : `echo ${version} >index.html; exec python3 -m http.server $PORT0`,
    cpus: 0.1,
    mem: 64,
    instances: WEB_INSTANCES,
    constraints: [["type", "LIKE", "build"]],
    portDefinitions: [{ port: 0 }],
    healthChecks: [
        {
            protocol: "HTTP",
            path: "/",
            gracePeriodSeconds: 20,
            intervalSeconds: 3,
            timeoutSeconds: 2,
            maxConsecutiveFailures: 10,
        },
    ],
    unreachableStrategy: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 },
});

/** It writes its file only on an empty volume. */
const database = {
    id: "/e2e/db",
    cmd: "test -e data/rows || cat /proc/sys/kernel/random/uuid >data/rows; sync; exec sleep 100000",
    cpus: 0.1,
    mem: 32,
    constraints: [["type", "LIKE", "relval"]],
    container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }] },
};

const job = (id: string) => ({ id, run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 } });

export class ChangingSite {
    /** Marathon is on the first two, Metronome on the third. The first one is never replaced: the tests find the leader through it. */
    public readonly servers: string[] = [...QUORUM];
    public readonly agents: string[] = [...AGENTS];
    public settings = {
        maxCompletedFrameworks: 50,
        version: "v1",
    };
    private readonly ids = new Map<string, number>(QUORUM.map((host, index) => [host, index + 1]));
    private lastNumber = HOSTS.length;
    private rows = "";

    /** Makes another host of the lab. */
    private async addHost(): Promise<string> {
        const host = `${PREFIX}${(this.lastNumber += 1)}`;
        await lab("add", host);
        return host;
    }

    private describeSite(site: Site): void {
        const { servers, agents, settings, ids } = this;
        const entryOf = (host: string, index: number) =>
            [host, { kind: "bareMetal", address: addressOf(host), zone: ZONES[index % 3] }] as const;
        site.hosts = Object.fromEntries([...servers.map(entryOf), ...agents.map(entryOf)]);
        site.zookeeper.members = Object.fromEntries(servers.map((host) => [host, ids.get(host) ?? 0]));
        site.zookeeper["retiredIds"] = [...ids].filter(([host]) => !servers.includes(host)).map(([, id]) => id);
        const { maxCompletedFrameworks } = settings;
        // Lost agents are noticed within seconds.
        Object.assign(site.masters, {
            members: servers,
            maxCompletedFrameworks,
            agentPingTimeoutSec: 5,
            maxAgentPingTimeouts: 4,
        });
        Object.assign(site.pools["build"] ?? {}, { hosts: agents.filter((host) => host !== VOLUME_HOST) });
        Object.assign(site["marathon"] as object, { members: servers.slice(0, 2) });
        Object.assign(site["metronome"] as object, { members: servers.slice(2) });
    }

    public declare(changes: Partial<ChangingSite["settings"]> = {}): void {
        this.settings = { ...this.settings, ...changes };
        write("apps", "web", web(this.settings.version));
        write("apps", "db", database);
        write("jobs", "always", job("e2e-always"));
        declareServices({ timeoutSec: 120 }, (site) => this.describeSite(site));
    }

    public async start(): Promise<void> {
        this.declare();
        await up();
        this.rows = await eventually("the database has written its file", () =>
            on(VOLUME_HOST, `cat ${VOLUME_FILE}`).catch(() => undefined),
        );
    }

    /** Puts a new host in a server's place in the stack file. */
    public async declareSuccessor(server: string): Promise<string> {
        const host = await this.addHost();
        this.servers[this.servers.indexOf(server)] = host;
        this.ids.set(host, Math.max(...this.ids.values()) + 1);
        this.declare();
        return host;
    }

    /** Ids of the running tasks, by Marathon's word. */
    public async listTasks(): Promise<string[]> {
        const login = Buffer.from(`marathon:${await marathonPassword()}`).toString("base64");
        const headers = { Accept: "application/json", Authorization: `Basic ${login}` };
        const ask = async (): Promise<{ id: string; state: string }[] | undefined> => {
            const url = `https://${addressOf(QUORUM[0])}:${MARATHON_PORT}/v2/tasks`;
            const answer = await siteFetch(url, { headers, signal: AbortSignal.timeout(5000) });
            return ((await answer.json()) as { tasks?: { id: string; state: string }[] }).tasks;
        };
        const tasks = await eventually("Marathon answers", () => ask().catch(() => undefined), { timeoutSec: 120 });
        return tasks.flatMap(({ id, state }) => (state === "TASK_RUNNING" ? [id] : [])).sort();
    }

    /** The number of nodes with which masters stand for election, and with which they take part in the registry's quorum. */
    public async countMasterNodes(): Promise<{ candidates: number; replicas: number }> {
        const session = await openSession(this.servers);
        try {
            const candidates = (await session.getChildren("/mesos")).filter((name) => name.startsWith("json.info_"));
            return {
                candidates: candidates.length,
                replicas: (await session.getChildren("/mesos/log_replicas")).length,
            };
        } finally {
            await session.close();
        }
    }

    public async waitUntilWorking(): Promise<void> {
        await healthy(this.agents, { quorum: this.servers });
        let tasks: string[] = [];
        const isComplete = async () =>
            (tasks = await this.listTasks()).length === WEB_INSTANCES + 1 ? true : undefined;
        await eventually("all instances run", isComplete, { timeoutSec: 120, everyMs: 1000 }, () => tasks.join(" "));
    }

    /** One `up` converges, the next preview is empty, the work runs and the volume has its data. */
    public async expectConverged(): Promise<void> {
        await up("--refresh");
        const { code, text } = await pulumi(["preview", "--refresh", "--expect-no-changes", "--non-interactive"]);
        expect({ code, text }).toEqual({ code: 0, text: expect.not.stringContaining("pending") as string });
        await this.waitUntilWorking();
        expect(await on(VOLUME_HOST, `cat ${VOLUME_FILE}`)).toBe(this.rows);
    }

    /** @returns what was seen if two servers led ZooKeeper or the masters in two samples in a row, while `work` was done */
    public async findTwoLeaders(work: () => Promise<void>): Promise<string[]> {
        const stop = new AbortController();
        const seen: string[] = [];
        const watch = async (title: string, leads: (host: string) => Promise<boolean>): Promise<void> => {
            for (let previous = ""; !stop.signal.aborted; await pause(300)) {
                const hosts = [...this.ids.keys()];
                const answers = await Promise.all(hosts.map(leads));
                const leaders = hosts.filter((_, index) => answers[index]).join(" and ");
                if (leaders.includes(" and ") && leaders === previous) seen.push(`${title}: ${leaders}`);
                previous = leaders;
            }
        };
        const watching = Promise.all([
            watch("ZooKeeper", async (host) => (await zookeeperMode(host)) === "leader"),
            watch("masters", async (host) => (await leaderBy(host)).leader === host),
        ]);
        try {
            await work();
        } finally {
            stop.abort();
            await watching;
        }
        return seen;
    }
}

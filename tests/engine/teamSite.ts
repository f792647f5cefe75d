/** The simulated site of `teamEvents`: the real command and engine, fake hosts with the real lock, and the lab's Marathon. */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { listTree } from "../../common/listTree";
import { expandRanges } from "../../site/hostRanges";
import { LARGE_SITE_HOSTS } from "../../stack/deploy/bulk";
import { writeLockSsh } from "../fakes/lockHosts";
import { FakeMarathon } from "../fakes/marathon";
import { createAgeKey } from "../support/team";
import { Stack } from "./stack";

export interface Declaration {
    /** Versions by name. The version `sick` never becomes healthy. */
    readonly apps: Readonly<Record<string, string>>;
    /** A host's address follows from the digit in its name. */
    readonly agents: readonly string[];
    readonly offline: readonly string[];
    readonly rack: string;
    /** Each has a generated secret. */
    readonly principals: readonly string[];
    readonly confirm?: string;
    /** That of the certificate authority. @default - the site sets nothing about certificates */
    readonly generation?: number;
    /** `gcDiskHeadroom` of a further pool, large enough to be updated in bulk. @default - there is no such pool */
    readonly fleetFlag?: number;
}

export const AGENTS = ["w1", "w2", "w3", "w4"];
const FLEET = `f[1-${LARGE_SITE_HOSTS}]`;
const addressOf = (host: string): string => `192.0.2.1${host.slice(-1)}`;

export class TeamSite {
    public readonly stack = new Stack({}, { hasOwnProcesses: true });
    public readonly marathon = new FakeMarathon();
    public readonly dead = new Set<string>();
    public readonly store = this.pathOf("backups");
    public readonly keyFile = this.pathOf("age.key");
    private readonly recipient = createAgeKey(this.keyFile);
    private readonly stateFile = this.pathOf("state/.pulumi/stacks/pulumi-mesos/test.json");
    private url = "";

    private pathOf(name: string): string {
        return join(this.stack.dir, name);
    }

    public async start(): Promise<void> {
        this.url = await this.marathon.start();
        writeLockSsh(this.stack.tools);
    }

    public async stop(): Promise<void> {
        await this.marathon.stop();
        this.stack.remove();
    }

    public write({ apps, agents, offline, rack, principals, confirm, generation, fleetFlag }: Declaration): void {
        const resources = { cpus: 4, memMiB: 4096, diskMiB: 4096 };
        const describeHost = (host: string) =>
            [
                host,
                { kind: "bareMetal", address: addressOf(host), offline: offline.includes(host) || undefined },
            ] as const;
        this.stack.declare({
            cluster: "team",
            confirm,
            distribution: { kind: "installed" },
            hosts: {
                m2: { kind: "bareMetal", address: "192.0.2.2" },
                ...Object.fromEntries(agents.map(describeHost)),
                [FLEET]: fleetFlag && { kind: "bareMetal", address: `198.51.100.[1-${LARGE_SITE_HOSTS}]` },
            },
            zookeeper: { members: { m2: 1 } },
            masters: { members: ["m2"] },
            certificates: generation && { days: 90, authority: { generation, overlapHours: 0 } },
            pools: {
                work: { hosts: agents, attributes: { rack }, resources },
                fleet: fleetFlag && { hosts: [FLEET], resources, maxUnavailable: 20, gcDiskHeadroom: fleetFlag },
            },
            frameworks: Object.fromEntries(principals.map((name) => [name, { roles: [name] }])),
            marathon: { existing: { urls: [this.url] } },
            apps: ["apps"],
            backup: { recipients: [this.recipient], to: this.store },
        });
        rmSync(this.pathOf("apps"), { recursive: true, force: true });
        mkdirSync(this.pathOf("apps"));
        for (const [id, cmd] of Object.entries(apps)) {
            const labels = cmd === "sick" ? { TEST_NEVER_HEALTHY: "true" } : {};
            const healthChecks = [{ protocol: "COMMAND", command: { value: "true" } }];
            writeFileSync(
                this.pathOf(`apps/${id}.json`),
                JSON.stringify({ id: `/${id}`, cmd, cpus: 0.1, mem: 32, labels, healthChecks }),
            );
        }
    }

    public setDead(host: string, isDead: boolean): void {
        if (this.dead.has(host) === isDead) return;
        this.dead[isDead ? "add" : "delete"](host);
        this.stack.setDead(host, isDead);
        const mark = join(this.stack.tools, `${addressOf(host)}.down`);
        if (isDead) writeFileSync(mark, "");
        else rmSync(mark);
    }

    /** Changes with each step that the engine records. */
    public readStateTime(): number | undefined {
        return statSync(this.stateFile, { throwIfNoEntry: false })?.mtimeMs;
    }

    /** Makes the servers' certificates due, but not that of the authority. */
    public ageCertificates(): void {
        const soon = new Date(Date.now() + 86_400_000).toISOString();
        const age = (date: string) => (Date.parse(date) < Date.now() + 91 * 86_400_000 ? soon : date);
        writeFileSync(this.stateFile, readFileSync(this.stateFile, "utf8").replace(/(?<="notAfter": ?")[^"]+/g, age));
    }

    /** As if all runs so far had been on another machine. */
    public moveLocks(machine = "runner-0"): void {
        for (const name of listTree(this.stack.tools).filter((one) => one.endsWith("/history"))) {
            const file = join(this.stack.tools, name);
            writeFileSync(file, readFileSync(file, "utf8").replaceAll(`@${hostname()}"`, `@${machine}"`));
        }
        const folder = this.pathOf("state/.pulumi/locks");
        for (const name of existsSync(folder) ? listTree(folder).filter((one) => one.endsWith(".json")) : []) {
            const file = join(folder, name);
            const lock = JSON.parse(readFileSync(file, "utf8")) as object;
            writeFileSync(file, JSON.stringify({ ...lock, hostname: machine }));
        }
    }

    public readApps(): Record<string, unknown> {
        return Object.fromEntries(
            Array.from(this.marathon.marathon.specs.values(), ({ id, definition }) => [id.slice(1), definition["cmd"]]),
        );
    }

    public wasSetUp(host: string): boolean {
        return existsSync(join(this.stack.hosts, `at-${addressOf(host)}`));
    }

    /** @returns undefined for a host without an agent */
    public readRack(host: string): string | undefined {
        if (!this.wasSetUp(host)) return undefined;
        return /rack:(\w+)/.exec(this.stack.readFile(host, "/etc/mesos/agent.env"))?.[1];
    }

    /** The different values on the hosts of the large pool. */
    public readFleetFlags(): number[] {
        const texts = expandRanges([FLEET]).map((host) => readFileSync(join(this.stack.hosts, `${host}.json`), "utf8"));
        return [...new Set(texts.flatMap((text) => /GC_DISK_HEADROOM=([\d.]+)/.exec(text)?.[1] ?? []).map(Number))];
    }

    /** What runs, and the marks that the state has. */
    public describe(): string {
        const marks = readFileSync(this.stateFile, "utf8").match(/"offline": ?true|GeneratedSecret::[\w-]+/g);
        return JSON.stringify([this.readApps(), AGENTS.map((host) => this.readRack(host)), [...new Set(marks)].sort()]);
    }
}

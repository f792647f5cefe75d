/** The search of a site's weeks on simulated hosts. The command, the engine, the program and the plugin are the real ones. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { asObject } from "../../common/json";
import { SimulatedCluster } from "../fakes/site/cluster";
import type { SimulatedHost } from "../fakes/site/host";
import { listResults } from "../fakes/site/work";
import { type Declaration, declareFirst, listHosts, numberOf, without } from "../support/weeks/edits";
import { describeSite, writeApps } from "../support/weeks/files";
import type { AppInstance, Build, HostView, SearchedSite } from "../support/weeks/site";
import { Command } from "./command";
import { shared } from "./shared";
import { LAB, Stack } from "./stack";

const root = join(__dirname, "..", "..");

const addressOf = (host: string): string => `192.0.2.${10 + numberOf(host)}`;

/** Simulated servers are healthy at once or never, so a fault need not take five minutes to show. */
const HEALTH = { healthTimeoutSec: 90 };

export class SimulatedSite implements SearchedSite {
    public readonly prefix = "bm";
    public readonly settleSec = 40;
    private readonly stack = new Stack(LAB);
    private readonly cluster = new SimulatedCluster(this.stack.tools);

    public async open(): Promise<void> {
        const file = join(this.stack.dir, "Pulumi.yaml");
        const plugins = { providers: [{ name: "mesos", path: join(root, "bin", "plugin") }] };
        writeFileSync(file, stringify({ ...(parse(readFileSync(file, "utf8")) as object), plugins }));
        for (const host of listHosts(declareFirst(this.prefix))) await this.addHost(host);
        await this.cluster.start();
    }

    /** @returns what the simulation could not answer */
    public close(): readonly string[] {
        this.cluster.stop();
        this.stack.remove();
        return this.cluster.ssh.gaps;
    }

    private findHost(name: string): SimulatedHost {
        const host = this.cluster.hosts.get(name);
        if (host === undefined) throw new Error(`there is no host ${name}`);
        return host;
    }

    public addHost(host: string): Promise<void> {
        return Promise.resolve(this.cluster.addHost(host, addressOf(host)));
    }

    public removeHost(host: string): Promise<void> {
        return Promise.resolve(void this.cluster.hosts.delete(host));
    }

    public setReadOnly(host: string, isReadOnly: boolean): Promise<void> {
        this.findHost(host).isReadOnly = isReadOnly;
        return Promise.resolve();
    }

    public writeFiles(declaration: Declaration): void {
        const site = describeSite(declaration, addressOf, "/srv/upstream");
        this.cluster.apps.leaving = without([...this.cluster.hosts.keys()], ...declaration.agents);
        writeApps(this.stack.dir, declaration);
        this.stack.declare({
            ...LAB,
            ...site,
            ssh: { user: "root" },
            zookeeper: { ...site.zookeeper, ...HEALTH },
            masters: { ...site.masters, ...HEALTH },
            marathon: { ...site.marathon, ...HEALTH, timeoutSec: 90 },
            // The simulated masters make no offers.
            pools: { build: { ...site.pools.build, ...HEALTH, drainGraceSec: 180, testTasks: false } },
        });
    }

    public start(args: readonly string[], env: NodeJS.ProcessEnv): Command {
        return new Command(args, this.stack.dir, {
            ...this.stack.env(),
            ...env,
            NODE_OPTIONS: `--require ${join(shared().dir, "siteNetwork.js")}`,
            SIMULATED_PORTS: this.cluster.ports.folder,
        });
    }

    public startBuild(): Promise<void> {
        return Promise.resolve(this.cluster.work.startBuild(this.cluster.listHosts()));
    }

    public releaseBuilds(): Promise<void> {
        return Promise.resolve(this.cluster.work.releaseBuilds());
    }

    public listBuilds(host: string): Promise<readonly Build[] | undefined> {
        const { work } = this.cluster;
        return Promise.resolve(work.storeHost?.name === host ? work.listBuilds(work.storeHost) : undefined);
    }

    public listInstances(): Promise<AppInstance[]> {
        const instances = this.cluster.apps.tasks.flatMap(({ spec, host }) => {
            const { APP: app, VERSION: version } = asObject(spec.definition["env"]);
            return typeof app === "string" ? { app, version: Number(version), host: host.name } : [];
        });
        return Promise.resolve(instances);
    }

    public addRow(app: string, row: string): Promise<readonly string[] | undefined> {
        const rows = this.cluster.apps.tasks.find(({ spec }) => spec.id === `/${app}`)?.rows;
        rows?.push(row);
        return Promise.resolve(rows && [...rows]);
    }

    public lookAt(name: string): Promise<HostView> {
        const host = this.findHost(name);
        const units = [...host.units].flatMap(([unit, { process }]) => (process ? unit.replace(".service", "") : []));
        return Promise.resolve({ units, results: listResults(host), starts: [...host.starts] });
    }

    public listActiveAgents(): Promise<string[]> {
        const { hosts, masters } = this.cluster;
        return Promise.resolve([...hosts.keys()].filter((host) => masters.findActive(host)));
    }

    public listLeaders(): ReturnType<SearchedSite["listLeaders"]> {
        const { zookeeper, masters } = this.cluster;
        const { leader } = masters.mesos;
        return Promise.resolve({
            ZooKeeper: [...zookeeper.leaders.keys()].map(({ name }) => name),
            "the masters": leader === undefined ? [] : [leader],
        });
    }
}

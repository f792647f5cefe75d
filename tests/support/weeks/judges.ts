/** What must hold during and after each step. The judges ask the hosts and the work itself, never the product. */
import { setTimeout as sleep } from "node:timers/promises";
import { pollUntil } from "../../../common/poll";
import { type Declaration, listDatabases, listMarathons, listMasters, WEB, without } from "./edits";
import { WEB_INSTANCES } from "./files";
import { Finding, type HostView, type SearchedSite } from "./site";

const WATCH_MS = 500;
/** Samples in a row. Fewer can be a change between two questions. */
const MIN_SAMPLES = 3;

const count = (items: readonly string[], item: string): number => items.filter((one) => one === item).length;
const formatList = (items: readonly string[]): string => items.toSorted().join(", ") || "none";

function compare(what: string, found: readonly string[], wanted: readonly string[]): string[] {
    const [is, should] = [formatList(found), formatList(wanted)];
    return is === should ? [] : [`${what}: ${is}; declared: ${should}`];
}

const listUnitHosts = (site: Declaration): Record<string, readonly string[]> => ({
    zookeeper: site.servers,
    "mesos-master": listMasters(site),
    marathon: listMarathons(site),
    "mesos-agent": site.agents,
    "mesos-workqueue": site.servers.slice(1, 2),
    "mesos-campaign-production-mc": [site.hostOf.production],
});

export class Judges {
    /** The last look at each host, also at those that are gone. */
    private readonly views = new Map<string, HostView>();
    /** By database: the rows that it has acknowledged, and where. */
    private readonly databases = new Map<string, { readonly rows: readonly string[]; readonly host: string }>();
    /** For each job whose result was seen: how often it had started by then. */
    private readonly finishedJobs = new Map<string, number>();
    private readonly judgedBuilds = new Set<string>();
    private buildRequests = 0;
    private hasBuild = false;
    private lastRow = 0;

    /** @param hosts all machines that exist */
    public constructor(
        private readonly site: SearchedSite,
        private readonly hosts: ReadonlySet<string>,
    ) {}

    public get volumeHosts(): string[] {
        return Array.from(this.databases.values(), ({ host }) => host);
    }

    public forgetRows(app: string): void {
        this.databases.delete(app);
    }

    public async startBuild(): Promise<void> {
        await this.site.startBuild();
        this.buildRequests++;
        this.hasBuild = true;
    }

    private async lookAtHosts(): Promise<void> {
        await Promise.all([...this.hosts].map(async (host) => this.views.set(host, await this.site.lookAt(host))));
    }

    private countStarts(): Map<string, number> {
        const counts = new Map<string, number>();
        for (const { starts } of this.views.values())
            for (const job of starts) counts.set(job, (counts.get(job) ?? 0) + 1);
        return counts;
    }

    /** From now on, no job that has a result on any host may lose it or start again. */
    public async noteResults(): Promise<void> {
        await this.lookAtHosts();
        const jobs = [...this.views.values()].flatMap(({ results }) => results);
        // Hosts are not read at the same moment, and a job starts before it has a result.
        await this.lookAtHosts();
        const starts = this.countStarts();
        for (const job of jobs) if (!this.finishedJobs.has(job)) this.finishedJobs.set(job, starts.get(job) ?? 0);
    }

    /** A client uses the web app, and the leaders are counted. @throws {Finding} */
    public async watch(work: () => Promise<void>): Promise<void> {
        const stop = new AbortController();
        const faults = new Set<string>();
        const sample = async (): Promise<void> => {
            for (let recent: string[][] = []; !stop.signal.aborted; await sleep(WATCH_MS)) {
                const [instances, leaders] = await Promise.all([this.site.listInstances(), this.site.listLeaders()]);
                const now = Object.entries(leaders).flatMap(([title, hosts]) =>
                    hosts.length > 1 ? `${hosts.join(" and ")} lead ${title} at once` : [],
                );
                if (!instances.some(({ app }) => app === WEB)) now.push("no instance of the web app answers");
                recent = [now, ...recent].slice(0, MIN_SAMPLES);
                for (const fault of now) if (count(recent.flat(), fault) === MIN_SAMPLES) faults.add(fault);
            }
        };
        const sampling = sample();
        await work().finally(() => (stop.abort(), sampling));
        if (faults.size > 0) throw new Finding(`during the step, ${[...faults].join("; ")}`);
    }

    private async checkServices(declared: Declaration): Promise<string[]> {
        await this.lookAtHosts();
        const runs = (unit: string): string[] =>
            [...this.hosts].filter((host) => this.views.get(host)?.units.includes(unit));
        const leaders = Object.entries(await this.site.listLeaders());
        const active = without(declared.agents, ...declared.drained);
        return [
            ...Object.entries(listUnitHosts(declared)).flatMap(([unit, hosts]) =>
                compare(`${unit} runs on`, runs(unit), hosts),
            ),
            ...leaders.flatMap(([title, hosts]) =>
                hosts.length === 1 ? [] : `leaders of ${title}: ${formatList(hosts)}`,
            ),
            ...compare("agents that get tasks", await this.site.listActiveAgents(), active),
        ];
    }

    /** A database waits while its agent is drained. */
    private listServingDatabases(declared: Declaration): string[] {
        return listDatabases(declared).filter((app) => !declared.drained.includes(this.databases.get(app)?.host ?? ""));
    }

    private async checkApps(declared: Declaration): Promise<string[]> {
        const apps = [...Array<string>(WEB_INSTANCES).fill(WEB), ...this.listServingDatabases(declared)];
        const found = (await this.site.listInstances()).map(({ app, version }) => `${app} v${version}`);
        return compare(
            "instances that answer",
            found,
            apps.map((app) => `${app} v${declared.apps[app] ?? 0}`),
        );
    }

    private checkProgress({ hostOf }: Declaration): string[] {
        const isNew = (job: string): boolean => !this.finishedJobs.has(job);
        return this.views.get(hostOf.production)?.results.some(isNew) ? [] : ["the production finishes no more jobs"];
    }

    private async checkStore({ hostOf }: Declaration): Promise<string[]> {
        const builds = await this.site.listBuilds(hostOf.store);
        if (builds === undefined) return [`the build store does not answer on ${hostOf.store}`];
        return builds.flatMap(({ id, state }) => (state === "running" ? `the build ${id} does not end` : []));
    }

    private async judgeRows(declared: Declaration): Promise<string[]> {
        const instances = await this.site.listInstances();
        const faults: string[] = [];
        for (const app of this.listServingDatabases(declared)) {
            const rows = await this.site.addRow(app, `row${++this.lastRow}`);
            const lost = without(this.databases.get(app)?.rows ?? [], ...(rows ?? []));
            if (rows === undefined) faults.push(`${app} takes no row`);
            else if (lost.length > 0) faults.push(`${app} has lost the rows ${formatList(lost)}`);
            const host = instances.find((one) => one.app === app)?.host;
            if (rows !== undefined && host !== undefined) this.databases.set(app, { rows, host });
        }
        return faults;
    }

    private judgeJobs({ hostOf }: Declaration): string[] {
        const results = new Set(this.views.get(hostOf.production)?.results);
        const starts = this.countStarts();
        const jobs = [...this.finishedJobs.keys()];
        const lost = jobs.filter((job) => !results.has(job));
        const repeated = jobs.filter((job) => (starts.get(job) ?? 0) > (this.finishedJobs.get(job) ?? 0));
        // Each fault is reported once.
        for (const job of [...lost, ...repeated]) this.finishedJobs.delete(job);
        return [
            ...(lost.length > 0 ? [`the production has lost the results of the jobs ${formatList(lost)}`] : []),
            ...(repeated.length > 0 ? [`finished jobs have started again: ${formatList(repeated)}`] : []),
        ];
    }

    private async judgeBuilds({ hostOf }: Declaration, mayFail: boolean): Promise<string[]> {
        const builds = ((await this.site.listBuilds(hostOf.store)) ?? []).filter(
            ({ id }) => !this.judgedBuilds.has(id),
        );
        for (const { id } of builds) this.judgedBuilds.add(id);
        const isLost = this.hasBuild && !mayFail && !builds.some(({ state }) => state === "published");
        const starts = this.countStarts().get("build") ?? 0;
        const isRepeated = starts > this.buildRequests;
        [this.hasBuild, this.buildRequests] = [false, Math.max(starts, this.buildRequests)];
        return [
            ...(isLost ? ["the build that ran during the step is not published"] : []),
            ...(isRepeated ? ["a build has started twice"] : []),
        ];
    }

    /**
     * Waits until the site is as declared and at work, and then looks for losses.
     * @param mayLoseBuild a move of the store ends the running builds
     * @throws {Finding}
     */
    public async judge(declared: Declaration, mayLoseBuild = false): Promise<void> {
        await this.site.releaseBuilds();
        await this.noteResults();
        const check = async (): Promise<string[]> => [
            ...(await this.checkServices(declared)),
            ...(await this.checkApps(declared)),
            ...this.checkProgress(declared),
            ...(await this.checkStore(declared)),
        ];
        const { settleSec } = this.site;
        const faults = [
            ...(await pollUntil(settleSec, check, ({ length }) => length === 0, { pauseMs: settleSec * 10 })),
            ...(await this.judgeRows(declared)),
            ...this.judgeJobs(declared),
            ...(await this.judgeBuilds(declared, mayLoseBuild)),
        ];
        if (faults.length > 0) throw new Finding(faults.join("\n"));
    }
}

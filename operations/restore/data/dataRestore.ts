/** Puts `backup.data` in place before its apps start: directories before their agents, volumes before Marathon knows them. */
import { type App, factsFromFlags, normalizeApp, normalizePod } from "../../../definitions/marathon";
import type { InstanceRecord } from "../../../clients/marathon/storage/instances";
import { nameOf } from "../../../clients/pulumiUrn";
import type { NodeTree } from "../../../clients/zookeeper/tree";
import { firstLine, UserError } from "../../../common/errors";
import { formatCount, formatNames } from "../../../common/wording";
import type { HostSpec } from "../../../site/plan/types";
import type { WorkPlan } from "../../../site/plan/work";
import { listItems } from "../../../stack/declaredWork";
import type { StackState } from "../../../stack/pulumiStack";
import { readWork } from "../catchUp/compare";
import { controlHolds, surveyHolds } from "../catchUp/holds";
import type { FoundInstance } from "../catchUp/instances";
import { readAgentId, runOnEach } from "../../rescue/hosts";
import { type ReachableServices, selectTargets, serviceName } from "../reachable";
import type { RestoreOptions } from "../restorePlan";
import { parseOwnState, type RescueContext } from "../../rescue/site";
import { connectToMarathon, waitForApps } from "../verify";
import {
    type DataRequest,
    findNamed,
    matchDirectories,
    mayReplace,
    placeNamed,
    selectDataSets,
    selectSnapshots,
} from "../../rescue/data/choose";
import { type DataPlace, HostData, type Snapshot, type Transfer } from "../../rescue/data/hostData";
import { requireNamed } from "./namedSnapshot";
import { pauseApp } from "./pauseApp";
import { countMissing, isOutdated, listFillable, planVolumes, sharesVolumes, type VolumeQuestion } from "./planVolumes";
import { claimSeries, confirmRollback, logTransfers, probeTransfers, runTransfers } from "./transfers";
import { VolumeKeeper } from "./volumeKeeper";

/** What a restore does for one entry. */
interface DataPlan {
    readonly transfers: readonly Transfer[];
    readonly apply: () => Promise<void>;
}

export class DataRestore {
    /** Those that do not stop the restore. */
    public readonly problems: string[] = [];
    private readonly request: DataRequest;
    private stores: readonly HostData[];
    private work: WorkPlan | undefined;
    private keeper: VolumeKeeper | undefined;
    private hasTransfers = false;

    public constructor(
        private readonly context: RescueContext,
        { data = {} }: Pick<RestoreOptions, "data">,
        private readonly state: StackState,
        private readonly services: ReachableServices,
    ) {
        this.request = data;
        this.stores = selectDataSets(context.site, data).map(
            (set) => new HostData(context.site.plan, set, services.silentHosts),
        );
    }

    public get hosts(): string[] {
        return this.stores.flatMap((store) => store.hosts);
    }

    private get isNamed(): boolean {
        return this.request.name !== undefined;
    }

    private note({ set }: HostData, text: string): void {
        this.context.progress.conclude(`data ${set.name}: ${text}`);
    }

    private findDefinition(id: string | undefined): App | undefined {
        const { site } = this.context;
        const work = (this.work ??= readWork(site, parseOwnState(site, this.state.text)));
        const item = listItems(work).find((one) => one.id === id);
        const facts = { ...factsFromFlags(work.marathon), enforcedGroups: work.marathon?.enforcedGroups };
        return item && (item.kind === "app" ? normalizeApp : normalizePod)(item.definition, facts);
    }

    private async listLatest(store: HostData): Promise<Snapshot[]> {
        return selectSnapshots(await store.listSnapshots(), this.request.at);
    }

    /** Into directories and volumes that a running task may have. */
    private async refill(store: HostData, transfers: readonly Transfer[]): Promise<void> {
        const idle = this.isNamed ? (await this.listEmptyAgents()).map(({ host }) => host) : [];
        const mayBeInUse = this.isNamed && transfers.some(({ host }) => !idle.includes(host));
        const definition = mayBeInUse ? this.findDefinition(store.set.source.app) : undefined;
        const work = async (): Promise<void> => {
            await runTransfers(this.context, store, transfers);
            await claimSeries(this.context, store, transfers);
        };
        await (definition === undefined ? work() : pauseApp(this.context, definition, work));
    }

    /** The data's agents that have never run, or have lost their disks. @param kind of the data; by default, any */
    public async listEmptyAgents(kind?: "volumes"): Promise<HostSpec[]> {
        const stores = this.stores.filter(({ set }) => kind === undefined || set.source.kind === kind);
        const hosts = new Set(stores.flatMap((store) => store.hosts));
        const agents = this.context.site.plan.pools
            .flatMap((pool) => pool.agents)
            .filter(({ host }) => hosts.has(host));
        const recorded = new Set(this.services.recorded.map(nameOf));
        const areEmpty = await runOnEach(agents, async (agent) => {
            if (!recorded.has(serviceName(this.context.site, agent))) return true;
            return agent.service.kind === "mesosAgent" && (await readAgentId(agent, agent.service.workDir)) === "";
        });
        return agents.filter((_, index) => areEmpty[index]);
    }

    /** Whether a host lacks restic or its agent. */
    public async hasNewHosts(): Promise<boolean> {
        for (const store of this.stores) if ((await store.listBareHosts()).length > 0) return true;
        return (await this.listEmptyAgents()).length > 0;
    }

    /** Names the way out of a failure, which keeps the whole site from coming back. */
    private async forEachPlan(
        kind: "directories" | "volumes",
        work: (plan: DataPlan, store: HostData) => Promise<unknown>,
        saved?: NodeTree,
    ): Promise<void> {
        const areVolumes = kind === "volumes";
        try {
            for (const store of this.stores.filter(({ set }) => (set.source.kind === "volumes") === areVolumes)) {
                const plan = await (areVolumes ? this.planVolumes(store, saved) : this.planDirectories(store));
                await requireNamed(this.context, store, this.request, plan?.transfers ?? []);
                if (plan === undefined || plan.transfers.length === 0) continue;
                this.hasTransfers = true;
                await work(plan, store);
            }
        } catch (error) {
            if (this.isNamed || !(error instanceof UserError)) throw error;
            throw new UserError(
                `${error.message}\n  to start the apps without the data that is still missing, add --no-data`,
            );
        }
    }

    private async planDirectories(store: HostData): Promise<DataPlan | undefined> {
        const { name, hosts } = store.set;
        for (const host of hosts)
            if (!store.hosts.includes(host)) this.note(store, `NOT restored on ${host}, which does not answer`);
        const open: DataPlace[] = [];
        for (const place of await store.inspect()) {
            const { host, path, hasData, isKnown } = place;
            const doubt = `NOT restored, because ${path} on ${host} has files; to replace them: restore --data ${name} --replace ${name}@${host}`;
            if (!hasData || mayReplace(this.request, host)) open.push(place);
            else this.note(store, isKnown ? `left alone on ${host}, which already has the data` : doubt);
        }
        if (open.length === 0) return undefined;
        const [all, latest] = [await store.listSnapshots(), await this.listLatest(store)];
        const matches = placeNamed(
            matchDirectories(hosts, latest, all),
            findNamed(all, this.request.at),
            open.map(({ host }) => host),
        );
        const transfers: Transfer[] = [];
        for (const { host, path } of open) {
            const snapshot = matches.get(host);
            const existing = mayReplace(this.request, host) ? "replace" : "refuse";
            if (snapshot === undefined) this.note(store, `NOT restored on ${host}: there is no snapshot`);
            else transfers.push({ host, path, source: host, snapshot, existing });
        }
        return { transfers, apply: () => this.refill(store, transfers) };
    }

    private async askAboutVolumes(
        store: HostData,
        keeper: VolumeKeeper,
        definition: App,
        saved?: NodeTree,
    ): Promise<VolumeQuestion> {
        const { request } = this;
        const { name } = store.set;
        const { agents, found: all, absent, forgottenIds, nodes } = await keeper.survey(definition.id);
        const declared = this.context.site.plan.pools.flatMap((pool) => pool.agents);
        const hostOf = ({ agent }: Pick<InstanceRecord, "agent">): string | undefined =>
            declared.find(({ service }) => "hostname" in service && service.hostname === agent.hostname)?.host;
        const waiting = absent.filter((instance) => {
            const host = hostOf(instance);
            if (host === undefined || agents.some((agent) => agent.host === host) || mayReplace(request, host))
                return false;
            this.note(
                store,
                `an instance waits for ${host}; to give up its volumes there: restore --data ${name} --replace ${name}@${host}`,
            );
            return true;
        });
        const holders = store.hosts.filter((host) => all.some((instance) => hostOf(instance) === host));
        const inspected = await store.inspect(holders).catch((error: unknown) => {
            if (this.isNamed) throw error;
            this.note(store, `its volumes were not compared with the snapshots: ${firstLine(error)}`);
            return [];
        });
        const placesOf = (one: FoundInstance): DataPlace[] => inspected.filter(({ host }) => host === hostOf(one));
        const outdated = all.filter((one) => isOutdated(one, placesOf(one)));
        // The restore of a whole site records every volume that it finds, so there only the store can tell.
        const givenUp = all.filter(
            (one) =>
                (saved === undefined && forgottenIds.includes(one.id)) ||
                (outdated.includes(one) && all.some((other) => sharesVolumes(one, other) && !outdated.includes(other))),
        );
        const found = all.filter((one) => !givenUp.includes(one));
        for (const { agent } of givenUp)
            this.note(store, `the volumes on ${agent.hostname} were given up, and are not used`);
        for (const host of found.flatMap((one) => (outdated.includes(one) ? (hostOf(one) ?? []) : [])))
            if (!mayReplace(request, host))
                this.problems.push(
                    `data ${name}: ${host} has volumes that were given up, and Marathon may use them; to give them the latest data: restore --data ${name} --replace ${name}@${host}`,
                );
        const places = found.flatMap((one) =>
            placesOf(one).filter(({ source }) => one.volumes.some(({ id }) => id === source)),
        );
        const used = keeper.listUsedVolumes(saved?.size ? saved : nodes, definition.id);
        return { definition, request, agents, found, givenUp, waiting, places, used, hosts: store.hosts };
    }

    /** @param isHeld the restore of the whole site holds Marathon, and releases it */
    private async withoutMarathon(isHeld: boolean, work: () => Promise<void>): Promise<void> {
        const { reachable, errors } = await surveyHolds(this.context.site.plan);
        if (errors.length > 0) throw new UserError(errors.join("\n"));
        const servers = reachable.filter(({ spec }) => spec.service.kind === "marathon");
        try {
            await controlHolds(servers, "hold");
            await work();
        } finally {
            if (!isHeld) await controlHolds(servers, "release");
        }
    }

    private async planVolumes(store: HostData, saved: NodeTree | undefined): Promise<DataPlan | undefined> {
        const { app = "" } = store.set.source;
        const definition = this.findDefinition(app);
        if (definition === undefined) {
            this.note(
                store,
                `NOT restored, because ${app} is not ${this.context.site.site.rehearsal ? "named in --rehearse" : "declared"}`,
            );
            return undefined;
        }
        const keeper = (this.keeper ??= await VolumeKeeper.open(this.context));
        const question = await this.askAboutVolumes(store, keeper, definition, saved);
        const missing = countMissing(question);
        const untouched = question.found.filter((instance) => listFillable(question, instance).length === 0);
        for (const { agent } of untouched) this.note(store, `left alone on ${agent.hostname}, which has the volumes`);
        if (missing === 0 && untouched.length === question.found.length) return undefined;
        const { created, filled } = planVolumes(question, await this.listLatest(store));
        if (created.length < missing)
            this.note(
                store,
                `NOT restored: there is no snapshot for ${formatCount(missing - created.length, "instance")}`,
            );
        const fresh = created.flatMap(({ transfers }) => transfers);
        const kept = question.waiting.map(({ id }) => id);
        const create = async (): Promise<void> => {
            for (const { room, volumeIds, transfers } of created) {
                await keeper.create(definition, room, volumeIds, kept);
                await claimSeries(this.context, store, transfers);
            }
        };
        const apply = async (): Promise<void> => {
            await runTransfers(this.context, store, fresh);
            if (created.length > 0)
                await this.context.progress.runStep(`volumes of ${app}`, () =>
                    this.withoutMarathon(saved !== undefined, create),
                );
            await this.refill(store, filled);
        };
        return { transfers: [...fresh, ...filled], apply };
    }

    private async apply(plan: DataPlan, store: HostData): Promise<void> {
        const losers = await probeTransfers(this.context, store, plan.transfers);
        const isForAll = this.isNamed && this.request.replace === this.request.name;
        if (isForAll && losers.length > 0 && new Set(plan.transfers.map(({ host }) => host)).size > 1)
            await confirmRollback(this.context, store, losers);
        await plan.apply();
    }

    public restoreDirectories(): Promise<void> {
        return this.forEachPlan("directories", (plan, store) => this.apply(plan, store));
    }

    /** @param saved ZooKeeper's data in the backup, while the schedulers are held */
    public restoreVolumes(saved?: NodeTree): Promise<void> {
        return this.forEachPlan("volumes", (plan, store) => this.apply(plan, store), saved);
    }

    /** @throws {UserError} also if the user has named data, and none of it could be restored */
    public async restoreOnRunningSite(): Promise<void> {
        const { site, stack, progress } = this.context;
        await this.restoreDirectories();
        const agents = selectTargets(site, this.services.targets, await this.listEmptyAgents());
        if (agents.length > 0)
            await progress.runStep("agents that receive the data", () => stack.repairResources(agents));
        await this.restoreVolumes();
        if (agents.length === 0) this.requireTransfers();
    }

    private requireTransfers(): void {
        const { name, replace } = this.request;
        if (name === undefined || this.hasTransfers) return;
        const fix =
            replace === undefined
                ? `to move existing data aside, add --replace ${name}@HOST, or for all hosts --replace ${name}`
                : "see pulumi-mesos backup list";
        throw new UserError(["no data was restored", ...this.context.progress.results, `fix: ${fix}`].join("\n  "));
    }

    /** Only hosts can read the snapshots, so it asks those that already have restic. */
    public async preview(): Promise<void> {
        const ready: HostData[] = [];
        for (const store of this.stores) {
            const bare = await store.listBareHosts();
            if (bare.length === 0) ready.push(store);
            else this.note(store, `its snapshots are read once restic is installed on ${formatNames(bare)}`);
        }
        const isComplete = ready.length === this.stores.length;
        this.stores = ready;
        const describe = ({ transfers }: DataPlan, store: HostData): Promise<unknown> => {
            logTransfers(this.context, store, transfers);
            return probeTransfers(this.context, store, transfers);
        };
        await this.forEachPlan("directories", describe);
        if (!this.isNamed || !isComplete) return;
        await this.forEachPlan("volumes", describe);
        this.requireTransfers();
    }

    /** @returns the problems of the data's apps */
    public async waitForApps(): Promise<string[]> {
        const ids = this.stores.flatMap(({ set }) => set.source.app ?? []);
        const marathon = ids.length === 0 ? undefined : await connectToMarathon(this.context);
        if (marathon === undefined) return [];
        const wait = () => waitForApps(marathon, undefined, { only: ids });
        return (await this.context.progress.runStep("apps", wait)).problems;
    }
}

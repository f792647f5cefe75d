/** Reads the queues of all managers that the catalogs list. */
import { messageOf } from "../../../programs/service/process";
import { type DeclaredManagers, placeManagers, readDeclaredManagers, readOwnPassword } from "./declaredManagers";
import type { Backlog } from "./demand";
import { JobLedger } from "./jobs";
import { askCatalog } from "./managers";
import { type ManagerReport, ManagerWatcher } from "./managerWatcher";
import { type Manager, managerId, newestManagers, parseManagers } from "./records";
import type { Size } from "./sizes";
import { describeSoftware, protocolOf } from "./versions";

const TIMEOUT_MS = 2000;
/** Managers that are asked at the same time. */
const CONCURRENCY = 50;

export interface WatcherOptions {
    /** `host:port` each. */
    readonly catalogs: readonly string[];
    /** Pattern for names of projects. */
    readonly projects: RegExp;
    /** Managers that have not reported to a catalog for so long are ignored. */
    readonly staleSec: number;
    readonly password?: string | undefined;
    /** @default - no manager is declared */
    readonly managersFile?: string | undefined;
    /** Of the workers. @default - jobs count with their declared cores */
    readonly sizes?: readonly Size[];
}

export interface CatalogState {
    readonly address: string;
    /** Time of the last answer, milliseconds since 1970. */
    answeredMs?: number;
    error?: string | undefined;
}

export interface ManagerState {
    readonly project: string;
    readonly address: string;
    /** Version and protocol. */
    readonly software?: string;
    readonly waiting: number;
    readonly onWorkers: number;
    readonly workersConnected: number;
    /** Why the manager could not be asked, or gets no workers. The numbers then are the last known ones. */
    readonly error?: string | undefined;
}

/** A record can name another manager's address as its own. That must not count the manager's tasks again. */
const dropRepeated = (reports: readonly ManagerReport[]): ManagerReport[] => [
    ...new Map(reports.map((report) => [`${report.manager.project} ${report.manager.address}`, report])).values(),
];

/** A project has one kind of worker: that of its oldest manager. */
function excludeConflicts(reports: readonly ManagerReport[]): ManagerReport[] {
    const ranked = reports
        .filter(({ groups }) => groups !== undefined)
        .sort((a, b) => a.manager.startedSec - b.manager.startedSec);
    return reports.map((report) => {
        const { manager } = report;
        const first = ranked.find((other) => other.manager.project === manager.project)?.manager ?? manager;
        if (first.system === manager.system && protocolOf(first) === protocolOf(manager)) return report;
        const error = `${manager.address} gets no workers: ${first.address} uses the same project name with ${describeSoftware(first)}; rename one of them`;
        return { ...report, groups: undefined, error };
    });
}

const managerState = ({ manager, queue, error }: ManagerReport): ManagerState => ({
    project: manager.project,
    address: manager.address,
    software: describeSoftware(manager),
    waiting: queue.waiting,
    onWorkers: queue.onWorkers,
    workersConnected: queue.workersConnected,
    error,
});

const formerState = ({ project, address }: Manager): ManagerState => ({
    project,
    address,
    waiting: 0,
    onWorkers: 0,
    workersConnected: 0,
    error: `${address} gets no workers: the stack file has ${project} on another host`,
});

export class QueueWatcher {
    public readonly catalogs: CatalogState[];
    public managers: readonly ManagerState[] = [];
    public declared: DeclaredManagers = new Map();
    /** Kept while no catalog answers. */
    private listedManagers: readonly Manager[] = [];
    /** By {@link managerId}. */
    private readonly watchers = new Map<string, ManagerWatcher>();

    public constructor(private readonly options: WatcherOptions) {
        this.catalogs = options.catalogs.map((address) => ({ address }));
    }

    public async readBacklogs(): Promise<Backlog[]> {
        await this.updateManagers();
        const nowSec = Date.now() / 1000;
        const listed = this.listedManagers.filter(({ heardSec }) => nowSec - heardSec < this.options.staleSec);
        const declared = readDeclaredManagers(this.options.managersFile);
        this.declared = declared;
        const { managers, former } = placeManagers(listed, declared);
        const answers: (ManagerReport | undefined)[] = [];
        for (let start = 0; start < managers.length; start += CONCURRENCY) {
            const batch = managers.slice(start, start + CONCURRENCY);
            answers.push(...(await Promise.all(batch.map((manager) => this.readManager(manager)))));
        }
        const ids = new Set(managers.map(managerId));
        [...this.watchers.keys()].filter((id) => !ids.has(id)).forEach((id) => this.watchers.delete(id));
        const reports = excludeConflicts(dropRepeated(answers.flatMap((answer) => answer ?? [])));
        this.managers = [...reports.map(managerState), ...former.map(formerState)];
        return reports.flatMap(({ manager, queue, groups, ledger, error }) =>
            groups === undefined
                ? []
                : {
                      project: manager.project,
                      manager,
                      isSilent: error !== undefined,
                      queue,
                      groups,
                      jobs: ledger.running,
                      lostCoreSec: ledger.lostCoreSec,
                  },
        );
    }

    private async updateManagers(): Promise<void> {
        const lists = await Promise.all(this.catalogs.map((catalog) => this.readCatalog(catalog)));
        if (lists.some((list) => list !== undefined)) {
            this.listedManagers = newestManagers(lists.flatMap((list) => list ?? []));
        }
    }

    private async readCatalog(catalog: CatalogState): Promise<Manager[] | undefined> {
        try {
            const managers = parseManagers(await askCatalog(catalog.address, TIMEOUT_MS), this.options.projects);
            catalog.answeredMs = Date.now();
            catalog.error = undefined;
            return managers;
        } catch (error) {
            catalog.error = messageOf(error);
            return undefined;
        }
    }

    private async readManager(manager: Manager): Promise<ManagerReport | undefined> {
        const own = manager.declared?.own;
        const password = own === undefined ? this.options.password : readOwnPassword(own);
        if (own !== undefined && password === undefined) return undefined;
        const known = this.watchers.get(managerId(manager));
        const watcher =
            known !== undefined && known.password === password
                ? known
                : new ManagerWatcher(password, new JobLedger(this.options.sizes));
        this.watchers.set(managerId(manager), watcher);
        return watcher.read(manager);
    }
}

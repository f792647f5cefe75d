/** Decides where the missing workers start, and which workers make room for other work. It has no side effects. */
import type { EndedWorker } from "../../../clients/endedWorkers";
import type { Offer, TaskStatus } from "../../../clients/scheduler";
import { demandOfContainer } from "../../../programs/service/containers";
import type { ProjectShare } from "../../../programs/service/frameworkStatus";
import { markOfHost } from "../../../programs/service/managerMark";
import type { Placement } from "../../../programs/service/placing";
import { reachableTasks } from "../../../programs/service/tasks";
import type { Occupant } from "../../../programs/sharing/room";
import type { Survey } from "../../../programs/sharing/survey";
import type { Waiting } from "../../../programs/sharing/waiting";
import { type Notice, Yielding } from "../../../programs/sharing/yielding";
import type { YieldingTracker } from "../../../programs/sharing/yieldLoop";
import type { DeclaredManagers } from "./declaredManagers";
import { missingWorkers, workerKey } from "./demand";
import { DemandTracker } from "./demandTracker";
import { Handover, isProduction } from "./handover";
import { describeOccupants } from "./occupants";
import { type MissingWorkers, placeWorkers, resourcesOfSize } from "./placing";
import { type Config, rolesOf, takesTurns } from "./settings";
import { findSize } from "./sizes";
import { WorkerEnds } from "./workerEnds";
import { chooseWorkerProgram } from "./workerProgram";
import type { Worker } from "./workers";

const nameOf = ({ project, size }: MissingWorkers): string => `project ${project} (${size.name} workers)`;

export class WorkerTracker extends DemandTracker implements YieldingTracker {
    public readonly yielding: Yielding;
    public readonly takesTurns: boolean;
    public declaredManagers: DeclaredManagers = new Map();
    private readonly handover = new Handover();
    private readonly ends = new WorkerEnds();
    private readonly allowedHosts: ReadonlySet<string> | undefined;

    public constructor(protected override readonly config: Config) {
        super(config);
        this.takesTurns = takesTurns(config);
        this.yielding = new Yielding({ ...config, takesTurns: this.takesTurns });
        this.allowedHosts = config.hosts && new Set(config.hosts);
    }

    public get isBusy(): boolean {
        return this.tasks.size > 0 || this.missing.length > 0 || this.yielding.keepsHostsFree;
    }

    private sumCpusByProject(): Map<string, number> {
        const sums = new Map([...this.backlogsByProject.keys()].map((project) => [project, 0]));
        for (const { project, size } of reachableTasks(this.tasks))
            sums.set(project, (sums.get(project) ?? 0) + (findSize(size, this.config.sizes)?.cpus ?? 0));
        return sums;
    }

    public listShares(): ProjectShare[] {
        return [...this.sumCpusByProject()].map(([project, cpus]) => {
            const backlogs = this.backlogsByProject.get(project) ?? [];
            const lostCoreSec = Math.round(backlogs.reduce((sum, backlog) => sum + (backlog.lostCoreSec ?? 0), 0));
            return { role: this.roleOf(project), project, cpus, lostCoreSec };
        });
    }

    /** Mesos chooses the role of an offer. Within it, the project with the fewest CPUs comes first. */
    protected placeTasks(offers: readonly Offer[], nowMs: number): Placement<MissingWorkers> {
        const cpus = this.sumCpusByProject();
        return placeWorkers(this.missing, offers, this.hosts, nowMs, {
            shareOf: ({ project }) => cpus.get(project) ?? 0,
            isAllowed: (kind, { hostname }) =>
                this.allowedHosts?.has(hostname) !== false &&
                this.yielding.admits(nameOf(kind), kind.role, resourcesOfSize(kind.size), hostname),
            onPlaced: (kind, { hostname }) => {
                cpus.set(kind.project, (cpus.get(kind.project) ?? 0) + kind.size.cpus);
                this.yielding.noteStart(nameOf(kind), kind.role, resourcesOfSize(kind.size), hostname);
            },
        });
    }

    public listEnded(project: string, nowMs: number): EndedWorker[] {
        return this.ends.list(project, nowMs);
    }

    protected override onTaskUpdated(worker: Worker, before: Worker | undefined, nowMs: number): void {
        super.onTaskUpdated(worker, before, nowMs);
        if (worker.state === "unreachable" && before?.state === "running")
            this.ends.add(before, { task_id: { value: worker.id }, state: "TASK_LOST" }, nowMs);
    }

    protected override onTaskEnded(worker: Worker, status: TaskStatus, nowMs: number): void {
        super.onTaskEnded(worker, status, nowMs);
        this.ends.add(worker, status, nowMs);
        this.keepRoomForSuccessor(worker);
    }

    /** Small workers would take a large one's place at once, and it would take hours to clear it again. */
    private keepRoomForSuccessor(worker: Worker): void {
        const successor = this.missing.find(
            ({ project, size }) => project === worker.project && size.name === worker.size,
        );
        const host = this.hostOf(worker);
        if (successor === undefined || host === undefined) return;
        if (this.missing.some(({ size }) => size.cpus < successor.size.cpus))
            this.yielding.keepFree(nameOf(successor), host);
    }

    protected describeMissing(kind: MissingWorkers): Omit<Waiting, "count"> {
        const { project, size, role, count, allowsHost } = kind;
        const backlog = this.backlogOf(project);
        const program = chooseWorkerProgram(this.config, project, backlog?.manager.system);
        const container = demandOfContainer(program.container, this.config.volumes.length > 0, size.gpus);
        return {
            name: nameOf(kind),
            project,
            demand: { ...resourcesOfSize(size), instances: count, role, constraints: [], hostPorts: [], container },
            hosts: this.config.hosts,
            excludedHosts: [...this.addresses.keys()].filter((host) => allowsHost?.(host) === false),
        };
    }

    public listOccupants(nowMs: number): Occupant[] {
        const { config, backlogsByProject: backlogs, roleOf, addresses } = this;
        const facts = { sizes: config.sizes, backlogs, roleOf, addresses, hostOf: this.hostOf.bind(this) };
        return describeOccupants(reachableTasks(this.tasks), facts, nowMs);
    }

    private handOver(occupants: readonly Occupant[], canServe: (project: string) => boolean, nowMs: number): Notice[] {
        const shortages = missingWorkers(this.demand, reachableTasks(this.tasks), this.config.sizes, {})
            .filter(({ project }) => canServe(project))
            .map((one) => ({ ...one, key: workerKey(one.project, one.size.name), role: this.roleOf(one.project) }));
        const productions = [...this.backlogsByProject].flatMap(([project, own]) =>
            own.every(isProduction) ? project : [],
        );
        return this.handover.review(shortages, occupants, new Set(productions), nowMs);
    }

    /**
     * The workers of a manager whose campaign has moved. If its host is dead, they wait for it until their connections time out. Meanwhile
     * they would count as the new manager's, and work for the former one again if it returned.
     */
    private evictStranded(occupants: readonly Occupant[]): Notice[] {
        const marks = new Map(Array.from(this.declaredManagers, ([project, { host }]) => [project, markOfHost(host)]));
        return occupants.flatMap((occupant): Notice[] => {
            const hostMark = this.tasks.get(occupant.id)?.hostMark;
            if (hostMark === undefined || hostMark === (marks.get(occupant.project) ?? hostMark)) return [];
            const reason = "because the campaign has moved to another host";
            return [{ kind: "evict", occupant, reason, cause: `it was evicted ${reason}` }];
        });
    }

    /** The caller must pass the notices on. */
    public review(survey: Survey | undefined, occupants: readonly Occupant[], nowMs: number): Notice[] {
        for (const { id, hostname, address } of survey?.agents ?? []) {
            this.hostNames.set(id, hostname);
            this.addresses.set(hostname, address);
        }
        // Workers that cannot serve their project would waste the room.
        const faults = this.describeFaults();
        const canServe = (project = ""): boolean => this.backlogsByProject.has(project) && !faults.has(project);
        const wanted = this.listWaiting(nowMs).filter(({ project }) => canServe(project));
        const notices = this.yielding.review(survey, occupants, wanted, nowMs);
        if (!this.takesTurns) notices.push(...this.handOver(occupants, canServe, nowMs));
        notices.push(...this.evictStranded(occupants));
        if (this.yielding.hasOpened) rolesOf(this.config).forEach((role) => this.reconsiderOffers(role));
        this.ends.noteNotices(notices, this.tasks);
        return notices.filter(({ occupant }) => this.tasks.has(occupant.id));
    }
}

/** Workers, waiting work and a framework that reviews them. */
import type { Demand } from "../../../../definitions/marathon";
import type { AgentState, RoleState } from "../../../../clients/mesos/state";
import { subtract, sum } from "../../../../definitions/placement/amounts";
import type { Occupant } from "../../../../programs/sharing/room";
import type { Waiting } from "../../../../programs/sharing/waiting";
import { type Notice, Yielding, type YieldingConfig } from "../../../../programs/sharing/yielding";

export const size = (cpus: number) => ({ cpus, memMiB: 1000 * cpus, diskMiB: 0, gpus: 0 });
export const role = (name: string, more: Partial<RoleState> = {}): RoleState => ({
    name,
    limits: {},
    guarantees: {},
    consumed: {},
    ...more,
});
export const work = (cpus: number, more: Partial<Waiting> = {}, demand: Partial<Demand> = {}): Waiting => ({
    name: more.project ?? "build",
    count: 1,
    demand: { ...size(cpus), instances: 1, role: "builds", constraints: [], hostPorts: [], ...demand },
    ...more,
});

/** Agents of eight CPUs, named 0, 1 … */
export class Site {
    public occupants: Occupant[] = [];
    /** Running tasks of other schedulers. */
    public others: Pick<Occupant, "agentId" | "size">[] = [];
    public roles = [role("mc")];
    public troubles: Record<string, AgentState["trouble"]> = {};
    public yielding: Yielding;
    public nowMs = 1e6;
    /** From one review to the next. */
    public stepMs = 10_000;
    private serial = 0;

    /** @param ages for each agent, the minutes that the jobs of its workers have run */
    public constructor(
        private readonly ages: readonly (readonly number[])[],
        private readonly config: Partial<YieldingConfig> = {},
    ) {
        this.yielding = this.createLeader();
        ages.forEach((own, host) => own.forEach((age) => this.start(String(host), { coreSec: 60 * age })));
    }

    public createLeader(): Yielding {
        return new Yielding({ filling: { roles: ["mc", "relval"] }, closures: [], takesTurns: true, ...this.config });
    }

    public start(agentId: string, more: Partial<Occupant>): void {
        const usual = { role: "mc", project: "a", size: size(1), coreSec: 0, canFinish: true, isLeaving: false };
        this.occupants.push({ id: String(this.serial++), agentId, ...usual, ...more });
    }

    public get agents(): AgentState[] {
        return this.ages.map((_, index) => {
            const id = String(index);
            const containers = { containerizers: ["mesos"], imageProviders: [] };
            const total = { ...size(8), pool: "", hostname: id, attributes: {}, role: "*", ports: [], containers };
            const free = {
                ...total,
                ...subtract(
                    total,
                    sum([...this.occupants, ...this.others].flatMap((one) => (one.agentId === id ? one.size : []))),
                ),
            };
            return { id, hostname: id, address: "", version: "", total, free, trouble: this.troubles[id] };
        });
    }

    /** Time passes, and evicted workers go. */
    public review(...waiting: Waiting[]): Notice[] {
        const notices = this.yielding.review(
            { agents: this.agents, roles: this.roles, waiting },
            this.occupants,
            [],
            (this.nowMs += this.stepMs),
        );
        const kindOf = (one: Occupant) => notices.find(({ occupant }) => occupant === one)?.kind;
        this.occupants = this.occupants
            .filter((one) => kindOf(one) !== "evict")
            .map((one) => (kindOf(one) ? { ...one, isLeaving: true } : one));
        return notices;
    }

    public reviewWithoutAnswer(): Notice[] {
        return this.yielding.review(undefined, this.occupants, [], (this.nowMs += this.stepMs));
    }

    public evict(waiting: Waiting, reviews = 5): Occupant[] {
        const notices = Array.from({ length: reviews }, () => this.review(waiting)).flat();
        return notices.flatMap(({ kind, occupant }) => (kind === "evict" ? occupant : []));
    }

    public admits = (host: string): boolean => this.yielding.admits("a", "mc", size(1), host);
}

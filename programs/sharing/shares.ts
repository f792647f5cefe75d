/** Fair shares of CPUs: between roles by their weights, and equal between the projects of a role. */
import type { RoleState } from "../../clients/mesos/state";
import { EPSILON } from "../../definitions/placement/amounts";
import type { Occupant } from "./room";

export interface Holder {
    readonly role: string;
    readonly project: string;
}

const sumCpus = (occupants: readonly Occupant[], counts: (occupant: Occupant) => boolean): number =>
    occupants.reduce((cpus, occupant) => (counts(occupant) ? cpus + occupant.size.cpus : cpus), 0);

export class Shares {
    private readonly byRole = new Map<string, number>();
    private readonly byProject = new Map<string, number>();
    private readonly roles: ReadonlyMap<string, RoleState>;

    public constructor(occupants: readonly Occupant[], roles: readonly RoleState[]) {
        this.roles = new Map(roles.map((role) => [role.name, role]));
        for (const occupant of occupants) this.add(occupant, occupant.size.cpus);
    }

    public add({ role, project }: Holder, cpus: number): void {
        this.byRole.set(role, (this.byRole.get(role) ?? 0) + cpus);
        this.byProject.set(project, this.cpusOf(project) + cpus);
    }

    public cpusOf(project: string): number {
        return this.byProject.get(project) ?? 0;
    }

    private shareOf(role: string, change = 0): number {
        return ((this.byRole.get(role) ?? 0) + change) / (this.roles.get(role)?.weight ?? 1);
    }

    /** Sorts the one with the smallest share first. */
    public compare(a: Holder, b: Holder): number {
        return this.shareOf(a.role) - this.shareOf(b.role) || this.cpusOf(a.project) - this.cpusOf(b.project);
    }

    /**
     * A move is fair if it brings giver and taker closer together, so it is never undone by the next one. Every project is entitled to one
     * worker.
     * @param others those that leave for the same worker
     */
    public isFair(taker: Holder, cpus: number, giver: Occupant, others: readonly Occupant[]): boolean {
        const { role, project, size } = giver;
        if (project === taker.project) return false;
        const keptByProject = this.cpusOf(project) - size.cpus - sumCpus(others, (other) => other.project === project);
        if (keptByProject < EPSILON) return false;
        const hasNothing = this.cpusOf(taker.project) < EPSILON;
        if (role === taker.role) return hasNothing || this.cpusOf(taker.project) + EPSILON < keptByProject;
        const given = size.cpus + sumCpus(others, (other) => other.role === role);
        const { guarantees = {}, consumed = {} } = this.roles.get(role) ?? {};
        if ((consumed["cpus"] ?? 0) - given < (guarantees["cpus"] ?? -Infinity)) return false;
        const half = Math.max(cpus, given) / 2;
        return hasNothing || this.shareOf(taker.role, half) + EPSILON < this.shareOf(role, half - given);
    }
}

/** Plans dynamic reservations: resources of agents that are kept for a role, and the persistent volumes on them. */
import { type Issue, type IssueDetails, makeIssue } from "../../common/issue";
import { suggestName } from "../../common/nearest";
import {
    mergeRanges,
    intersectRanges,
    containsRanges,
    formatRanges,
    type NumberRange,
    parseRange,
} from "../../common/ranges";
import { HostSuggestions } from "../checks/hostSuggestions";
import { formatPath } from "../fieldPath";
import type { SiteConfig } from "../schema";
import type { SitePlan } from "./types";

export interface VolumePlan {
    readonly sizeMiB: number;
    readonly containerPath: string;
}

/** The resources that are reserved for a role on an agent. */
export interface ReservationPlan {
    /** `HOSTNAME/ROLE`, which is also the id for `pulumi import`. */
    readonly name: string;
    /** The name that the agent registers with. */
    readonly hostname: string;
    readonly role: string;
    /** By Mesos' names: cpus, mem (MiB), disk (MiB, volumes included), gpus. */
    readonly resources: Readonly<Record<string, number>>;
    /** Inclusive ranges, sorted and merged, e.g. [[31000, 31009]]. */
    readonly ports: readonly NumberRange[];
    readonly labels: Readonly<Record<string, string>>;
    /** By id. */
    readonly volumes: Readonly<Record<string, VolumePlan>>;
    /** Pool of the agent; undefined for agents that the site does not manage. */
    readonly pool?: string;
}

type ReservationConfig = SiteConfig["reservations"][string];

interface Agent {
    readonly hostname: string;
    /** The following are known only of agents that the site manages. */
    readonly pool?: string;
    readonly amounts?: Readonly<Record<string, number>>;
    readonly ports?: readonly NumberRange[];
    /** Role that the agent's flags reserve all of its resources for. */
    readonly role?: string;
}

/** Mesos' names of resources by the names in the stack file. */
const mesosNames = { cpus: "cpus", memMiB: "mem", diskMiB: "disk", gpus: "gpus" } as const;
export const fieldNames: Readonly<Record<string, string>> = Object.fromEntries(
    Object.entries(mesosNames).map(([field, name]) => [name, field]),
);

/** Amounts by Mesos' names. */
export function scalarAmounts(resources: object): Record<string, number> {
    const amounts: Readonly<Record<string, unknown>> = { ...resources };
    return Object.fromEntries(
        Object.entries(mesosNames).flatMap(([field, name]) => {
            const amount = amounts[field];
            return typeof amount === "number" ? [[name, amount]] : [];
        }),
    );
}

/** The site's agents by host. */
function managedAgents(plan: SitePlan): Map<string, Agent> {
    const agents = new Map<string, Agent>();
    for (const pool of plan.pools)
        for (const { host, service } of pool.agents) {
            if (service.kind !== "mesosAgent") continue;
            const { hostname, resources } = service;
            const { ports, role } = resources;
            agents.set(host, { hostname, pool: pool.name, amounts: scalarAmounts(resources), ports, role });
        }
    return agents;
}

interface Reservation {
    readonly plan: ReservationPlan;
    /** Path in the stack file. */
    readonly path: string;
}

class ReservationPlanner {
    public readonly issues: Issue[] = [];
    public readonly reservations: Reservation[] = [];
    private readonly agents: ReadonlyMap<string, Agent>;
    /** Paths of issues that are the same on every agent of a reservation. */
    private readonly reported = new Set<string>();

    public constructor(
        private readonly site: SiteConfig,
        plan: SitePlan,
        private readonly expand: (names: readonly string[]) => readonly string[],
    ) {
        this.agents = managedAgents(plan);
    }

    private addIssue(code: string, path: string, message: string, details: IssueDetails = {}): void {
        this.issues.push(makeIssue(code, path, message, details));
    }

    private selectAgents(path: string, { pool, hosts }: ReservationConfig): Agent[] {
        const allowed = "exactly one of the two";
        if (pool !== undefined && hosts === undefined) return this.poolAgents(path, pool);
        if (pool === undefined && hosts !== undefined) return this.hostAgents(path, hosts);
        this.addIssue("RESERVATION_WHERE", path, "give either `pool` or `hosts`", { allowed });
        return [];
    }

    private poolAgents(path: string, pool: string): Agent[] {
        const { pools } = this.site;
        if (pools[pool] === undefined)
            this.addIssue("RESERVATION_POOL", `${path}.pool`, "there is no such pool", {
                value: pool,
                fix: suggestName(pool, Object.keys(pools)),
            });
        return [...this.agents.values()].filter((agent) => agent.pool === pool);
    }

    private hostAgents(path: string, ranges: readonly string[]): Agent[] {
        // Without pools, the agents of the existing masters are not known here.
        if (this.agents.size === 0) return this.expand(ranges).map((hostname) => ({ hostname }));
        const suggestions = HostSuggestions.fromNames(this.agents.keys());
        return ranges.flatMap((range) => {
            const hosts = this.expand([range]);
            const unknown = hosts.filter((host) => !this.agents.has(host));
            const fix = unknown.length === 0 ? undefined : suggestions.suggest(range);
            for (const host of unknown)
                this.addIssue("RESERVATION_HOST", `${path}.hosts`, `${host} is not an agent of this site`, {
                    value: host,
                    fix,
                });
            return hosts.flatMap((host) => this.agents.get(host) ?? []);
        });
    }

    private checkRole(path: string, role: string): void {
        const { frameworks, quotas, masters } = this.site;
        if (role === "*") {
            const message = "the role * includes all frameworks: nothing can be reserved for it";
            this.addIssue("RESERVATION_ROLE", path, message, { value: role });
            return;
        }
        const known = new Set([...Object.values(frameworks).flatMap(({ roles }) => roles), ...Object.keys(quotas)]);
        if (masters.existing !== undefined || known.has(role)) return;
        const allowed = [...known].filter((name) => name !== "*").sort();
        this.addIssue("RESERVATION_ROLE", path, "no framework of this site may use this role", {
            value: role,
            allowed: allowed.join(", ") || "declare one under `frameworks`",
            fix: suggestName(role, known),
        });
    }

    private checkVolumes(path: string, { resources: { diskMiB = 0 }, volumes }: ReservationConfig): void {
        const sizeMiB = Object.values(volumes).reduce((sum, volume) => sum + volume.sizeMiB, 0);
        if (sizeMiB > diskMiB)
            this.addIssue("RESERVATION_DISK", `${path}.resources.diskMiB`, "is less than the sum of the volumes", {
                value: diskMiB,
                allowed: `${sizeMiB} or more`,
            });
        const paths = Object.entries(volumes).map(([id, { containerPath = id }]) => containerPath);
        const duplicate = paths.find((item, index) => paths.indexOf(item) !== index);
        if (duplicate !== undefined)
            this.addIssue("RESERVATION_PATH", `${path}.volumes`, "two volumes have the same path in a task", {
                value: duplicate,
            });
    }

    /** @returns the valid ranges, sorted and merged */
    private checkPorts(path: string, { resources: { ports = [] } }: ReservationConfig): NumberRange[] {
        const ranges = ports.map(parseRange);
        const isValid = ([low, high]: NumberRange): boolean => low >= 1 && low <= high && high <= 65_535;
        for (const [index, range] of ranges.entries())
            if (!isValid(range))
                this.addIssue("RESERVATION_PORTS", `${path}.resources.ports[${index}]`, "is not a range of ports", {
                    value: formatRanges([range]),
                    allowed: "LOW-HIGH, both from 1 to 65535",
                });
        return mergeRanges(ranges.filter(isValid));
    }

    public addReservation(name: string, config: ReservationConfig): void {
        const path = formatPath(["reservations", name]);
        this.checkRole(`${path}.role`, config.role);
        this.checkVolumes(path, config);
        const resources = scalarAmounts(config.resources);
        const ports = this.checkPorts(path, config);
        if (Object.keys(resources).length === 0 && config.resources.ports === undefined)
            this.addIssue("RESERVATION_EMPTY", `${path}.resources`, "reserves nothing", {
                allowed: [...Object.keys(mesosNames), "ports"].join(", "),
            });
        const volumes = Object.fromEntries(
            Object.entries(config.volumes).map(([id, { sizeMiB, containerPath = id }]) => [
                id,
                { sizeMiB, containerPath },
            ]),
        );
        const { role, labels } = config;
        for (const agent of this.selectAgents(path, config)) {
            this.checkAgent(path, agent, role);
            const { hostname, pool } = agent;
            const plan = { name: `${hostname}/${role}`, hostname, role, resources, ports, labels, volumes, pool };
            this.reservations.push({ path, plan });
        }
    }

    private checkAgent(path: string, { hostname, role: agentRole = "*" }: Agent, role: string): void {
        const existing = this.reservations.find(({ plan }) => plan.hostname === hostname && plan.role === role);
        if (existing !== undefined)
            this.addIssue(
                "RESERVATION_TWICE",
                path,
                `${hostname} already has a reservation for ${role}: ${existing.path}`,
                { fix: "merge the two" },
            );
        if (agentRole !== "*")
            this.addIssue(
                "RESERVATION_STATIC",
                path,
                `all resources of ${hostname} are reserved for ${agentRole} by its pool's \`defaultRole\``,
                { fix: "remove `defaultRole` from the pool, or this reservation" },
            );
    }

    /** Checks that the reservations of each agent fit together. An issue is reported for the first such agent only. */
    public checkFit(): void {
        const agents = new Map([...this.agents.values()].map((agent) => [agent.hostname, agent]));
        for (const { plan } of this.reservations)
            if (!agents.has(plan.hostname)) agents.set(plan.hostname, { hostname: plan.hostname });
        for (const agent of agents.values()) {
            const reservations = this.reservations.filter(({ plan }) => plan.hostname === agent.hostname);
            for (const [index, reservation] of reservations.entries())
                this.checkPortFit(agent, reservation, reservations.slice(0, index));
            if (agent.amounts === undefined) continue;
            for (const [resource, available] of Object.entries({ gpus: 0, ...agent.amounts }))
                this.checkAmountFit(agent.hostname, resource, available, reservations);
        }
    }

    private addIssueOnce(code: string, path: string, message: string, details: IssueDetails): void {
        if (!this.reported.has(path)) this.addIssue(code, path, message, details);
        this.reported.add(path);
    }

    private checkPortFit(agent: Agent, reservation: Reservation, earlier: readonly Reservation[]): void {
        const { ports } = reservation.plan;
        const path = `${reservation.path}.resources.ports`;
        const value = formatRanges(ports);
        const overlapping = earlier.find(({ plan }) => intersectRanges(plan.ports, ports).length > 0);
        if (overlapping !== undefined)
            this.addIssueOnce(
                "RESERVATION_PORTS",
                path,
                `${overlapping.path} already reserves some of these ports on ${agent.hostname}`,
                {
                    value,
                    fix: `remove ${formatRanges(intersectRanges(overlapping.plan.ports, ports))} from one of them`,
                },
            );
        else if (agent.ports !== undefined && !containsRanges(agent.ports, ports))
            this.addIssueOnce("RESERVATION_FIT", path, `${agent.hostname} does not offer all of these ports`, {
                value,
                allowed: formatRanges(agent.ports),
            });
    }

    private checkAmountFit(
        hostname: string,
        resource: string,
        available: number,
        reservations: readonly Reservation[],
    ): void {
        const amountIn = ({ plan }: Reservation): number => plan.resources[resource] ?? 0;
        const sum = reservations.reduce((total, reservation) => total + amountIn(reservation), 0);
        const last = reservations.findLast((reservation) => amountIn(reservation) > 0);
        if (last === undefined || sum <= available + 1e-9) return;
        const total = reservations.length > 1 ? `: its reservations add up to ${Math.round(sum * 1000) / 1000}` : "";
        this.addIssueOnce(
            "RESERVATION_FIT",
            `${last.path}.resources.${fieldNames[resource] ?? resource}`,
            `${hostname} does not have enough of this resource${total}`,
            { value: amountIn(last), allowed: `${available} on each agent` },
        );
    }
}

/** @returns a reservation for each role and agent, and every fault of the declaration */
export function planReservations(
    site: SiteConfig,
    plan: SitePlan,
    expand: (names: readonly string[]) => readonly string[],
): { readonly reservations: readonly ReservationPlan[]; readonly issues: readonly Issue[] } {
    const planner = new ReservationPlanner(site, plan, expand);
    for (const [name, config] of Object.entries(site.reservations)) planner.addReservation(name, config);
    planner.checkFit();
    return { reservations: planner.reservations.map((reservation) => reservation.plan), issues: planner.issues };
}

/** Explains, before anything is sent, at which part of the placement rule a definition runs out of agents. */
import { formatCount } from "../../common/wording";
import type { Findings } from "../finding";
import type { Constraint } from "./constraints";
import { type ContainerFeature, containerFeatures, describeSetting } from "./containerFeatures";
import type { Demand, Resources } from "./demand";
import { formatDiskDemand, takeDisks } from "./disks";
import { canStart, type Capacity, formatConstraint, hasFeature, hasPorts, isInReach } from "../placement/agents";
import { isNothing } from "../placement/amounts";
import { countRoom, findLacking, findUsable, rolesOf, withoutOwnDisks } from "../placement/rule";
import {
    type AgentGroup,
    countAgents,
    groupAgents,
    isHostnameField,
    listValues,
    restrictToConstraint,
} from "./agentGroups";

/** How many instances a constraint allows on these agents together. The count stops when `instances` are possible. */
function countAllowed(
    { field, operator, value = "1" }: Constraint,
    agents: readonly AgentGroup[],
    instances: number,
): number {
    const distinct = listValues(agents, field, instances).length;
    if (operator === "UNIQUE") return distinct;
    return operator === "MAX_PER" ? distinct * Number(value) : Infinity;
}

const listPools = (agents: readonly Capacity[]): string => [...new Set(agents.map(({ pool }) => pool))].join(", ");

/** With their names in definitions. */
const resources = [
    ["cpus", "cpus"],
    ["memMiB", "mem"],
    ["diskMiB", "disk"],
    ["gpus", "gpus"],
] as const;

const findLargest = (agents: readonly Capacity[], resource: keyof Resources): number =>
    Math.max(0, ...agents.map((agent) => agent[resource]));

function formatLargest(agents: readonly Capacity[]): string {
    const memMiB = findLargest(agents, "memMiB");
    return `${findLargest(agents, "cpus")} cpus, ${memMiB} MiB mem, ${findLargest(agents, "diskMiB")} MiB disk`;
}

/** Why not even one instance fits. */
function explainMisfit(demand: Demand, agents: readonly Capacity[], holder: string): string {
    const tooLarge = resources
        .filter(([resource]) => demand[resource] > findLargest(agents, resource))
        .map(([resource, name]) => `${name} ${demand[resource]} > ${findLargest(agents, resource)}`);
    if (tooLarge.length > 0) return tooLarge.join(", ");
    if (agents.some((agent) => !findLacking(demand, agent).includes("ports")))
        return "no agent has enough cpus, mem and disk at the same time";
    return agents.some((agent) => hasPorts(agent, demand.hostPorts))
        ? `it needs ${formatCount(demand.hostPorts.length + (demand.chosenPorts ?? 0), "port")}, but the resources that it accepts include fewer ports`
        : `host port ${demand.hostPorts.join(", ")} is outside every ${holder}'s ports`;
}

class FitCheck {
    /**
     * @param code prefix of the finding codes
     * @param holder what the agents are called in messages
     */
    public constructor(
        private readonly code: string,
        private readonly demand: Demand,
        private readonly findings: Findings,
        private readonly holder: string,
    ) {}

    public run(agents: readonly AgentGroup[]): void {
        const usable = this.filterByRole(agents);
        const able = this.filterByContainer(usable);
        const matching = this.filterByRegion(this.filterByConstraints(able, countAgents(agents)));
        const { features = [] } = this.demand.container ?? {};
        const equipped = features.reduce((rest, feature) => this.filterByFeature(rest, feature), matching);
        const holding = this.filterBySize(this.filterByDisks(equipped));
        if (holding.length === 0) return;
        this.checkSpread(holding);
        this.checkUpdate(holding);
        this.checkRoom(holding);
        if (this.code === "POD") this.checkSplit(holding);
    }

    private filterByRole(agents: readonly AgentGroup[]): AgentGroup[] {
        const roles = rolesOf(this.demand);
        const usable = agents.flatMap((agent) => findUsable(this.demand, agent) ?? []);
        if (usable.length === 0) {
            const message = `no ${this.holder} has resources for the role ${[...roles].join(" or ")}`;
            const allowed = [...new Set(agents.map(({ role }) => role))].join(", ");
            this.findings.refuse(`${this.code}_FIT_ROLE`, "/role", message, { allowed });
        }
        return usable;
    }

    /** @param total number of agents before any were ruled out */
    private filterByConstraints(agents: readonly AgentGroup[], total: number): readonly AgentGroup[] {
        let matching = agents;
        for (const constraint of this.demand.constraints) {
            const remaining = matching.flatMap((group) => restrictToConstraint(group, constraint));
            if (remaining.length === 0 && matching.length > 0)
                this.refuseConstraint(constraint, matching, countAgents(matching) < total);
            matching = remaining;
        }
        return matching;
    }

    private filterByRegion(agents: readonly AgentGroup[]): readonly AgentGroup[] {
        const near = agents.filter((agent) => isInReach(this.demand.constraints, agent));
        if (near.length === 0 && agents.length > 0) {
            const message = `every ${this.holder} that could run it is in another region than the masters`;
            const regions = [...new Set(agents.map(({ region }) => region))].join(", ");
            this.findings.refuse(`${this.code}_FIT_REGION`, "/constraints", message, {
                fix: `add a constraint on @region, which can be ${regions}`,
            });
        }
        return near;
    }

    private refuseConstraint(constraint: Constraint, agents: readonly AgentGroup[], isReduced: boolean): void {
        const values = new Set(listValues(agents, constraint.field).filter((value) => value !== undefined));
        const message = `constraint ${formatConstraint(constraint)} matches no ${isReduced ? "remaining " : ""}agent`;
        this.findings.refuse(`${this.code}_FIT_CONSTRAINT`, "/constraints", message, {
            allowed:
                values.size === 0
                    ? `no agent has the attribute ${constraint.field}`
                    : [...values].sort().slice(0, 12).join(", "),
        });
    }

    private filterBySize(agents: readonly AgentGroup[]): AgentGroup[] {
        const holding = agents.filter((agent) => countRoom(this.demand, agent) > 0);
        const [first] = agents;
        if (holding.length === 0 && first !== undefined) {
            const reason = explainMisfit(withoutOwnDisks(this.demand, first), agents, this.holder);
            const pools = [...new Set(agents.map(({ pool }) => pool))].map(
                (pool) => `${pool}: ${formatLargest(agents.filter((agent) => agent.pool === pool))}`,
            );
            const message = `no ${this.holder} can hold one instance: ${reason}`;
            this.findings.refuse(`${this.code}_FIT`, "/", message, { allowed: pools.join("; ") });
        }
        return holding;
    }

    /** Another containerizer cannot start such a task, which Marathon then tries again and again. */
    private filterByContainer(agents: readonly AgentGroup[]): readonly AgentGroup[] {
        const { container } = this.demand;
        if (container === undefined) return agents;
        const { containerizer, images } = container;
        const able = agents.filter((agent) => canStart(agent, { containerizer, images }));
        if (able.length === 0 && agents.length > 0) {
            const isEnabled = agents.some(({ containers }) => containers?.containerizers.includes(containerizer));
            const what = containerizer === "docker" ? "Docker containers" : "tasks of the Mesos containerizer";
            const [missing, setting] =
                isEnabled && images !== undefined
                    ? [
                          `${images === "docker" ? "Docker" : images} images in the Mesos containerizer`,
                          `imageProviders: [${images}]`,
                      ]
                    : [what, `containerizers: [${containerizer}, …]`];
            this.findings.refuse(`${this.code}_FIT`, "/", `no ${this.holder} can run ${missing}`, {
                fix: `set ${setting} for a pool (${listPools(agents)})`,
            });
        }
        return able;
    }

    private filterByFeature(agents: readonly AgentGroup[], feature: ContainerFeature): readonly AgentGroup[] {
        const { title, isRequired } = containerFeatures[feature];
        const able = agents.filter((agent) => hasFeature(agent, feature));
        if (able.length > 0 || agents.length === 0) return isRequired ? able : agents;
        const message = `no ${this.holder} that could run it has ${title}`;
        const details = { fix: `${describeSetting(feature)} for a pool (${listPools(agents)})` };
        if (isRequired) this.findings.refuse(`${this.code}_FIT_CONTAINER`, "/", message, details);
        else
            this.findings.warn(
                `${this.code}_FIT_CONTAINER`,
                "/",
                `${message}, so it starts without that feature`,
                details,
            );
        return isRequired ? [] : agents;
    }

    private filterByDisks(agents: readonly AgentGroup[]): readonly AgentGroup[] {
        const { disks: wanted = [] } = this.demand;
        const [first] = wanted;
        if (first === undefined) return agents;
        const able = agents.filter(({ disks }) => disks === undefined || takeDisks(disks, wanted) !== undefined);
        if (able.length > 0 || agents.length === 0) return able;
        const offered = agents.flatMap(({ pool, disks = [] }) =>
            disks.map(({ type, path, sizeMiB }) => `${pool}: ${type} disk ${path}, ${sizeMiB} MiB`),
        );
        const message = `no ${this.holder} that could run it has ${wanted.map(formatDiskDemand).join(" and ")}`;
        const disk = `{type: ${first.type}, path: /mnt/disk1, sizeMiB: ${first.sizeMiB}}`;
        this.findings.refuse(`${this.code}_FIT_DISK`, "/", message, {
            allowed: [...new Set(offered)].slice(0, 12).join("; ") || "volumes of type root",
            fix: `add a disk such as ${disk} to \`resources.disks\` of a pool (${listPools(agents)})`,
        });
        return able;
    }

    private checkSpread(holding: readonly AgentGroup[]): void {
        const { instances, constraints } = this.demand;
        for (const constraint of constraints) {
            const allowed = countAllowed(constraint, holding, instances);
            if (allowed >= instances) continue;
            const required =
                constraint.operator === "UNIQUE" ? `${instances} agents` : `room for ${instances} instances`;
            const message = `constraint ${formatConstraint(constraint)} needs ${required}, ${allowed} match`;
            this.findings.refuse(`${this.code}_FIT_SPREAD`, "/constraints", message, {
                fix: `at most ${allowed} instances, or more agents`,
            });
        }
    }

    /** An update that starts new instances first needs a spare agent where each agent holds only one. */
    private checkUpdate(holding: readonly AgentGroup[]): void {
        const { instances, hostPorts, constraints, startsNewFirst } = this.demand;
        const unique = constraints.find(({ operator, field }) => operator === "UNIQUE" && isHostnameField(field));
        const isOnePerAgent = unique !== undefined || hostPorts.length > 0;
        if (startsNewFirst !== true || !isOnePerAgent || instances !== countAgents(holding)) return;
        const cause =
            unique === undefined ? `host port ${hostPorts.join(", ")}` : `constraint ${formatConstraint(unique)}`;
        this.findings.warn(
            `${this.code}_FIT_UPDATE`,
            this.code === "POD" ? "/scheduling/upgrade" : "/upgradeStrategy",
            `can run, but never be updated: ${cause} allows one instance on each of the ${instances} matching agents, and an update starts a new instance before it stops an old one`,
            { fix: "set minimumHealthCapacity below 1 and maximumOverCapacity to 0, or run one instance less" },
        );
    }

    /** TaskGroupBuilder.scala cannot divide a container's amount between two roles, and its exception ends the launch queue. */
    private checkSplit(holding: readonly AgentGroup[]): void {
        const roles = rolesOf(this.demand);
        const mixed = holding.filter(
            ({ role, reserved = [] }) =>
                roles.has(role) && reserved.some((part) => roles.has(part.role) && !isNothing(part)),
        );
        if (mixed.length > 0)
            this.findings.warn(
                "POD_FIT_SPLIT",
                "/scheduling/placement/acceptedResourceRoles",
                `may get partly reserved resources in ${listPools(mixed)}; Marathon then starts no tasks of any app until it restarts`,
                { fix: `set it to either ["*"] or ["${this.demand.role}"]` },
            );
    }

    private checkRoom(holding: readonly AgentGroup[]): void {
        const { instances } = this.demand;
        const room = holding.reduce((sum, group) => sum + countRoom(this.demand, group) * group.hostnames.length, 0);
        if (room < instances)
            this.findings.warn(
                `${this.code}_FIT_ROOM`,
                "/instances",
                `even with no other tasks, the ${this.holder}s have room for only ${room} of ${instances} instances`,
            );
    }
}

/**
 * Reports why agents cannot run an app, pod or job.
 * @param code prefix of the finding codes: "APP", "POD" or "JOB"
 * @param agents all agents of the site; without any, nothing is checked
 * @param holder what the agents are called in messages; declared ones are pools
 */
export function checkFit(
    code: string,
    demand: Demand,
    agents: readonly Capacity[],
    findings: Findings,
    holder = "pool",
): void {
    if (agents.length > 0 && demand.instances > 0)
        new FitCheck(code, demand, findings, holder).run(groupAgents(agents));
}

/** The pools with agents that a scheduler may choose. It goes by roles and constraints, not by what an agent can start. */
export function listEligiblePools(demand: Demand, agents: readonly Capacity[]): string[] {
    if (demand.instances === 0) return [];
    const matching = demand.constraints.reduce(
        (groups, constraint) => groups.flatMap((group) => restrictToConstraint(group, constraint)),
        groupAgents(agents).flatMap((group) => findUsable(demand, group) ?? []),
    );
    return [...new Set(matching.filter((group) => isInReach(demand.constraints, group)).map(({ pool }) => pool))];
}

/**
 * Lets virtual machines take turns: those of the quorum one at a time, and those of a pool as many at a time as may be unavailable.
 *
 * Only the engine knows which machines it replaces, so every running machine waits for a turn. One that keeps its id passes it on at
 * once; one with a new id does so when its services are healthy. The plugin's gate refuses whatever gets past this order.
 *
 * This delays registrations and adds no dependencies: those would stay in the state and determine the order of a later `destroy`.
 */
import type * as pulumi from "@pulumi/pulumi";
import pLimit from "p-limit";
import { groupBy } from "../../common/groupBy";
import { waitForRegistration } from "./outputs";

/** Tier of the machines with masters, ZooKeeper and other services for the whole site. */
export const QUORUM = "quorum";

/** A machine that the site had before this run. */
export interface Participant {
    readonly host: string;
    /** "quorum" or the pool's name. */
    readonly tier: string;
    /** Machines of the tier that may be replaced at the same time. */
    readonly maxUnavailable: number;
    readonly isBastion: boolean;
    /** It has no services yet. They may need the other machines, so its turn ends with its instance. @default false */
    readonly isIdle?: boolean;
    /** `down`: lost, failed or half replaced. `outdated`: its declaration needs another instance. */
    readonly condition: "down" | "outdated" | "current";
    /** Nova's id before this run. */
    readonly id: string | undefined;
}

/** What has been declared for one host. */
interface HostResources {
    /** Nova's id after this run. */
    id?: Promise<string | undefined>;
    /** That of its agent. */
    pool?: string;
    readonly all: pulumi.Resource[];
    readonly agents: pulumi.Resource[];
}

interface Turn extends Participant {
    readonly start: Promise<unknown>;
    /** It belongs to the quorum, and other machines wait for its services. */
    readonly isAwaited: boolean;
}

/** Bastions first, in the given order: other machines are reached through them. Then those that will probably pass their turn on. */
export function sortByTurn(machines: readonly Participant[]): Participant[] {
    const isQuorum = ({ tier }: Participant): number => Number(tier === QUORUM);
    const isOutdated = ({ condition }: Participant): number => Number(condition === "outdated");
    return [...machines].sort((a, b) =>
        a.isBastion || b.isBastion
            ? Number(b.isBastion) - Number(a.isBastion)
            : isQuorum(b) - isQuorum(a) || isOutdated(a) - isOutdated(b),
    );
}

const isDown = ({ condition }: Participant): boolean => condition === "down";

export class Turns {
    private readonly resourcesByHost = new Map<string, HostResources>();
    private readonly hostByResource = new WeakMap<pulumi.Resource, string>();
    private readonly turns: Promise<ReadonlyMap<string, Turn>>;
    private readonly pools = new Map<string, Promise<unknown>>();

    /**
     * @param participants must not resolve before the program has declared the services of all machines
     * @param deployed the hosts, virtual or not, that had services before this run
     * @param isPreview no machine waits then, but dependencies are those of the update: a saved plan allows no others
     */
    public constructor(
        participants: Promise<readonly Participant[]>,
        private readonly deployed: ReadonlySet<string>,
        private readonly isPreview = false,
    ) {
        this.turns = participants.then((machines) => this.assignTurns(sortByTurn(machines)));
    }

    /** @param resources must exist before services can run on the host */
    public addMachine(host: string, id: Promise<string | undefined>, resources: readonly pulumi.Resource[]): void {
        this.resourcesOf(host).id = id;
        for (const resource of resources) this.addResource(host, resource);
    }

    /** Records a service or a setup step of a host. @param pool for an agent */
    public addResource(host: string, resource: pulumi.Resource, pool?: string): void {
        const resources = this.resourcesOf(host);
        this.hostByResource.set(resource, host);
        resources.all.push(resource);
        if (pool === undefined) return;
        resources.pool = pool;
        resources.agents.push(resource);
    }

    /** Resolves when the host's machine may be created or replaced. */
    public async waitForTurn(host: string): Promise<void> {
        await (await this.turns).get(host)?.start;
    }

    /**
     * The dependencies of a resource on a host, without those that may be waiting for that host.
     *
     * @param pool for an agent: one that stays on its machine changes after the pool's replacements, with which it shares the budget
     */
    public async orderDependencies(
        host: string,
        dependencies: readonly pulumi.Resource[],
        pool?: string,
    ): Promise<pulumi.Resource[]> {
        const turns = await this.turns;
        const turn = turns.get(host);
        if (turn === undefined || !(await this.isRenewed(turn))) {
            if (pool !== undefined && this.deployed.has(host)) await this.waitForPool(pool, turns);
            return [...dependencies];
        }
        if (!turn.isAwaited) return [...dependencies];
        const renewed = await this.listRenewedUpTo(turn, turns);
        return dependencies.filter((resource) => {
            const other = turns.get(this.hostByResource.get(resource) ?? "");
            if (other?.isAwaited !== true) return false;
            // Members that are down may only be able to form a quorum together.
            return isDown(other) || (!isDown(turn) && renewed.has(other.host));
        });
    }

    /** The awaited hosts that have a new machine when this turn ends. */
    private async listRenewedUpTo(last: Turn, turns: ReadonlyMap<string, Turn>): Promise<Set<string>> {
        const renewed = new Set<string>();
        for (const turn of turns.values()) {
            if (turn.isAwaited && (await this.isRenewed(turn))) renewed.add(turn.host);
            if (turn === last) break;
        }
        return renewed;
    }

    private assignTurns(machines: readonly Participant[]): Map<string, Turn> {
        const turns = new Map<string, Turn>();
        const outdated = machines.filter(({ condition }) => condition === "outdated");
        const hasOutdatedPool = outdated.some(({ tier }) => tier !== QUORUM);
        const quorumEnds: Promise<unknown>[] = [];
        for (const [tier, members] of groupBy(machines, (machine) => machine.tier)) {
            const isQuorum = tier === QUORUM;
            const [down, running] = [members.filter(isDown), members.filter((machine) => !isDown(machine))];
            for (const machine of down)
                turns.set(machine.host, {
                    ...machine,
                    start: Promise.resolve(),
                    isAwaited: isQuorum && outdated.length > 0,
                });
            const repaired = Promise.all(down.map((machine) => this.waitUntilHealthy(machine)));
            if (isQuorum) quorumEnds.push(repaired);
            const limit = pLimit(members[0].maxUnavailable);
            for (const machine of running) {
                const isOutdated = machine.condition === "outdated";
                // Members that are down may need the others, and the bastion, to become healthy.
                const before: Promise<unknown>[] =
                    !isQuorum || (isOutdated && !machine.isBastion && !machine.isIdle) ? [repaired] : [];
                if (!isQuorum && isOutdated) before.push(...quorumEnds);
                const start = new Promise((resolve) => {
                    const end = limit(async () => {
                        resolve(await Promise.all(before));
                        await this.waitUntilHealthy(machine);
                    });
                    if (isQuorum) quorumEnds.push(end);
                });
                const isAwaited = isQuorum && !machine.isIdle && (hasOutdatedPool || machine !== running.at(-1));
                turns.set(machine.host, { ...machine, start, isAwaited });
            }
        }
        return turns;
    }

    private resourcesOf(host: string): HostResources {
        const resources = this.resourcesByHost.get(host) ?? { all: [], agents: [] };
        this.resourcesByHost.set(host, resources);
        return resources;
    }

    private async isRenewed(machine: Participant): Promise<boolean> {
        return isDown(machine) || (await this.resourcesOf(machine.host).id) !== machine.id;
    }

    private async waitUntilHealthy(
        machine: Participant,
        part: "all" | "agents" = machine.tier === QUORUM ? "all" : "agents",
    ): Promise<void> {
        if (!this.isPreview && (await this.isRenewed(machine)) && !machine.isIdle)
            await Promise.all(this.resourcesOf(machine.host)[part].map(waitForRegistration));
    }

    private waitForPool(pool: string, turns: ReadonlyMap<string, Turn>): Promise<unknown> {
        const replaced =
            this.pools.get(pool) ??
            Promise.all(
                [...turns.values()]
                    .filter(({ host }) => this.resourcesOf(host).pool === pool)
                    .map((machine) => this.waitUntilHealthy(machine, "agents")),
            );
        this.pools.set(pool, replaced);
        return replaced;
    }
}

/**
 * The order in which virtual machines are replaced: those of the quorum one at a time, then those of each pool, as many at a time
 * as may be unavailable. The next machine is replaced when all services are healthy on the new one before it.
 *
 * This delays registrations and adds no dependencies: those would stay in the state and determine the order of a later `destroy`.
 * The plugin also protects the quorum, and refuses a replacement that would break it.
 */
import type * as pulumi from "@pulumi/pulumi";
import { waitForRegistration } from "./outputs";

/** Tier of the machines with masters and ZooKeeper. */
export const QUORUM = "quorum";

/** A machine that is replaced in this run. */
export interface Replacement {
    readonly host: string;
    /** "quorum" or the pool's name. */
    readonly tier: string;
    /** Machines of the tier that may be replaced at the same time. */
    readonly maxUnavailable: number;
    /**
     * Services that must be healthy on the new machine, agents not counted. With 0, the agent must be healthy. Undefined for a
     * machine without services, which must only be up.
     */
    readonly services: number | undefined;
}

/**
 * @param replacements in order
 * @returns by host, the host whose replacement must be finished first; hosts that need not wait are missing
 */
export function findPredecessors(replacements: readonly Replacement[]): Map<string, string> {
    const lastOfQuorum = replacements.findLast(({ tier }) => tier === QUORUM)?.host;
    const predecessors = new Map<string, string>();
    const hostsByTier = new Map<string, string[]>();
    for (const { host, tier, maxUnavailable } of replacements) {
        const earlier = hostsByTier.get(tier) ?? [];
        const sameTier = earlier[earlier.length - maxUnavailable];
        const predecessor = sameTier ?? (tier === QUORUM ? undefined : lastOfQuorum);
        if (predecessor !== undefined) predecessors.set(host, predecessor);
        hostsByTier.set(tier, [...earlier, host]);
    }
    return predecessors;
}

/** What has been declared for one host so far. */
interface HostResources {
    readonly machine: pulumi.Resource[];
    readonly services: pulumi.Resource[];
    readonly agents: pulumi.Resource[];
    /** Called after each addition. */
    readonly listeners: (() => void)[];
}

/** Lets machines and services wait for their turn in one run. */
export class Turns {
    private readonly resourcesByHost = new Map<string, HostResources>();
    private readonly hostByResource = new WeakMap<pulumi.Resource, string>();
    private readonly afterQuorum = new WeakSet<pulumi.Resource>();

    /** @param replacements in order */
    public constructor(private readonly replacements: Promise<readonly Replacement[]>) {}

    /** Records the resources that must exist before services can run on a host. */
    public addMachine(host: string, resources: readonly pulumi.Resource[]): void {
        for (const resource of resources) this.hostByResource.set(resource, host);
        const { machine, listeners } = this.resourcesOf(host);
        machine.push(...resources);
        for (const notify of listeners) notify();
    }

    /** Records a service on a host. */
    public addService(host: string, service: pulumi.Resource, isAgent: boolean): void {
        this.hostByResource.set(service, host);
        const { services, agents, listeners } = this.resourcesOf(host);
        (isAgent ? agents : services).push(service);
        for (const notify of listeners) notify();
    }

    /** Records a step that sets up a host. It is neither part of the machine nor a service. */
    public addSetupStep(host: string, step: pulumi.Resource): void {
        this.hostByResource.set(step, host);
    }

    /** Records a resource that waits for several machines of the quorum: services on replaced ones must not wait for it. */
    public addAfterQuorum(resource: pulumi.Resource): void {
        this.afterQuorum.add(resource);
    }

    /** Resolves when the host's machine may be created or replaced. */
    public async waitForTurn(host: string): Promise<void> {
        const replacements = await this.replacements;
        const predecessor = findPredecessors(replacements).get(host);
        const replacement = replacements.find((candidate) => candidate.host === predecessor);
        if (replacement !== undefined) await this.waitUntilHealthy(replacement);
    }

    /**
     * Drops the dependencies of a service that are on machines replaced after its own: those wait for this service, and each would
     * wait for the other.
     */
    public async withoutLaterHosts(host: string, dependencies: readonly pulumi.Resource[]): Promise<pulumi.Resource[]> {
        const quorum = (await this.replacements).filter(({ tier }) => tier === QUORUM);
        const positionOf = (name: string | undefined): number => quorum.findIndex((machine) => machine.host === name);
        const position = positionOf(host);
        if (position < 0) return [...dependencies];
        return dependencies.filter(
            (resource) => !this.afterQuorum.has(resource) && positionOf(this.hostByResource.get(resource)) <= position,
        );
    }

    private resourcesOf(host: string): HostResources {
        const resources = this.resourcesByHost.get(host) ?? { machine: [], services: [], agents: [], listeners: [] };
        this.resourcesByHost.set(host, resources);
        return resources;
    }

    /** Services may be declared after the wait begins. */
    private async waitUntilHealthy({ host, services: serviceCount }: Replacement): Promise<void> {
        const { machine, services, agents, listeners } = this.resourcesOf(host);
        let awaited = services;
        if (serviceCount === undefined) awaited = machine;
        else if (serviceCount === 0) awaited = agents;
        const requiredCount = Math.max(1, serviceCount ?? 1);
        await new Promise<void>((resolve) => {
            const resolveIfComplete = (): void => {
                if (awaited.length >= requiredCount) resolve();
            };
            listeners.push(resolveIfComplete);
            resolveIfComplete();
        });
        await Promise.all(awaited.map(waitForRegistration));
    }
}

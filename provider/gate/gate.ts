/**
 * The gate before a service leaves its host. It looks at the engine's step and not at its cause, so it holds alike for an edit, a
 * refresh, `--replace`, `--target` and the autoscaler. docs/how-it-works.md lists its rules.
 */
import type { Agent } from "../../clients/mesos/client";
import type { PersistentVolume } from "../../clients/mesos/volumes";
import type { Ssh } from "../../clients/ssh/ssh";
import { adviseConsent } from "../../common/consent";
import { HostError, HostUnreachableError } from "../../common/errors";
import { askTwice, type Lookup, lookUp } from "../../common/lookup";
import { isRunFor } from "../../common/runContext";
import type { MachineData } from "../../site/change/machineData";
import type { HostConfigInputs } from "../host/config";
import type { Context } from "../resources/resource";
import { listVolumes, readDisk } from "../volumes/inventory";
import { AgentBudget, keyOf } from "./budget";
import { allowsRemoval, findMachineData, hasConsent, refuseLoss, type VolumeLossError } from "./consent";
import { adviseOnData, describeDataLoss, formatDataLoss, nameData } from "./machineData";
import { findOnlyCopy, replacementTerms, requireSuccessor } from "./machines";
import { requireKnown } from "./unknown";

/** Where the gate finds the site's present state. */
export interface GateSources {
    readonly ssh: Ssh;
    listAgents(config: HostConfigInputs): Promise<readonly Agent[]>;
    /** Why a quorum cannot do without this member now; undefined if it can, and for other services. */
    findQuorumRefusal(config: HostConfigInputs): Promise<Error | undefined>;
}

/**
 * A dead host's volumes are unknown. That stops the deletion of a machine whose disk still exists; a registered host keeps its disk,
 * and its removal needs the same consent in any case.
 */
function ignoreLostHost(config: HostConfigInputs, error: unknown): PersistentVolume[] {
    if (error instanceof HostError && error.hasOtherHostKey) return [];
    if (!(error instanceof HostUnreachableError)) throw error;
    const hasDisk = replacementTerms.get(config.machine?.instance ?? "")?.isIntact === true;
    if (hasDisk && !isRunFor("repair") && !hasConsent(config, "forget", config.host)) throw error;
    return [];
}

const requireVolumes = <T>(volumes: Lookup<T>, config: HostConfigInputs): T =>
    requireKnown(volumes, config, "whether the agent has persistent volumes", ["volumes", config.host]);

/** @throws {HostError} if the machine may have a workload's data, and the run has no consent to lose it */
function keepWorkData(config: HostConfigInputs, context: Context): void {
    const { host, cluster, machine } = config;
    if (machine === undefined || replacementTerms.get(machine.instance)?.isGone === true) return;
    const all = findMachineData(cluster);
    if (all === undefined && !hasConsent(config, "unchecked", host))
        throw new HostError(
            host,
            "replacement",
            "could not check whether the machine has a workload's data: the program cannot read the state",
            `see the program's warning; to skip this check, ${adviseConsent(cluster, "unchecked", host)}`,
        );
    const refused: MachineData[] = [];
    for (const data of all?.filter(({ instance }) => instance === machine.instance) ?? []) {
        const isConfirmed = hasConsent(config, "data", nameData(data));
        context.log(isConfirmed ? "warning" : "debug", formatDataLoss(data), { kind: "dataLoss" });
        if (!isConfirmed) refused.push(data);
    }
    if (refused.length === 0) return;
    const reason = `refused, because ${refused.map(describeDataLoss).join(", and ")}`;
    throw new HostError(host, "replacement", reason, adviseOnData(cluster, refused));
}

export class Gate {
    public readonly budget = new AgentBudget();
    /** The services on machines that this run replaces, by host and URN. */
    private readonly replaced = new Map<string, Map<string, HostConfigInputs>>();
    private readonly admitted = new Set<string>();

    public constructor(private readonly sources: GateSources) {}

    /** The engine compares all services of a machine before it removes the first one. */
    public noteReplaced(urn: string, config: HostConfigInputs): void {
        const services = this.replaced.get(keyOf(config)) ?? new Map<string, HostConfigInputs>();
        this.replaced.set(keyOf(config), services.set(urn, config));
    }

    /** The services that leave this host with its machine; none unless it is replaced. */
    public listReplaced(config: HostConfigInputs): HostConfigInputs[] {
        return [...(this.replaced.get(keyOf(config))?.values() ?? [])];
    }

    /**
     * A machine is admitted with all of its services, so that a refusal does not leave it half dismantled.
     *
     * @throws {UserError} when the service must stay
     */
    public async admitRemoval(config: HostConfigInputs, context: Context): Promise<void> {
        const services = this.listReplaced(config);
        if (services.length === 0) return this.keepVolumes(config, `the agent on ${config.host} is removed`);
        if (this.admitted.has(keyOf(config))) return;
        for (const service of services) {
            this.checkMachine(service, context);
            await this.keepVolumes(service, `the machine of ${config.host} is replaced`);
            const refusal = await this.sources.findQuorumRefusal(service);
            if (refusal !== undefined) throw refusal;
        }
        for (const service of services) if (await this.mayBeServing(service)) this.budget.take(service);
        this.admitted.add(keyOf(config));
    }

    /**
     * The same rules for a preview, which also works while the site is out of reach.
     *
     * @throws {UserError} when `up` would refuse to replace the service's machine
     */
    public async previewReplacement(config: HostConfigInputs, context: Context): Promise<void> {
        const service = this.replaced.get(keyOf(config))?.get(context.urn);
        if (service === undefined) return;
        this.checkMachine(service, context);
        const loss = hasConsent(config, "volumes", config.host)
            ? undefined
            : await this.previewVolumeLoss(service, `the machine of ${config.host} is replaced`, context);
        if (loss !== undefined) throw loss;
        // Not an error: the run may repair the other members first.
        const refusal = await this.sources.findQuorumRefusal(service);
        if (refusal instanceof HostError)
            context.log(
                "warning",
                `${config.host}: unless the other members answer by then, its replacement is ${refusal.reason}`,
            );
    }

    /** Also logs the loss for the report. @returns undefined if no volumes were found */
    public async previewVolumeLoss(
        config: HostConfigInputs,
        cause: string,
        context: Context,
    ): Promise<VolumeLossError | undefined> {
        const volumes = await this.findVolumes(config);
        // Other previews may have no way to the site.
        if (isRunFor("review") && this.listReplaced(config).length > 0) requireVolumes(volumes, config);
        const refusal =
            volumes.kind === "known" ? refuseLoss(cause, volumes.value, config.cluster, config.host) : undefined;
        if (refusal !== undefined)
            context.log("debug", refusal.message, { kind: "volumeLoss", isConfirmed: false, losses: [refusal.loss] });
        return refusal;
    }

    private checkMachine(config: HostConfigInputs, context: Context): void {
        const { host, cluster, machine } = config;
        requireSuccessor(host, machine?.instance ?? "");
        keepWorkData(config, context);
        const data = findOnlyCopy(config);
        if (data === undefined) return;
        const loss = `the only copy of ${data} is deleted with the machine`;
        const isConfirmed = allowsRemoval(config, "data", host);
        context.log(isConfirmed ? "warning" : "debug", `${host}: ${loss}`, { kind: "dataLoss" });
        if (isConfirmed) return;
        const fix = `first add members (docs/runbooks/masters.md); to lose the data, ${adviseConsent(cluster, "data", host)}`;
        throw new HostError(host, "replacement", `refused, because ${loss}`, fix);
    }

    private async keepVolumes(config: HostConfigInputs, cause: string): Promise<void> {
        if (allowsRemoval(config, "volumes", config.host)) return;
        const refusal = refuseLoss(
            cause,
            requireVolumes(await this.findVolumes(config), config),
            config.cluster,
            config.host,
        );
        if (refusal !== undefined) throw refusal;
    }

    private async findVolumes(config: HostConfigInputs): Promise<Lookup<readonly PersistentVolume[]>> {
        const { host, service, connection, offline } = config;
        if (service.kind !== "mesosAgent") return { kind: "known", value: [] };
        const agents = await lookUp(this.sources.listAgents(config));
        if (agents.kind === "unknown") return agents;
        const { hostname, workDir, resources } = service;
        const own = agents.value.filter((agent) => agent.hostname === hostname);
        if (own.length > 0 || offline === true) return { kind: "known", value: listVolumes(own) };
        // The masters do not list an agent that is stopped.
        const access = { host, hostname, workDir, disks: resources.disks, connection };
        return lookUp(
            askTwice(() => readDisk(this.sources, access)).catch((error: unknown) => ignoreLostHost(config, error)),
        );
    }

    /** An agent that is down already costs its pool nothing. */
    private async mayBeServing(config: HostConfigInputs): Promise<boolean> {
        const { service } = config;
        if (service.kind !== "mesosAgent") return false;
        const agents = await lookUp(this.sources.listAgents(config));
        return (
            agents.kind === "unknown" ||
            agents.value.some(({ hostname, active }) => active && hostname === service.hostname)
        );
    }
}

/** The virtual machines of a site, with their projects, networks and images. */
import type * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { groupBy } from "../../common/groupBy";
import { formatNames } from "../../common/wording";
import { composeSurvey } from "../../provider/functions/poolCloud";
import { Lookup } from "../../provider/sdk";
import { readHostConditions, readImageIds, readMachines, type RecordedMachine } from "../../site/deployed/machines";
import { findPortAddress, localName } from "../../site/deployed/place";
import { describeKept } from "../../site/deployed/poolMembers";
import { listAssigned, listElasticPools, listPoolHosts } from "../../site/plan/elastic";
import type { InstancePlan, OpenStackPlan, PoolPlan } from "../../site/plan/types";
import { askCloud } from "../autoscale/askCloud";
import { resolveOutput, waitWithoutDependency } from "../shared/outputs";
import { Turns } from "../shared/turns";
import type { RunCheck } from "../shared/guard";
import { checkClouds, type CloudState } from "./clouds";
import { listMissedSettings, readPublicKeys } from "./firstLogin";
import { createAssignedPort, type PortOwner } from "./ports";
import type { ProgramCloud } from "./programCloud";
import { Project } from "./project";
import { listParticipants } from "./replacements";
import { createSecurityRules } from "./securityRules";
import { warnOfRecordedLists } from "./serverGroup";
import { createNetwork, findNetwork, type SiteNetwork } from "./siteNetwork";
import { NO_FAILURE, VirtualMachine } from "./virtualMachine";
import { scopedName } from "../shared/scope";

export interface VirtualMachines {
    readonly hosts: readonly VirtualMachine[];
    /** Resolves when the clouds have been checked, and rejects if one cannot provide what is planned. */
    readonly gate: Promise<void>;
    /** Order in which machines are replaced. */
    readonly turns: Turns;
}

export interface SiteCloudOptions {
    /** The site's consents. @default - none */
    readonly confirm?: string;
    /** A program declares the site, not the stack file alone. */
    readonly isProgram: boolean;
    readonly pools: readonly PoolPlan[];
    /** The bastion on the way to Marathon. Every agent's inputs name it, so it gets the first turn. @default - none */
    readonly marathonBastion?: string;
    /** The site's part of the state. */
    readonly recorded: readonly RecordedResource[];
    /** Becomes part of the gate. @default - none */
    readonly checkRun?: RunCheck;
    /** Of the projects. */
    readonly options: pulumi.ComponentResourceOptions;
    /** @default - the site creates all providers and ports */
    readonly given?: Pick<ProgramCloud, "providers" | "ports">;
    /** Parent of a host's resources. @default - its project */
    readonly parentOf?: (host: string) => pulumi.Resource | undefined;
}

/** What OpenStack has answered to the request for a port. */
export interface AssignedPort {
    readonly port: openstack.networking.Port;
    /** Undefined if this run does not create the port: it is a preview, or has other targets. */
    readonly address: string | undefined;
}

/**
 * A site's part of OpenStack. The constructor registers what no address depends on: projects, groups and networks. So the ports with
 * assigned addresses can follow before the rest of the site is planned.
 */
export class SiteCloud {
    private readonly machines: ReadonlyMap<string, RecordedMachine>;
    private readonly publicKeys: ReadonlyMap<string, readonly string[]>;
    private readonly teamKeys: readonly string[] | undefined;
    private readonly clouds: Promise<CloudState>;
    private readonly projects: Projects;
    private readonly networks: ReadonlyMap<string, SiteNetwork>;
    private readonly ports = new Map<string, AssignedPort>();
    private gate: Promise<void> | undefined;

    public constructor(
        private readonly draft: OpenStackPlan,
        private readonly settings: SiteCloudOptions,
    ) {
        const { confirm, pools, recorded, options, given } = settings;
        if (draft.serverGroups.length > 0) warnOfRecordedLists();
        const unshared = draft.instances.find(
            ({ host, sharedAddress }) => sharedAddress !== undefined && given?.ports.has(host),
        );
        if (unshared !== undefined)
            throw new pulumi.RunError(
                `${unshared.host}: its port is created before the site is planned, so it cannot get loadBalancer.sharedAddress\n  fix: use a new host with an \`address\` for the load balancer, or remove sharedAddress`,
            );
        this.machines = readMachines(recorded, draft);
        this.publicKeys = readPublicKeys(draft);
        this.teamKeys = draft.teamKeys;
        const agents = pools.flatMap((pool) => pool.agents);
        this.clouds = checkClouds(draft, {
            machines: this.machines,
            imageIds: readImageIds(recorded, draft),
            budgets: new Map(agents.map(({ host, rollout }) => [host, rollout.maxUnavailable])),
            publicKeys: this.publicKeys,
            recorded: new Map(recorded.map((resource) => [localName(resource), resource])),
            programPorts: new Set(given?.ports.keys()),
            isProgram: settings.isProgram,
            confirm,
            parent: options.parent,
        });
        // The check of volumes needs the whole site, which in turn needs its addresses.
        const checked = listAssigned(draft).length > 0 ? this.clouds.then(() => undefined) : this.openGate();
        const projectOptions = pulumi.mergeOptions(options, { dependsOn: waitWithoutDependency(checked) });
        this.projects = new Map(
            draft.projects.map((project) => [
                project.name,
                new Project(project, draft, recorded, projectOptions, given?.providers.get(project.name)),
            ]),
        );
        this.networks = createNetworks(draft, this.projects);
    }

    private openGate(): Promise<void> {
        return (this.gate ??= this.clouds.then(({ servers }) =>
            this.settings.checkRun?.(
                [...servers.values()].filter(({ status }) => status === "ERROR").map(({ name }) => name),
            ),
        ));
    }

    private describeOwner(plan: InstancePlan): PortOwner {
        const { cluster, extraGroups } = this.draft;
        const project = getPlanned(this.projects, plan.project);
        return { plan, project, parent: this.settings.parentOf?.(plan.host) ?? project, cluster, extraGroups };
    }

    /** Registers the ports of the hosts without a declared address. @returns by host */
    public async assignAddresses(): Promise<ReadonlyMap<string, AssignedPort>> {
        await this.clouds;
        await Promise.all(
            listAssigned(this.draft).map(async (instance) => {
                const network = getPlanned(this.networks, instance.failureDomain.network);
                const port = await createAssignedPort(this.describeOwner(instance), network);
                // The engine reports a port that fails, and skips what needs it.
                const addresses = await resolveOutput(port.allFixedIps).catch(() => undefined);
                const address = findPortAddress(addresses);
                if (address === undefined && Array.isArray(addresses) && !pulumi.runtime.isDryRun())
                    throw new pulumi.RunError(
                        `${instance.host}: OpenStack has given its port no IPv4 address\n  fix: set \`subnet\` in its network or failure domain, delete the port, and run up --refresh`,
                    );
                this.ports.set(instance.host, { port, address });
            }),
        );
        return this.ports;
    }

    private warnOfMissedSettings({ instances }: OpenStackPlan): void {
        const missed = instances.flatMap((instance) => {
            const { host, project, keyPair } = instance;
            const recorded = getPlanned(this.projects, project).findRecorded(`${host}-instance`);
            if (recorded === undefined || this.machines.get(host)?.change !== undefined) return [];
            return listMissedSettings(instance, this.publicKeys.get(keyPair), recorded).map((text) => ({ host, text }));
        });
        for (const [text, same] of groupBy(missed, (one) => one.text))
            void pulumi.log.warn(`${formatNames(same.map(({ host }) => host))}: ${text}`);
    }

    /**
     * A roll takes long, so the cloud is asked again just before a machine is deleted. The gate gets the answer, and refuses the deletion
     * if there could be no successor. A member of an elastic pool need not end the run for that.
     */
    private async mustKeep(instance: InstancePlan, isElastic: boolean): Promise<boolean> {
        const { host, fate } = instance;
        const project = this.draft.projects.find(({ name }) => name === instance.project);
        const isReplaced = this.machines.get(host)?.change !== undefined && !pulumi.runtime.isDryRun();
        if (!isReplaced || project === undefined) return fate === "kept";
        const state = { resources: this.settings.recorded, members: new Set<string>() };
        const survey = await askCloud(this.settings.options.parent)(
            composeSurvey(this.draft, project, [instance], state),
        );
        if (!isElastic || survey?.hosts[0]?.isZoneDown !== true) return false;
        await pulumi.log.warn(describeKept([host]));
        return true;
    }

    /** Registers the rules and all virtual machines. @param plan with the assigned addresses */
    public createMachines(plan: OpenStackPlan): VirtualMachines {
        const { confirm, pools, marathonBastion, recorded, given } = this.settings;
        const { machines, projects, networks } = this;
        const gate = this.openGate();
        const rules = this.clouds.then(
            (state) => state.rules,
            () => ({}),
        );
        for (const project of projects.values()) {
            if (this.ports.size > 0) project.waitFor(gate);
            createSecurityRules(plan, project, rules);
        }
        this.warnOfMissedSettings(plan);
        const conditions = readHostConditions(recorded);
        const images = findImages(plan, projects, gate);
        // The gate reports a refusal. In an input, the SDK would put the names of properties before its message.
        const accepted = gate.then(
            () => this.clouds,
            () => new Promise<never>(() => undefined),
        );
        const instances = sortBastionsFirst(plan.instances, marathonBastion);
        const elastic = new Set(listElasticPools({ pools }).flatMap(listPoolHosts));
        const turns = new Turns(
            accepted.then((state) => listParticipants(instances, state, machines, conditions, elastic)),
            new Set(conditions.keys()),
            pulumi.runtime.isDryRun(),
        );
        const hosts = new Map<string, VirtualMachine>();
        for (const instance of instances) {
            const { host } = instance;
            const machine = new VirtualMachine({
                ...this.describeOwner(instance),
                networks,
                port: given?.ports.get(host) ?? this.ports.get(host)?.port,
                image: getPlanned(images, instance.image),
                publicKeys: this.publicKeys.get(instance.keyPair),
                teamKeys: this.teamKeys,
                isElastic: elastic.has(host),
                turn: Promise.all([accepted, turns.waitForTurn(host)]).then(async ([state]) => ({
                    trigger: replacementTrigger(instance, state, machines.get(host)?.id),
                    isKept: await this.mustKeep(instance, elastic.has(host)),
                    flavor: state.servers.get(host)?.flavor ?? machines.get(host)?.flavor,
                })),
                confirm,
                bastion: hosts.get(instance.connection.jump?.host ?? ""),
            });
            hosts.set(host, machine);
            turns.addMachine(host, resolveOutput(machine.instanceId), machine.dependsOn);
        }
        return { hosts: [...hosts.values()], gate, turns };
    }
}

type Projects = ReadonlyMap<string, Project>;

/** @returns ids by the stack file's names */
function findImages(
    { images }: OpenStackPlan,
    projects: Projects,
    gate: Promise<void>,
): ReadonlyMap<string, pulumi.Output<string>> {
    return new Map(
        images.map(({ name: alias, project: projectName, id, imageName, generation }) => {
            const project = getPlanned(projects, projectName);
            const args = { alias, cloud: project.cloud, generation, given: id, name: imageName };
            return [
                alias,
                new Lookup(
                    scopedName(project, `image-${alias}`),
                    { kind: "image", ...args },
                    { parent: project, dependsOn: waitWithoutDependency(gate) },
                ).found,
            ];
        }),
    );
}

/** @returns networks by the stack file's names */
function createNetworks({ networks, cluster }: OpenStackPlan, projects: Projects): ReadonlyMap<string, SiteNetwork> {
    return new Map(
        networks.map((network) => {
            const project = getPlanned(projects, network.project);
            const siteNetwork =
                network.existing === undefined
                    ? createNetwork(network, cluster, project)
                    : findNetwork(network, network.existing, project);
            return [network.name, siteNetwork];
        }),
    );
}

/** The plugin reaches the machines behind a bastion through it, so their connections need its address. */
function sortBastionsFirst(instances: readonly InstancePlan[], first: string | undefined): InstancePlan[] {
    const isFirst = ({ host }: InstancePlan): number => Number(host === first);
    const countJumps = ({ connection }: InstancePlan): number => (connection.jump === undefined ? 0 : 1);
    return [...instances].sort((a, b) => countJumps(a) - countJumps(b) || isFirst(b) - isFirst(a));
}

/**
 * @param recordedId of its instance in the state
 * @returns see `trigger` of `PresentInstance`
 */
function replacementTrigger(
    { host, project, fate }: InstancePlan,
    { servers, unreachable, unanswered }: CloudState,
    recordedId?: string,
): string | null {
    if (unreachable.has(project) || unanswered.has(host)) return null;
    const server = servers.get(host);
    if (server?.status === "ERROR") return server.id;
    if (fate === "lost" && recordedId !== undefined) return recordedId;
    // Its metadata has the value of the run that created it.
    return server?.instead || NO_FAILURE;
}

/** @throws {Error} if the plan does not list the name, which is a bug in the planner */
function getPlanned<T>(items: ReadonlyMap<string, T>, name: string): T {
    const item = items.get(name);
    if (item === undefined) throw new Error(`the plan has no ${name}`);
    return item;
}

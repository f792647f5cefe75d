/** The virtual machines of a site, with their projects, networks and images. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { Lookup } from "../../provider/sdk";
import { readHostConditions, readImageIds, readMachines } from "../../site/deployed/machines";
import type { HostSpec, InstancePlan, OpenStackPlan } from "../../site/plan/types";
import { resolveOutput, waitWithoutDependency } from "../shared/outputs";
import { Turns } from "../shared/turns";
import type { VolumeCheck } from "../shared/volumeGuard";
import { checkClouds, type CloudState } from "./clouds";
import type { ProgramCloud } from "./programCloud";
import { Project } from "./project";
import { listParticipants } from "./replacements";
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

export interface VirtualMachinesOptions {
    /** Machines may be replaced to move them to another failure domain. */
    readonly confirmed: boolean;
    /** Those of all pools. */
    readonly agents: readonly HostSpec[];
    /** The bastion on the way to Marathon. Every agent's inputs name it, so it gets the first turn. @default - none */
    readonly marathonBastion?: string;
    /** The site's part of the state. */
    readonly recorded: readonly RecordedResource[];
    /** Becomes part of the gate. @default - none */
    readonly checkVolumes?: VolumeCheck;
    /** Of the projects. */
    readonly options: pulumi.ComponentResourceOptions;
    /** @default - the site creates all providers and ports */
    readonly given?: Pick<ProgramCloud, "providers" | "ports">;
    /** Parent of a host's resources. @default - its project */
    readonly parentOf?: (host: string) => pulumi.Resource | undefined;
}

/** Registers all virtual machines of a site, each in its project. */
export function createVirtualMachines(
    plan: OpenStackPlan,
    { confirmed, agents, marathonBastion, recorded, checkVolumes, options, given, parentOf }: VirtualMachinesOptions,
): VirtualMachines {
    if (plan.serverGroups.length > 0) warnOfRecordedLists();
    const machines = readMachines(recorded, plan);
    const conditions = readHostConditions(recorded);
    const clouds = checkClouds(plan, {
        machines,
        imageIds: readImageIds(recorded, plan),
        budgets: new Map(agents.map(({ host, rollout }) => [host, rollout.maxUnavailable])),
        confirmed,
        parent: options.parent,
    });
    const gate = clouds.then(({ servers }) =>
        checkVolumes?.([...servers.values()].filter(({ status }) => status === "ERROR").map(({ name }) => name)),
    );
    const projectOptions = pulumi.mergeOptions(options, { dependsOn: waitWithoutDependency(gate) });
    const projects = new Map(
        plan.projects.map((project) => [
            project.name,
            new Project(project, plan, projectOptions, given?.providers.get(project.name)),
        ]),
    );
    const images = findImages(plan, projects);
    const networks = createNetworks(plan, projects);
    // The gate reports a refusal. In an input, the SDK would put the names of properties before its message.
    const accepted = clouds.catch(() => new Promise<never>(() => undefined));
    const instances = sortBastionsFirst(plan.instances, marathonBastion);
    const turns = new Turns(
        accepted.then((state) => listParticipants(instances, state, machines, conditions)),
        new Set(conditions.keys()),
    );
    const hosts = new Map<string, VirtualMachine>();
    for (const instance of instances) {
        const { host } = instance;
        const project = getPlanned(projects, instance.project);
        const machine = new VirtualMachine({
            plan: instance,
            project,
            parent: parentOf?.(host) ?? project,
            cluster: plan.cluster,
            hooks: project.hooks,
            cloud: project.cloud,
            networks,
            port: given?.ports.get(host),
            image: getPlanned(images, instance.image),
            extraGroups: plan.extraGroups,
            turn: Promise.all([accepted, turns.waitForTurn(host)]).then(([state]) => ({
                trigger: replacementTrigger(instance, state),
                flavor: state.servers.get(host)?.flavor ?? machines.get(host)?.flavor,
            })),
            confirmed,
            bastion: hosts.get(instance.connection.jump?.host ?? ""),
        });
        hosts.set(host, machine);
        turns.addMachine(host, resolveOutput(machine.instanceId), machine.dependsOn);
    }
    return { hosts: [...hosts.values()], gate, turns };
}

type Projects = ReadonlyMap<string, Project>;

/** @returns ids by the stack file's names */
function findImages({ images }: OpenStackPlan, projects: Projects): ReadonlyMap<string, pulumi.Output<string>> {
    return new Map(
        images.map(({ name: alias, project: projectName, id, imageName, generation }) => {
            const project = getPlanned(projects, projectName);
            const args = { alias, cloud: project.cloud, generation, given: id, name: imageName };
            return [
                alias,
                new Lookup(scopedName(project, `image-${alias}`), { kind: "image", ...args }, { parent: project })
                    .found,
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

/** @returns see `trigger` of `PresentInstance` */
function replacementTrigger({ host, project }: InstancePlan, { servers, unreachable }: CloudState): string | null {
    if (unreachable.has(project)) return null;
    const server = servers.get(host);
    if (server?.status === "ERROR") return server.id;
    // Its metadata has the value of the run that created it.
    return server?.instead || NO_FAILURE;
}

/** @throws {Error} if the plan does not list the name, which is a bug in the planner */
function getPlanned<T>(items: ReadonlyMap<string, T>, name: string): T {
    const item = items.get(name);
    if (item === undefined) throw new Error(`the plan has no ${name}`);
    return item;
}

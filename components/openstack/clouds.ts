/** Checks before the run that OpenStack can provide what the site needs. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { confirms } from "../../common/consent";
import { groupBy } from "../../common/groupBy";
import { isRunFor } from "../../common/runContext";
import { type CheckCloudArgs, type CheckCloudResult, checkCloud, cloudRef } from "../../provider/sdk";
import { abbreviateList } from "../../site/checks/hosts";
import type { RecordedMachine } from "../../site/deployed/machines";
import type { InstancePlan, OpenStackPlan, ProjectPlan, SecurityGroupPlan } from "../../site/plan/types";
import { hasPlaceholder } from "../../site/unknownValues";
import { isDamaged } from "./firstLogin";
import { siteMark } from "./hooks";
import { nameRule } from "./securityRules";
import { networkName } from "./siteNetwork";

export type ExistingServer = CheckCloudResult["servers"][number];

/** The clouds before this run. */
export interface CloudState {
    /** The site's servers, by host. */
    readonly servers: ReadonlyMap<string, ExistingServer>;
    /** Names of the projects whose cloud did not answer. */
    readonly unreachable: ReadonlySet<string>;
}

/** What the check needs to know beyond the plan of the machines. */
export interface CloudQuestion {
    /** By host. */
    readonly machines: ReadonlyMap<string, RecordedMachine>;
    /** By the stack file's names. */
    readonly imageIds: ReadonlyMap<string, string | undefined>;
    /** `maxUnavailable` of each agent's pool, by host. */
    readonly budgets: ReadonlyMap<string, number>;
    /** By the name of the key pair. */
    readonly publicKeys: ReadonlyMap<string, readonly string[]>;
    /** The site's resources in the state, by their names without that of the site. */
    readonly recorded: ReadonlyMap<string, RecordedResource>;
    /** Hosts whose first port the program has created. */
    readonly programPorts: ReadonlySet<string>;
    /** A program declares the site, and may create key pairs in the same run. */
    readonly isProgram: boolean;
    /** The site's consents. @default - none */
    readonly confirm?: string;
    /** Selects the plugin that removes the site's services. */
    readonly parent: pulumi.Resource | undefined;
}

/**
 * Compares every project with the plan: quotas, flavors, and names that are in use. Clouds that do not answer are logged and skipped.
 *
 * @throws {pulumi.RunError} with every problem, if a cloud cannot provide what the site needs
 */
export async function checkClouds(plan: OpenStackPlan, question: CloudQuestion): Promise<CloudState> {
    const { confirm, parent } = question;
    const results = await Promise.all(
        plan.projects.map(async (project) => ({
            project: project.name,
            ...(await checkCloud(
                {
                    project: project.name,
                    cloud: cloudRef(project),
                    mark: siteMark(plan.cluster),
                    acceptsDoubt:
                        (pulumi.runtime.isDryRun() && !isRunFor("review")) ||
                        confirms({ cluster: plan.cluster, confirm }, "unchecked", `project/${project.name}`),
                    cluster: plan.cluster,
                    machines: plan.instances
                        .filter((instance) => instance.project === project.name)
                        .map((instance) => requiredMachine(instance, plan, question)),
                    surroundings: requiredNetworking(project, plan, question),
                    reservedPorts: plan.reserved?.filter((one) => one.project === project.name).map(({ host }) => host),
                    networks: [...listChosenAddresses(project.name, plan, question).keys()],
                    needsAddressGroups: plan.addressGroups?.some((group) => group.project === project.name),
                },
                { parent },
            )),
        })),
    );
    // Previews in pipelines usually have no credentials.
    const log = pulumi.runtime.isDryRun() ? pulumi.log.info : pulumi.log.warn;
    for (const { project, unreached, unchecked } of results)
        if (unreached !== undefined) void log(`project ${project}: quotas and names were not checked: ${unreached}`);
        else if (unchecked !== undefined) void log(`project ${project}: some quotas were not checked: ${unchecked}`);
    for (const { project, foreignNetworks = [] } of results)
        for (const [network, ports] of listChosenAddresses(project, plan, question))
            if (foreignNetworks.includes(network))
                void pulumi.log.warn(
                    `project ${project}: the network ${network} belongs to another project, so most clouds refuse the addresses declared for ${abbreviateList(ports.map(({ host }) => host)).join(", ")}\n  fix: remove their \`address\`, and OpenStack assigns one`,
                );
    const problems = results.flatMap((result) => result.problems);
    if (problems.length > 0)
        throw new pulumi.RunError(
            `OpenStack cannot provide what the site needs; nothing was changed\n${problems.join("\n")}`,
        );
    return {
        servers: new Map(results.flatMap(({ servers }) => servers).map((server) => [server.name, server])),
        unreachable: new Set(results.flatMap(({ project, unreached }) => (unreached === undefined ? [] : project))),
    };
}

/** The new ports that ask for an address in an existing network, by the network's id or name. */
function listChosenAddresses(
    project: string,
    { instances, networks }: OpenStackPlan,
    { recorded, programPorts }: CloudQuestion,
): ReadonlyMap<string, readonly { readonly host: string }[]> {
    const ports = instances
        .filter((instance) => instance.project === project)
        .flatMap(({ host, isAssigned, failureDomain, extraNetworks }) => [
            ...(isAssigned || programPorts.has(host) ? [] : [{ host, port: host, network: failureDomain.network }]),
            ...extraNetworks
                .filter(({ address }) => address)
                .map(({ network }) => ({ host, port: `${host}-${network}`, network })),
        ])
        .flatMap(({ host, port, network }) => {
            const existing = networks.find(({ name }) => name === network)?.existing;
            if (existing === undefined || recorded.has(`${port}-port`)) return [];
            return { host, network: "id" in existing ? existing.id : existing.name };
        });
    return groupBy(ports, ({ network }) => network);
}

function requiredMachine(
    instance: InstancePlan,
    { cluster, serverGroups }: OpenStackPlan,
    { machines, imageIds, budgets, publicKeys, recorded, isProgram }: CloudQuestion,
): CheckCloudArgs["machines"][number] {
    const { host, project, tier, keyPair, flavor, bootVolume, dataVolume, extraNetworks, floatingIpPool } = instance;
    const machine = machines.get(host);
    const image = imageIds.get(instance.image);
    // The state that a preview reads is not refreshed, so it may name what the run would create again.
    const findId = (name: string): string | undefined =>
        pulumi.runtime.isDryRun() ? undefined : recorded.get(name)?.id;
    const mayGetKeyPair = isProgram && (machine === undefined || pulumi.runtime.isDryRun());
    const hasGroup = serverGroups.some((group) => group.project === project && group.tier === tier);
    return {
        name: host,
        keyPair: publicKeys.has(keyPair) || mayGetKeyPair ? undefined : keyPair,
        zone: instance.failureDomain.zone,
        bootVolumeType: bootVolume?.type,
        portId: findId(`${host}-port`),
        serverGroupId: hasGroup ? findId(`${project}-${cluster}-${tier}`) : undefined,
        obstacle: isDamaged(publicKeys.get(keyPair))
            ? { reason: `a key in openstack.keyPairs.${keyPair} is incomplete`, fix: "copy the whole public key again" }
            : undefined,
        recorded: machine && {
            id: machine.id,
            bootVolumeGiB: machine.bootVolumeGiB,
            isOutdated: machine.change !== undefined,
        },
        maxUnavailable: budgets.get(host),
        image: hasPlaceholder(image ?? "") ? undefined : image,
        flavor,
        bootVolumeGiB: bootVolume?.sizeGiB,
        dataVolumeGiB: dataVolume?.sizeGiB,
        ports: [host, ...extraNetworks.map(({ network }) => `${host}-${network}`)],
        floatingIp: floatingIpPool !== undefined,
    };
}

function requiredNetworking(
    { name: project }: ProjectPlan,
    plan: OpenStackPlan,
    { recorded }: CloudQuestion,
): CheckCloudArgs["surroundings"] {
    const created = plan.networks.filter((network) => network.project === project && network.existing === undefined);
    const names = created.map(({ name }) => networkName(plan.cluster, name));
    const isNew = (name: string): boolean => !recorded.has(`${project}-${name}`);
    // A group that only the cloud has is being adopted, with its rules.
    const countNewRules = (group: SecurityGroupPlan): number | undefined =>
        isNew(group.name) ? undefined : group.rules.filter((rule) => nameRule(plan, group, rule).every(isNew)).length;
    return {
        networks: names,
        subnets: names,
        routers: names.filter((_, index) => created[index]?.routerTo !== undefined),
        securityGroups: plan.securityGroups
            .filter((group) => group.project === project)
            .map((group) => ({ name: group.name, rules: group.rules.length, newRules: countNewRules(group) })),
    };
}

/** Checks before the run that OpenStack can provide what the site needs. */
import * as pulumi from "@pulumi/pulumi";
import { isLossConfirmed } from "../../provider/resources/resource";
import { type CheckCloudArgs, type CheckCloudResult, checkCloud, cloudRef } from "../../provider/sdk";
import type { RecordedMachine } from "../../site/deployed/machines";
import type { InstancePlan, OpenStackPlan, ProjectPlan } from "../../site/plan/types";
import { hasPlaceholder } from "../../site/unknownValues";
import { siteMark } from "./hooks";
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
    readonly confirmed: boolean;
    /** Selects the plugin that removes the site's services. */
    readonly parent: pulumi.Resource | undefined;
}

/**
 * Compares every project with the plan: quotas, flavors, and names that are in use. Clouds that do not answer are logged and skipped.
 *
 * @throws {pulumi.RunError} with every problem, if a cloud cannot provide what the site needs
 */
export async function checkClouds(plan: OpenStackPlan, question: CloudQuestion): Promise<CloudState> {
    const { confirmed, parent } = question;
    const results = await Promise.all(
        plan.projects.map(async (project) => ({
            project: project.name,
            ...(await checkCloud(
                {
                    project: project.name,
                    cloud: cloudRef(project),
                    mark: siteMark(plan.cluster),
                    acceptsDoubt: pulumi.runtime.isDryRun() || isLossConfirmed({ cluster: plan.cluster, confirmed }),
                    machines: plan.instances
                        .filter((instance) => instance.project === project.name)
                        .map((instance) => requiredMachine(instance, question)),
                    surroundings: requiredNetworking(project, plan),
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

function requiredMachine(
    instance: InstancePlan,
    { machines, imageIds, budgets }: CloudQuestion,
): CheckCloudArgs["machines"][number] {
    const { host, flavor, bootVolume, dataVolume, extraNetworks, floatingIpPool } = instance;
    const machine = machines.get(host);
    const image = imageIds.get(instance.image);
    return {
        name: host,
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

function requiredNetworking({ name: project }: ProjectPlan, plan: OpenStackPlan): CheckCloudArgs["surroundings"] {
    const created = plan.networks.filter((network) => network.project === project && network.existing === undefined);
    const names = created.map(({ name }) => networkName(plan.cluster, name));
    return {
        networks: names,
        subnets: names,
        routers: names.filter((_, index) => created[index]?.routerTo !== undefined),
        securityGroups: plan.securityGroups
            .filter((group) => group.project === project)
            .map(({ name, rules }) => ({ name, rules: rules.length })),
    };
}

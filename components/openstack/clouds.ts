/** Checks before the run that OpenStack can provide what the site needs. */
import * as pulumi from "@pulumi/pulumi";
import { type CheckCloudArgs, type CheckCloudResult, checkCloud, cloudRef } from "../../provider/sdk";
import type { InstancePlan, OpenStackPlan, ProjectPlan } from "../../site/plan/types";
import { networkName } from "./siteNetwork";

export type ExistingServer = CheckCloudResult["servers"][number];

/** The clouds before this run. */
export interface CloudState {
    /** Servers with names of the plan, by name. */
    readonly servers: ReadonlyMap<string, ExistingServer>;
    /** Names of the projects whose cloud did not answer. */
    readonly unreachable: ReadonlySet<string>;
}

/**
 * Compares every project with the plan: quotas, flavors, and names that are in use. Clouds that do not answer are logged and skipped.
 *
 * @throws {pulumi.RunError} with every problem, if a cloud cannot provide what the site needs
 */
export async function checkClouds(plan: OpenStackPlan): Promise<CloudState> {
    const results = await Promise.all(
        plan.projects.map(async (project) => ({
            project: project.name,
            ...(await checkCloud({
                project: project.name,
                cloud: cloudRef(project),
                machines: plan.instances.filter((instance) => instance.project === project.name).map(requiredMachine),
                surroundings: requiredNetworking(project, plan),
            })),
        })),
    );
    // Previews in pipelines usually have no credentials.
    const log = pulumi.runtime.isDryRun() ? pulumi.log.info : pulumi.log.warn;
    for (const { project, unreached } of results)
        if (unreached !== undefined)
            void log(`project ${project}: quotas and names were not checked: ${unreached.split("\n")[0]}`);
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

function requiredMachine(instance: InstancePlan): CheckCloudArgs["machines"][number] {
    const { host, flavor, bootVolume, dataVolume, extraNetworks, floatingIpPool } = instance;
    return {
        name: host,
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

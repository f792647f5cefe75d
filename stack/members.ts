/** The current hosts of elastic pools, for commands that must not take absent hosts for lost ones. */
import { HttpOpenStack } from "../clients/openstack/client";
import type { RecordedResource } from "../clients/pulumiState";
import { firstLine } from "../common/errors";
import { updateRunContext } from "../common/runContext";
import { cloudRef } from "../provider/sdk/cloudRef";
import type { SitePlan } from "../site";
import { chooseMembers, findRecordedHosts, listElasticPools } from "../site/plan/elastic";
import type { PulumiStack } from "./pulumiStack";

type StateSource = Pick<PulumiStack, "exportState">;

/** @param resources the site's part of the state */
export function listMembers(plan: SitePlan, resources: readonly RecordedResource[]): ReadonlySet<string> {
    if (listElasticPools(plan).length === 0) return new Set();
    // A deployed pool may be below `min`, if the cloud refuses its hosts.
    const resize = resources.length === 0 ? undefined : { add: [], remove: [] };
    return chooseMembers(plan, findRecordedHosts(resources, plan), resize);
}

/** If the state cannot be read, the pools are taken to have their minimum size, with the reason on standard error. */
export async function readMembers(plan: SitePlan, stack: StateSource): Promise<ReadonlySet<string>> {
    if (listElasticPools(plan).length === 0) return new Set();
    const state = await stack.exportState().catch((error: unknown) => {
        process.stderr.write(`continuing without the size of the elastic pools: ${firstLine(error)}\n`);
    });
    return listMembers(plan, state?.resources ?? []);
}

/** If the state is lost, the members are the site's servers in the cloud, also for every engine that this process starts. */
export async function recoverMembers(plan: SitePlan, stack: StateSource): Promise<ReadonlySet<string>> {
    if (listElasticPools(plan).length === 0) return new Set();
    const state = await stack.exportState();
    if (state !== undefined) return chooseMembers(plan, findRecordedHosts(state.resources, plan));
    const projects = plan.openstack?.projects ?? [];
    const servers = await Promise.all(projects.map((project) => new HttpOpenStack(cloudRef(project)).listServers()));
    const own = servers.flat().filter(({ metadata }) => metadata["pulumi-mesos-site"]?.endsWith(` ${plan.cluster}`));
    const members = chooseMembers(plan, new Set(own.map(({ name }) => name)));
    updateRunContext({ resize: { add: [...members], remove: [] } });
    return members;
}

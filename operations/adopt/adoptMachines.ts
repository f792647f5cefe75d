/** Records existing virtual machines, and the resources around them, in an empty state. */
import type { OpenStack, Server } from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import type { RecordedResource } from "../../clients/pulumiState";
import { nameOf, withoutStack } from "../../clients/pulumiUrn";
import { firstLine, UserError } from "../../common/errors";
import { findIdByName } from "../../provider/resources/lookup";
import { cloudRef } from "../../provider/sdk/cloudRef";
import type { ImagePlan, OpenStackPlan } from "../../site/plan/types";
import { hasPlaceholder } from "../../site/unknownValues";
import { isReal, listFoundation } from "../../stack/program/targets";
import { addMachineConnections, type RescueContext, type RescueSite } from "../rescue/site";
import { AdoptingPlugin } from "./adoptingPlugin";
import { findableTypes } from "./findIds";

export type Connect = (cloud: CloudRef) => OpenStack;

/**
 * The name of an image may refer to a new image by now. With that in the state, the next `up` would replace all machines of the image.
 *
 * @param servers by name, of the image's project
 * @param current id of the image to which the stack file refers; an error if it cannot be found
 */
export function findImageFault(
    { name, imageName = "" }: ImagePlan,
    plan: Pick<OpenStackPlan, "instances">,
    servers: ReadonlyMap<string, Pick<Server, "metadata">>,
    current: string | Error,
): string | undefined {
    const instances = plan.instances.filter(({ image }) => image === name);
    const used = new Set(instances.flatMap(({ host }) => servers.get(host)?.metadata["pulumi-mesos-image"] ?? []));
    const [first] = used;
    if (first === undefined || (typeof current === "string" && used.has(current))) return undefined;
    const reason = typeof current === "string" ? `now refers to ${current}` : `cannot be found: ${firstLine(current)}`;
    return `image ${name}: its machines were created from ${[...used].join(" and ")}, but "${imageName}" ${reason}\n  fix: in the stack file, openstack.images.${name}: { id: ${first} }`;
}

async function findImageFaults(plan: OpenStackPlan, connect: Connect): Promise<string[]> {
    const faults: string[] = [];
    for (const project of plan.projects) {
        const api = connect(cloudRef(project));
        const servers = new Map((await api.listServers()).map((server) => [server.name, server]));
        for (const image of plan.images.filter((candidate) => candidate.project === project.name)) {
            if (hasPlaceholder(image.id ?? "")) continue;
            const current =
                image.id ??
                (await findIdByName(api, "image", image.imageName ?? "").catch((error: unknown) => error as Error));
            const fault = findImageFault(image, plan, servers, current);
            if (fault !== undefined) faults.push(fault);
        }
    }
    return faults;
}

/** The run would create them a second time, and the site with them. */
function refuseUnknown(resources: readonly RecordedResource[]): void {
    if (resources.length === 0) return;
    const lines = resources.map(({ type, urn }) => `  ${nameOf(urn)} (${type})`);
    throw new UserError(
        `nothing was changed: the site depends on these resources of the Pulumi program, which cannot be found\n${lines.join("\n")}\n  fix: set the option \`import\` of each resource to its id; for an OpenStack resource, its current \`name\` is enough`,
    );
}

/**
 * Runs the same program that created the machines, with a plugin that finds resources instead of creating them.
 *
 * @returns the site with the connections to its machines
 * @throws {UserError} when it is not clear which resources belong to the site
 */
export async function adoptMachines(
    { site, stack, progress, readAgain }: RescueContext,
    connect: Connect,
): Promise<RescueSite> {
    const { openstack } = site.plan;
    const foundation = site.recorded === undefined ? [] : listFoundation(site.recorded).filter(isReal);
    if (openstack === undefined && foundation.length === 0) return site;
    refuseUnknown(foundation.filter(({ type, importID }) => importID === undefined && !findableTypes.includes(type)));
    const imageFaults = openstack === undefined ? [] : await findImageFaults(openstack, connect);
    if (imageFaults.length > 0) throw new UserError(`nothing was changed\n${imageFaults.join("\n")}`);
    const plugin = new AdoptingPlugin(await stack.findPlugin("openstack"), connect);
    const { code, output } = await progress.runStep(
        "virtual machines and their resources",
        async () => {
            try {
                return await stack.adoptMachines(await plugin.listen());
            } finally {
                await plugin.close();
            }
        },
        () => `${plugin.foundCount} found`,
    );
    if (plugin.faults.length > 0)
        throw new UserError(
            `nothing was changed: not all resources can be identified\n  ${plugin.faults.join("\n  ")}\n  fix: where several match, remove or rename those that are not in use; then run this again`,
        );
    const missing = new Set(plugin.missing.map(withoutStack));
    refuseUnknown(foundation.filter(({ urn }) => missing.has(withoutStack(urn))));
    if (code !== 0 && plugin.foundCount === 0) throw new UserError(`nothing was changed\n${output}`);
    for (const urn of plugin.missing) progress.log(`${nameOf(urn)} is not in the cloud: the next up creates it`);
    return addMachineConnections((await readAgain?.()) ?? site, (await stack.exportState())?.resources ?? []);
}

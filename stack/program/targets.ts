/** The resources of a program that must exist before its site's hosts can be reached. */
import type { RecordedResource } from "../../clients/pulumiState";
import { withoutStack } from "../../clients/pulumiUrn";
import { isPartOfSite, qualifyName, selectSiteResources } from "../../site/deployed/record";
import type { RecordedSite } from "../location";

type Site = Pick<RecordedSite, "name" | "resources">;

const MACHINE_PARENTS = ["pulumi-mesos:openstack:Project", "pulumi-mesos:openstack:OpenStackHost"];

const typesOf = (urn: string): string[] => urn.split("::")[2]?.split("$") ?? [];

const isMachinePart = ({ urn }: RecordedResource): boolean =>
    typesOf(urn).some((type) => MACHINE_PARENTS.includes(type));

/** @returns all that the resources need, directly or not, without themselves */
function listNeeded(start: readonly RecordedResource[], all: readonly RecordedResource[]): RecordedResource[] {
    const byUrn = new Map(all.map((resource) => [resource.urn, resource]));
    const found = new Set(start);
    for (const { parent = "", provider = "", dependencies = [] } of found)
        for (const urn of [parent, provider.slice(0, provider.lastIndexOf("::")), ...dependencies]) {
            const needed = byUrn.get(urn);
            if (needed !== undefined && needed.type !== "pulumi:pulumi:Stack") found.add(needed);
        }
    return [...found].slice(start.length);
}

/** The program's own networks, machines and providers on which the site is built. */
export function listFoundation({ name, resources }: Site): RecordedResource[] {
    const own = selectSiteResources(name, resources).filter(({ urn }) => isPartOfSite(urn));
    return listNeeded(own, resources).filter(({ urn }) => !isPartOfSite(urn));
}

/** Whether it stands for something outside the state. */
export const isReal = ({ custom, external, type }: RecordedResource): boolean =>
    custom === true && external !== true && !type.startsWith("pulumi:");

/** Patterns for `--target`: the site's virtual machines, its foundation, and the components around them. */
export function listMachineTargets(site: Site = { resources: [] }): string[] {
    const machines = selectSiteResources(site.name, site.resources).filter(isMachinePart);
    const others = new Set([...listNeeded(machines, site.resources), ...listFoundation(site)]);
    return [
        ...MACHINE_PARENTS.map((type) => `**${type}**::${qualifyName(site.name, "**")}`),
        ...[...others].map(({ urn }) => `**::${withoutStack(urn)}`),
    ];
}

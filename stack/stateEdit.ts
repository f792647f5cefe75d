/** Changes an exported state. Its secrets stay as they are, encrypted or not. */
import type { RecordedResource } from "../clients/pulumiState";
import { stackOf } from "../clients/pulumiUrn";

/** From one output of `pulumi stack export` to another; the same text if nothing changes. */
export type StateEdit = (text: string) => string;

type Resources = readonly RecordedResource[];

export const providerUrn = ({ provider = "" }: RecordedResource): string =>
    provider.slice(0, provider.lastIndexOf("::"));

export const stackNameOf = ([first]: Resources): string | undefined => first && stackOf(first.urn);

export function editResources(text: string, change: (resources: Resources) => Resources): string {
    const state = JSON.parse(text) as { deployment?: { resources?: Resources } };
    const before = state.deployment?.resources ?? [];
    const resources = change(before);
    if (JSON.stringify(resources) === JSON.stringify(before)) return text;
    // A pending operation may name a resource that is gone.
    return JSON.stringify({ ...state, deployment: { ...state.deployment, resources, pending_operations: undefined } });
}

/** Also removes their children, the resources of providers among them, and every reference: the engine refuses a dangling one. */
export function removeResources(resources: Resources, isRemoved: (resource: RecordedResource) => boolean): Resources {
    const removed = new Set<string>();
    // Parents and providers come first.
    for (const resource of resources)
        if (isRemoved(resource) || removed.has(resource.parent ?? "") || removed.has(providerUrn(resource)))
            removed.add(resource.urn);
    if (removed.size === 0) return resources;
    const keep = (urns: readonly string[] | null | undefined) => urns?.filter((urn) => !removed.has(urn));
    return resources
        .filter(({ urn }) => !removed.has(urn))
        .map((resource: RecordedResource & { readonly deletedWith?: string }) => ({
            ...resource,
            dependencies: keep(resource.dependencies),
            propertyDependencies: Object.fromEntries(
                Object.entries(resource.propertyDependencies ?? {}).map(([input, urns]) => [input, keep(urns) ?? []]),
            ),
            deletedWith: removed.has(resource.deletedWith ?? "") ? undefined : resource.deletedWith,
        }));
}

export function renameStack(resources: Resources, name: string): Resources {
    const [former = "", project = ""] = [stackNameOf(resources), resources[0]?.urn.split("::")[1]];
    const text = JSON.stringify(resources)
        .replaceAll(`"urn:pulumi:${former}::`, `"urn:pulumi:${name}::`)
        .replaceAll(`::pulumi:pulumi:Stack::${project}-${former}"`, `::pulumi:pulumi:Stack::${project}-${name}"`);
    return JSON.parse(text) as Resources;
}

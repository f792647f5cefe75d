/**
 * Keeps the resources of several sites in one program apart.
 *
 * A URN has the types of a resource's parents, but not their names. So every resource of a named site is called `SITE:NAME`. The
 * prefix is the site's, not the component's: a host that moves to another pool stays the same resource.
 */
import type * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { nameOf } from "../../clients/pulumiUrn";
import { type VolumeUse, emptyVolumeUse } from "../../site/change/volumes/volumeUse";
import { isProgramWork, listServerSources, listSiteNames, SEPARATOR } from "../../site/deployed/record";

export interface Scope {
    /** @default - the site has no name, and its resources have no prefix */
    readonly name?: string;
    /** From the option `aliases`. */
    readonly formerNames: readonly string[];
    /** What the site's components have registered, for the check of volumes. */
    readonly deployment: VolumeUse;
    /** Makes the inputs of a resource depend on the Outputs that they were planned from. */
    tie?: (props: pulumi.Inputs) => pulumi.Inputs;
}

const scopes = new WeakMap<pulumi.Resource, Scope>();

export const findScope = (resource: pulumi.Resource | undefined): Scope | undefined => resource && scopes.get(resource);

export function createScope(name: string | undefined, { aliases = [] }: pulumi.ResourceOptions): Scope {
    const formerNames = aliases.flatMap((alias) => {
        if (typeof alias === "string") return nameOf(alias);
        return "name" in alias && typeof alias.name === "string" ? alias.name : [];
    });
    return { name, formerNames, deployment: emptyVolumeUse() };
}

/** Puts the future children of a component into a scope. The component must have the transformation {@link inheritScope}. */
export function enterScope(component: pulumi.Resource, scope: Scope): void {
    scopes.set(component, scope);
}

/** The name of a resource below a parent. */
export function scopedName(parent: pulumi.Resource | undefined, name: string): string {
    const site = findScope(parent)?.name;
    return site === undefined || name.startsWith(site + SEPARATOR) ? name : site + SEPARATOR + name;
}

export function applyScope(
    scope: Scope,
    { resource, name, props, opts }: pulumi.ResourceTransformationArgs,
): pulumi.ResourceTransformationResult {
    scopes.set(resource, scope);
    const tied = scope.tie?.(props) ?? props;
    const { name: site, formerNames } = scope;
    if (site === undefined || formerNames.length === 0 || !name.startsWith(site + SEPARATOR))
        return { props: tied, opts };
    const aliases = formerNames.map((former) => ({ name: former + name.slice(site.length) }));
    return { props: tied, opts: { ...opts, aliases: [...(opts.aliases ?? []), ...aliases] } };
}

/** Gives each resource the scope of its parent. */
export const inheritScope: pulumi.ResourceTransformation = (args) => {
    const scope = findScope(args.opts.parent);
    return scope === undefined || scopes.has(args.resource) ? undefined : applyScope(scope, args);
};

/** The resources of a state that belong to a site, with the program's work on it. The site without a name has all that no other has. */
export function selectResources(
    scope: Scope | undefined,
    resources: readonly RecordedResource[],
): readonly RecordedResource[] {
    const belongsTo = (sites: readonly string[], resource: RecordedResource): boolean =>
        [resource.urn, ...(isProgramWork(resource) ? listServerSources(resource) : [])].some((urn) =>
            sites.some((site) => nameOf(urn).startsWith(site + SEPARATOR)),
        );
    if (scope?.name !== undefined) {
        const names = [scope.name, ...scope.formerNames];
        return resources.filter((resource) => belongsTo(names, resource));
    }
    const named = listSiteNames(resources);
    return named.length === 0 ? resources : resources.filter((resource) => !belongsTo(named, resource));
}

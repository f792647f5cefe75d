/** How an app, job or quota finds the site whose `server` or `api` it takes. */
import * as pulumi from "@pulumi/pulumi";

/**
 * Travels among the resources that an Output depends on, so every Output that is made from that one has it at once. The SDK
 * sends only custom resources to the engine.
 */
class SiteMark {
    public readonly __pulumiResource = true;

    public constructor(public readonly join: pulumi.ResourceTransformation) {}
}

/** The SDK's types leave this out. */
const sourcesOf = (output: pulumi.Output<unknown>): Set<unknown> =>
    (output as unknown as { resources(): Set<unknown> }).resources();

/** @param join is applied to each resource that takes the addresses of its servers from the Output */
export function markAddresses<T>(output: pulumi.Output<T>, join: pulumi.ResourceTransformation): pulumi.Output<T> {
    sourcesOf(output).add(new SiteMark(join));
    return output;
}

/** @returns the options with the transformation of the site that the addresses are from, if there is exactly one */
export function joinSite(
    { server, masters }: { readonly server?: unknown; readonly masters?: unknown },
    opts: pulumi.CustomResourceOptions | undefined,
): pulumi.CustomResourceOptions | undefined {
    const addresses = pulumi.Output.isInstance(server)
        ? server
        : ((server as { urls?: unknown } | undefined)?.urls ?? masters);
    const sources = [addresses].flat().flatMap((one) => (pulumi.Output.isInstance(one) ? [...sourcesOf(one)] : []));
    const [join, other] = new Set(sources.flatMap((source) => (source instanceof SiteMark ? source.join : [])));
    if (join === undefined || other !== undefined) return opts;
    let own: pulumi.Resource | undefined;
    // The resource's children inherit its transformations.
    const joinOwn: pulumi.ResourceTransformation = (args) =>
        (own ??= args.resource) === args.resource ? join(args) : undefined;
    return { ...opts, transformations: [...(opts?.transformations ?? []), joinOwn] };
}

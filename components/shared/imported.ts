/** `pulumi import` puts a resource at the top of the stack. Without an alias, the next run would delete it there, and on its server. */
import * as pulumi from "@pulumi/pulumi";
import { nameOf } from "../../clients/pulumiUrn";
import { groupBy } from "../../common/groupBy";
import { oncePerRun, readOwnResources } from "./ownState";
import { findScope } from "./scope";

const indexResources = oncePerRun(() => {
    const state = readOwnResources();
    return groupBy(state instanceof Error ? [] : state, ({ type, urn }) => `${type} ${nameOf(urn)}`);
});

const addAlias: pulumi.ResourceTransformation = ({ type, name, props, opts }) => {
    // A program may declare resources at the top itself, and the state does not tell them from imported ones.
    if (findScope(opts.parent) !== undefined) return undefined;
    const [recorded, namesake] = indexResources().get(`${type} ${name}`) ?? [];
    if (recorded === undefined || namesake !== undefined || recorded.urn.includes("$")) return undefined;
    return { props, opts: { ...opts, aliases: [...(opts.aliases ?? []), recorded.urn] } };
};

/** Options for a component whose children take the place of imported resources with their type and name. */
export const adoptImported = (opts: pulumi.ComponentResourceOptions | undefined): pulumi.ComponentResourceOptions =>
    pulumi.mergeOptions(opts, { transformations: [addAlias] });

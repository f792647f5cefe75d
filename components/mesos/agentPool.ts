import type * as pulumi from "@pulumi/pulumi";
import type { SiteDeclaration } from "../../schema/declaration";
import { type PartArgs, SitePart } from "../site/part";

/** The fields of an entry under [`pools`](../../docs/reference.md#poolsname). */
export type PoolSettings = PartArgs<NonNullable<SiteDeclaration["pools"]>[string], "autoscale">;

/** Agents with the same settings. An agent that leaves the pool is drained before its host is removed. */
export class AgentPool extends SitePart {
    public constructor(name: string, args: PoolSettings, opts?: pulumi.ComponentResourceOptions) {
        super(
            {
                path: ["pools", name],
                place: (hosts) => ({ hosts }),
                // The SDK waits for outputs, but not for resources that a large pool has yet to register.
                async record({ site }) {
                    await site.pools.get(name)?.registered;
                    return {};
                },
            },
            name,
            args,
            opts,
        );
    }
}

import type * as pulumi from "@pulumi/pulumi";
import type { MarathonServerInput } from "../../provider/sdk";
import type { SiteDeclaration } from "../../schema/declaration";
import { type PartArgs, SitePart } from "../site/part";

/** The fields of the section [`marathon`](../../docs/reference.md#marathon). */
export type MarathonSettings = PartArgs<SiteDeclaration["marathon"]>;

/** Marathon on the site's hosts, whose principal must be in the site's `frameworks`. Its tasks keep running when it restarts. */
export class MarathonService extends SitePart {
    public constructor(name: string, args: MarathonSettings, opts?: pulumi.ComponentResourceOptions) {
        super({ path: ["marathon"], place: (members) => ({ members }) }, name, args, opts);
    }

    /** The argument `server` of apps, pods and groups, which then wait for Marathon. */
    public get server(): MarathonServerInput {
        return this.draft.outputs.marathon();
    }
}

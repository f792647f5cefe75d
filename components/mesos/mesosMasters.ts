import type * as pulumi from "@pulumi/pulumi";
import type { MastersInput } from "../../provider/sdk";
import type { SiteDeclaration } from "../../schema/declaration";
import { type PartArgs, SitePart } from "../site/part";

/** The fields of the section [`masters`](../../docs/reference.md#masters). */
export type MastersSettings = PartArgs<SiteDeclaration["masters"]>;

/** Mesos masters with one replicated log, on an odd number of hosts. */
export class MesosMasters extends SitePart {
    public constructor(name: string, args: MastersSettings, opts?: pulumi.ComponentResourceOptions) {
        super({ path: ["masters"], place: (members) => ({ members }) }, name, args, opts);
    }

    /** The operator API with its credential, when the masters serve: `new MesosQuota("q", { ...masters.api, role })`. */
    public get api(): MastersInput {
        return this.draft.outputs.masters();
    }

    /** Secrets of the frameworks and readers, by principal. */
    public get frameworks(): Readonly<Record<string, { readonly secret: pulumi.Output<string> }>> {
        return this.draft.outputs.frameworks(this.draft.principals);
    }
}

import type * as pulumi from "@pulumi/pulumi";
import type { ServerInput } from "../../provider/sdk";
import type { SiteDeclaration } from "../../schema/declaration";
import { type PartArgs, SitePart } from "../site/part";

/** The fields of the section [`metronome`](../../docs/reference.md#metronome). */
export type MetronomeSettings = PartArgs<SiteDeclaration["metronome"]>;

/** Metronome on the site's hosts, whose principal must be in the site's `frameworks`. Running jobs continue when it restarts. */
export class MetronomeService extends SitePart {
    public constructor(name: string, args: MetronomeSettings, opts?: pulumi.ComponentResourceOptions) {
        super({ path: ["metronome"], place: (members) => ({ members }) }, name, args, opts);
    }

    /** The argument `server` of jobs and schedules, which then wait for Metronome. */
    public get server(): ServerInput {
        return this.draft.outputs.server("metronome");
    }
}

import type * as pulumi from "@pulumi/pulumi";
import type { ServerInput } from "../../provider/sdk";
import type { SiteDeclaration } from "../../site/schema";
import type { SchedulerServiceArgs } from "../shared/schedulerService";
import type { WithInputs } from "../site/inputs";
import { type SchedulerDeclaration, SchedulerPart } from "../site/schedulerPart";

/** The fields of the section [`metronome`](../../docs/reference.md#metronome). */
export interface MetronomeDeclaration
    extends WithInputs<Omit<NonNullable<SiteDeclaration["metronome"]>, "members">>, SchedulerDeclaration {}

/** Metronome on the site's hosts. Running jobs continue when it restarts. */
export class MetronomeService extends SchedulerPart {
    public constructor(
        name: string,
        args: MetronomeDeclaration | SchedulerServiceArgs,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        super("metronome", "MetronomeService", name, args, opts);
    }

    /** The argument `server` of jobs and schedules, which then wait for Metronome. */
    public get server(): ServerInput {
        return this.outputs.server("metronome");
    }
}

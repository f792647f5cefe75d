import type * as pulumi from "@pulumi/pulumi";
import type { MarathonServerInput } from "../../provider/sdk";
import type { SiteDeclaration } from "../../site/schema";
import type { SchedulerServiceArgs } from "../shared/schedulerService";
import type { WithInputs } from "../site/inputs";
import { type SchedulerDeclaration, SchedulerPart } from "../site/schedulerPart";

/** The fields of the section [`marathon`](../../docs/reference.md#marathon). */
export interface MarathonDeclaration
    extends
        WithInputs<Omit<NonNullable<SiteDeclaration["marathon"]>, "members" | "groups" | "timeoutSec" | "onFailure">>,
        SchedulerDeclaration {}

/** Marathon on the site's hosts. Its tasks keep running when it restarts. */
export class MarathonService extends SchedulerPart {
    public constructor(
        name: string,
        args: MarathonDeclaration | SchedulerServiceArgs,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        super("marathon", "MarathonService", name, args, opts);
    }

    /** The argument `server` of apps, pods and groups, which then wait for Marathon. */
    public get server(): MarathonServerInput {
        return this.outputs.marathon();
    }
}

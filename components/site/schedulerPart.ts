/** What the components for Marathon and Metronome have in common. */
import type * as pulumi from "@pulumi/pulumi";
import type { MesosMasters } from "../mesos/mesosMasters";
import type { DeclaredHost } from "../shared/host";
import { createScheduler, type IScheduler, type SchedulerServiceArgs } from "../shared/schedulerService";
import { draftOf, SitePart } from "./part";

export interface SchedulerDeclaration {
    /** One server leads, the others stand by. @default - none; `existing` names the servers */
    readonly hosts?: readonly DeclaredHost[];
    /** Their `frameworks` must have the scheduler's principal. */
    readonly masters: MesosMasters;
}

export abstract class SchedulerPart extends SitePart implements IScheduler {
    readonly #planned: IScheduler | undefined;

    protected constructor(
        kind: "marathon" | "metronome",
        type: string,
        name: string,
        args: SchedulerDeclaration | SchedulerServiceArgs,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        super(`${kind}:${type}`, name, "site" in args ? undefined : draftOf(args.masters, "masters"), opts);
        if ("site" in args) {
            this.#planned = createScheduler(this, args);
            return;
        }
        const { hosts, masters, ...fields } = args;
        const draft = draftOf(masters, "masters");
        draft.addSection(kind, this.origin, { ...fields, members: draft.addHosts(hosts) });
    }

    public get ready(): readonly pulumi.Resource[] {
        return this.#planned?.ready ?? [this];
    }

    /** Servers that this stack does not manage, for components that are created from a plan. */
    public static fromExisting(): IScheduler {
        return { ready: [] };
    }
}

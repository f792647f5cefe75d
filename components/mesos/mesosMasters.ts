import type * as pulumi from "@pulumi/pulumi";
import type { MastersInput } from "../../provider/sdk";
import type { SiteDeclaration } from "../../site/schema";
import type { DeclaredHost } from "../shared/host";
import type { SiteSettings } from "../site/draft";
import type { WithInputs } from "../site/inputs";
import { draftOf, SitePart } from "../site/part";
import type { ZooKeeperEnsemble } from "../zookeeper/zooKeeperEnsemble";
import { createMasters, type IMesosMasters, type MasterEndpoint, type MesosMastersArgs } from "./masters";

/** The fields of the section [`masters`](../../docs/reference.md#masters), and those that apply to the whole site. */
export interface MastersDeclaration extends WithInputs<Omit<SiteDeclaration["masters"], "members">>, SiteSettings {
    /** An odd number. @default - none; `existing` names the masters */
    readonly hosts?: readonly DeclaredHost[];
    readonly zookeeper: ZooKeeperEnsemble;
    /** How Mesos is installed, on agents too. */
    readonly distribution: NonNullable<SiteSettings["distribution"]>;
}

/** Mesos masters with one replicated log. Their name is the default of `cluster`. */
export class MesosMasters extends SitePart implements IMesosMasters {
    readonly #planned: IMesosMasters | undefined;
    readonly #frameworks: object | undefined;

    public constructor(
        name: string,
        args: MastersDeclaration | MesosMastersArgs,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        super("mesos:MesosMasters", name, "site" in args ? undefined : draftOf(args.zookeeper, "zookeeper"), opts);
        if ("site" in args) {
            this.#planned = createMasters(this, args);
            return;
        }
        const { hosts, zookeeper, ...fields } = args;
        const draft = draftOf(zookeeper, "zookeeper");
        draft.addSection("masters", this.origin, { ...fields, members: draft.addHosts(hosts) });
        draft.setDefaultCluster(name);
        this.#frameworks = { ...args.frameworks, ...args.readers };
    }

    /** The operator API with its credential, when the masters serve: `new MesosQuota("q", { ...masters.api, role })`. */
    public get api(): MastersInput {
        return this.outputs.masters();
    }

    /** Secrets of the frameworks and readers, by principal. */
    public get frameworks(): Readonly<Record<string, { readonly secret: pulumi.Output<string> }>> {
        return this.outputs.frameworks(this.#frameworks);
    }

    /** Of masters that were created from a plan. */
    public get endpoints(): readonly MasterEndpoint[] {
        return this.requirePlanned(this.#planned, "endpoints", "api.masters").endpoints;
    }

    public get ready(): readonly pulumi.Resource[] {
        return this.#planned?.ready ?? [this];
    }

    /** Masters that this stack does not manage, for components that are created from a plan. */
    public static fromExisting(endpoints: readonly MasterEndpoint[]): IMesosMasters {
        return { endpoints, ready: [] };
    }
}

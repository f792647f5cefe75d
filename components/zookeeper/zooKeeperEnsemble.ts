import type * as pulumi from "@pulumi/pulumi";
import type { SiteDeclaration } from "../../site/schema";
import type { DeclaredHost } from "../shared/host";
import { SiteDraft, type SiteSettings } from "../site/draft";
import type { WithInputs } from "../site/inputs";
import { draftOf, SitePart } from "../site/part";
import { recordSite } from "../site/programSite";
import { createEnsemble, type IZooKeeperEnsemble, type ZooKeeperEnsembleArgs } from "./ensemble";

/** The fields of the section [`zookeeper`](../../docs/reference.md#zookeeper), and settings for an ensemble without masters. */
export interface ZooKeeperDeclaration
    extends
        WithInputs<Omit<SiteDeclaration["zookeeper"], "members">>,
        Pick<SiteSettings, "cluster" | "confirm" | "ssh" | "certificates" | "secrets" | "givenSecrets"> {
    /** An odd number. @default - none; `existing` names the servers */
    readonly hosts?: readonly DeclaredHost[];
    /** By host name. An id must stay with its host, so set them before you remove one. @default - the position in `hosts`, from 1 */
    readonly serverIds?: Readonly<Record<string, number>>;
}

/**
 * A ZooKeeper server on each host, in one quorum.
 *
 * It is the root of a site: the site's secrets and certificates are its children, and its name prefixes all resource names.
 */
export class ZooKeeperEnsemble extends SitePart implements IZooKeeperEnsemble {
    readonly #planned: IZooKeeperEnsemble | undefined;

    public constructor(
        name: string,
        args: ZooKeeperDeclaration | ZooKeeperEnsembleArgs,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        super("zookeeper:ZooKeeperEnsemble", name, "site" in args ? undefined : new SiteDraft(name, opts), opts);
        if ("site" in args) {
            this.#planned = createEnsemble(this, args, name);
            this.registerOutputs({ connect: args.connect });
            return;
        }
        const { hosts, serverIds = {}, ...fields } = args;
        const draft = draftOf(this, "zookeeper");
        const ids = draft.addHosts(hosts)?.map((host, index) => [host, index + 1] as const);
        const members = ids && { ...Object.fromEntries(ids), ...serverIds };
        draft.addSection("zookeeper", this.origin, { ...fields, members });
        this.registerOutputs(draft.outputs.describe((site) => (draft.hasMasters ? recordSite(site) : {})));
    }

    /** `host:port,host:port,…`, when the ensemble serves. */
    public get connectString(): pulumi.Output<string> {
        return this.outputs.read(
            ({ zookeeper }) => zookeeper.connect,
            ({ zookeeper }) => zookeeper.ready,
        );
    }

    /** `host:port,host:port,…` of an ensemble that was created from a plan. */
    public get connect(): string {
        return this.requirePlanned(this.#planned, "connect", "connectString").connect;
    }

    public get ready(): readonly pulumi.Resource[] {
        return this.#planned?.ready ?? [this];
    }

    public get root(): pulumi.Resource | undefined {
        return this.#planned?.root;
    }

    /**
     * An ensemble that this stack does not manage, for components that are created from a plan.
     *
     * @param connect `host:port,host:port,…`
     */
    public static fromExisting(connect: string): IZooKeeperEnsemble {
        return { connect, ready: [] };
    }
}

import type * as pulumi from "@pulumi/pulumi";
import type { SiteDeclaration } from "../../schema/declaration";
import { type PartArgs, SitePart } from "../site/part";

/** The fields of the section [`zookeeper`](../../docs/reference.md#zookeeper). */
export interface ZooKeeperSettings extends PartArgs<SiteDeclaration["zookeeper"]> {
    /** By host name. An id must stay with its host, so set them before you remove one. @default - the position in `hosts`, from 1 */
    readonly serverIds?: Readonly<Record<string, number>>;
}

/** A ZooKeeper server on each of an odd number of hosts, in one quorum. The site's secrets and certificates are its children. */
export class ZooKeeperEnsemble extends SitePart {
    public constructor(
        name: string,
        { serverIds, ...args }: ZooKeeperSettings,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        super(
            {
                path: ["zookeeper"],
                place: (hosts) => ({
                    members: { ...Object.fromEntries(hosts.map((host, index) => [host, index + 1])), ...serverIds },
                }),
            },
            name,
            args,
            opts,
        );
    }

    /** `host:port,host:port,…`, when the ensemble serves. */
    public get connectString(): pulumi.Output<string> {
        return this.draft.outputs.read(
            ({ zookeeper }) => zookeeper.connect,
            ({ zookeeper }) => zookeeper.ready,
        );
    }
}

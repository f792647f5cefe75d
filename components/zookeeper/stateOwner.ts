import type * as pulumi from "@pulumi/pulumi";
import { ZooKeeperOwner } from "../../provider/sdk";
import type { HostSpec, StatePlan } from "../../site/plan/types";
import { hostConnection, type SiteContext } from "../shared/serviceHost";
import { scopedName } from "../shared/scope";

/**
 * Restricts nodes in ZooKeeper to the service that owns them.
 *
 * @param name name of the resource
 * @param state the nodes, and their owner's credential
 * @param members servers of the service; the plugin reaches ZooKeeper like the first of them
 * @param site what all services share
 * @param opts `parent`, and all servers in `dependsOn`: a former password loses access only after every server has the new one
 * @param deletesNodes for a service that does not delete them itself when it is removed
 */
export function createStateOwner(
    name: string,
    { servers, path, user, secret }: StatePlan,
    members: readonly HostSpec[],
    site: SiteContext,
    opts: { parent: pulumi.Resource; dependsOn: pulumi.Resource[] },
    deletesNodes?: true,
): pulumi.Resource | undefined {
    const [first] = members;
    if (first === undefined) return undefined;
    const owner = { principal: user, secret: site.secrets.value(secret) };
    return new ZooKeeperOwner(
        scopedName(opts.parent, name),
        { servers, path, owner, connection: hostConnection(first, site), deletesNodes },
        opts,
    );
}

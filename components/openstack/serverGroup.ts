/** Server groups. Their policy is a string for the plugin, but a list in the npm package and in older states. */
import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import { listOutdatedServerGroups } from "../../site/deployed/resources";
import { readOwnResources } from "../shared/ownState";

/** The published plugin plans an update for a recorded list, which then fails. A program cannot tell which plugin it has. */
export function warnOfRecordedLists(): void {
    const resources = readOwnResources();
    const names = listOutdatedServerGroups(resources instanceof Error ? [] : resources);
    if (names.length > 0)
        void pulumi.log.warn(
            `the state has server groups in an older form, on which \`up\` fails with Pulumi's published OpenStack plugin: ${names.join(", ")}\n` +
                "  fix: run `pulumi-mesos refresh` once; it changes nothing in the cloud",
        );
}

export function createServerGroup(
    resourceName: string,
    { name, policy }: { readonly name: string; readonly policy: string },
    opts: pulumi.CustomResourceOptions,
): openstack.compute.ServerGroup {
    // The npm package is older than the plugin, and passes the value on as it is.
    return new openstack.compute.ServerGroup(resourceName, { name, policies: policy as unknown as string[] }, opts);
}

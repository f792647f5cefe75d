import * as pulumi from "@pulumi/pulumi";
import type { CloudRef } from "../../clients/openstack/credentials";
import { clearLeftovers, serverFault } from "../../provider/sdk";
import { siteMark } from "../../site/plan/cloudNames";

type HookOptions = Pick<pulumi.ResourceOptions, "hooks">;

/** Options for resources of one project, whose hooks run around their creation. */
export interface CloudHooks {
    readonly instance: HookOptions;
    readonly port: HookOptions;
    readonly attachment: HookOptions;
}

/** Hooks that remove what an interrupted run has left, and log Nova's reason for a failed server. */
export function createCloudHooks(project: string, cloud: CloudRef, cluster: string): CloudHooks {
    // A preview creates nothing, and hooks need a server in the program. The SDK's mocks claim to support hooks, but do not.
    if (pulumi.runtime.isDryRun() || !("registerErrorHook" in (pulumi.runtime.getMonitor() ?? {})))
        return { instance: {}, port: {}, attachment: {} };
    const clearBefore = (kind: LeftoverKind): pulumi.ResourceHook[] => [
        new pulumi.ResourceHook(`clear-${kind}-${project}`, ({ newInputs }) =>
            removeLeftovers(kind, (newInputs ?? {}) as CreationInputs, cloud, cluster),
        ),
    ];
    const logFault = new pulumi.ErrorHook(`nova-fault-${project}`, async ({ name, errors }) => {
        await logServerFault(name, errors, cloud);
        // No retry.
        return false;
    });
    return {
        instance: { hooks: { beforeCreate: clearBefore("server"), onError: [logFault] } },
        port: { hooks: { beforeCreate: clearBefore("port") } },
        attachment: { hooks: { beforeCreate: clearBefore("attachment") } },
    };
}

type LeftoverKind = "server" | "port" | "attachment";

/** The inputs of servers, ports and attachments that identify leftovers. */
interface CreationInputs {
    readonly name?: string;
    readonly networks?: readonly { readonly port?: string }[];
    readonly volumeId?: string;
    readonly instanceId?: string;
}

async function removeLeftovers(
    kind: LeftoverKind,
    inputs: CreationInputs,
    cloud: CloudRef,
    cluster: string,
): Promise<void> {
    const name = (kind === "attachment" ? inputs.volumeId : inputs.name) ?? "";
    const removed = await clearLeftovers({
        cloud,
        kind,
        name,
        mark: siteMark(cluster),
        port: inputs.networks?.[0]?.port,
        server: inputs.instanceId,
    });
    if (removed.length > 0)
        await pulumi.log.warn(`${name}: removed the leftovers of an interrupted run: ${removed.join(", ")}`);
}

/** The OpenStack plugin reports only that a server is in ERROR. */
async function logServerFault(resource: string, errors: readonly string[], cloud: CloudRef): Promise<void> {
    const id = /instance \(([0-9a-f-]{36})\)/.exec(errors.join("\n"))?.[1];
    const reason = id === undefined ? "" : await serverFault(cloud, id);
    if (reason === "") return;
    await pulumi.log.error(`${resource.replace(/-instance$/, "")}: Nova reports: ${reason.replaceAll("\n", " ")}`);
}

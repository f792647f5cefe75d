/** Finds the virtual machines that a run replaces, and their order. */
import * as pulumi from "@pulumi/pulumi";
import type { InstancePlan } from "../../site/plan/types";
import { resolveOutput } from "../shared/outputs";
import { QUORUM, type Replacement } from "../shared/turns";
import type { CloudState, ExistingServer } from "./clouds";

/**
 * Also logs the order, if several machines are replaced.
 *
 * @param instances the plan of all machines
 * @param clouds the clouds before the run
 * @param images ids by the stack file's names
 * @param services number of services by host, without agents
 * @returns nothing in a preview, where no machine has to wait
 */
export async function planReplacements(
    instances: readonly InstancePlan[],
    clouds: Promise<CloudState>,
    images: ReadonlyMap<string, pulumi.Output<string>>,
    services: ReadonlyMap<string, number>,
): Promise<readonly Replacement[]> {
    // An error ends the run elsewhere: all resources wait for the check.
    const servers = await clouds.then(
        (state) => state.servers,
        () => new Map<string, ExistingServer>(),
    );
    const imageIds = new Map(
        await Promise.all([...images].map(async ([name, id]) => [name, await resolveOutput(id)] as const)),
    );
    const replaced = instances.filter((instance) =>
        isReplaced(instance, servers.get(instance.host), imageIds.get(instance.image)),
    );
    const replacements = sortByUrgency(replaced, instances).map(({ host, tier, maxUnavailable }) => ({
        host,
        tier,
        maxUnavailable,
        services: services.get(host),
    }));
    if (replacements.length > 1) {
        const hosts = replacements.map(({ host }) => host).join(", ");
        void pulumi.log.info(
            `machines are replaced in this order, each after the services on the one before are healthy: ${hosts}`,
            undefined,
            undefined,
            // A preview keeps the order on the screen; during an update it is a status line.
            !pulumi.runtime.isDryRun(),
        );
    }
    return pulumi.runtime.isDryRun() ? [] : replacements;
}

/** @param imageId undefined if it is not known yet */
function isReplaced({ shape }: InstancePlan, server: ExistingServer | undefined, imageId: string | undefined): boolean {
    // A failed server has no services, so its replacement need not wait. One without a shape has no mark of this site.
    if (server === undefined || server.status === "ERROR" || server.shape === "") return false;
    return server.shape !== shape || (imageId !== undefined && server.image !== imageId);
}

/** Bastions first, because the plugin reaches other machines through them; then the quorum, then pools. */
function sortByUrgency(replaced: readonly InstancePlan[], instances: readonly InstancePlan[]): InstancePlan[] {
    const bastions = new Set(instances.map(({ connection }) => connection.jump?.host));
    const priority = ({ host, tier }: InstancePlan): number => {
        if (bastions.has(host)) return 0;
        return tier === QUORUM ? 1 : 2;
    };
    return [...replaced].sort((a, b) => priority(a) - priority(b));
}

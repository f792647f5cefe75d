/** Removes given-up services from the hosts that have returned, and tells a program which removals stay pending. */
import pLimit from "p-limit";
import type { Ssh } from "../../clients/ssh/ssh";
import { groupBy } from "../../common/groupBy";
import type { FormerService } from "../../site/deployed/formerServices";
import { visitFormer } from "../host/formerServices";
import { findUnreachable } from "../host/inspect";
import type { PluginFunction } from "../resources/resource";
import type { Properties } from "../wire";

export interface SettleRemovalsArgs {
    /** Those that this run removes if it can. */
    readonly leaving: readonly FormerService[];
    /** Those that earlier runs could not remove. */
    readonly pending: readonly FormerService[];
}

export interface SettleRemovalsResult {
    readonly pending?: readonly FormerService[];
    readonly removed?: readonly FormerService[];
}

const MAX_CONNECTIONS = 32;

export const settleRemovals =
    (ssh: Ssh): PluginFunction =>
    async (args) => {
        const { leaving, pending } = args as unknown as SettleRemovalsArgs;
        const limit = pLimit(MAX_CONNECTIONS);
        const result = { pending: [] as FormerService[], removed: [] as FormerService[] };
        const settleHost = async (services: readonly [FormerService, ...FormerService[]]): Promise<void> => {
            const isDown = (await findUnreachable(ssh, services[0])) !== undefined;
            for (const service of services) {
                if (isDown) result.pending.push(service);
                if (isDown || leaving.includes(service)) continue;
                const found = await visitFormer(ssh, service, "remove_former");
                if (found !== "gone") result[found === "silent" ? "pending" : "removed"].push(service);
            }
        };
        const hosts = groupBy([...leaving, ...pending], ({ host }) => host).values();
        await Promise.all(Array.from(hosts, (services) => limit(() => settleHost(services))));
        return result as unknown as Properties;
    };

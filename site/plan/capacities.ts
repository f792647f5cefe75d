/** Resources that the planned agents offer, and what they can run. */
import { type Capacity, type ContainerSupport, listOfferedFeatures } from "../../definitions/marathon";
import { readAttributes } from "../../definitions/mesos/attributes";
import { hasModules } from "../../clients/mesos/flags";
import { fromQuantities } from "../../definitions/placement/amounts";
import type { PoolConfig, SiteConfig } from "../schema";
import { totalDiskMiB } from "./agentResources";
import type { AgentService } from "./hostSpec";
import type { ReservationPlan } from "./reservations";
import type { SitePlan } from "./types";

export type Reserved = Pick<ReservationPlan, "hostname" | "role" | "resources" | "ports">;

/** @returns undefined if the agents start every task in a container that the stack file does not describe */
export function containerSupport(pool: PoolConfig): ContainerSupport | undefined {
    const { containerizers, imageProviders, isolation, flags } = pool;
    if (flags["default_container_info"] !== undefined) return undefined;
    const hasNetworks = flags["network_cni_config_dir"] !== undefined || isolation.includes("network/port_mapping");
    const features = hasModules(flags) ? undefined : listOfferedFeatures(isolation, hasNetworks);
    return { containerizers, imageProviders, features };
}

/** Without what the agent can start. */
export function toCapacity(service: AgentService, reservations: readonly Reserved[]): Capacity {
    const { pool, hostname, domain } = service;
    const { gpus = 0, role = "*", disks = [], ...resources } = service.resources;
    const reserved = reservations
        .filter((reservation) => reservation.hostname === hostname)
        .map((one) => ({ role: one.role, ...fromQuantities(one.resources), ports: one.ports }));
    const attributes = readAttributes(service.attributes);
    return { pool, hostname, attributes, ...resources, disks, gpus, role, reserved, ...domain };
}

export function agentCapacities(site: SiteConfig, plan: SitePlan, reservations: readonly Reserved[] = []): Capacity[] {
    return plan.pools.flatMap(({ name: pool, agents }) => {
        const config = site.pools[pool];
        const containers = config && containerSupport(config);
        // Resource providers add disks that the stack file does not describe.
        const hasOtherDisks = config?.flags["resource_provider_config_dir"] !== undefined;
        return agents.flatMap(({ service }): Capacity[] => {
            if (service.kind !== "mesosAgent") return [];
            const space = hasOtherDisks && { diskMiB: totalDiskMiB(service.resources), disks: undefined };
            const isRemote = service.domain?.region !== site.domain?.region;
            return [{ ...toCapacity(service, reservations), ...space, containers, isRemote }];
        });
    });
}

/** The directories in which campaigns, the build store and notebooks keep their work. Each has a name that does not depend on its host. */
import type { RecordedResource } from "../../clients/pulumiState";
import { formatValue } from "../../common/json";
import { listRecordedServices, type ReachableService } from "../deployed/resources";
import { findDeployedDefinition } from "../deployed/state";
import type { SiteConfig } from "../schema";
import type { WorkloadData } from "../workloads/needs";
import { listAllNeeds } from "../workloads/workload";
import { listDataSets } from "../services/backup/dataSets";
import { listServices } from "./services";
import type { HostSpec, SitePlan } from "./types";

export interface WorkDataPlan extends Pick<WorkloadData, "path" | "app" | "service"> {
    /** `builds`, `productions.NAME`, `analysis.USER`. */
    readonly name: string;
    /** Any service of its host. */
    readonly spec: HostSpec;
    /** Its entry of `backup.data`. @default - it is not saved, or only as a part of another directory */
    readonly backup: string | undefined;
}

export function planWorkData(site: SiteConfig, plan: SitePlan): WorkDataPlan[] {
    const all = listAllNeeds(site).flatMap(({ workload, needs }) =>
        (needs.data ?? []).map((data) => {
            const section = data.section ?? workload;
            return { ...data, name: data.name === undefined ? section : `${section}.${data.name}` };
        }),
    );
    if (all.length === 0) return [];
    const [sets, services] = [listDataSets(site), listServices(plan)];
    return all.flatMap(({ name, host, path, app, service }) => {
        const spec = services.find((one) => one.host === host);
        const set = sets.find(
            ({ hosts, source }) => source.kind === "directory" && source.path === path && hosts.join() === host,
        );
        return spec === undefined ? [] : { name, spec, path, app, service, backup: set?.name };
    });
}

/** @returns a service of the host on which the state has the data's service or app; of the two of an unfinished move, the declared one */
export function findDeployedHost(
    { service, app, spec: { host } }: WorkDataPlan,
    resources: readonly RecordedResource[],
): ReachableService | undefined {
    const recorded = listRecordedServices(resources);
    if (service !== undefined) {
        const found = recorded.filter(({ units = {} }) => Object.hasOwn(units, service.unit));
        return found.find((one) => one.host === host) ?? found[0];
    }
    const constraints = findDeployedDefinition({ resources: () => resources }, app ?? "")?.["constraints"];
    const [, , pattern] =
        [constraints]
            .flat()
            .map((one) => [one].flat())
            .find(([field]) => field === "hostname") ?? [];
    const hostname = formatValue(pattern).replaceAll("\\", "");
    return recorded.find((spec) => spec.service.kind === "mesosAgent" && spec.service.hostname === hostname);
}

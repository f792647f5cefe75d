/** Checks the tasks of the workloads' frameworks against the pools, as apps and jobs are checked. */
import { type Capacity, checkFit, type ContainerDemand, Findings } from "../../clients/marathon/definitions";
import type { Issue } from "../../common/issue";
import type { SiteConfig } from "../schema";
import { listNeeds } from "./workload";

/**
 * What an agent needs to start a framework's task.
 * @param container undefined without an image
 */
export function demandOfContainer(
    container: { readonly containerizer: ContainerDemand["containerizer"]; readonly image: string } | undefined,
    hasVolumes: boolean,
    gpus = 0,
): ContainerDemand {
    if (container?.containerizer === "docker") return { containerizer: "docker" };
    const hasImage = container !== undefined;
    return {
        containerizer: "mesos",
        images: hasImage ? "docker" : undefined,
        imageNames: container && [container.image],
        features: [
            ...(hasVolumes ? ["hostVolume" as const] : []),
            ...(hasImage && gpus > 0 ? ["gpuInImage" as const] : []),
        ],
    };
}

/** A role also gets what is reserved for the roles above it. */
export const listUsableRoles = (roles: readonly string[]): string[] => [
    ...new Set([
        "*",
        ...roles.flatMap((role) => role.split("/").map((_, index, parts) => parts.slice(0, index + 1).join("/"))),
    ]),
];

/** @returns warnings only: the framework runs its other tasks all the same */
export function checkWorkloadTasks(site: SiteConfig, agents: readonly Capacity[]): Issue[] {
    const warnings = new Map<string, Issue>();
    for (const { path, demand } of listNeeds(site, "tasks")) {
        const findings = new Findings();
        checkFit("TASK", demand, agents, findings);
        for (const { code, message, allowed, fix } of findings.all) {
            // The first task of a workload that has the problem is nearest to its cause.
            const key = `${path.split(".", 2).join(".")} ${message}`;
            if (!warnings.has(key)) warnings.set(key, { code, path, message, allowed, fix });
        }
    }
    return [...warnings.values()];
}

/** Where a site's CCTools comes from: the system's packages, or the folder in `workloads.workQueue.cctools`. */
import { join } from "node:path/posix";
import type { SiteConfig, SiteDeclaration } from "../../site/schema";
import type { HostSoftware } from "../../site/workloads/workload";
import { DEBIAN } from "./program/versions";

/** Debian's package of CCTools: catalog, makeflow, worker. */
export const cctoolsPackage = "coop-computing-tools";

export const cctoolsProgram = (folder: string | undefined, name: string): string => join(folder ?? "/usr", "bin", name);

/** Takes the workers that the stack file does not name from its `cctools`. Images bring their own. */
export function withCctoolsWorkers(site: SiteConfig, declared: SiteDeclaration): SiteConfig {
    const config = site.workloads.workQueue;
    if (config?.cctools === undefined || config.container !== undefined) return site;
    const { cctools, worker, vineWorker = "vine_worker" } = config;
    const workQueue = {
        ...config,
        worker: declared.workloads?.workQueue?.worker ?? cctoolsProgram(cctools, worker),
        vineWorker: config.vineWorker ?? cctoolsProgram(cctools, vineWorker),
        projectWorkers: config.projectWorkers?.map((entry) =>
            entry.container === undefined ? entry : { worker, vineWorker, ...entry },
        ),
    };
    return { ...site, workloads: { ...site.workloads, workQueue } };
}

/** The package's version in each release of Debian. */
const PACKAGED = new Map([
    ["12", "9.9"],
    ["13", "7.14.5"],
]);

/** The release of the package that a host has, or would get. @returns undefined if that is not known */
export function findPackagedRelease(host: string, software: HostSoftware): string | undefined {
    const debian = /^Debian\D+(\d+)/.exec(software.findSystem(host) ?? "")?.[1];
    const version = software.findVersion(host, cctoolsPackage) ?? PACKAGED.get(debian ?? "");
    const release = /^(?:\d+:)?(?:.*really)?(\d+\.\d+)/.exec(version ?? "")?.[1];
    return release === "9.9" ? DEBIAN : release;
}

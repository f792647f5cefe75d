/** Dask sends functions as bytecode, which only the same minor version of Python can run. */
import { groupBy } from "../../common/groupBy";
import { type Issue, makeIssue } from "../../common/issue";
import { abbreviateList } from "../../common/wording";
import { findEnterpriseRelease } from "../../site/plan/systems";
import type { SitePlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import type { HostSoftware } from "../../site/workloads/workload";
import hostProgram from "./program.json";

/** What host_python.py chooses on a stock system. */
function findPython(system: string): string | undefined {
    if (/^Debian\D+12/.test(system)) return "3.11";
    if (/^Debian\D+13/.test(system)) return "3.13";
    return system.startsWith("Ubuntu 24.04") || findEnterpriseRelease(system) !== undefined ? "3.12" : undefined;
}

export function checkMixedPythons(_site: SiteConfig, { pools }: SitePlan, software: HostSoftware): Issue[] {
    const hosts = pools
        .flatMap(({ agents }) => agents)
        .filter(({ artifacts }) =>
            artifacts.some(({ prefix }) => prefix === `/usr/lib/${hostProgram.environment.name}`),
        )
        .map(({ host }) => host);
    const versions = [...groupBy(hosts, (host) => findPython(software.findSystem(host) ?? ""))].flatMap(
        ([version, names]) => (version === undefined ? [] : `${version} on ${abbreviateList(names).join(", ")}`),
    );
    if (versions.length < 2) return [];
    return [
        makeIssue(
            "PYTHON_MIXED",
            "workloads.analysis",
            `notebooks and their workers need the same Python, but the systems provide ${versions.join("; ")}`,
            {
                fix: "use the same operating system on `pools` and the users' hosts, or name one Python for all of them in `software`",
            },
        ),
    ];
}

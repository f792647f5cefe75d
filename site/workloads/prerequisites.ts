/** What workloads need on hosts and do not install. `check` looks for it in the stack file, and `up` on each agent that it changes. */
import { basename } from "node:path/posix";
import { groupBy } from "../../common/groupBy";
import { type Issue, makeIssue } from "../../common/issue";
import { abbreviateList } from "../../common/wording";
import { expandRanges } from "../hostRanges";
import type { HostSetupPlan } from "../plan/setup";
import type { HostSpec } from "../plan/types";
import type { SiteConfig } from "../schema";
import type { Prerequisite } from "./needs";
import { listNeeds } from "./workload";

/** @param names of pools; by default, all */
export const listPoolHosts = ({ pools }: SiteConfig, names: readonly string[] = Object.keys(pools)): string[] =>
    names.flatMap((name) => pools[name]?.hosts ?? []);

/** @param path of the field that names the file */
export function requirePath(path: string, file: string, hosts: readonly string[]): Prerequisite {
    if (file.startsWith("/cvmfs/"))
        return { path, hosts, target: file, keyword: "cvmfs", fix: "mount CVMFS in a `setup` step (docs/recipes.md)" };
    // A script that installs a program names its folder, or its package.
    const keyword = basename(file.replace(/(?<!^\/usr|^\/usr\/local|^)\/bin\/[^/]+$/, ""));
    return { path, hosts, target: file, keyword, fix: "provide it in a `setup` step" };
}

/** Each target once, for the hosts whose pool has no package for it. */
function listUnpackaged(site: SiteConfig): Prerequisite[] {
    return [...groupBy(listNeeds(site, "prerequisites"), ({ target }) => target).values()].map((same) => {
        const [first] = same;
        const pools = Object.values(site.pools).filter(({ packages }) =>
            packages.some((name) => name.includes(first.keyword)),
        );
        const served = new Set(expandRanges(pools.flatMap(({ hosts }) => hosts)));
        const hosts = new Set(expandRanges([...new Set(same.flatMap((one) => one.hosts))]));
        return { ...first, hosts: [...hosts].filter((host) => !served.has(host)) };
    });
}

/** Only warnings: a host may have it from its image, or from another tool. */
export function checkPrerequisites(site: SiteConfig, setup: readonly HostSetupPlan[]): Issue[] {
    const stepsByHost = new Map(setup.map(({ host, steps }) => [host, steps]));
    const isSetUp = (host: string, keyword: string): boolean =>
        (stepsByHost.get(host) ?? [])
            .flatMap(({ name, script, environment }) => [name, script, ...Object.values(environment)])
            .some((text) => text.toLowerCase().includes(keyword.toLowerCase()));
    return listUnpackaged(site).flatMap(({ path, target, hosts, keyword, fix }) => {
        const lacking = hosts.filter((host) => !isSetUp(host, keyword) && !isSetUp(host, target));
        if (lacking.length === 0) return [];
        const proof = `${target.startsWith("/") ? "test -e" : "command -v"} ${target}`;
        return makeIssue(
            "PREREQUISITE",
            path,
            `needs ${target} on ${abbreviateList(lacking).join(", ")}, where no package or setup step mentions it`,
            { fix: `${fix}; if the hosts have it already, add a step that runs \`${proof}\`` },
        );
    });
}

/** @returns a function that adds an agent's prerequisites to its preflight */
export function planPrerequisites(site: SiteConfig): (agent: HostSpec) => HostSpec {
    const all = listUnpackaged(site).map((one) => ({ ...one, hosts: new Set(one.hosts) }));
    return (agent) => {
        const own = all.filter(({ hosts }) => hosts.has(agent.host)).map(({ target, path }) => [target, path] as const);
        return own.length === 0
            ? agent
            : { ...agent, preflight: { ...agent.preflight, prerequisites: Object.fromEntries(own) } };
    };
}

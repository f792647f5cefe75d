/** Connects releases with the campaigns that use them. */
import type { PlanContext } from "../../../site/plan/context";
import type { PoolPlan, WorkloadsPlan } from "../../../site/plan/types";
import type { SiteConfig } from "../../../site/schema";
import type { ReleaseUser } from "../../../site/workloads/needs";
import { listNeeds } from "../../../site/workloads/workload";
import type { ChainConfig } from "../program/settings";
import { buildName } from "./definitions";
import { listDeliveries } from "./delivery";
import { zookeeperLogin } from "./logins";

export interface NamedRelease {
    readonly release: string;
    readonly build: string;
    /** Set if the name is that of a single run. */
    readonly run: string | undefined;
    /** Where tasks get it from: CVMFS if it is delivered there. */
    readonly source: { readonly delivery: string; readonly format: "cvmfs" | "tarball" } | undefined;
}

/** By the names that a campaign may use: `RELEASE.BUILDER`, and `RELEASE` if it has one builder. */
export function listReleaseNames({ workloads }: SiteConfig): Map<string, Pick<NamedRelease, "release" | "build">> {
    const entries = Object.entries(workloads.builds?.releases ?? {}).flatMap(([release, { builders }]) =>
        builders.flatMap((builder) => {
            const build = buildName(release, builder);
            return (builders.length === 1 ? [release, build] : [build]).map(
                (name) => [name, { release, build }] as const,
            );
        }),
    );
    return new Map(entries);
}

export function resolveRelease(site: SiteConfig, name: string): NamedRelease | undefined {
    const buildOfRun = /^(.+\..+)-\d{8}-\d{6}-[a-z0-9]{4}$/.exec(name)?.[1];
    const found = listReleaseNames(site).get(buildOfRun ?? name);
    if (found === undefined) return undefined;
    const deliveries = listDeliveries(site).filter(([, { releases }]) => releases.includes(found.release));
    const inCvmfs = deliveries.find(([, { cvmfs }]) => cvmfs !== undefined);
    const chosen = inCvmfs ?? deliveries.find(([, { tarballs }]) => tarballs);
    return {
        ...found,
        run: buildOfRun === undefined ? undefined : name,
        source: chosen && { delivery: chosen[0], format: inCvmfs === undefined ? "tarball" : "cvmfs" },
    };
}

const pageOf = ({ page }: ReleaseUser, { hosts }: Pick<PlanContext, "hosts">): string =>
    `http://${hosts.get(page.host)?.address}:${page.port}/`;

/** The deliveries and campaigns that the store asks, as `KIND-NAME`. */
export const listChainParts = (site: SiteConfig): string[] => [
    ...listDeliveries(site).map(([name]) => `delivery-${name}`),
    ...listNeeds(site, "releases").map(
        ({ name, givesVerdicts }) => `${givesVerdicts ? "validation" : "production"}-${name}`,
    ),
];

/** The addresses of their pages, by name. */
export function listProductions(context: PlanContext): Record<string, string> {
    const users = listNeeds(context.site, "releases").filter(({ givesVerdicts }) => !givesVerdicts);
    return Object.fromEntries(users.map((user) => [user.name, pageOf(user, context)]));
}

export function planChains({ site, hosts }: PlanContext): WorkloadsPlan["releaseChains"] {
    const { builds } = site.workloads;
    if (builds === undefined) return undefined;
    const chains: Record<string, ChainConfig> = {};
    for (const user of listNeeds(site, "releases")) {
        const { name, release, givesVerdicts } = user;
        const named = resolveRelease(site, release);
        // The store need not restart for a production that takes the latest run.
        if (named === undefined || (!givesVerdicts && named.run === undefined)) continue;
        const chain = (chains[named.build] ??= { validations: {}, waitFor: [], pinned: [] });
        if (named.run !== undefined) chain.pinned.push(named.run);
        if (!givesVerdicts) continue;
        chain.validations[name] = pageOf(user, { hosts });
        if (builds.releases[named.release]?.waitFor?.includes(name) ?? true) chain.waitFor.push(name);
    }
    return Object.keys(chains).length === 0 ? undefined : chains;
}

export function planLedger({ site, servers }: PlanContext, pools: readonly PoolPlan[]): WorkloadsPlan["releaseLedger"] {
    const store = site.workloads.builds?.store;
    if (store === undefined) return undefined;
    const agents = pools.flatMap((pool) => pool.agents).filter(({ host }) => host === store.host);
    return { state: { servers, path: store.zkPath, ...zookeeperLogin }, agents };
}

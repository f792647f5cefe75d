/** Checks of pull requests: their names, their secrets, and the store's settings for them. */
import type { SecretPlan } from "../../../site/plan/types";
import type { SiteConfig } from "../../../site/schema";
import { CHECK_PREFIX, type StoreText } from "../program/settings";
import type { BuildsConfig } from "../schema";

/** Its name below `pages.domain`. */
export const STORE_PAGE = "builds";

export type PullCheckConfig = BuildsConfig["checks"][string];

export const checkPasswordSecret = "checks-password";
export const checkPasswordFile = "/etc/mesos-builds/checks-password";
export const givenSecretFile = (name: string): string => `/etc/mesos-builds/secret-${name}`;

export const checkJobId = (check: string, builder: string): string => `checks.${check}.${builder}`;
export const checkBuildName = (check: string, builder: string): string => `${CHECK_PREFIX}${check}.${builder}`;
/** Checks have their own copies of the sources, so that they cannot change those of releases. */
export const checkCopiesDir = ({ mirror }: BuildsConfig): string => `${mirror.dir.replace(/\/+$/, "")}-checks`;

export const hasChecks = ({ checks }: BuildsConfig): boolean => Object.keys(checks).length > 0;

export const listCheckPools = ({ checks, builders }: BuildsConfig): string[] => [
    ...new Set(Object.values(checks).flatMap((check) => check.builders.flatMap((name) => builders[name]?.pool ?? []))),
];

/** The stack's secrets that the store reads: the forges' tokens. */
export const listGivenSecrets = (site: SiteConfig): string[] => [
    ...new Set(Object.values(site.workloads.builds?.checks ?? {}).map(({ tokenSecret }) => tokenSecret)),
];

export function checkSecrets(site: SiteConfig): SecretPlan[] {
    const given = listGivenSecrets(site).map((name) => ({ name, length: 0, given: true }));
    const { builds } = site.workloads;
    return builds !== undefined && hasChecks(builds) ? [{ name: checkPasswordSecret, length: 32 }, ...given] : given;
}

/** @returns undefined if neither the check nor the URL of its source says where the repository is */
export function locateRepository(
    check: PullCheckConfig,
    sourceUrl: string,
): { api: string; repository: string } | undefined {
    const pattern = /^(https?|ssh|git):\/\/(?:[^/@]+@)?([^/:]+)(:\d+)?\/(.+?)(?:\.git)?\/*$/;
    const [, scheme = "", host, port = "", path] = pattern.exec(sourceUrl) ?? [];
    const origin = scheme.startsWith("http") ? `${scheme}://${host}${port}` : `https://${host}`;
    const apis = {
        github: host === "github.com" ? "https://api.github.com" : `${origin}/api/v3`,
        gitlab: `${origin}/api/v4`,
    };
    const { api = host && apis[check.forge], repository = path } = check;
    return api === undefined || repository === undefined ? undefined : { api, repository };
}

/** @param storeUrl the store's page, as builders reach it */
export function checksSettings(config: BuildsConfig, storeUrl: string): StoreText["checks"] {
    if (!hasChecks(config)) return undefined;
    const repositories = Object.entries(config.checks).flatMap(([name, check]) => {
        const location = locateRepository(check, config.mirror.sources[check.source] ?? "");
        if (location === undefined) return [];
        const { forge, branches, trustedUsers, parallel, everySec, retrySec } = check;
        const builds = check.builders.map((builder) => ({
            job: checkJobId(name, builder),
            build: checkBuildName(name, builder),
            context: `build/${name}/${builder}`,
        }));
        const tokenFile = givenSecretFile(check.tokenSecret);
        return [{ name, forge, ...location, tokenFile, branches, trustedUsers, parallel, everySec, retrySec, builds }];
    });
    return {
        url: (config.store.publicUrl ?? storeUrl).replace(/\/+$/, ""),
        repositories,
    };
}

/** Compares the defaults of a declaration with what is deployed. */
import type { RecordedResource } from "../../clients/pulumiState";
import { isObject } from "../../common/json";
import { expandHosts } from "../plan/hosts";
import type { SiteConfig, SiteDeclaration } from "../schema";
import { parseSite } from "../validate";
import { workloads } from "../workloads/workload";
import { type ChangedDefault, isHarmful, type Upgrade } from "./changedDefault";
import { finders } from "./finders";

function isSilent(declared: unknown, [key, ...rest]: readonly string[]): boolean {
    if (declared === undefined) return true;
    return key !== undefined && isObject(declared) && isSilent(declared[key], rest);
}

function withValue(declared: unknown, [key, ...rest]: readonly string[], value: unknown): unknown {
    if (key === undefined) return value;
    const section = isObject(declared) ? declared : {};
    return { ...section, [key]: withValue(section[key], rest, value) };
}

/** A new stack's state can already have the stack itself: after a refused run, or with `--skip-preview`. */
const isDeployed = ({ type }: RecordedResource): boolean => /^(mesos|openstack):/.test(type);

/** @param config the declaration as written, of which `site` is the completed form */
export function findChangedDefaults(
    site: SiteConfig,
    config: unknown,
    hosts: Upgrade["hosts"],
    resources: readonly RecordedResource[],
): ChangedDefault[] {
    if (!resources.some(isDeployed)) return [];
    const upgrade = { site, declared: config as SiteDeclaration, hosts, resources };
    return [...finders, ...workloads.list().flatMap((workload) => workload.findChangedDefaults ?? [])]
        .flatMap((find) => find(upgrade))
        .filter(({ path }) => isSilent(upgrade.declared, path));
}

/** The declaration with the values that keep what is deployed, in the fields that it leaves out. */
export const withKeptValues = (config: unknown, changes: readonly Pick<ChangedDefault, "path" | "keep">[]): unknown =>
    changes.reduce(
        (merged, { path, keep }) => (isSilent(merged, path) ? withValue(merged, path, keep) : merged),
        config,
    );

/**
 * For whatever must work before the administrator has chosen. The declaration need not be valid with today's defaults.
 * @param isKept @default - those that `up` refuses
 * @returns the changes to give to {@link withKeptValues}
 */
export function listKeptValues(
    config: unknown,
    resources: readonly RecordedResource[],
    isKept = isHarmful,
): ChangedDefault[] {
    const site = resources.length === 0 ? undefined : parseSite(config);
    if (site === undefined) return [];
    const changes = findChangedDefaults(site, config, expandHosts(site).hosts, resources).filter(isKept);
    // One default may depend on another. Each round leaves fewer fields out.
    return changes.length === 0
        ? []
        : [...changes, ...listKeptValues(withKeptValues(config, changes), resources, isKept)];
}

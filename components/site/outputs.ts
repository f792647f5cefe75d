/** What people and tools need to know of a site, as outputs of its stack. */
import type { Site } from "./site";

const NAMES = ["cluster", "endpoints", "operator", "authorities", "frameworks", "workloads"] as const;

/**
 * The outputs that the manual reads with `stack output`. They are promises, because one secret in an Output would hide all of it.
 *
 * @example
 * export const { cluster, endpoints, operator, authorities, frameworks, workloads } = site.outputs;
 */
export type StackOutputs = { readonly [Name in (typeof NAMES)[number]]: Promise<Site[Name]> };

/** @param read gets a value when the site is planned */
export const selectOutputs = (read: (select: (site: Site) => unknown) => Promise<unknown>): StackOutputs =>
    Object.fromEntries(NAMES.map((name) => [name, read((site) => site.tie(site[name]))])) as StackOutputs;

/** Arithmetic of the resources of workers and agents. */
const RESOURCES = ["cpus", "memMiB", "diskMiB"] as const;
type ResourceName = (typeof RESOURCES)[number];

export type Size = Readonly<Record<ResourceName, number>>;
export type Limits = Readonly<Partial<Record<ResourceName, number | undefined>>>;

/** Rounds to thousandths, as Mesos does. */
const createSize = (amountOf: (name: ResourceName) => number): Size =>
    Object.fromEntries(RESOURCES.map((name) => [name, Math.round(amountOf(name) * 1000) / 1000])) as Size;

export const NOTHING = createSize(() => 0);

export const sumSizes = (sizes: readonly Size[]): Size =>
    createSize((name) => sizes.reduce((sum, size) => sum + size[name], 0));

export const subtractSize = (a: Size, b: Size): Size => createSize((name) => Math.max(0, a[name] - b[name]));

export const limitSize = (a: Size, b: Size): Size => createSize((name) => Math.min(a[name], b[name]));

export const fitsInto = (size: Size, limits: Limits): boolean =>
    RESOURCES.every((name) => size[name] <= (limits[name] ?? Infinity));

/** The largest part of any resource, by which Mesos compares roles too. */
export const dominantShare = (size: Size, total: Size): number =>
    Math.max(...RESOURCES.map((name) => size[name] / total[name]));

const UNITS = { cpus: "CPUs", memMiB: "MiB of memory", diskMiB: "MiB of disk space" };

export const describeSize = (size: Limits): string =>
    RESOURCES.flatMap((name) => (size[name] === undefined ? [] : `${size[name]} ${UNITS[name]}`)).join(", ");

/** Why a worker of this size can never start; undefined if it can. */
export function findMisfit(size: Size, agents: readonly Size[], quota: Limits): string | undefined {
    const worker = `a worker with ${describeSize(size)}`;
    if (!fitsInto(size, quota)) return `${worker} exceeds the quota of ${describeSize(quota)}`;
    if (agents.some((agent) => fitsInto(size, agent))) return undefined;
    const largest = agents.filter((agent) =>
        agents.every((other) => !fitsInto(agent, other) || fitsInto(other, agent)),
    );
    return `${worker} fits on no agent; the largest have room for ${[...new Set(largest.map(describeSize))].join(" or ")}`;
}

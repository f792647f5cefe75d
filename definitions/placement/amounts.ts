/** Arithmetic on the resources that Mesos counts. */

export interface Resources {
    readonly cpus: number;
    readonly memMiB: number;
    readonly diskMiB: number;
    readonly gpus: number;
}

export const RESOURCE_KEYS = ["cpus", "memMiB", "diskMiB", "gpus"] as const;
export const NOTHING: Resources = { cpus: 0, memMiB: 0, diskMiB: 0, gpus: 0 };
/** Mesos counts thousandths. */
export const EPSILON = 1e-6;

export const combine = (a: Resources, b: Resources, operation: (a: number, b: number) => number): Resources => ({
    cpus: operation(a.cpus, b.cpus),
    memMiB: operation(a.memMiB, b.memMiB),
    diskMiB: operation(a.diskMiB, b.diskMiB),
    gpus: operation(a.gpus, b.gpus),
});

export const add = (a: Resources, b: Resources): Resources => combine(a, b, (x, y) => x + y);
export const subtract = (a: Resources, b: Resources): Resources => combine(a, b, (x, y) => x - y);
export const sum = (parts: readonly Resources[]): Resources => parts.reduce(add, NOTHING);

/** What is missing for `need`. A debt matters only in resources that are needed. */
export const shortfall = (need: Resources, available: Resources): Resources =>
    combine(need, available, (needed, there) => (needed > 0 && needed - there > EPSILON ? needed - there : 0));

export const isNothing = (amounts: Resources): boolean => RESOURCE_KEYS.every((key) => amounts[key] === 0);
export const fitsInto = (need: Resources, available: Resources): boolean => isNothing(shortfall(need, available));

/** @param quantities by the names of Mesos */
export const fromQuantities = (quantities: Readonly<Record<string, number>>, otherwise = 0): Resources => ({
    cpus: quantities["cpus"] ?? otherwise,
    memMiB: quantities["mem"] ?? otherwise,
    diskMiB: quantities["disk"] ?? otherwise,
    gpus: quantities["gpus"] ?? otherwise,
});

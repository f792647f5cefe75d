/**
 * Arithmetic of offered resources.
 *
 * Scalars are counted in whole thousandths, as in Mesos (`values.cpp`), so that sums of many small parts are exact. Amounts are added
 * only when everything else is equal: name, reservations, disk, revocable, shared, provider, and the role they are allocated to.
 */
import type { Json } from "../../common/json";
import {
    containsRanges,
    countNumbers,
    formatRanges,
    intersectRanges,
    lowestNumbers,
    mergeRanges,
    type NumberRange,
    type Ranges,
    subtractRanges,
} from "../../common/ranges";
import { stableText } from "../../definitions/compare";
import type { Resource } from "./messages";

export type Resources = readonly Resource[];

/** How amounts of one type are read, written and calculated. */
interface Arithmetic<Amount> {
    readonly zero: Amount;
    readonly read: (resource: Resource) => Amount;
    readonly write: (amount: Amount) => Partial<Resource>;
    readonly add: (a: Amount, b: Amount) => Amount;
    readonly subtract: (a: Amount, b: Amount) => Amount;
    readonly contains: (a: Amount, b: Amount) => boolean;
    readonly format: (amount: Amount) => string;
}

/** In thousandths. */
const scalars: Arithmetic<number> = {
    zero: 0,
    read: ({ scalar }) => toThousandths(scalar?.value ?? 0),
    write: (amount) => ({ scalar: { value: amount / 1000 } }),
    add: (a, b) => a + b,
    subtract: (a, b) => a - b,
    contains: (a, b) => a >= b,
    format: (amount) => String(amount / 1000),
};

const ranges: Arithmetic<Ranges> = {
    zero: [],
    read: ({ ranges: list }) => mergeRanges((list?.range ?? []).map(({ begin, end }) => checkedRange(begin, end))),
    write: (amount) => ({ ranges: { range: amount.map(([begin, end]) => ({ begin, end })) } }),
    add: (a, b) => mergeRanges([...a, ...b]),
    subtract: subtractRanges,
    contains: containsRanges,
    format: formatRanges,
};

const sets: Arithmetic<readonly string[]> = {
    zero: [],
    read: ({ set }) => [...new Set(set?.item)].sort(),
    write: (amount) => ({ set: { item: amount } }),
    add: (a, b) => [...new Set([...a, ...b])].sort(),
    subtract: (a, b) => a.filter((item) => !b.includes(item)),
    contains: (a, b) => b.every((item) => a.includes(item)),
    format: (amount) => amount.join(","),
};

const arithmeticOf = ({ type }: Resource): Arithmetic<unknown> =>
    ({ SCALAR: scalars, RANGES: ranges, SET: sets })[type] as Arithmetic<unknown>;

const toThousandths = (value: number): number => Math.round(value * 1000);

function checkedRange(begin: number, end: number): NumberRange {
    if (!Number.isSafeInteger(begin) || !Number.isSafeInteger(end) || begin > end)
        throw new RangeError(`${begin}-${end} is not a range of whole numbers`);
    return [begin, end];
}

/** A persistent volume or a whole disk cannot be divided. */
const isIndivisible = ({ disk }: Resource): boolean =>
    disk?.persistence !== undefined || disk?.source?.type === "MOUNT";

function isEmpty(resource: Resource): boolean {
    const { zero, contains, read } = arithmeticOf(resource);
    return contains(zero, read(resource));
}

function addAmount(a: Resource, b: Resource): Resource {
    const { add, read, write } = arithmeticOf(a);
    // A shared volume that is listed twice is still one volume.
    return isIndivisible(a) ? a : { ...a, ...write(add(read(a), read(b))) };
}

function subtractAmount(a: Resource, b: Resource): Resource {
    const { subtract, read, write } = arithmeticOf(a);
    return { ...a, ...write(subtract(read(a), read(b))) };
}

function containsAmount(a: Resource, b: Resource): boolean {
    const { contains, read } = arithmeticOf(a);
    return contains(read(a), read(b)) && (!isIndivisible(a) || contains(read(b), read(a)));
}

/** Replaces the older form of a reservation, `role`. */
function updateReservation({ role, ...resource }: Resource): Resource {
    if (role === undefined || role === "*" || (resource.reservations ?? []).length > 0) return resource;
    return { ...resource, reservations: [{ type: "STATIC", role }] };
}

/** Equal for resources whose amounts can be added. */
function additionKey(resource: Resource): string {
    const { name, type, reservations = [], allocation_info: allocation, disk, provider_id: provider } = resource;
    const flags = [resource.revocable !== undefined, resource.shared !== undefined];
    // The common case, which runs many times for each offer.
    if (reservations.length === 0 && disk === undefined && provider === undefined && !flags.includes(true))
        return `${type} ${allocation?.role ?? ""} ${name}`;
    return stableText([name, type, reservations, allocation?.role, disk, provider, ...flags] as Json);
}

const indexByKey = (resources: Resources): Map<string, Resource> =>
    new Map(normalizeResources(resources).map((resource) => [additionKey(resource), resource]));

/** Adds what can be added, and removes what is empty. */
export function normalizeResources(resources: Resources): Resource[] {
    const byKey = new Map<string, Resource>();
    for (const resource of resources.map(updateReservation)) {
        const key = additionKey(resource);
        const { read, write } = arithmeticOf(resource);
        const known = byKey.get(key);
        byKey.set(key, known === undefined ? { ...resource, ...write(read(resource)) } : addAmount(known, resource));
    }
    return [...byKey.values()].filter((resource) => !isEmpty(resource));
}

/** Whether all of `b` is in `a`. */
export function containsResources(a: Resources, b: Resources): boolean {
    const available = indexByKey(a);
    return normalizeResources(b).every((resource) => {
        const found = available.get(additionKey(resource));
        return found !== undefined && containsAmount(found, resource);
    });
}

/**
 * Removes `b` from `a`. Shared volumes stay, as others may use them at the same time.
 * @throws {RangeError} when `a` does not contain `b`
 */
export function subtractResources(a: Resources, b: Resources): Resource[] {
    if (!containsResources(a, b))
        throw new RangeError(`${describeResources(b)} is not contained in ${describeResources(a)}`);
    const removed = indexByKey(b);
    const rest = normalizeResources(a).map((resource) => {
        const part = removed.get(additionKey(resource));
        return part === undefined || resource.shared !== undefined ? resource : subtractAmount(resource, part);
    });
    return rest.filter((resource) => !isEmpty(resource));
}

/** The sum of a scalar, reserved or not. */
export const sumScalar = (resources: Resources, name: string): number =>
    resources.filter((resource) => resource.name === name).reduce((sum, one) => sum + scalars.read(one), 0) / 1000;

/** For messages: `cpus 1.5; mem 512; ports 31000-31005 (reserved for web)`. */
export function describeResources(resources: Resources): string {
    return normalizeResources(resources).map(describeResource).join("; ") || "nothing";
}

function describeResource(resource: Resource): string {
    const { format, read } = arithmeticOf(resource);
    const notes: string[] = [];
    const role = reservedRole(resource);
    if (role !== undefined) notes.push(`reserved for ${role}`);
    if (resource.revocable !== undefined) notes.push("revocable");
    if (resource.disk?.persistence !== undefined) notes.push(`volume ${resource.disk.persistence.id}`);
    return `${resource.name} ${format(read(resource))}${notes.length > 0 ? ` (${notes.join(", ")})` : ""}`;
}

/** The role of the innermost reservation; undefined when the resource is not reserved. */
export const reservedRole = (resource: Resource): string | undefined =>
    updateReservation(resource).reservations?.at(-1)?.role;

/**
 * Whether any task of the offer's role may use the resource. Volumes, separate disks and revocable resources have to be requested
 * explicitly, and a reservation with labels belongs to the framework that made it.
 */
export function isUnrestricted({ disk, revocable, reservations = [] }: Resource): boolean {
    const hasLabels = reservations.some(({ labels }) => (labels?.labels ?? []).length > 0);
    return disk === undefined && revocable === undefined && !hasLabels;
}

export interface ResourceRequest {
    /** Amounts by name: `cpus`, `mem` (MiB), `disk` (MiB), `gpus`. */
    readonly scalars: Readonly<Record<string, number>>;
    /** Port numbers; 0 for any port. */
    readonly ports?: readonly number[];
}

export type TakenResources =
    | {
          readonly taken: Resources;
          readonly rest: Resources;
          /** In the order of the request. */
          readonly ports: readonly number[];
      }
    /** Names of the resources that are not sufficient. */
    | { readonly lacking: readonly string[] };

/** Takes what a task needs out of an offer, reserved resources first. */
export function takeResources(
    offered: Resources,
    request: ResourceRequest,
    isUsable: (resource: Resource) => boolean = isUnrestricted,
): TakenResources {
    const all = normalizeResources(offered);
    const isReserved = (resource: Resource): boolean => reservedRole(resource) !== undefined;
    const usable = all.filter(isUsable);
    const pool = [...usable.filter(isReserved), ...usable.filter((resource) => !isReserved(resource))];
    const lacking: string[] = [];
    const taken = Object.entries(request.scalars).flatMap(([name, amount]) => {
        const parts = takeScalar(pool, name, amount);
        if (parts === undefined) lacking.push(name);
        return parts ?? [];
    });
    const ports = takePorts(pool, request.ports ?? []);
    if (ports === undefined) return { lacking: [...lacking, "ports"] };
    if (lacking.length > 0) return { lacking };
    taken.push(...ports.taken);
    return { taken: normalizeResources(taken), rest: subtractResources(all, taken), ports: ports.numbers };
}

/** @returns undefined when there is not enough */
function takeScalar(pool: Resources, name: string, amount: number): Resource[] | undefined {
    let missing = toThousandths(amount);
    const taken: Resource[] = [];
    for (const resource of pool.filter((candidate) => candidate.name === name && candidate.type === "SCALAR")) {
        const available = scalars.read(resource);
        const part = Math.min(missing, available);
        if (part === 0 || (isIndivisible(resource) && part < available)) continue;
        taken.push({ ...resource, ...scalars.write(part) });
        missing -= part;
    }
    return missing > 0 ? undefined : taken;
}

/** @returns undefined when a port is not available */
function takePorts(
    pool: Resources,
    requested: readonly number[],
): { readonly taken: Resource[]; readonly numbers: number[] } | undefined {
    const free = pool.filter(({ name, type }) => name === "ports" && type === "RANGES");
    const named = requested.filter((port) => port !== 0);
    if (new Set(named).size < named.length) return undefined;
    const unnamed = free.flatMap((resource) =>
        lowestNumbers(subtractRanges(ranges.read(resource), toRanges(named)), requested.length - named.length),
    );
    // Port 0 is never offered: it stands for a port that is missing.
    const numbers = requested.map((port) => (port === 0 ? (unnamed.shift() ?? 0) : port));
    const parts = free.map((resource) => ({
        resource,
        ports: intersectRanges(toRanges(numbers), ranges.read(resource)),
    }));
    if (countNumbers(parts.flatMap(({ ports }) => ports)) < requested.length) return undefined;
    const taken = parts.map(({ resource, ports }) => ({ ...resource, ...ranges.write(ports) }));
    return { taken: taken.filter((resource) => !isEmpty(resource)), numbers };
}

const toRanges = (numbers: readonly number[]): NumberRange[] => numbers.map((number) => [number, number]);

/** What an agent holds for a role, from the master's answers. */
import { roundAmount } from "../../definitions/mesos/amounts";
import { listPorts, mapLabels, type Resource, sumScalars, withoutOlderFields } from "../../clients/mesos/messages";
import type { Agent } from "../../clients/mesos/operator";
import type { JsonObject } from "../../common/json";
import { mergeRanges, type NumberRange, subtractRanges } from "../../common/ranges";

/** What can be reserved, by Mesos' names. */
export const SCALARS = ["cpus", "mem", "disk", "gpus"] as const;
export type Scalars = Partial<Record<(typeof SCALARS)[number], number>>;

export interface Amounts {
    readonly scalars: Scalars;
    /** Inclusive. */
    readonly ports: readonly NumberRange[];
}

export type Labels = Readonly<Record<string, string>>;

const positiveScalars = (amountOf: (name: (typeof SCALARS)[number]) => number): Scalars =>
    Object.fromEntries(
        SCALARS.map((name) => [name, roundAmount(amountOf(name))] as const).filter(([, amount]) => amount > 0),
    );

/** What is in the first amounts and not in the second. */
export const subtractAmounts = (from: Amounts, amounts: Amounts): Amounts => ({
    scalars: positiveScalars((name) => (from.scalars[name] ?? 0) - (amounts.scalars[name] ?? 0)),
    ports: subtractRanges(from.ports, amounts.ports),
});

export const isEmpty = ({ scalars, ports }: Amounts): boolean =>
    Object.keys(scalars).length === 0 && ports.length === 0;

/** The amounts in the form that the operator API takes. */
export function formatResources({ scalars, ports }: Amounts, reservation: JsonObject): JsonObject[] {
    const reservations = [reservation];
    const resources: JsonObject[] = Object.entries(scalars).map(([name, value]) => ({
        name,
        type: "SCALAR",
        scalar: { value: roundAmount(value) },
        reservations,
    }));
    const range = ports.map(([begin, end]) => ({ begin, end }));
    return range.length === 0
        ? resources
        : [...resources, { name: "ports", type: "RANGES", ranges: { range }, reservations }];
}

export interface Volume {
    readonly sizeMiB: number;
    /** In the task's folder. */
    readonly containerPath: string;
}

export interface ReservedVolume extends Volume {
    /** Created by the operator, not by a framework. */
    readonly isOurs: boolean;
    /** In the form that the operator API takes. */
    readonly raw: Resource;
}

export interface Reservation {
    readonly agentId: string;
    /** Everything reserved, including volumes and what tasks use. Amounts of 0 are left out. */
    readonly total: Amounts;
    readonly labels: Labels;
    /** By id. */
    readonly volumes: Readonly<Record<string, ReservedVolume>>;
}

/** What identifies a reservation. */
export interface ReservationKey {
    readonly hostname: string;
    readonly role: string;
    /** The operator's; undefined where masters do not authenticate. */
    readonly principal: string | undefined;
    /** With "any", the reservation without labels, or else the first. */
    readonly labels: Labels | "any";
}

const labelsOf = ({ reservations }: Resource): Labels => mapLabels(reservations?.[0]?.labels);

const formatLabels = (labels: Labels): string => JSON.stringify(Object.entries(labels).sort());

/**
 * Frameworks reserve with labels or a principal of their own. Disks with a source are separate devices, not part of the agent's disk.
 */
function isReserved({ reservations: [first] = [], disk }: Resource, { role, principal }: ReservationKey): boolean {
    return (
        first?.type === "DYNAMIC" && first.role === role && first.principal === principal && disk?.source === undefined
    );
}

function volumeOf(resource: Resource, { principal }: ReservationKey): [string, ReservedVolume][] {
    const { persistence, volume } = resource.disk ?? {};
    if (persistence === undefined) return [];
    const reserved = {
        sizeMiB: sumScalars([resource], "disk"),
        containerPath: volume?.container_path ?? "",
        isOurs: persistence.principal === principal,
        raw: withoutOlderFields(resource),
    };
    return [[persistence.id, reserved]];
}

/** @returns undefined when no such agent is registered */
export function findReservation(registered: readonly Agent[], key: ReservationKey): Reservation | undefined {
    const agents = registered.filter(({ hostname }) => hostname === key.hostname);
    // A drained agent is registered, but not active.
    const agent =
        agents.find(({ active }) => active) ??
        agents.find(({ deactivated, drain }) => deactivated || drain !== undefined);
    if (agent === undefined) return undefined;
    const reserved = (agent.resources ?? []).filter((resource) => isReserved(resource, key));
    const present = reserved.map(labelsOf);
    const anyLabels = present.find((labels) => Object.keys(labels).length === 0) ?? present[0] ?? {};
    const labels = key.labels === "any" ? anyLabels : key.labels;
    const resources = reserved.filter((resource) => formatLabels(labelsOf(resource)) === formatLabels(labels));
    return {
        agentId: agent.id,
        total: {
            scalars: positiveScalars((name) => sumScalars(resources, name)),
            ports: mergeRanges(listPorts(resources)),
        },
        labels,
        volumes: Object.fromEntries(resources.flatMap((resource) => volumeOf(resource, key))),
    };
}

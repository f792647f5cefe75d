/** Matches offers with waiting instances, and counts the reasons of rejections for `/v2/queue`. */
import { type Offer, type Resource, type TakenResources, takeResources } from "../../clients/scheduler";
import type { JsonObject } from "../../common/json";
import { type Constraint, constraintsOf } from "../../definitions/marathon/constraints";
import { isSatisfied } from "./constraints";
import type { Agent, Instance, Spec } from "./model";
import { isResident, takeReservable, takeReserved } from "./volumes";
import { parseApp, type PodContainer } from "../../definitions/marathon/parsed";

/** In the order of the checks, which is also that of the output. */
export const REASONS = [
    "UnfulfilledRole",
    "UnfulfilledConstraint",
    "NoCorrespondingReservationFound",
    "AgentMaintenance",
    "InsufficientCpus",
    "InsufficientMemory",
    "InsufficientDisk",
    "InsufficientGpus",
    "InsufficientPorts",
    "DeclinedScarceResources",
] as const;
export type Reason = (typeof REASONS)[number];

export type Match =
    | { readonly taken: readonly Resource[]; readonly rest: readonly Resource[]; readonly ports: readonly number[] }
    | { readonly reasons: readonly Reason[] };

export function agentOf({ agent_id: id, hostname, attributes = [], domain, url }: Offer): Agent {
    const texts = attributes.map(({ name, text, scalar }) => [name, text?.value ?? String(scalar?.value ?? "")] as const);
    const fault = domain?.fault_domain;
    return {
        id: id.value,
        hostname,
        ...(url?.address?.ip !== undefined && { address: url.address.ip }),
        attributes: {
            ...Object.fromEntries(texts),
            ...(fault !== undefined && { "@region": fault.region.name, "@zone": fault.zone.name }),
        },
    };
}

/** Scalars of an app, or of a pod with all its containers and its executor. */
export function scalarsOf({ kind, definition }: Spec): Record<"cpus" | "mem" | "disk" | "gpus", number> {
    const parsed = parseApp(definition);
    const parts: PodContainer["resources"][] =
        kind === "app" ? [parsed] : [...(parsed.containers ?? []).map(({ resources }) => resources), parsed.executorResources];
    const sumOf = (name: "cpus" | "mem" | "disk" | "gpus"): number => parts.reduce((all, part) => all + (part?.[name] ?? 0), 0);
    return { cpus: sumOf("cpus"), mem: sumOf("mem"), disk: sumOf("disk"), gpus: sumOf("gpus") };
}

/** Host ports that an instance needs; 0 stands for any port. */
export function hostPortsOf({ kind, definition }: Spec): number[] {
    const { containers = [], container, portDefinitions = [], requirePorts } = parseApp(definition);
    const mappings = kind === "pod" ? containers.flatMap(({ endpoints = [] }) => endpoints) : container?.portMappings;
    return mappings?.flatMap(({ hostPort }) => hostPort ?? []) ?? portDefinitions.map(({ port = 0 }) => (requirePorts === true ? port : 0));
}

export function placementOf({ kind, definition }: Spec): readonly Constraint[] {
    if (kind === "app") {
        return constraintsOf(definition["constraints"]);
    }
    const { constraints = [] } = parseApp(definition).scheduling?.placement ?? {};
    return constraints.map(({ fieldName = "", operator, value }) => ({ field: fieldName, operator: operator as Constraint["operator"], value }));
}

/** The real server accepts a pod with endpoints and no network, and then launches nothing at all. */
const isLaunchable = (spec: Spec): boolean =>
    spec.kind === "app" || hostPortsOf(spec).length === 0 || parseApp(spec.definition).networks !== undefined;

const LACKS: Readonly<Record<string, Reason>> = {
    cpus: "InsufficientCpus",
    mem: "InsufficientMemory",
    disk: "InsufficientDisk",
    gpus: "InsufficientGpus",
    ports: "InsufficientPorts",
};

/**
 * @param resources what is left of the offer
 * @param placed agents of the other instances
 * @param instance the one that waits. @default - a new one
 */
export function matchOffer(spec: Spec, offer: Offer, resources: readonly Resource[], placed: readonly Agent[], instance?: Instance): Match {
    const { role } = spec.definition;
    if (offer.allocation_info?.role !== undefined && offer.allocation_info.role !== role) {
        return { reasons: ["UnfulfilledRole"] };
    }
    const agent = agentOf(offer);
    if (!isLaunchable(spec) || !placementOf(spec).every((constraint) => isSatisfied(constraint, agent, placed))) {
        return { reasons: ["UnfulfilledConstraint"] };
    }
    const request = { scalars: scalarsOf(spec), ports: hostPortsOf(spec) };
    const takeNew = (): TakenResources => (isResident(spec) ? takeReservable(spec, resources, request) : takeResources(resources, request));
    const result = instance?.volumeIds === undefined ? takeNew() : takeReserved(instance, resources, request);
    if (result === undefined) {
        return { reasons: ["NoCorrespondingReservationFound"] };
    }
    return "lacking" in result
        ? { reasons: result.lacking.flatMap((name) => LACKS[name] ?? []) }
        : result;
}

/** Counts for `/v2/queue`: how many offers each check has processed and declined. */
export class Rejections {
    public processed = 0;
    public unused = 0;
    public lastUnusedAt: string | undefined;
    public lastUsedAt: string | undefined;
    private readonly declined = new Map<Reason, number>();
    private readonly processedBy = new Map<Reason, number>();

    public recordOffer(reasons: readonly Reason[], now = new Date()): void {
        this.processed += 1;
        const last = reasons.length === 0 ? REASONS.length : Math.max(...reasons.map((reason) => REASONS.indexOf(reason)));
        // All resources are checked together; a failure of an earlier check skips the later ones.
        const upTo = last >= REASONS.indexOf("InsufficientCpus") ? REASONS.length : last + 1;
        REASONS.slice(0, upTo).forEach((reason) => this.processedBy.set(reason, (this.processedBy.get(reason) ?? 0) + 1));
        reasons.forEach((reason) => this.declined.set(reason, (this.declined.get(reason) ?? 0) + 1));
        if (reasons.length > 0) {
            this.unused += 1;
            this.lastUnusedAt = now.toISOString();
        } else {
            this.lastUsedAt = now.toISOString();
        }
    }

    public listReasons(): JsonObject[] {
        return REASONS.map((reason) => ({
            reason,
            declined: this.declined.get(reason) ?? 0,
            processed: this.processedBy.get(reason) ?? 0,
        }));
    }
}

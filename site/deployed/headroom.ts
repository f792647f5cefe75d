/** Whether a stack's apps fit on its agents, now and without one zone, by the inputs of its resources. The report and the policy pack ask here. */
import * as z from "zod";
import { type App, type Demand, demandOfApp, demandOfPod } from "../../definitions/marathon";
import { isResident } from "../../definitions/marathon/defaults";
import { roundAmount } from "../../definitions/mesos/amounts";
import { type EmptyAgent, packTasks, type Tasks } from "../../definitions/placement/packing";
import { type GpuPolicy, withGpuPolicy } from "../../definitions/placement/rule";
import { formatValue } from "../../common/json";
import { parseRange } from "../../common/ranges";
import { toCapacity } from "../plan/capacities";
import type { AgentService } from "../plan/hostSpec";
import { type AnyResource, isHidden, RESERVATIONS, SERVICES, visible, WORK } from "./resources";

export interface ZonedAgent extends EmptyAgent {
    /** "?" if it is unknown. */
    readonly zone: string;
}

interface DeclaredApp extends Tasks {
    /** It cannot start elsewhere, whatever room there is. */
    readonly isTied: boolean;
}

/** Instances that find no room. */
export interface Misfit {
    /** The zone that is lost. @default - none */
    readonly zone?: string;
    readonly apps: readonly { readonly id: string; readonly count: number }[];
}

const SPREADING = ["UNIQUE", "MAX_PER", "GROUP_BY"];

const amount = visible(z.number()).transform((value) => value ?? 0);

/** A preview may not know what a new machine offers. */
const offered = z.object({
    attributes: visible(z.looseObject({})),
    resources: visible(z.looseObject({ cpus: amount, memMiB: amount, diskMiB: amount })),
});

function readAgents(resources: readonly AnyResource[], zones: ReadonlyMap<string, string>): ZonedAgent[] {
    const reservations = RESERVATIONS.list(resources).map(
        ({ hostname, role, resources: amounts = {}, ports = [] }) => ({
            hostname,
            role,
            resources: amounts,
            ports: ports.map((range) => parseRange(range)),
        }),
    );
    return SERVICES.list(resources).flatMap(({ host, zone, service }): ZonedAgent[] => {
        if (service.kind !== "mesosAgent" || service.drained === true) return [];
        const { attributes = {}, resources: amounts } = offered.parse(service);
        const known = { ...service, attributes, resources: { cpus: 0, memMiB: 0, diskMiB: 0, ports: [], ...amounts } };
        const capacity = toCapacity(known as AgentService, reservations);
        return [{ host, zone: zone ?? zones.get(host) ?? service.domain?.zone ?? "?", capacity }];
    });
}

export class Headroom {
    /** Without the drained ones. */
    public readonly agents: readonly ZonedAgent[];
    private readonly apps: readonly DeclaredApp[];

    /**
     * What cannot be told is taken to fit: a constraint on an unknown value, and agents with GPUs without a policy.
     *
     * @param zones of hosts whose inputs have none
     */
    public constructor(
        resources: readonly AnyResource[],
        zones: ReadonlyMap<string, string> = new Map(),
        gpuPolicy: GpuPolicy = "unrestricted",
    ) {
        this.agents = readAgents(resources, zones);
        const hasAllNames = this.agents.every(
            ({ capacity }) => Boolean(capacity.hostname) && !isHidden(capacity.hostname),
        );
        this.apps = WORK.list(resources).flatMap(({ resource: { type }, definition: given }): DeclaredApp[] => {
            if (type.endsWith("Job")) return [];
            const definition = given as App;
            const whole = type.endsWith("App") ? demandOfApp({ instances: 1, ...definition }) : demandOfPod(definition);
            const constraints = whole.constraints.filter(
                ({ field, value }) => !isHidden(value) && (hasAllNames || !/^@?hostname$/.test(field)),
            );
            const isPinned = whole.constraints.some(
                ({ field, operator }) =>
                    /^@?hostname$|^@zone$/.test(field) && ![...SPREADING, "UNLIKE"].includes(operator),
            );
            const demand = withGpuPolicy({ ...whole, constraints }, gpuPolicy);
            return [
                {
                    name: formatValue(definition.id),
                    count: demand.instances,
                    demand,
                    isTied: isPinned || isResident(definition),
                },
            ];
        });
    }

    /** What all instances need together. */
    public get declared(): { readonly cpus: number; readonly memMiB: number } {
        const sum = (key: "cpus" | "memMiB"): number =>
            roundAmount(this.apps.reduce((total, { count, demand }) => total + count * demand[key], 0));
        return { cpus: sum("cpus"), memMiB: sum("memMiB") };
    }

    private pack(apps: readonly DeclaredApp[], zone?: string): Misfit[] {
        const { left } = packTasks(
            apps,
            this.agents.filter((agent) => agent.zone !== zone),
        );
        const missing = left
            .filter(({ isTied }) => zone === undefined || !isTied)
            .map(({ name, count }) => ({ id: name, count }));
        return missing.length === 0 ? [] : [{ zone, apps: missing.sort((a, b) => a.id.localeCompare(b.id)) }];
    }

    /** With all agents, or else without each zone. An app that spreads over zones or hosts is meant to lose some instances with one. */
    public findMisfits(): Misfit[] {
        if (this.agents.length === 0) return [];
        const now = this.pack(this.apps);
        const zones = [...new Set(this.agents.map(({ zone }) => zone))].filter((zone) => zone !== "?").sort();
        if (now.length > 0 || zones.length < 2) return now;
        const gather = (demand: Demand): Demand => ({
            ...demand,
            hostPorts: [],
            constraints: demand.constraints.filter(({ operator }) => !SPREADING.includes(operator)),
        });
        const gathered = this.apps.map((app) => ({ ...app, demand: gather(app.demand) }));
        return zones.flatMap((zone) => this.pack(gathered, zone));
    }
}

const MAX_NAMED_APPS = 5;

export function describeMisfit({ apps }: Misfit): string {
    const named = apps
        .slice(0, MAX_NAMED_APPS)
        .map(({ id, count }, index) => `${count}${index === 0 ? ` instance${count === 1 ? "" : "s"}` : ""} of ${id}`);
    const more = apps.length > MAX_NAMED_APPS ? `, and instances of ${apps.length - MAX_NAMED_APPS} more apps` : "";
    return `the eligible agents have no room for ${named.join(", ")}${more}`;
}

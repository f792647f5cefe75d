/** Whether a stack's apps fit on its agents, now and without one zone, by the inputs of its resources. The report and the policy pack ask here. */
import { type App, type Demand, demandOfApp, demandOfPod } from "../../definitions/marathon";
import { isResident } from "../../definitions/marathon/defaults";
import { roundAmount } from "../../definitions/mesos/amounts";
import { type EmptyAgent, packTasks, type Tasks } from "../../definitions/placement/packing";
import { type GpuPolicy, withGpuPolicy } from "../../definitions/placement/rule";
import { asObject, asString, UNKNOWN } from "../../common/json";
import { parseRange } from "../../common/ranges";
import { toCapacity } from "../plan/capacities";
import type { AgentService } from "../plan/hostSpec";
import type { ReservationPlan } from "../plan/reservations";

export interface ResourceInputs {
    readonly type: string;
    readonly inputs: Readonly<Record<string, unknown>>;
}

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

/** A secret, or a value that a preview does not know yet. */
const isHidden = (value: unknown): boolean => value === UNKNOWN || value === "[secret]";

const SPREADING = ["UNIQUE", "MAX_PER", "GROUP_BY"];

function readAgents(resources: readonly ResourceInputs[], zones: ReadonlyMap<string, string>): ZonedAgent[] {
    const reservations = resources
        .filter(({ type }) => type === "mesos:index:MesosReservation")
        .map(({ inputs: { hostname, role, resources, ports } }) => {
            const ranges = Array.isArray(ports) ? ports.map((range) => parseRange(asString(range))) : [];
            return { hostname, role, resources: asObject(resources), ports: ranges } as unknown as ReservationPlan;
        });
    return resources.flatMap(({ type, inputs }): ZonedAgent[] => {
        const { kind, drained } = asObject(inputs["service"]);
        if (type !== "mesos:index:HostConfig" || kind !== "mesosAgent" || drained === true) return [];
        const service = inputs["service"] as AgentService;
        const host = asString(inputs["host"]);
        const zone = (asString(inputs["zone"]) || zones.get(host)) ?? service.domain?.zone ?? "?";
        const resourcesOfAgent = { cpus: 0, memMiB: 0, diskMiB: 0, ports: [], ...asObject(service.resources) };
        const known = { ...service, attributes: asObject(service.attributes), resources: resourcesOfAgent };
        return [{ host, zone, capacity: toCapacity(known as AgentService, reservations) }];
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
        resources: readonly ResourceInputs[],
        zones: ReadonlyMap<string, string> = new Map(),
        gpuPolicy: GpuPolicy = "unrestricted",
    ) {
        this.agents = readAgents(resources, zones);
        const hasAllNames = this.agents.every(
            ({ capacity }) => asString(capacity.hostname) !== "" && !isHidden(capacity.hostname),
        );
        this.apps = resources.flatMap(({ type, inputs }): DeclaredApp[] => {
            if (!/^mesos:index:Marathon(App|Pod)$/.test(type)) return [];
            const definition = asObject(inputs["definition"]) as App;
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
                    name: asString(definition.id),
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
    return `the agents that they may use have no room for ${named.join(", ")}${more}`;
}

/** The data of the stand-in: versions of definitions, instances, deployments. */
import { isObject, type JsonObject } from "../../common/json";
import { type App } from "../../definitions/marathon/normalizeApp";
import { parseApp } from "../../definitions/marathon/parsed";

/** An app or pod at one version. */
export interface Spec {
    readonly kind: "app" | "pod";
    readonly id: string;
    /** Normal form, ports assigned. */
    readonly definition: App;
    readonly version: string;
    readonly lastScalingAt: string;
    /** Instances with another value are outdated. */
    readonly lastConfigChangeAt: string;
}

export interface GroupSettings {
    readonly id: string;
    readonly version: string;
    readonly dependencies: readonly string[];
    readonly enforceRole: boolean;
}

export interface Agent {
    readonly id: string;
    readonly hostname: string;
    /** For the agent of another instance: the number of instances in the definition that started it. */
    readonly target?: number;
    /** IP address, if the offer has it. */
    readonly address?: string;
    /** Includes the fault domain as `@region` and `@zone`. */
    readonly attributes: Readonly<Record<string, string>>;
}

/** The results of one health check. */
export interface Health {
    readonly alive: boolean;
    readonly consecutiveFailures: number;
    readonly firstSuccess?: string;
    readonly lastSuccess?: string;
    readonly lastFailure?: string;
    readonly lastFailureCause?: string;
}

export interface Instance {
    readonly id: string;
    readonly spec: string;
    readonly kind: Spec["kind"];
    /** `lastConfigChangeAt` of its definition. */
    readonly config: string;
    readonly version: string;
    /** The declared number of instances when it was queued. */
    readonly target?: number;
    /** Number of launches. */
    readonly attempt: number;
    readonly goal: "Running" | "Stopped";
    /** Mesos task state; "Scheduled" while it waits for an offer. */
    readonly state: string;
    readonly agent?: Agent;
    readonly tasks: readonly string[];
    readonly states: Readonly<Record<string, string>>;
    readonly ports: readonly number[];
    readonly stagedAt?: string;
    readonly startedAt?: string;
    /** One entry for each health check; null before its first result. */
    readonly health: readonly (Health | null)[];
    /** The last result of its readiness check, in the deployment that has started it. */
    readonly readiness?: { readonly name: string; readonly ready: boolean };
    /** Ids of its persistent volumes on `agent`. Undefined until it has reserved its resources. */
    readonly volumeIds?: readonly string[];
    /** It waits to use its volumes again. If it is stopped before it starts, it keeps them but never runs again. */
    readonly isRequeued?: boolean;
    /** A new reservation is given up unless it is offered by this time, ms since 1970. */
    readonly reservedUntil?: number;
}

export interface TaskFailure {
    readonly appId: string;
    readonly host: string;
    readonly message: string;
    readonly state: string;
    readonly taskId: string;
    readonly timestamp: string;
    readonly version: string;
    readonly slaveId?: string;
}

export interface Action {
    readonly action: "StartApplication" | "ScaleApplication" | "RestartApplication" | "StopApplication";
    readonly id: string;
    readonly kind: Spec["kind"];
}

/** How an update replaces the instances of older versions. It is decided once, when the deployment reaches its step. */
export interface Replacement {
    /** Most instances of all versions at the same time. */
    readonly capacity: number;
    /** Ids of the old instances, in the order in which they end. */
    readonly old: readonly string[];
    /** How many of them end at once. Each of the others ends when a new instance is ready. */
    readonly spare: number;
    /** New instances that became unreachable. The update still counts them as started. */
    readonly lost?: number;
}

export interface Deployment {
    readonly id: string;
    readonly version: string;
    readonly steps: readonly (readonly Action[])[];
    /** Index of the current step. */
    readonly current: number;
    /** Previous definitions, for a rollback; null for new ones. */
    readonly before: Readonly<Record<string, Spec | null>>;
    /** Of the updates that have begun, by app or pod. */
    readonly replacements: Readonly<Record<string, Replacement>>;
}

/** An object without some of its keys. */
export function omitFields<T extends object, K extends keyof T>(value: T, ...keys: K[]): Omit<T, K> {
    return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key as K))) as Omit<T, K>;
}

export const affectedIds = ({ steps }: Deployment): string[] => [...new Set(steps.flat().map(({ id }) => id))];

export function targetOf({ definition }: Spec): number {
    const scaling = definition["scaling"];
    return Number((isObject(scaling) ? scaling["instances"] : definition["instances"]) ?? 1);
}

export function withTarget(definition: App, instances: number): App {
    const scaling = definition["scaling"];
    return isObject(scaling) ? { ...definition, scaling: { ...scaling, instances } } : { ...definition, instances };
}

/** The upgrade strategy, which apps and pods have in different fields. */
export function upgradeOf({ definition }: Spec): { minimum: number; over: number } {
    const { scheduling, upgradeStrategy } = parseApp(definition);
    const { minimumHealthCapacity = 1, maximumOverCapacity = 1 } = scheduling?.upgrade ?? upgradeStrategy ?? {};
    return { minimum: minimumHealthCapacity, over: maximumOverCapacity };
}

/** Mesos runs all checks of a pod, so they only have the index of their `container`. */
export function healthChecksOf({ definition }: Spec): JsonObject[] {
    const { healthChecks = [], containers = [] } = parseApp(definition);
    return [...healthChecks, ...containers.flatMap(({ healthCheck }, container) => (healthCheck === undefined ? [] : { container }))];
}

/** Checks that Marathon itself runs. */
const OWN = new Set<unknown>(["HTTP", "HTTPS", "TCP"]);
export const isOwnCheck = ({ protocol }: JsonObject): boolean => OWN.has(protocol);

export const isRunning = ({ state }: Instance): boolean => state === "TASK_RUNNING";

/** Undefined before the first result, and without health checks. */
export function isHealthy({ health }: Instance): boolean | undefined {
    const known = health.filter((result) => result !== null);
    return known.length === 0 ? undefined : known.length === health.length && known.every(({ alive }) => alive);
}

/** Whether a deployment can continue: the instance runs and passes its health and readiness checks. */
export const isReady = (spec: Spec, instance: Instance): boolean =>
    isRunning(instance) && (healthChecksOf(spec).length === 0 || isHealthy(instance) === true) &&
    (parseApp(spec.definition).readinessChecks === undefined || instance.readiness?.ready === true);

/** Time stamps that identify versions. Each is later than the one before. */
export class Versions {
    private last = 0;

    public createVersion(now = Date.now()): string {
        this.last = Math.max(this.last + 1, now);
        return new Date(this.last).toISOString();
    }

    /** Later versions will be newer than this one, which an earlier leader created. */
    public advanceTo(version: string): void {
        this.last = Math.max(this.last, Date.parse(version) || 0);
    }
}

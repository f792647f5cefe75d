/**
 * The messages of the Mesos v1 scheduler API that this client speaks, in their JSON form (`application/json`).
 *
 * Names are those of Mesos 1.11 (`include/mesos/v1/mesos.proto` and `scheduler/scheduler.proto`), so they are in snake_case. Only
 * fields that schedulers use are listed. Other fields of offered resources are preserved.
 */

export interface Id {
    readonly value: string;
}

interface Labels {
    readonly labels: readonly { readonly key: string; readonly value?: string }[];
}

export interface DurationInfo {
    readonly nanoseconds: number;
}

export interface KillPolicy {
    readonly grace_period: DurationInfo;
}

export interface Range {
    /** First and last, both included. */
    readonly begin: number;
    readonly end: number;
}

export interface Reservation {
    readonly type: "STATIC" | "DYNAMIC";
    readonly role: string;
    readonly principal?: string;
    readonly labels?: Labels;
}

export interface DiskInfo {
    readonly persistence?: { readonly id: string; readonly principal?: string };
    readonly volume?: {
        readonly mode: "RW" | "RO";
        readonly container_path: string;
        readonly host_path?: string;
    };
    readonly source?: {
        readonly type?: string;
        readonly mount?: { readonly root?: string };
        readonly path?: { readonly root?: string };
    };
}

interface Value {
    readonly scalar?: { readonly value: number };
    readonly ranges?: { readonly range: readonly Range[] };
    readonly set?: { readonly item: readonly string[] };
}

/** An amount on one agent. */
export interface Resource extends Value {
    readonly name: string;
    readonly type: "SCALAR" | "RANGES" | "SET";
    /** Older form of a reservation. Mesos sends `reservations` to this client. */
    readonly role?: string;
    readonly reservations?: readonly Reservation[];
    readonly allocation_info?: { readonly role?: string };
    readonly disk?: DiskInfo;
    readonly revocable?: object;
    readonly shared?: object;
    readonly provider_id?: Id;
}

export interface Attribute extends Value {
    readonly name: string;
    readonly type: "TEXT" | "SCALAR" | "RANGES" | "SET";
    readonly text?: { readonly value: string };
}

export interface Offer {
    readonly id: Id;
    readonly framework_id: Id;
    readonly agent_id: Id;
    readonly hostname: string;
    /** Of the agent's API. */
    readonly url?: { readonly address?: { readonly ip?: string } };
    readonly domain?: {
        readonly fault_domain?: {
            readonly region: { readonly name: string };
            readonly zone: { readonly name: string };
        };
    };
    readonly resources: readonly Resource[];
    readonly attributes?: readonly Attribute[];
    readonly executor_ids?: readonly Id[];
    /** With the capability MULTI_ROLE, each offer is for one role. */
    readonly allocation_info?: { readonly role?: string };
    readonly unavailability?: { readonly start: DurationInfo; readonly duration?: DurationInfo };
}

export interface CommandUri {
    readonly value: string;
    readonly executable?: boolean;
    readonly extract?: boolean;
    readonly cache?: boolean;
    readonly output_file?: string;
}

export interface CommandInfo {
    readonly shell?: boolean;
    readonly value?: string;
    readonly arguments?: readonly string[];
    readonly user?: string;
    readonly uris?: readonly CommandUri[];
    readonly environment?: { readonly variables: readonly { readonly name: string; readonly value: string }[] };
}

export interface HealthCheck {
    readonly type: "COMMAND" | "HTTP" | "TCP";
    readonly command?: CommandInfo;
    readonly http?: { readonly scheme?: string; readonly port: number; readonly path?: string };
    readonly tcp?: { readonly port: number };
    readonly delay_seconds?: number;
    readonly interval_seconds?: number;
    readonly timeout_seconds?: number;
    readonly consecutive_failures?: number;
    readonly grace_period_seconds?: number;
}

export interface TaskInfo {
    readonly name: string;
    readonly task_id: Id;
    readonly agent_id: Id;
    readonly resources: readonly Resource[];
    readonly command?: CommandInfo;
    readonly executor?: ExecutorInfo;
    readonly container?: object;
    readonly health_check?: HealthCheck;
    readonly check?: object;
    readonly kill_policy?: KillPolicy;
    readonly labels?: Labels;
    readonly discovery?: object;
    readonly limits?: Readonly<Record<string, { readonly value: number }>>;
    readonly data?: string;
}

export interface ExecutorInfo {
    readonly executor_id: Id;
    readonly type?: "DEFAULT" | "CUSTOM";
    readonly framework_id?: Id;
    readonly command?: CommandInfo;
    readonly resources?: readonly Resource[];
    readonly container?: object;
    readonly shutdown_grace_period?: DurationInfo;
    readonly labels?: Labels;
}

/** `TASK_LOST` is sent only to frameworks without the capability PARTITION_AWARE. */
export type TaskState =
    | "TASK_STAGING"
    | "TASK_STARTING"
    | "TASK_RUNNING"
    | "TASK_KILLING"
    | "TASK_FINISHED"
    | "TASK_FAILED"
    | "TASK_KILLED"
    | "TASK_ERROR"
    | "TASK_LOST"
    | "TASK_DROPPED"
    | "TASK_UNREACHABLE"
    | "TASK_GONE"
    | "TASK_GONE_BY_OPERATOR"
    | "TASK_UNKNOWN";

export interface TaskStatus {
    readonly task_id: Id;
    readonly state: TaskState;
    readonly message?: string;
    readonly source?: string;
    readonly reason?: string;
    readonly agent_id?: Id;
    readonly executor_id?: Id;
    /** Seconds since 1970. */
    readonly timestamp?: number;
    /** Base64. Only statuses with a UUID are acknowledged. */
    readonly uuid?: string;
    readonly healthy?: boolean;
    readonly check_status?: unknown;
    readonly container_status?: {
        readonly container_id?: Id;
        readonly network_infos?: readonly { readonly ip_addresses?: readonly { readonly ip_address?: string }[] }[];
    };
    readonly labels?: Labels;
    readonly data?: string;
}

export interface Filters {
    /** How long refused resources are not offered again. @default 5 */
    readonly refuse_seconds?: number;
}

/** A message with its content in a field that is named like its type. */
type Message<Type extends string, Content> = { readonly type: Type } & { readonly [Field in Lowercase<Type>]: Content };

interface TaskGroup {
    readonly executor: ExecutorInfo;
    readonly task_group: { readonly tasks: readonly TaskInfo[] };
}

export type Operation =
    | Message<"LAUNCH", { readonly task_infos: readonly TaskInfo[] }>
    | Message<"LAUNCH_GROUP", TaskGroup>
    | Message<"RESERVE", { readonly resources: readonly Resource[] }>
    | Message<"UNRESERVE", { readonly resources: readonly Resource[] }>
    | Message<"CREATE", { readonly volumes: readonly Resource[] }>
    | Message<"DESTROY", { readonly volumes: readonly Resource[] }>;

export type Capability =
    | "REVOCABLE_RESOURCES"
    | "TASK_KILLING_STATE"
    | "GPU_RESOURCES"
    | "SHARED_RESOURCES"
    | "PARTITION_AWARE"
    | "MULTI_ROLE"
    | "RESERVATION_REFINEMENT"
    | "REGION_AWARE";

export interface FrameworkInfo {
    readonly user: string;
    readonly name: string;
    readonly id?: Id;
    readonly principal?: string;
    readonly roles: readonly string[];
    readonly checkpoint?: boolean;
    /** Seconds that tasks outlive a disconnected framework. */
    readonly failover_timeout?: number;
    readonly hostname?: string;
    readonly webui_url?: string;
    readonly capabilities?: readonly { readonly type: Capability }[];
    readonly labels?: Labels;
}

export interface TaskReference {
    readonly task_id: Id;
    readonly agent_id?: Id;
}

interface Offers {
    readonly offer_ids: readonly Id[];
    readonly filters?: Filters;
}

interface ExecutorMessage {
    readonly agent_id: Id;
    readonly executor_id: Id;
    /** Base64. */
    readonly data: string;
}

/** Messages to the master, without the framework's id. */
export type Call =
    | Message<"ACCEPT", Offers & { readonly operations: readonly Operation[] }>
    | Message<"DECLINE", Offers>
    | Message<"REVIVE", { readonly roles: readonly string[] }>
    | Message<"SUPPRESS", { readonly roles: readonly string[] }>
    | Message<"KILL", TaskReference & { readonly kill_policy?: KillPolicy }>
    | Message<"SHUTDOWN", { readonly executor_id: Id; readonly agent_id: Id }>
    | Message<"ACKNOWLEDGE", { readonly agent_id: Id; readonly task_id: Id; readonly uuid: string }>
    | Message<"RECONCILE", { readonly tasks: readonly TaskReference[] }>
    | Message<"MESSAGE", ExecutorMessage>
    | { readonly type: "TEARDOWN" };

/** Messages from the master. */
export type Event =
    | Message<"SUBSCRIBED", { readonly framework_id: Id; readonly heartbeat_interval_seconds?: number }>
    | { readonly type: "HEARTBEAT" }
    | Message<"OFFERS", { readonly offers: readonly Offer[] }>
    | Message<"RESCIND", { readonly offer_id: Id }>
    | Message<"UPDATE", { readonly status: TaskStatus }>
    | Message<"MESSAGE", ExecutorMessage>
    | Message<"FAILURE", { readonly agent_id?: Id; readonly executor_id?: Id; readonly status?: number }>
    | Message<"ERROR", { readonly message: string }>;

const TERMINAL_STATES: readonly TaskState[] = [
    "TASK_FINISHED",
    "TASK_FAILED",
    "TASK_KILLED",
    "TASK_ERROR",
    "TASK_LOST",
    "TASK_DROPPED",
    "TASK_GONE",
    "TASK_GONE_BY_OPERATOR",
];

/** Whether a task has ended. TASK_UNREACHABLE and TASK_UNKNOWN are not final: the agent may return with the running task. */
export const isTerminal = (state: TaskState): boolean => TERMINAL_STATES.includes(state);

/** Answers in the form in which Mesos 1.11, Marathon 1.11 and Metronome 0.6 give them. */
import { parseAgentList } from "../../../../clients/mesos/agentList";
import { scheduleSchema } from "../../../../clients/mesos/maintenance";
import { frameworkSchema } from "../../../../clients/mesos/operator";
import { listMaintenance, type MesosState, parseRoles } from "../../../../clients/mesos/state";
import type { JsonObject } from "../../../../common/json";
import { completeAnswer } from "../../../fakes/completeAnswers";

export const now = Date.parse("2026-12-19T12:00:00Z");

interface AgentOptions {
    readonly cpus?: number;
    readonly usedCpus?: number;
    readonly mem?: number;
    readonly usedMem?: number;
    readonly rack?: string;
    /** Reserved CPUs by role. */
    readonly reserved?: Readonly<Record<string, number>>;
    readonly more?: object;
}

/** An element of `/slaves`. */
export function slave(hostname: string, options: AgentOptions = {}): JsonObject {
    const { cpus = 16, usedCpus = 0, mem = 65_536, usedMem = 0, rack = "r1", reserved = {}, more = {} } = options;
    const reservedCpus = Object.values(reserved).reduce((sum, amount) => sum + amount, 0);
    const ports = "[31000-32000]";
    return {
        id: `f00d-${hostname}`,
        hostname,
        port: 5051,
        attributes: { rack, generation: 3 },
        domain: { fault_domain: { region: { name: "cern" }, zone: { name: `zone-${rack}` } } },
        pid: "slave(1)@10.0.0.4:5051",
        registered_time: 1_765_000_000.5,
        resources: { disk: 800_000, gpus: 0, mem, cpus, ports },
        used_resources: { disk: 0, gpus: 0, mem: usedMem, cpus: usedCpus },
        offered_resources: { disk: 0, gpus: 0, mem: 0, cpus: 0 },
        reserved_resources: Object.fromEntries(
            Object.entries(reserved).map(([role, amount]) => [role, { disk: 0, gpus: 0, mem: 0, cpus: amount }]),
        ),
        unreserved_resources: { disk: 800_000, gpus: 0, mem, cpus: cpus - reservedCpus, ports },
        active: true,
        deactivated: false,
        version: "1.11.0",
        used_resources_full: [
            { name: "cpus", type: "SCALAR", scalar: { value: usedCpus }, role: "*" },
            { name: "mem", type: "SCALAR", scalar: { value: usedMem }, role: "*" },
            { name: "ports", type: "RANGES", ranges: { range: [{ begin: 31_005, end: 31_005 }] }, role: "*" },
        ],
        ...more,
    };
}

/** An element of `/roles`. */
export const role = (name: string, limit: object, consumed: object, guarantee: object = {}): JsonObject => ({
    name,
    weight: 1,
    quota: { role: name, guarantee, limit, consumed } as JsonObject,
    resources: { cpus: 0, mem: 0 },
    allocated: {},
    offered: {},
    reserved: {},
    frameworks: [],
});

/** An element of `GET_FRAMEWORKS`. */
export const framework = (name: string, roles: readonly string[], more: object = {}): JsonObject => ({
    framework_info: { id: { value: `id-${name}` }, name, principal: name, roles: [...roles], user: "root" },
    active: true,
    connected: true,
    recovered: false,
    registered_time: { nanoseconds: 1_765_000_000_000_000_000 },
    ...more,
});

export interface ClusterOptions {
    readonly slaves?: readonly JsonObject[];
    readonly roles?: readonly JsonObject[];
    readonly frameworks?: readonly JsonObject[];
    readonly windows?: readonly JsonObject[];
    readonly down?: readonly JsonObject[];
}

export const mesosAnswers = ({ slaves, roles, frameworks, windows, down }: ClusterOptions) => ({
    slaves: { slaves: slaves ?? [], recovered_slaves: [] },
    roles: { roles: roles ?? [] },
    frameworks: { type: "GET_FRAMEWORKS", get_frameworks: { frameworks: frameworks ?? [] } },
    schedule: windows === undefined ? {} : { windows },
    maintenance: down === undefined ? {} : { down_machines: down },
});

export function cluster(options: ClusterOptions): MesosState {
    const { slaves, roles, schedule } = mesosAnswers(options);
    const down = options.down?.map(({ hostname }) => hostname as string) ?? [];
    return {
        ...parseAgentList(completeAnswer("/slaves", slaves), (hostname) =>
            hostname.startsWith("gpu") ? "gpus" : "batch",
        ),
        roles: parseRoles(roles),
        frameworks: frameworkSchema.array().parse(options.frameworks ?? []),
        maintenance: listMaintenance(scheduleSchema.parse(schedule).windows, down),
    };
}

/** A maintenance window in hours from now. */
export const window = (hostname: string, startHours: number, hours?: number): JsonObject => ({
    machine_ids: [{ hostname, ip: "10.0.0.4" }],
    unavailability: {
        start: { nanoseconds: (now + startHours * 3_600_000) * 1e6 },
        ...(hours === undefined ? {} : { duration: { nanoseconds: hours * 3_600_000 * 1e6 } }),
    },
});

const changedAt = "2026-12-19T10:00:00.000Z";

/** The `app` in the answer to `GET /v2/apps/ID`. */
export const app = (more: object = {}): JsonObject => ({
    id: "/shop/web",
    backoffFactor: 1.15,
    backoffSeconds: 1,
    cmd: "serve",
    cpus: 8,
    disk: 0,
    executor: "",
    instances: 3,
    labels: {},
    maxLaunchDelaySeconds: 300,
    mem: 1024,
    gpus: 0,
    networks: [{ mode: "host" }],
    portDefinitions: [{ port: 10_002, name: "default", protocol: "tcp" }],
    requirePorts: false,
    upgradeStrategy: { maximumOverCapacity: 1, minimumHealthCapacity: 1 },
    version: changedAt,
    versionInfo: { lastScalingAt: changedAt, lastConfigChangeAt: changedAt },
    killSelection: "YOUNGEST_FIRST",
    unreachableStrategy: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 },
    role: "services",
    tasksStaged: 0,
    tasksRunning: 0,
    tasksHealthy: 0,
    tasksUnhealthy: 0,
    deployments: [],
    tasks: [],
    ...more,
});

/** An element of an app's `tasks`. */
export const task = (host: string, more: object = {}): JsonObject => ({
    appId: "/shop/web",
    healthCheckResults: [],
    host,
    id: `shop_web.instance-${host}._app.1`,
    ipAddresses: [{ ipAddress: "10.0.0.4", protocol: "IPv4" }],
    ports: [31_204],
    servicePorts: [],
    slaveId: `f00d-${host}`,
    state: "TASK_RUNNING",
    stagedAt: "2026-12-19T10:00:01.112Z",
    startedAt: "2026-12-19T10:00:02.538Z",
    version: changedAt,
    localVolumes: [],
    role: "services",
    ...more,
});

const funnel = [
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
];

/** An element of `lastUnusedOffers`. */
export const unusedOffer = (hostname: string, reason: readonly string[], cpus = 3.5): JsonObject => ({
    offer: {
        id: `offer-${hostname}`,
        hostname,
        agentId: `f00d-${hostname}`,
        resources: [
            { name: "cpus", role: "*", scalar: cpus },
            { name: "mem", role: "*", scalar: 60_000 },
            { name: "ports", role: "*", ranges: [{ begin: 31_000, end: 31_100 }] },
        ],
        attributes: [{ name: "rack", text: "r1" }],
    },
    reason: [...reason],
    timestamp: "2026-12-19T11:59:10.043Z",
});

/** The answer to `GET /v2/queue?embed=lastUnusedOffers`. */
export function queue(count: number, offers: readonly JsonObject[], more: object = {}, id = "/shop/web"): JsonObject {
    const summary = funnel.map((reason) => ({
        reason,
        declined: offers.filter((offer) => (offer["reason"] as string[])[0] === reason).length,
        processed: offers.length,
    }));
    return {
        queue: [
            {
                count,
                role: "services",
                delay: { timeLeftSeconds: 0, overdue: true },
                since: "2026-12-19T11:50:00.578Z",
                processedOffersSummary: {
                    processedOffersCount: 9,
                    unusedOffersCount: 7,
                    lastUnusedOfferAt: "2026-12-19T11:59:10.043Z",
                    rejectSummaryLastOffers: summary,
                    rejectSummaryLaunchAttempt: summary,
                },
                lastUnusedOffers: [...offers],
                app: { id },
                ...more,
            },
        ],
    };
}

export const lastTaskFailure = (message: string, more: object = {}): object => ({
    lastTaskFailure: {
        appId: "/shop/web",
        host: "bm4",
        message,
        state: "TASK_FAILED",
        taskId: "shop_web.instance-1._app.4",
        timestamp: "2026-12-19T11:58:55.453Z",
        version: changedAt,
        slaveId: "f00d-bm4",
        ...more,
    },
});

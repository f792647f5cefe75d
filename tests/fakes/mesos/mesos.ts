/**
 * A cluster as its masters know it, and their answers to operators. `connect()` gives the product's client without a socket, and
 * `FakeMaster` serves it over HTTP. tests/contract/masterScenario.ts holds it to a real master.
 */
import type { Credential } from "../../../clients/credential";
import { HttpMesosClient } from "../../../clients/mesos/client";
import type { MesosRequest, MesosResponse } from "../../../clients/mesos/request";
import { asNumber, asObject, asString, formatValue, type JsonObject, objectsIn } from "../../../common/json";
import { amountOf, convert, Refusal, refuseIf, reservationOf, withOlderFields } from "./resources";

export interface MesosAgent {
    readonly id: string;
    readonly ip: string;
    isConnected: boolean;
    isDeactivated: boolean;
    drain?: "DRAINING" | "DRAINED" | undefined;
    /** Raise it to let the agent register again. */
    registeredAt: number;
    resources: JsonObject[];
    /** @default - none */
    readonly attributes?: Readonly<Record<string, string>>;
}

export interface MesosFramework {
    readonly id: string;
    readonly name: string;
    readonly principal?: string;
    /** @default true */
    readonly isConnected?: boolean;
}

export interface MesosTask {
    readonly id: string;
    readonly frameworkId: string;
    readonly agentId: string;
    /** @default "TASK_RUNNING" */
    readonly state?: string;
    readonly labels?: readonly object[];
    readonly role?: string;
    readonly sinceMs?: number;
}

export function createAgent(id: string, fields: Partial<MesosAgent> = {}): MesosAgent {
    return { id, ip: "192.0.2.1", isConnected: true, isDeactivated: false, registeredAt: 1, resources: [], ...fields };
}

/** Status 0 breaks the connection. */
export type Answer = Pick<MesosResponse, "status"> & Partial<MesosResponse>;

const VERBS: Readonly<Record<string, string>> = {
    DEACTIVATE_AGENT: "deactivate",
    DRAIN_AGENT: "drain",
    REACTIVATE_AGENT: "reactivate",
    MARK_AGENT_GONE: "gone",
    TEARDOWN: "end",
};

const isActive = ({ isConnected, isDeactivated }: MesosAgent): boolean => isConnected && !isDeactivated;

/** Fields that a master leaves out when they are empty. */
const REPEATED = ["configs", "limits", "guarantees", "weight_infos", "windows"];
const omitEmpty = (key: string, value: unknown): unknown =>
    REPEATED.includes(key) && Object.keys(value ?? {}).length === 0 ? undefined : value;

const listMachines = (windows: readonly JsonObject[]): string[] =>
    windows
        .flatMap((window) => objectsIn(window["machine_ids"]))
        .map(({ hostname, ip }) => `${asString(hostname).toLowerCase()} ${asString(ip)}`);

const sum = (amounts: readonly number[]): number => amounts.reduce((total, amount) => total + amount, 0);
const quotaAmount = (amounts: unknown, name: string): number => asNumber(asObject(asObject(amounts)[name])["value"]);

export class FakeMesos {
    public leader: string | undefined = "m1";
    public version = "1.11.0";
    /** What every request must have. @default - the masters do not authenticate */
    public operator: Credential | undefined;
    /** Host names by id, of agents that are in the registry but have not registered with this leader. */
    public readonly recovered = new Map<string, string>();
    public readonly gone = new Set<string>();
    public frameworks: MesosFramework[] = [];
    public tasks: MesosTask[] = [];
    public readonly quotas = new Map<string, JsonObject>();
    public readonly weights = new Map<string, number>();
    public windows: JsonObject[] = [];
    /** Calls that a leader has received, e.g. "GET_AGENTS on m1". */
    public readonly calls: string[] = [];
    /** Those that ask for a change, e.g. "drain S0 30" or "UPDATE_QUOTA". */
    public readonly changes: string[] = [];
    /** Runs before the leader answers a call, and may answer in its place. */
    public intercept: (type: string) => Answer | undefined = () => undefined;
    /** Runs after an agent or a framework has changed, e.g. with "drain" and "S0". */
    public onChange: (verb: string, id: string) => void = () => undefined;

    /** @param agents the registered ones, by host name */
    public constructor(public readonly agents: Record<string, MesosAgent | undefined> = {}) {}

    /** The product's client, which always reaches the leader. */
    public connect(): HttpMesosClient {
        const master = { name: "m1", address: "192.0.2.1", port: 5050 };
        return new HttpMesosClient([master], this.operator, {}, (_, request) => {
            const response = this.answer(this.leader ?? "m1", request);
            return response.status === 0 ? Promise.reject(new Error("ECONNRESET")) : Promise.resolve(response);
        });
    }

    /** The tasks end, and their frameworks acknowledge it. */
    public endTasks(isEnding: (task: MesosTask) => boolean = () => true): void {
        const agentIds = this.tasks.filter(isEnding).map(({ agentId }) => agentId);
        this.tasks = this.tasks.filter((task) => !isEnding(task));
        for (const [, agent] of this.listAgents()) if (agentIds.includes(agent.id)) this.checkDrain(agent);
    }

    public countActiveAgents(): number {
        return this.listAgents().filter(([, agent]) => isActive(agent)).length;
    }

    /** What `/slaves` and `/state` show. */
    public describeState() {
        const slaves = this.listAgents().map(([hostname, agent]) => {
            const { id, resources } = agent;
            const reserved: Record<string, JsonObject[]> = {};
            for (const resource of resources.filter((one) => "reservations" in one))
                (reserved[asString(reservationOf(resource)["role"])] ??= []).push(withOlderFields(resource));
            return {
                id,
                hostname,
                pid: `slave(1)@${agent.ip}:5051`,
                active: isActive(agent),
                deactivated: agent.isDeactivated,
                resources: {},
                used_resources: {},
                reserved_resources_full: reserved,
                unreserved_resources_full: resources.filter((one) => !("reservations" in one)),
            };
        });
        const describeTask = ({ id, agentId, state = "TASK_RUNNING", role = "*", sinceMs = 0 }: MesosTask) => ({
            id,
            role,
            state,
            slave_id: agentId,
            statuses: [{ timestamp: sinceMs / 1000 }],
        });
        const tasksOf = (id: string) => this.tasks.filter(({ frameworkId }) => frameworkId === id).map(describeTask);
        return { slaves, frameworks: this.frameworks.map(({ id, name }) => ({ id, name, tasks: tasksOf(id) })) };
    }

    public answer(master: string, request: MesosRequest): MesosResponse {
        try {
            return { body: "", location: "", ...this.route(master, request) };
        } catch (error) {
            if (error instanceof Refusal) return { status: error.status, body: error.message, location: "" };
            throw error;
        }
    }

    private route(master: string, { path, body, credential }: MesosRequest): Answer {
        const { leader, operator } = this;
        const isKnown = credential?.principal === operator?.principal && credential?.secret === operator?.secret;
        if (operator !== undefined && !isKnown) return { status: 401 };
        if (path === "/metrics/snapshot") {
            const metrics = {
                "master/elected": Number(leader === master),
                "registrar/log/recovered": 1,
                "master/slaves_active": leader === master ? this.countActiveAgents() : 0,
            };
            return { status: 200, body: JSON.stringify(metrics) };
        }
        if (leader === undefined) return { status: 503, body: "No leader elected" };
        if (leader !== master) return { status: 307, location: `//${leader}:5050${path}` };
        if (path !== "/api/v1") return this.readPage(path);
        // As on the wire: the caller keeps no reference into the state.
        const call = JSON.parse(JSON.stringify(body)) as JsonObject;
        const type = asString(call["type"]);
        this.calls.push(`${type} on ${master}`);
        const key = type.toLowerCase();
        const answer = this.intercept(type);
        if (answer !== undefined) return answer;
        if (!type.startsWith("GET_")) return { status: this.change(type, asObject(call[key])) };
        return { status: 200, body: JSON.stringify({ type, [key]: this.read(type) }, omitEmpty) };
    }

    private listAgents(): (readonly [hostname: string, MesosAgent])[] {
        return Object.entries(this.agents).flatMap(([hostname, agent]) => (agent ? [[hostname, agent] as const] : []));
    }

    private readPage(path: string): Answer {
        const { slaves, frameworks } = this.describeState();
        const pages: Record<string, object> = {
            "/slaves": { slaves, recovered_slaves: Array.from(this.recovered, ([id, hostname]) => ({ id, hostname })) },
            "/flags": { flags: { agent_ping_timeout: "15secs", max_agent_ping_timeouts: "5" } },
            "/state": { slaves: slaves.map(({ id, hostname }) => ({ id, hostname })), frameworks },
        };
        return path in pages ? { status: 200, body: JSON.stringify(pages[path]) } : { status: 404 };
    }

    private read(type: string): object {
        switch (type) {
            case "GET_VERSION":
                return { version_info: { version: this.version } };
            case "GET_AGENTS":
                return {
                    agents: this.listAgents().map(([hostname, agent]) => ({
                        agent_info: {
                            id: { value: agent.id },
                            hostname,
                            attributes:
                                agent.attributes &&
                                Object.entries(agent.attributes).map(([name, value]) => ({ name, text: { value } })),
                        },
                        active: isActive(agent),
                        deactivated: agent.isDeactivated,
                        drain_info: agent.drain && { state: agent.drain },
                        pid: `slave(1)@${agent.ip}:5051`,
                        version: this.version,
                        registered_time: { nanoseconds: agent.registeredAt },
                        total_resources: agent.resources.map(withOlderFields),
                    })),
                    recovered_agents: Array.from(this.recovered, ([value, hostname]) => ({ id: { value }, hostname })),
                };
            case "GET_FRAMEWORKS":
                return {
                    frameworks: this.frameworks.map(({ id, name, principal, isConnected = true }) => ({
                        framework_info: { id: { value: id }, name, principal },
                        active: isConnected,
                        connected: isConnected,
                    })),
                };
            case "GET_TASKS":
                return {
                    tasks: this.tasks.map(({ id, frameworkId, agentId, state = "TASK_RUNNING", labels }) => ({
                        task_id: { value: id },
                        name: id,
                        framework_id: { value: frameworkId },
                        agent_id: { value: agentId },
                        state,
                        labels: labels && { labels },
                    })),
                };
            case "GET_QUOTA":
                return { status: { configs: [...this.quotas.values()] } };
            case "GET_WEIGHTS":
                return { weight_infos: Array.from(this.weights, ([role, weight]) => ({ role, weight })) };
            case "GET_MAINTENANCE_SCHEDULE":
                return { schedule: { windows: this.windows } };
            default:
                throw new Refusal(400, `the fake lacks the call ${type}`);
        }
    }

    /** @returns the status of a success */
    private change(type: string, call: JsonObject): number {
        const id = asString(asObject(call["agent_id"] ?? call["framework_id"])["value"]);
        const verb = VERBS[type];
        const grace = formatValue(asObject(call["max_grace_period"])["seconds"]);
        this.changes.push(verb === undefined ? type : `${verb} ${id} ${grace}`.trim());
        const [hostname = "", agent] = this.listAgents().find(([, one]) => one.id === id) ?? [];
        if (type === "UPDATE_QUOTA") this.updateQuotas(objectsIn(call["quota_configs"]), call["force"] === true);
        else if (type === "UPDATE_WEIGHTS") this.updateWeights(objectsIn(call["weight_infos"]));
        else if (type === "UPDATE_MAINTENANCE_SCHEDULE")
            this.schedule(objectsIn(asObject(call["schedule"])["windows"]));
        else if (type === "TEARDOWN") this.tearDown(id);
        else if (type === "MARK_AGENT_GONE") this.markGone(id, agent && hostname);
        else if (agent === undefined) throw new Refusal(400, "no such agent");
        else if (verb !== undefined) this.changeAgent(verb, hostname, agent);
        else {
            agent.resources = convert(agent.resources, type, call, this.operator?.principal);
            return 202;
        }
        if (verb !== undefined) this.onChange(verb, id);
        return 200;
    }

    private changeAgent(verb: string, hostname: string, agent: MesosAgent): void {
        if (verb === "reactivate") {
            refuseIf(!agent.isDeactivated, "the agent is not deactivated");
            refuseIf(agent.drain === "DRAINING", "the agent is still DRAINING");
            agent.drain = undefined;
        } else if (verb === "drain") {
            const isScheduled = listMachines(this.windows).includes(`${hostname.toLowerCase()} ${agent.ip}`);
            refuseIf(isScheduled, "the agent has a maintenance window");
            agent.drain = "DRAINING";
            this.checkDrain(agent);
        }
        agent.isDeactivated = verb !== "reactivate";
    }

    private checkDrain(agent: MesosAgent): void {
        if (agent.drain !== undefined && !this.tasks.some(({ agentId }) => agentId === agent.id))
            agent.drain = "DRAINED";
    }

    private markGone(id: string, hostname: string | undefined): void {
        refuseIf(hostname === undefined && !this.recovered.delete(id) && !this.gone.has(id), "no such agent", 404);
        if (hostname !== undefined) this.agents[hostname] = undefined;
        this.gone.add(id);
        this.endTasks(({ agentId }) => agentId === id);
    }

    /** The master does not notice a drain that this ends. */
    private tearDown(id: string): void {
        const isKnown = this.frameworks.some((framework) => framework.id === id);
        refuseIf(!isKnown, "no such framework");
        this.frameworks = this.frameworks.filter((framework) => framework.id !== id);
        this.tasks = this.tasks.filter(({ frameworkId }) => frameworkId !== id);
    }

    /** A quota without amounts stays in the list. */
    private updateQuotas(configs: readonly JsonObject[], isForced: boolean): void {
        const resources = this.listAgents().flatMap(([, agent]) => agent.resources);
        const total = (name: string, among = resources) =>
            sum(among.filter((one) => one["name"] === name).map(amountOf));
        for (const config of configs) {
            const { role, limits, guarantees } = config;
            refuseIf(/[/*]/.test(asString(role)), "this role can have no quota");
            const reserved = resources.filter((one) => reservationOf(one)["role"] === role);
            const all = [config, ...[...this.quotas.values()].filter((other) => other["role"] !== role)];
            for (const name of ["cpus", "mem", "disk", "gpus"]) {
                const limit = name in asObject(limits) ? quotaAmount(limits, name) : Infinity;
                const guaranteed = sum(all.map((quota) => quotaAmount(quota["guarantees"], name)));
                refuseIf(quotaAmount(guarantees, name) > limit, "a guarantee is above its limit");
                refuseIf(!isForced && total(name, reserved) > limit, "the role consumes more than the limit");
                refuseIf(!isForced && guaranteed > total(name), "the guarantees exceed the cluster's capacity");
            }
            this.quotas.set(asString(role), config);
        }
    }

    private updateWeights(infos: readonly JsonObject[]): void {
        for (const { weight } of infos) refuseIf(asNumber(weight) <= 0, "a weight must be above 0");
        for (const { role, weight } of infos) this.weights.set(asString(role), asNumber(weight));
    }

    private schedule(windows: JsonObject[]): void {
        const machines = listMachines(windows);
        for (const window of windows) refuseIf(listMachines([window]).length === 0, "a window has no machine");
        refuseIf(new Set(machines).size < machines.length, "a machine is in the schedule twice");
        this.windows = windows;
    }
}

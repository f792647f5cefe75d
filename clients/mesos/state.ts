/** What a leading Mesos master reports about agents, roles, frameworks and maintenance, in the terms of this site. */
import * as z from "zod";
import { listOf, parseAnswer } from "../answer";
import { type AgentList, type AgentState, readAgentList } from "./agentList";
import { scheduleSchema, type Window } from "./maintenance";
import { type MasterPages, toMs } from "./messages";
import { type FrameworkState, getFrameworks, type OperatorApi } from "./operator";

export type { AgentState, FrameworkState };

export interface RoleState {
    readonly name: string;
    /** @default 1 */
    readonly weight?: number | undefined;
    /** By the names of Mesos: "cpus", "mem", "disk", "gpus". */
    readonly limits: Readonly<Record<string, number>>;
    readonly guarantees: Readonly<Record<string, number>>;
    /** What the tasks of the role, and of those below it, hold. */
    readonly allocated?: Readonly<Record<string, number>>;
    /** What tasks and reservations of the role use of its quota. */
    readonly consumed: Readonly<Record<string, number>>;
}

/** A machine that Mesos expects to be away, or that has been taken down. */
export interface MaintenanceState {
    readonly hostname: string;
    readonly isDown: boolean;
    /** Milliseconds since 1970. */
    readonly startMs: number;
    readonly endMs: number;
}

export interface MesosState extends AgentList {
    readonly roles: readonly RoleState[];
    readonly frameworks: readonly FrameworkState[];
    readonly maintenance: readonly MaintenanceState[];
    /** Of the masters. @default - they have none, or it is unknown */
    readonly region?: string | undefined;
}

/** Ports and sets are texts, and are left out. */
const scalarsSchema = z
    .record(z.string(), z.union([z.number(), z.string()]))
    .transform((amounts) =>
        Object.fromEntries(
            Object.entries(amounts).filter((entry): entry is [string, number] => typeof entry[1] === "number"),
        ),
    )
    .optional();

/** Mesos before 1.9 has `resources` in place of `allocated` and `consumed`. */
const roleSchema = z
    .object({
        name: z.string(),
        weight: z.number().optional(),
        quota: z.object({ limit: scalarsSchema, guarantee: scalarsSchema, consumed: scalarsSchema }).optional(),
        allocated: scalarsSchema,
        resources: scalarsSchema,
    })
    .transform(({ name, weight, quota, allocated, resources = {} }): RoleState => ({
        name,
        weight,
        limits: quota?.limit ?? {},
        guarantees: quota?.guarantee ?? {},
        allocated: allocated ?? resources,
        consumed: quota?.consumed ?? resources,
    }));

const rolesSchema = z.object({ roles: z.array(roleSchema) });

/** @param answer of `/roles` */
export const parseRoles = (answer: unknown): RoleState[] =>
    parseAnswer(rolesSchema, answer, "the master's list of roles").roles;

export const readRoles = async (master: MasterPages): Promise<RoleState[]> =>
    parseRoles(await master.readPath("/roles"));

const downSchema = z.object({ down_machines: listOf(z.object({ hostname: z.string().optional() })) });

/** Machines that are scheduled only by their address are left out. */
export function listMaintenance(windows: readonly Window[], down: readonly (string | undefined)[]): MaintenanceState[] {
    return windows.flatMap(({ machine_ids: machines, unavailability: { start, duration } }) => {
        const startMs = toMs(start);
        const endMs = duration === undefined ? Infinity : startMs + toMs(duration);
        return machines.flatMap(({ hostname }) =>
            hostname === undefined ? [] : { hostname, startMs, endMs, isDown: down.includes(hostname) },
        );
    });
}

/** Completes the two lists that most callers read anyway. */
export async function readMesosState(
    master: MasterPages & OperatorApi,
    agentList = readAgentList(master),
    roleList = readRoles(master),
): Promise<MesosState> {
    const [agents, roles, frameworks, schedule, status] = await Promise.all([
        agentList,
        roleList,
        getFrameworks(master),
        master.readPath("/maintenance/schedule"),
        master.readPath("/maintenance/status"),
    ]);
    const { windows } = parseAnswer(scheduleSchema, schedule, "the maintenance schedule");
    const down = parseAnswer(downSchema, status, "the machines in maintenance").down_machines.map(
        ({ hostname }) => hostname,
    );
    return { ...agents, roles, frameworks, maintenance: listMaintenance(windows, down) };
}

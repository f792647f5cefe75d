/** The parts that many answers of Mesos share (include/mesos/v1/mesos.proto). */
import * as z from "zod";
import type { NumberRange } from "../../common/ranges";
import { listOf } from "../answer";
import type { Resource } from "../scheduler/messages";
import { roundAmount } from "../../definitions/mesos/amounts";

export type { Resource };

export const idSchema = z.object({ value: z.string() }).transform(({ value }) => value);

/** A time since 1970, or a duration. */
export const nanosecondsSchema = z.object({ nanoseconds: z.number() });

export const toMs = ({ nanoseconds }: z.infer<typeof nanosecondsSchema>): number => Math.round(nanoseconds / 1e6);

export const labelsSchema = z.object({ labels: listOf(z.object({ key: z.string(), value: z.string().optional() })) });

/** A label may lack a value. */
export const mapLabels = (list: NonNullable<Resource["reservations"]>[number]["labels"]): Record<string, string> =>
    Object.fromEntries(list?.labels.map(({ key, value = "" }) => [key, value]) ?? []);

const named = z.object({ name: z.string() });

export const domainSchema = z
    .object({ fault_domain: z.object({ region: named, zone: named }).optional() })
    .optional()
    .transform((domain) => ({ region: domain?.fault_domain?.region.name, zone: domain?.fault_domain?.zone.name }));

export const scalarSchema = z.object({ value: z.number() });
export const rangeListSchema = listOf(z.object({ begin: z.number(), end: z.number() }));

const rootSchema = z.looseObject({ root: z.string().optional() }).optional();

/** Keeps unknown fields: a call that changes a resource must name it exactly. */
export const resourceSchema: z.ZodType<Resource> = z.looseObject({
    name: z.string(),
    type: z.enum(["SCALAR", "RANGES", "SET"]),
    scalar: scalarSchema.optional(),
    ranges: z.object({ range: rangeListSchema }).optional(),
    role: z.string().optional(),
    reservations: z
        .array(
            z.looseObject({
                type: z.enum(["STATIC", "DYNAMIC"]),
                role: z.string(),
                principal: z.string().optional(),
                labels: labelsSchema.optional(),
            }),
        )
        .optional(),
    allocation_info: z.object({ role: z.string().optional() }).optional(),
    disk: z
        .looseObject({
            persistence: z.looseObject({ id: z.string(), principal: z.string().optional() }).optional(),
            volume: z.looseObject({ container_path: z.string(), mode: z.enum(["RW", "RO"]) }).optional(),
            source: z.looseObject({ type: z.string().optional(), mount: rootSchema, path: rootSchema }).optional(),
        })
        .optional(),
});

/** The role that a resource is reserved for; "*" for none. Refined reservations have no `role` of their own. */
export const roleOf = ({ reservations, role = "*" }: Pick<Resource, "reservations" | "role">): string =>
    reservations?.at(-1)?.role ?? role;

/** Answers repeat a reservation in two older fields, but a call may have only one of the two forms. */
export const withoutOlderFields = (resource: Resource): Resource =>
    Object.fromEntries(Object.entries(resource).filter(([key]) => key !== "role" && key !== "reservation")) as Resource;

export const sumScalars = (resources: readonly Pick<Resource, "name" | "scalar">[], wanted: string): number =>
    roundAmount(resources.reduce((sum, { name, scalar }) => sum + (name === wanted ? (scalar?.value ?? 0) : 0), 0));

export const listPorts = (resources: readonly Pick<Resource, "name" | "ranges">[]): NumberRange[] =>
    resources
        .flatMap(({ name, ranges }) => (name === "ports" ? (ranges?.range ?? []) : []))
        .map(({ begin, end }) => [begin, end]);

/** The last status of each state of a task. Pages such as `/tasks` leave out its message and reason. */
export const statusesSchema = listOf(
    z.object({
        /** Seconds since 1970. */
        timestamp: z.number().optional(),
        healthy: z.boolean().optional(),
        message: z.string().optional(),
        reason: z.string().optional(),
        container_status: z
            .object({
                container_id: z.object({ value: z.string(), parent: idSchema.optional() }).optional(),
                network_infos: listOf(
                    z.object({ ip_addresses: listOf(z.object({ ip_address: z.string().optional() })) }),
                ),
            })
            .optional(),
    }),
);

type Status = z.infer<typeof statusesSchema>[number];

export const timeOf = (status: Status | undefined): number | undefined =>
    status?.timestamp === undefined ? undefined : Math.round(status.timestamp * 1000);

/** The addresses of a task's container, which are those of its host unless it has a network of its own. */
export const listAddresses = (statuses: readonly Status[]): string[] =>
    statuses
        .flatMap(({ container_status: container }) => container?.network_infos ?? [])
        .flatMap(({ ip_addresses: addresses }) => addresses.flatMap(({ ip_address: address }) => address ?? []));

/** An agent's `pid`, such as "slave(1)@10.0.0.1:5051". */
export const pidSchema = z
    .string()
    .regex(/@.+:\d+$/)
    .transform((pid) => {
        const colon = pid.lastIndexOf(":");
        return { address: pid.slice(pid.indexOf("@") + 1, colon), port: Number(pid.slice(colon + 1)) };
    });

/** Reads the leading master's pages, such as `/slaves`. */
export interface MasterPages {
    readPath(path: string): Promise<unknown>;
}

/** Single fields of a declaration, for the steps that run before its checks, or without them. */
import * as z from "zod";
import { isObject } from "../common/json";

const names = z.array(z.coerce.string());
const server = z.object({ existing: z.object({ reader: z.string().optional() }).optional() });

const FIELDS = {
    cluster: z.string(),
    confirm: z.string(),
    apps: z.array(z.string()),
    jobs: z.array(z.string()),
    autoscaler: z.object({ update: z.string().optional() }),
    ssh: z.object({ privateKeyFile: z.string().optional() }),
    hosts: z.record(z.string(), z.object({ offline: z.boolean().or(names).optional() })),
    masters: server,
    marathon: z.object({ existing: z.unknown().optional(), handOver: names.optional() }),
    openstack: z.object({
        projects: z.record(
            z.string(),
            z.object({ cloud: z.string(), authUrl: z.string(), region: z.string() }).partial(),
        ),
    }),
};

type Fields = typeof FIELDS;

/** @returns undefined if the field is missing or invalid, which the checks of the site report */
export const peekField = <Name extends keyof Fields>(
    declaration: unknown,
    name: Name,
): z.output<Fields[Name]> | undefined =>
    isObject(declaration) ? (FIELDS[name].safeParse(declaration[name]).data as z.output<Fields[Name]>) : undefined;

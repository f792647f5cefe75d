/** The file that tells the store how to launch builds. It is apart from the store's app, which need not restart for a changed release. */
import * as z from "zod";
import type { Demand } from "../../../../definitions/marathon";
import { demandOfContainer } from "../../../../programs/service/containers";
import { hostPortSchema, pathSchema } from "../../../../programs/service/settings";
import { buildSchema } from "../settings";

/** Time for a stopped build to report the reason and to upload its logs. */
export const KILL_GRACE_SEC = 60;

const jobSchema = z.strictObject({
    command: z.string(),
    user: z.string(),
    cpus: z.number(),
    memMiB: z.number(),
    diskMiB: z.number(),
    /** What tells the agents of its pool from others. @default - the site has one pool */
    mark: z.strictObject({ attribute: z.string(), value: z.string() }).optional(),
    /** A run that has found no builder after this time is given up. */
    startWithinSec: z.number(),
    schedule: z.strictObject({ cron: z.string(), timezone: z.string() }).optional(),
    /** The settings of the build. The builder checks them. */
    build: z.looseObject({ name: z.string() }),
});

export const launcherSchema = z.strictObject({
    /** Of the framework in Mesos. */
    name: z.string(),
    masters: z.array(hostPortSchema).min(1),
    tls: z.strictObject({ mode: z.enum(["offered", "required"]), authoritiesFile: pathSchema }).optional(),
    principal: z.string(),
    secretFile: pathSchema,
    role: z.string(),
    user: z.string(),
    /** `host:port` of the store's page. */
    address: hostPortSchema,
    /** A task that Mesos has not started within this time is killed and replaced. */
    startSec: z.number().positive().default(300),
    jobs: z.record(z.string(), jobSchema),
});

/** A run that differs from a declared job. Its size, its pool and its user cannot. */
export const variantSchema = z.strictObject({
    /** The declared job. */
    of: z.string(),
    changes: buildSchema
        .pick({
            name: true,
            recipes: true,
            defaults: true,
            packages: true,
            tags: true,
            environment: true,
        })
        .strip(),
});

export type Job = z.output<typeof jobSchema>;
export type LauncherConfig = z.output<typeof launcherSchema>;
export type LauncherText = z.input<typeof launcherSchema>;
export type Variant = z.output<typeof variantSchema>;

export function demandOfBuild(
    { cpus, memMiB, diskMiB, mark }: Pick<Job, "cpus" | "memMiB" | "diskMiB" | "mark">,
    role: string,
): Demand {
    return {
        instances: 1,
        cpus,
        memMiB,
        diskMiB,
        gpus: 0,
        role,
        constraints: mark === undefined ? [] : [{ field: mark.attribute, operator: "IS", value: mark.value }],
        hostPorts: [],
        container: demandOfContainer(undefined, false),
    };
}

/** What a framework is told about the rest of its site, so that its workers can make room. */
import * as z from "zod";
import type { ContainerSupport } from "../../definitions/marathon";
import { pathSchema, roleSchema } from "../service/settings";

export const DEFAULT_GRACE_SEC = 15;

/** Also used by stack files. */
export const fillingSchema = z
    .strictObject({
        roles: z
            .array(roleSchema)
            .min(1)
            .describe(
                "Roles in the order in which they give way. Each gives way to the roles after it, and to all that are not listed.",
            ),
        graceSec: z
            .int()
            .min(0)
            .optional()
            .describe(
                `How long a worker that blocks other work may take to finish its jobs before it is evicted, in seconds. Default: ${DEFAULT_GRACE_SEC}.`,
            ),
    })
    .describe("Roles whose workers fill the site, and are evicted when other work waits for room. Default: none.");

const queueSchema = z.strictObject({
    /** For messages. */
    title: z.string(),
    /** `framework`: one of the site's own. */
    kind: z.enum(["marathon", "metronome", "framework"]),
    urls: z.array(z.url()).min(1),
    /** Of Metronome's jobs. */
    role: z.string().optional(),
    /** Only on a site with GPUs. */
    gpuPolicy: z.enum(["filtered", "restricted", "unrestricted"]).optional(),
    user: z.string().optional(),
    passwordFile: pathSchema.optional(),
    authoritiesFile: pathSchema.optional(),
});

export type QueueSettings = z.output<typeof queueSchema>;

export const sharingFields = {
    filling: fillingSchema.optional(),
    /** Schedulers whose waiting work gets room. */
    queues: z.array(queueSchema).default([]),
    /** What agents can start, which the masters do not know. */
    agentKinds: z
        .array(z.strictObject({ hosts: z.array(z.string()), containers: z.custom<ContainerSupport>() }))
        .default([]),
    /** Times at which agents get no jobs, in milliseconds since 1970. */
    closures: z
        .array(z.strictObject({ hosts: z.array(z.string()), fromMs: z.number(), untilMs: z.number().optional() }))
        .default([]),
};

export type SharingConfig = z.output<z.ZodObject<typeof sharingFields>>;

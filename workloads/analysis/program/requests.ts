/** What pulumi_mesos_dask sends. Requests are signed with the user's token, which is itself never sent. */
import { createHmac, timingSafeEqual } from "node:crypto";
import * as z from "zod";
import { type HttpContext, parseBody, refuse } from "../../../programs/service/routes";
import { sizeFields } from "./settings";

/** An older request may be a recording. */
const MAX_AGE_SEC = 120;

const workerName = z.int().min(0);
const common = { cluster: z.string().regex(/^[0-9a-f]{16}$/), sentMs: z.number() };

export const leaseSchema = z.object({
    ...common,
    scheduler: z.string().regex(/^tls:\/\/[\w.-]{1,253}:\d{1,5}$/),
    size: z.object(sizeFields),
    threads: z.int().min(1).max(1024),
    /** Workers that the cluster wants and that have not joined it yet. */
    waiting: z.array(workerName),
    connected: z.array(workerName),
});

export const failureSchema = z.object({ ...common, name: workerName, message: z.string().max(2000) });

export type Lease = z.output<typeof leaseSchema>;
export type Failure = z.output<typeof failureSchema>;

export interface LeaseAnswer {
    readonly maxWorkers: number;
    /** Workers that are not started again. The cluster asks for others in their place. */
    readonly ended: readonly number[];
    readonly problems: readonly string[];
}

function isSigned(text: string, signature: string, token: string): boolean {
    const expected = createHmac("sha256", token).update(text).digest();
    const given = Buffer.from(signature, "hex");
    return given.length === expected.length && timingSafeEqual(given, expected);
}

/**
 * The notebook shows the message of a refusal.
 * @param tokens by user
 */
export async function readSigned<T extends { readonly sentMs: number }>(
    { req }: HttpContext,
    schema: z.ZodType<T>,
    tokens: ReadonlyMap<string, string>,
): Promise<{ readonly user: string; readonly content: T }> {
    const user = req.header("x-user") ?? "";
    const token = tokens.get(user);
    const body = await req.text();
    if (token === undefined || !isSigned(`${req.path}\n${body}`, req.header("x-signature") ?? "", token))
        refuse(403, "the user is unknown, or the token is wrong");
    const content = parseBody(schema, body);
    if (Math.abs(Date.now() - content.sentMs) > MAX_AGE_SEC * 1000)
        refuse(403, `the clocks of this host and of the framework differ by more than ${MAX_AGE_SEC} s`);
    return { user, content };
}

/** What pulumi_mesos_dask sends. Requests are signed with the user's token, which is itself never sent. */
import { createHmac, timingSafeEqual } from "node:crypto";
import * as z from "zod";
import type { HttpRequest } from "../../../programs/service/httpServer";
import { sizeFields } from "./settings";

/** Its message is shown in the notebook. */
export class Refusal extends Error {
    public constructor(
        message: string,
        public readonly status = 400,
    ) {
        super(message);
    }
}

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

function parseBody<T>(schema: z.ZodType<T>, body: string): T {
    try {
        return schema.parse(JSON.parse(body));
    } catch (error) {
        if (!(error instanceof z.ZodError)) throw new Refusal("the request is not JSON");
        throw new Refusal(error.issues.map(({ path, message }) => `${path.join(".")}: ${message}`).join("; "));
    }
}

/**
 * @param tokens by user
 * @throws {Refusal}
 */
export async function readSigned<T extends { readonly sentMs: number }>(
    { path, headers, readBody }: HttpRequest,
    schema: z.ZodType<T>,
    tokens: ReadonlyMap<string, string>,
): Promise<{ readonly user: string; readonly content: T }> {
    const user = String(headers["x-user"]);
    const token = tokens.get(user);
    const body = await readBody();
    if (token === undefined || !isSigned(`${path}\n${body}`, String(headers["x-signature"]), token))
        throw new Refusal("the user is unknown, or has another token", 403);
    const content = parseBody(schema, body);
    if (Math.abs(Date.now() - content.sentMs) > MAX_AGE_SEC * 1000)
        throw new Refusal(`the clocks of this host and of the framework differ by more than ${MAX_AGE_SEC} s`, 403);
    return { user, content };
}

/** What the routes of all HTTP servers share. They are Hono's; httpServer.ts serves them. */
import type { HttpBindings } from "@hono/node-server";
import { type Context, Hono } from "hono";
import type { HonoBase, HonoOptions } from "hono/hono-base";
import { HTTPException } from "hono/http-exception";
import type { ContentfulStatusCode } from "hono/utils/http-status";
import { unescape } from "node:querystring";
import type * as z from "zod";
import { isObject } from "../../common/json";

export interface HttpEnv {
    Bindings: HttpBindings;
    Variables: {
        /** Behind a load balancer, that of the balancer's client. */
        clientAddress: string;
        /** People log in to this page. @default false */
        hasLogins?: boolean;
        /** Who has logged in. An owner may do whatever the page's token allows. @default - nobody */
        person?: { readonly name: string; readonly isOwner: boolean };
    };
}

export type Routes = HonoBase<HttpEnv>;
export type HttpContext = Context<HttpEnv>;

export const createRoutes = (options?: HonoOptions<HttpEnv>): Hono<HttpEnv> => new Hono(options);

export const HTML = "text/html; charset=utf-8";
export const PLAIN_TEXT = "text/plain; charset=utf-8";

export const answer = (type: string, body: string | Buffer, status = 200): Response =>
    new Response(body, { status, headers: { "Content-Type": type } });

/** An answer of one line of text. */
export const say = (status: number, text: string): Response => answer(PLAIN_TEXT, `${text}\n`, status);

/** `c.req.path` leaves characters such as `+` and `#` encoded. */
export const readPath = (c: HttpContext): string => unescape(c.req.path);

export const readQuery = (c: HttpContext): URLSearchParams => new URL(c.req.url).searchParams;

/** Ends the request from anywhere below its route. The client gets the message. */
export function refuse(status: ContentfulStatusCode, message: string): never {
    throw new HTTPException(status, { message });
}

function parseJson(body: string): unknown {
    try {
        return JSON.parse(body);
    } catch {
        refuse(400, "The body is not JSON.");
    }
}

/** Refuses a body that is not JSON of this schema. */
export function parseBody<T>(schema: z.ZodType<T>, body: string): T {
    const { data, error } = schema.safeParse(parseJson(body));
    if (error === undefined) return data;
    refuse(400, error.issues.map(({ path, message }) => `${path.join(".") || "body"}: ${message}`).join("; "));
}

/**
 * Reads the query and the body of a request that changes something. No parameter is ignored: without it, the request might do more than
 * was meant.
 * @param names of all that the request takes
 */
export async function readParameters<Name extends string>(
    c: HttpContext,
    names: readonly Name[],
): Promise<Partial<Record<Name, string>>> {
    const body = await c.req.text();
    const isJson = body !== "" && /^application\/json\b/i.test(c.req.header("content-type") ?? "");
    const json = isJson ? parseJson(body) : {};
    if (!isObject(json)) refuse(400, "The body must be a form, as curl -d sends it, or a JSON object.");
    const values: Partial<Record<Name, string>> = {};
    for (const [given, value] of [...readQuery(c), ...(isJson ? Object.entries(json) : new URLSearchParams(body))]) {
        const name = names.find((one) => one === given);
        if (name === undefined)
            refuse(400, `${c.req.path} takes ${names.length === 0 ? "no parameter" : `only ${names.join(" and ")}`}.`);
        if (typeof value !== "string" || name in values) refuse(400, `Give ${name} only once, as a string.`);
        values[name] = value;
    }
    return values;
}

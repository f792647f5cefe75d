/** Hono's `serveStatic` knows no `If-Range`, and on Node.js 18 it reads a file faster than the client does, into memory. */
import { RESPONSE_ALREADY_SENT } from "@hono/node-server/utils/response";
import { basename, dirname } from "node:path";
import send from "send";
import type { HttpContext } from "./routes";

/** @param type never taken from the file's name, so that a browser does not execute what a job has written */
export function sendFile({ env }: HttpContext, file: string, type = "application/octet-stream"): Response {
    const options = { root: dirname(file), dotfiles: "allow" } as const;
    send(env.incoming, encodeURIComponent(basename(file)), options).pipe(env.outgoing.setHeader("Content-Type", type));
    return RESPONSE_ALREADY_SENT;
}

/**
 * Requests to the store's launcher. Changes need the launch token.
 *
 *     GET  /launcher/status.json
 *     POST /launcher/jobs/JOB/runs            with a variant as its body, or without one
 *     POST /launcher/jobs/JOB/runs/RUN/stop
 */
import * as z from "zod";
import { messageOf } from "../../../../programs/service/process";
import type { Answer, HttpRequest } from "../../../../programs/service/httpServer";
import { formatJson } from "../../../../programs/service/statusServer";
import { hasToken, say } from "../../../../programs/service/token";
import { NOT_FOUND } from "../httpStore";
import { type Variant, variantSchema } from "./settings";
import type { StoreLauncher } from "./storeLauncher";

const RUNS_PATH = /^\/launcher\/jobs\/([a-z0-9][a-z0-9.-]*)\/runs(?:\/(\w+)\/stop)?$/;

/** @returns what is wrong with it, if it is no variant */
function parseVariant(body: string): Variant | string {
    try {
        const { data, error } = variantSchema.safeParse(JSON.parse(body));
        return error === undefined ? data : z.prettifyError(error);
    } catch {
        return "The body is not JSON.";
    }
}

export async function answerLauncher(
    request: HttpRequest,
    launcher: StoreLauncher | undefined,
    tokenFile: string | undefined,
): Promise<Answer> {
    const { path, method } = request;
    if (launcher === undefined) return say(404, "this store launches no builds");
    if (path === "/launcher/status.json") return [200, "application/json", formatJson(launcher.status())];
    const [, job, run] = RUNS_PATH.exec(path) ?? [];
    if (job === undefined) return NOT_FOUND;
    if (method !== "POST") return say(405, "Use POST to start or stop a run.");
    if (!hasToken(request, tokenFile)) return say(401, "This needs the `launchToken` of the stack's outputs.");
    if (run !== undefined) {
        await launcher.stopRun(job, run);
        return say(200, "The run is stopped.");
    }
    const body = await request.readBody();
    const variant = body === "" ? undefined : parseVariant(body);
    if (typeof variant === "string") return say(400, variant);
    try {
        return [200, "application/json", JSON.stringify({ id: launcher.start({ job, cause: "request", variant }) })];
    } catch (error) {
        return say(404, messageOf(error));
    }
}

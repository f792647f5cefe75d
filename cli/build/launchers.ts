/** The store's launcher, as the command reaches it. */
import * as z from "zod";
import { requestText, toSecureUrl } from "../../clients/http/request";
import type { Route } from "../../clients/ssh/connection";
import { formatCommand } from "../../common/commandText";
import { firstLine } from "../../common/errors";
import type { Launcher } from "../../workloads/builds/program/launcher/launcher";
import type { LauncherStatus } from "../../workloads/builds/program/launcher/storeLauncher";
import type { SelectedBuild } from "./selectBuild";

const SILENCE_MS = 20_000;

/** The build could not run. */
export class BuildError extends Error {
    public override readonly name = "BuildError";
}

/** The store may be restarting. Its builds run on meanwhile. */
export class StoreSilent extends BuildError {}

export interface StoreAccess {
    /** URL of the store's page, with a slash at the end. */
    readonly page: string;
    /** @default - directly */
    readonly route?: Route;
    readonly token: string;
    /** Certificates of the site's authority, PEM. @default - plain HTTP */
    readonly ca?: string | undefined;
}

export function openStore({ page, route, token, ca }: StoreAccess, variant?: SelectedBuild["variant"]): Launcher {
    async function request(method: "GET" | "POST", path: string, body?: string): Promise<string> {
        const headers: Record<string, string> = method === "GET" ? {} : { Authorization: `Bearer ${token}` };
        const { response, text } = await requestText(
            `${toSecureUrl(page, ca)}launcher/${path}`,
            { method, headers, body, route, ca },
            SILENCE_MS,
        ).catch((error: unknown) => {
            throw new StoreSilent(`the store at ${page} does not answer: ${firstLine(error)}`);
        });
        const { statusCode } = response;
        if (statusCode === 200) return text;
        if (statusCode === 401)
            throw new BuildError(
                `the store refuses the stack's token\n  fix: run \`${formatCommand("up --refresh")}\``,
            );
        if (statusCode === 404) throw new BuildError(`${text.trim()}\n  fix: run \`${formatCommand("up")}\``);
        throw new BuildError(`the store at ${page} answers HTTP ${statusCode}: ${text.trim()}`);
    }
    return {
        async listRuns(job) {
            const { runs } = JSON.parse(await request("GET", "status.json")) as LauncherStatus;
            return runs.filter((run) => run.job === job);
        },
        async startRun(job) {
            const answer = await request("POST", `jobs/${job}/runs`, variant && JSON.stringify(variant));
            return z.object({ id: z.string() }).parse(JSON.parse(answer)).id;
        },
        async stopRun(job, id) {
            await request("POST", `jobs/${job}/runs/${id}/stop`);
        },
    };
}

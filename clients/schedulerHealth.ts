/** Health of a server of Marathon, Metronome or one of the site's own frameworks, and the leader that it knows. */
import type { IncomingMessage } from "node:http";
import { isObject } from "../common/json";
import { authorizationHeader, type Credential } from "./credential";
import { requestText } from "./http/request";
import type { Route } from "./ssh/connection";

export interface SchedulerHealth {
    /** `host:port`; undefined when the server knows no leader. */
    readonly leader: string | undefined;
    /** The server, or the leader that it forwards to, refuses the login. @default false */
    readonly isRefused?: boolean;
}

export interface SchedulerServer {
    readonly kind: string;
    /** Base URL of its API. */
    readonly url: string;
    /** Certificates of the authorities to trust, PEM. @default - those that Node.js trusts */
    readonly ca?: string;
    /** @default - directly */
    readonly route?: Route;
}

export interface SchedulerClient {
    /** @returns undefined when the server does not answer */
    getHealth(server: SchedulerServer, credential?: Credential): Promise<SchedulerHealth | undefined>;
}

const TIMEOUT_MS = 3000;

const LEADER_PATHS: Readonly<Record<string, string>> = { marathon: "/v2/leader", metronome: "/leader" };
/** Of all the site's own frameworks. */
const OWN_STATUS_PATH = "/status.json";

/** @param text `{"leader": "10.0.0.1:8080"}`, `"10.0.0.1:8080"` or `10.0.0.1:8080` */
export function parseLeader(text: string): string | undefined {
    try {
        const parsed: unknown = JSON.parse(text);
        const leader = isObject(parsed) ? parsed["leader"] : parsed;
        return typeof leader === "string" && leader !== "" ? leader : undefined;
    } catch {
        return /^[\w.-]+:\d+$/.exec(text.trim())?.[0];
    }
}

/**
 * No release of Metronome has `/leader`. But only a leader answers that a route is unknown: a standby forwards the request, and adds
 * the leader's address to the answer (LeaderProxyFilter.scala).
 */
function inferMetronomeLeader(url: string, { statusCode, headers }: IncomingMessage, text: string): string | undefined {
    if (statusCode !== 404 || !text.includes('"requestPath"')) return undefined;
    // `URL` would drop the ports 80 and 443.
    return headers["x-leader"]?.toString() ?? url.split("/")[2];
}

export const schedulerClient: SchedulerClient = {
    async getHealth({ kind, url, ca, route }, credential) {
        const headers = { Accept: "application/json", ...authorizationHeader(credential) };
        try {
            const { href } = new URL(LEADER_PATHS[kind] ?? OWN_STATUS_PATH, url);
            const { response, text } = await requestText(href, { headers, ca, route }, TIMEOUT_MS);
            if (response.statusCode === 200) return { leader: parseLeader(text) };
            if (response.statusCode === 401) return { leader: undefined, isRefused: true };
            return { leader: kind === "metronome" ? inferMetronomeLeader(url, response, text) : undefined };
        } catch {
            return undefined;
        }
    },
};

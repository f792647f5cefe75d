/** Requests to the masters' scheduler API, with the framework's credential. */
import { readFileSync } from "node:fs";
import * as http from "node:http";
import * as https from "node:https";
import { authorizationHeader } from "../../clients/credential";
import { indicatesPlaintext } from "../../clients/tls";
import { messageOf } from "../service/process";
import type { RelayFile } from "./settings";

export const SCHEDULER_PATH = "/api/v1/scheduler";

const PROBE_TIMEOUT_MS = 10_000;
/** A master checks the login, then whether it leads, and only then the method (src/master/http.cpp). */
const LEADER_STATUS = 405;
const REASONS: Readonly<Record<number, string>> = {
    307: "does not lead",
    401: "refuses the framework's secret",
    503: "is not ready",
};

export interface Master {
    readonly address: string;
    readonly port: number;
    readonly usesTls: boolean;
}

interface RequestOptions {
    readonly method: "GET" | "POST";
    readonly headers?: http.OutgoingHttpHeaders;
    /** The request fails when the master is silent for this time. */
    readonly silenceMs: number;
}

/** Unlike `once`, this keeps listening for errors, which can also follow the response. */
export const awaitResponse = (request: http.ClientRequest): Promise<http.IncomingMessage> =>
    new Promise((resolve, reject) => request.on("response", resolve).on("error", reject));

export class Masters {
    private readonly plainAgent = new http.Agent();
    private readonly tlsAgent: https.Agent;
    private search: Promise<Master> | undefined;

    public constructor(private readonly settings: RelayFile) {
        this.tlsAgent = new https.Agent({ ca: settings.tls && readFileSync(settings.tls.caFile) });
    }

    public createRequest(master: Master, { method, headers, silenceMs }: RequestOptions): http.ClientRequest {
        const request = (master.usesTls ? https : http).request({
            host: master.address,
            port: master.port,
            method,
            path: SCHEDULER_PATH,
            headers: { ...headers, ...authorizationHeader(this.settings.credential), Connection: "keep-alive" },
            agent: master.usesTls ? this.tlsAgent : this.plainAgent,
            timeout: silenceMs,
        });
        return request.on("timeout", () => request.destroy(new Error(`no answer within ${silenceMs / 1000} s`)));
    }

    /**
     * Asks all masters at once, so a dead one delays nothing. Redirects are not followed: the secret goes only to declared addresses.
     * @throws {Error} with each master's reason, if no leader accepts the credential
     */
    public findLeader(): Promise<Master> {
        const { masters, tls } = this.settings;
        this.search ??= Promise.any(masters.map((master) => this.probe({ ...master, usesTls: tls !== undefined })))
            .catch((error: unknown) => {
                const reasons = (error as AggregateError).errors.map(messageOf);
                throw new Error(`no master is available: ${reasons.join("; ")}`);
            })
            .finally(() => (this.search = undefined));
        return this.search;
    }

    private async probe(master: Master): Promise<Master> {
        let reason: string;
        try {
            const request = this.createRequest(master, { method: "GET", silenceMs: PROBE_TIMEOUT_MS });
            const { statusCode = 0 } = (await awaitResponse(request.end())).resume();
            if (statusCode === LEADER_STATUS) return master;
            reason = REASONS[statusCode] ?? `answers ${statusCode}`;
        } catch (error) {
            if (master.usesTls && this.settings.tls?.mode === "offered" && indicatesPlaintext(error as Error))
                return this.probe({ ...master, usesTls: false });
            reason = `cannot be reached (${messageOf(error)})`;
        }
        throw new Error(`${master.address}:${master.port} ${reason}`);
    }
}

/** Requests to the masters' scheduler API, with the framework's credential. */
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { authorizationHeader } from "../../clients/credential";
import { type HttpRequest, joinHostPort, sendRequest } from "../../clients/http/request";
import { tryTlsFirst } from "../../clients/mesos/request";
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
    /** `host:port` */
    readonly name: string;
    /** Its URL without a path, with the protocol that it speaks. */
    readonly origin: string;
}

export class Masters {
    private readonly ca: Buffer | undefined;
    private search: Promise<Master> | undefined;

    public constructor(private readonly settings: RelayFile) {
        this.ca = settings.tls && readFileSync(settings.tls.caFile);
    }

    public send(origin: string, request: HttpRequest, silenceMs: number): Promise<IncomingMessage> {
        const headers = {
            ...request.headers,
            ...authorizationHeader(this.settings.credential),
            Connection: "keep-alive",
        };
        return sendRequest(`${origin}${SCHEDULER_PATH}`, { ...request, headers, ca: this.ca }, silenceMs);
    }

    /**
     * Asks all masters at once, so a dead one delays nothing. Redirects are not followed: the secret goes only to declared addresses.
     * @throws {Error} with each master's reason, if no leader accepts the credential
     */
    public findLeader(): Promise<Master> {
        this.search ??= Promise.any(this.settings.masters.map((master) => this.probe(joinHostPort(master))))
            .catch((error: unknown) => {
                const reasons = (error as AggregateError).errors.map(messageOf);
                throw new Error(`no master is available: ${reasons.join("; ")}`);
            })
            .finally(() => (this.search = undefined));
        return this.search;
    }

    private async probe(name: string): Promise<Master> {
        const { origin, status } = await tryTlsFirst(name, this.settings.tls, async (tried) => ({
            origin: tried,
            status: (await this.send(tried, {}, PROBE_TIMEOUT_MS)).resume().statusCode ?? 0,
        })).catch((error: unknown) => {
            throw new Error(`${name} cannot be reached (${messageOf(error)})`);
        });
        if (status === LEADER_STATUS) return { name, origin };
        throw new Error(`${name} ${REASONS[status] ?? `answers ${status}`}`);
    }
}

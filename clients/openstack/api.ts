/** Requests to the services of an OpenStack project, with a token from Keystone. */
import { readFileSync } from "node:fs";
import type { Agent } from "node:http";
import { UserError } from "../../common/errors";
import { asString, isObject, type JsonObject } from "../../common/json";
import { requestText } from "../http/request";
import type { CloudSettings } from "./credentials";
import { createProxyAgent, findProxy } from "./proxy";

/** A service cannot be reached, or does not accept the credentials. This says nothing about the resource. A preview continues without it. */
export class CloudUnreachable extends UserError {}

class NotFound extends UserError {}

const SERVICES = {
    compute: { types: ["compute"], version: "" },
    volume: { types: ["block-storage", "volumev3"], version: "" },
    network: { types: ["network"], version: "/v2.0" },
    image: { types: ["image"], version: "/v2" },
} as const;

export type Service = keyof typeof SERVICES;

interface RequestOptions {
    readonly method?: "GET" | "POST" | "DELETE";
    /** Sent as JSON. */
    readonly body?: unknown;
}

interface Response {
    readonly status: number;
    readonly headers: Readonly<Record<string, string | string[] | undefined>>;
    readonly body: string;
    /** The proxy, which may have answered in place of the service. @default - none */
    readonly via?: string;
}

interface CatalogEntry {
    readonly type: string;
    readonly endpoints: readonly { readonly interface: string; readonly region: string; readonly url: string }[];
}

export interface KeystoneProject {
    readonly id: string;
    readonly name: string;
}

interface Session {
    readonly token: string;
    readonly project: KeystoneProject;
    readonly catalog: readonly CatalogEntry[];
}

/** For one request, so that a dead service does not delay a preview for long. */
const TIMEOUT_MS = 15_000;
const PAGE_SIZE = 500;

/** The message in the body of an error response, in whatever object it is. */
function formatError({ status, body, via }: Response): string {
    let text = body.replace(/<[^>]*>/g, " ").replace(/\s+/g, " ");
    try {
        const members = Object.values(JSON.parse(body) as object) as unknown[];
        const error = members.filter(isObject).find((member) => "message" in member);
        text = asString(error?.["message"]) || body;
    } catch {
        // Not JSON, but the HTML of a proxy.
    }
    return `${status}: ${text.slice(0, 200)}${via === undefined ? "" : ` (through ${via})`}`;
}

/**
 * The query of the next page: Glance links it as `next`, the other services as `NAME_links`. Behind a proxy, the rest of that URL may be an
 * internal one.
 */
function findNextQuery(page: JsonObject, key: string): string | undefined {
    const links = page[`${key}_links`];
    const link = Array.isArray(links)
        ? links.filter(isObject).find(({ rel }) => rel === "next")?.["href"]
        : page["next"];
    if (typeof link !== "string" || !link.includes("?")) return undefined;
    return link.slice(link.indexOf("?"));
}

const readIfSet = (file: string | undefined): Buffer | undefined =>
    file === undefined ? undefined : readFileSync(file);

export class CloudApi {
    private session: Promise<Session> | undefined;

    public constructor(private readonly settings: CloudSettings) {}

    /** @throws {CloudUnreachable} when there is no token for a project */
    public async getProject(): Promise<KeystoneProject> {
        return (await this.openSession()).project;
    }

    /** The requested region, or else the first one of Nova in the catalog. */
    public async getRegion(): Promise<string | undefined> {
        const { region, endpointType } = this.settings;
        const nova = (await this.openSession()).catalog.find(({ type }) => type === "compute");
        return region ?? (nova?.endpoints.find((item) => item.interface === endpointType)?.region || undefined);
    }

    public async hasService(service: Service): Promise<boolean> {
        const types: readonly string[] = SERVICES[service].types;
        return (await this.openSession()).catalog.some(({ type }) => types.includes(type));
    }

    /** @throws {UserError} when the service refuses the request */
    public async request<T>(service: Service, path: string, options: RequestOptions = {}): Promise<T> {
        const session = await this.openSession();
        let response = await this.sendTo(service, path, options, session);
        if (response.status === 401) {
            // The token has expired or was revoked. Other requests may have logged in again already.
            if ((await this.session) === session) this.session = undefined;
            response = await this.sendTo(service, path, options, await this.openSession());
        }
        const { status, body } = response;
        const message = `the ${service} service answered ${formatError(response)}`;
        // 501: the service works, but not this function of it.
        if (status === 401 || (status >= 500 && status !== 501)) throw new CloudUnreachable(message);
        if (status === 404) throw new NotFound(message);
        if (status >= 300) throw new UserError(message);
        return (body === "" ? {} : JSON.parse(body)) as T;
    }

    /** @returns undefined when the resource does not exist */
    public async requestIfExists<T>(service: Service, path: string, options?: RequestOptions): Promise<T | undefined> {
        return this.request<T>(service, path, options).catch((error: unknown) => {
            if (error instanceof NotFound) return undefined;
            throw error;
        });
    }

    /**
     * Reads all pages of a list. A cloud may allow fewer items in a page than requested.
     * @param key the list's name in the response
     */
    public async listAll<T extends { readonly id: string }>(service: Service, path: string, key: string): Promise<T[]> {
        const items = new Map<string, T>();
        const firstPage = `${path}${path.includes("?") ? "&" : "?"}limit=${PAGE_SIZE}`;
        let next: string | undefined = firstPage;
        while (next !== undefined) {
            const page: JsonObject = await this.request(service, next);
            const found = (page[key] ?? []) as T[];
            const known = items.size;
            for (const item of found) items.set(item.id, item);
            // A service that ignores the marker answers with the same items again.
            if (items.size === known) break;
            const query = findNextQuery(page, key);
            const isFull = found.length >= PAGE_SIZE;
            if (query !== undefined) next = `${path.split("?")[0]}${query}`;
            else next = isFull ? `${firstPage}&marker=${found.at(-1)?.id}` : undefined;
        }
        return [...items.values()];
    }

    private openSession(): Promise<Session> {
        const session = (this.session ??= this.authenticate());
        // The next request tries again.
        session.catch(() => {
            if (this.session === session) this.session = undefined;
        });
        return session;
    }

    private async sendTo(
        service: Service,
        path: string,
        options: RequestOptions,
        { token, catalog }: Session,
    ): Promise<Response> {
        const url = this.findEndpoint(catalog, service);
        return this.send(`${url}${path}`, options, { "x-auth-token": token }).catch((error: unknown) => {
            throw new CloudUnreachable(`cannot reach the ${service} service at ${url}: ${(error as Error).message}`);
        });
    }

    private async authenticate(): Promise<Session> {
        const { authUrl, request, loginAdvice } = this.settings;
        const options = { method: "POST", body: request } as const;
        const response = await this.send(`${authUrl}/auth/tokens`, options).catch((error: unknown) => {
            throw new CloudUnreachable(`cannot reach Keystone at ${authUrl}: ${(error as Error).message}`);
        });
        const token = response.headers["x-subject-token"];
        if (response.status === 401 && loginAdvice !== undefined)
            throw new CloudUnreachable(`Keystone at ${authUrl} refused the login; ${loginAdvice}`);
        if (response.status !== 201 || typeof token !== "string")
            throw new CloudUnreachable(`Keystone at ${authUrl} answered ${formatError(response)}`);
        const { token: details } = JSON.parse(response.body) as {
            token: { project?: KeystoneProject; catalog?: CatalogEntry[] };
        };
        if (details.project === undefined)
            throw new CloudUnreachable(
                `the credentials for ${authUrl} name no project: set project_name in clouds.yaml, or OS_PROJECT_NAME`,
            );
        return { token, project: details.project, catalog: details.catalog ?? [] };
    }

    /** @returns the service's URL with its version, without a slash at the end */
    private findEndpoint(catalog: readonly CatalogEntry[], service: Service): string {
        const { region, endpointType } = this.settings;
        const { types, version } = SERVICES[service];
        const endpoint = catalog
            .filter(({ type }) => (types as readonly string[]).includes(type))
            .flatMap(({ endpoints }) => endpoints)
            .find((item) => item.interface === endpointType && (region === undefined || item.region === region));
        if (endpoint === undefined) {
            const place = region === undefined ? "" : ` in the region ${region}`;
            throw new CloudUnreachable(`the cloud has no ${service} service${place}`);
        }
        const url = endpoint.url.replace(/\/+$/, "");
        return url.endsWith(version) ? url : `${url}${version}`;
    }

    private async send(
        url: string,
        { method, body }: RequestOptions,
        login: Readonly<Record<string, string>> = {},
    ): Promise<Response> {
        const { verify, caFile, certFile, keyFile } = this.settings;
        const trust = { ca: readIfSet(caFile), rejectUnauthorized: verify };
        const type = body === undefined ? {} : { "content-type": "application/json" };
        const headers = { accept: "application/json", ...type, ...login };
        const request = {
            ...trust,
            cert: readIfSet(certFile),
            key: readIfSet(keyFile),
            method,
            headers,
            body: JSON.stringify(body),
        };
        const exchange = async (agent?: Agent): Promise<Response> => {
            const { response, text } = await requestText(url, { ...request, agent }, TIMEOUT_MS);
            return { status: response.statusCode ?? 0, headers: response.headers, body: text };
        };
        const proxy = findProxy(new URL(url), process.env);
        if (proxy === undefined) return exchange();
        // The end of a request does not end the attempt to connect through the proxy.
        const ended = new AbortController();
        try {
            const agent = await createProxyAgent(proxy, new URL(url), {
                ...trust,
                signal: ended.signal,
                timeout: TIMEOUT_MS,
            });
            let tunnelStatus = 200;
            agent.once("proxyConnect", ({ statusCode }: { statusCode: number }) => (tunnelStatus = statusCode));
            const response = await exchange(agent).finally(() => {
                if (tunnelStatus !== 200) throw new Error(`it refused the connection (${tunnelStatus})`);
            });
            if (response.status === 407) throw new Error("it asks for another login (407)");
            return { ...response, via: proxy.title };
        } catch (error) {
            throw new Error(`through ${proxy.title}: ${(error as Error).message}`);
        } finally {
            ended.abort();
        }
    }
}

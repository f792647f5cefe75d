/** Routes the requests of Marathon's REST API. Apps, groups and pods have their own files. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { type JsonObject, formatValue } from "../../common/json";
import { absoluteId } from "../../definitions/marathon/paths";
import { AppsApi } from "./apiApps";
import { GroupsApi } from "./apiGroups";
import { PodsApi } from "./apiPods";
import { deploymentBody, queueBody, tasksOf } from "./bodies";
import { type ApiResponse, isTrue, parseJson, type ApiRequest } from "./http";
import type { Marathon } from "./marathon";

export interface ServerContext {
    readonly info: () => JsonObject;
    /** `host:port`. */
    readonly leader: () => string;
    /** Gives up the leadership; the process ends soon after. */
    readonly abdicate: () => void;
}

const notAllowed: ApiResponse = { status: 405, body: { message: "Method Not Allowed" } };
const notAcceptable: ApiResponse = { status: 406, body: { message: "Not Acceptable" } };
const WRITES = new Set(["POST", "PUT", "PATCH"]);

function acceptsType(accept: string | undefined, type: string): boolean {
    const [group] = type.split("/");
    return (accept ?? "*/*").split(",").some((range) => ["*/*", type, `${group ?? ""}/*`].includes(range.split(";")[0]?.trim() ?? ""));
}

export class MarathonApi {
    private readonly apps: AppsApi;
    private readonly groups: GroupsApi;
    private readonly pods: PodsApi;

    public constructor(
        private readonly marathon: Marathon,
        private readonly about: ServerContext,
    ) {
        this.apps = new AppsApi(marathon, about.leader);
        this.groups = new GroupsApi(marathon, about.leader);
        this.pods = new PodsApi(marathon, about.leader);
    }

    public async handleRequest(request: ApiRequest, _incoming: IncomingMessage, response: ServerResponse): Promise<ApiResponse | "taken"> {
        const { path, method, headers, query } = request;
        if (path === "/ping") {
            return { status: 200, body: "pong", type: "text/plain" };
        }
        if (path === "/") {
            return { status: 200, body: "The lab's stand-in for Marathon has no web interface. /v2/apps lists its apps.\n", type: "text/plain" };
        }
        if (path === "/v2/events") {
            if (!(headers.accept ?? "").includes("text/event-stream")) {
                return notAcceptable;
            }
            this.marathon.events.addListener(response, query.getAll("event_type"), request.remoteAddress);
            return "taken";
        }
        if (!path.startsWith("/v2/")) {
            return { status: 500, body: { message: "URI not found" } };
        }
        if (!acceptsType(headers.accept, "application/json")) {
            return notAcceptable;
        }
        const bodiless = request.text === "" && /\/(restart)$/.test(path);
        if (WRITES.has(method) && !bodiless && !/^application\/json\b/.test(headers["content-type"] ?? "")) {
            return { status: 415, body: { message: "Unsupported Media Type" } };
        }
        return this.routeRequest(request);
    }

    private async routeRequest(request: ApiRequest): Promise<ApiResponse> {
        const { path, method } = request;
        const [, , area = "", ...parts] = path.split("/");
        const rest = parts.filter(Boolean);
        const resolveId = (upTo = rest.length): string => absoluteId(`/${rest.slice(0, upTo).join("/")}`);
        switch (area) {
            case "apps":
                return rest.length === 0 ? this.apps.handleCollection(request) : this.routeApp(rest, request);
            case "groups":
                return rest[rest.length - 1] === "versions" && method === "GET"
                    ? this.groups.listVersions(resolveId(rest.length - 1))
                    : this.groups.handleGroup(resolveId(), request);
            case "pods":
                return this.routePod(path.slice("/v2/pods".length), request);
            case "deployments":
                return this.handleDeployments(rest[0], request);
            case "queue":
                return this.handleQueue(rest, request);
            case "tasks":
                return this.handleTasks(rest, request);
            case "info":
                return { status: 200, body: this.about.info() };
            case "leader":
                if (method === "DELETE") {
                    this.about.abdicate();
                    return { status: 200, body: { message: "Leadership abdicated" } };
                }
                return { status: 200, body: { leader: this.about.leader() } };
            default:
                return { status: 500, body: { message: "URI not found" } };
        }
    }

    private routeApp(rest: readonly string[], request: ApiRequest): Promise<ApiResponse> | ApiResponse {
        const at = rest.findIndex((part) => ["tasks", "versions", "restart"].includes(part));
        const id = absoluteId(`/${rest.slice(0, at > 0 ? at : rest.length).join("/")}`);
        const [verb, more] = at > 0 ? rest.slice(at) : [];
        switch (verb) {
            case "tasks":
                return this.apps.handleTasks(id, more, request);
            case "versions":
                return more === undefined ? this.apps.listVersions(id) : this.apps.getVersion(id, more);
            case "restart":
                return request.method === "POST" ? this.apps.restartApp(id, request) : notAllowed;
            default:
                return rest[rest.length - 1] === "*"
                    ? this.apps.listBelow(absoluteId(`/${rest.slice(0, -1).join("/")}`), request)
                    : this.apps.handleApp(id, request);
        }
    }

    private routePod(rest: string, request: ApiRequest): Promise<ApiResponse> | ApiResponse {
        const colons = rest.indexOf("::");
        const id = absoluteId(`/${colons < 0 ? rest : rest.slice(0, colons)}`);
        const part = colons < 0 ? undefined : rest.slice(colons + 2);
        if (id === "/") {
            return part === "status" ? this.pods.listStatuses() : this.pods.handleCollection(request);
        }
        return part === undefined ? this.pods.handlePod(id, request) : this.pods.handlePart(id, part, request);
    }

    private async handleDeployments(id: string | undefined, { method, query }: ApiRequest): Promise<ApiResponse> {
        const { marathon } = this;
        if (id === undefined) {
            return method === "GET"
                ? { status: 200, body: [...marathon.deployments.values()].map(deploymentBody) }
                : notAllowed;
        }
        if (method !== "DELETE") {
            return notAllowed;
        }
        if (isTrue(query, "force")) {
            marathon.cancelDeployment(id);
            await marathon.flushWrites();
            return { status: 202 };
        }
        const result = marathon.rollBack(id);
        await marathon.flushWrites();
        return { status: 200, body: result, headers: { "Marathon-Deployment-Id": result.deploymentId } };
    }

    private handleQueue(rest: readonly string[], { method }: ApiRequest): ApiResponse {
        if (rest.length === 0) {
            return method === "GET" ? { status: 200, body: { queue: queueBody(this.marathon) } } : notAllowed;
        }
        if (rest[rest.length - 1] !== "delay" || method !== "DELETE") {
            return notAllowed;
        }
        const id = `/${rest.slice(0, -1).join("/")}`;
        const waits = this.marathon.listWaiting().some(({ spec }) => spec === id);
        if (!waits) {
            return { status: 404, body: { message: `Application ${id} not found in tasks queue.`, details: [] } };
        }
        const queue = this.marathon.queueOf(id);
        queue.until = 0;
        queue.failures = 0;
        this.marathon.requestReconcile();
        return { status: 204 };
    }

    private handleTasks(rest: readonly string[], request: ApiRequest): ApiResponse {
        const { marathon } = this;
        const all = [...marathon.specs.values()].filter(({ kind }) => kind === "app").flatMap(({ id }) => tasksOf(marathon, id, true));
        if (rest.length === 0 && request.method === "GET") {
            return { status: 200, body: { tasks: all } };
        }
        if (rest[0] === "delete" && request.method === "POST") {
            const { ids } = parseJson(request.text) as { ids?: string[] };
            const instances = [...marathon.instances.values()].filter(({ id }) => ids?.some((task) => task.startsWith(`${id}.`)));
            if (isTrue(request.query, "scale")) {
                return this.apps.killAndScale(instances, request);
            }
            const before = all.filter((task) => ids?.includes(formatValue(task["id"])));
            instances.forEach((instance) => (isTrue(request.query, "wipe") ? marathon.wipeInstance(instance) : marathon.killTasks(instance)));
            return { status: 200, body: { tasks: before } };
        }
        return notAllowed;
    }
}

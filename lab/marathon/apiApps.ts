/** `/v2/apps` and the paths below it. */
import { isObject, type Json, type JsonObject, objectsIn, omitKeys, formatValue } from "../../common/json";
import { inspectApp } from "../../definitions/marathon/checkApp";
import { findCycles } from "../../definitions/cycles";
import { type App } from "../../definitions/marathon/normalizeApp";
import { keepAssignedPorts } from "../../definitions/marathon/assignedPorts";
import { absoluteId, dependenciesOf } from "../../definitions/marathon/paths";
import { predictRefusal } from "../../definitions/finding";
import { appBody, appWith, countsOf, tasksOf } from "./bodies";
import { type ApiResponse, isTrue, parseJson, type ApiRequest, refuse } from "./http";
import type { Draft, Marathon } from "./marathon";
import { portDefinitionsOf } from "./taskInfo";
import { type Instance, type Spec, targetOf, withTarget } from "./model";

const appExistsBody = (id: string): JsonObject => ({ message: `An app with id [${id}] already exists.` });
const appMissingBody = (id: string): JsonObject => ({ message: `App '${id}' does not exist` });

/** Checks and normalizes an app like the real Marathon. @throws {Refused} */
export function validateApp(marathon: Marathon, given: unknown, base = "/", facts = factsOf(marathon)): App {
    const { findings, normal: app } = inspectApp(given, facts, base);
    const refusal = predictRefusal(findings);
    if (refusal !== undefined) {
        refuse(refusal.status, refusal.body);
    }
    return withPortIndex(app, given);
}

const BY_PORT = new Set<unknown>(["HTTP", "HTTPS", "TCP", "MESOS_HTTP", "MESOS_HTTPS", "MESOS_TCP"]);

/** A check that declares its protocol but no port uses the first port. */
function withPortIndex(app: App, given: unknown): App {
    const { healthChecks } = app;
    if (!Array.isArray(healthChecks) || portDefinitionsOf(app).length === 0) {
        return app;
    }
    const declared = isObject(given) ? objectsIn(given["healthChecks"]) : [];
    const named = healthChecks.map((check, index) =>
        isObject(check) && BY_PORT.has(check["protocol"]) && check["port"] === undefined && declared[index]?.["protocol"] !== undefined
            ? { portIndex: 0, ...check }
            : check,
    );
    return { ...app, healthChecks: named };
}

/** The facts for validation, with the groups that enforce their role. */
export const factsOf = (marathon: Marathon, groups: Draft["groups"] = marathon.groups): Marathon["facts"] => ({
    ...marathon.facts,
    enforcedGroups: [...groups.values()].filter(({ enforceRole }) => enforceRole).map(({ id }) => id.slice(1)),
});

export function specOf(kind: Spec["kind"], definition: App, version = ""): Spec {
    return { kind, id: definition.id, definition, version, lastScalingAt: version, lastConfigChangeAt: version };
}

const isNested = (a: string, b: string): boolean => a.startsWith(`${b}/`) || b.startsWith(`${a}/`);

/** Checks definitions against each other: dependencies, and ids of apps and groups. @throws {Refused} */
export function checkDefinitions({ specs }: Draft, changed: readonly string[]): void {
    const refuseObject = (error: string): never =>
        refuse(422, { message: "Object is not valid", details: [{ path: "/", errors: [error] }] });
    const nodes = [...specs.values()].map(({ id, definition }) => ({ id, dependencies: dependenciesOf(definition, id) }));
    if (findCycles(nodes).length > 0) {
        refuseObject("Dependency graph has cyclic dependencies.");
    }
    if (changed.some((id) => specs.has(id) && [...specs.keys()].some((other) => isNested(id, other)))) {
        refuseObject("Groups and Applications may not have the same identifier.");
    }
}

/** Adds the groups that contain an app. It replaces an empty group with its id, as `updateApp` in RootGroup.scala does. */
export function addParentGroups(draft: Draft, id: string, version: string): void {
    for (const group of draft.groups.keys()) {
        if (draft.specs.has(id) && `${group}/`.startsWith(`${id}/`)) draft.groups.delete(group);
    }
    for (let at = id.lastIndexOf("/"); at > 0; at = id.lastIndexOf("/", at - 1)) {
        const group = id.slice(0, at);
        if (!draft.groups.has(group)) {
            draft.groups.set(group, { id: group, version, dependencies: [], enforceRole: false });
        }
    }
}

const respondDeployed = (status: number, result: { deploymentId: string; version: string }, headers = {}): ApiResponse => ({
    status,
    body: result,
    headers: { "Marathon-Deployment-Id": result.deploymentId, ...headers },
});

const omitNulls = (body: JsonObject): JsonObject =>
    Object.fromEntries(Object.entries(body).filter(([, value]) => value !== null));

export class AppsApi {
    public constructor(
        private readonly marathon: Marathon,
        private readonly leader: () => string,
    ) {}

    private locationHeader(id: string): Record<string, string> {
        return { Location: `http://${this.leader()}${id}` };
    }

    private getApp(id: string, details = true): Spec {
        const spec = this.marathon.specs.get(id);
        return spec?.kind === "app" ? spec : refuse(404, { ...appMissingBody(id), ...(details && { details: [] }) });
    }

    private listEmbeds({ query }: ApiRequest, single: boolean): ReadonlySet<string> {
        const asked = query.getAll("embed").map((name) => name.replace(/^apps?\./, ""));
        return new Set([...asked, ...(single ? ["tasks", "counts", "deployments", "lastTaskFailure"] : [])]);
    }

    public async handleCollection(request: ApiRequest): Promise<ApiResponse> {
        const { marathon } = this;
        const force = isTrue(request.query, "force");
        switch (request.method) {
            case "GET":
                return { status: 200, body: { apps: this.listApps(request) } };
            case "POST": {
                const body = parseJson(request.text);
                const app = validateApp(marathon, body);
                const { id } = app;
                if (marathon.specs.has(id)) {
                    marathon.events.emitEvent("group_change_failed", { groupId: "/", version: marathon.versions.createVersion(), reason: `An app with id [${id}] already exists.` });
                    return { status: 409, body: appExistsBody(id) };
                }
                const draft = marathon.createDraft();
                draft.specs.set(id, specOf("app", app));
                checkDefinitions(draft, [id]);
                addParentGroups(draft, id, "");
                const { deploymentId, version } = marathon.applyDraft(draft, { force });
                this.emitPost(request, { ...app, version });
                await marathon.flushWrites();
                return {
                    status: 201,
                    body: { ...app, version, ...countsOf([]), deployments: [{ id: deploymentId }] },
                    headers: { ...this.locationHeader(id), "Marathon-Deployment-Id": deploymentId },
                };
            }
            case "PUT":
            case "PATCH": {
                const body = parseJson(request.text);
                const list = Array.isArray(body) ? body : refuse(422, { message: "Invalid JSON", details: [{ path: "/", errors: ["error.expected.jsarray"] }] });
                const draft = marathon.createDraft();
                const partial = isTrue(request.query, "partialUpdate", true);
                const ids = list.map((app) => this.putApp(draft, absoluteId(isObject(app) ? formatValue(app["id"]) : ""), app, partial, request.method === "PUT"));
                checkDefinitions(draft, ids);
                const result = marathon.applyDraft(draft, { force });
                await marathon.flushWrites();
                return respondDeployed(200, result);
            }
            default:
                return { status: 405, body: { message: "Method Not Allowed" } };
        }
    }

    private emitPost({ path: uri, remoteAddress: clientIp }: ApiRequest, appDefinition: JsonObject): void {
        this.marathon.events.emitEvent("api_post_event", { clientIp, uri, appDefinition });
    }

    private listApps(request: ApiRequest): JsonObject[] {
        const { query } = request;
        const [cmd, id, label] = ["cmd", "id", "label"].map((name) => query.get(name) ?? "");
        const embeds = this.listEmbeds(request, false);
        const labels = (label ?? "").split(",").filter(Boolean);
        const hasLabels = ({ definition }: Spec): boolean =>
            labels.every((condition) => {
                const [name = "", value] = condition.split(/==/);
                const all = isObject(definition["labels"]) ? definition["labels"] : {};
                return name in all && (value === undefined || all[name] === value);
            });
        return [...this.marathon.specs.values()]
            .filter((spec) => spec.kind === "app")
            .filter((spec) => spec.id.includes(id ?? "") && formatValue(spec.definition["cmd"] ?? "").includes(cmd ?? "") && hasLabels(spec))
            .map((spec) => appWith(this.marathon, spec, embeds));
    }

    /** Creates or changes an app of a draft. @returns its id */
    private putApp(draft: Draft, id: string, body: Json, partial: boolean, creates = true): string {
        const { marathon } = this;
        const known = draft.specs.get(id);
        if (!isObject(body)) {
            return refuse(422, { message: "Invalid JSON", details: [{ path: "/id", errors: [`${JSON.stringify(body)} is not an object`] }] });
        }
        if (known === undefined || known.kind !== "app") {
            if (!creates || known !== undefined) {
                return refuse(404, { ...appMissingBody(id), details: [] });
            }
            draft.specs.set(id, specOf("app", validateApp(marathon, { ...omitNulls(body), id })));
            addParentGroups(draft, id, "");
            return id;
        }
        const { version, ...given } = omitNulls(body);
        if (partial && version !== undefined) {
            if (Object.keys(given).some((key) => key !== "id")) {
                const error = "The 'version' field may only be combined with the 'id' field.";
                refuse(422, { message: "Object is not valid", details: [{ path: "/", errors: [error] }] });
            }
            const { definition } = this.versionOf(id, formatValue(version));
            draft.specs.set(id, { ...known, definition });
            return id;
        }
        // A partial update resets these two fields and keeps the others.
        const base = partial ? omitKeys(known.definition, "executorResources", "resourceLimits") : {};
        const wanted = validateApp(marathon, { ...base, ...given, id });
        const kept = keepAssignedPorts(wanted, known.definition);
        draft.specs.set(id, { ...known, definition: kept });
        return id;
    }

    private versionOf(id: string, version: string): Spec {
        if (Number.isNaN(Date.parse(version))) {
            refuse(422, { message: `Invalid timestamp provided '${version}'. Expecting ISO-8601 datetime string.` });
        }
        const found = (this.marathon.history.get(id) ?? []).find((spec) => spec.version === version);
        return found ?? refuse(404, { message: `App '${id}' does not exist in version ${version}`, details: [] });
    }

    public async handleApp(id: string, request: ApiRequest): Promise<ApiResponse> {
        const { marathon } = this;
        const force = isTrue(request.query, "force");
        switch (request.method) {
            case "GET":
                return { status: 200, body: { app: appWith(marathon, this.getApp(id), this.listEmbeds(request, true)) } };
            case "PUT":
            case "PATCH": {
                const creates = request.method === "PUT";
                const isNew = marathon.specs.get(id)?.kind !== "app";
                const draft = marathon.createDraft();
                const partial = request.method === "PATCH" || isTrue(request.query, "partialUpdate", true);
                this.putApp(draft, id, parseJson(request.text), partial, creates);
                checkDefinitions(draft, [id]);
                const result = marathon.applyDraft(draft, { force });
                const spec = marathon.specs.get(id);
                if (spec !== undefined) {
                    this.emitPost(request, { ...spec.definition, version: spec.version });
                }
                await marathon.flushWrites();
                return respondDeployed(isNew ? 201 : 200, result, isNew ? this.locationHeader(id) : {});
            }
            case "DELETE": {
                this.getApp(id, false);
                const draft = marathon.createDraft();
                draft.specs.delete(id);
                // AppsResource.delete: unlike all other changes, a deletion is forced by default.
                const result = marathon.applyDraft(draft, { force: isTrue(request.query, "force", true) });
                await marathon.flushWrites();
                return respondDeployed(200, result);
            }
            default:
                return { status: 405, body: { message: "Method Not Allowed" } };
        }
    }

    public async restartApp(id: string, request: ApiRequest): Promise<ApiResponse> {
        this.getApp(id);
        const result = this.marathon.applyDraft(this.marathon.createDraft(), { force: isTrue(request.query, "force"), restart: [id] });
        await this.marathon.flushWrites();
        return respondDeployed(200, result);
    }

    public listVersions(id: string): ApiResponse {
        this.getApp(id);
        return { status: 200, body: { versions: (this.marathon.history.get(id) ?? []).map(({ version }) => version).reverse() } };
    }

    public getVersion(id: string, version: string): ApiResponse {
        this.getApp(id);
        return { status: 200, body: appBody(this.versionOf(id, version)) };
    }

    /** `/v2/apps/GROUP/*`. */
    public listBelow(group: string, request: ApiRequest): ApiResponse {
        const embeds = this.listEmbeds(request, true);
        const inside = [...this.marathon.specs.values()].filter((spec) => spec.kind === "app" && spec.id.startsWith(group === "/" ? "/" : `${group}/`));
        return { status: 200, body: { "*": inside.map((spec) => appWith(this.marathon, spec, embeds)) } };
    }

    /** Ends instances and reduces the number of instances of their apps. */
    public killAndScale(named: readonly Instance[], { query }: ApiRequest): ApiResponse {
        const instances = named.filter(({ goal, tasks }) => goal === "Running" && tasks.length > 0);
        const { marathon } = this;
        const draft = marathon.createDraft();
        for (const { spec: id } of instances) {
            const spec = draft.specs.get(id);
            if (spec?.kind === "app") {
                draft.specs.set(id, { ...spec, definition: withTarget(spec.definition, Math.max(0, targetOf(spec) - 1)) });
            }
        }
        const result = marathon.applyDraft(draft, { force: isTrue(query, "force") });
        instances.forEach((instance) => marathon.stopInstance(instance));
        return respondDeployed(200, result);
    }

    public handleTasks(id: string, taskId: string | undefined, request: ApiRequest): ApiResponse {
        const { marathon } = this;
        this.getApp(id);
        if (request.method === "GET") {
            return { status: 200, body: { tasks: tasksOf(marathon, id) } };
        }
        if (request.method !== "DELETE") {
            return { status: 405, body: { message: "Method Not Allowed" } };
        }
        const host = request.query.get("host");
        const instances = marathon
            .instancesOf(id)
            .filter(({ tasks, agent }) => tasks.length > 0 && (taskId === undefined || tasks.includes(taskId)) && (host === null || agent?.hostname === host));
        if (taskId !== undefined && instances.length === 0) {
            return { status: 404, body: { message: `No task with id '${taskId}' exists` } };
        }
        if (isTrue(request.query, "scale")) {
            return this.killAndScale(instances, request);
        }
        const before = tasksOf(marathon, id).filter((task) => instances.some(({ tasks }) => tasks.includes(formatValue(task["id"]))));
        instances.forEach((instance) => (isTrue(request.query, "wipe") ? marathon.wipeInstance(instance) : marathon.killTasks(instance)));
        return { status: 200, body: taskId === undefined ? { tasks: before } : { task: before[0] ?? {} } };
    }
}

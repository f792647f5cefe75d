/** `/v2/groups`: trees of definitions. */
import { isObject, type Json, type JsonObject, formatValue } from "../../common/json";
import { predictRefusal } from "../../definitions/finding";
import { flattenGroup, parentOf } from "../../definitions/marathon";
import { absoluteId } from "../../definitions/marathon/paths";
import { checkDefinitions, factsOf, validateApp, specOf, addParentGroups } from "./apiApps";
import { validatePod } from "./apiPods";
import { appBody, podBody } from "./bodies";
import { type ApiResponse, isTrue, parseJson, type ApiRequest, refuse } from "./http";
import type { Draft, Marathon } from "./marathon";
import { actionBody } from "./plan";
import { keepAssignedPorts } from "../../definitions/marathon/assignedPorts";
import { targetOf, withTarget } from "./model";

const ENFORCE =
    "enforceRole cannot be modified in a request that adds, removes or modifies services; please make these changes in separate requests.";

const isInside = (id: string, group: string): boolean => group === "/" || id.startsWith(`${group}/`);

export class GroupsApi {
    public constructor(
        private readonly marathon: Marathon,
        private readonly leader: () => string,
    ) {}

    private groupExists(id: string): boolean {
        return (
            id === "/" || this.marathon.groups.has(id) || [...this.marathon.specs.keys()].some((spec) => isInside(spec, id))
        );
    }

    private listSubgroups(id: string): string[] {
        const below = [...this.marathon.groups.keys(), ...[...this.marathon.specs.keys()].map(parentOf)];
        const all = below.flatMap((path) => {
            const rest = isInside(path, id) ? path.slice(id === "/" ? 1 : id.length + 1) : "";
            return rest === "" ? [] : [`${id === "/" ? "" : id}/${rest.split("/")[0] ?? ""}`];
        });
        return [...new Set(all)].sort();
    }

    public groupBody(id: string): JsonObject {
        const { specs, groups } = this.marathon;
        const members = [...specs.values()].filter((spec) => parentOf(spec.id) === id);
        const settings = groups.get(id);
        const newest = members.map(({ version }) => version).sort().pop();
        const dependencies = [...(settings?.dependencies ?? [])];
        return {
            id,
            apps: members.filter(({ kind }) => kind === "app").map(appBody),
            pods: members.filter(({ kind }) => kind === "pod").map(podBody),
            groups: this.listSubgroups(id).map((below) => this.groupBody(below)),
            // The real server keeps a set, and loses the order of more than four.
            dependencies: dependencies.length > 4 ? dependencies.reverse() : dependencies,
            version: settings?.version || newest || new Date(0).toISOString(),
            // Only a top-level group has this field.
            ...(id.lastIndexOf("/") === 0 && id !== "/" && { enforceRole: settings?.enforceRole ?? false }),
        };
    }

    public async handleGroup(id: string, request: ApiRequest): Promise<ApiResponse> {
        const { marathon } = this;
        const force = isTrue(request.query, "force");
        switch (request.method) {
            case "GET":
                return this.groupExists(id)
                    ? { status: 200, body: this.groupBody(id) }
                    : { status: 404, body: { message: `Group '${id}' does not exist`, details: [] } };
            case "POST":
            case "PUT":
                return this.changeGroup(id, request);
            case "DELETE": {
                if (!this.groupExists(id)) {
                    return { status: 404, body: { message: `Group '${id}' does not exist` } };
                }
                const draft = marathon.createDraft();
                [...draft.specs.keys()].filter((spec) => isInside(spec, id)).forEach((spec) => draft.specs.delete(spec));
                [...draft.groups.keys()].filter((group) => group === id || isInside(group, id)).forEach((group) => draft.groups.delete(group));
                // Like the deletion of an app, this ignores the locks of deployments.
                return this.respondApplied(marathon.applyDraft(draft, { force: force || id === "/", group: id }), 200, id);
            }
            default:
                return { status: 405, body: { message: "Method Not Allowed" } };
        }
    }

    private async respondApplied(result: { deploymentId: string; version: string }, status: number, id: string): Promise<ApiResponse> {
        await this.marathon.flushWrites();
        const location: Record<string, string> = status === 201 ? { Location: `http://${this.leader()}${id}` } : {};
        return { status, body: result, headers: { "Marathon-Deployment-Id": result.deploymentId, ...location } };
    }

    private async changeGroup(at: string, request: ApiRequest): Promise<ApiResponse> {
        const { marathon } = this;
        const body = parseJson(request.text);
        if (!isObject(body)) {
            return refuse(422, { message: "Invalid JSON", details: [{ path: "/", errors: ["error.expected.jsobject"] }] });
        }
        const isPost = request.method === "POST";
        const id = isPost ? absoluteId(typeof body["id"] === "string" ? body["id"] : "", at) : at;
        const force = isTrue(request.query, "force");
        if (marathon.specs.has(id)) {
            return { status: 409, body: { message: `An app with the path ${id} already exists.` } };
        }
        const isNew = !this.groupExists(id);
        if (typeof body["scaleBy"] === "number" && body["apps"] === undefined && body["groups"] === undefined) {
            return this.respondApplied(marathon.applyDraft(this.draftScaling(id, body["scaleBy"]), { force, group: id }), 200, id);
        }
        this.checkVersion(body);
        this.checkEnforce(body, id);
        const draft = this.draftGroup(id, { ...body, id });
        if (isTrue(request.query, "dryRun")) {
            const steps = marathon.dryRun(draft).map((actions) => ({ actions: actions.map(actionBody) }));
            return { status: 200, body: { steps } };
        }
        return this.respondApplied(marathon.applyDraft(draft, { force, group: id }), isPost && isNew ? 201 : 200, id);
    }

    private draftScaling(id: string, factor: number): Draft {
        const draft = this.marathon.createDraft();
        for (const spec of this.marathon.specs.values()) {
            if (isInside(spec.id, id)) {
                const instances = Math.ceil(targetOf(spec) * factor);
                draft.specs.set(spec.id, { ...spec, definition: withTarget(spec.definition, instances) });
            }
        }
        return draft;
    }

    private checkVersion(body: JsonObject): void {
        const subs = Array.isArray(body["groups"]) ? body["groups"] : [];
        const all: [string, Json][] = [["", body], ...subs.map((sub, index): [string, Json] => [`/groups(${index})`, sub])];
        const errors = ["not allowed in conjunction with other properties."];
        const details = all
            .filter(([, group]) => isObject(group) && group["version"] !== undefined)
            .map(([at]) => ({ path: `${at}/version`, errors }));
        if (details.length > 0) {
            refuse(422, { message: "Object is not valid", details });
        }
    }

    /** An existing subgroup cannot be changed through its parent: the real Marathon always takes its `enforceRole` for changed. */
    private checkEnforce(body: JsonObject, id: string): void {
        const subs = Array.isArray(body["groups"]) ? body["groups"] : [];
        subs.forEach((sub: Json, index: number) => {
            const below = isObject(sub) ? absoluteId(formatValue(sub["id"] ?? ""), id) : "";
            if (below !== "" && this.groupExists(below)) {
                refuse(422, {
                    message: "Object is not valid",
                    details: [{ path: `/groups(${index})/enforceRole`, errors: [ENFORCE] }],
                });
            }
        });
    }

    private draftGroup(id: string, body: JsonObject): Draft {
        const { marathon } = this;
        const flat = flattenGroup(body, factsOf(marathon), parentOf(id));
        const refusal = predictRefusal(flat.findings);
        if (refusal !== undefined) {
            refuse(refusal.status, refusal.body);
        }
        const draft = marathon.createDraft();
        const declared = new Set([...flat.apps, ...flat.pods].map((spec) => spec.id));
        // Members that a list does not contain are removed; without a list, all members stay.
        if (body["apps"] !== undefined) {
            [...draft.specs.values()]
                .filter((spec) => spec.kind === "app" && parentOf(spec.id) === id && !declared.has(spec.id))
                .forEach((spec) => draft.specs.delete(spec.id));
        }
        const named = new Set(flat.groups.map((group) => group.id));
        if (body["groups"] !== undefined) {
            const gone = this.listSubgroups(id).filter((sub) => !named.has(sub));
            gone.forEach((sub) => {
                [...draft.specs.keys()].filter((spec) => isInside(spec, sub)).forEach((spec) => draft.specs.delete(spec));
                [...draft.groups.keys()].filter((group) => group === sub || isInside(group, sub)).forEach((group) => draft.groups.delete(group));
            });
        }
        for (const settings of flat.groups) {
            if (settings.id === "/") {
                continue;
            }
            const known = draft.groups.get(settings.id);
            draft.groups.set(settings.id, {
                id: settings.id,
                version: "",
                dependencies: settings.dependencies ?? (settings.id === id && Array.isArray(body["dependencies"]) ? [] : known?.dependencies) ?? [],
                enforceRole: settings.enforceRole ?? known?.enforceRole ?? false,
            });
        }
        const facts = factsOf(marathon, draft.groups);
        for (const { id: member, definition } of flat.apps) {
            const known = draft.specs.get(member);
            const app = validateApp(marathon, { ...definition, id: member }, parentOf(member), facts);
            draft.specs.set(
                member,
                known === undefined ? specOf("app", app) : { ...known, kind: "app", definition: keepAssignedPorts(app, known.definition) },
            );
            addParentGroups(draft, member, "");
        }
        for (const { id: member, definition } of flat.pods) {
            draft.specs.set(member, specOf("pod", validatePod(marathon, { ...definition, id: member }, parentOf(member))));
            addParentGroups(draft, member, "");
        }
        checkDefinitions(draft, []);
        return draft;
    }

    public listVersions(id: string): ApiResponse {
        const inside = [...this.marathon.history].filter(([spec]) => isInside(spec, id)).flatMap(([, specs]) => specs);
        return { status: 200, body: [...new Set(inside.map(({ version }) => version))].sort().reverse() };
    }
}

/** `/v2/pods` and the paths below it. */
import { predictRefusal } from "../../definitions/finding";
import { type App, inspectPod } from "../../definitions/marathon";
import { checkDefinitions, factsOf, specOf, addParentGroups } from "./apiApps";
import { podBody, podStatus } from "./bodies";
import { type ApiResponse, isTrue, parseJson, type ApiRequest, refuse } from "./http";
import type { Marathon } from "./marathon";
import type { Spec } from "./model";

/** @throws {Refused} */
export function validatePod(marathon: Marathon, given: unknown, base = "/"): App {
    const { findings, normal: pod } = inspectPod(given, factsOf(marathon), base);
    const refusal = predictRefusal(findings);
    return refusal === undefined ? pod : refuse(refusal.status, refusal.body);
}

export class PodsApi {
    public constructor(
        private readonly marathon: Marathon,
        private readonly leader: () => string,
    ) {}

    private listPods(): Spec[] {
        return [...this.marathon.specs.values()].filter(({ kind }) => kind === "pod");
    }

    public async handleCollection(request: ApiRequest): Promise<ApiResponse> {
        const { marathon } = this;
        switch (request.method) {
            case "HEAD":
                return { status: 200 };
            case "GET":
                return { status: 200, body: this.listPods().map(podBody) };
            case "POST": {
                const pod = validatePod(marathon, parseJson(request.text));
                if (marathon.specs.has(pod.id)) {
                    return { status: 409, body: { message: `A pod with id [${pod.id}] already exists.` } };
                }
                return this.putPod(pod, 201, request, "pod_created_event");
            }
            default:
                return { status: 405, body: { message: "Method Not Allowed" } };
        }
    }

    private async putPod(pod: App, status: number, request: ApiRequest, event: string): Promise<ApiResponse> {
        const { marathon } = this;
        const draft = marathon.createDraft();
        const known = draft.specs.get(pod.id);
        draft.specs.set(pod.id, known === undefined ? specOf("pod", pod) : { ...known, kind: "pod", definition: pod });
        checkDefinitions(draft, [pod.id]);
        addParentGroups(draft, pod.id, "");
        const { deploymentId } = marathon.applyDraft(draft, { force: isTrue(request.query, "force") });
        marathon.events.emitEvent(event, { clientIp: request.remoteAddress, uri: request.path });
        await marathon.flushWrites();
        const spec = marathon.specs.get(pod.id);
        return {
            status,
            body: spec === undefined ? pod : podBody(spec),
            headers: {
                "Marathon-Deployment-Id": deploymentId,
                ...(status === 201 && { Location: `http://${this.leader()}${pod.id}` }),
            },
        };
    }

    public listStatuses(): ApiResponse {
        return { status: 200, body: this.listPods().map((spec) => podStatus(this.marathon, spec)) };
    }

    public async handlePod(id: string, request: ApiRequest): Promise<ApiResponse> {
        const { marathon } = this;
        const spec = marathon.specs.get(id);
        const isPod = spec?.kind === "pod";
        switch (request.method) {
            case "GET":
                return isPod
                    ? { status: 200, body: podBody(spec) }
                    : { status: 404, body: { message: JSON.stringify({ message: `pod with ${id} does not exist` }).replace('":"', '": "'), details: [] } };
            case "PUT": {
                const body = parseJson(request.text);
                const pod = validatePod(marathon, body);
                if (pod.id !== id) {
                    return { status: 400, body: { message: `'${id}' definition cannot be updated with ${pod.id}` } };
                }
                return this.putPod(pod, 200, request, "pod_updated_event");
            }
            case "DELETE": {
                if (!isPod) {
                    return { status: 404, body: { message: `Pod '${id}' does not exist`, details: [] } };
                }
                const draft = marathon.createDraft();
                draft.specs.delete(id);
                const { deploymentId } = marathon.applyDraft(draft, { force: isTrue(request.query, "force") });
                marathon.events.emitEvent("pod_deleted_event", { clientIp: request.remoteAddress, uri: request.path });
                await marathon.flushWrites();
                const headers = { Location: `http://${this.leader()}/${deploymentId}`, "Marathon-Deployment-Id": deploymentId };
                return { status: 202, headers };
            }
            default:
                return { status: 405, body: { message: "Method Not Allowed" } };
        }
    }

    /** Handles the part of a path after `::`. */
    public handlePart(id: string, part: string, request: ApiRequest): ApiResponse {
        const { marathon } = this;
        const spec = marathon.specs.get(id);
        if (spec?.kind !== "pod") {
            return { status: 404, body: { message: `Pod '${id}' does not exist`, details: [] } };
        }
        const history = marathon.history.get(id) ?? [];
        if (part === "status") {
            return { status: 200, body: podStatus(marathon, spec) };
        }
        if (part === "versions") {
            return { status: 200, body: history.map(({ version }) => version) };
        }
        if (part.startsWith("versions/")) {
            const version = part.slice("versions/".length);
            const found = history.find((entry) => entry.version === version);
            return found
                ? { status: 200, body: podBody(found) }
                : { status: 404, body: { message: `Pod '${id}' does not exist in version ${version}`, details: [] } };
        }
        if (part.startsWith("instances") && request.method === "DELETE") {
            const instanceId = part.split("/")[1];
            const instances = marathon.instancesOf(id).filter((instance) => instanceId === undefined || instance.id === instanceId);
            instances.forEach((instance) => (isTrue(request.query, "wipe") ? marathon.wipeInstance(instance) : marathon.killTasks(instance)));
            return { status: 200, body: instances.map((instance) => ({ instanceId: { idString: instance.id } })) };
        }
        return { status: 404, body: { message: "URI not found" } };
    }
}

/** Definitions and deployments, and the loop that makes the instances match them. */
import { randomUUID } from "node:crypto";
import type { JsonObject } from "../../common/json";
import type { MarathonFacts } from "../../definitions/marathon/server";
import { isReplaced, isScaled, planInstances, planReplacement } from "./control";
import type { Events } from "./events";
import { Instances, type TaskRunner } from "./instances";
import {
    type Action,
    affectedIds,
    type Deployment,
    type GroupSettings,
    type Instance,
    type Replacement,
    type Spec,
    type TaskFailure,
    Versions,
} from "./model";
import { actionBody, type Change, kindOf, planOf, stepsOf } from "./plan";
import { checkResidentChange } from "./residents";
import type { Store } from "./store";
import { parseApp } from "../../definitions/marathon/parsed";

/** A refused request, with its status and response body. */
export class Refused extends Error {
    public constructor(
        public readonly status: number,
        public readonly body: JsonObject,
    ) {
        super(JSON.stringify(body));
    }
}

/** A copy of all definitions, to be changed and then applied. */
export interface Draft {
    readonly specs: Map<string, Spec>;
    readonly groups: Map<string, GroupSettings>;
}

const LOCKED =
    "App is locked by one or more deployments. Override with the option '?force=true'. View details at '/v2/deployments/<DEPLOYMENT_ID>'.";
/** Default of the real `--zk_max_versions`. */
const MAX_VERSIONS = 50;

export class Marathon extends Instances {
    public readonly history = new Map<string, readonly Spec[]>();
    public readonly groups = new Map<string, GroupSettings>();
    public readonly deployments = new Map<string, Deployment>();
    public readonly versions = new Versions();
    private readonly clock: NodeJS.Timeout;

    public constructor(
        public readonly facts: MarathonFacts,
        store: Store,
        events: Events,
        private readonly ports = { first: 10_000, last: 20_000 },
    ) {
        super(store, events);
        this.clock = setInterval(() => this.requestReconcile(), 500);
    }

    public close(): void {
        clearInterval(this.clock);
    }

    public flushWrites(): Promise<void> {
        return this.store.flushWrites();
    }

    /** Reads the state of the previous leader. */
    public async loadState(): Promise<void> {
        for (const [name, document] of await this.store.readDocuments()) {
            const id = name.slice(name.indexOf(":") + 1);
            if (name.startsWith("spec:")) {
                const { current, versions } = document as { current: Spec | null; versions: Spec[] };
                this.history.set(id, versions);
                versions.forEach(({ version }) => this.versions.advanceTo(version));
                if (current !== null) {
                    this.specs.set(id, current);
                }
            } else if (name.startsWith("group:")) {
                this.groups.set(id, document as GroupSettings);
            } else if (name.startsWith("instance:")) {
                const instance = document as Instance;
                const isSuspended = instance.goal === "Stopped" && instance.tasks.length === 0;
                (isSuspended ? this.suspended : this.instances).set(id, instance);
            } else if (name.startsWith("deployment:")) {
                this.deployments.set(id, document as Deployment);
            } else if (name.startsWith("failure:")) {
                this.failures.set(id, document as TaskFailure);
            }
        }
        // A new leader plans running updates again, and takes their new instances for an excess.
        for (const deployment of [...this.deployments.values()]) this.beginStep(deployment);
        // The queue is not part of the stored state.
        for (const { spec } of this.listWaiting()) this.queueOf(spec);
        this.requestReconcile();
    }

    public start(tasks: TaskRunner): void {
        this.tasks = tasks;
        this.requestReconcile();
    }

    public deploymentsOf(id: string): Deployment[] {
        return [...this.deployments.values()].filter((deployment) => affectedIds(deployment).includes(id));
    }

    // ---------------------------------------------------------------- changes

    public createDraft(): Draft {
        return { specs: new Map(this.specs), groups: new Map(this.groups) };
    }

    private keepSpec(id: string): void {
        this.store.putDocument(`spec:${id}`, { current: this.specs.get(id) ?? null, versions: this.history.get(id) ?? [] });
    }

    private recordVersion(spec: Spec): void {
        const versions = [...(this.history.get(spec.id) ?? []), spec].slice(-MAX_VERSIONS);
        this.history.set(spec.id, versions);
    }

    /** Assigns service ports that no other app has. An app keeps the ports that it has. */
    private withPorts(spec: Spec, all: ReadonlyMap<string, Spec>): Spec {
        const used = new Set<number>();
        all.forEach(({ definition }) => servicePorts(definition).forEach((port) => used.add(port)));
        let next = this.ports.first;
        const nextPort = (): number => {
            while (used.has(next)) {
                next += 1;
            }
            if (next > this.ports.last) {
                throw new Refused(422, { message: "No more free ports" });
            }
            used.add(next);
            return next;
        };
        const fillPorts = (list: JsonObject[], key: string): JsonObject[] =>
            list.map((item) => (item[key] === 0 ? { ...item, [key]: nextPort() } : item));
        const { portDefinitions, container } = spec.definition;
        const box = container as JsonObject | undefined;
        const definition = {
            ...spec.definition,
            ...(Array.isArray(portDefinitions) && { portDefinitions: fillPorts(portDefinitions as JsonObject[], "port") }),
            ...(Array.isArray(box?.["portMappings"]) && {
                container: { ...box, portMappings: fillPorts(box["portMappings"] as JsonObject[], "servicePort") },
            }),
        };
        return { ...spec, definition };
    }

    private planChanges(draft: Draft, restart: ReadonlySet<string>): { changes: Change[]; steps: Action[][] } {
        const ids = [...new Set([...this.specs.keys(), ...draft.specs.keys()])];
        const changes = ids
            .map((id): Change => ({ before: this.specs.get(id), after: draft.specs.get(id) }))
            .filter((change) => kindOf(change, restart.has(change.after?.id ?? "")) !== "none");
        return { changes, steps: stepsOf(changes, draft.specs, restart) };
    }

    /** The steps of a deployment that would apply the draft. */
    public dryRun(draft: Draft): Action[][] {
        return this.planChanges(draft, new Set()).steps;
    }

    /**
     * Starts a deployment that applies the draft.
     * @throws {Refused} 409 when another deployment is changing the same apps or pods
     */
    public applyDraft(
        draft: Draft,
        { force = false, version = this.versions.createVersion(), restart = [] as readonly string[], group = "/" } = {},
    ): { deploymentId: string; version: string } {
        const forced = new Set(restart);
        const { changes, steps } = this.planChanges(draft, forced);
        const details = changes.flatMap(checkResidentChange);
        if (details.length > 0) throw new Refused(422, { message: "Object is not valid", details });
        const ids = new Set(changes.flatMap(({ before, after }) => (before ?? after)?.id ?? []));
        const locks = [...this.deployments.values()].filter((deployment) => affectedIds(deployment).some((id) => ids.has(id)));
        if (locks.length > 0 && !force) {
            // Like the real Marathon, this keeps the refused version in the history.
            changes.forEach(({ after }) => after && this.recordVersion({ ...after, version }));
            this.events.emitEvent("group_change_failed", { groupId: group, version, reason: LOCKED });
            throw new Refused(409, { message: LOCKED, deployments: locks.map(({ id }) => ({ id })) });
        }
        const before = Object.fromEntries([...ids].map((id) => [id, this.specs.get(id) ?? null]));
        locks.forEach((lock) => this.endDeployment(lock, "deployment_failed"));
        for (const change of changes) {
            this.applyChange(change, forced.has(change.after?.id ?? ""), version, draft.specs);
        }
        for (const id of new Set([...this.groups.keys(), ...draft.groups.keys()])) {
            const settings = draft.groups.get(id);
            if (settings === undefined) {
                this.groups.delete(id);
                this.store.removeDocument(`group:${id}`);
            } else if (settings !== this.groups.get(id)) {
                this.groups.set(id, { ...settings, version });
                this.store.putDocument(`group:${id}`, this.groups.get(id));
            }
        }
        const deployment = this.beginStep({ id: randomUUID(), version, steps, current: 0, before, replacements: {} });
        if (steps.length > 0) {
            this.emitStep("deployment_info", deployment);
            this.advanceDeployment(deployment);
        }
        this.events.emitEvent("group_change_success", { groupId: group, version });
        this.requestReconcile();
        return { deploymentId: deployment.id, version };
    }

    private applyChange({ before, after }: Change, isForced: boolean, version: string, all: ReadonlyMap<string, Spec>): void {
        if (after === undefined) {
            const id = before?.id ?? "";
            this.specs.delete(id);
            this.waiting.delete(id);
            [...this.instancesOf(id), ...this.suspendedOf(id)].forEach((instance) => this.stopInstance(instance));
            this.keepSpec(id);
            return;
        }
        const scale = kindOf({ before, after }, isForced) === "scale" && before !== undefined;
        const others = new Map([...all, ...this.specs]);
        others.delete(after.id);
        const spec = this.withPorts(
            {
                ...after,
                version,
                // `withRestartChange` in Marathon's VersionInfo.scala.
                lastScalingAt: isForced ? after.lastScalingAt : version,
                lastConfigChangeAt: scale ? before.lastConfigChangeAt : version,
            },
            others,
        );
        this.specs.set(spec.id, spec);
        this.recordVersion(spec);
        this.keepSpec(spec.id);
        if (!scale) {
            this.waiting.delete(spec.id);
        }
    }

    // ---------------------------------------------------------------- deployments

    /** Starts a deployment that restores the definitions from before the given one. */
    public rollBack(id: string): { deploymentId: string; version: string } {
        const deployment = this.deploymentOf(id);
        const draft = this.createDraft();
        for (const [spec, before] of Object.entries(deployment.before)) {
            if (before === null) {
                draft.specs.delete(spec);
            } else {
                draft.specs.set(spec, before);
            }
        }
        return this.applyDraft(draft, { force: true });
    }

    /** Ends a deployment without undoing its changes. */
    public cancelDeployment(id: string): void {
        const deployment = this.deploymentOf(id);
        affectedIds(deployment).forEach((spec) => this.waiting.delete(spec));
        this.endDeployment(deployment, "deployment_failed");
    }

    private deploymentOf(id: string): Deployment {
        const deployment = this.deployments.get(id);
        if (deployment === undefined) {
            throw new Refused(404, { message: `DeploymentPlan ${id} does not exist`, details: [] });
        }
        return deployment;
    }

    private endDeployment(deployment: Deployment, event: string): void {
        this.deployments.delete(deployment.id);
        this.store.removeDocument(`deployment:${deployment.id}`);
        this.events.emitEvent(event, { id: deployment.id, plan: planOf(deployment) });
    }

    private emitStep(event: string, deployment: Deployment): void {
        this.events.emitEvent(event, {
            plan: planOf(deployment),
            currentStep: { actions: (deployment.steps[deployment.current] ?? []).map(actionBody) },
        });
    }

    /** Decides how the updates of the current step replace old instances, and stores the deployment unless it has nothing to do. */
    private beginStep(given: Deployment): Deployment {
        const updated = (given.steps[given.current] ?? []).flatMap(({ action, id }) => {
            const spec = this.specs.get(id);
            this.pausedUpdates.delete(id);
            const all = [...this.instancesOf(id), ...this.suspendedOf(id)];
            return action === "RestartApplication" && spec !== undefined ? [[id, planReplacement(spec, all, (one) => this.specOf(one))]] : [];
        });
        const deployment = { ...given, replacements: { ...given.replacements, ...(Object.fromEntries(updated) as Deployment["replacements"]) } };
        if (deployment.steps.length > 0) {
            this.deployments.set(deployment.id, deployment);
            this.store.putDocument(`deployment:${deployment.id}`, deployment);
        }
        return deployment;
    }

    /** Gives up a new instance of an update, which then never ends. */
    public loseInstance(instance: Instance): void {
        for (const deployment of this.deploymentsOf(instance.spec)) {
            const replacement = deployment.replacements[instance.spec];
            if (replacement === undefined) continue;
            const replacements = { ...deployment.replacements, [instance.spec]: { ...replacement, lost: (replacement.lost ?? 0) + 1 } };
            this.deployments.set(deployment.id, { ...deployment, replacements });
        }
        this.removeInstance(instance);
    }

    /** Undefined while no deployment updates the app or pod. */
    public replacementOf(id: string): Replacement | undefined {
        return this.deploymentsOf(id).map(({ replacements }) => replacements[id]).find((replacement) => replacement !== undefined);
    }

    /** The definition that an instance runs or waits with: after an update that is not finished, some still have the previous one. */
    public specOf({ spec: id, config, version }: Instance): Spec | undefined {
        const spec = this.specs.get(id);
        if (spec === undefined || spec.lastConfigChangeAt === config) return spec;
        return this.history.get(id)?.find((former) => former.version === version) ?? spec;
    }

    private isDone({ action, id }: Action): boolean {
        const spec = this.specs.get(id);
        const instances = this.instancesOf(id);
        switch (action) {
            case "StartApplication":
                return true;
            case "StopApplication":
                // The former leader may have ended before it removed the definition.
                return spec !== undefined || instances.length === 0;
            case "ScaleApplication":
                return spec === undefined || isScaled(spec, instances);
            case "RestartApplication":
                return spec === undefined || isReplaced(spec, instances);
        }
    }

    private advanceDeployment(given: Deployment): void {
        let deployment = given;
        while ((deployment.steps[deployment.current] ?? []).every((action) => this.isDone(action))) {
            this.emitStep("deployment_step_success", deployment);
            if (deployment.current + 1 >= deployment.steps.length) {
                this.endDeployment(deployment, "deployment_success");
                return;
            }
            deployment = this.beginStep({ ...deployment, current: deployment.current + 1 });
            this.emitStep("deployment_info", deployment);
        }
    }

    /** Ids of apps and pods whose deployment step has not started yet. */
    private listHeldIds(): Set<string> {
        const later = [...this.deployments.values()].flatMap(({ steps, current }) => {
            const now = new Set(steps.slice(0, current + 1).flat().filter(({ action }) => action !== "StartApplication").map(({ id }) => id));
            return steps.slice(current + 1).flat().map(({ id }) => id).filter((id) => !now.has(id));
        });
        return new Set(later);
    }

    protected reconcileAll(): void {
        if (this.tasks === undefined) {
            return;
        }
        [...this.deployments.values()].forEach((deployment) => this.advanceDeployment(deployment));
        const held = this.listHeldIds();
        const instancesOfSpec = new Map<string, Instance[]>();
        for (const instance of this.instances.values()) {
            instancesOfSpec.set(instance.spec, [...(instancesOfSpec.get(instance.spec) ?? []), instance]);
        }
        for (const spec of this.specs.values()) {
            if (held.has(spec.id)) {
                continue;
            }
            const orders = planInstances(spec, instancesOfSpec.get(spec.id) ?? [], this.replacementOf(spec.id));
            orders.kill.forEach((id) => this.stopInstance(this.instances.get(id)));
            if (this.pausedUpdates.has(spec.id) && this.replacementOf(spec.id) !== undefined) continue;
            for (let count = 0; count < orders.start; count++) {
                this.addInstance(spec);
            }
        }
        this.repeatKills();
        [...this.deployments.values()].forEach((deployment) => this.advanceDeployment(deployment));
        const waiting = this.listWaiting();
        for (const { spec } of waiting) this.queueOf(spec);
        this.tasks.setDemand(waiting.length + Number(Date.now() < this.sweepUntil));
    }
}

function servicePorts(definition: JsonObject): number[] {
    const { portDefinitions = [], container } = parseApp(definition);
    const mapped = (container?.portMappings ?? []).map(({ servicePort = 0 }) => servicePort);
    return [...portDefinitions.map(({ port = 0 }) => port), ...mapped].filter((port) => port > 0);
}

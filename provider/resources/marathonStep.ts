/** What the engine's steps do with one app or pod. */
import { sortLists } from "../../definitions/compare";
import { Findings } from "../../definitions/finding";
import type { Accepted } from "../../clients/marathon/changes";
import type { DefinitionKind } from "../../clients/marathon/client";
import {
    type App,
    checkFit,
    classifyChange,
    demandOfApp,
    demandOfPod,
    factsFromFlags,
    type Finding,
    forgetChosenPorts,
    inspectApp,
    inspectPod,
    instancesOf,
    keepAssignedPorts,
    type MarathonFacts,
    normalizeApp,
    normalizePod,
    unorderedAppFields,
} from "../../definitions/marathon";
import { isAutoscaled, keepScale } from "../../definitions/marathon/autoscaled";
import { findReservationChanges } from "../../definitions/marathon/reservation";
import { isHealthy } from "../../clients/marathon/deploymentWatch";
import { isMarkedAsRestored } from "../../definitions/marathon/restoredLabel";
import { refuseIfCancelled } from "../../common/cancellation";
import { formatCommand } from "../../common/commandText";
import { UserError } from "../../common/errors";
import { asObject, formatValue, isObject, type JsonObject } from "../../common/json";
import { wasInterrupted } from "../../common/runContext";
import { fillHidden, isIntended, isMarkedInBulk } from "../intended";
import { keepRollback, recordRollback } from "../rolledBack";
import { findDifferences, type Properties } from "../wire";
import { capacitiesFor } from "./liveAgents";
import { type LiveDefinition, MarathonDeployer, readOwnDeployments, recordDeployments } from "./marathonDeployer";
import {
    describeFailure,
    describeKept,
    describeRollback,
    type Failure,
    KEPT_RISK,
    withUserAdvice,
} from "./marathonFailure";
import { type Inputs, parseInputs } from "./marathonInputs";
import { checkRoutes, isStillRouted } from "./marathonRoutes";
import type { MarathonConnection, MarathonDependencies } from "./marathonServer";
import { checkOrphanedVolumes, checkRename, checkVolumeLoss } from "./marathonVolumes";
import { mastersOf } from "./mesosOperator";
import { describeOtherDefinition, requireFreeId } from "./occupiedIds";
import {
    type CheckFailure,
    type CheckResult,
    refuseUnless,
    type Context,
    InitError,
    refuseFindings,
    type State,
    warnOfFindings,
} from "./resource";
import { movingApps } from "./workData";

/** How long the load balancers may take to drop a deleted app, seconds. */
const UNROUTE_SEC = 3;

export function createState(definition: App, version = ""): State {
    // A preview may not know the definition yet.
    const id = formatValue(definition["id"]);
    return { id, outputs: { appId: id, version } };
}

/** Sorts the lists whose order has no meaning, so that a preview does not show them as changed. */
const sortUnordered = (app: App): App => sortLists(app, unorderedAppFields) as App;

const listDifferences = (definition: App, live: App): readonly string[] =>
    classifyChange(live, keepScale(keepAssignedPorts(definition, live), live)).causes;

/** Whether the server already has this definition. */
export const isDeployed = (definition: App, live: App): boolean => listDifferences(definition, live).length === 0;

/** One step of the engine for one app or pod. */
export class DefinitionStep {
    public readonly inputs: Inputs;
    private readonly connection: MarathonConnection;

    public constructor(
        private readonly kind: DefinitionKind,
        private readonly dependencies: MarathonDependencies,
        private readonly properties: Properties,
        private readonly context: Context,
    ) {
        this.inputs = parseInputs(properties);
        this.connection = dependencies.connectMarathon(this.inputs.server);
    }

    private logFor(id: string): (line: string) => void {
        return (line) => this.context.log("info", `${id}: ${line}`);
    }

    /** What the server reports about itself overrides what the stack declares about it. */
    public async readFacts(): Promise<MarathonFacts> {
        const { server } = this.inputs;
        const live = await this.connection.client.getFacts();
        const enforcedGroups = [...(server?.enforcedGroups ?? []), ...(live?.enforcedGroups ?? [])];
        return { ...factsFromFlags(server), ...live, enforcedGroups };
    }

    private normalizeDefinition(definition: JsonObject, facts: MarathonFacts): App {
        return sortUnordered((this.kind === "app" ? normalizeApp : normalizePod)(definition, facts));
    }

    /** Warns when no running agent has room. Agents come and go, so that is never an error. */
    private async checkRoom(normal: App): Promise<Finding[]> {
        const { agents } = this.inputs;
        const running = agents && (await this.dependencies.readLiveAgents(agents));
        if (running === undefined) return [];
        const demand = this.kind === "app" ? demandOfApp(normal) : demandOfPod(normal);
        const found = new Findings();
        checkFit(this.kind.toUpperCase(), demand, capacitiesFor(running, demand), found, "running agent");
        return found.all.map((finding) => ({ ...finding, severity: "warning" }));
    }

    public async check(previous: Properties | undefined): Promise<CheckResult> {
        const inspect = this.kind === "app" ? inspectApp : inspectPod;
        const checked = inspect(this.inputs.definition, await this.readFacts());
        const { findings } = checked;
        const normal = sortUnordered(checked.normal);
        const subject = `${this.kind} ${normal.id}`;
        const failures = refuseFindings(findings, subject);
        if (failures.length > 0) return { failures };
        const lost = await this.checkVolumes(previous, normal);
        if (lost.length > 0) return { failures: lost };
        const old = previous?.["definition"];
        const refused = isObject(old) ? await this.checkReservation(old as App, normal) : [];
        if (refused.length > 0) return { failures: refused };
        // The last deployment has already shown the warnings of an unchanged definition.
        const isSame = isObject(old) && findDifferences(old, keepAssignedPorts(normal, old)).length === 0;
        const { balancers } = this.inputs;
        const unserved =
            isSame || balancers === undefined || this.kind === "pod"
                ? []
                : await checkRoutes(this.connection.client, normal, balancers, this.dependencies.askBalancers);
        if (unserved.length > 0) return { failures: unserved };
        const warnings = isSame ? [] : [...findings, ...(await this.checkRoom(normal))];
        warnOfFindings(warnings, subject, this.context);
        return { failures: [], inputs: { ...this.properties, definition: normal } };
    }

    private async checkReservation(old: App, wanted: App): Promise<CheckFailure[]> {
        const findChanges = (before: App): string[] =>
            findReservationChanges(before, keepAssignedPorts(wanted, before));
        if (findChanges(old).length === 0) return [];
        // Only the server knows the ports that it has chosen.
        const live = (await this.connection.client.getFacts()) && (await this.readLive(old.id));
        const changes = findChanges(live?.definition ?? old);
        const reason = `${old.id}: Marathon cannot change the resources of an instance with persistent volumes: ${changes.join(", ")}\n  fix: undo the change; or declare a second ${this.kind} with the new resources, copy the data, and then remove this one`;
        return refuseUnless(changes.length === 0, reason);
    }

    private async checkVolumes(previous: Properties | undefined, normal: App): Promise<CheckFailure[]> {
        if (previous !== undefined) return checkVolumeLoss(previous, this.properties, normal);
        const masters = mastersOf(asObject(this.properties["mesos"])) ?? this.inputs.agents;
        const api = masters && this.dependencies.connectMasters(masters);
        const { client } = this.connection;
        const orphaned = api ? await checkOrphanedVolumes(client, api, this.properties, normal, this.context) : [];
        if (orphaned.length > 0 || this.kind === "pod") return orphaned;
        const facts = await this.readFacts();
        return checkRename(client, this.properties, normal, (live) => this.normalizeDefinition(live, facts));
    }

    /** The app or pod on the server; undefined when there is none. */
    private async readLive(id: string): Promise<LiveDefinition | undefined> {
        const status = await this.connection.client.getStatus(this.kind, id);
        return status && { status, definition: this.normalizeDefinition(status.definition, await this.readFacts()) };
    }

    /** A killed run has not recorded its deployment, so the one that is running counts as this stack's. */
    private async listOwnDeployments(id: string, outputs = this.context.outputs): Promise<readonly string[]> {
        if (!wasInterrupted(this.context.urn) && !isMarkedInBulk(outputs)) return readOwnDeployments(outputs);
        return (await this.connection.client.getStatus(this.kind, id))?.deployments ?? [];
    }

    /** @param isNew it has no version to return to, and may be waiting for something else, so it gets the whole time limit */
    private async openDeployer(id: string, isNew = false): Promise<MarathonDeployer> {
        const facts = await this.readFacts();
        const balancers = this.kind === "app" ? this.inputs.balancers : undefined;
        return new MarathonDeployer(this.connection, {
            balancers: balancers && {
                ask: () => this.dependencies.askBalancers(balancers, id),
                sharesWith: balancers.sharesWith,
                warn: (line) => this.context.log("warning", `${id}: ${line}`),
            },
            kind: this.kind,
            id,
            timeoutSec: this.inputs.timeoutSec,
            crashLoopSec: isNew ? undefined : this.inputs.crashLoopSec,
            mesos: mastersOf(asObject(this.properties["mesos"])) ?? this.inputs.agents,
            own: await this.listOwnDeployments(id),
            log: this.logFor(id),
            normalize: (definition) => this.normalizeDefinition(definition, facts),
        });
    }

    /** @returns undefined also if the server does not answer: it may not exist yet, and a preview works without it */
    public async findRunning(id: string): Promise<App | undefined> {
        const read = async () => (await this.connection.client.getFacts()) && this.readLive(id);
        return (await read().catch(() => undefined))?.definition;
    }

    /** Whether a creation changes what runs, which must then be this stack's own. @throws {UserError} if it is not */
    public mustUpdate(live: App): boolean {
        if (isMarkedAsRestored(live) || wasInterrupted(this.context.urn)) return true;
        const fields = listDifferences(this.inputs.definition, live);
        if (fields.length === 0) return false;
        throw new UserError(describeOtherDefinition(live.id, fields));
    }

    public requireFreeId(): Promise<void> {
        return requireFreeId(this.connection.client, this.kind, formatValue(this.inputs.definition["id"]));
    }

    /** The declared definition with what the server and an autoscaler have chosen. */
    public fitToLive(wanted: App, live: App): App {
        const definition = keepAssignedPorts(wanted, live);
        // An unfinished update may have stopped instances.
        const isReduced = this.context.isIncomplete === true && instancesOf(live) < instancesOf(wanted);
        return isReduced ? definition : keepScale(definition, live);
    }

    /** Names a scaling by somebody else that the change undoes. */
    public warnOfScaling(recorded: App, live: App, wanted: App): void {
        const [known, running, declared] = [instancesOf(recorded), instancesOf(live), instancesOf(wanted)];
        if (running !== known && running !== declared && !movingApps.has(live.id))
            this.context.log(
                "warning",
                `${live.id}: was scaled to ${running} instances in Marathon, and this change scales it to ${declared}\n  fix: declare the number that it needs, or leave it to an autoscaler (docs/apps.md#autoscaled-apps)`,
            );
    }

    public async create(): Promise<State> {
        const { client } = this.connection;
        const { definition } = this.inputs;
        const { id } = definition;
        const live = await this.readLive(id);
        if (live !== undefined && this.mustUpdate(live.definition)) return this.update(id, definition);
        const deployer = await this.openDeployer(id, true);
        // An interrupted run has left the same definition: it is waited for like a new one.
        const accepted = live === undefined ? await deployer.create(definition) : {};
        const outcome = await this.recordFailure(
            deployer,
            () => createState(definition, accepted.version),
            () => deployer.waitUntilDeployed(keepScale(definition, live?.definition ?? definition), accepted),
        );
        if (outcome.kind === "done") return createState(definition, outcome.status.version);
        const message = await this.undoCreation(id, accepted, await withUserAdvice(outcome, definition, client));
        if ((await client.getStatus(this.kind, id)) === undefined) throw new UserError(message);
        throw this.unfinishedError(message, createState(definition, accepted.version), deployer);
    }

    /** Deletes a new app or pod that is late, if that is wanted. @returns the error message */
    private async undoCreation(id: string, { deploymentId }: Accepted, failure: Failure): Promise<string> {
        const { timeoutSec, onFailure } = this.inputs;
        const reason = describeFailure(failure);
        if (failure.kind !== "late" || deploymentId === undefined || onFailure === "keep")
            return describeKept(id, failure);
        const { client } = this.connection;
        // The deployment of tasks that exit at once has already ended.
        const rollback = (await client.rollBack(deploymentId)) ?? (await client.delete(this.kind, id));
        if (rollback === undefined) return `${id}: ${reason}`;
        const isOver = await this.connection.watch.waitUntilGone(rollback.deploymentId, timeoutSec);
        return `${id}: ${reason}\n  it was deleted again${isOver ? "" : "; its tasks are still ending"}`;
    }

    /** Records the deployments, so that the next run can replace them. */
    private unfinishedError(message: string, state: State, { deployments }: MarathonDeployer): InitError {
        return new InitError(message, { ...state, outputs: recordDeployments(state.outputs, deployments) });
    }

    /** Records the deployments that the work has started even if Marathon is lost meanwhile. */
    private async recordFailure<T>(deployer: MarathonDeployer, state: () => State, work: () => Promise<T>): Promise<T> {
        try {
            return await work();
        } catch (error) {
            if (!(error instanceof UserError) || !deployer.hasStarted) throw error;
            throw this.unfinishedError(error.message, state(), deployer);
        }
    }

    public async update(id: string, wanted: App, recorded = wanted): Promise<State> {
        const live = await this.readLive(id);
        if (live === undefined)
            throw new UserError(`${id} no longer exists\n  fix: ${formatCommand("refresh")}, then up creates it again`);
        const definition = this.fitToLive(wanted, live.definition);
        this.warnOfScaling(recorded, live.definition, definition);
        const deployer = await this.openDeployer(id);
        const state = createState(definition, live.status.version);
        return this.recordFailure(
            deployer,
            () => state,
            () => this.replaceLive(definition, live, state, deployer),
        );
    }

    /** @param state to record if the update stays unfinished */
    private async replaceLive(
        definition: App,
        live: LiveDefinition,
        state: State,
        deployer: MarathonDeployer,
    ): Promise<State> {
        const { id } = definition;
        const previous = await deployer.findPrevious(definition, live);
        const outcome = await deployer.deploy(definition, live);
        if (outcome.kind === "done") return createState(definition, outcome.status.version);
        const failure = await withUserAdvice(outcome, definition, this.connection.client);
        // Old instances on a lost agent hold a deployment up, and would hold its rollback up too.
        const isLate = outcome.kind === "late" && outcome.isServing !== true;
        // Another number of instances does not change how they are served.
        const isCurable = outcome.isUnserved !== true || classifyChange(previous, definition).kind !== "scale";
        const canRollBack = isLate && isCurable && !isDeployed(definition, previous);
        if (!canRollBack || this.inputs.onFailure === "keep")
            throw this.unfinishedError(
                `${describeKept(id, failure)}${canRollBack && !outcome.isUnserved ? KEPT_RISK : ""}`,
                state,
                deployer,
            );
        const failed = await this.readLive(id);
        if (failed === undefined) throw this.unfinishedError(`${id} no longer exists`, state, deployer);
        this.logFor(id)("returns to the previous version");
        const rollback = await deployer.deploy(keepAssignedPorts(previous, failed.definition), failed);
        const outputs = recordRollback(state.outputs, failed.status.version, outcome.failedTask);
        throw this.unfinishedError(describeRollback(id, failure, rollback), { ...state, outputs }, deployer);
    }

    /** Under the id of one that a killed run was only going to create, anything else is somebody else's. */
    private async readOwn(id: string, outputs: Properties | undefined): Promise<LiveDefinition | undefined> {
        const live = await this.readLive(id);
        if (live === undefined || !isIntended(outputs)) return live;
        return isDeployed(fillHidden(this.inputs.definition, live.definition) as App, live.definition)
            ? live
            : undefined;
    }

    public async read(id: string, outputs: Properties): Promise<State | undefined> {
        const { status: running, definition: live } = (await this.readOwn(id, outputs)) ?? {};
        if (running === undefined || live === undefined) return undefined;
        if (!isHealthy(running) && running.deployments.length === 0)
            this.context.log("warning", `${id}: ${running.healthy} of ${running.instances} instances are healthy`);
        const recorded = this.inputs.definition;
        const definition = forgetChosenPorts(isAutoscaled(recorded) ? keepScale(live, recorded) : live, recorded);
        const state = createState(live, running.version);
        const own = (await this.listOwnDeployments(id, outputs)).filter((deployment) =>
            running.deployments.includes(deployment),
        );
        return {
            ...state,
            outputs: recordDeployments(keepRollback(state.outputs, outputs), own),
            inputs: { ...this.properties, definition },
        };
    }

    public async delete(id: string): Promise<void> {
        const { outputs } = this.context;
        if (isIntended(outputs) && (await this.readOwn(id, outputs)) === undefined) return;
        const own = new Set(await this.listOwnDeployments(id));
        const accepted = await this.connection.client.delete(this.kind, id, { log: this.logFor(id), own });
        if (accepted === undefined) return;
        if (!(await this.connection.watch.waitUntilGone(accepted.deploymentId, this.inputs.timeoutSec)))
            this.context.log("warning", `${id}: deleted, but its tasks are still ending`);
        const { balancers } = this.inputs;
        if (balancers === undefined) return;
        const hasLeft = async () => !(await isStillRouted(id, balancers, this.dependencies.askBalancers));
        await this.connection.watch.waitUntil(hasLeft, UNROUTE_SEC);
    }

    /** Runs the work when fewer of our deployments than allowed are running. */
    public inTurn<T>(work: (step: this) => Promise<T>): Promise<T> {
        return this.connection.limitDeployments(() => {
            refuseIfCancelled(this.inputs.definition.id);
            return work(this);
        });
    }
}

/**
 * Changes one app or pod, and replaces this stack's own unfinished deployments of it. An update of Marathon 1.11 (TaskReplaceActor) needs
 * help in two cases. If it finds more instances than declared, it ends the excess at once, often those that serve. If it may add no
 * instance, it starts only when it knows of more healthy ones than it must keep.
 */
import type { Accepted, ChangeOptions } from "../../clients/marathon/changes";
import type { DefinitionKind } from "../../clients/marathon/client";
import { type App, classifyChange, instancesOf, keepAssignedPorts } from "../../definitions/marathon";
import { isResident } from "../../definitions/marathon/defaults";
import {
    canExceedCount,
    hasHealthCheck,
    hasMesosCheck,
    isHealthIgnored,
    outgrowsGroups,
    upgradeLimitsOf,
    withInstances,
} from "../../definitions/marathon/upgrade";
import { isHealthy, type Outcome } from "../../clients/marathon/deploymentWatch";
import { findServedDefinition, type Instance, listInstances, wipeInstances } from "../../clients/marathon/instances";
import { countOld } from "../../clients/marathon/progress";
import type { ServingTarget } from "../../clients/marathon/servingWatch";
import { MAX_RESTARTS } from "../../clients/marathon/stall";
import type { AppStatus } from "../../clients/marathon/status";
import { listSuspectAgents } from "../../clients/marathon/suspects";
import { formatCommand } from "../../common/commandText";
import { UserError } from "../../common/errors";
import { asObject, asString, type JsonObject, omitKeys } from "../../common/json";
import type { Properties } from "../wire";
import { explainChecks, openMasters } from "./marathonChecks";
import type { MarathonConnection } from "./marathonServer";
import { listAwaitedAgents, type MastersInputs } from "./mesosOperator";

/** Output with the ids of unfinished deployments. The engine does not show properties that begin like this. */
const DEPLOYMENTS = "__deployments";

/** Ids of the deployments that earlier runs of this stack have started and not seen the end of. */
export function readOwnDeployments(outputs: Properties | undefined): string[] {
    const ids = outputs?.[DEPLOYMENTS];
    return Array.isArray(ids) ? ids.map(asString) : [];
}

export const recordDeployments = (outputs: Properties, ids: readonly string[]): Properties =>
    ids.length === 0 ? outputs : { ...outputs, [DEPLOYMENTS]: [...ids] };

/** An app or pod on the server, and its definition in normal form. */
export interface LiveDefinition {
    readonly status: AppStatus;
    readonly definition: App;
}

export interface DeployerOptions {
    readonly kind: DefinitionKind;
    readonly id: string;
    readonly timeoutSec: number;
    /** See `DeploymentTarget`. */
    readonly crashLoopSec?: number;
    /** Ids of this stack's deployments that may still run. */
    readonly own: readonly string[];
    readonly log: (line: string) => void;
    /** The normal form of a definition that the server has returned. */
    readonly normalize: (definition: JsonObject) => App;
    /** Where failed health checks and lost agents are looked up. @default - nowhere */
    readonly mesos?: MastersInputs;
    /** @default - no load balancer is asked */
    readonly balancers?: ServingTarget | undefined;
}

/** Makes a definition differ from all declared ones, so that Marathon replaces the instances of every other version. */
const INTERIM_LABEL = "PULUMI_MESOS_INTERIM";

const markInterim = (definition: App): App => ({
    ...definition,
    labels: { ...asObject(definition["labels"]), [INTERIM_LABEL]: new Date().toISOString() },
});

const unmarkInterim = (definition: App): App =>
    INTERIM_LABEL in asObject(definition["labels"])
        ? { ...definition, labels: omitKeys(asObject(definition["labels"]), INTERIM_LABEL) }
        : definition;

/** Longest time for ending the failing instances one by one. */
const CLEAR_SEC = 30;

/** An app or pod with its instances. */
interface Survey extends LiveDefinition {
    readonly listed: readonly Instance[];
    /** The listed instances that are known not to serve. */
    readonly failing: readonly Instance[];
    readonly serving: number;
    /** Number of instances that wait for an agent. */
    readonly waiting: number;
    /** Number of instances that have an agent or wait for one. */
    readonly present: number;
}

export class MarathonDeployer {
    private readonly own: Set<string>;
    private restarts = 0;

    public constructor(
        private readonly connection: MarathonConnection,
        private readonly options: DeployerOptions,
    ) {
        this.own = new Set(options.own);
    }

    /** Ids of all deployments that this stack has started; some have ended. */
    public get deployments(): readonly string[] {
        return [...this.own];
    }

    public get hasStarted(): boolean {
        return this.own.size > this.options.own.length;
    }

    private get change(): ChangeOptions {
        return { log: this.options.log, own: this.own };
    }

    /** Waits until the definition runs. @param accepted the change that started it; empty if another one did */
    public async waitUntilDeployed(definition: App, accepted: Accepted = {}): Promise<Outcome> {
        const { kind, id, timeoutSec, crashLoopSec, log, normalize, mesos, balancers } = this.options;
        if (accepted.deploymentId !== undefined) this.own.add(accepted.deploymentId);
        const outcome = await this.connection.watch.waitForOutcome({
            kind,
            id,
            accepted,
            timeoutSec,
            crashLoopSec,
            log,
            balancers,
            listAwaitedAgents: mesos && (() => listAwaitedAgents(openMasters(mesos))),
            findDifferences: (status) => {
                const live = normalize(status.definition);
                return classifyChange(live, keepAssignedPorts(definition, live)).causes;
            },
        });
        if (outcome.kind === "late" && outcome.isStalled && this.restarts++ < MAX_RESTARTS) {
            log(`starts the update again: ${outcome.reason}`);
            const live = await this.readLive();
            if (kind === "pod") return this.replaceAll(definition, live);
            return this.waitUntilDeployed(
                definition,
                await this.connection.client.restart(id, live.status.version, this.change),
            );
        }
        if (outcome.kind !== "late" || outcome.isUnserved || mesos === undefined || !hasMesosCheck(definition))
            return outcome;
        const causes = await explainChecks(mesos, id, timeoutSec, () =>
            listSuspectAgents(this.connection.client, kind, id),
        );
        return { ...outcome, reason: outcome.reason + causes };
    }

    public create(definition: App): Promise<Accepted> {
        return this.connection.client.create(this.options.kind, definition, this.change);
    }

    private async readLive(): Promise<LiveDefinition> {
        const { kind, id, normalize } = this.options;
        const status = await this.connection.client.getDetailedStatus(kind, id);
        if (status === undefined)
            throw new UserError(`${id} no longer exists\n  fix: ${formatCommand("refresh")}, then up creates it again`);
        return { status, definition: normalize(status.definition) };
    }

    private async survey(): Promise<Survey> {
        const { kind, id } = this.options;
        const { client } = this.connection;
        const [live, listed, { waiting }] = await Promise.all([
            this.readLive(),
            listInstances(client, kind, id),
            client.getQueueStatus(id),
        ]);
        // Older instances without a result probably serve: a new leader knows no results at first.
        const isUnproven = ({ isCurrent, version }: Instance): boolean =>
            isCurrent &&
            (version === undefined || live.status.version.startsWith(version)) &&
            hasHealthCheck(live.definition) &&
            live.status.deployments.length > 0;
        const serving = listed.filter(
            (instance) => instance.state === "healthy" || (instance.state === "unchecked" && !isUnproven(instance)),
        );
        const failing = listed.filter((instance) => !serving.includes(instance) && instance.state !== "unreachable");
        const present = waiting + listed.filter(({ state }) => state !== "ended").length;
        return { ...live, listed, failing, serving: serving.length, waiting, present };
    }

    private async put(definition: App, { status }: LiveDefinition): Promise<Accepted> {
        const accepted = await this.connection.client.replace(
            this.options.kind,
            definition,
            status.version,
            this.change,
        );
        if (accepted.deploymentId !== undefined) this.own.add(accepted.deploymentId);
        return accepted;
    }

    private async send(definition: App, live: LiveDefinition): Promise<Outcome> {
        return this.waitUntilDeployed(definition, await this.put(definition, live));
    }

    /** Makes all instances run the definition, whatever earlier changes have left, and waits until they do. */
    public async deploy(definition: App, live: LiveDefinition): Promise<Outcome> {
        const { kind, causes } = classifyChange(live.definition, definition);
        const { deployments, newest } = live.status;
        const hasInstances = instancesOf(definition) > 0;
        if (causes.length > 0 && deployments.length > 0 && isResident(live.definition)) await this.awaitVolumes();
        if (kind === "restart" && hasInstances) return this.update(definition, live);
        if (hasInstances && countOld(live.status) > 0 && deployments.every((id) => this.own.has(id))) {
            const hasBegun = newest?.running !== 0 || (await this.survey()).present > live.status.running;
            if (causes.length === 0 && deployments.length > 0 && hasBegun) return this.waitUntilDeployed(definition);
            // A scaling would keep the instances of older versions.
            return this.replaceAll(definition, live);
        }
        if (outgrowsGroups(live.definition, instancesOf(definition), await this.connection.client.getFacts()))
            return this.replaceAll(definition, live);
        return causes.length === 0 ? this.waitUntilDeployed(definition) : this.send(definition, live);
    }

    /** Replaces every instance, although the definition differs at most in scaling. */
    private async replaceAll(definition: App, live: LiveDefinition): Promise<Outcome> {
        const outcome = await this.update(markInterim(definition), live);
        return outcome.kind === "done" ? this.update(definition, await this.readLive()) : outcome;
    }

    /** Marathon uses the volumes of a stopped instance again only if it has run since it was last queued (LaunchQueueActor). */
    private async awaitVolumes(): Promise<void> {
        const { kind, id, timeoutSec } = this.options;
        const hasStarted = async (): Promise<boolean> => {
            const { waiting, listed, status } = await this.survey();
            return waiting === 0 || status.lastFailure !== undefined || listed.every(({ state }) => state !== "ended");
        };
        if (await this.connection.watch.waitUntil(hasStarted, timeoutSec)) return;
        const path = kind === "app" ? `/v2/apps${id}/tasks/TASK` : `/v2/pods${id}::instances/INSTANCE`;
        throw new UserError(
            `${id}: an instance cannot start on the agent with its volumes. The deployment was not replaced, because Marathon would continue with empty volumes\n  fix: bring the agent back or make it meet the constraints, and run up again; or copy the data, and delete the volumes with DELETE ${path}?wipe=true`,
        );
    }

    private async update(definition: App, live: LiveDefinition): Promise<Outcome> {
        const { status } = live;
        const { extra, minHealthy } = upgradeLimitsOf(definition);
        if (isHealthy(status) && countOld(status) === 0 && (extra > 0 || !isHealthIgnored(live.definition)))
            return this.send(definition, live);
        const isOwn = status.deployments.length > 0 && status.deployments.every((id) => this.own.has(id));
        // With a minimum of 0, nothing has to keep serving.
        if (isOwn && minHealthy > 0) await this.clearFailing();
        const found = await this.survey();
        if (extra === 0) return this.updateWithoutRoom(definition, found);
        if (isOwn && minHealthy > 0 && found.present > instancesOf(definition)) await this.clearWaiting(found);
        return this.send(definition, await this.readLive());
    }

    /** Ends the instances that an unfinished deployment has started in vain. */
    private async clearFailing(): Promise<void> {
        const { kind, id, timeoutSec, log } = this.options;
        const { client, watch } = this.connection;
        const first = await this.survey();
        if (first.serving === 0 || first.failing.length === 0 || countOld(first.status) === 0) return;
        log("ends the instances that do not serve");
        const clearOnce = async (): Promise<boolean> => {
            const { definition, failing, waiting } = await this.survey();
            if (!isResident(definition)) {
                if (failing.length > 0) await wipeInstances(client, kind, id, failing);
                return failing.length === 0;
            }
            if (kind === "pod") return true;
            // This keeps the volumes, but works only on active tasks: one that keeps crashing is caught at its next start.
            const ids = failing.filter(({ state }) => state !== "ended" && state !== "ending").map((task) => task.id);
            if (ids.length === 0) {
                if (waiting > 0) await client.http.requestJson("DELETE", `/v2/queue${id}/delay`);
                return waiting === 0;
            }
            const { deploymentId } = await client.startDeployment(
                `ending tasks of ${id}`,
                "POST",
                "/v2/tasks/delete?scale=true",
                { ids },
                this.change,
            );
            if (deploymentId !== undefined) this.own.add(deploymentId);
            await watch.waitUntilGone(deploymentId, timeoutSec);
            return false;
        };
        await watch.waitUntil(clearOnce, Math.min(timeoutSec, CLEAR_SEC));
    }

    /** Instances that never found an agent have no id, and a scaling ends them last. Only an update that finds no excess ends them safely. */
    private async clearWaiting({ waiting, serving, present, ...live }: Survey): Promise<void> {
        const { log } = this.options;
        const served = waiting > 0 && serving > 0 ? await this.findServed() : undefined;
        // With results from Mesos, Marathon ends the right instances by itself.
        if (served === undefined || (hasMesosCheck(served) && hasHealthCheck(live.definition))) return;
        const interim = withInstances(markInterim(served), present);
        if (!canExceedCount(interim) || upgradeLimitsOf(interim).extra === 0) {
            log(`Marathon may end ${Math.min(waiting, serving)} of the serving instances before new ones are healthy`);
            return;
        }
        log(
            `temporarily runs ${present} instances of the serving version, so that none is killed before a new instance is healthy`,
        );
        // Even if this does not finish, the declared definition follows.
        await this.send(interim, live);
    }

    /** Makes room for an update whose strategy allows no extra instance. */
    private async updateWithoutRoom(definition: App, found: Survey): Promise<Outcome> {
        const declared = instancesOf(definition);
        const { minHealthy } = upgradeLimitsOf(definition);
        const { present, serving, listed } = found;
        // A scaling would give up an unreachable instance, and with it the use of its volumes.
        if (isResident(definition) && listed.some(({ state }) => state === "unreachable"))
            return this.send(definition, found);
        if (present < declared && present === serving) return this.send(definition, found);
        if (minHealthy === 0 || serving === 0) return this.stopFirst(0, definition, found);
        if (serving > minHealthy && minHealthy < declared)
            return this.stopFirst(Math.min(declared - 1, present - (serving - minHealthy)), definition, found);
        if (present < declared) return this.send(definition, found);
        const kept = present === serving ? declared : present;
        // Otherwise each update that finds no agent would add an instance.
        if (!canExceedCount(definition) || kept > declared + 1) return this.stopFirst(declared - 1, definition, found);
        this.options.log("temporarily adds an instance, so that enough instances stay healthy");
        const larger = withInstances(definition, kept + 1);
        const outcome = await (kept < present ? this.stopFirst(kept, larger, found) : this.send(larger, found));
        if (outcome.kind === "gone" || outcome.kind === "superseded") return outcome;
        const live = await this.readLive();
        return countOld(live.status) === 0 ? this.send(definition, live) : outcome;
    }

    /** Scales the app or pod down, and updates it when the other instances have ended. Their volumes are used again. */
    private async stopFirst(most: number, definition: App, found: Survey): Promise<Outcome> {
        // A scaling to the same number would not end the excess of an unfinished update.
        const kept = most === found.status.instances ? Math.max(0, most - 1) : most;
        const { timeoutSec, log } = this.options;
        const { watch } = this.connection;
        log(
            `stops ${found.present - kept} of ${found.present} instances first: its strategy leaves no room for a new one`,
        );
        const { deploymentId } = await this.put(withInstances(found.definition, kept), found);
        const hasStopped = async (): Promise<boolean> =>
            (await this.survey()).listed.filter(({ state }) => state !== "ended" && state !== "unreachable").length <=
            kept;
        if (!(await watch.waitUntilGone(deploymentId, timeoutSec)) || !(await watch.waitUntil(hasStopped, timeoutSec)))
            throw new UserError(
                `${definition.id}: its old instances have not ended after ${timeoutSec} s; it is scaled to ${kept}\n  fix: run up again`,
            );
        const live = await this.readLive();
        const accepted = await this.put(definition, live).catch(async (error: unknown) => {
            // A refused definition must not leave the app stopped.
            await this.put(found.definition, live);
            throw error;
        });
        return this.waitUntilDeployed(definition, accepted);
    }

    private async findServed(): Promise<App | undefined> {
        const { kind, id, normalize } = this.options;
        const served = await findServedDefinition(this.connection.client, kind, id);
        return served && normalize(served);
    }

    /** The definition that a failed change must return to: the one that serves, not one that never became healthy. */
    public async findPrevious(wanted: App, { status, definition }: LiveDefinition): Promise<App> {
        if (!status.deployments.some((deployment) => this.own.has(deployment))) return unmarkInterim(definition);
        // An unfinished change may have left a temporary number of instances.
        const instances = Math.min(instancesOf(definition), instancesOf(wanted));
        return withInstances(unmarkInterim((await this.findServed()) ?? definition), instances);
    }
}

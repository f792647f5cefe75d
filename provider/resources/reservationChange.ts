/** Changes what an agent holds for a role, one call of the operator API at a time. */
import { getAgents, type OperatorApi } from "../../clients/mesos/operator";
import { adviseConsent } from "../../common/consent";
import { UserError } from "../../common/errors";
import { type JsonObject, omitUndefined } from "../../common/json";
import { pollUntil, waitFor } from "../../common/poll";
import { mergeRanges, type NumberRange } from "../../common/ranges";
import { nameReservation } from "../../site/change/volumes/risks";
import { hasConsent } from "../gate/consent";
import {
    type Amounts,
    findReservation,
    formatResources,
    isEmpty,
    type Labels,
    type Reservation,
    type Scalars,
    subtractAmounts,
    type Volume,
} from "./reservedResources";

/** How long an accepted call may take to show, and an agent that is starting to register, milliseconds. */
const TIMEOUT_MS = 30_000;
const PAUSE_MS = 300;

export interface ReservationInputs {
    readonly hostname: string;
    readonly role: string;
    readonly resources: Scalars;
    readonly ports: readonly NumberRange[];
    readonly labels: Labels;
    readonly volumes: Readonly<Record<string, Volume>>;
    readonly cluster: string;
    /** Only without a cluster. */
    readonly confirmed: boolean;
}

/** @param reservation the one with the volumes */
export const mayLoseVolumes = (wanted: ReservationInputs, reservation = wanted): boolean =>
    wanted.confirmed || hasConsent(wanted, "volumes", nameReservation(reservation));

/** What a change would destroy, without the fix. */
export const describeLoss = (volumes: readonly string[], hostname: string): string =>
    `the data on volume${volumes.length === 1 ? "" : "s"} ${volumes.join(", ")} of ${hostname} would be lost`;

/** The same with the fix, for a volume that left the stack file. */
export const explainLoss = (volumes: readonly string[], { hostname, role, cluster }: ReservationInputs): string =>
    `${describeLoss(volumes, hostname)}\n  fix: put ${volumes.length === 1 ? "it" : "them"} back into the stack file; to lose the data all the same, ${adviseConsent(cluster, "volumes", nameReservation({ role, hostname }))}`;

export class ReservationChange {
    private readonly amounts: Amounts;

    public constructor(
        private readonly api: OperatorApi,
        /** The operator's; undefined where masters do not authenticate. */
        private readonly principal: string | undefined,
        private readonly wanted: ReservationInputs,
    ) {
        this.amounts = { scalars: wanted.resources, ports: mergeRanges(wanted.ports) };
    }

    /** @returns undefined when the agent is not registered */
    public async readReservation(labels: Labels | "any" = this.wanted.labels): Promise<Reservation | undefined> {
        const { hostname, role } = this.wanted;
        const { agents } = await getAgents(this.api);
        return findReservation(agents, { hostname, role, labels, principal: this.principal });
    }

    /** Waits for an agent that is starting. @throws {UserError} when it does not register */
    private waitForAgent(timeoutMs = TIMEOUT_MS): Promise<Reservation> {
        const message = `agent ${this.wanted.hostname} is not registered: nothing can be reserved on it\n  fix: bring the agent back, then run again`;
        return waitFor(
            () => this.readReservation(),
            timeoutMs / 1000,
            () => new UserError(message),
            { pauseMs: PAUSE_MS },
        );
    }

    /** Sends one call and waits until the master reports its effect. */
    private async sendCall(
        type: string,
        agentId: string,
        parts: object,
        isDone: (now: Reservation) => boolean,
    ): Promise<void> {
        const subject = `${this.wanted.hostname}, reservation for ${this.wanted.role}`;
        try {
            await this.api.callOperatorApi(type, { [type.toLowerCase()]: { agent_id: { value: agentId }, ...parts } });
        } catch (error) {
            const needsMore = type.startsWith("RESERVE") || type.startsWith("GROW");
            const fix = needsMore
                ? "tasks use these resources: stop some, drain the agent, or reserve less"
                : "tasks still use it: stop them first";
            throw new UserError(`${subject}: ${(error as Error).message}\n  fix: ${fix}`);
        }
        const hasEffect = async (): Promise<boolean> => {
            const now = await this.readReservation();
            return now !== undefined && isDone(now);
        };
        if (!(await pollUntil(TIMEOUT_MS / 1000, hasEffect, Boolean, { pauseMs: PAUSE_MS })))
            throw new UserError(`${subject}: ${type} was accepted, but has no effect after ${TIMEOUT_MS / 1000} s`);
    }

    private formatResources(amounts: Partial<Amounts>): JsonObject[] {
        const { role, labels } = this.wanted;
        const list = Object.entries(labels).map(([key, value]) => ({ key, value }));
        const reservation = omitUndefined({
            type: "DYNAMIC",
            role,
            principal: this.principal,
            labels: list.length === 0 ? undefined : { labels: list },
        });
        return formatResources({ scalars: {}, ports: [], ...amounts }, reservation);
    }

    private async reserveMissing(agentId: string, present: Reservation): Promise<void> {
        const missing = subtractAmounts(this.amounts, present.total);
        if (isEmpty(missing)) return;
        await this.sendCall("RESERVE_RESOURCES", agentId, { resources: this.formatResources(missing) }, (now) =>
            isEmpty(subtractAmounts(this.amounts, now.total)),
        );
    }

    private async releaseSurplus(agentId: string, present: Reservation, kept: Amounts): Promise<void> {
        const surplus = subtractAmounts(present.total, kept);
        if (isEmpty(surplus)) return;
        await this.sendCall("UNRESERVE_RESOURCES", agentId, { resources: this.formatResources(surplus) }, (now) =>
            isEmpty(subtractAmounts(now.total, kept)),
        );
    }

    private async createVolume(agentId: string, id: string, { sizeMiB, containerPath }: Volume): Promise<void> {
        const [disk] = this.formatResources({ scalars: { disk: sizeMiB } });
        const volume = {
            ...disk,
            disk: {
                persistence: omitUndefined({ id, principal: this.principal }),
                volume: { container_path: containerPath, mode: "RW" },
            },
        };
        await this.sendCall("CREATE_VOLUMES", agentId, { volumes: [volume] }, (now) => now.volumes[id] !== undefined);
    }

    private async resizeVolume(agentId: string, id: string, present: Reservation, sizeMiB: number): Promise<void> {
        const volume = present.volumes[id];
        if (volume === undefined || volume.sizeMiB === sizeMiB) return;
        const isDone = (now: Reservation): boolean => now.volumes[id]?.sizeMiB === sizeMiB;
        const growth = sizeMiB - volume.sizeMiB;
        if (growth > 0) {
            const [addition = {}] = this.formatResources({ scalars: { disk: growth } });
            await this.sendCall("GROW_VOLUME", agentId, { volume: volume.raw, addition }, isDone);
        } else {
            await this.sendCall("SHRINK_VOLUME", agentId, { volume: volume.raw, subtract: { value: -growth } }, isDone);
        }
    }

    private async destroyVolumes(agentId: string, ids: readonly string[], present: Reservation): Promise<void> {
        const volumes = ids.flatMap((id) => present.volumes[id]?.raw ?? []);
        if (volumes.length === 0) return;
        await this.sendCall("DESTROY_VOLUMES", agentId, { volumes }, (now) =>
            ids.every((id) => now.volumes[id] === undefined),
        );
    }

    /** @param declaredBefore ids of the volumes that were declared until now: those no longer wanted are destroyed */
    public async applyInputs(declaredBefore: readonly string[]): Promise<void> {
        const { volumes } = this.wanted;
        const found = await this.waitForAgent();
        const { agentId } = found;
        const obsolete = [...new Set([...declaredBefore, ...Object.keys(volumes)])].filter((id) => {
            const present = found.volumes[id];
            return present !== undefined && present.containerPath !== volumes[id]?.containerPath;
        });
        if (obsolete.length > 0 && !mayLoseVolumes(this.wanted))
            throw new UserError(explainLoss(obsolete, this.wanted));
        await this.destroyVolumes(agentId, obsolete, found);
        await this.reserveMissing(agentId, await this.waitForAgent());
        // Volumes that shrink go first, because others may need their space.
        const growthOf = ([id, { sizeMiB }]: [string, Volume]): number => sizeMiB - (found.volumes[id]?.sizeMiB ?? 0);
        for (const [id, volume] of Object.entries(volumes).sort((a, b) => growthOf(a) - growthOf(b))) {
            const present = await this.waitForAgent();
            if (present.volumes[id] === undefined) await this.createVolume(agentId, id, volume);
            else await this.resizeVolume(agentId, id, present, volume.sizeMiB);
        }
        await this.releaseSurplus(agentId, await this.waitForAgent(), this.amounts);
    }

    public async removeReservation(): Promise<void> {
        const { hostname, cluster } = this.wanted;
        const found = await this.waitForAgent(0);
        const ids = Object.keys(found.volumes);
        if (ids.length > 0 && !mayLoseVolumes(this.wanted))
            throw new UserError(
                `${describeLoss(ids, hostname)}\n  fix: put the reservation back into the stack file; to lose the data all the same, ${adviseConsent(cluster, "volumes", nameReservation(this.wanted))}`,
            );
        await this.destroyVolumes(found.agentId, ids, found);
        await this.releaseSurplus(found.agentId, await this.waitForAgent(0), { scalars: {}, ports: [] });
    }
}

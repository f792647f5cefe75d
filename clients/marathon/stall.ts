/** Recognizes an update that will never end: Marathon 1.11 (TaskReplaceActor) does not replace a new instance whose agent was lost. */
import type { DefinitionKind, MarathonClient } from "./client";
import { isResident } from "../../definitions/marathon/defaults";
import { upgradeLimitsOf } from "../../definitions/marathon/upgrade";
import { listInstances } from "./instances";
import type { AppStatus } from "./status";

/** How many times a stalled update is started again. */
export const MAX_RESTARTS = 3;

export class Stall {
    private checkedAt = Date.now();
    private wasIdle = false;

    public constructor(
        private readonly client: MarathonClient,
        private readonly target: { readonly kind: DefinitionKind; readonly id: string },
        private readonly intervalMs: number,
    ) {}

    public noteProgress(): void {
        this.checkedAt = Date.now();
        this.wasIdle = false;
    }

    /** One look is not enough: it may fall between two of Marathon's steps. */
    public async isConfirmed(status: AppStatus): Promise<boolean> {
        if (Date.now() - this.checkedAt < this.intervalMs) return false;
        const { wasIdle } = this;
        this.wasIdle = await this.isIdle(status);
        this.checkedAt = Date.now();
        return wasIdle && this.wasIdle;
    }

    /** Whether a new instance is missing and has room, while none starts, waits or ends. */
    private async isIdle({ definition, deployments, instances, running, newest }: AppStatus): Promise<boolean> {
        const { kind, id } = this.target;
        const isMissing = newest !== undefined && newest.running < instances && newest.healthy === newest.running;
        if (!isMissing || deployments.length === 0 || isResident(definition)) return false;
        const hasRoom = running < instances || (running === instances && upgradeLimitsOf(definition).extra > 0);
        if (!hasRoom || (await this.client.getQueueStatus(id)).waiting > 0) return false;
        const listed = await listInstances(this.client, kind, id);
        return listed.every(({ state }) => state === "healthy" || state === "unchecked");
    }
}

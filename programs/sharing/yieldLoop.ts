/** Surveys the site regularly, and passes the notices of {@link Yielding} on to the workers. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Scheduler } from "../../clients/scheduler";
import { groupBy } from "../../common/groupBy";
import { formatCount } from "../../common/wording";
import type { FrameworkParts } from "../service/framework";
import { readMaster } from "../service/readMaster";
import { type NoticeSender, sendNotice } from "./notices";
import { connectQueue } from "./queues";
import type { Occupant } from "./room";
import type { SharingConfig } from "./settings";
import { type Survey, Surveyor } from "./survey";
import type { Notice } from "./yielding";

const INTERVAL_MS = 5000;
const MAX_INTERVAL_MS = 60_000;
/** On a large site, surveys take at most a tenth of the master's time. */
const PAUSE_FACTOR = 10;
const RETRY_MS = 250;

const VERBS: Readonly<Record<Notice["kind"], string>> = { finish: "asked to leave", evict: "evicted" };

export interface YieldingTracker {
    readonly takesTurns: boolean;
    /** False while it has no workers and wants none. */
    readonly isBusy: boolean;
    isPaused(nowMs: number): boolean;
    listOccupants(nowMs: number): Occupant[];
    review(survey: Survey | undefined, occupants: readonly Occupant[], nowMs: number): Notice[];
}

export class YieldLoop {
    public readonly surveyor: Surveyor;
    private isStopped = false;
    private pauseMs = INTERVAL_MS;

    public constructor(
        private readonly parts: FrameworkParts & { readonly config: SharingConfig },
        private readonly scheduler: Pick<Scheduler, "master"> & NoticeSender,
        private readonly tracker: YieldingTracker,
    ) {
        const read = (path: string): Promise<unknown> => this.readAndPace(path);
        this.surveyor = new Surveyor({
            readMaster: read,
            readsRoles: tracker.takesTurns,
            queues: parts.config.queues.map((queue) => connectQueue(queue, read)),
            agentKinds: parts.config.agentKinds,
        });
    }

    private async readAndPace(path: string): Promise<unknown> {
        const startMs = Date.now();
        const answer = await readMaster(this.scheduler.master, path, this.parts);
        this.pauseMs = Math.max(this.pauseMs, Math.min(MAX_INTERVAL_MS, PAUSE_FACTOR * (Date.now() - startMs)));
        return answer;
    }

    private async review(): Promise<void> {
        const { tracker, scheduler } = this;
        // Before the survey: a worker that ends meanwhile must not be missing from both the workers and the free room.
        const occupants = tracker.listOccupants(Date.now());
        const survey = await this.surveyor.survey(Date.now());
        if (this.isStopped) return;
        const notices = tracker.review(survey, occupants, Date.now());
        const describe = ({ kind, occupant, reason }: Notice): string =>
            `of ${occupant.project} ${VERBS[kind]} ${reason}`;
        for (const [text, same] of groupBy(notices, describe))
            this.parts.log(`${formatCount(same.length, "worker")} ${text}`);
        // The next review repeats a notice that is lost.
        await Promise.allSettled(notices.map((notice) => sendNotice(scheduler, notice)));
    }

    /** Returns after {@link stop}. */
    public async run(): Promise<void> {
        while (!this.isStopped) {
            const isDue =
                this.scheduler.master !== undefined && this.tracker.isBusy && !this.tracker.isPaused(Date.now());
            this.pauseMs = isDue ? INTERVAL_MS : RETRY_MS;
            if (isDue) await this.review().catch((error: unknown) => this.parts.log(`survey failed: ${String(error)}`));
            await sleep(this.pauseMs, undefined, { ref: false });
        }
    }

    public stop(): void {
        this.isStopped = true;
    }
}

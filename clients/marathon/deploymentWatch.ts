/** Waits for deployments: until all instances of an app or pod run the new version and are healthy. */
import { endWaitIfCancelled } from "../../common/cancellation";
import type { Accepted } from "./changes";
import type { DefinitionKind, MarathonClient } from "./client";
import { CrashLoop } from "./crashLoop";
import { Deadline, type DeadlineTarget } from "./deadline";
import { countOld, explainDelay, explainExits, formatProgress, isNewestServing } from "./progress";
import { type ServingTarget, type ServingVerdict, ServingWatch } from "./servingWatch";
import { Stall } from "./stall";
import type { AppStatus } from "./status";

export interface DeploymentTarget extends DeadlineTarget {
    readonly kind: DefinitionKind;
    readonly id: string;
    readonly accepted: Accepted;
    /** An update is late once its tasks have kept failing for this long, with none healthy. @default - only after `timeoutSec` */
    readonly crashLoopSec?: number;
    /** Returns the fields in which the live definition differs from the one that was sent. */
    readonly findDifferences: (status: AppStatus) => readonly string[];
    /** The load balancers that must serve it. @default - Marathon's word counts */
    readonly balancers?: ServingTarget | undefined;
}

export type Outcome =
    | { readonly kind: "done"; readonly status: AppStatus }
    | {
          /** `unconfirmed`: it runs, but no load balancer answers. */
          readonly kind: "late" | "gone" | "superseded" | "unconfirmed";
          readonly reason: string;
          /** Only old instances hold it up. @default false */
          readonly isServing?: boolean;
          /** Only another update can complete it. @default false */
          readonly isStalled?: boolean;
          /** The load balancers do not serve its new tasks. @default false */
          readonly isUnserved?: boolean;
          /** The last task of the new version that has failed. @default - none is known */
          readonly failedTask?: string | undefined;
      };

/** Longest time between two reads when no event arrives. */
const POLL_MS = 1500;
const PROGRESS_MS = 2000;
/** Shortest time between two reads of the deployments, however many events arrive. */
const REST_MS = 250;

/** Whether all instances run and are healthy, and no deployment is changing them. */
export function isHealthy({ instances, running, healthy, unhealthy, deployments }: AppStatus): boolean {
    return deployments.length === 0 && running === instances && healthy === instances && unhealthy === 0;
}

/** For how many polling intervals tasks must keep running, unless they have answered a check on a port. */
const PROBATION_POLLS = 2;
/** Polling intervals between two looks at an update without progress. */
const STALL_POLLS = 5;
/** Polling intervals between two looks at the masters. */
const MASTER_POLLS = 20;
const STALLED = "Marathon has stopped starting instances, which happens when a new instance is lost with its agent";

/** Marathon ends a deployment as soon as tasks without a health check have started, even if they exit at once. */
class Probation {
    /** Whether a task has ended during it. */
    public hasFailed = false;
    private start: { readonly at: number; readonly restartMark?: string } | undefined;

    public constructor(private readonly durationMs: number) {}

    public get isRunning(): boolean {
        return this.start !== undefined;
    }

    /** @param status undefined unless all instances are healthy */
    public isPassed(status: AppStatus | undefined): boolean {
        if (status === undefined || (this.start !== undefined && this.start.restartMark !== status.restartMark)) {
            this.hasFailed ||= this.isRunning;
            this.start = undefined;
            return false;
        }
        const hasAnswered = status.app?.healthChecks.some(({ protocol }) => protocol !== "COMMAND") === true;
        if (status.instances === 0 || hasAnswered) return true;
        this.start ??= { at: Date.now(), restartMark: status.restartMark };
        return Date.now() - this.start.at >= this.durationMs;
    }
}

/** Watches the deployments of one Marathon. All callers share its requests. */
export class DeploymentWatch {
    private readonly wakeUps = new Set<() => void>();
    private reading: Promise<ReadonlySet<string>> | undefined;
    private stopListening: (() => void) | undefined;
    private callers = 0;

    public constructor(
        private readonly client: MarathonClient,
        private readonly pollMs = POLL_MS,
        private readonly restMs = REST_MS,
    ) {}

    private async isRunning(deploymentId: string | undefined): Promise<boolean> {
        if (deploymentId === undefined) return false;
        this.reading ??= this.readDeployments().finally(() => (this.reading = undefined));
        return (await this.reading).has(deploymentId);
    }

    private async readDeployments(): Promise<ReadonlySet<string>> {
        await new Promise((resolve) => setTimeout(resolve, this.restMs));
        return new Set((await this.client.listDeployments()).map(({ id }) => id));
    }

    /** Waits for the next event, but not longer than the polling interval, or a share of it. */
    private waitForEvent(share = 1): Promise<void> {
        return new Promise((resolve) => {
            const wakeUp = (): void => {
                clearTimeout(timer);
                this.wakeUps.delete(wakeUp);
                resolve();
            };
            const timer = setTimeout(wakeUp, this.pollMs * share);
            this.wakeUps.add(wakeUp);
        });
    }

    /** Listens to Marathon's events while any caller waits. */
    private async listenDuring<T>(work: () => Promise<T>): Promise<T> {
        if (this.callers++ === 0)
            this.stopListening = this.client.events.addListener(() => [...this.wakeUps].forEach((wakeUp) => wakeUp()));
        try {
            return await work();
        } finally {
            if (--this.callers === 0) this.stopListening?.();
        }
    }

    /** Waits for a deployment to end. @returns false when it still runs after the time-out */
    public waitUntilGone(deploymentId: string | undefined, timeoutSec: number): Promise<boolean> {
        return this.waitUntil(async () => !(await this.isRunning(deploymentId)), timeoutSec);
    }

    /** Tests a condition after each event. @returns false when it does not hold after the time-out */
    public waitUntil(condition: () => Promise<boolean>, timeoutSec: number): Promise<boolean> {
        const deadline = Date.now() + timeoutSec * 1000;
        return this.listenDuring(async () => {
            while (!(await condition())) {
                if (Date.now() > deadline) return false;
                endWaitIfCancelled("Marathon has not finished the change");
                await this.waitForEvent();
            }
            return true;
        });
    }

    /** Waits until the target is healthy, fails or times out, and logs its progress. */
    public waitForOutcome(target: DeploymentTarget): Promise<Outcome> {
        return this.listenDuring(() => this.followTarget(target));
    }

    private async followTarget(target: DeploymentTarget): Promise<Outcome> {
        const { kind, id, accepted, timeoutSec, crashLoopSec = Infinity } = target;
        const crashLoop = new CrashLoop(id, target.log);
        const deadline = new Deadline(target, MASTER_POLLS * this.pollMs);
        const stall = new Stall(this.client, target, STALL_POLLS * this.pollMs);
        let lastProgress = "";
        let lastReadAt = 0;
        let unexpectedReads = 0;
        let looksAtBalancers = 0;
        // A pod shows its last failure only until it starts again.
        let lastFailure: AppStatus["lastFailure"];
        const probation = new Probation(PROBATION_POLLS * this.pollMs);
        const serving = target.balancers && new ServingWatch(target.balancers, this.pollMs);
        for (;;) {
            const isDeploying = await this.isRunning(accepted.deploymentId);
            const isLate = deadline.hasPassed;
            if (!isDeploying || isLate || Date.now() - lastReadAt > PROGRESS_MS) {
                const status = await this.client.getStatus(kind, id);
                lastReadAt = Date.now();
                lastFailure = status?.lastFailure ?? lastFailure;
                const progress = status === undefined ? "" : formatProgress(status);
                if (progress !== "" && progress !== lastProgress) target.log(progress);
                if (progress !== lastProgress) stall.noteProgress();
                lastProgress = progress;
                if (status !== undefined) crashLoop.observe(status);
                if (status !== undefined) await deadline.observe(status);
                if (crashLoop.hasLasted(crashLoopSec))
                    return {
                        kind: "late",
                        reason: explainExits(lastFailure, crashLoopSec),
                        failedTask: lastFailure?.taskId,
                    };
                if (status !== undefined && (await stall.isConfirmed(status)))
                    return { kind: "late", reason: STALLED, isStalled: true };
                let isComplete = false;
                if (!isDeploying) {
                    const differences = status && target.findDifferences(status);
                    const isExpected = differences?.length === 0;
                    // A new leader may return an old state once.
                    unexpectedReads = isExpected ? 0 : unexpectedReads + 1;
                    if (unexpectedReads > 1) return describeUnexpected(id, differences);
                    const isReady = status !== undefined && isExpected && isHealthy(status) && countOld(status) === 0;
                    isComplete = probation.isPassed(isReady ? status : undefined);
                }
                const verdict = status && (await serving?.judge(status, isComplete));
                const outcome = status && concludeServing(verdict, status, isComplete, isLate);
                // The display keeps a resource's last message.
                if (outcome?.kind === "done" && looksAtBalancers > 0) target.log("the load balancers serve it");
                if (outcome !== undefined) return outcome;
                if (isComplete && looksAtBalancers++ === 0) target.log("waits for the load balancers");
                if (isLate && !isComplete && !probation.isRunning) {
                    const detailed = await this.client.getDetailedStatus(kind, id);
                    const reason = probation.hasFailed
                        ? explainExits(lastFailure, timeoutSec)
                        : await explainDelay(this.client, id, detailed && { ...detailed, lastFailure }, timeoutSec);
                    const isServing =
                        detailed !== undefined &&
                        !probation.hasFailed &&
                        countOld(detailed) > 0 &&
                        isNewestServing(detailed);
                    return {
                        kind: "late",
                        reason: reason + deadline.cause,
                        isServing,
                        failedTask: lastFailure?.taskId,
                    };
                }
            }
            endWaitIfCancelled(`Marathon goes on deploying ${id}, and nothing rolls it back if that fails`);
            // No event tells that the load balancers have caught up, which usually takes a fraction of a second.
            await this.waitForEvent(looksAtBalancers === 0 ? 1 : Math.min(1, looksAtBalancers / 20));
        }
    }
}

/** @returns undefined while the deployment goes on */
function concludeServing(
    verdict: ServingVerdict | undefined,
    status: AppStatus,
    isComplete: boolean,
    isLate: boolean,
): Outcome | undefined {
    if (verdict === undefined || verdict.kind === "served") return isComplete ? { kind: "done", status } : undefined;
    if (!verdict.isFinal && !(isComplete && isLate)) return undefined;
    const { kind, reason } = verdict;
    return kind === "unconfirmed" ? { kind, reason } : { kind: "late", reason, isUnserved: true };
}

/** @param differences undefined when the app or pod no longer exists */
function describeUnexpected(id: string, differences: readonly string[] | undefined): Outcome {
    if (differences === undefined)
        return { kind: "gone", reason: `${id} no longer exists: it was deleted, or its deployment was cancelled` };
    return {
        kind: "superseded",
        reason: `the deployment ended, but ${id} differs from the declaration (${differences.join(", ")}): the deployment was cancelled, or ${id} was changed`,
    };
}

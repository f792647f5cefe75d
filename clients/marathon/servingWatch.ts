/** Decides, during one deployment of an app, whether the load balancers serve its new tasks. */
import { adviseOn, type AppServing, type BalancerAnswer, listDead, nameBalancer, type Obstacle } from "./serving";
import { truncateVersion } from "./client";
import type { AppStatus } from "./status";

export interface ServingTarget {
    readonly ask: () => Promise<BalancerAnswer[]>;
    /** Apps of the same stack that may keep an address of this one, which then stands by. */
    readonly sharesWith: readonly string[];
    readonly warn: (line: string) => void;
}

export type ServingVerdict =
    | { readonly kind: "served" }
    | {
          /** `unconfirmed`: no load balancer answers, which another version would not change. */
          readonly kind: "unserved" | "unconfirmed";
          readonly reason: string;
          /** Waiting will not help. */
          readonly isFinal: boolean;
      };

/** Polling intervals for which a load balancer may disagree with Marathon, or with another one. HAProxy checks every 2 s. */
const GRACE_POLLS = 7;
/** Polling intervals for which all load balancers may be silent, as while they restart. */
const SILENT_POLLS = 20;

interface View {
    readonly url: string;
    /** Undefined while it does not know this version. */
    readonly serving: AppServing | undefined;
}

const explain = (obstacle: Obstacle): string =>
    `the load balancers do not serve it: ${obstacle.text}\n  fix: ${adviseOn(obstacle)}`;

/** A task that has passed such a check has started. Any other may still be about to listen. */
const hasCheckOn = ({ app }: AppStatus, index: number): boolean =>
    (app?.healthChecks ?? []).some(
        ({ protocol, port, portIndex }) => protocol !== "COMMAND" && port === undefined && portIndex === index,
    );

export class ServingWatch {
    /** Since when each condition has held. */
    private readonly since = new Map<string, number>();

    public constructor(
        private readonly target: ServingTarget,
        private readonly pollMs: number,
    ) {}

    private hasLasted(condition: string, holds: boolean, limitMs: number): boolean {
        if (!holds) this.since.delete(condition);
        else if (!this.since.has(condition)) this.since.set(condition, Date.now());
        return holds && Date.now() - (this.since.get(condition) ?? 0) >= limitMs;
    }

    private listObstacles({ serving }: View): Obstacle[] {
        const isShared = (one: Obstacle): boolean =>
            one.kind === "taken" && this.target.sharesWith.includes(one.holder);
        return serving?.obstacles.filter((obstacle) => !isShared(obstacle)) ?? [];
    }

    /** @param isComplete Marathon has finished. */
    public async judge(status: AppStatus, isComplete: boolean): Promise<ServingVerdict> {
        if (status.instances === 0) return { kind: "served" };
        const answers = await this.target.ask();
        const changedAt = truncateVersion(status.app?.versionInfo?.lastConfigChangeAt ?? "");
        const views = answers
            .filter((answer) => answer.kind === "serving")
            .map(({ url, apps }) => ({
                url,
                serving: apps.find((one) => truncateVersion(one.changedAt) >= changedAt),
            }));
        const dead = listDead(answers);
        const isSilent = isComplete && dead.length === answers.length;
        const isFinal = this.hasLasted("silent", isSilent, SILENT_POLLS * this.pollMs);
        if (isSilent)
            return {
                kind: "unconfirmed",
                isFinal,
                reason: `it runs, but no load balancer confirms that it is served: ${dead.join(", ")}\n  fix: repair them, and run up again; pulumi-mesos status says more`,
            };
        if (isComplete && views.length === 0) {
            this.target.warn("the load balancers cannot confirm that they serve it until their site is upgraded");
            return { kind: "served" };
        }
        const lagging = views.filter((view) => !this.isServedBy(view, status));
        const isServed = isComplete && lagging.length < views.length;
        if (this.hasLasted("served", isServed, lagging.length === 0 ? 0 : GRACE_POLLS * this.pollMs)) {
            this.warnOfGaps(views, lagging, dead);
            return { kind: "served" };
        }
        return this.judgeObstacles(views, status);
    }

    private isServedBy(view: View, { instances }: AppStatus): boolean {
        const { serving } = view;
        return (
            serving !== undefined && (serving.served ?? instances) >= instances && this.listObstacles(view).length === 0
        );
    }

    private judgeObstacles(views: readonly View[], status: AppStatus): ServingVerdict {
        const blocking = views.map((view) =>
            this.listObstacles(view).find(({ kind }) => kind !== "failing" || view.serving?.served === 0),
        );
        const obstacle = blocking.includes(undefined) ? undefined : blocking[0];
        let limitMs = 0;
        if (obstacle?.kind === "failing")
            limitMs = hasCheckOn(status, obstacle.portIndex) ? GRACE_POLLS * this.pollMs : Infinity;
        const isFinal = this.hasLasted("blocked", obstacle !== undefined, limitMs);
        const first = obstacle ?? views.flatMap((view) => this.listObstacles(view))[0];
        const reason = first === undefined ? "the load balancers do not serve all of its new tasks" : explain(first);
        return { kind: "unserved", reason, isFinal };
    }

    private warnOfGaps(views: readonly View[], lagging: readonly View[], dead: readonly string[]): void {
        const describeLag = (view: View): string =>
            `${nameBalancer(view.url)} (${this.listObstacles(view)[0]?.text ?? "it lacks the new tasks"})`;
        const others = [...lagging.map(describeLag), ...dead];
        if (others.length > 0) this.target.warn(`served, but not by the load balancer ${others.join(", ")}`);
        const served = views.find((view) => !lagging.includes(view));
        for (const { text } of served?.serving?.obstacles ?? [])
            this.target.warn(`on standby: ${text}, until that app releases it`);
    }
}

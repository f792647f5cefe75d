/** What a release manager does with a version, which they name by its tag or by one of its runs. */
import type { Subject } from "../../../../clients/releases/client";
import { type Entry, isWithdrawn } from "../../../../clients/releases/ledger";
import {
    type Authorship,
    isNegative,
    isPending,
    type PublishedRun,
    RELEASE_ACTIONS,
    type ReleaseAction,
} from "../../../../clients/releases/types";
import { abbreviateList } from "../../../../common/wording";
import { isCandidate } from "../delivery/release";
import type { Ledger } from "./ledger";
import { queueFor } from "./rules";
import { positionAfter } from "./succession";
import type { TagFollower } from "./tags";

/** An HTTP status, and sentences for the release manager. */
export type Outcome = readonly [status: number, text: string];
type Follower = Pick<TagFollower, "build" | "hasSeen" | "request" | "queue">;

const IRREVERSIBLE = "was withdrawn, which cannot be undone. Build a new version.";

const nameOf = ({ run, version }: Pick<Entry, "run" | "version">): string => `${run} (${version})`;
const listPending = ({ verdicts }: Entry): string[] =>
    Object.keys(verdicts).filter((name) => isPending(verdicts[name]));

function describeLatest(runs: readonly (PublishedRun & Entry)[], build: string, changed?: Entry): string {
    const latest = runs.find(({ isLatest }) => isLatest);
    if (latest === undefined) return `${build} has no latest run now.`;
    if (latest.run === changed?.run) return "It is now the latest run.";
    const twin = latest.contents === changed?.contents ? ", which has the same packages" : "";
    return `The latest run is ${nameOf(latest)}${twin}.`;
}

function describeFallout(runs: readonly PublishedRun[], withdrawn: readonly string[]): string[] {
    const doubted = runs.filter(
        ({ restsOn = "", standing }) => withdrawn.includes(restsOn) && standing !== "withdrawn",
    );
    const names = abbreviateList(doubted.map(({ tag, run }) => tag ?? run)).join(", ");
    const users = runs.flatMap(({ run, usedBy = [] }) => (withdrawn.includes(run) ? usedBy : []));
    return [
        ...(doubted.length === 0
            ? []
            : [
                  `These runs passed only because they agree with the withdrawn run: ${names}.`,
                  "Withdraw them too, or validate them again with --retry. If they are right, confirm them with --accept.",
              ]),
        ...(users.length === 0
            ? []
            : [`These productions use the withdrawn run, and will start no more jobs: ${users.join(", ")}.`]),
    ];
}

export class Decisions {
    public constructor(
        private readonly ledger: Ledger,
        private readonly followers: readonly Follower[],
    ) {}

    /** Grows with each decision that has an effect. */
    public countEffects(): number {
        return this.followers.reduce((sum, { queue }) => sum + queue.length, this.ledger.changes);
    }

    /** Those that would change something. */
    public listActions(published: PublishedRun & Entry): ReleaseAction[] {
        if (isWithdrawn(published)) return [];
        if (this.ledger.hold !== undefined) return ["withdraw"];
        const { isLatest, decision, restsOn } = published;
        const isDone = (action: ReleaseAction): boolean =>
            action === "accept" ? decision !== undefined && restsOn === undefined : action === "promote" && isLatest;
        return RELEASE_ACTIONS.filter((action) => !isDone(action) && this.findRefusal(action, published) === undefined);
    }

    /** What a decision depends on, as a word for forms. @returns undefined for an unknown run, and a tag that has not failed */
    public describeState(subject: Subject): string | undefined {
        if ("tag" in subject) {
            const { build, tag } = subject;
            const isQueued = this.followerOf(build)?.queue.some((queued) => queued.tag === tag) === true;
            return isQueued ? undefined : this.ledger.listFailedTags(build).find((one) => one.tag === tag)?.failedRun;
        }
        const published = this.ledger.find(subject.run);
        if (published === undefined) return undefined;
        const { isLatest, standing, decision, round = 0, verdicts } = published;
        const states = Object.values(verdicts).map((verdict) => (isPending(verdict) ? "pending" : verdict.state));
        return [isLatest ? "latest" : standing, decision?.kind ?? "undecided", round, ...states].join("-");
    }

    public decide(action: ReleaseAction, subject: Subject, author: Authorship): Outcome {
        const { ledger } = this;
        if (ledger.hold !== undefined && action !== "withdraw")
            return [409, `Only withdrawals are possible at the moment: ${ledger.hold}.`];
        if ("tag" in subject) return this.decideOnTag(action, subject.build, subject.tag, author);
        const entry = ledger.findEntry(subject.run);
        return entry === undefined
            ? [404, "The store has no such published run."]
            : this.decideOnRun(action, entry, author);
    }

    private followerOf(build: string): Follower | undefined {
        return this.followers.find((follower) => follower.build === build);
    }

    private decideOnTag(action: ReleaseAction, build: string, tag: string, author: Authorship): Outcome {
        const { ledger } = this;
        const record = ledger.findTag(build, tag);
        const runs = ledger.entriesOf(build).filter((entry) => entry.tag === tag);
        // A typo must not withdraw a version that has yet to be tagged.
        if (record === undefined && runs.length === 0 && this.followerOf(build)?.hasSeen(tag) !== true)
            return [404, `${build} has no published run or followed tag "${tag}".`];
        if (action === "withdraw") {
            if (record?.withdrawal === undefined) {
                ledger.saveTag(build, { ...record, tag, withdrawal: { ...author, kind: "withdraw" } });
                ledger.log(`${build}: the tag ${tag} is withdrawn by ${author.by}`);
            }
            return this.report(build, `${tag} of ${build} is withdrawn.`, runs);
        }
        if (record?.withdrawal !== undefined) return [409, `${tag} ${IRREVERSIBLE}`];
        const entry = runs.find((one) => !isWithdrawn(one));
        if (entry !== undefined) return this.decideOnRun(action, entry, author);
        if (action === "retry") return this.buildAgain(build, tag);
        return [409, `${build} has no run of ${tag} to ${action}. Build it with --retry.`];
    }

    /** @returns why the action does not apply to the run */
    private findRefusal(action: ReleaseAction, entry: Entry): string | undefined {
        const { ledger } = this;
        const { build, run, tag, verdicts, restsOn, decision } = entry;
        const lost = `The store no longer has the packages of ${run}.`;
        if (action === "withdraw") return undefined;
        if (isWithdrawn(entry)) return `${run} ${IRREVERSIBLE}`;
        if (action === "promote") {
            const standing = ledger.standingOf(entry);
            if (standing !== "released") return `${run} is ${standing}, and only a released run can be the latest.`;
            if (isCandidate(entry))
                return `${run} was built with other options than the declared ones, so it cannot be the latest.`;
            return ledger.isStored(run) ? undefined : lost;
        }
        const pending = listPending(entry);
        if (pending.length > 0) return `${run} has no verdict from ${pending.join(", ")} yet.`;
        const isDoubted = restsOn !== undefined || Object.values(verdicts).some(isNegative);
        if (action === "accept")
            return isDoubted || decision !== undefined ? undefined : `${run} has no negative verdict to accept.`;
        if (ledger.isStored(run))
            return isDoubted && decision === undefined
                ? undefined
                : `${run} is released, so there is nothing to retry.`;
        if (tag === undefined) return lost;
        return this.followerOf(build) === undefined ? `${build} no longer follows tags.` : undefined;
    }

    private decideOnRun(action: ReleaseAction, entry: Entry, author: Authorship): Outcome {
        const refusal = this.findRefusal(action, entry);
        if (refusal !== undefined) return [409, refusal];
        if (action === "withdraw") {
            const decision = isWithdrawn(entry) ? entry.decision : { ...author, kind: action };
            return this.change(entry, { decision }, "withdrawn", author);
        }
        if (action === "promote") {
            const position = positionAfter(this.ledger.entriesOf(entry.build));
            return this.change(entry, { promotion: author, position }, "promoted", author);
        }
        return action === "accept" ? this.accept(entry, author) : this.retry(entry, author);
    }

    private accept(entry: Entry, author: Authorship): Outcome {
        const decision = entry.decision ?? { ...author, kind: "accept" };
        const changes = entry.restsOn === undefined ? { decision } : { decision, restsOn: undefined };
        return this.change(entry, changes, "accepted", author);
    }

    private retry(entry: Entry, author: Authorship): Outcome {
        const { build, run, tag, verdicts, restsOn, waitFor, round = 0 } = entry;
        if (tag !== undefined && !this.ledger.isStored(run)) return this.buildAgain(build, tag);
        const names = Object.keys(verdicts).filter((name) => restsOn !== undefined || isNegative(verdicts[name]));
        const changes = {
            round: round + 1,
            verdicts: { ...verdicts, ...queueFor(names) },
            isReleased: entry.isReleased && !names.some((name) => waitFor.includes(name)),
            restsOn: undefined,
        };
        return this.change(entry, changes, "queued for another validation", author);
    }

    private buildAgain(build: string, tag: string): Outcome {
        const follower = this.followerOf(build);
        if (follower === undefined) return [409, `${build} no longer follows tags.`];
        follower.request(tag);
        return [200, `${tag} is queued for ${build}.`];
    }

    private change(entry: Entry, changes: Partial<Entry>, outcome: string, { by }: Authorship): Outcome {
        const { ledger } = this;
        ledger.save({ ...entry, ...changes });
        if (ledger.findEntry(entry.run) !== entry) ledger.log(`${entry.run}: ${outcome} by ${by}`);
        return this.report(entry.build, `${nameOf(entry)} is ${outcome}.`, [entry]);
    }

    private report(build: string, headline: string, changed: readonly Entry[]): Outcome {
        this.ledger.settle(build);
        const runs = this.ledger.list(build);
        const withdrawn = changed.flatMap(({ run }) =>
            runs.some((one) => one.run === run && isWithdrawn(one)) ? run : [],
        );
        return [
            200,
            [headline, describeLatest(runs, build, changed[0]), ...describeFallout(runs, withdrawn)].join("\n"),
        ];
    }
}

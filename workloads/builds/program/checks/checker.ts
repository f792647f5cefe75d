/**
 * Checks the pull requests of one repository: reads them from the forge, has the builds launched, and posts their statuses. It
 * is part of the store, so that the code of a pull request cannot read the forge's token.
 */
import { readFileSync } from "node:fs";
import { openGithubRepository } from "../../../../clients/forge/github";
import { openGitlabRepository } from "../../../../clients/forge/gitlab";
import type { CommitStatus, PullRequest, Repository } from "../../../../clients/forge/pulls";
import { RequestError } from "../../../../clients/forge/request";
import { tryReadJson, writeText } from "../../../../programs/service/files";
import { messageOf } from "../../../../programs/service/process";
import { formatJson } from "../../../../programs/service/statusServer";
import type { Launcher } from "../launcher/launcher";
import type { RunRecord } from "../runs";
import type { CheckConfig } from "../settings";
import { type Assignment, type Check, CheckQueue } from "./queue";
import { Runners, type RunUse } from "./runners";

const WORST_FIRST: readonly Check["state"][] = ["failed", "error", "held", "queued", "running", "passed"];

/** A forge keeps one status for each commit and context. @returns the checks of open requests that share it, the worst first */
function listSharing(checks: readonly Check[], { pull, build }: Check): Check[] {
    return checks
        .filter((other) => other.state !== "cancelled" && other.build === build && other.pull.commit === pull.commit)
        .sort((a, b) => WORST_FIRST.indexOf(a.state) - WORST_FIRST.indexOf(b.state));
}

/** @param storeUrl the store's page */
function describeCheck(
    { pull, state, reason = "", run }: Check,
    repository: Repository,
    storeUrl: string,
): Omit<CommitStatus, "context"> {
    const descriptions = {
        held: repository.describeApproval(pull),
        queued: "Waiting for a builder",
        running: "Running",
        passed: "Passed",
        failed: reason,
        error: `Could not run: ${reason}`,
        cancelled: "Cancelled: the pull request has changed or is closed",
    };
    return {
        state: state === "held" || state === "queued" ? "pending" : state,
        description: descriptions[state],
        url: `${storeUrl}/${run === undefined ? "" : `results/${run}/`}`,
    };
}

export interface CheckerOptions {
    readonly config: CheckConfig;
    /** Keeps the queue across restarts. */
    readonly file: string;
    /** The store's page. */
    readonly url: string;
    readonly lostSec: number;
    readonly runs: {
        findRun(name: string): RunRecord | undefined;
        findLaunchedRun(build: string, id: string): RunRecord | undefined;
    };
    readonly now: () => number;
    readonly log: (line: string) => void;
}

export interface TokenStatus {
    readonly check: string;
    readonly isRefused: boolean;
}

/** Approvals are read when a pull request has changed, and after this time: somebody may have become a member. */
const APPROVAL_INTERVAL_MS = 900_000;

/** The token cannot be sent at all. */
class TokenError extends Error {}

/** Rate limits have the status 429 here, whatever the forge has answered. */
const isRefusal = (error: unknown): boolean =>
    error instanceof TokenError || (error instanceof RequestError && [401, 403].includes(error.status));

export class Checker {
    private readonly queue: CheckQueue;
    /** By build. */
    private readonly runners = new Map<string, Runners>();
    /** By the step that has failed. */
    private readonly errors = new Map<string, string>();
    /** Steps for which the forge has refused the token, and has not accepted it since. */
    private readonly refusedSteps = new Set<string>();
    /** Pull requests that had no approval, each with the time of its last change. */
    private readonly unapproved = new Set<string>();
    private readonly dueMs = { pulls: 0, approvals: 0, forge: 0 };

    public constructor(private readonly options: CheckerOptions) {
        const { config, file, lostSec } = options;
        const builds = config.builds.map(({ build }) => build);
        this.queue = new CheckQueue(
            { builds, retrySec: config.retrySec, lostSec },
            tryReadJson(file) as Check[] | undefined,
        );
        for (const { job, build } of config.builds)
            this.runners.set(build, new Runners(job, (id) => this.useOf(build, id)));
    }

    public get checks(): readonly Check[] {
        return this.queue.checks;
    }

    public get troubles(): string[] {
        const warnings = this.queue.checks.flatMap(({ pull, state, isUnseen, warning }) => {
            const subject = `request ${pull.number} of ${this.options.config.repository}`;
            if (isUnseen === true && (state === "failed" || state === "error"))
                return `${subject} does not show that its check has failed: the token cannot write to its pipeline`;
            return warning === undefined ? [] : `${subject} ${warning}`;
        });
        return [...this.errors.values(), ...new Set(warnings)];
    }

    public get token(): TokenStatus {
        return { check: this.options.config.name, isRefused: this.refusedSteps.size > 0 };
    }

    public hasBuild(build: string): boolean {
        return this.runners.has(build);
    }

    public claim(build: string, run: string): Assignment | undefined {
        this.runners.get(build)?.noteClaim();
        const assignment = this.queue.claim(build, run, this.options.now());
        this.save();
        return assignment;
    }

    /** Does what is due. A step that fails is reported in `troubles`, and does not hold up the others. */
    public async advance(launcher: Launcher): Promise<void> {
        const { config, runs, now } = this.options;
        this.queue.followRuns((name) => runs.findRun(name), now());
        const isPolling = now() >= Math.max(this.dueMs.pulls, this.dueMs.forge);
        if (isPolling) {
            this.dueMs.pulls = now() + config.everySec * 1000;
            await this.attempt("read pull requests", () => this.readPulls());
        }
        // A forge that refuses requests may be limiting their rate.
        if (now() >= this.dueMs.forge && (isPolling || !this.errors.has("post a status")))
            await this.attempt("post a status", () => this.postStatuses(isPolling));
        for (const [build, runners] of this.runners) {
            const count = Math.min(config.parallel, this.queue.countDemand(build, now()));
            const tasks = this.queue.checks.flatMap((check) =>
                check.build === build && check.state === "running" ? (runs.findRun(check.run ?? "")?.task ?? []) : [],
            );
            await this.attempt(`run ${build}`, () => runners.scaleTo(count, launcher, now(), tasks));
        }
        await this.attempt("save its queue", () => this.save());
    }

    private save(): void {
        writeText(this.options.file, formatJson(this.queue.checks));
    }

    private async attempt(step: string, action: () => Promise<void> | void): Promise<void> {
        try {
            await action();
            this.errors.delete(step);
            this.refusedSteps.delete(step);
        } catch (error) {
            if (isRefusal(error)) this.refusedSteps.add(step);
            if (error instanceof RequestError && error.waitMs !== undefined)
                this.dueMs.forge = this.options.now() + error.waitMs;
            const trouble = `the check ${this.options.config.name} cannot ${step}: ${messageOf(error)}`;
            if (trouble !== this.errors.get(step)) this.options.log(trouble);
            this.errors.set(step, trouble);
        }
    }

    private useOf(build: string, id: string): RunUse {
        const record = this.options.runs.findLaunchedRun(build, id);
        if (record === undefined) return "unknown";
        if (this.queue.findRunning(record.run) !== undefined) return "checking";
        return record.state === "running" || record.state === "lost" ? "obsolete" : "ended";
    }

    /** Reads the token each time, so that a new one applies without a restart. */
    private openRepository(): Repository {
        const { forge, api, repository, tokenFile } = this.options.config;
        const token = readFileSync(tokenFile, "utf8").trim();
        // The error for an invalid header would quote it.
        if (!/^[!-~]+$/.test(token)) throw new TokenError("the token must be one word of ASCII characters");
        // Waiting within a request would hold up the builders; `dueMs.forge` keeps the wait instead.
        const server = { url: api, token, maxWaitMs: 0 };
        return (forge === "github" ? openGithubRepository : openGitlabRepository)(server, repository);
    }

    private async readPulls(): Promise<void> {
        const { config, now } = this.options;
        const repository = this.openRepository();
        const isChecked = ({ isDraft, target }: PullRequest): boolean =>
            !isDraft && config.branches?.includes(target) !== false;
        const pulls = (await repository.listPulls()).filter(isChecked);
        this.queue.followPulls(pulls, now());
        if (now() >= this.dueMs.approvals) {
            this.dueMs.approvals = now() + APPROVAL_INTERVAL_MS;
            this.unapproved.clear();
        }
        for (const pull of pulls) {
            const version = `${pull.number} ${pull.commit} ${pull.updatedAt}`;
            if (!this.queue.isHeld(pull) || this.unapproved.has(version)) continue;
            if (await repository.isApproved(pull, config.trustedUsers)) this.queue.approve(pull, now());
            else this.unapproved.add(version);
        }
    }

    private async postStatus(check: Check, context: string, repository: Repository, isPolling: boolean): Promise<void> {
        const sharing = listSharing(this.queue.checks, check);
        const shown = check.state === "cancelled" ? check : (sharing[0] ?? check);
        const isShared = shown.state !== "cancelled" && sharing.length > 1;
        const current = `${shown.state} ${shown.run ?? ""}${isShared ? ` ${shown.pull.number}` : ""}`;
        // A request with a new pipeline could be merged without a status that holds it back.
        const isSettled = shown.state === "passed" && check.postedTo !== undefined && check.warning === undefined;
        if (check.posted === current && (isSettled || !isPolling)) return;
        const target = await repository.findStatusTarget(check.pull);
        check.warning = target.warning;
        const neighbours = sharing.filter(({ postedTo }) => postedTo === target.id);
        if (check.state === "cancelled" && neighbours.length > 0) return;
        if (check.posted === current && check.postedTo === target.id) return;
        const status = describeCheck(shown, repository, this.options.url);
        const prefix = isShared ? `Request ${shown.pull.number} into ${shown.pull.target}: ` : "";
        const isShown = await target.post({ ...status, context, description: prefix + status.description });
        for (const one of [check, ...neighbours])
            Object.assign(one, { posted: current, postedTo: target.id, isUnseen: isShown ? undefined : true });
    }

    private async postStatuses(isPolling: boolean): Promise<void> {
        const repository = this.openRepository();
        let refusal: RequestError | undefined;
        for (const check of [...this.queue.checks]) {
            const context = this.options.config.builds.find(({ build }) => build === check.build)?.context;
            // Tried once: later, it could overwrite the status of a reopened pull request.
            if (check.state === "cancelled") this.queue.remove(check);
            if (context === undefined) continue;
            try {
                await this.postStatus(check, context, repository, isPolling);
            } catch (error) {
                // These concern one commit only.
                if (!(error instanceof RequestError && [400, 404, 409, 422].includes(error.status))) throw error;
                refusal = error;
            }
        }
        if (refusal !== undefined) throw refusal;
    }
}

/** Supervises a campaign: chooses its run, keeps a manager working on it, and holds tasks back while something that they need is missing. */
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { NEW_RUN, type RunEntry } from "../../../clients/batch/runs";
import type { Action } from "../../../clients/batch/types";
import { RequestLog } from "../../../programs/pages/requestLog";
import { messageOf } from "../../../programs/service/process";
import { hideCommands, type State, type Status, type Summary } from "./api";
import { checkReserve, Requirements } from "./checks";
import { Crashes } from "./crashes";
import { CredentialCopies } from "./credentials";
import { hideOutput, listTroubles, listWarnings } from "./findings";
import { closeRunFolders, prepareFolder, recordRun, stampInputs } from "./folder";
import {
    type ActionAnswer,
    type Hold,
    Manager,
    prepareManager,
    type Progress,
    queryRecord,
    type Target,
} from "./manager";
import { toManagerSettings } from "./managerSettings";
import { Pacer } from "./pacer";
import { type ActionRequest, changesNothing, findChange, listActions, STATE_OF_PHASE } from "./phases";
import { ReleaseFollower } from "./releases/follower";
import { describeEnd, writeReport } from "./report";
import { followsRelease, RunChooser } from "./runChoice";
import { describeOrigin, isOwnRun, listRuns, noteStopped } from "./runRecord";
import { RunWatch } from "./runWatch";
import type { Campaign } from "./settings";
import { Transfers } from "./transfers";
import { WorkerEnds } from "./workerEnds";

const INTERVAL_MS = 1000;
const FOLLOW_SEC = 5;

export interface CampaignOptions {
    /** Returns the same object until the settings change. */
    readonly readCampaign: () => Campaign;
    readonly version: string;
    readonly log: (line: string) => void;
}

/** A manager, and what it has been told. */
interface Session {
    readonly manager: Manager;
    readonly folder: string;
    readonly watch: RunWatch;
    readonly startMs: number;
    campaign: Campaign;
    inputsStamp: number | undefined;
    /** For a new run. */
    requests: number;
    hold?: Hold;
    summary?: Summary;
}

export class CampaignRun {
    public readonly transfers = new Transfers(() => this.session?.folder);
    private session: Session | undefined;
    private requirements = new Requirements();
    private readonly credentials = new CredentialCopies();
    private diskTroubles: readonly string[] = [];
    private readonly crashes = new Crashes();
    private readonly workerEnds = new WorkerEnds();
    private loggedTroubles: readonly string[] = [];
    private python: string | undefined;
    private readonly pacer = new Pacer();

    private readonly options: CampaignOptions;
    private readonly chooser: RunChooser;
    private readonly requests: RequestLog;
    public readonly follower: ReleaseFollower | undefined;

    public constructor(options: CampaignOptions) {
        const { releases, dir } = options.readCampaign();
        this.requests = new RequestLog(join(dir, "requests.json"), options.log);
        this.chooser = new RunChooser(options.readCampaign(), this.pacer.signal);
        const follower = releases && new ReleaseFollower(options.readCampaign, releases, this.chooser);
        this.follower = follower;
        this.options = follower === undefined ? options : { ...options, readCampaign: () => follower.campaign };
    }

    /** @param id the name of a run's folder, or a published run that a validation has worked on */
    public findFolder(id: string): string | undefined {
        const campaign = this.options.readCampaign();
        const name = isOwnRun(campaign, id) ? id : this.follower?.series.findTrial(id)?.folder;
        return name && join(campaign.dir, name);
    }

    public listRuns(): RunEntry[] {
        return listRuns(this.options.readCampaign(), this.session?.folder);
    }

    /** The folder of the current run, once it has a record. */
    public get current(): string | undefined {
        return this.session?.manager.progress && this.session.folder;
    }

    public async query<T>(runFolder: string, ...question: readonly string[]): Promise<T | undefined> {
        const campaign = this.options.readCampaign();
        this.python ??= await prepareManager(campaign);
        return queryRecord({ campaign, python: this.python, runFolder }, question);
    }

    private isUpToDate({ campaign, inputsStamp, requests }: Session, latest: Campaign): boolean {
        return campaign === latest && inputsStamp === stampInputs(latest.work) && requests === this.chooser.requests;
    }

    private get isRefused(): boolean {
        return this.crashes.isFatal || this.requirements.state === "refused";
    }

    private findState(campaign: Campaign): State {
        const { session } = this;
        const progress = session?.manager.progress;
        if (this.isRefused) return "failed";
        if (session === undefined || progress === undefined) return "checking";
        if (progress.phase !== "ended") return STATE_OF_PHASE[progress.phase];
        // The end of a run says nothing about newer settings or inputs.
        if (!this.isUpToDate(session, campaign)) return "checking";
        return session.watch.revise(progress.summary)?.passed === true ? "passed" : "failed";
    }

    /** The troubles that a new run would end. */
    private listChanges(): string[] {
        return this.session?.watch.listTroubles(this.session.manager.progress?.phase === "held") ?? [];
    }

    private listOwnTroubles(): string[] {
        const { requirements, credentials, diskTroubles, crashes } = this;
        return [
            ...crashes.troubles,
            ...this.listChanges(),
            ...requirements.troubles,
            ...(this.follower?.troubles ?? []),
            ...credentials.troubles,
            ...diskTroubles,
        ];
    }

    /** For those without the token. */
    public publicStatus(): Status {
        const progress = this.session?.manager.progress;
        const isPrivate = this.options.readCampaign().isPrivate === true;
        return hideCommands(this.status(progress && isPrivate ? hideOutput(progress) : progress));
    }

    public status(progress = this.session?.manager.progress): Status {
        const { follower, session } = this;
        // Until the manager has moved on to the next published run, its progress is that of the previous one.
        const campaign = (follower && session?.campaign) ?? this.options.readCampaign();
        const { name, work, dir } = campaign;
        const state = this.findState(campaign);
        const planned = work.kind === "production" ? work.jobs : work.inputs.length;
        const troubles = [...this.listOwnTroubles(), ...(progress ? listTroubles(progress, campaign) : [])];
        const { requirements } = this;
        const waits =
            requirements.state === "waiting" ? requirements.troubles.length : Number(progress?.phase === "probing");
        const isWaiting = waits > 0 && waits === troubles.length;
        const idle = session === undefined && isWaiting ? follower?.idle : undefined;
        const total = idle === undefined ? planned : 0;
        const release = campaign.assignment?.release;
        const isJudged = work.kind === "validation" && release !== undefined;
        const remainingSec = state === "running" ? progress?.remainingSec : undefined;
        return {
            name,
            kind: work.kind,
            version: this.options.version,
            state,
            run: this.session?.folder ?? dir,
            origin: session && describeOrigin(session.watch.record),
            offersNewRun: session?.watch.hasReasonForNewRun,
            needsNewRun: this.listChanges().length > 0,
            reading: session === undefined ? this.chooser.digests.reading : undefined,
            release,
            idle,
            decisionUrl: isJudged ? follower?.source.locateDecision(release.run) : undefined,
            actions: listActions(progress, this.isRefused),
            verdicts: work.kind === "validation" ? follower?.series.listVerdicts() : undefined,
            requests: this.requests.latest,
            troubles,
            isWaiting,
            warnings: [
                ...(session?.watch.warnings ?? []),
                ...(follower?.warnings ?? []),
                ...(progress ? listWarnings(progress, campaign) : []),
            ],
            tasks: progress?.tasks ?? { total, done: 0, failed: 0, running: 0, waiting: total, retried: 0 },
            stages: progress?.stages ?? [],
            running: progress?.running ?? [],
            failures: progress?.failures ?? [],
            avoided: progress?.avoided ?? [],
            expectedEnd:
                remainingSec === undefined ? undefined : new Date(Date.now() + remainingSec * 1000).toISOString(),
            summary: state === "checking" ? undefined : session?.watch.revise(progress?.summary),
        };
    }

    private async startNewRun(): Promise<ActionAnswer> {
        const campaign = this.options.readCampaign();
        if (followsRelease(campaign))
            return { status: 409, text: "This validation picks up changed files and inputs automatically." };
        const watch = this.session?.watch;
        await watch?.look();
        if (watch?.hasReasonForNewRun === false)
            return {
                status: 409,
                text: "The campaign's files, inputs and workers have not changed, so no new run is started. Changes to remote inputs are detected only by a verification.",
            };
        this.chooser.giveUpCurrent(campaign);
        if (this.requirements.state === "refused") this.requirements = new Requirements();
        this.pacer.wake();
        return {
            status: 200,
            text: "A new run is starting with the current files, inputs and workers. The earlier results are kept.",
        };
    }

    public async act(action: Action | typeof NEW_RUN, request: ActionRequest): Promise<ActionAnswer> {
        const { task, state, by, reason } = request;
        const text = task === undefined ? action : `${action} ${task}`;
        this.options.log(`requested: ${text}, by ${by}`);
        const change = findChange(request, this.status());
        if (change !== undefined) return { status: 409, text: `${change} Nothing was changed.` };
        const isRepeated =
            task === undefined &&
            action !== NEW_RUN &&
            changesNothing(action, this.session?.manager.progress, this.isRefused);
        const answer = await this.carryOut(action, task === undefined ? {} : { task, state });
        if (answer.status === 200 && !isRepeated) this.requests.add({ by, action: text, reason });
        return answer;
    }

    private async carryOut(action: Action | typeof NEW_RUN, target: Target): Promise<ActionAnswer> {
        if (action === NEW_RUN) return this.startNewRun();
        const isRetry = action === "retry" && target.task === undefined;
        if (isRetry && this.requirements.state === "refused") this.requirements = new Requirements();
        this.pacer.wake();
        if (this.session !== undefined) return this.session.manager.send({ action, ...target });
        return isRetry
            ? { status: 200, text: "The requirements are being checked again." }
            : { status: 409, text: "The campaign has not started." };
    }

    /** Makes {@link serve} return. The next start continues from the finished tasks. */
    public stop(): void {
        this.pacer.stop();
        void this.session?.manager.stop();
    }

    /** Goes on after the campaign's end, because its settings may change, and its owner may retry. */
    public async serve(): Promise<void> {
        void this.followRelease();
        do {
            try {
                const session = await this.openSession();
                if (session !== undefined) await this.supervise(session);
            } catch (error) {
                if (!this.pacer.isStopped) this.options.log(messageOf(error));
                this.crashes.add(messageOf(error));
            }
            await this.session?.manager.stop();
            this.session = undefined;
            this.pacer.forgetEvents();
        } while (await this.pause(this.crashes.pauseMs));
        this.credentials.remove(this.options.readCampaign());
    }

    private async followRelease(): Promise<void> {
        const { follower } = this;
        while (follower !== undefined && !this.pacer.isStopped) {
            const { session } = this;
            const progress = session?.manager.progress;
            await follower.advance(
                session && progress && { folder: session.folder, campaign: session.campaign, progress },
            );
            await sleep((follower.campaign.releases?.everySec ?? FOLLOW_SEC) * 1000);
        }
    }

    /** @returns false if the campaign is stopping */
    private pause(ms = INTERVAL_MS): Promise<boolean> {
        const troubles = this.listOwnTroubles();
        troubles.filter((text) => !this.loggedTroubles.includes(text)).forEach((text) => this.options.log(text));
        this.loggedTroubles = troubles;
        return this.pacer.pause(ms);
    }

    /** Only a new run has its requirements checked here: one that exists may be finished, and need nothing. */
    private async openSession(): Promise<Session | undefined> {
        const { readCampaign, log } = this.options;
        const campaign = readCampaign();
        const inputsStamp = stampInputs(campaign.work);
        mkdirSync(campaign.dir, { recursive: true });
        closeRunFolders(campaign);
        this.requirements = new Requirements();
        const { requests } = this.chooser;
        let run = await this.chooser.find(campaign);
        if (run === undefined || !existsSync(run.path)) {
            while (!(await this.requirements.check(campaign, false))) {
                run = undefined;
                if (!(await this.pause()) || readCampaign() !== campaign) return undefined;
            }
        }
        // The files may have changed during the wait, so the next round looks at them again.
        if (run === undefined) return undefined;
        const python = await prepareManager(campaign);
        this.python = python;
        const record = await prepareFolder(campaign, run, this.options.version);
        if (requests === this.chooser.requests) this.chooser.noteOpened();
        const watch = new RunWatch(run, this.chooser.digests, campaign, record);
        await watch.look();
        log(`${campaign.work.kind} ${campaign.name} is in ${run.path}`);
        const manager = new Manager({ campaign, python, runFolder: run.path, log, onChange: () => this.pacer.wake() });
        this.session = { manager, folder: run.path, watch, startMs: Date.now(), campaign, inputsStamp, requests };
        return this.session;
    }

    /** Returns when the campaign stops, or needs another run. */
    private async supervise(session: Session): Promise<void> {
        const { manager } = session;
        while (await this.pause()) {
            if (manager.failure !== undefined) throw new Error(manager.failure);
            if (manager.progress === undefined) continue;
            this.crashes.noteLife(Date.now() - session.startMs, manager.progress.phase === "ended");
            this.workerEnds.explain(manager, session.campaign);
            if (!(await this.applyChanges(session))) {
                // Even a run that was given up has a verdict, which links to this page.
                if (this.follower !== undefined) writeReport(session.folder, this.publicStatus());
                return;
            }
            const { phase } = manager.progress;
            noteStopped(session.folder, phase === "paused" || phase === "cancelled");
            session.watch.lookIfDue();
            this.reportEnd(session, manager.progress);
            const hold = await this.decideHold(session.campaign, manager.progress);
            if (!isDeepStrictEqual(hold, session.hold)) await manager.send(hold);
            session.hold = hold;
        }
    }

    /** @returns false if they call for another run */
    private async applyChanges(session: Session): Promise<boolean> {
        const campaign = this.options.readCampaign();
        if (this.isUpToDate(session, campaign)) return true;
        const [inputsStamp, requests] = [stampInputs(campaign.work), this.chooser.requests];
        const run = await this.chooser.find(campaign);
        if (run?.path !== session.folder) return false;
        session.watch.campaign = campaign;
        session.watch.record = recordRun(campaign, run, [this.options.version]);
        const areSame = isDeepStrictEqual(campaign.work.requires, session.campaign.work.requires);
        if (this.requirements.state !== "met" || !areSame) this.requirements = new Requirements();
        // New requirements and credentials must be checked before a task starts with them.
        session.hold = { isHeld: true, excuseFailures: session.hold?.excuseFailures ?? false };
        void session.manager.send(session.hold);
        await session.manager.send({ settings: toManagerSettings(campaign, session.folder) });
        session.campaign = campaign;
        session.inputsStamp = inputsStamp;
        session.requests = requests;
        return true;
    }

    private async decideHold(campaign: Campaign, { phase, tasks }: Progress): Promise<Hold> {
        const needsNothing = ["ended", "auditing", "cancelled", "paused"].includes(phase) && tasks.running === 0;
        if (needsNothing) {
            // An audit may find work again, and the manager must not start it without credentials.
            if (this.session?.hold?.isHeld !== false) this.credentials.remove(campaign);
            if (phase === "ended" || this.requirements.state !== "met") this.requirements = new Requirements();
            this.credentials.troubles = [];
            this.diskTroubles = [];
            return { isHeld: true, excuseFailures: false };
        }
        const areMet = await this.requirements.check(campaign, true);
        this.credentials.refresh(campaign, Date.now());
        this.diskTroubles = [...(await checkReserve(campaign.dir)), ...this.transfers.troubles];
        const isDiskFull = this.diskTroubles.length > 0;
        return {
            isHeld:
                !areMet ||
                (this.session?.watch.lacksWorkers === true && tasks.waiting > 0) ||
                isDiskFull ||
                this.credentials.troubles.length > 0 ||
                (this.follower?.troubles.length ?? 0) > 0,
            excuseFailures: isDiskFull || this.credentials.hasExpired,
        };
    }

    private reportEnd(session: Session, { summary }: Progress): void {
        if (summary === undefined || summary === session.summary) return;
        const status = this.publicStatus();
        writeReport(session.folder, { ...status, summary });
        if (!isDeepStrictEqual(summary, session.summary))
            describeEnd(summary, status).forEach((line) => this.options.log(line));
        session.summary = summary;
    }
}

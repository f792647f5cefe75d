/** A validation's work on a release: one run after the other, each compared with the last good one. */
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { findReference, listNeeded, listOpen } from "../../../../clients/releases/selection";
import { hideLine, isPending, type PublishedRun, type Verdict } from "../../../../clients/releases/types";
import { readJson, sha256OfFile, tryReadJson, writeText } from "../../../../programs/service/files";
import { formatJson } from "../../../../programs/service/statusServer";
import type { RunVerdict } from "../api";
import { listPlaceholders } from "../placeholders";
import type { UsedRelease, Validation } from "../settings";
import { NotYet, type ReleaseSource } from "./source";

/** The manager writes it when all tasks are done: the digests of the files that `{reference}` can stand for. */
const COMPARABLE = "_comparable.sha256";
const DEFAULT_KEEP_RUNS = 10;

/** Every run has its verdict. */
export class NothingToValidate extends NotYet {
    /** @param lastGood the version with which the next one will be compared */
    public constructor(
        build: string,
        public readonly lastGood: string | undefined,
    ) {
        super(`waiting for the next run of ${build}`);
    }
}

/** The validation of one published run, with one reference. */
export interface Trial {
    readonly release: UsedRelease;
    /** The name of its folder. It begins with the `basis`, which stands for the validation's settings, files and inputs. */
    readonly folder: string;
    /** `verdict`, or `reference` if it only makes a good run's results again. */
    readonly purpose: "verdict" | "reference";
    /** The run's `round` when it began. @default 0 */
    readonly round?: number | undefined;
    /** The last good run when it began. */
    readonly reference?: string | undefined;
    /** Has the results of `reference`. Without it, tasks compare their inputs with themselves. */
    readonly referenceFolder?: string | undefined;
    /** Why it cannot pass, although such a comparison finds no difference. */
    readonly doubt?: string | undefined;
    readonly outcome: Pick<Verdict, "state" | "text">;
}

/** Earlier versions have stored the last line of a failed task in these texts. */
const hideLines = ({ doubt, outcome, ...trial }: Trial): Trial => ({
    ...trial,
    doubt: doubt && hideLine(doubt),
    outcome: outcome.text === undefined ? outcome : { ...outcome, text: hideLine(outcome.text) },
});

async function hasWholeResults(folder: string): Promise<boolean> {
    const list = join(folder, COMPARABLE);
    if (!existsSync(list)) return false;
    for (const [, digest, file = ""] of readFileSync(list, "utf8").matchAll(/^(\w+) {2}(.+)$/gm))
        if ((await sha256OfFile(join(folder, file)).catch(() => "")) !== digest) return false;
    return true;
}

export class Series {
    /** Runs that have no verdict yet. */
    public backlog = 0;
    /** Newest first. */
    private trials: readonly Trial[];
    private isRead: boolean;
    private readonly file: string;
    private readonly dir: string;

    public constructor(
        private readonly name: string,
        private readonly source: ReleaseSource,
    ) {
        this.dir = dirname(source.dir);
        this.file = join(source.dir, "trials.json");
        const trials = tryReadJson(this.file) as Trial[] | undefined;
        this.trials = trials?.map(hideLines) ?? [];
        this.isRead = trials !== undefined;
    }

    /** @throws {Error} while its file is damaged, since it would take the next run for the first */
    private requireTrials(): void {
        if (!this.isRead) this.trials = (readJson(this.file) as Trial[] | undefined)?.map(hideLines) ?? [];
        this.isRead = true;
    }

    private save(trials: readonly Trial[]): void {
        writeText(this.file, formatJson(trials));
        this.trials = trials;
    }

    public findTrial(run: string | undefined): Trial | undefined {
        return this.trials.find(({ release, purpose }) => release.run === run && purpose === "verdict");
    }

    /** Newest first. */
    public listVerdicts(): RunVerdict[] {
        return this.trials
            .filter((trial) => trial === this.findTrial(trial.release.run))
            .map(({ release: { run, version }, reference, round, outcome }) => ({
                run,
                version,
                reference,
                round,
                ...outcome,
            }));
    }

    public record(folder: string, outcome: Trial["outcome"]): void {
        this.requireTrials();
        const isOpen = (trial: Trial): boolean => trial.folder === basename(folder) && trial.outcome.state !== "passed";
        this.save(this.trials.map((trial) => (isOpen(trial) ? { ...trial, outcome } : trial)));
    }

    /** One from an earlier round no longer counts. */
    private findCurrentTrial(run: PublishedRun | undefined): Trial | undefined {
        const trial = this.findTrial(run?.run);
        return (trial?.round ?? 0) === (run?.round ?? 0) ? trial : undefined;
    }

    /** The store collects verdicts only some seconds later. */
    private withOwnVerdict(run: PublishedRun): PublishedRun {
        const [stored, own] = [run.verdicts[this.name], this.findCurrentTrial(run)?.outcome];
        const isFinal = stored?.state === "passed" || (run.decision !== undefined && !isPending(stored));
        return stored === undefined || own === undefined || isFinal ? run : { ...run, verdicts: { [this.name]: own } };
    }

    /** Whether there was ever something to compare it with. Only the very first run may pass by agreeing with itself. */
    private hasPast(next: PublishedRun, runs: readonly PublishedRun[]): boolean {
        const hasResults = (verdict: Trial["outcome"] | undefined): boolean =>
            verdict?.state === "passed" || verdict?.state === "differs";
        const isGivenOut = ({ standing }: PublishedRun): boolean => standing === "released" || standing === "unknown";
        const isDeciding = next.standing !== "released";
        return (
            runs.some(
                (run) => run !== next && (hasResults(run.verdicts[this.name]) || (isDeciding && isGivenOut(run))),
            ) ||
            this.trials.some(
                ({ release, outcome }) => hasResults(outcome) && runs.every(({ run }) => run !== release.run),
            )
        );
    }

    /** @returns the trial to work on, or else that of the newest run. @throws {NotYet} if there is neither */
    public async choose(work: Validation, basis: string): Promise<Trial> {
        const { name, source } = this;
        this.requireTrials();
        const stored = await source.listRuns();
        const runs = stored.map((run) => this.withOwnVerdict(run));
        const open = listOpen(runs, name);
        const [next] = open;
        const compares = work.stages.some(({ command }) => listPlaceholders(command, true).includes("reference"));
        const reference = compares ? findReference(runs, name, next) : undefined;
        const uncollected = stored.filter(({ verdicts }) => isPending(verdicts[name]));
        await this.removeOld(
            work.keepRuns ?? DEFAULT_KEEP_RUNS,
            [...listNeeded(runs, name), ...uncollected].map(({ run }) => run),
        );
        this.backlog = open.filter(({ verdicts }) => isPending(verdicts[name])).length;
        const trial = this.findCurrentTrial(next ?? runs.find(({ standing }) => standing !== "withdrawn"));
        const hasBasis = trial?.folder.startsWith(basis) === true;
        if (next === undefined) {
            if (hasBasis && trial.outcome.state === "passed") return trial;
            throw new NothingToValidate(source.config.build, findReference(runs, name, undefined)?.version);
        }
        if (hasBasis && trial.reference === reference?.run) return trial;
        if (reference !== undefined) return this.compare(next, reference, basis);
        const doubt = compares && this.hasPast(next, runs) ? "no good run is left to compare it with" : undefined;
        return this.begin(basis, { release: source.locate(next), purpose: "verdict", round: next.round, doubt });
    }

    /** Results that are lost, or come from other inputs or commands, are made again first. */
    private async compare(next: PublishedRun, reference: PublishedRun, basis: string): Promise<Trial> {
        const earlier = this.trials.find(
            ({ release, folder }) => release.run === reference.run && folder.startsWith(basis),
        );
        const remake = earlier?.purpose === "reference" ? earlier : undefined;
        if (remake !== undefined && isPending(remake.outcome)) return remake;
        const trial = {
            release: this.source.locate(next),
            purpose: "verdict",
            round: next.round,
            reference: reference.run,
        } as const;
        if (earlier !== undefined && (await hasWholeResults(join(this.dir, earlier.folder))))
            return this.begin(basis, { ...trial, referenceFolder: earlier.folder });
        const loss = this.source.findLoss(reference);
        // One try for each run to be validated.
        if (loss === undefined && (remake === undefined || remake !== this.trials[0]))
            return this.begin(basis, { release: this.source.locate(reference), purpose: "reference" });
        const doubt = `it was not compared, because the results of ${reference.run} could not be recomputed: ${loss ?? remake?.outcome.text ?? "they are damaged"}`;
        return this.begin(basis, { ...trial, doubt });
    }

    private begin(basis: string, plan: Omit<Trial, "folder" | "outcome">): Trial {
        const folder = `${basis}-${plan.release.run}-${randomBytes(2).toString("hex")}`;
        const trial: Trial = { ...plan, folder, outcome: { state: "running" } };
        this.save([trial, ...this.trials]);
        return trial;
    }

    private async removeOld(keep: number, neededRuns: readonly string[]): Promise<void> {
        const old = this.trials.slice(keep).filter(({ release }) => !neededRuns.includes(release.run));
        for (const { folder } of old) await rm(join(this.dir, folder), { recursive: true, force: true });
        this.save(this.trials.filter((trial) => !old.includes(trial)));
        this.source.removeTarballs(neededRuns);
    }
}

/** Completes the settings of a campaign that names a release with the published run that it works on. */
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { readJson } from "../../../../programs/service/files";
import { messageOf } from "../../../../programs/service/process";
import type { Status } from "../api";
import { stampFile } from "../digests";
import { hideOutput, listTroubles } from "../findings";
import { listReplacedInputs, RELEASE_RECORD, splitInput, stampInputs } from "../folder";
import type { Progress } from "../manager";
import type { RunChooser } from "../runChoice";
import { readRecord } from "../runRecord";
import {
    type Assignment,
    type Campaign,
    isStorageUrl,
    onWorkers,
    projectOf,
    type ReleasesConfig,
    type RunFolder,
    type UsedRelease,
} from "../settings";
import { NothingToValidate, Series, type Trial } from "./series";
import { NotYet, ReleaseSource } from "./source";

/** With more runs than this in its queue, a validation warns that it falls behind. */
const MAX_BACKLOG = 2;

/** @returns undefined for a phase that says nothing new, such as the check of a finished run after a restart */
function readOutcome(progress: Progress, campaign: Campaign): Trial["outcome"] | undefined {
    const { phase, summary, failures } = progress;
    const text = listTroubles(progress, campaign).join("; ");
    if (summary?.passed === true) return { state: "passed" };
    if (summary?.verdict === "differs") return { state: "differs", text };
    if (phase === "ended" || phase === "refused") return { state: "failed", text };
    // A release that crashes on every input must not hold up the one that fixes it.
    if (phase === "hopeless") return { state: "failed", text: `all tasks fail: ${failures[0]?.cause ?? ""}` };
    if (phase === "cancelled") return { state: "failed", text: "the validation was cancelled" };
    return phase === "running" || phase === "probing" ? { state: "running" } : undefined;
}

const readUsed = (folder: string): UsedRelease | undefined =>
    readJson(join(folder, RELEASE_RECORD)) as UsedRelease | undefined;

/** Each CVMFS client sees a run only when its own catalog has expired. */
function assign(declared: Campaign, assignment: Assignment): Campaign {
    const { format, location } = assignment.release;
    if (format !== "cvmfs") return { ...declared, assignment };
    const { work } = declared;
    const paths = [`${location}/env.sh`, ...(work.requires.onWorkers?.paths ?? [])];
    const requires = { ...work.requires, onWorkers: onWorkers.parse({ ...work.requires.onWorkers, paths }) };
    return { ...declared, assignment, work: { ...work, requires } };
}

export class ReleaseFollower {
    /** The same object until the settings or the run change. */
    public campaign: Campaign;
    /** They keep tasks from starting. */
    public troubles: readonly string[] = [];
    public warnings: readonly string[] = [];
    /** Set while a validation has nothing to do. */
    public idle: Status["idle"];
    public readonly series: Series;
    public readonly source: ReleaseSource;
    /** Finding it reads the records of all runs. */
    private declaredRun: { readonly stamps: unknown; readonly run: RunFolder | undefined } | undefined;
    private keptName: string | undefined;

    public constructor(
        private readonly readDeclared: () => Campaign,
        config: ReleasesConfig,
        private readonly chooser: RunChooser,
    ) {
        const declared = readDeclared();
        this.campaign = { ...declared, awaited: `waiting for a run of ${config.build}` };
        this.source = new ReleaseSource(config, join(declared.dir, `releases-${projectOf(declared)}`));
        this.series = new Series(declared.name, this.source);
    }

    /** @param current the work of the manager, if one runs */
    public async advance(current?: {
        readonly folder: string;
        readonly campaign: Campaign;
        readonly progress: Progress;
    }): Promise<void> {
        let declared = this.readDeclared();
        let next = this.campaign;
        try {
            declared = await this.keepReleaseName(declared);
            const outcome = current && readOutcome(hideOutput(current.progress), current.campaign);
            const isValid = current !== undefined && listReplacedInputs(current.folder).length === 0;
            if (outcome !== undefined && isValid && declared.work.kind === "validation")
                this.series.record(current.folder, outcome);
            next = assign(declared, await this.choose(declared, current?.progress));
            this.idle = undefined;
        } catch (error) {
            this.idle = error instanceof NothingToValidate ? { lastGood: error.lastGood } : undefined;
            if (error instanceof NotYet) next = { ...declared, awaited: error.message };
            this.troubles = error instanceof NotYet ? [] : [`cannot prepare the release: ${messageOf(error)}`];
            this.warnings = [];
        }
        if (!isDeepStrictEqual(next, this.campaign)) this.campaign = next;
    }

    /** The name of the release is part of a run's identity. Naming the run that a production has begun with must not start it again. */
    private async keepReleaseName(declared: Campaign): Promise<Campaign> {
        const { run: named } = this.source.config;
        if (named === undefined) return declared;
        const withName = (release: string | undefined): Campaign => ({
            ...declared,
            work: { ...declared.work, release },
        });
        if (this.keptName === undefined) {
            const current = join(declared.dir, "current");
            const former = readUsed(current)?.run === named ? readRecord(current)?.work.release : undefined;
            const run = former === undefined ? undefined : await this.chooser.findDeclared(withName(former));
            this.keptName = run !== undefined && readUsed(run.path)?.run === named ? former : declared.work.release;
        }
        return withName(this.keptName);
    }

    /** As without a release, a changed file on the host does not interrupt a production. */
    private async stampSources({ work, dir }: Campaign): Promise<unknown[]> {
        const stamps: unknown[] = [this.chooser.requests, stampInputs(work)];
        if (work.kind === "production") return stamps;
        stamps.push(listReplacedInputs(join(dir, "current")));
        const inputs = work.inputsFrom === undefined ? (this.declaredRun?.run?.inputs ?? []) : [];
        const locations = inputs.map((line) => splitInput(line).location).filter((one) => !isStorageUrl(one));
        for (const file of work.files.concat(work.inputList ?? [], locations)) stamps.push(await stampFile(file));
        return stamps;
    }

    private async findBasis(declared: Campaign): Promise<RunFolder> {
        const stamps = await this.stampSources(declared);
        if (!isDeepStrictEqual(stamps, this.declaredRun?.stamps) || this.declaredRun?.run === undefined)
            this.declaredRun = { stamps, run: await this.chooser.findDeclared(declared) };
        if (this.declaredRun.run === undefined) throw new NotYet("waiting for its files and inputs");
        return this.declaredRun.run;
    }

    private async choose(declared: Campaign, progress: Progress | undefined): Promise<Assignment> {
        const { work, dir } = declared;
        const basis = await this.findBasis(declared);
        if (work.kind === "production") return this.pin(basis, progress?.phase === "ended");
        const trial = await this.series.choose(work, basename(basis.path));
        const { release, folder, referenceFolder, purpose, doubt } = trial;
        const tarball = await this.source.fetchTarball(release);
        const { backlog } = this.series;
        this.troubles = [];
        this.warnings = [
            ...(purpose === "reference"
                ? [`the results of ${release.run} are being recomputed to serve as the reference`]
                : []),
            ...(backlog > MAX_BACKLOG
                ? [`${backlog} runs wait for a verdict; withdraw those that you do not need`]
                : []),
        ];
        return {
            folder: { ...basis, path: join(dir, folder) },
            release: { ...release, reference: trial.reference },
            tarball,
            referenceFolder: referenceFolder && join(dir, referenceFolder),
            doubt,
        };
    }

    /** Once a production has begun, it needs neither the store nor the delivery. */
    private async pin(folder: RunFolder, hasEnded: boolean): Promise<Assignment> {
        const { source } = this;
        const release = readUsed(folder.path) ?? (await this.findFirst());
        const runs = await source.listRuns().catch(() => []);
        const isWithdrawn = source.ledger.listWithdrawn(source.config.build).includes(release.run);
        const standing = isWithdrawn ? "withdrawn" : runs.find(({ run }) => run === release.run)?.standing;
        const isBarred = standing === "withdrawn" || standing === "rejected";
        const note = `its release ${release.run} was ${standing}`;
        this.troubles =
            isBarred && !hasEnded ? [`${note}, so no job starts; name another run in \`release\` to start again`] : [];
        this.warnings = isBarred && hasEnded ? [note] : [];
        return { folder, release, tarball: await source.fetchTarball(release) };
    }

    private async findFirst(): Promise<UsedRelease> {
        const { build, run: named } = this.source.config;
        const found = (await this.source.listRuns()).find(({ run, isLatest }) =>
            named === undefined ? isLatest : run === named,
        );
        if (found?.standing === "released") return this.source.locate(found);
        if (named === undefined || found?.standing === "held")
            throw new NotYet(`waiting for ${named ?? `a run of ${build}`} to be released`);
        throw new Error(
            `${named} ${found === undefined ? "is not in the store" : `was ${found.standing}`}; name another run`,
        );
    }
}

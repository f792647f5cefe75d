/** Finds what has changed around a run since it began. */
import { abbreviateList } from "../../../common/wording";
import type { Summary } from "./api";
import type { FileDigests } from "./digests";
import { listReplacedInputs, readInputs, splitInput } from "./folder";
import { followsRelease } from "./runChoice";
import { hasOtherWorkers, type RunRecord } from "./runRecord";
import { type Campaign, isStorageUrl, type RunFolder } from "./settings";

const MIN_PAUSE_MS = 2000;
const MAX_PAUSE_MS = 600_000;
/** With many inputs, it spends at most this share of its time on looking. */
const MAX_LOAD = 0.02;

function describeChanged(paths: readonly string[], verb: string): string {
    return `${abbreviateList(paths).join(", ")} ${paths.length === 1 ? "has" : "have"} ${verb}`;
}

const adviseNewRun = ({ work, name }: Campaign): string =>
    `\`pulumi-mesos run ${work.kind}/${name} --new-run\` starts a new run`;

export class RunWatch {
    private changedOnHost: readonly string[] = [];
    private dueMs = 0;
    private looking: Promise<void> | undefined;
    private comparedList: { readonly sha256: string; readonly hasChanged: boolean } | undefined;

    public constructor(
        private readonly run: RunFolder,
        private readonly digests: FileDigests,
        public campaign: Campaign,
        public record: RunRecord,
    ) {}

    /** Returns at once, because a changed input may take long to read. */
    public lookIfDue(): void {
        // It fails only when the campaign stops.
        if (Date.now() >= this.dueMs) this.look().catch(() => undefined);
    }

    public look(): Promise<void> {
        return (this.looking ??= this.compare().finally(() => (this.looking = undefined)));
    }

    /** What is missing has not changed: a finished run stays finished. */
    private async compare(): Promise<void> {
        const { work, projectFiles = [] } = this.campaign;
        if (followsRelease(this.campaign)) return;
        const startMs = Date.now();
        // A production looks after its own results.
        const inputs =
            work.kind === "validation" && work.inputsFrom === undefined ? this.run.inputs.map(splitInput) : [];
        const files = this.record.files.map(({ path, sha256 }) => ({ location: path, sha256 }));
        const changed = [];
        // `up` writes the project's files a moment before it restarts the campaign.
        for (const { location, sha256 } of [
            ...files.filter((file) => !projectFiles.includes(file.location)),
            ...inputs,
        ]) {
            if (sha256 === undefined || isStorageUrl(location)) continue;
            if (((await this.digests.read(location)) ?? sha256) !== sha256) changed.push(location);
        }
        const list = work.kind === "validation" ? work.inputList : undefined;
        if (list !== undefined && !projectFiles.includes(list) && (await this.hasListChanged(list))) changed.push(list);
        this.digests.save();
        this.changedOnHost = changed;
        this.dueMs = Date.now() + Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, (Date.now() - startMs) / MAX_LOAD));
    }

    private async hasListChanged(list: string): Promise<boolean> {
        const sha256 = await this.digests.read(list);
        if (sha256 === undefined) return false;
        if (this.comparedList?.sha256 !== sha256) {
            const used = this.run.inputs.map((line) => splitInput(line).location).join("\n");
            this.comparedList = { sha256, hasChanged: readInputs(this.campaign.work)?.lines.join("\n") !== used };
        }
        return this.comparedList.hasChanged;
    }

    /** Files, inputs and lists whose contents are no longer those of the run. */
    private get changed(): readonly string[] {
        return [...this.changedOnHost, ...listReplacedInputs(this.run.path)];
    }

    /** No task may start. */
    public get lacksWorkers(): boolean {
        return hasOtherWorkers(this.record, this.campaign);
    }

    /** A validation's outcome is about its inputs and references as they were. */
    private get isOutdated(): boolean {
        return this.campaign.work.kind === "validation" && this.changed.length > 0;
    }

    /** The summary as it holds for the present files and inputs. */
    public revise(summary: Summary | undefined): Summary | undefined {
        return summary && this.isOutdated ? { ...summary, passed: false, verdict: undefined } : summary;
    }

    /** Whether a new run would differ from this one. */
    public get hasReasonForNewRun(): boolean {
        return this.changed.length > 0 || this.lacksWorkers || this.record.modifiedInputs !== undefined;
    }

    private describeWorkers(): string {
        const [used, present] = [this.record.workers?.image, this.campaign.workers?.image];
        if (used === present)
            return "its results were made with another environment or other volumes than the workers have now";
        return `its results were made ${used === undefined ? "without an image" : `in the image ${used}`}, which the workers no longer match`;
    }

    /** @param hasWork the run has tasks left to do */
    public listTroubles(hasWork: boolean): string[] {
        const advice = adviseNewRun(this.campaign);
        const troubles = [];
        if (this.isOutdated)
            troubles.push(
                `${describeChanged(this.changed, "changed")} since this run began, so its results are out of date; ${advice}`,
            );
        if (this.lacksWorkers && hasWork)
            troubles.push(
                `no task starts: ${this.describeWorkers()}; restore the earlier settings in workloads.workQueue, or else ${advice}`,
            );
        return troubles;
    }

    public get warnings(): string[] {
        const advice = adviseNewRun(this.campaign);
        const { modifiedInputs } = this.record;
        const warnings = [];
        if (this.changed.length > 0 && !this.isOutdated)
            warnings.push(
                `${describeChanged(this.changed, "changed")} since this run began, and its jobs get the earlier content; ${advice}`,
            );
        if (modifiedInputs !== undefined)
            warnings.push(
                `${describeChanged(modifiedInputs, "been modified")} since this run began, and its tasks may have read other contents; ${advice}`,
            );
        return warnings;
    }
}

/**
 * Chooses the run that a campaign works on. A new one begins only for what a preview announces, or when the owner asks: a file that has
 * changed on the host does not start one.
 */
import { existsSync, readlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { FileDigests } from "./digests";
import { INPUTS, listReplacedInputs, privateFolder, readInputs, readLines, splitInput } from "./folder";
import { identifyRun, shortDigest } from "./identity";
import { convertOldRun } from "./oldRuns";
import {
    hasOtherWorkers,
    isStopped,
    listRunFolders,
    readEnding,
    readRecord,
    RUN_RECORD,
    type RunRecord,
} from "./runRecord";
import { type Campaign, isStorageUrl, type RunFolder } from "./settings";

/** A validation that follows a release adds the published run to the name. */
const BASIS_CHARS = "run-".length + 12;

interface Sources {
    readonly files: RunFolder["files"];
    /** As declared, so only those of `inputsFrom` have digests. */
    readonly inputs: readonly string[];
}

/** Each published run gets a run of its own, with the files and inputs of that time. */
export const followsRelease = ({ releases, work }: Campaign): boolean =>
    releases !== undefined && work.kind === "validation";

const digestsOf = ({ files }: Sources): string[] => files.map(({ sha256 }) => sha256);

const isFinished = (folder: string): boolean => ["passed", "differs"].includes(readEnding(folder).state);

function readCurrent(dir: string): string | undefined {
    try {
        const folder = join(dir, basename(readlinkSync(join(dir, "current"))));
        return existsSync(folder) ? folder : undefined;
    } catch {
        return undefined;
    }
}

/** An input that is gone, or was never read, contradicts nothing. */
function haveSameDigests(recorded: readonly string[], present: readonly string[]): boolean {
    return recorded.every((line, index) => {
        const [before, now] = [splitInput(line).sha256, splitInput(present[index] ?? "").sha256];
        return before === undefined || now === undefined || before === now;
    });
}

export class RunChooser {
    /** Counts the owner's requests for a new run. */
    public requests = 0;
    public readonly digests: FileDigests;
    private givenUp: string | undefined;

    public constructor(campaign: Campaign, signal: AbortSignal) {
        this.digests = new FileDigests(join(privateFolder(campaign), "digests.json"), signal);
    }

    /** The next choice takes files, inputs and workers as they are then. */
    public giveUpCurrent({ dir }: Campaign): void {
        this.givenUp = readCurrent(dir);
        this.requests += 1;
    }

    /** The request for a new run, if there was one, has been met. */
    public noteOpened(): void {
        this.givenUp = undefined;
    }

    /** For a campaign that names a release, the run also depends on what has been published. */
    public async find(campaign: Campaign): Promise<RunFolder | undefined> {
        return campaign.releases === undefined ? this.findDeclared(campaign) : campaign.assignment?.folder;
    }

    /** @returns undefined if something is missing or wrong */
    public async findDeclared(campaign: Campaign): Promise<RunFolder | undefined> {
        const current = readCurrent(campaign.dir);
        const mayStay = current !== undefined && current !== this.givenUp && !followsRelease(campaign);
        try {
            await this.convertOldRuns(campaign, mayStay ? current : undefined);
            return (
                (mayStay ? await this.stayIn(current, campaign) : undefined) ?? (await this.choose(campaign, current))
            );
        } finally {
            this.digests.save();
        }
    }

    /** The current run comes first, with the copies that it has of the host's files. */
    private async convertOldRuns(campaign: Campaign, current: string | undefined): Promise<void> {
        const { work, dir, projectFiles = [] } = campaign;
        const convert = async (folders: readonly string[], isKept: (path: string) => boolean): Promise<void> => {
            const old = folders.filter((name) => !existsSync(join(dir, name, RUN_RECORD)));
            const sources = old.length === 0 ? undefined : await this.readSources(campaign, isKept);
            if (sources === undefined) return;
            const identity = identifyRun(work, digestsOf(sources), sources.inputs);
            if (listRunFolders(dir).every((name) => readRecord(join(dir, name))?.identity !== identity))
                convertOldRun(campaign, { ...sources, identity }, old);
        };
        if (current !== undefined) await convert([basename(current)], (file) => !projectFiles.includes(file));
        await convert(listRunFolders(dir), () => false);
    }

    private async addDigests(inputs: readonly string[]): Promise<string[]> {
        const lines: string[] = [];
        for (const line of inputs) {
            const sha256 = line.includes(" ") || isStorageUrl(line) ? undefined : await this.digests.read(line);
            lines.push(sha256 === undefined ? line : `${line} ${sha256}`);
        }
        return lines;
    }

    /**
     * Files and lists that have been removed are taken from the current run, so that it goes on, or stays finished.
     * @param isKept whether to take this one from there in any case
     */
    private async readSources(
        { work, dir }: Campaign,
        isKept: (path: string) => boolean,
        record?: RunRecord,
    ): Promise<Sources | undefined> {
        const current = join(dir, "current");
        const files = [];
        for (const path of work.files) {
            const source = existsSync(path) ? path : join(current, basename(path));
            const recorded = record?.files.find((file) => file.path === path)?.sha256;
            const sha256 = isKept(path)
                ? (recorded ?? (await this.digests.read(join(current, basename(path)))))
                : await this.digests.read(source);
            if (sha256 === undefined) return undefined;
            files.push({ source, sha256 });
        }
        if (work.kind === "production") return { files, inputs: [] };
        const { inputList, inputsFrom } = work;
        const listed = inputList !== undefined && isKept(inputList) ? undefined : readInputs(work);
        if (listed !== undefined) return listed.faults.length === 0 ? { files, inputs: listed.lines } : undefined;
        const isProductionAtWork = inputsFrom !== undefined && existsSync(join(inputsFrom, "current"));
        const lines = isProductionAtWork ? undefined : readLines(join(current, INPUTS));
        return (
            lines && {
                files,
                inputs: inputsFrom === undefined ? lines.map((line) => splitInput(line).location) : lines,
            }
        );
    }

    /** @returns undefined if the declaration calls for another run */
    private async stayIn(path: string, campaign: Campaign): Promise<RunFolder | undefined> {
        const { work, workers, projectFiles = [] } = campaign;
        const record = readRecord(path);
        const recordedPaths = record?.work.files.concat(
            (record.work.kind === "validation" && record.work.inputList) || [],
        );
        const isKept = (file: string): boolean =>
            !projectFiles.includes(file) && (recordedPaths?.includes(file) ?? true);
        const sources = await this.readSources(campaign, isKept, record);
        if (sources === undefined) return undefined;
        const identity = identifyRun(work, digestsOf(sources), sources.inputs);
        // A run that is finished or stopped stays, even when it gets more work afterwards.
        const isOutdated =
            hasOtherWorkers(record, campaign) &&
            record?.laterWorkers !== workers?.digest &&
            !isFinished(path) &&
            !isStopped(path);
        if (record?.identity !== identity || isOutdated) return undefined;
        const inputs = await this.addDigests(readLines(join(path, INPUTS)) ?? sources.inputs);
        return { path, identity, files: sources.files, inputs };
    }

    /** An earlier run that has the present settings, files and inputs, or else a new one. */
    private async choose(campaign: Campaign, current: string | undefined): Promise<RunFolder | undefined> {
        const { work, dir, workers } = campaign;
        const sources = await this.readSources(campaign, () => false);
        if (sources === undefined) return undefined;
        const identity = identifyRun(work, digestsOf(sources), sources.inputs);
        const inputs = await this.addDigests(sources.inputs);
        const runs = listRunFolders(dir).map((name) => ({
            basis: name.slice(0, BASIS_CHARS),
            path: join(dir, name),
            record: readRecord(join(dir, name)),
        }));
        const outdated = new Set(runs.flatMap(({ basis, path }) => (listReplacedInputs(path).length > 0 ? basis : [])));
        const readRecorded = (path: string): string[] => readLines(join(path, INPUTS)) ?? inputs;
        const same = runs.filter(
            ({ basis, path, record }) =>
                record?.identity === identity &&
                !outdated.has(basis) &&
                !(path === this.givenUp && record.modifiedInputs !== undefined) &&
                haveSameDigests(readRecorded(path), inputs),
        );
        // Going back to earlier settings repeats no finished run, even if the image has changed since.
        const isReturn =
            !followsRelease(campaign) && runs.every((run) => run.path !== current || run.record?.identity !== identity);
        const found =
            same.find(({ record }) => !hasOtherWorkers(record, campaign)) ??
            same.find(({ path }) => isReturn && isFinished(path));
        const run = { identity, files: sources.files, inputs };
        if (found !== undefined)
            return { ...run, path: join(dir, found.basis), inputs: await this.addDigests(readRecorded(found.path)) };
        const isPlain = workers === undefined && inputs.every((line, index) => line === sources.inputs[index]);
        let id = isPlain ? identity : shortDigest([identity, workers?.digest, inputs]);
        // The present contents of remote inputs are unknown, so they cannot name the run.
        while (outdated.has(`run-${id}`)) id = shortDigest(id);
        return { ...run, path: join(dir, `run-${id}`) };
    }
}

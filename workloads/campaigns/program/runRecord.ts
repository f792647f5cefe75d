/** What has made a run, as its folder records it, and the runs that a campaign has. */
import { closeSync, existsSync, fstatSync, openSync, readdirSync, readSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import type { RunEntry } from "../../../clients/batch/runs";
import { readJson, tryReadJson, writeText } from "../../../programs/service/files";
import type { Origin } from "./api";
import { areSameWorkers } from "./identity";
import { type Campaign, projectOf, type UsedRelease, type Work } from "./settings";
import { listStages } from "./stages";

export const RUN_RECORD = "_run.json";

export interface RunRecord {
    readonly name: string;
    /** As `identifyRun` returns it. */
    readonly identity: string;
    /** ISO 8601. */
    readonly began: string;
    /** Of pulumi-mesos, in the order in which they have worked on it. */
    readonly versions: readonly string[];
    /** Set if a version up to 1.3 began it. `workers` and the digests of its inputs are those of this time. */
    readonly firstRecorded?: string | undefined;
    /** Some inputs of such a run that were modified between its start and that time. */
    readonly modifiedInputs?: readonly string[] | undefined;
    /** The latest settings. Those that affect results have never changed. */
    readonly work: Work;
    readonly files: readonly { readonly path: string; readonly sha256: string }[];
    /** The file `_inputs` has their digests. */
    readonly inputCount: number;
    readonly release?: UsedRelease | undefined;
    /** The environment of all its tasks. */
    readonly workers?: Campaign["workers"];
    /** The digest of the environment that the workers got while the run was finished or stopped. */
    readonly laterWorkers?: string | undefined;
}

export const readRecord = (folder: string, read = readJson): RunRecord | undefined =>
    read(join(folder, RUN_RECORD)) as RunRecord | undefined;

export const hasOtherWorkers = (record: RunRecord | undefined, { workers }: Campaign): boolean =>
    record?.workers !== undefined && workers !== undefined && !areSameWorkers(record.workers, workers);

/** Exists while its owner has paused or cancelled the run. Only a running manager can read that in the database. */
const STOPPED = "_stopped";

export const isStopped = (folder: string): boolean => existsSync(join(folder, STOPPED));

export function noteStopped(folder: string, hasStopped: boolean): void {
    if (hasStopped) writeText(join(folder, STOPPED), "");
    else rmSync(join(folder, STOPPED), { force: true });
}

/** The names of the folders. */
export const listRunFolders = (dir: string): string[] =>
    existsSync(dir) ? readdirSync(dir).filter((name) => /^run-[\da-f]{12}(?:-[\w.+-]+)?$/.test(name)) : [];

const END_BYTES = 16 * 1024;

/** Leaves out the middle, which may list a million results. @returns empty while the run has not ended */
function readSummaryEnds(folder: string): string {
    let file: number | undefined;
    try {
        file = openSync(join(folder, "summary.json"), "r");
        const ends = Buffer.alloc(2 * END_BYTES, " ");
        readSync(file, ends, 0, END_BYTES, 0);
        readSync(file, ends, END_BYTES, END_BYTES, Math.max(0, fstatSync(file).size - END_BYTES));
        return ends.toString();
    } catch {
        return "";
    } finally {
        if (file !== undefined) closeSync(file);
    }
}

interface Ending {
    readonly state: RunEntry["state"];
    readonly name?: string | undefined;
}

/** Runs of all versions have a summary once they have ended. */
export function readEnding(folder: string): Ending {
    const text = readSummaryEnds(folder);
    if (text === "") return { state: "unfinished" };
    const name = /^ {2}"name": "(.*)"/m.exec(text)?.[1];
    if (/^ {2}"passed": true/m.test(text)) return { state: "passed", name };
    // Each difference adds lines after the verdict.
    const differs = /^ {2}"verdict": "differs"|^ {6}"files": \[/m.test(text);
    return { state: differs ? "differs" : "failed", name };
}

/** Without the values of variables, which may be confidential. */
export const describeOrigin = ({ began, work, files, inputCount, workers, firstRecorded }: RunRecord): Origin => ({
    began,
    commands: listStages(work).map(({ name, command }) => ({ stage: name, command })),
    files,
    inputCount,
    image: workers?.image,
    variables: Object.keys(workers?.environment ?? {}),
    volumes: (workers?.volumes ?? []).map(({ host }) => host),
    firstRecorded,
});

/** For a run without a record. Copies of files, and the list of inputs, are written once. */
export function guessBeginning(folder: string): Date {
    const times = readdirSync(folder).map((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs);
    return new Date(Math.min(Date.now(), ...times.filter((time) => time !== undefined)));
}

/** Campaigns may share a `dir`, and a token opens only one of them. */
export function isOwnRun(campaign: Campaign, id: string): boolean {
    const { dir, name, work } = campaign;
    if (!listRunFolders(dir).includes(id)) return false;
    const record = readRecord(join(dir, id), tryReadJson);
    if (record !== undefined) return record.name === name && record.work.kind === work.kind;
    const owner = readEnding(join(dir, id)).name;
    const users = existsSync(join(dir, ".private")) ? readdirSync(join(dir, ".private")) : [];
    return owner === undefined ? users.every((project) => project === projectOf(campaign)) : owner === name;
}

/** @returns the newest first */
export const listRuns = (campaign: Campaign, currentFolder: string | undefined): RunEntry[] =>
    listRunFolders(campaign.dir)
        .filter((id) => isOwnRun(campaign, id))
        .map((id): RunEntry => {
            const folder = join(campaign.dir, id);
            const record = readRecord(folder, tryReadJson);
            return {
                id,
                isCurrent: folder === currentFolder,
                state: readEnding(folder).state,
                began: record?.began ?? guessBeginning(folder).toISOString(),
                commands: record && describeOrigin(record).commands,
                image: record?.workers?.image,
                release: record?.release?.run,
            };
        })
        .sort((a, b) => b.began.localeCompare(a.began));

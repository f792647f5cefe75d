/** Reads a campaign's inputs, and prepares the folder of a run. */
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, symlinkSync } from "node:fs";
import { copyFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { flush, renameDurably, sha256OfFile, writeText } from "../../../programs/service/files";
import { formatJson } from "../../../programs/service/statusServer";
import { parseInputList } from "./inputList";
import { hasOtherWorkers, isOwnRun, listRunFolders, readRecord, RUN_RECORD, type RunRecord } from "./runRecord";
import { type Campaign, projectOf, type RunFolder, type Work } from "./settings";

/** Has a line `LOCATION` or `LOCATION SHA256` for each input of a validation. */
export const INPUTS = "_inputs";

export function splitInput(line: string): { readonly location: string; readonly sha256: string | undefined } {
    const [location = "", sha256] = line.split(" ");
    return { location, sha256 };
}

/** The published run that its tasks use. */
export const RELEASE_RECORD = "_release.json";

/** For what neither backups nor other users should get. Campaigns may share a `dir`. */
export const privateFolder = (campaign: Campaign): string => join(campaign.dir, ".private", projectOf(campaign));

/** It exists while the production's current run has passed, in the form of {@link INPUTS}. */
const outputsOf = (productionDir: string): string => join(productionDir, "current", "_outputs");

export const readLines = (path: string): string[] | undefined =>
    existsSync(path) ? readFileSync(path, "utf8").split("\n").filter(Boolean) : undefined;

/** With the digests that tasks have taken of remote inputs; see downloads.py. */
export function listUsedInputs(folder: string): string[] | undefined {
    const downloads = new Map(readLines(join(folder, "_downloads"))?.map((line) => [splitInput(line).location, line]));
    return readLines(join(folder, INPUTS))?.map((line) => downloads.get(line) ?? line);
}

/** The remote inputs that have had other contents since the run, or its reference, has read them. */
export const listReplacedInputs = (folder: string): string[] => [...new Set(readLines(join(folder, "_outdated")))];

/** Changes when the production that a validation follows begins or passes. */
export function stampInputs(work: Work): number | undefined {
    if (work.kind === "production" || work.inputsFrom === undefined) return undefined;
    return statSync(outputsOf(work.inputsFrom), { throwIfNoEntry: false })?.mtimeMs;
}

/** @returns undefined while their list does not exist */
export function readInputs(work: Work): { lines: readonly string[]; faults: string[] } | undefined {
    if (work.kind === "production") return { lines: [], faults: [] };
    const { inputList, inputsFrom } = work;
    if (inputList === undefined) {
        const lines = inputsFrom === undefined ? work.inputs : readLines(outputsOf(inputsFrom));
        return lines && { lines, faults: [] };
    }
    if (!existsSync(inputList)) return undefined;
    const { inputs, faults } = parseInputList(readFileSync(inputList, "utf8"));
    return {
        lines: inputs,
        faults: faults.map(({ line, message, value }) => `${inputList}:${line}: ${message}: "${value}"`),
    };
}

/** Creates the run's record, or brings its settings up to date. */
export function recordRun(
    campaign: Campaign,
    { path, identity, files, inputs }: RunFolder,
    versions: readonly string[],
    beginning: Pick<RunRecord, "began" | "firstRecorded" | "modifiedInputs"> = { began: new Date().toISOString() },
): RunRecord {
    const { name, work, assignment, workers } = campaign;
    const earlier = readRecord(path);
    const ownWorkers = hasOtherWorkers(earlier, campaign) ? earlier?.workers : (workers ?? earlier?.workers);
    const record: RunRecord = {
        ...(earlier ?? beginning),
        name,
        identity,
        versions: [...new Set([...(earlier?.versions ?? []), ...versions])],
        work,
        files: files.map(({ source, sha256 }) => ({
            path: work.files.find((file) => basename(file) === basename(source)) ?? source,
            sha256,
        })),
        inputCount: inputs.length,
        release: assignment?.release,
        workers: ownWorkers,
        laterWorkers: workers?.digest === ownWorkers?.digest ? undefined : workers?.digest,
    };
    // The values of variables may be confidential.
    writeText(join(path, RUN_RECORD), formatJson(record), 0o640);
    return record;
}

/** Takes the runs of a private campaign away from other users. Its `dir` stays as it is, because it may hold the folders of others. */
export function closeRunFolders(campaign: Campaign): void {
    if (campaign.isPrivate !== true) return;
    for (const id of listRunFolders(campaign.dir)) {
        const { mode, uid } = statSync(join(campaign.dir, id));
        const isOpen = (mode & 0o007) !== 0 && uid === process.getuid?.();
        if (isOpen && isOwnRun(campaign, id)) chmodSync(join(campaign.dir, id), mode & 0o7770);
    }
}

/** Also makes it the target of the link `current`. */
export async function prepareFolder(campaign: Campaign, run: RunFolder, version: string): Promise<RunRecord> {
    const { dir, assignment } = campaign;
    const { path, files, inputs } = run;
    mkdirSync(path, { recursive: true, mode: campaign.isPrivate === true ? 0o770 : 0o777 });
    // First, because a folder with other files and no record is that of an older version.
    const record = recordRun(campaign, run, [version]);
    // Copies, so that later changes of the user's files do not affect this run.
    for (const { source, sha256 } of files) {
        const [copy, partial] = [join(path, basename(source)), join(path, "_copy.new")];
        if (existsSync(copy) && (await sha256OfFile(copy)) === sha256) continue;
        rmSync(partial, { force: true });
        await copyFile(source, partial);
        if ((await sha256OfFile(partial)) !== sha256)
            throw new Error(
                `${source} has changed, and the run has no intact copy of it; restore the file, or start a new run`,
            );
        await flush(partial);
        renameDurably(partial, copy);
    }
    if (assignment !== undefined) writeText(join(path, RELEASE_RECORD), formatJson(assignment.release));
    if (inputs.length > 0) writeText(join(path, INPUTS), `${inputs.join("\n")}\n`);
    rmSync(join(dir, "current.new"), { force: true });
    symlinkSync(basename(path), join(dir, "current.new"));
    renameDurably(join(dir, "current.new"), join(dir, "current"));
    return record;
}

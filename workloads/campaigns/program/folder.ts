/** Finds the run that a campaign's settings and files call for, and prepares its folder. */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, symlinkSync } from "node:fs";
import { copyFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { flush, renameDurably, sha256OfFile, writeText } from "../../../programs/service/files";
import { formatJson } from "../../../programs/service/statusServer";
import { identifyRun } from "./identity";
import { parseInputList } from "./inputList";
import { type Campaign, projectOf, type RunFolder, type Work } from "./settings";

/** Has a line `LOCATION` or `LOCATION SHA256` for each input of a validation. */
const INPUTS = "_inputs";

/** The published run that its tasks use. */
export const RELEASE_RECORD = "_release.json";

/** For what neither backups nor other users should get. Campaigns may share a `dir`. */
export const privateFolder = (campaign: Campaign): string => join(campaign.dir, ".private", projectOf(campaign));

/** It exists while the production's current run has passed, in the form of {@link INPUTS}. */
const outputsOf = (productionDir: string): string => join(productionDir, "current", "_outputs");

const readLines = (path: string): string[] | undefined =>
    existsSync(path) ? readFileSync(path, "utf8").split("\n").filter(Boolean) : undefined;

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

/**
 * Files and lists that have been removed are taken from the current run, so that it goes on, or stays finished.
 * @returns undefined if something is missing or wrong
 */
export async function findDeclaredRun({ work, dir }: Campaign): Promise<RunFolder | undefined> {
    const listed = readInputs(work);
    const isProductionAtWork =
        work.kind === "validation" && work.inputsFrom !== undefined && existsSync(join(work.inputsFrom, "current"));
    const inputs = listed?.lines ?? (isProductionAtWork ? undefined : readLines(join(dir, "current", INPUTS)));
    const sources = work.files.map((file) => (existsSync(file) ? file : join(dir, "current", basename(file))));
    if (inputs === undefined || (listed?.faults.length ?? 0) > 0 || !sources.every(existsSync)) return undefined;
    const files = await Promise.all(sources.map(async (source) => ({ source, sha256: await sha256OfFile(source) })));
    const digests = files.map(({ sha256 }) => sha256);
    return { path: join(dir, `run-${identifyRun(work, digests, inputs)}`), files, inputs };
}

/** For a campaign that names a release, the run also depends on what has been published. */
export const findRun = async (campaign: Campaign): Promise<RunFolder | undefined> =>
    campaign.releases === undefined ? findDeclaredRun(campaign) : campaign.assignment?.folder;

/** Also makes it the target of the link `current`. */
export async function prepareFolder({ dir, assignment }: Campaign, { path, files, inputs }: RunFolder): Promise<void> {
    mkdirSync(path, { recursive: true });
    // Copies, so that later changes of the user's files do not affect this run.
    for (const { source, sha256 } of files) {
        const [copy, partial] = [join(path, basename(source)), join(path, "_copy.new")];
        if (existsSync(copy) && (await sha256OfFile(copy)) === sha256) continue;
        rmSync(partial, { force: true });
        await copyFile(source, partial);
        if ((await sha256OfFile(partial)) !== sha256) throw new Error(`${source} changed while it was being copied`);
        await flush(partial);
        renameDurably(partial, copy);
    }
    if (assignment !== undefined) writeText(join(path, RELEASE_RECORD), formatJson(assignment.release));
    if (inputs.length > 0) writeText(join(path, INPUTS), `${inputs.join("\n")}\n`);
    rmSync(join(dir, "current.new"), { force: true });
    symlinkSync(basename(path), join(dir, "current.new"));
    renameDurably(join(dir, "current.new"), join(dir, "current"));
}

/** Gives a run that a version up to 1.3 began its record. campaign_manager/legacy.py converts its tasks. */
import { statSync } from "node:fs";
import { join } from "node:path";
import { INPUTS, readLines, recordRun } from "./folder";
import { CHUNK, FAN_IN, identifyRun, listJobSettings, listParts, shortDigest } from "./identity";
import { guessBeginning } from "./runRecord";
import { type Campaign, isStorageUrl, type RunFolder, type Work } from "./settings";

const MAX_CHUNK = 10_000;
const MAX_MODIFIED_INPUTS = 5;

/** @returns the first of the digests by which those versions may have named this run, and that `exists` accepts */
function findFormerIdentity(
    work: Work,
    fileDigests: readonly string[],
    inputs: readonly string[],
    exists: (identity: string) => boolean,
): string | undefined {
    const identify = (variant: Work): string => shortDigest(listParts(variant, fileDigests, inputs));
    const normal = identifyRun(work, fileDigests, inputs);
    if (work.kind === "validation") {
        const stages = work.stages.map((stage) => (stage.kind === "each" ? { ...stage, fanIn: FAN_IN } : stage));
        return [identify(work), identify({ ...work, stages }), normal].find(exists);
    }
    const likely = [identify(work), identify({ ...work, chunk: CHUNK }), normal].find(exists);
    if (likely !== undefined) return likely;
    // Nothing has recorded its `chunk`, and the setting may have changed since.
    const [kind, , ...rest] = listParts(work, fileDigests, inputs);
    for (let chunk = 1; chunk <= MAX_CHUNK; chunk++) {
        const identity = shortDigest([kind, listJobSettings({ ...work, chunk }), ...rest]);
        if (exists(identity)) return identity;
    }
    return undefined;
}

/** Those versions wrote the list when the run began, and took no digests of these inputs. */
function listModifiedInputs(folder: string): string[] | undefined {
    const readTime = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    const beganMs = readTime(join(folder, INPUTS));
    const modified = readLines(join(folder, INPUTS))?.filter(
        (line) => !line.includes(" ") && !isStorageUrl(line) && readTime(line) > beganMs,
    );
    return modified?.length === 0 ? undefined : modified?.slice(0, MAX_MODIFIED_INPUTS);
}

/**
 * Only the name of such a folder says what has made it, so it can be converted only while the campaign has those settings.
 * @param run as the campaign would begin it now
 * @param folders the names of folders without a record
 */
export function convertOldRun(campaign: Campaign, run: Omit<RunFolder, "path">, folders: readonly string[]): void {
    const find = (identity: string): string[] => folders.filter((name) => name.startsWith(`run-${identity}`));
    const digests = run.files.map(({ sha256 }) => sha256);
    const identity = findFormerIdentity(campaign.work, digests, run.inputs, (id) => find(id).length > 0);
    for (const name of identity === undefined ? [] : find(identity)) {
        const path = join(campaign.dir, name);
        recordRun({ ...campaign, assignment: undefined }, { ...run, path }, [], {
            began: guessBeginning(path).toISOString(),
            firstRecorded: new Date().toISOString(),
            modifiedInputs: listModifiedInputs(path),
        });
    }
}

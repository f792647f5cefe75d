/** Which changes of a campaign start a new run, and which need a restart of its service. */
import { basename } from "node:path";
import { sha256Of } from "../../../programs/service/files";
import { wasMisread } from "./placeholders";
import type { Campaign, Work } from "./settings";
import { listStages } from "./stages";

/**
 * A short digest of everything that affects the results. Runs with the same digest share a folder and continue from what is there.
 *
 * The digest must not change between versions, or running campaigns would start again. The exception is a command that older versions
 * ran with wrong values: their results must not be mixed with right ones.
 * @param fileDigests of the user's files
 * @param listedInputs those of `inputList` or `inputsFrom`
 */
export function identifyRun(work: Work, fileDigests: readonly string[], listedInputs?: readonly string[]): string {
    const settings =
        work.kind === "production"
            ? [work.command, work.eventsPerJob, work.seed, work.extension, work.chunk]
            : [
                  listedInputs ?? work.inputs,
                  work.stages.map(({ name, kind, command, extension, fanIn }) => [
                      name,
                      kind,
                      command,
                      extension,
                      fanIn,
                  ]),
              ];
    const identity: unknown[] = [work.kind, settings, work.files.map((file) => basename(file)), fileDigests];
    if (work.upload !== undefined) identity.push(work.upload);
    if (work.release !== undefined) identity.push({ release: work.release });
    // A production's merge is repeated within the run when it changes.
    const stages = listStages(work).filter(({ kind }) => work.kind === "validation" || kind === "job");
    if (stages.some(({ outputs }) => outputs.length > 0)) identity.push(stages.map(({ outputs }) => outputs));
    if (stages.some(({ command }) => wasMisread(command))) identity.push("values in place");
    return sha256Of(JSON.stringify(identity)).slice(0, 12);
}

/** A digest of the settings that take effect only at a restart. The program applies all others while its jobs go on. */
export function identifyService({
    name,
    dir,
    catalogs,
    passwordFile,
    python,
    port,
    statusPort,
    releases,
    work,
}: Campaign): string {
    const sources = work.kind === "validation" ? [work.inputList, work.inputsFrom] : [];
    const run = [identifyRun(work, []), work.files, sources, ...(releases === undefined ? [] : [releases])];
    return sha256Of(JSON.stringify([name, dir, catalogs, passwordFile, python, port, statusPort, run]));
}

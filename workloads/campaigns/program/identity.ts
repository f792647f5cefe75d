/** Which changes of a campaign start a new run, and which need a restart of its service. */
import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { sha256Of } from "../../../programs/service/files";
import { wasMisread } from "./placeholders";
import type { Campaign, Production, Work } from "./settings";
import { listStages } from "./stages";

/** Up to version 1.3, `chunk` and the `fanIn` of a stage that merges nothing were part of the digest. These were their defaults. */
export const CHUNK = 1000;
export const FAN_IN = 10;

export const shortDigest = (value: unknown): string => sha256Of(JSON.stringify(value)).slice(0, 12);

export const listJobSettings = (work: Production): unknown[] => [
    work.command,
    work.eventsPerJob,
    work.seed,
    work.extension,
    work.chunk,
];

/**
 * What identifies a run, as it is declared. This must not change between versions, or running campaigns would start again. The exception is a command that older versions ran with
 * wrong values: their results must not be mixed with right ones.
 */
export function listParts(work: Work, fileDigests: readonly string[], listedInputs?: readonly string[]): unknown[] {
    const settings =
        work.kind === "production"
            ? listJobSettings(work)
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
    return identity;
}

export const sortByName = (files: readonly string[]): string[] =>
    [...files].sort((a, b) => Number(basename(a) > basename(b)) - Number(basename(a) < basename(b)));

/** YAML's `|` ends a text with a line break, and its other forms do not. */
const normalizeStep = <Step extends { command: string; outputs?: string[] | undefined }>(step: Step): Step => ({
    ...step,
    command: step.command.replace(/\n+$/, ""),
    outputs: step.outputs && [...step.outputs].sort(),
});

/** One form for all ways to declare the same results. */
function normalize(work: Work): Work {
    const common = { files: sortByName(work.files), upload: work.upload?.replace(/\/$/, "") };
    if (work.kind === "production") return { ...normalizeStep(work), ...common, chunk: CHUNK };
    const stages = work.stages.map((stage) =>
        normalizeStep(stage.kind === "each" ? { ...stage, fanIn: FAN_IN } : stage),
    );
    return { ...work, ...common, stages };
}

/**
 * A short digest of the settings and files that affect the results. Runs record it, so it must not change between versions.
 * @param fileDigests of the user's files, in their order
 * @param listedInputs those of `inputList` or `inputsFrom`
 */
export function identifyRun(work: Work, fileDigests: readonly string[], listedInputs?: readonly string[]): string {
    const normal = normalize(work);
    const digests = normal.files.flatMap((file) => fileDigests[work.files.indexOf(file)] ?? []);
    return shortDigest(listParts(normal, digests, listedInputs));
}

type Workers = NonNullable<Campaign["workers"]>;

/** Adding its digest to the tag of an image is no change. */
export const areSameWorkers = (before: Workers, after: Workers): boolean =>
    before.digest === after.digest ||
    (after.image?.startsWith(`${before.image}@`) === true &&
        isDeepStrictEqual([before.environment, before.volumes], [after.environment, after.volumes]));

/** A digest of the settings that take effect only at a restart. The program applies all others while its jobs go on. */
export function identifyService(campaign: Campaign): string {
    const { name, dir, address, catalogs, passwordFile, python, port, statusPort, releases, workers, work } = campaign;
    const sources = work.kind === "validation" ? [work.inputList, work.inputsFrom] : [];
    const run = [identifyRun(work, []), sortByName(work.files), sources, releases, workers?.digest];
    const admission = [passwordFile, campaign.isPrivate, campaign.tls];
    return sha256Of(JSON.stringify([name, dir, address, catalogs, admission, python, port, statusPort, run]));
}

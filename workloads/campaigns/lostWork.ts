/** What a change costs a campaign: its running jobs, and with a new run also the finished ones. The plugin loads this, so it uses no schema. */
import { isDeepStrictEqual } from "node:util";
import { contentDigest } from "../../common/programMark";
import type { ServiceFiles, ServiceWork } from "../../common/serviceKind";
import { campaignPaths } from "./paths";
import { handOverUnit } from "./program/handedOver";
import { areSameWorkers, identifyRun, sortByName } from "./program/identity";
import { wasMisread } from "./program/placeholders";
import type { Campaign } from "./program/settings";
import { listStages } from "./program/stages";

/** Files or inputs: a digest if the stack has them, or else where the host finds them. */
type Source = { readonly digest: string } | { readonly path: string };

interface Run {
    readonly dir: string;
    /** Digest of all that identifies it, without its sources. */
    readonly settings: string;
    /** The same without the name of its release. */
    readonly otherSettings: string;
    /** The single run of a release that it names. */
    readonly namedRun: string | undefined;
    readonly sources: readonly Source[];
    readonly workers: Campaign["workers"];
    readonly followsRelease: boolean;
    readonly hasMisreadCommand: boolean;
    /** Written by a version up to 1.2. */
    readonly isOld: boolean;
}

function readRun({ rollout, files }: ServiceFiles): Run {
    const text = files[campaignPaths(rollout.tier.replace("/", "-")).settings]?.content ?? "";
    const { dir, tokenFile, work, workers, releases } = JSON.parse(text) as Campaign;
    const toSource = (path: string): Source => {
        const content = files[path]?.content;
        return content === undefined ? { path } : { digest: contentDigest(content) };
    };
    const sources = sortByName(work.files).map(toSource);
    if (work.kind === "validation") {
        const path = work.inputList ?? work.inputsFrom;
        // As the copy of a list has them, so that moving them to one is no change.
        sources.push(path === undefined ? { digest: contentDigest(`${work.inputs.join("\n")}\n`) } : toSource(path));
    }
    const hasMisreadCommand = listStages(work).some(({ command }) => wasMisread(command));
    const followsRelease = work.kind === "validation" && work.release !== undefined;
    return {
        dir,
        settings: identifyRun(work, [], []),
        otherSettings: identifyRun({ ...work, release: releases?.build }, [], []),
        namedRun: releases?.run,
        sources,
        workers,
        followsRelease,
        hasMisreadCommand,
        isOld: tokenFile === undefined,
    };
}

function compareWorkers({ workers: before, dir }: Run, { workers: after, followsRelease }: Run): string | undefined {
    if (before === undefined || after === undefined || areSameWorkers(before, after)) return undefined;
    const differences = [
        ...(before.image === after.image ? [] : [after.image === undefined ? "no image" : `the image ${after.image}`]),
        ...(isDeepStrictEqual(before.environment, after.environment) ? [] : ["another environment"]),
        ...(isDeepStrictEqual(before.volumes, after.volumes) ? [] : ["other volumes"]),
    ];
    const cause = `gets workers with ${differences.join(" and ")}`;
    if (followsRelease)
        return `${cause}: an unfinished validation starts over, and its reference results are computed again`;
    const way =
        differences.length === 1 && before.image !== after.image && before.image !== undefined
            ? `. To finish the current run first, give the campaign's project the image ${before.image} in workQueue.projectWorkers`
            : "";
    return `${cause}: a finished, paused or cancelled run stays as it is, and any other starts again from the first job; the present results stay in ${dir}${way}`;
}

function compareRuns(before: Run, after: Run): string | undefined {
    const newRun = "starts a new run from the first job";
    if (before.isOld && before.hasMisreadCommand)
        return `${newRun}: versions up to 1.2 gave its command wrong values, so do not trust the earlier results in ${before.dir}`;
    const changed = after.sources.flatMap((source, index) =>
        isDeepStrictEqual(source, before.sources[index]) ? [] : [[source, before.sources[index] ?? {}]],
    );
    const isNamed = before.namedRun === undefined && after.namedRun !== undefined;
    if (isNamed && before.otherSettings === after.otherSettings && changed.length === 0 && before.dir === after.dir)
        return [
            `${newRun} unless ${after.namedRun} is the release run shown on the campaign's page`,
            compareWorkers(before, after) ?? [],
        ]
            .flat()
            .join(", and ");
    if (before.settings !== after.settings || changed.some((pair) => pair.every((source) => "digest" in source)))
        return `${newRun}, unless an earlier run had the same settings and files; the present results stay in ${before.dir}`;
    if (before.dir !== after.dir) return `${newRun}, unless you move the contents of ${before.dir} to ${after.dir}`;
    const ofFiles = changed.length === 0 ? [] : [`${newRun} if its new files or inputs differ from the present ones`];
    return ofFiles.concat(compareWorkers(before, after) ?? []).join(", and ") || undefined;
}

export const campaignWorkTraits: ServiceWork = {
    hasJobs: (unit) => !unit.startsWith(handOverUnit("")),
    countRunning: ({ running }) => (Array.isArray(running) ? running.length : undefined),
    describeFreshStart(before, after) {
        try {
            return compareRuns(readRun(before), readRun(after));
        } catch {
            return "may start a new run: its settings are missing or damaged on the host, or not known yet";
        }
    },
};

/** What the releases of Metronome lack in comparison with its last source, 0.6.70. The last number counts commits. */
import { asObject, type JsonObject, objectsIn, omitKeys } from "../../common/json";
import { type Finding, Findings } from "../finding";
import { type ParsedJob, parseJob } from "./parsed";

interface JobFeature {
    readonly path: string;
    readonly title: string;
    /** Versions 0.6.x from the first number up to, but not including, the second one refuse it. */
    readonly missing: readonly [number, number];
    readonly fix: string;
    readonly isUsed: (job: ParsedJob) => boolean;
}

const jobFeatures: readonly JobFeature[] = [
    {
        path: "/run/networks",
        title: "networks",
        missing: [0, 42],
        fix: "remove them, or first deploy Metronome 0.6.44",
        isUsed: ({ run }) => run?.networks?.[0] !== undefined,
    },
    {
        path: "/dependencies",
        title: "dependencies",
        missing: [0, 55],
        fix: "give the job a schedule instead, or first deploy Metronome 0.6.70",
        isUsed: ({ dependencies = [] }) => dependencies.length > 0,
    },
    {
        path: "/id",
        title: "ids with two hyphens in a row",
        missing: [41, 70],
        fix: "rename the job, or first deploy Metronome 0.6.70",
        isUsed: ({ id = "" }) => id.includes("--"),
    },
];

export const fitsEveryVersion = (job: JsonObject): boolean => !jobFeatures.some(({ isUsed }) => isUsed(parseJob(job)));

/** @param info the server's answer to `/info` */
export function checkJobVersion(job: JsonObject, { version, config }: JsonObject): readonly Finding[] {
    // Only builds after the last release report their settings, and their builders choose the number.
    if (config !== undefined || typeof version !== "string") return [];
    const patch = Number(/^0\.6\.(\d+)/.exec(version)?.[1]);
    const findings = new Findings();
    for (const { path, title, missing, fix, isUsed } of jobFeatures)
        if (patch >= missing[0] && patch < missing[1] && isUsed(parseJob(job)))
            findings.refuse("JOB_VERSION", path, `Metronome ${version} does not accept ${title}`, { fix });
    return findings.all;
}

const omitEmptyList = (object: JsonObject, key: string): JsonObject =>
    objectsIn(object[key]).length === 0 ? omitKeys(object, key) : object;

/** A version refuses a list that it does not know even if it is empty. For the others, a missing list is an empty one. */
export const jobToSend = (job: JsonObject): JsonObject => ({
    ...omitEmptyList(omitEmptyList(job, "dependencies"), "schedules"),
    run: omitEmptyList(asObject(job["run"]), "networks"),
});

/**
 * Before 0.6.48, a new leader blocks a thread for each active run, and serves no runs if that leaves none free. Threads start on demand.
 * @param source the URL, file name or package version of the server
 */
export const threadOptions = (source: string): string[] =>
    /(?<![\d.])0\.6\.(3[3-9]|4[0-7])(?!\d)/.test(source)
        ? ["min", "max"].map((bound) => `-Dakka.actor.default-dispatcher.fork-join-executor.parallelism-${bound}=256`)
        : [];

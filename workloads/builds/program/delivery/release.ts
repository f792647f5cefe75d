/** A release as it is delivered, and the interface of the places to which it is delivered. */
import { readFileSync } from "node:fs";
import * as z from "zod";
import type { PublishedRun } from "../../../../clients/releases/types";
import { messageOf } from "../../../../programs/service/process";

/** Becomes part of paths, scripts and package headers without quotes. */
const wordSchema = z.string().regex(/^[A-Za-z0-9][\w.+~-]*$/);

const packageSchema = z.object({
    name: wordSchema,
    version: wordSchema,
    revision: wordSchema,
    hash: z.string().regex(/^[0-9a-f]{40}$/),
    sha256: z.string().regex(/^[0-9a-f]{64}$/),
    /** Path in the store. */
    tarball: z.string().regex(/^TARS(\/\w[\w.+~-]*)+$/),
    /** Names of all packages that this one needs at run time. */
    requires: z.array(wordSchema).default([]),
});

export const releaseSchema = z.object({
    build: wordSchema,
    /** `BUILD-DATE-TIME-SUFFIX`, which sorts by time. */
    run: wordSchema,
    architecture: wordSchema,
    requested: z.array(wordSchema).min(1),
    /** Dependencies first. */
    packages: z.array(packageSchema),
});

export type Package = z.output<typeof packageSchema>;
export type Release = z.output<typeof releaseSchema>;

export type ReleaseName = Pick<Release, "build" | "run" | "architecture">;

export function readReleaseFile(path: string): Release {
    try {
        return releaseSchema.parse(JSON.parse(readFileSync(path, "utf8")));
    } catch (error) {
        throw new Error(`${path} does not describe a release: ${messageOf(error)}`, { cause: error });
    }
}

export const candidateBuildOf = (build: string): string => build.replace(".", ".now.");
export const isCandidate = ({ build }: ReleaseName): boolean => build.includes(".now.");

export const countNewer = (release: ReleaseName, all: readonly ReleaseName[]): number =>
    all.filter(({ build, run }) => build === release.build && run > release.run).length;

/** What the store says of a run. */
export type StoredRun = Pick<PublishedRun, "build" | "run" | "version" | "standing" | "isNeeded" | "wasHeld">;
/** By run. Those that the store has deleted are missing. */
export type StoredRuns = ReadonlyMap<string, StoredRun>;

export const isWithdrawn = (run: string | undefined, stored: StoredRuns): boolean =>
    stored.get(run ?? "")?.standing === "withdrawn";

/**
 * @param present the delivered releases of one build
 * @param current the latest run so far. It may stay although the store has forgotten it; other forgotten runs may be rejected ones
 */
export function chooseLatest(
    present: readonly ReleaseName[],
    current: string | undefined,
    stored: StoredRuns,
): string | undefined {
    const isEligible = (run: string): boolean =>
        run === current ? !isWithdrawn(run, stored) : stored.get(run)?.standing === "released";
    return present
        .filter((release) => !isCandidate(release))
        .map(({ run }) => run)
        .filter(isEligible)
        .sort()
        .at(-1);
}

/** The name of an architecture in ALICE's CVMFS repository: `slc9_x86-64` is `el9-x86_64`. */
export const platformOf = ({ architecture }: Pick<ReleaseName, "architecture">): string =>
    architecture.replace(/^slc/, "el").replace("_", "-").replace("x86-64", "x86_64");

/** Somebody else is using the target. It is tried again without a growing pause. */
export class TargetBusy extends Error {}

/** @typeParam Listed what `list` returns and `settle` gets back */
export interface Target<Listed extends ReleaseName = ReleaseName> {
    readonly format: "cvmfs" | "tarball" | "rpm" | "deb";
    /** Whether validations can use a run here before it is released. Package managers would install it. */
    readonly takesUnreleased: boolean;
    /** The releases that are complete here. */
    list(): Promise<Listed[]>;
    /** Can be repeated after a failure at any point. */
    add(release: Release, stored: StoredRuns): Promise<void>;
    /** Removes the old and withdrawn releases, and brings indexes and `latest` up to date. Changes nothing if there is nothing to do. */
    settle(kept: readonly Listed[], old: readonly Listed[], stored: StoredRuns): Promise<void>;
    /** Where users find a release: a path, or the name of a package. */
    locate(release: ReleaseName): string;
}

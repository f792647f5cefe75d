/** A release as it is delivered, and the interface of the places to which it is delivered. */
import { readFileSync } from "node:fs";
import * as z from "zod";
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

export const isLatest = (release: ReleaseName, all: readonly ReleaseName[]): boolean =>
    !isCandidate(release) && countNewer(release, all) === 0;

/** The name of an architecture in ALICE's CVMFS repository: `slc9_x86-64` is `el9-x86_64`. */
export const platformOf = ({ architecture }: ReleaseName): string =>
    architecture.replace(/^slc/, "el").replace("_", "-").replace("x86-64", "x86_64");

/** Somebody else is using the target. It is tried again without a growing pause. */
export class TargetBusy extends Error {}

/** @typeParam Listed what `list` returns and `settle` gets back */
export interface Target<Listed extends ReleaseName = ReleaseName> {
    readonly format: "cvmfs" | "tarball" | "rpm" | "deb";
    /** The releases that are complete here. */
    list(): Promise<Listed[]>;
    /** Can be repeated after a failure at any point. */
    add(release: Release): Promise<void>;
    /** Removes the old releases, and brings indexes up to date. Changes nothing if there is nothing to do. */
    settle(kept: readonly Listed[], old: readonly Listed[]): Promise<void>;
    /** Where users find a release: a path, or the name of a package. */
    locate(release: ReleaseName): string;
}

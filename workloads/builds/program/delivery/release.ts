/** A release as it is delivered, and the interface of the places to which it is delivered. */
import { readFileSync } from "node:fs";
import * as z from "zod";
import { messageOf } from "../../../../programs/service/process";
import type { Orders } from "./orders";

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
    /** For a store that has to recover the run. Versions up to 1.3 did not deliver these two. */
    tag: z.string().optional(),
    endedAt: z.number().optional(),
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
export const isCandidate = ({ build }: Pick<ReleaseName, "build">): boolean => build.includes(".now.");

export const countNewer = (release: ReleaseName, all: readonly ReleaseName[]): number =>
    all.filter(({ build, run }) => build === release.build && run > release.run).length;

/** aliBuild finds recipes regardless of case. */
export const isRequested = ({ requested }: Release, { name }: Package): boolean =>
    requested.some((other) => other.toLowerCase() === name.toLowerCase());

/** The name of an architecture in ALICE's CVMFS repository: `slc9_x86-64` is `el9-x86_64`. */
export const platformOf = ({ architecture }: Pick<ReleaseName, "architecture">): string =>
    architecture.replace(/^slc/, "el").replace("_", "-").replace("x86-64", "x86_64");

/** Somebody else is using the target. It is tried again without a growing pause. */
export class TargetBusy extends Error {}

export interface Target {
    readonly format: "cvmfs" | "tarball" | "rpm" | "deb";
    /** Whether validations can use a run here before it is released. Package managers would install it. */
    readonly takesUnreleased: boolean;
    /** The releases that are complete here. */
    list(): Promise<Release[]>;
    /** The run that users get as `latest` in this release's place, read from what is served. */
    readLatest(release: ReleaseName, present: readonly Release[]): string | undefined;
    /** Can be repeated after a failure at any point. */
    add(release: Release, orders: Orders): Promise<void>;
    /** Removes the old and withdrawn releases, and brings indexes and `latest` up to date. Changes nothing if there is nothing to do. */
    settle(kept: readonly Release[], old: readonly Release[], orders: Orders): Promise<void>;
    /** Where users find a release: a path, or the name of a package. */
    locate(release: ReleaseName): string;
    /** The SHA-256 digest of a delivered release that is one file. */
    readDigest?(release: ReleaseName): string;
}

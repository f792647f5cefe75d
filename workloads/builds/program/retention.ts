/** Deletes the packages that only old releases use. */
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod";
import { selectKept } from "../../../clients/releases/selection";
import type { PublishedRun } from "../../../clients/releases/types";
import { messageOf } from "../../../programs/service/process";
import type { Ledger } from "./chain/ledger";
import type { StoreConfig } from "./settings";

/** Without `keepReleases`, so many runs of each build are kept even on a full disk. */
const MIN_KEPT = 5;

const releaseSchema = z.object({
    run: z.string(),
    endedAt: z.number(),
    packages: z.array(z.object({ tarball: z.string().regex(/^TARS\/\w[^/]*\/store\/\w{2}\/\w{40}\/[^/]+$/) })),
});

type Release = z.output<typeof releaseSchema> & { readonly file: string };

function readRelease(file: string): Release {
    try {
        return { ...releaseSchema.parse(JSON.parse(readFileSync(file, "utf8"))), file };
    } catch {
        throw new Error(`${file} is not the record of a release`);
    }
}

/** Newest first. The latest run counts as the newest, whatever its builder's clock said. */
function listReleases(folder: string): Release[] {
    const file = join(folder, "latest.json");
    const latest = existsSync(file) ? readRelease(file).run : undefined;
    return readdirSync(folder)
        .filter((name) => name.endsWith(".json") && name !== "latest.json")
        .map((name) => readRelease(join(folder, name)))
        .sort((a, b) => Number(b.run === latest) - Number(a.run === latest) || b.endedAt - a.endedAt);
}

/**
 * The links to deleted packages stay. aliBuild takes the lowest revision without a link, and would otherwise give the name of a
 * delivered package to different contents.
 *
 * @param keep number of releases of each build
 * @param known other runs count as released
 * @param announce is called for each run before any of it is deleted
 * @returns the runs whose releases were removed
 * @throws {Error} before it deletes anything, if a release cannot be read
 */
export function removeOldReleases(
    store: string,
    keep: number,
    known: readonly PublishedRun[] = [],
    announce?: (run: string) => void,
): string[] {
    const root = join(store, "releases");
    const builds = (existsSync(root) ? readdirSync(root) : []).map((build) => listReleases(join(root, build)));
    const foldersOf = ({ packages }: Release): string[] => packages.map(({ tarball }) => dirname(tarball));
    const byName = new Map(known.map((run) => [run.run, run]));
    const withStanding = (release: Release) => ({
        standing: "released" as const,
        isNeeded: false,
        ...byName.get(release.run),
        release,
    });
    const kept = new Set(
        builds.flatMap((releases) => selectKept(releases.map(withStanding), keep)).map(({ release }) => release),
    );
    const used = new Set([...kept].flatMap(foldersOf));
    const old = builds.flat().filter((release) => !kept.has(release));
    for (const { run } of old) announce?.(run);
    for (const release of old) {
        for (const folder of foldersOf(release))
            if (!used.has(folder)) rmSync(join(store, folder), { recursive: true, force: true });
        // Last, so that an interrupted removal is continued.
        rmSync(release.file);
    }
    return old.map(({ run }) => run);
}

export class Retention {
    public isDue = true;
    public troubles: readonly string[] = [];

    public constructor(
        private readonly ledger: Ledger,
        private readonly config: Pick<StoreConfig, "dir" | "keepReleases" | "freeMiB">,
        private readonly readFreeMiB: () => number,
    ) {}

    /** @param keep number of runs of each build */
    private remove(keep: number, reason: string): void {
        const { ledger } = this;
        const runs = ledger.listBuilds().flatMap((build) => ledger.list(build));
        const store = join(this.config.dir, "store");
        for (const run of removeOldReleases(store, keep, runs, (old) => ledger.noteRemoval(old)))
            ledger.log(`${run}: removed, because ${reason}`);
        ledger.reconcile();
    }

    /** Deletes a tenth of the runs at a time, until twice `freeMiB` is free. */
    private makeRoom(): void {
        const { ledger } = this;
        const counts = ledger.listBuilds().map((build) => ledger.list(build).filter(({ isStored }) => isStored).length);
        let keep = Math.max(0, ...counts);
        while (keep > MIN_KEPT && this.readFreeMiB() < 2 * this.config.freeMiB) {
            keep = Math.floor(0.9 * keep);
            this.remove(keep, "the disk is nearly full");
        }
    }

    /** A failure becomes one of the {@link troubles}. */
    public apply(): void {
        const { keepReleases, freeMiB } = this.config;
        if (!this.isDue || this.ledger.hold !== undefined) return;
        try {
            this.ledger.reconcile();
            if (keepReleases !== undefined) this.remove(keepReleases, `keepReleases is ${keepReleases}`);
            else if (this.readFreeMiB() < freeMiB) this.makeRoom();
            this.isDue = false;
            this.troubles = [];
        } catch (error) {
            this.troubles = [`old packages are not deleted: ${messageOf(error)}`];
        }
    }
}

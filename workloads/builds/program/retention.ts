/** Deletes the packages that only old releases use. */
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod";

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

/** Newest first. The run in `latest.json` counts as the newest, whatever its builder's clock said. */
function listReleases(folder: string): Release[] {
    const latest = readRelease(join(folder, "latest.json")).run;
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
 * @returns the runs whose releases were removed
 * @throws {Error} before it deletes anything, if a release cannot be read
 */
export function removeOldReleases(store: string, keep: number): string[] {
    const root = join(store, "releases");
    const builds = (existsSync(root) ? readdirSync(root) : []).map((build) => listReleases(join(root, build)));
    const foldersOf = ({ packages }: Release): string[] => packages.map(({ tarball }) => dirname(tarball));
    const used = new Set(builds.flatMap((releases) => releases.slice(0, keep)).flatMap(foldersOf));
    const old = builds.flatMap((releases) => releases.slice(keep));
    for (const release of old) {
        for (const folder of foldersOf(release))
            if (!used.has(folder)) rmSync(join(store, folder), { recursive: true, force: true });
        // Last, so that an interrupted removal is continued.
        rmSync(release.file);
    }
    return old.map(({ run }) => run);
}

/** The site of a stack whose program declares it, as the last `up` has recorded it. */
import { existsSync } from "node:fs";
import { basename } from "node:path";
import type { RecordedResource } from "../clients/pulumiState";
import { UsageError } from "../common/errors";
import type { Json } from "../common/json";
import { listSiteRecords } from "../site/deployed/record";
import { expandHome, loadStack } from "../site/load";
import { peekField } from "../site/peekField";
import { omitRemovedFields } from "../site/upgrade/removedFields";
import { locateStack, type RecordedSite, type StackLocation } from "./location";
import { runsPackageProgram } from "./program/packageProgram";
import { SiteStack } from "./siteStack";

export const declaresSite = (file: string): boolean =>
    existsSync(file) && !loadStack(file).issues.some(({ code }) => code === "SITE_MISSING");

export async function readRecordedSites(
    { stack, folder }: StackLocation,
    state = new SiteStack({ folder, stack }).readOnly(),
): Promise<RecordedSite[]> {
    // A mistyped stack must not start the engine.
    if (runsPackageProgram(folder)) return [];
    if ((await state.exportState()) === undefined) return [];
    return listRecordedSites(await state.revealAll());
}

/** @param resources with their secrets */
export function listRecordedSites(resources: readonly RecordedResource[]): RecordedSite[] {
    return listSiteRecords(resources).flatMap(({ name, declaration, secrets }) => {
        if (declaration === undefined) return [];
        const written = omitRemovedFields(JSON.parse(declaration) as Json);
        const cluster = peekField(written, "cluster") ?? "";
        return { name, cluster, config: expandHome(written), secrets, resources };
    });
}

/**
 * The site of the stack file, and those that the state has of the program.
 *
 * @param isInFile @default - whether the stack file declares a site
 */
export async function listSites(
    { stack, folder, file }: StackLocation,
    isInFile = declaresSite(file),
): Promise<StackLocation[]> {
    const location = { stack, folder, file };
    const ofProgram = (await readRecordedSites(location)).map((recorded) => ({ ...location, recorded }));
    return [...(isInFile ? [location] : []), ...ofProgram];
}

export interface SiteOptions {
    readonly stack?: string;
    readonly cwd?: string;
    /** Which site, if the stack has several. */
    readonly cluster?: string;
}

/**
 * Like {@link locateStack}. If the stack file declares no site, the result has the one from the state.
 *
 * @param listProgramSites @default - in the state
 * @throws {UsageError} when there is no such project, stack or site
 */
export async function locateSite(
    options: SiteOptions,
    listProgramSites: (location: StackLocation) => Promise<readonly RecordedSite[]> = readRecordedSites,
): Promise<StackLocation> {
    const location = locateStack(options, false);
    const { cluster } = options;
    const hasSite = declaresSite(location.file);
    if (hasSite && (cluster === undefined || peekField(loadStack(location.file).config, "cluster") === cluster))
        return location;
    const sites = await listProgramSites(location);
    const [recorded, ...others] = sites.filter((site) => cluster === undefined || site.cluster === cluster);
    if (recorded !== undefined && others.length === 0) return { ...location, recorded };
    // The usual errors: there is no stack file, or it has no site.
    if (sites.length === 0 && !hasSite) return locateStack(options);
    const clusters = [
        ...(hasSite ? [`that of ${basename(location.file)}`] : []),
        ...sites.map((site) => site.cluster),
    ].join(", ");
    throw new UsageError(
        cluster === undefined
            ? `choose a site with --cluster NAME; the stack has ${clusters}`
            : `--cluster is "${cluster}", but the stack has ${clusters}`,
    );
}

/** The site of a stack whose program declares it, as the last `up` has recorded it. */
import { existsSync } from "node:fs";
import { basename } from "node:path";
import type { RecordedResource } from "../clients/pulumiState";
import { UsageError } from "../common/errors";
import { asObject, asString, type Json } from "../common/json";
import { listSiteRecords } from "../site/deployed/record";
import { isWork, recordedId } from "../site/deployed/state";
import { expandHome, loadStack } from "../site/load";
import { locateStack, type RecordedSite, type StackLocation } from "./location";
import { runsPackageProgram } from "./program/packageProgram";
import { PulumiStack } from "./pulumiStack";

export const declaresSite = (file: string): boolean =>
    existsSync(file) && !loadStack(file).issues.some(({ code }) => code === "SITE_MISSING");

export async function readRecordedSites(
    { stack, folder }: StackLocation,
    state = new PulumiStack(folder, stack).readOnly(),
): Promise<RecordedSite[]> {
    // A mistyped stack must not start the engine.
    if (runsPackageProgram(folder)) return [];
    if ((await state.exportState()) === undefined) return [];
    return listRecordedSites(await state.revealResources());
}

/** @param resources with their secrets */
export function listRecordedSites(resources: readonly RecordedResource[]): RecordedSite[] {
    const workIds = resources.filter(isWork).map(recordedId);
    return listSiteRecords(resources).map(({ declaration, ...record }) => {
        const written = JSON.parse(declaration) as Json;
        const cluster = asString(asObject(written)["cluster"]);
        return { ...record, cluster, config: expandHome(written), workIds, resources };
    });
}

/**
 * Like {@link locateStack}. If the stack file declares no site, the result has the one from the state.
 *
 * @param options `cluster`: which site, if the program has several
 * @param listSites finds the program's sites. @default - in the state
 * @throws {UsageError} when there is no such project, stack or site
 */
export async function locateSite(
    options: {
        readonly stack?: string;
        readonly cwd?: string;
        readonly cluster?: string;
    },
    listSites: (location: StackLocation) => Promise<readonly RecordedSite[]> = readRecordedSites,
): Promise<StackLocation> {
    const location = locateStack(options, false);
    const { cluster } = options;
    const hasSite = declaresSite(location.file);
    if (hasSite && (cluster === undefined || asObject(loadStack(location.file).config)["cluster"] === cluster))
        return location;
    const sites = await listSites(location);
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
            ? `say which site: --cluster NAME; there are ${clusters}`
            : `--cluster is "${cluster}", but the stack has ${clusters}`,
    );
}

/** Completes a preview with what the engine does not know: backups and elastic pools. */
import { openSsh } from "../../clients/ssh/ssh";
import { mergeSiteFiles } from "../../site/siteSources";
import { loadSite, type StackLocation } from "../../stack/location";
import type { Preview } from "../../stack/preview/steps";
import { listSites } from "../../stack/recordedSite";
import { backupProblems, type Backups, readDeclaredBackups } from "../backup/status";
import { readElasticPools } from "./elasticPools";
import { createReport, type ChangeReport } from "./report";

interface LiveStack {
    readonly location: StackLocation;
    /** Whether hosts and clouds may be asked. */
    readonly canConnect: boolean;
}

/** Of a program's sites, one whose backup has a problem is reported first. */
async function readStackBackups(site: unknown, { location, canConnect }: LiveStack): Promise<Backups> {
    if (site !== undefined) return readDeclaredBackups(site, location, canConnect, openSsh);
    const all = await Promise.all(
        (await listSites(location, false)).map((one) =>
            readDeclaredBackups(loadSite(one).config, one, canConnect, openSsh),
        ),
    );
    const declared = all.filter(({ maxHours }) => maxHours !== undefined);
    const chosen = declared.find((backups) => backupProblems(backups).length > 0) ?? declared[0] ?? all[0];
    return chosen ?? { parts: [], trouble: "not checked: no site is deployed" };
}

/** @param live undefined for a recorded preview, which is reported as it was then */
export async function gatherReport(
    previewed: Preview,
    folder: string,
    live: LiveStack | undefined,
): Promise<ChangeReport> {
    // The engine's events have the site as the stack file declares it.
    const preview = { ...previewed, site: mergeSiteFiles(previewed.site, folder).config };
    const backups = live && (await readStackBackups(preview.site, live));
    const elasticPools = await readElasticPools(preview, live?.canConnect ?? false);
    return { ...createReport(preview, backups), elasticPools };
}

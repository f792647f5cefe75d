/** Completes a preview with what the engine does not know: backups and elastic pools. */
import { openSsh } from "../../clients/ssh/ssh";
import { planSite } from "../../site";
import { findRecordedHosts, listElasticPools } from "../../site/plan/elastic";
import { mergeSiteFiles } from "../../site/siteSources";
import { loadSite, type StackLocation } from "../../stack/location";
import { isPartial, type Preview } from "../../stack/preview/steps";
import { listSites } from "../../stack/recordedSite";
import { backupProblems, type Backups, readDeclaredBackups } from "../backup/status";
import { readPoolCloud } from "../observe/pools/cloud";
import { type PoolStatus, summarizePool } from "../observe/pools/status";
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

/**
 * Elastic pools after the previewed change: size, limits, cost and quota.
 * @param canConnect whether to read flavors and quotas from the cloud
 * @returns undefined for a site without elastic pools, and for a preview that ended early
 */
async function readElasticPools(preview: Preview, canConnect: boolean): Promise<PoolStatus[] | undefined> {
    const hasAutoscaler = (preview.site as { autoscaler?: unknown } | undefined)?.autoscaler !== undefined;
    if (!hasAutoscaler || isPartial(preview)) return undefined;
    const result = planSite(preview.site);
    if ("issues" in result) return undefined;
    const members = findRecordedHosts(
        preview.steps.filter(({ change }) => change !== "delete"),
        result.plan,
    );
    return Promise.all(
        listElasticPools(result.plan).map(async (pool) => {
            // The page then says "not checked", and the preview has the reason.
            const cloud = canConnect ? await readPoolCloud(result.plan, pool, []).catch(() => undefined) : undefined;
            return summarizePool(pool, members, cloud);
        }),
    );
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

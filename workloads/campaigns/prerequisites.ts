/** What campaigns need on their own hosts and on the workers'. */
import type { Report } from "../../site/checks/report";
import { formatPath } from "../../site/fieldPath";
import type { SiteConfig } from "../../site/schema";
import type { Prerequisite } from "../../site/workloads/needs";
import { listPoolHosts, requirePath } from "../../site/workloads/prerequisites";
import { resolveRelease } from "../builds/plan/chains";
import { listDeliveries } from "../builds/plan/delivery";
import { platformOf } from "../builds/program/delivery/release";
import { cctoolsProgram } from "../workQueue/cctools";
import type { WorkQueueConfig } from "../workQueue/plan";
import { configFaults, projectPattern } from "../workQueue/program/settings";
import { listCredentialFiles } from "./handOver";
import { campaignProjectName, campaignWork, type DeclaredCampaign, listCampaigns } from "./plan";
import { listStages } from "./program/stages";

const sectionOf = ({ kind, name }: DeclaredCampaign): string => formatPath(["workloads", kind, name]);

/** The paths in CVMFS that its tasks use, as far as no variable hides them. */
function listCvmfsPaths({ kind, config }: DeclaredCampaign, site: SiteConfig): string[] {
    const source = config.release === undefined ? undefined : resolveRelease(site, config.release)?.source;
    const repository = source && site.workloads.builds?.deliveries?.[source.delivery]?.cvmfs?.repository;
    const texts = [
        ...(config.requires.onWorkers?.paths ?? []),
        ...listStages(campaignWork(kind, config)).map(({ command }) => command),
        repository === undefined ? "" : `/cvmfs/${repository}`,
    ];
    return texts.flatMap((text) => text.match(/(?<![\w/])\/cvmfs(?:\/[\w.+-]+)+(?![\w.+${*-])/g) ?? []);
}

function runsInImage({ kind, name }: DeclaredCampaign, { container, projectWorkers = [] }: WorkQueueConfig): boolean {
    const isValid = (projects: string): boolean =>
        configFaults({ projects }).every(({ path }) => path[0] !== "projects");
    const own = projectWorkers.find(
        (entry) => isValid(entry.projects) && projectPattern(entry).test(campaignProjectName(kind, name)),
    );
    return (own?.container ?? container) !== undefined;
}

export function listPrerequisites(campaign: DeclaredCampaign, site: SiteConfig): Prerequisite[] {
    const { workQueue } = site.workloads;
    if (workQueue === undefined) return [];
    const { config } = campaign;
    const path = sectionOf(campaign);
    const agents = listPoolHosts(site, workQueue.pools);
    const ownFiles = listCredentialFiles(config);
    if (workQueue.cctools !== undefined) ownFiles.push(cctoolsProgram(workQueue.cctools, "python3"));
    const all = [
        ...ownFiles.map((file) => requirePath(path, file, [config.host])),
        // Only the repository, because a release may be published later.
        ...listCvmfsPaths(campaign, site).map((file) => requirePath(path, file.split("/", 3).join("/"), agents)),
    ];
    const urls = [config.upload ?? "", ...("inputs" in config ? config.inputs : [])];
    if (urls.some((url) => /^x?roots?:/.test(url)) && !runsInImage(campaign, workQueue))
        all.push({
            path,
            target: "xrdcp",
            hosts: agents,
            keyword: "xrootd",
            fix: "add xrootd-client to the pools' `packages`",
        });
    return all;
}

/** The folders that the site's deliveries write in the repository of a path. */
function listDeliveredFolders(site: SiteConfig, file: string): string[] {
    const [, , repository] = file.split("/");
    if (listDeliveries(site).every(([, { cvmfs }]) => cvmfs?.repository !== repository)) return [];
    return Object.values(site.workloads.builds?.builders ?? {}).flatMap((builder) =>
        ["Releases", "Packages", "Modules"].map((folder) => `/cvmfs/${repository}/${platformOf(builder)}/${folder}`),
    );
}

const isWithin = (file: string, folder: string): boolean => `${file}/`.startsWith(`${folder}/`);

function checkPaths(campaign: DeclaredCampaign, site: SiteConfig, workQueue: WorkQueueConfig, report: Report): void {
    const files = listCvmfsPaths(campaign, site);
    const unmounted = files.find(
        (file) => !workQueue.volumes.some(({ host }) => isWithin(file, host.replace(/\/$/, ""))),
    );
    if (unmounted !== undefined && runsInImage(campaign, workQueue))
        report.addWarning(
            "CVMFS_VOLUME",
            sectionOf(campaign),
            "its workers run in an image, in which CVMFS is not mounted",
            {
                value: unmounted,
                fix: "add {host: /cvmfs} to workloads.workQueue.volumes",
            },
        );
    // With a release, further paths are data that others publish.
    if (campaign.config.release !== undefined) return;
    const own = files.filter((file) => listDeliveredFolders(site, file).length > 0);
    const isDelivered = (file: string): boolean =>
        listDeliveredFolders(site, file).some((folder) => isWithin(file, folder) || isWithin(folder, file));
    if (own[0] !== undefined && !own.some(isDelivered))
        report.addWarning(
            "CVMFS_PATH",
            sectionOf(campaign),
            "the site delivers to this repository, but never to this path",
            {
                value: own[0],
                allowed: `paths below ${listDeliveredFolders(site, own[0]).join(", ")}`,
                fix: "name the `release`, whose programs are then on the tasks' PATH",
            },
        );
}

export function checkCvmfsPaths(site: SiteConfig, report: Report): void {
    const { workQueue } = site.workloads;
    if (workQueue !== undefined)
        for (const campaign of listCampaigns(site)) checkPaths(campaign, site, workQueue, report);
}

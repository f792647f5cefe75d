/** Validations and productions against Work Queue, and against each other. */
import { normalize } from "node:path/posix";
import { groupBy } from "../../common/groupBy";
import { checkName, reportUnknownName } from "../../site/checks/names";
import type { CheckInput, Report } from "../../site/checks/report";
import { formatPath } from "../../site/fieldPath";
import type { SiteConfig } from "../../site/schema";
import { configFaults, projectPattern } from "../workQueue/program/settings";
import { describeWorkerEnvironment } from "../workQueue/program/workerEnvironment";
import { checkCommand } from "./commandChecks";
import {
    campaignDir,
    campaignProjectName,
    campaignWork,
    type DeclaredCampaign,
    findProduction,
    listCampaigns,
} from "./plan";
import { checkCvmfsPaths } from "./prerequisites";
import type { Work } from "./program/settings";
import { workFaults } from "./program/faults";
import { listStages } from "./program/stages";
import { checkCredentials } from "./encryption";
import { checkSeeds } from "./seeds";
import { checkOwnWorkers } from "./separation";

const isPatternValid = ({ projects }: { readonly projects: string }): boolean =>
    configFaults({ projects }).every((fault) => fault.path[0] !== "projects");

/** A validation reads the production's folder. */
function checkInputsFrom(path: string, name: string, host: string, site: SiteConfig, report: Report): void {
    const source = findProduction(site, name)?.config.host;
    if (source === undefined)
        reportUnknownName("CAMPAIGN_INPUTS", path, "production", name, Object.keys(site.workloads.productions), report);
    else if (source !== host)
        report.addError("CAMPAIGN_INPUTS", path, `this production is on ${source}, but the validation is on ${host}`, {
            value: name,
            fix: `give the validation \`host: ${source}\`, or list uploaded results in \`inputList\``,
        });
}

/** What can be checked without the rest of the site. @param path of the campaign */
export function checkWork(path: string, work: Work, report: Report): void {
    for (const { path: field, message, value, allowed } of workFaults(work))
        report.addError("CAMPAIGN_WORK", `${path}.${field}`, message, { value, allowed });
    for (const stage of listStages(work))
        checkCommand(`${path}.${stage.path}command`, stage, work.release !== undefined, report);
}

function checkCampaign({ kind, name, config }: DeclaredCampaign, site: SiteConfig, report: Report): void {
    const path = formatPath(["workloads", kind, name]);
    checkName("CAMPAIGN_NAME", path, name, report);
    const { workQueue } = site.workloads;
    if (workQueue === undefined) {
        report.addError("WORKQUEUE_MISSING", path, "needs Work Queue, which this site does not have", {
            fix: "declare `workloads.workQueue`",
        });
        return;
    }
    const work = campaignWork(kind, config);
    checkWork(path, work, report);
    if (work.kind === "validation" && work.inputsFrom !== undefined)
        checkInputsFrom(`${path}.inputsFrom`, work.inputsFrom, config.host, site, report);
    const project = campaignProjectName(kind, name);
    if (isPatternValid(workQueue) && !projectPattern(workQueue).test(project))
        report.addError("CAMPAIGN_PROJECT", path, `no workers are started for its project ${project}`, {
            value: workQueue.projects,
            fix: "let workloads.workQueue.projects match this name",
        });
}

function checkFolders(site: SiteConfig, report: Report): void {
    const byFolder = groupBy(
        listCampaigns(site),
        (campaign) => `${campaign.config.host} ${normalize(campaignDir(site, campaign))}`,
    );
    for (const [first, ...others] of byFolder.values())
        for (const { kind, name, config } of others)
            report.addError(
                "CAMPAIGN_DIR",
                formatPath(["workloads", kind, name, "dir"]),
                `${formatPath(["workloads", first.kind, first.name])} has the same folder on ${config.host}`,
                {
                    value: campaignDir(site, first),
                    fix: "give each campaign its own `dir`, and move its run-* folders there",
                },
            );
}

/** Mesos and Docker resolve a tag on each agent, and report no digest to the framework. */
function checkImages(site: SiteConfig, report: Report): void {
    const { workQueue } = site.workloads;
    if (workQueue === undefined || !(workQueue.projectWorkers ?? []).every(isPatternValid)) return;
    const images = listCampaigns(site).flatMap(
        ({ kind, name }) => describeWorkerEnvironment(workQueue, campaignProjectName(kind, name)).image ?? [],
    );
    for (const image of new Set(images.filter((name) => !name.includes("sha256:")))) {
        const index = workQueue.projectWorkers?.findIndex(({ container }) => container?.image === image) ?? -1;
        report.addError(
            "CAMPAIGN_IMAGE",
            `workloads.workQueue${index < 0 ? "" : `.projectWorkers[${index}]`}.container.image`,
            "if this tag is pushed again, campaigns would mix the results of both images",
            {
                value: image,
                fix: `run \`pulumi-mesos pin\`, or write ${image}@sha256:DIGEST; runs that began with this tag will continue`,
            },
        );
    }
}

/** A campaign's worker empties its /tmp before each task. */
function checkVolumes(site: SiteConfig, report: Report): void {
    if (listCampaigns(site).length === 0) return;
    site.workloads.workQueue?.volumes.forEach(({ host, container = host }, index) => {
        if (/^\/tmp(\/|$)/.test(normalize(container)))
            report.addError("CAMPAIGN_VOLUME", `workloads.workQueue.volumes[${index}]`, "each job has its own /tmp", {
                value: container,
                fix: "mount it elsewhere with `container`",
            });
    });
}

/** Checks `workloads.validations` and `workloads.productions`. */
export function checkCampaigns({ site }: CheckInput, report: Report): void {
    for (const campaign of listCampaigns(site)) {
        checkCampaign(campaign, site, report);
        checkOwnWorkers(site, campaign, report);
        checkCredentials(site, campaign, report);
    }
    checkSeeds(site, report);
    checkFolders(site, report);
    checkImages(site, report);
    checkVolumes(site, report);
    checkCvmfsPaths(site, report);
}

/** What the state says about campaigns, including those that are being removed. */
import type { RecordedResource } from "../../clients/pulumiState";
import { type Issue, makeIssue } from "../../common/issue";
import { listDeployedServices, readDeployedFile, readDeployedFiles } from "../../site/deployed/resources";
import { formatPath } from "../../site/fieldPath";
import type { HostPort } from "../../site/ports";
import type { SiteConfig } from "../../site/schema";
import type { ChangedDefault, Upgrade } from "../../site/upgrade/changedDefault";
import { frameworkPaths } from "../../site/workloads/frameworkHosts";
import workQueueProgram from "../workQueue/program.json";
import { describeWorkerEnvironment, type EnvironmentConfig } from "../workQueue/program/workerEnvironment";
import { campaignPaths } from "./paths";
import { campaignDir, campaignProjectName, listCampaigns } from "./plan";
import { areSameWorkers } from "./program/identity";
import type { Campaign } from "./program/settings";

/** @returns undefined if a refresh has found the file damaged */
function parseFile(text = ""): unknown {
    try {
        return JSON.parse(text);
    } catch {
        return undefined;
    }
}

interface DeployedCampaign {
    /** `validations` or `productions`. */
    readonly kind: string;
    readonly name: string;
    readonly host: string;
    readonly statusPort: number;
    readonly hasSitePassword: boolean;
    /** As any version has written them. Empty if they are damaged. */
    readonly settings: Partial<Campaign>;
}

export const listDeployed = (resources: readonly RecordedResource[]): DeployedCampaign[] =>
    listDeployedServices(resources, "campaign").flatMap((deployed) => {
        const { host, rollout, service, resource } = deployed;
        if (!("port" in service)) return [];
        const [kind = "", name = ""] = rollout.tier.split("/");
        const paths = campaignPaths(`${kind}-${name}`);
        return {
            kind: `${kind}s`,
            name,
            host,
            statusPort: service.port,
            hasSitePassword: JSON.stringify(resource.inputs).includes(paths.password),
            settings: parseFile(readDeployedFile(deployed, paths.settings)) ?? {},
        };
    });

export const listDeployedPorts = (resources: readonly RecordedResource[]): HostPort[] =>
    listDeployed(resources).flatMap(({ kind, name, host, statusPort, settings }) =>
        Object.entries({ port: settings.port, statusPort }).flatMap(([field, port]) =>
            typeof port === "number" ? { path: formatPath(["workloads", kind, name, field]), host, port } : [],
        ),
    );

/** The default of `dir` depends on the host's data volume. Only a move to another host takes the files along. */
export function findMovedFolders({ site, resources }: Upgrade): ChangedDefault[] {
    const deployed = listDeployed(resources);
    return listCampaigns(site).flatMap((campaign) => {
        const { kind, name, config } = campaign;
        const here = deployed.find((one) => one.kind === kind && one.name === name && one.host === config.host);
        // A refresh may have found the settings damaged. A state up to 1.3 has nothing else.
        const data = resources.find(
            ({ type, inputs }) => type === "mesos:index:WorkData" && inputs?.["name"] === `${kind}.${name}`,
        );
        const [keep, safe] = [here && (here.settings.dir ?? data?.inputs?.["path"]), campaignDir(site, campaign)];
        if (typeof keep !== "string" || keep === safe) return [];
        const harm = `start a new run, unless you move the contents of ${keep} to ${safe}`;
        return { path: ["workloads", kind, name, "dir"], keep, safe, harm };
    });
}

/** Runs of versions up to 1.3 do not know their environment, and take the one that they find after the upgrade. */
export function checkUpgrade(site: SiteConfig, resources: readonly RecordedResource[]): Issue[] {
    const { workQueue } = site.workloads;
    const old = listDeployed(resources).filter(({ settings }) => "work" in settings && !("workers" in settings));
    if (workQueue === undefined || old.length === 0) return [];
    const before = parseFile(readDeployedFiles(resources, frameworkPaths(workQueueProgram.name).config)[0]);
    if (before === undefined) return [];
    const config = { environment: {}, volumes: [], ...before } as EnvironmentConfig;
    return listCampaigns(site).flatMap(({ kind, name }) => {
        if (!old.some((one) => one.kind === kind && one.name === name)) return [];
        const project = campaignProjectName(kind, name);
        if (areSameWorkers(describeWorkerEnvironment(config, project), describeWorkerEnvironment(workQueue, project)))
            return [];
        return makeIssue(
            "CAMPAIGN_UPGRADE",
            formatPath(["workloads", kind, name]),
            "the image, environment or volumes of its workers change in the same `up` that upgrades pulumi-mesos, so an unfinished run would mix results from old and new workers",
            { fix: "upgrade first, and change workloads.workQueue in a second `up`" },
        );
    });
}

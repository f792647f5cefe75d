/** What the state says about campaigns, including those that are being removed. */
import type { RecordedResource } from "../../clients/pulumiState";
import { type Issue, makeIssue } from "../../common/issue";
import { asObject, asString, type JsonObject } from "../../common/json";
import { formatPath } from "../../site/fieldPath";
import type { HostPort } from "../../site/ports";
import type { SiteConfig } from "../../site/schema";
import type { ChangedDefault, Upgrade } from "../../site/upgrade/changedDefault";
import { listDeployedServices } from "../../site/upgrade/deployed";
import { frameworkPaths } from "../../site/workloads/frameworkHosts";
import workQueueProgram from "../workQueue/program.json";
import { describeWorkerEnvironment, type EnvironmentConfig } from "../workQueue/program/workerEnvironment";
import { campaignPaths } from "./paths";
import { campaignDir, campaignProjectName, listCampaigns } from "./plan";
import { findCommonSeeds, type Seeds, seedsOf } from "./program/settings";

interface DeployedCampaign {
    /** `validations` or `productions`. */
    readonly kind: string;
    readonly name: string;
    readonly host: string;
    readonly statusPort: unknown;
    readonly hasSitePassword: boolean;
    /** Empty if a refresh has found them damaged. */
    readonly settings: JsonObject;
}

function readJsonFile({ files }: JsonObject, path: string): JsonObject {
    try {
        return asObject(JSON.parse(asString(asObject(asObject(files)[path])["content"])));
    } catch {
        return {};
    }
}

export const listDeployed = (resources: readonly RecordedResource[]): DeployedCampaign[] =>
    listDeployedServices(resources, "campaign").map((inputs) => {
        const [kind = "", name = ""] = asString(asObject(inputs["rollout"])["tier"]).split("/");
        const paths = campaignPaths(`${kind}-${name}`);
        return {
            kind: `${kind}s`,
            name,
            host: asString(inputs["host"]),
            statusPort: asObject(inputs["service"])["port"],
            hasSitePassword: JSON.stringify(inputs).includes(paths.password),
            settings: readJsonFile(inputs, paths.settings),
        };
    });

export const listDeployedPorts = (resources: readonly RecordedResource[]): HostPort[] =>
    listDeployed(resources).flatMap(({ kind, name, host, statusPort, settings }) =>
        Object.entries({ port: settings["port"], statusPort }).flatMap(([field, port]) =>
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
        const [keep, safe] = [here && (here.settings["dir"] ?? data?.inputs?.["path"]), campaignDir(site, campaign)];
        if (typeof keep !== "string" || keep === safe) return [];
        const harm = `start a new run, unless you move the contents of ${keep} to ${safe}`;
        return { path: ["workloads", kind, name, "dir"], keep, safe, harm };
    });
}

/** Once the state has forgotten a production, only the campaigns on its host can find its results. */
function checkRemovedSeeds({ workloads: { productions } }: SiteConfig, deployed: readonly DeployedCampaign[]): Issue[] {
    return deployed.flatMap(({ kind, name: removed, host, settings }) => {
        const { seed, jobs } = asObject(settings["work"]);
        if (kind !== "productions" || removed in productions || typeof seed !== "number" || typeof jobs !== "number")
            return [];
        const used: Seeds = seedsOf({ seed, jobs });
        return Object.entries(productions).flatMap(([name, production]) => {
            const common = findCommonSeeds(seedsOf(production), used);
            // A production that is renamed with its folder continues its run.
            if (common === undefined || (production.host === host && production.dir === settings["dir"])) return [];
            return makeIssue(
                "SEEDS_USED",
                formatPath(["workloads", "productions", name, "seed"]),
                `the removed production ${removed} has used the seeds ${common.join(" to ")}, and its results stay in ${asString(settings["dir"])} on ${host}`,
                { value: production.seed, fix: `start at ${used[1] + 1} or later, or never combine their results` },
            );
        });
    });
}

/** Runs of versions up to 1.3 do not know their environment, and take the one that they find after the upgrade. */
function checkUpgrade(site: SiteConfig, resources: readonly RecordedResource[]): Issue[] {
    const { workQueue } = site.workloads;
    const [framework] = listDeployedServices(resources, "workQueue");
    const before = readJsonFile(framework ?? {}, frameworkPaths(workQueueProgram.name).config);
    if (workQueue === undefined || before["name"] === undefined) return [];
    const config = { environment: {}, volumes: [], ...before } as unknown as EnvironmentConfig;
    const old = listDeployed(resources).filter(({ settings }) => "work" in settings && !("workers" in settings));
    return listCampaigns(site).flatMap(({ kind, name }) => {
        if (!old.some((one) => one.kind === kind && one.name === name)) return [];
        const project = campaignProjectName(kind, name);
        if (describeWorkerEnvironment(config, project).digest === describeWorkerEnvironment(workQueue, project).digest)
            return [];
        return makeIssue(
            "CAMPAIGN_UPGRADE",
            formatPath(["workloads", kind, name]),
            "its workers get another image, environment or volumes together with the upgrade of pulumi-mesos, so an unfinished run would mix results of both",
            { fix: "upgrade first, and change workloads.workQueue in a second `up`" },
        );
    });
}

export const checkDeployed = (site: SiteConfig, resources: readonly RecordedResource[]): Issue[] => [
    ...checkRemovedSeeds(site, listDeployed(resources)),
    ...checkUpgrade(site, resources),
];

/** Release builds: aliBuild as tasks, a store for their packages, checks of pull requests, and the delivery of releases. */
import type { Alert } from "../../site/services/monitoring/alerts";
import type { WorkloadsPlan } from "../../site/plan/types";
import { type Page, type Placement, type Port, readOnly } from "../../site/ports";
import type { SiteConfig } from "../../site/schema";
import type { Needs } from "../../site/workloads/needs";
import type { Parts, Workload } from "../../site/workloads/workload";
import { listBuildAlerts, planUnattendedBuilds } from "./alerts";
import { findSharedStore, findUnheededVerdicts } from "./changedDefaults";
import { checkBuilds } from "./checks/builds";
import { checkChains } from "./checks/chains";
import { checkDeliveries } from "./checks/delivery";
import { checkLauncher } from "./checks/launcher";
import { checkBuildUsers, checkSharedUsers } from "./checks/users";
import { describeMove, findMovedRole, keepMetronomeUsers } from "./fromMetronome";
import { buildSecrets, withBuildFiles } from "./plan/agents";
import { planChains, planLedger } from "./plan/chains";
import { buildDefinitions, planBuildMetrics, planBuilds, planJobs, storeAppId } from "./plan/definitions";
import { DELIVERY_USER, planDeliveries } from "./plan/delivery";
import { launchesBuilds, roleOf } from "./plan/launcher";
import { STORE_PAGE } from "./plan/pullChecks";
import { reservedUsers, storeUserOf, withBuildUsers } from "./plan/users";
import { demandOfBuild } from "./program/launcher/settings";
import { buildsClasses } from "./rehearsal";
import { type BuildsConfig, buildsFields } from "./schema";
import { reportBuilds } from "./status";

const describeStorePage = (config: BuildsConfig): Page => ({
    title: "release builds",
    name: STORE_PAGE,
    user: storeUserOf(config),
    publicPath: "/store/",
    owners: config.releaseManagers,
    ownersPath: "workloads.builds.releaseManagers",
});

/** It runs on an agent, but not on ports that the agent offers. */
const placeStore = (config: BuildsConfig): Placement => ({
    role: "task",
    section: ["workloads", "builds", "store"],
    hosts: { field: "host", name: config.store.host },
    ports: (["port", "gitPort", "statusPort"] as const).map((field): Port => ({
        field,
        value: config.store[field],
        audience: field === "statusPort" ? "web" : "everybody",
        title: "build store",
        page: field === "statusPort" ? describeStorePage(config) : undefined,
        protection: "password for uploads and private sources; packages and logs are public unless a source is private",
    })),
});

const placeDeliveries = ({ deliveries = {} }: BuildsConfig): Placement[] =>
    Object.entries(deliveries).map(([name, { host, statusPort, user = DELIVERY_USER }]) => ({
        role: "delivery",
        section: ["workloads", "builds", "deliveries", name],
        hosts: { field: "host", name: host },
        ports: [
            {
                field: "statusPort",
                value: statusPort,
                audience: "web",
                protection: readOnly,
                page: { title: `delivery ${name}`, name: `delivery-${name}`, user, publicPath: "/" },
            },
        ],
    }));

function listLauncherNeeds(site: SiteConfig, config: BuildsConfig): Partial<Needs> {
    if (!launchesBuilds(site)) return {};
    const { host, statusPort } = config.store;
    return {
        queues: [{ title: "the build store", host, port: statusPort, path: "/launcher" }],
        tasks: planJobs(config, site, host).map(({ path, pool, job }) => ({
            path,
            demand: demandOfBuild(job, roleOf(site, config)),
            pools: [pool],
        })),
    };
}

function listNeeds(site: SiteConfig): Partial<Needs> {
    const { builds: config } = site.workloads;
    if (config === undefined) return {};
    return {
        placements: [...placeDeliveries(config), placeStore(config)],
        data: [
            {
                host: config.store.host,
                path: config.store.dir,
                setting: "workloads.builds.store.dir",
                app: storeAppId,
                exclude: ["incoming", "checks/incoming"],
            },
        ],
        secrets: buildSecrets(site),
        plainSecrets:
            site.pages?.tls === undefined
                ? [{ what: "the build store's tokens, and the key to its private sources", setting: "pages.tls" }]
                : [],
        reservedUsers: reservedUsers(site),
        ...listLauncherNeeds(site, config),
    };
}

const deliveryAlert: Alert = {
    alert: "DeliveryTrouble",
    severity: "warning",
    expr: "delivery_troubles > 0",
    summary: "a delivery on {{ $labels.instance }} cannot deliver releases; see its page",
    runbook: "storage",
};

const tokenAlert: Alert = {
    alert: "ForgeTokenRefused",
    severity: "warning",
    expr: "builds_token_refused > 0",
    summary: "the forge refuses the token of the check {{ $labels.check }}; see the build store's page",
    runbook: "secrets",
};

const AFTER_RESTORE =
    "releases: on hold, unless the build store kept running. Repeat the decisions made since the backup, then run `pulumi-mesos build RELEASE --resume`";

function listParts(plan: WorkloadsPlan): Partial<Parts> {
    const { builds: store, buildMetrics, deliveries, releaseLedger } = plan;
    return {
        services: deliveries?.members,
        states: releaseLedger && [{ ...releaseLedger.state, afterRestore: AFTER_RESTORE }],
        pages: [
            ...(store === undefined ? [] : [{ title: "release builds", url: store.url }]),
            ...Object.entries(deliveries?.urls ?? {}).map(([name, url]) => ({ title: `delivery ${name}`, url })),
        ],
        scrapes: buildMetrics && [{ ...buildMetrics, job: "build-store" }],
        alerts: [
            ...(deliveries === undefined ? [] : [{ group: "delivery", alert: deliveryAlert }]),
            ...(buildMetrics?.hasChecks === true ? [{ group: "checks", alert: tokenAlert }] : []),
            ...listBuildAlerts(plan).map((alert) => ({ group: "builds", alert })),
        ],
    };
}

export const builds: Workload = {
    name: "builds",
    title: "release builds",
    fields: buildsFields,
    removedFields: { "workloads.builds.launcher": "remove it: the store launches all builds" },
    complete: withBuildUsers,
    choose: (site, _choices, resources) => keepMetronomeUsers(site, resources),
    checkDeployed: describeMove,
    findChangedDefaults: (upgrade) => [
        ...findSharedStore(upgrade),
        ...findUnheededVerdicts(upgrade),
        ...findMovedRole(upgrade),
    ],
    rehearsal: { builds: buildsClasses },
    listNeeds,
    check(input, report) {
        for (const check of [checkBuilds, checkLauncher, checkDeliveries, checkChains, checkSharedUsers])
            check(input, report);
    },
    referencedSections: {
        BUILDER_POOL: "pools",
        RELEASE_BUILDER: "workloads.builds.builders",
        RELEASE_SIZE: "workloads.builds.builders",
        RELEASE_RECIPES: "workloads.builds.mirror",
        FOLLOW_SOURCE: "workloads.builds.mirror",
        CAMPAIGN_RELEASE: "workloads.builds",
        RELEASE_WAIT: "workloads.validations",
        CHECK_SOURCE: "workloads.builds.mirror",
        DELIVERY_RELEASE: "workloads.builds.releases",
    },
    plan: (context, pools) => ({
        deliveries: planDeliveries(context),
        unattendedBuilds: planUnattendedBuilds(context.site),
        releaseChains: planChains(context),
        releaseLedger: planLedger(context, pools),
        builds: planBuilds(context.site, { pools }),
        buildMetrics: planBuildMetrics(context.site, { pools }),
    }),
    extendAgent: withBuildFiles,
    listParts,
    reportWork: reportBuilds,
    listDefinitions: buildDefinitions,
    checkDefinitions: checkBuildUsers,
};

/** Reads the state of a whole site from its endpoints. */
import type { Route } from "../../../clients/ssh/connection";
import { groupBy } from "../../../common/groupBy";
import { compareNames } from "../../../common/wording";
import { keepMembers } from "../../../site/plan/elastic";
import { routeToOthers } from "../../../site/plan/routes";
import { listServices } from "../../../site/plan/services";
import type { SitePlan } from "../../../site/plan/types";
import { listens } from "../../../site/serviceKinds";
import { hidePlaceholders } from "../../../site/unknownValues";
import { listProgramIds } from "../../../stack/declaredWork";
import { listMembers } from "../../../stack/members";
import type { BackupReader } from "../../backup/status";
import type { OpenSite } from "../connect";
import { type MachineStates, readMachineStates } from "../machines";
import { readAutoscalerStatus } from "../pools/status";
import type { SiteAccess, SiteServers } from "../servers";
import { readShares } from "../shares/roles";
import { readDefinedWork } from "../work/definitions";
import { hideCauses } from "../work/item";
import { readOtherWork } from "../work/otherWork";
import { readDockerDaemons } from "./dockerStatus";
import { authorityExpiries, readHostExpiries, readMemberExpiries, readServerExpiry, secureUrls } from "./expiries";
import { readFormerHosts } from "./formerHosts";
import { type Expiry, type Findings, type HostStatus, type SiteStatus, sumLoads, type Zone } from "./model";
import { listPages } from "./pages";
import { listPendingHosts, listStillAdmitted, listUnfinished } from "./pending";
import { addProblems } from "./problems";
import { readRestarts } from "./restarts";
import { doubtSilence, readServices, type ReportedService } from "./serviceStatus";

const byName = (a: { readonly name: string }, b: { readonly name: string }): number => compareNames(a.name, b.name);

function hostsOf(services: readonly ReportedService[], machines: MachineStates): HostStatus[] {
    const hosts = Array.from(groupBy(services, ({ spec }) => spec.host).values(), (onHost) => {
        const { host, connection, protect, offline } = onHost[0].spec;
        return {
            name: host,
            address: hidePlaceholders(connection.address),
            protect,
            offline,
            machine: machines.get(host),
            services: onHost.map(({ service }) => service),
        };
    });
    return hosts.sort(byName);
}

function zonesOf(services: readonly ReportedService[], machines: MachineStates): Zone[] {
    const zones = groupBy(services, ({ spec }) => spec.zone ?? "?");
    return Array.from(zones, ([name, inZone]) => ({ name, hosts: hostsOf(inZone, machines) })).sort(byName);
}

/** A silent host is down only if another one can be reached. */
function doubtSilentSite(services: readonly ReportedService[]): readonly ReportedService[] {
    const isReached = ({ spec, service }: ReportedService): boolean =>
        spec.service.kind === "mesosAgent" ? service.state !== "unknown" : service.reach === undefined;
    if (services.some(isReached)) return services;
    return services.map(({ spec, service }) => ({ spec, service: doubtSilence(service) }));
}

/** @param plan with the hosts that exist now */
export async function readHosts(
    servers: SiteServers,
    plan: SitePlan,
    resources: OpenSite["resources"],
): Promise<Pick<Findings, "zones" | "load" | "tasks" | "frameworks">> {
    // Nothing listens on a backup timer; `backups` shows its results.
    const specs = listServices(plan).filter(({ service }) => listens(service.kind));
    const { services: found, metrics } = await readServices(servers, specs);
    const services = doubtSilentSite([...found, ...(await readDockerDaemons(servers.access.ssh, found))]);
    const silent = services.filter(
        ({ spec, service }) => !spec.offline && ["down", "inactive", "unknown"].includes(service.state),
    );
    const machines = await readMachineStates(plan, new Set(silent.map(({ spec }) => spec.host)), resources);
    return {
        zones: zonesOf(services, machines),
        load: sumLoads(services.flatMap(({ service }) => service.load ?? [])),
        tasks: metrics && {
            // A worker that is leaving can run for hours in the state "killing".
            running: (metrics["master/tasks_running"] ?? 0) + (metrics["master/tasks_killing"] ?? 0),
            staging: metrics["master/tasks_staging"] ?? 0,
        },
        frameworks: metrics && (metrics["master/frameworks_active"] ?? 0),
    };
}

/** @param recordedIds of the work that a program declares beside the site */
export async function readWork(
    servers: SiteServers,
    recordedIds?: readonly string[],
): Promise<Pick<Findings, "work" | "undeclared">> {
    const [restarts, { declared, undeclared }, others] = await Promise.all([
        readRestarts(servers),
        readDefinedWork(servers, recordedIds),
        readOtherWork(servers),
    ]);
    const work = [...declared, ...others]
        .filter(({ kind, state }) => kind !== "alert" || state !== "ok")
        .map((item) => ({ ...hideCauses(item), restarts: restarts?.get(item.name) }));
    return { work, undeclared };
}

export async function readExpiries(
    { site, plan, ssh, authorities = "" }: SiteAccess,
    nowMs: number,
): Promise<Expiry[]> {
    const urls = secureUrls(plan, site);
    const routes = new Map<string, Route>([
        ...urls.map((url) => [new URL(url).hostname, routeToOthers({ site, plan })] as const),
        ...listServices(plan).map(({ connection }) => [connection.address, connection] as const),
    ]);
    const expiries = await Promise.all([
        ...urls.map((url) => readServerExpiry(url, nowMs, routes)),
        readMemberExpiries(plan.zookeeper.members, ssh, nowMs),
        readHostExpiries(plan, nowMs, routes),
    ]);
    return [...expiries.flat(), ...authorityExpiries(authorities, nowMs)];
}

/**
 * @param servers with every host that an elastic pool may have
 * @param readBackups undefined if the site has none
 */
export async function readStatus(
    open: OpenSite,
    servers: SiteServers,
    readBackups: BackupReader | undefined,
    drift?: readonly string[],
): Promise<SiteStatus> {
    const { stack, resources } = open;
    const { site, plan: declared, ssh, previousOperator } = servers.access;
    const now = new Date();
    const autoscaler = await readAutoscalerStatus(declared, listMembers(declared, resources));
    const plan = keepMembers(declared, new Set(autoscaler?.pools.flatMap(({ hosts }) => hosts)));
    const [hosts, work, shares, formerHosts, expiries, backups = []] = await Promise.all([
        readHosts(servers, plan, resources),
        readWork(servers, listProgramIds(open)),
        readShares(servers),
        readFormerHosts(resources, ssh),
        readExpiries({ ...servers.access, plan }, now.getTime()),
        readBackups?.(now),
    ]);
    // Only a timer promises that a backup exists.
    const hasTimer = plan.services.backup.length > 0 || plan.services.dataBackup.length > 0;
    return addProblems({
        version: 1,
        stack,
        cluster: plan.cluster,
        at: now.toISOString(),
        ...hosts,
        ...work,
        shares,
        pending: listPendingHosts(resources, plan.cluster),
        unfinished: listUnfinished(open.pending ?? [], previousOperator !== undefined),
        stillAdmitted: listStillAdmitted(resources, plan.cluster),
        formerHosts,
        expiries,
        backups: backups.filter(({ at }) => at !== undefined || hasTimer),
        maxBackupHours: site.backup?.maxAgeHours,
        pages: listPages(declared, site),
        autoscaler,
        drift,
    });
}

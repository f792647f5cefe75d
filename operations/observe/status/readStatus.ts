/** Reads the state of a whole site from its endpoints. */
import type { Credential } from "../../../clients/credential";
import type { Route } from "../../../clients/ssh/connection";
import { openSsh, type Ssh } from "../../../clients/ssh/ssh";
import { groupBy } from "../../../common/groupBy";
import { compareNames } from "../../../common/wording";
import { listServices } from "../../../site/plan/services";
import type { SitePlan } from "../../../site/plan/types";
import { listens } from "../../../site/serviceKinds";
import { hidePlaceholders } from "../../../site/unknownValues";
import type { ServicePage } from "../../../site/workloads/workload";
import type { BackupReader } from "../../backup/status";
import type { MachineStates } from "../machines";
import { readDockerDaemons, type ReportedService } from "./dockerStatus";
import { authorityExpiries, readMemberExpiries, readHostExpiries, readServerExpiry } from "./expiries";
import { type HostStatus, type SiteStatus, sumLoads, type Zone } from "./model";
import { problemsOf } from "./problems";
import { agentStatus, doubtSilence, masterStatus, readMaster, readServices } from "./serviceStatus";

export interface StatusOptions {
    readonly stack: string;
    readonly plan: SitePlan;
    /** HTTPS addresses whose certificates are checked. */
    readonly urls: readonly string[];
    /** The route to the `urls` that are not on the site's hosts. @default - no bastion is declared */
    readonly routeToOthers?: Route;
    /** @default - none */
    readonly pages?: readonly ServicePage[];
    readonly operator?: Credential;
    /** Certificates of the site's own authority, PEM. @default - it has none */
    readonly authorities?: string;
    readonly autoscaler?: SiteStatus["autoscaler"];
    readonly drift?: readonly string[];
    /** @default - the site has no backups */
    readonly readBackups?: BackupReader;
    /** @default - the site has no apps or jobs */
    readonly readUndeclared?: () => Promise<SiteStatus["undeclared"]>;
    /** @default - the site has no work */
    readonly readWork?: () => Promise<SiteStatus["work"]>;
    /** @default - they are not read */
    readonly readShares?: () => Promise<SiteStatus["shares"]>;
    /** @default - the state is not read */
    readonly readPending?: () => Promise<SiteStatus["pending"]>;
    /** @default - the state is not read */
    readonly readStillAdmitted?: () => Promise<SiteStatus["stillAdmitted"]>;
    /** @default - the state is not read */
    readonly readFormerHosts?: () => Promise<SiteStatus["formerHosts"]>;
    /** @default - Nova is not asked */
    readonly readMachines?: (hosts: ReadonlySet<string>) => Promise<MachineStates>;
    /** An older backup is a problem, hours. @default - no limit */
    readonly maxBackupHours?: number;
    readonly now?: Date;
    /** @default - the system's OpenSSH client */
    readonly ssh?: Ssh;
}

const byName = (a: { readonly name: string }, b: { readonly name: string }): number => compareNames(a.name, b.name);

function hostsOf(services: readonly ReportedService[], machines: MachineStates | undefined): HostStatus[] {
    const hosts = Array.from(groupBy(services, ({ spec }) => spec.host).values(), (onHost) => {
        const { host, connection, protect, offline } = onHost[0].spec;
        return {
            name: host,
            address: hidePlaceholders(connection.address),
            protect,
            offline,
            machine: machines?.get(host),
            services: onHost.map(({ service }) => service),
        };
    });
    return hosts.sort(byName);
}

function zonesOf(services: readonly ReportedService[], machines: MachineStates | undefined): Zone[] {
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

/** Asks the masters first, and then all other servers side by side. */
export async function readStatus(options: StatusOptions): Promise<SiteStatus> {
    const { stack, plan, urls, operator, authorities = "", drift, maxBackupHours, pages = [] } = options;
    const { now = new Date(), ssh = openSsh } = options;
    const nowMs = now.getTime();
    const readMasters = plan.masters.members.map(
        async (spec) => [spec, await readMaster(spec, operator, plan.masters.tls)] as const,
    );
    const masters = new Map(await Promise.all(readMasters));
    const leader = [...masters.values()].find((master) => master.leader !== undefined)?.leader;
    // Nothing listens on a backup timer; `backups` shows its results.
    const specs = listServices(plan).filter(({ service }) => listens(service.kind));
    const readAll = async (): Promise<ReportedService[]> => {
        const asked = specs.filter((spec) => !masters.has(spec) && spec.service.kind !== "mesosAgent");
        const kinds = [...groupBy(asked, ({ service }) => service.kind).values()];
        const found = new Map((await Promise.all(kinds.map(readServices))).flat());
        for (const [spec, master] of masters) found.set(spec, masterStatus(master, leader));
        const services = specs.map((spec) => ({ spec, service: found.get(spec) ?? agentStatus(spec, leader) }));
        return [...services, ...(await readDockerDaemons(ssh, services))];
    };
    const routes = new Map<string, Route>([
        ...urls.map((url) => [new URL(url).hostname, options.routeToOthers ?? {}] as const),
        ...specs.map(({ connection }) => [connection.address, connection] as const),
    ]);
    const [services, backups, undeclared, work, shares, pending, formerHosts, ...expiries] = await Promise.all([
        readAll().then(doubtSilentSite),
        options.readBackups?.(now) ?? [],
        options.readUndeclared?.(),
        options.readWork?.(),
        options.readShares?.(),
        options.readPending?.(),
        options.readFormerHosts?.(),
        Promise.all(urls.map((url) => readServerExpiry(url, nowMs, routes))),
        readMemberExpiries(plan.zookeeper.members, ssh, nowMs),
        readHostExpiries(plan, nowMs, routes),
    ]);
    const silent = services.filter(
        ({ spec, service }) => !spec.offline && ["down", "inactive", "unknown"].includes(service.state),
    );
    const machines = await options.readMachines?.(new Set(silent.map(({ spec }) => spec.host)));
    const metrics = leader?.metrics;
    const status: Omit<SiteStatus, "problems"> = {
        version: 1,
        stack,
        cluster: plan.cluster,
        at: now.toISOString(),
        zones: zonesOf(services, machines),
        load: sumLoads(services.flatMap(({ service }) => service.load ?? [])),
        tasks: metrics && {
            // A worker that is leaving can run for hours in the state "killing".
            running: (metrics["master/tasks_running"] ?? 0) + (metrics["master/tasks_killing"] ?? 0),
            staging: metrics["master/tasks_staging"] ?? 0,
        },
        frameworks: metrics && (metrics["master/frameworks_active"] ?? 0),
        work,
        shares,
        pending,
        stillAdmitted: await options.readStillAdmitted?.(),
        formerHosts,
        expiries: [...expiries.flat(), ...authorityExpiries(authorities, nowMs)],
        // Only a timer promises that a backup exists.
        backups: backups.filter(
            ({ at }) => at !== undefined || plan.services.backup.length > 0 || plan.services.dataBackup.length > 0,
        ),
        maxBackupHours,
        pages,
        autoscaler: options.autoscaler,
        undeclared,
        drift,
    };
    return { ...status, problems: problemsOf(status) };
}

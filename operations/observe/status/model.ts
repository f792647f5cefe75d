/** The state of a site as data: what `pulumi-mesos status --json` prints, and what table and page show. */
import type { DiscoveryReport } from "../../../clients/discoveryReport";
import type { CertificateValidity } from "../../../clients/x509/validity";
import { serviceKinds } from "../../../site/serviceKinds";
import type { ServicePage } from "../../../site/workloads/workload";
import type { Problem } from "../problem";
import type { UndeclaredWork } from "../work/definitions";
import type { FormerHost } from "./formerHosts";
import type { BackupStatus } from "../../backup/status";
import type { MachineState } from "../machines";
import type { AutoscalerStatus } from "../pools/status";
import type { SiteShares } from "../shares/roleShares";
import type { ShownItem } from "../work/item";

export type State = "leader" | "follower" | "serving" | "active" | "drained" | "inactive" | "down" | "unknown";

/** The title of Docker's daemon. It belongs to its agent, and has no plan of its own. */
export const DOCKER = "Docker";

export interface Restarts {
    /** Within the last 24 hours. */
    readonly count: number;
    /** ISO 8601. */
    readonly lastAt: string;
}

export interface Usage {
    readonly used: number;
    readonly total: number;
}

export interface Load {
    readonly cpus: Usage;
    readonly memMiB: Usage;
}

export interface ServiceStatus {
    /** Title of the kind of service: "ZooKeeper", "master", "agent", … */
    readonly what: string;
    readonly state: State;
    readonly pool?: string;
    readonly version?: string;
    readonly load?: Load;
    /** Of a load balancer or a name server. */
    readonly report?: DiscoveryReport;
    /** A new leader waits for this agent. @default false */
    readonly isAwaited?: true;
    /** The reason for the state, when something is wrong. */
    readonly trouble?: string;
    /**
     * Set when no connection to the service's port was accepted or refused.
     * - blocked: the fault is on the way from this machine
     * - silent: the host may be down
     */
    readonly reach?: "blocked" | "silent";
}

export interface HostStatus {
    readonly name: string;
    readonly address: string;
    readonly protect: boolean;
    /** It is declared offline. @default false */
    readonly offline?: true;
    /** @default - its services answer, it is not a virtual machine, or its cloud cannot be asked */
    readonly machine?: MachineState;
    readonly services: readonly ServiceStatus[];
}

export interface Zone {
    readonly name: string;
    readonly hosts: readonly HostStatus[];
}

/** When a certificate expires. */
export interface Expiry {
    readonly what: string;
    /** ISO 8601; undefined when the certificate could not be read. */
    readonly until?: string;
    readonly daysLeft?: number;
    /** Days from the start to the end of its validity. */
    readonly lifeDays?: number;
    readonly trouble?: string;
}

const dayMs = 86_400_000;

/** @param now milliseconds since 1970 */
export const expiryAt = ({ from, until }: CertificateValidity, now: number) => ({
    until: until.toISOString(),
    daysLeft: Math.floor((until.getTime() - now) / dayMs),
    lifeDays: Math.round((until.getTime() - from.getTime()) / dayMs),
});

export interface WorkStatus extends ShownItem {
    /** Of an app or pod. @default - none is known */
    readonly restarts?: Restarts;
}

export interface SiteStatus {
    readonly version: 1;
    readonly stack: string;
    readonly cluster: string;
    /** Time of the status, ISO 8601. */
    readonly at: string;
    readonly zones: readonly Zone[];
    readonly load: Load;
    /** Undefined without a leading master; the same for `frameworks`. */
    readonly tasks: { readonly running: number; readonly staging: number } | undefined;
    readonly frameworks: number | undefined;
    /** Apps, pods and jobs, what workloads report, quotas, and the alerts that fire. @default - none */
    readonly work?: readonly WorkStatus[];
    /** Undefined without a leading master. */
    readonly shares?: SiteShares;
    /** Hosts that an `up` has not reached with its changes. Undefined when the state could not be read. */
    readonly pending?: readonly string[];
    /** What an `up` that has not ended was changing. @default - none is known */
    readonly unfinished?: readonly string[];
    /** By host, the names of the keys that were removed from `ssh.authorizedKeys`, but still work there. @default - none */
    readonly stillAdmitted?: Readonly<Record<string, readonly string[]>>;
    /** Hosts with services that the site has given up. @default - the state was not read */
    readonly formerHosts?: readonly FormerHost[];
    readonly expiries: readonly Expiry[];
    /** Without `backup.timer`, only the parts that have a backup. */
    readonly backups: readonly BackupStatus[];
    /** An older backup is a problem, hours. @default - no limit */
    readonly maxBackupHours?: number;
    /** @default - no pool is elastic */
    readonly autoscaler?: AutoscalerStatus;
    /** Web pages of the site's services. */
    readonly pages: readonly ServicePage[];
    /** @default - the site has neither Marathon nor Metronome */
    readonly undeclared?: UndeclaredWork;
    /** Undefined when drift was not checked. */
    readonly drift: readonly string[] | undefined;
    /** Worst first; empty when the site is healthy. */
    readonly problemDetails: readonly Problem[];
    /** The same as sentences. */
    readonly problems: readonly string[];
}

/** What was read, before it is judged. */
export type Findings = Omit<SiteStatus, "problems" | "problemDetails">;

export interface ServiceOnHost {
    readonly host: HostStatus;
    readonly service: ServiceStatus;
}

export const servicesOnHosts = ({ zones }: Pick<SiteStatus, "zones">): ServiceOnHost[] =>
    zones.flatMap(({ hosts }) => hosts.flatMap((host) => host.services.map((service) => ({ host, service }))));

/** Services that others depend on have a low rank. */
export const rankOf = ({ what }: Pick<ServiceStatus, "what">): number =>
    what === DOCKER
        ? rankOf({ what: serviceKinds().mesosAgent.title }) + 0.5
        : Object.values(serviceKinds()).findIndex(({ title }) => title === what);

export function sumLoads(loads: readonly Load[]): Load {
    const sum = (valueOf: (load: Load) => number): number =>
        Math.round(loads.reduce((total, load) => total + valueOf(load), 0) * 100) / 100;
    return {
        cpus: { used: sum(({ cpus }) => cpus.used), total: sum(({ cpus }) => cpus.total) },
        memMiB: { used: sum(({ memMiB }) => memMiB.used), total: sum(({ memMiB }) => memMiB.total) },
    };
}

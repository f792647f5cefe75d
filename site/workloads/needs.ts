/** What a declared workload needs of the rest of its site. The core checks these needs against each other, and plans for them. */
import type { Demand } from "../../definitions/marathon";
import type { JsonObject } from "../../common/json";
import type { SchedulerPlan, SecretPlan } from "../plan/types";
import type { Placement } from "../ports";
import type { FrameworkConfig } from "./frameworkSchema";

/** Equal tasks that a framework would start if it had room for them. */
export interface MissingTasks {
    /** What needs them, e.g. "Dask cluster of alice". */
    readonly name: string;
    /** One of them, e.g. "worker". */
    readonly noun: string;
    readonly count: number;
    /** Of one task. */
    readonly demand: Demand;
    /** The hosts that the framework uses. @default all */
    readonly hosts?: readonly string[];
}

/** A kind of task that a framework may start. */
export interface DeclaredTask {
    /** Where the stack file describes it. */
    readonly path: string;
    readonly demand: Demand;
    /** @default all */
    readonly pools?: readonly string[] | undefined;
}

/** One of the site's own Mesos frameworks. */
export interface DeclaredFramework {
    readonly kind: SchedulerPlan["kind"];
    /** Its section of the stack file, e.g. "workloads.NAME". */
    readonly path: string;
    readonly config: FrameworkConfig;
    /** Its tasks never run as the principal's default user. @default false */
    readonly hasOwnUsers?: true;
    /** Besides those of its principal, the users that its tasks may run as. @default - none */
    readonly furtherUsers?: readonly string[] | undefined;
    /** It keeps the tasks of `a/b` to the quota of `a`, which Mesos does not do. @default false */
    readonly keepsParentQuota?: true;
    /** The autoscaler adds agents for its missing tasks. @default false */
    readonly growsPools?: true;
    /** It reads the weights, quotas and usage of all roles. @default false */
    readonly viewsRoles?: boolean;
    /** It lists the tasks of all frameworks. @default false */
    readonly viewsTasks?: boolean;
    /** @param status the leader's `/status.json` */
    readonly listMissingTasks: (status: JsonObject) => MissingTasks[];
}

/** A directory that `backup.data` can name by its workload. */
export interface WorkloadData {
    /** Tells several apart. Each has a password of its own. @default - there is only one */
    readonly name?: string;
    readonly host: string;
    readonly path: string;
    /** The field that sets `path`. */
    readonly setting: string;
    /** What `backup.data` calls it and its like; `SECTION.NAME` names it alone. @default - the workload's name */
    readonly section?: string;
    /** The app that uses it. @default - a service does */
    readonly app?: string;
    /** The service on the host that uses it, and the owner of its files. @default - an app does */
    readonly service?: { readonly unit: string; readonly user: string };
    /** Relative paths that are not worth saving. */
    readonly exclude: readonly string[];
}

/** Lines count from 1. */
export type ListParser = (text: string) => {
    readonly entries: readonly string[];
    readonly faults: readonly { readonly line: number; readonly message: string; readonly value: string }[];
    /** It has stopped before the end, so there may be more faults. */
    readonly isCut: boolean;
};

export interface SiteFile {
    /** Relative to the project's folder. */
    readonly file: string;
    /** Of the field that names it. */
    readonly path: string;
    /** For a list, which hosts get with one entry on each line. @default - the file is copied */
    readonly parseList?: ListParser;
}

/** Work that runs the software of a release that the site builds. */
export interface ReleaseUser {
    readonly name: string;
    /** Of the field that names the release. */
    readonly path: string;
    /** `RELEASE`, `RELEASE.BUILDER` or a run. */
    readonly release: string;
    /** Where the store asks for its verdicts, or for the run that it uses. */
    readonly page: { readonly host: string; readonly port: number };
    readonly givesVerdicts: boolean;
}

/** Something on hosts that the site's own packages or setup scripts must provide. */
export interface Prerequisite {
    /** Of the field that needs it. */
    readonly path: string;
    /** A command, or an absolute path. */
    readonly target: string;
    /** Names or ranges. */
    readonly hosts: readonly string[];
    /** A package or a setup step that provides it has this text, in any case. */
    readonly keyword: string;
    readonly fix: string;
}

export interface ManagerNeed {
    readonly project: string;
    readonly host: string;
    readonly port: number;
    /** Of workers that serve only this manager. @default - it takes the site's */
    readonly passwordSecret?: string | undefined;
    /** Its tasks need the site's authority to fetch them. */
    readonly hasCredentials: boolean;
}

/** A task that starts other tasks as a framework of Mesos. It serves `status.json` with what waits for room, as the site's frameworks do. */
export interface TaskQueue {
    /** For messages. */
    readonly title: string;
    readonly host: string;
    readonly port: number;
    /** Of the folder with `status.json`, e.g. "/launcher". */
    readonly path: string;
}

/** @param address of its host */
export const taskQueueUrl = ({ host, port, path }: TaskQueue, address = host): string =>
    `http://${address}:${port}${path}`;

export interface PlainSecret {
    readonly what: string;
    /** The setting that encrypts it. @default - none does */
    readonly setting?: string;
    /** Why no setting does. */
    readonly reason?: string;
}

export interface Needs {
    readonly releases: readonly ReleaseUser[];
    readonly prerequisites: readonly Prerequisite[];
    readonly data: readonly WorkloadData[];
    /** Hosts and ports. */
    readonly placements: readonly Placement[];
    readonly frameworks: readonly DeclaredFramework[];
    /** What its frameworks start. Apps and jobs are definitions instead. */
    readonly tasks: readonly DeclaredTask[];
    /** Its managers of Work Queue. Only the one on this host gets the project's workers. */
    readonly managers: readonly ManagerNeed[];
    /** Filling work gives way to them, and the autoscaler adds agents for them. */
    readonly queues: readonly TaskQueue[];
    readonly secrets: readonly SecretPlan[];
    /** Those of its secrets that cross the network in plain text. */
    readonly plainSecrets: readonly PlainSecret[];
    /** Files of the site's repository that its plan needs. */
    readonly siteFiles: readonly SiteFile[];
    /** Host names that the load balancers must serve by HTTPS. */
    readonly httpsNames: readonly string[];
    /** Host names whose tasks the load balancers reach by TLS. The site's authority signs a certificate for each. */
    readonly tlsTaskNames: readonly string[];
    /** System users that it creates on agents itself. */
    readonly createdUsers: readonly string[];
    /** System users that other work must not run as. */
    readonly reservedUsers: readonly string[];
    /** Tasks and frameworks that Metronome's firewall admits. */
    readonly metronomeClients: readonly { readonly host: string; readonly user: string }[];
}

import type { SiteConfig } from "../schema";
import type { Host } from "./hosts";
import type { Endpoint, ManagedFile } from "./types";

/** The repository's files as hosts get them, by the path of the field that names each. */
export type SiteFiles = ReadonlyMap<string, ManagedFile>;

/** The input of all planners: the declaration, its hosts, and the servers that nearly every service connects to. */
export interface PlanContext {
    readonly site: SiteConfig;
    readonly hosts: ReadonlyMap<string, Host>;
    /** `host:port` of every ZooKeeper server. */
    readonly servers: readonly string[];
    readonly masters: readonly Endpoint[];
    /** @default - the plan is not for a deployment, and leaves them out */
    readonly siteFiles?: SiteFiles;
}

/** The input for the settings of one server of a service. */
export type InstanceContext = Pick<PlanContext, "site" | "servers"> & { readonly address: string };

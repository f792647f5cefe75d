/** What the search needs of a site, whether its hosts are simulated or the lab's. */
import type { Command } from "../../engine/command";
import type { Declaration } from "./edits";

export interface AppInstance {
    readonly app: string;
    readonly version: number;
    readonly host: string;
}

export interface Build {
    readonly id: string;
    readonly state: "running" | "published" | "failed";
}

/** A look at a host that does not use the product. */
export interface HostView {
    /** The services that run, without `.service`. */
    readonly units: readonly string[];
    /** The production's jobs whose results are on this host. */
    readonly results: readonly string[];
    /** One entry for each start on this host, written by the job itself; `build` for a build. */
    readonly starts: readonly string[];
}

export interface SearchedSite {
    /** Of its hosts' names. */
    readonly prefix: string;
    /** How long it may need to come to rest after a run. */
    readonly settleSec: number;

    /** Provides a machine with nothing but its system. */
    addHost(host: string): Promise<void>;
    removeHost(host: string): Promise<void>;
    /** Makes the folders for the services' settings read-only, or writable again. */
    setReadOnly(host: string, isReadOnly: boolean): Promise<void>;
    writeFiles(declaration: Declaration): void;
    /** Starts `pulumi-mesos`. */
    start(args: readonly string[], env: NodeJS.ProcessEnv): Command;

    startBuild(): Promise<void>;
    /** Lets the builds end, which otherwise outlast a run. */
    releaseBuilds(): Promise<void>;
    /** @returns undefined unless the store answers on this host */
    listBuilds(host: string): Promise<readonly Build[] | undefined>;

    /** The instances that answer a client. */
    listInstances(): Promise<AppInstance[]>;
    /** @returns all rows of the database, with the new one; undefined without an answer */
    addRow(app: string, row: string): Promise<readonly string[] | undefined>;

    lookAt(host: string): Promise<HostView>;
    /** The hosts whose agents get tasks from the leading master. */
    listActiveAgents(): Promise<string[]>;
    /** The hosts that say of themselves that they lead. */
    listLeaders(): Promise<Readonly<Record<"ZooKeeper" | "the masters", readonly string[]>>>;
}

/** The product has broken the rule, or a judge objects. */
export class Finding extends Error {}

/** The types that release builds add to those of a site. */
import type { Output } from "@pulumi/pulumi";
import type { Endpoint, HostSpec } from "../../site/plan/types";
import type { ChainConfig } from "./program/settings";
import type { buildsFields } from "./schema";

/** Addresses of the store of release builds. */
export interface BuildsPlan {
    /** Status page. */
    readonly url: string;
    /** The store's files by rsync. */
    readonly store: string;
    /** For `aliBuild --remote-store`. */
    readonly remoteStore: string;
    /** Prefix of the URLs of mirrored sources. */
    readonly mirror: string;
}

/** A build that a schedule or a tag starts. */
export interface UnattendedBuild {
    readonly build: string;
    readonly isScheduled: boolean;
}

export interface DeliveryPlan {
    readonly members: readonly HostSpec[];
    /** Pages by the name of their delivery. */
    readonly urls: Readonly<Record<string, string>>;
}

declare module "../../site/schema" {
    interface WorkloadSchemas {
        readonly builds: (typeof buildsFields)["builds"];
    }
}

declare module "../../site/plan/hostSpec" {
    interface AccessKinds {
        readonly delivery: true;
    }
}

declare module "../../site/plan/types" {
    interface WorkloadsPlan {
        readonly builds?: BuildsPlan;
        /** Where the store serves its metrics, whether it checks pull requests, and whether it has builds to launch. */
        readonly buildMetrics?: Endpoint & { readonly hasChecks: boolean; readonly launchesBuilds: boolean };
        /** The store's ledger in ZooKeeper, and the agent through whose route `up` reaches it. */
        readonly releaseLedger?: { readonly state: StatePlan; readonly agents: readonly HostSpec[] };
        readonly deliveries?: DeliveryPlan;
        readonly unattendedBuilds?: readonly UnattendedBuild[];
        /** The campaigns that use each build. */
        readonly releaseChains?: Readonly<Record<string, ChainConfig>>;
    }
}

declare module "../../components/workload" {
    interface WorkloadOutputs {
        readonly builds?: BuildsPlan;
        /** Lets a release manager accept and withdraw runs. */
        readonly releaseToken?: Output<string>;
        /** Starts and stops builds. @default - there are no releases or checks */
        readonly launchToken?: Output<string>;
        /** URLs of the deliveries' pages, by name. */
        readonly deliveries?: Readonly<Record<string, string>>;
    }
}

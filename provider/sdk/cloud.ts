/** OpenStack: checks of a project, images, networks and machines. */
import * as pulumi from "@pulumi/pulumi";
import type { CloudRef } from "../../clients/openstack/credentials";
import type { CheckCloudArgs, CheckCloudResult } from "../functions/checkCloud";
import type { ClearLeftoversArgs } from "../functions/clearLeftovers";
import type { ConnectionArgs } from "./connection";

export type { CheckCloudArgs, CheckCloudResult };

/** Compares a project with what the machines need. Changes nothing, and also returns when the cloud is out of reach. */
export async function checkCloud(args: CheckCloudArgs, opts?: pulumi.InvokeOptions): Promise<CheckCloudResult> {
    // Mocks answer whatever their author has thought of.
    const answer = (await pulumi.runtime.invoke("mesos:index:checkCloud", args, opts)) as Partial<CheckCloudResult>;
    return { problems: [], servers: [], ...answer };
}

/** Nova's reason why a server is in ERROR; "" when there is none. */
export async function serverFault(cloud: CloudRef, id: string): Promise<string> {
    const answer = (await pulumi.runtime.invoke("mesos:index:serverFault", { cloud, id })) as { message?: string };
    return answer.message ?? "";
}

/** Removes what an interrupted run has left where something is about to be created. @returns what was removed */
export async function clearLeftovers(args: ClearLeftoversArgs): Promise<readonly string[]> {
    const answer = (await pulumi.runtime.invoke("mesos:index:clearLeftovers", args)) as { removed?: string[] };
    return answer.removed ?? [];
}

export interface LookupArgs {
    readonly kind: "image" | "network";
    /** The name in the stack file. */
    readonly alias: string;
    readonly cloud: CloudRef;
    /** The id, where the stack file gives it; otherwise `name`. (`id` itself belongs to the engine.) */
    readonly given?: string;
    readonly name?: string;
    /** The recorded id stays until this changes. */
    readonly generation: number;
}

/** An existing image or network. */
export class Lookup extends pulumi.CustomResource {
    /** Its id. */
    declare public readonly found: pulumi.Output<string>;

    public constructor(name: string, args: LookupArgs, opts?: pulumi.CustomResourceOptions) {
        super("mesos:index:Lookup", name, { ...args, found: undefined }, opts);
    }
}

/** The project of the credentials, which must stay the same. */
export class CloudProject extends pulumi.CustomResource {
    /** Its id; empty if the cloud has not answered yet. */
    declare public readonly projectId: pulumi.Output<string>;
    /** Empty if the cloud has not answered yet, or has no regions. */
    declare public readonly region: pulumi.Output<string>;

    public constructor(
        name: string,
        args: { readonly project: string; readonly cloud: CloudRef; readonly region?: string },
        opts?: pulumi.CustomResourceOptions,
    ) {
        super("mesos:index:CloudProject", name, { region: undefined, ...args, projectId: undefined }, opts);
    }
}

export interface MachineArgs {
    readonly host: string;
    /** Nova's id of the instance. */
    readonly instance: pulumi.Input<string>;
    readonly cloud: CloudRef;
    readonly connection: ConnectionArgs;
    /** Properties in Nova, with which the instance must have been created. Changes are made in place. @default - none */
    readonly metadata?: Readonly<Record<string, string>>;
    /** Its file system is grown to this size. @default - the machine has no data volume */
    readonly volume?: { readonly id: pulumi.Input<string>; readonly mount: string; readonly sizeGiB: number };
    /** The site whose status names a pending change. @default - none */
    readonly cluster?: string;
    /** Its file system is not read or changed. @default false */
    readonly offline?: boolean;
}

/** A virtual machine that has booted, with its host keys. */
export class Machine extends pulumi.CustomResource {
    declare public readonly instance: pulumi.Output<string>;
    /** No others are accepted from now on. */
    declare public readonly hostKeys: pulumi.Output<string[]>;

    public constructor(name: string, args: MachineArgs, opts?: pulumi.CustomResourceOptions) {
        super("mesos:index:Machine", name, { ...args, hostKeys: undefined }, opts);
    }
}

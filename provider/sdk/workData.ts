import * as pulumi from "@pulumi/pulumi";
import type { ConnectionArgs } from "./connection";
import type { ServerInput } from "./servers";

export interface DataHostArgs {
    readonly host: string;
    readonly connection: ConnectionArgs;
    /** It is not contacted. @default false */
    readonly offline?: boolean;
}

export interface DataServiceArgs {
    /** Of systemd. */
    readonly unit: string;
    /** Owns the files. */
    readonly user: string;
}

export interface WorkDataArgs {
    readonly cluster: string;
    /** Its identity, e.g. `productions.pilot`. */
    readonly name: string;
    /** The host that is to have it. */
    readonly place: DataHostArgs;
    /** Nova's id. @default - a registered host */
    readonly instance?: pulumi.Input<string>;
    readonly path: string;
    /** It is on a virtual machine, and outside its data volume. @default false */
    readonly endsWithMachine?: boolean;
    /** Where the service or app that uses it is deployed so far. @default - it is new */
    readonly deployed?: DataHostArgs;
    /** The program cannot read the state, so a missing `deployed` says nothing. @default false */
    readonly mayBeDeployed?: boolean;
    /** It is stopped while its data is copied. @default - an app uses the data */
    readonly service?: DataServiceArgs;
    /** It is stopped while its data is copied. @default - a service uses the data */
    readonly app?: string;
    /** The Marathon that runs `app`. */
    readonly marathon?: ServerInput;
    /** Its entry of `backup.data`. @default - it has no snapshots */
    readonly backup?: string;
    /** Hosts with a backup timer, which can ask the store for the time of its last snapshot. @default - none */
    readonly witnesses?: readonly DataHostArgs[];
}

/**
 * The directory of a campaign, the build store or a notebook. When its host changes, the data comes along: from the former host, or else
 * from its last snapshot. Deleting the resource deletes no files.
 */
export class WorkData extends pulumi.CustomResource {
    /** Counts how often the data has come to a host. */
    declare public readonly generation: pulumi.Output<number>;

    public constructor(name: string, args: WorkDataArgs, opts?: pulumi.CustomResourceOptions) {
        super("mesos:index:WorkData", name, { ...args, generation: undefined }, opts);
    }
}

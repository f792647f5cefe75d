/** How the plugin reaches Marathon, Metronome and the masters. */
import type * as pulumi from "@pulumi/pulumi";
import type { MesosTlsMode } from "../../clients/tls";
import type { RouteArgs } from "./connection";

export interface ServerInput {
    /** Base URLs of all servers, e.g. ["http://10.0.0.1:8080"]. The leader is found among them. */
    readonly urls: pulumi.Input<readonly pulumi.Input<string>[]>;
    /** For HTTP basic authentication. @default - none */
    readonly username?: pulumi.Input<string | undefined>;
    /**
     * For HTTP basic authentication.
     * @default - none
     * @secret
     */
    readonly password?: pulumi.Input<string | undefined>;
    /** Certificates of the authorities that may have signed the servers', PEM. @default - public authorities */
    readonly ca?: pulumi.Input<string | undefined>;
    /** For servers behind a bastion. @default - as the SSH configuration of the machine that runs Pulumi says */
    readonly route?: pulumi.Input<RouteArgs | undefined>;
}

export interface MarathonServerInput extends ServerInput {
    /** `--mesos_role`, for checks while the server does not answer. @default "*" */
    readonly role?: pulumi.Input<string | undefined>;
    /** `--enable_features`, likewise. @default - none */
    readonly features?: pulumi.Input<readonly string[] | undefined>;
    /** `--default_network_name`, likewise. @default - none */
    readonly defaultNetworkName?: pulumi.Input<string | undefined>;
    /** Top-level groups that enforce their role, or will when this stack has created them. @default - as the server reports */
    readonly enforcedGroups?: pulumi.Input<readonly string[] | undefined>;
}

export interface BalancersInput {
    /** Of their health ports, e.g. ["http://10.0.0.5:8405"]. */
    readonly urls: pulumi.Input<readonly pulumi.Input<string>[]>;
    /** For load balancers behind a bastion. @default - as the SSH configuration of the machine that runs Pulumi says */
    readonly route?: pulumi.Input<RouteArgs | undefined>;
    /** The value of `HAPROXY_GROUP` that they serve. @default - as they report */
    readonly group?: string;
    /** Whether they serve HTTPS. It counts only beside `group`. @default false */
    readonly hasTls?: boolean;
    /** Ids of apps that may keep a port or host name of this one, which then stands by. @default - such a conflict is an error */
    readonly sharesWith?: readonly string[];
}

export interface MesosTlsArgs {
    /** Whether the masters also accept plain text. */
    readonly mode: MesosTlsMode;
    /** Certificates of the authorities that may have signed the masters', PEM. */
    readonly ca: pulumi.Input<string>;
}

/** A Mesos principal, or a user of ZooKeeper. */
export interface CredentialArgs {
    /** The name that logs in. */
    readonly principal: pulumi.Input<string>;
    /** Its password. @secret */
    readonly secret: pulumi.Input<string>;
}

export interface MasterAddressInput {
    /** For messages. */
    readonly name: string;
    /** Address or host name. */
    readonly address: pulumi.Input<string>;
    /** Of its HTTP API. */
    readonly port: number;
}

export interface MastersInput {
    /** All masters. The leader is found among them. @default - those of the plugin's configuration, `mesos:masters` */
    readonly masters?: pulumi.Input<readonly MasterAddressInput[] | undefined>;
    /** For the operator API. @default - none; the masters have no HTTP authentication */
    readonly operator?: pulumi.Input<CredentialArgs | undefined>;
    /** How the masters' certificates are checked. @default - plain text */
    readonly tls?: pulumi.Input<MesosTlsArgs | undefined>;
    /** For masters behind a bastion. @default - as the SSH configuration of the machine that runs Pulumi says */
    readonly connection?: pulumi.Input<RouteArgs | undefined>;
}

/** A {@link ServerInput} whose URLs are plain values. */
export interface ServerArgs extends ServerInput {
    readonly urls: readonly string[];
    readonly username?: pulumi.Input<string>;
    readonly password?: pulumi.Input<string>;
    readonly ca?: pulumi.Input<string>;
    readonly route?: RouteArgs;
}

/** A {@link MarathonServerInput} whose URLs and flags are plain values. */
export interface MarathonServerArgs extends ServerArgs {
    readonly role?: string;
    readonly features?: readonly string[];
    readonly defaultNetworkName?: string;
    readonly enforcedGroups?: readonly string[];
}

/** A {@link MasterAddressInput} whose address is a plain value. */
export interface MasterAddressArgs extends MasterAddressInput {
    readonly address: string;
}

/** A {@link MastersInput} whose addresses are plain values. */
export interface MastersArgs extends MastersInput {
    readonly masters?: readonly MasterAddressArgs[];
    readonly operator?: CredentialArgs;
    readonly tls?: MesosTlsArgs;
    readonly connection?: RouteArgs;
}

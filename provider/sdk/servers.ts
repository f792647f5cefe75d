/** How the plugin reaches Marathon, Metronome and the masters. */
import type * as pulumi from "@pulumi/pulumi";
import type { MesosTlsMode } from "../../clients/tls";
import type { RouteArgs } from "./connection";

export interface ServerArgs {
    /** Base URLs of all servers, e.g. ["http://10.0.0.1:8080"]. The leader is found among them. */
    readonly urls: readonly string[];
    /** For HTTP basic authentication. @default - none */
    readonly username?: pulumi.Input<string>;
    /**
     * For HTTP basic authentication.
     * @default - none
     * @secret
     */
    readonly password?: pulumi.Input<string>;
    /** Certificates of the authorities that may have signed the servers', PEM. @default - public authorities */
    readonly ca?: pulumi.Input<string>;
    /** For servers behind a bastion. @default - as the SSH configuration of the machine that runs Pulumi says */
    readonly route?: RouteArgs;
}

export interface MarathonServerArgs extends ServerArgs {
    /** `--mesos_role`, for checks while the server does not answer. @default "*" */
    readonly role?: string;
    /** `--enable_features`, likewise. @default - none */
    readonly features?: readonly string[];
    /** `--default_network_name`, likewise. @default - none */
    readonly defaultNetworkName?: string;
    /** Top-level groups that enforce their role, or will when this stack has created them. @default - as the server reports */
    readonly enforcedGroups?: readonly string[];
}

export interface MesosTlsArgs {
    /** Whether the masters also accept plain text. */
    readonly mode: MesosTlsMode;
    /** Certificates of the authorities that may have signed the masters', PEM. */
    readonly ca: pulumi.Input<string>;
}

/** A Mesos principal, or a user of ZooKeeper. */
export interface CredentialArgs {
    readonly principal: pulumi.Input<string>;
    /** @secret */
    readonly secret: pulumi.Input<string>;
}

export interface MasterAddressArgs {
    /** For messages. */
    readonly name: string;
    /** Address or host name. */
    readonly address: string;
    readonly port: number;
}

export interface MastersArgs {
    /** All masters. The leader is found among them. @default - those of the plugin's configuration, `mesos:masters` */
    readonly masters?: readonly MasterAddressArgs[];
    /** For the operator API. @default - none; the masters have no HTTP authentication */
    readonly operator?: CredentialArgs;
    /** @default - plain text */
    readonly tls?: MesosTlsArgs;
    /** For masters behind a bastion. @default - as the SSH configuration of the machine that runs Pulumi says */
    readonly connection?: RouteArgs;
}

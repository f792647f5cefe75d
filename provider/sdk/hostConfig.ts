import * as pulumi from "@pulumi/pulumi";
import type { HostSpec, Service } from "../../site/plan/types";
import type { ConnectionArgs } from "./connection";
import type { CredentialArgs, MesosTlsArgs, ServerInput } from "./servers";

/** The virtual machine of a host. */
export interface HostMachineArgs {
    /** Nova's id. */
    readonly instance: string;
    readonly zone: string;
}

/** A data volume that is attached to the host. */
export interface HostVolumeArgs {
    /** Cinder's id. */
    readonly id: string;
    /** The device that Nova reports. */
    readonly device?: string;
    /** The directory on which it is mounted. */
    readonly mount: string;
    /** `ext4` or `xfs`. */
    readonly filesystem: string;
}

export interface HostFileArgs {
    /** The whole text, a packed binary file, or the mark of one of the package's programs. */
    readonly content: pulumi.Input<string>;
    /** Octal, four digits, e.g. "0644". */
    readonly mode: string;
    readonly owner: string;
    readonly group: string;
    /** It stays on the host when the service is removed. @default false */
    readonly isShared?: boolean;
}

export interface LeavingMemberArgs {
    readonly host: string;
    readonly connection: ConnectionArgs;
    /**
     * As it is deployed.
     * @open
     */
    readonly service: Service;
    /** Of systemd. */
    readonly units: readonly string[];
}

export interface HostConfigArgs extends Omit<HostSpec, "files" | "protect" | "mount" | "connection" | "service"> {
    /**
     * The service, by its `kind`. The authorities that a scheduler's clients trust may be created in the same run.
     * @open
     */
    readonly service: Service | (Omit<Service, "tls"> & { readonly tls: { readonly ca: pulumi.Input<string> } });
    readonly mount?: undefined;
    readonly connection: ConnectionArgs;
    /** The virtual machine: another instance is a new host. @default - a registered machine */
    readonly machine?: pulumi.Input<HostMachineArgs>;
    /** Mounted first; formatted only when it is blank. @default - none */
    readonly volume?: pulumi.Input<HostVolumeArgs>;
    /** By path. Only contents with secrets should be Outputs, so that the rest is known before the engine runs. */
    readonly files: Readonly<Record<string, HostFileArgs>>;
    /** For the operator API. @default - none; the site has no HTTP authentication */
    readonly operator?: CredentialArgs;
    /** For the operator API. @default - plain text */
    readonly mastersTls?: MesosTlsArgs;
    /** For a scheduler's own API. @default - none */
    readonly login?: CredentialArgs;
    /**
     * For an agent: the secret of the principal in `rollout.testTasks`.
     * @default - none
     * @secret
     */
    readonly testSecret?: pulumi.Input<string>;
    /** The Marathon that starts an agent's tasks elsewhere before they end, and whose unfinished updates a server waits for. @default - none */
    readonly marathon?: ServerInput;
    /** For a scheduler: the owner of its state in ZooKeeper. @default - it has none */
    readonly stateOwner?: CredentialArgs;
    /** For Marathon and Metronome: SHA-256 of the HTTP scheduler driver, so that a new one is a change. @default - only a refresh finds it */
    readonly driver?: string;
    /**
     * For masters and schedulers: their password for ZooKeeper, before it was renewed for a lost server that is being removed.
     * @default - no such server
     * @secret
     */
    readonly formerPassword?: pulumi.Input<string | undefined>;
    /** For the members of a quorum, and for Marathon: the servers that this run removes. One that leads is restarted. @default - none */
    readonly leaving?: readonly LeavingMemberArgs[];
    /** For an agent: when a run last began to remove it. A change lets it take tasks again. @default - none has */
    readonly removalBegun?: string;
    /** A setup script of the host is pending, so this service's changes stay pending too. @default false */
    readonly awaitsSetup?: pulumi.Input<boolean | undefined>;
    /** The setup steps that the host has recorded, each with the number of its reruns. A missing record is drift. @default - none */
    readonly setupSteps?: pulumi.Input<Readonly<Record<string, number>>>;
    /** The quorum or scheduler has served before, and is not started without its data. @default - only if this host has served */
    readonly established?: boolean;
    /** Versions that the site runs, by package. A host that lacks the package gets that one. @default - the newest */
    readonly siteVersions?: Readonly<Record<string, string>>;
    /** The cluster's name, for messages. */
    readonly cluster: string;
}

/** One service on one host. Its inputs contain the texts of its files, so a preview shows the lines that change. */
export class HostConfig extends pulumi.CustomResource {
    declare public readonly host: pulumi.Output<string>;
    declare public readonly address: pulumi.Output<string>;
    /** The name of the host's operating system. */
    declare public readonly system: pulumi.Output<string>;
    /** Installed versions of the packages that the service needs. */
    declare public readonly packages: pulumi.Output<Record<string, string>>;

    public constructor(name: string, args: HostConfigArgs, opts?: pulumi.CustomResourceOptions) {
        super("mesos:index:HostConfig", name, { ...args, address: undefined, system: undefined }, opts);
    }
}

/** Secrets and certificates that are generated once and kept in the state, encrypted. */
import * as pulumi from "@pulumi/pulumi";
import type { ConnectionArgs } from "./connection";
import type { CredentialArgs } from "./servers";

export interface GeneratedSecretArgs {
    /** Characters; at least 24. A change creates another secret. */
    readonly length: number;
    /** A change regenerates the value. @default - it stays */
    readonly generation?: number;
    /** Like `generation`, where several secrets share that. @default - it stays */
    readonly ownGeneration?: number;
    /** Hosts that have the value and are being removed. It is regenerated if one of them cannot be reached. @default - none */
    readonly leaving?: readonly SecretHolderArgs[];
}

/** A host that has a secret. */
export interface SecretHolderArgs {
    /** Its name in the site. */
    readonly host: string;
    /** How it is reached. */
    readonly connection: ConnectionArgs;
    /** It is known to be down. @default false */
    readonly offline?: boolean;
}

/** The value of a secret before it was regenerated to lock hosts out. */
export interface FormerSecret {
    /** @secret */
    readonly value: string;
    readonly hosts: readonly string[];
}

/** A random value of letters and digits. */
export class GeneratedSecret extends pulumi.CustomResource {
    /** @secret */
    declare public readonly value: pulumi.Output<string>;
    /** Only if the value was last regenerated for hosts that could not be reached. */
    declare public readonly former: pulumi.Output<FormerSecret | undefined>;

    public constructor(name: string, args: GeneratedSecretArgs, opts?: pulumi.CustomResourceOptions) {
        super("mesos:index:GeneratedSecret", name, { ...args, value: undefined, former: undefined }, opts);
    }
}

export interface ZooKeeperOwnerArgs {
    /** `host:port` each. */
    readonly servers: readonly string[];
    /** The node that is restricted, with all nodes below it. */
    readonly path: string;
    /** User and password of its digest. */
    readonly owner: CredentialArgs;
    /** How to reach the servers: like the host that uses them. */
    readonly connection: ConnectionArgs;
    /**
     * Delete the nodes with this resource, while their password is still known.
     * @default false
     */
    readonly deletesNodes?: boolean;
}

/** Restricts a part of ZooKeeper to its owner's current password. */
export class ZooKeeperOwner extends pulumi.CustomResource {
    public constructor(name: string, args: ZooKeeperOwnerArgs, opts?: pulumi.CustomResourceOptions) {
        super("mesos:index:ZooKeeperOwner", name, { ...args }, opts);
    }
}

export interface ZooKeeperRootArgs {
    /** `host:port` each. */
    readonly servers: readonly string[];
    /** Whether other clients may create top-level nodes: never, always, or as long as they have some. */
    readonly mode: "exclusive" | "shared" | "auto";
    /** The only user who may change the root's permissions. */
    readonly owner: CredentialArgs;
    /** They may create and delete top-level nodes. */
    readonly users: readonly CredentialArgs[];
    /** Where the owner and the users keep their state. */
    readonly paths: readonly string[];
    /** How to reach the servers: like one of their hosts. */
    readonly connection: ConnectionArgs;
    /** Nova's id of the only member's machine. A new machine may have a new root, which is open. @default - the data outlives every machine */
    readonly machine?: pulumi.Input<string>;
}

/** The permissions of ZooKeeper's root. Deleting the resource opens the root to everybody again. */
export class ZooKeeperRoot extends pulumi.CustomResource {
    public constructor(name: string, args: ZooKeeperRootArgs, opts?: pulumi.CustomResourceOptions) {
        super("mesos:index:ZooKeeperRoot", name, { ...args }, opts);
    }
}

export interface CertificateAuthorityArgs {
    /** Part of the names in its certificates. */
    readonly organisation: string;
    /** Lifetime of its own certificate, days; a new authority follows when a third is left. */
    readonly days: number;
    /** Hours between the steps in which one authority replaces another. */
    readonly overlapHours: number;
    /** A change creates a new authority. */
    readonly generation: number;
    /** A replacement that is under way takes no further step. @default false */
    readonly paused?: boolean;
}

/** The site's certificate authority. It is replaced in place. */
export class CertificateAuthority extends pulumi.CustomResource {
    /** Of the authority that signs, PEM. */
    declare public readonly certificate: pulumi.Output<string>;
    /**
     * Of the authority that signs, PEM.
     * @secret
     */
    declare public readonly key: pulumi.Output<string>;
    /** Certificates of all trusted authorities, PEM. */
    declare public readonly trusted: pulumi.Output<string>;
    /** End of the certificate, ISO 8601. */
    declare public readonly notAfter: pulumi.Output<string>;

    public constructor(name: string, args: CertificateAuthorityArgs, opts?: pulumi.CustomResourceOptions) {
        const outputs = { certificate: undefined, key: undefined, trusted: undefined, notAfter: undefined };
        super("mesos:index:CertificateAuthority", name, { ...args, ...outputs }, opts);
    }
}

/** The key pair of an authority, PEM. */
export interface SigningAuthorityArgs {
    readonly certificate: pulumi.Input<string>;
    /** @secret */
    readonly key: pulumi.Input<string>;
}

export interface CertificateArgs {
    /** Signs the certificate. */
    readonly authority: SigningAuthorityArgs;
    /** Part of the names in the certificate. */
    readonly organisation: string;
    /** Addresses and host names that it is valid for. */
    readonly names: readonly string[];
    /** Its lifetime, days, but no longer than the authority's; it is renewed when a third is left. */
    readonly days: number;
    /** A host whose `address` is a DNS name. The certificate also gets the IP address that the host finds for it. @default - none */
    readonly namedHost?: SecretHolderArgs;
}

/** A key and its certificate, signed by an authority. */
export class Certificate extends pulumi.CustomResource {
    /** PEM. */
    declare public readonly certificate: pulumi.Output<string>;
    /**
     * PEM.
     * @secret
     */
    declare public readonly key: pulumi.Output<string>;
    /** ISO 8601. */
    declare public readonly notAfter: pulumi.Output<string>;

    public constructor(name: string, args: CertificateArgs, opts?: pulumi.CustomResourceOptions) {
        const outputs = { certificate: undefined, key: undefined, notAfter: undefined };
        super("mesos:index:Certificate", name, { ...args, ...outputs }, opts);
    }
}

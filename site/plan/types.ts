/**
 * The plan of a site: every host, file, unit, address and flag as plain data.
 *
 * `site/` makes it from the stack file, and `components/` turns it into resources. It does not depend on the Pulumi engine, so
 * it can be printed, compared and tested.
 */
import type { Connection } from "../../clients/ssh/connection";
import type { MesosTls } from "../../clients/tls";
import type { RootMode } from "../../clients/zookeeper/root";
import type { Issue } from "../../common/issue";
import type { UserUrls } from "../../programs/pages/settings";
import type { AutoscaleLimits } from "../services/autoscaler/schema";
import type { Endpoint, HostSpec, SchedulerService, ServiceName } from "./hostSpec";

export type * from "./hostSpec";

/** A group of zones that fail together. */
export interface FailureDomainPlan {
    readonly name: string;
    /** Availability zone of Nova. */
    readonly zone: string;
    /** Availability zone of Cinder. */
    readonly volumeZone?: string;
    /** Name of the network in the stack file. */
    readonly network: string;
    readonly subnet?: string;
}

/** A volume that is kept when its machine is replaced. */
export interface DataVolumePlan {
    readonly sizeGiB: number;
    readonly type?: string;
    readonly mount: string;
    readonly filesystem: "ext4" | "xfs";
}

/** A virtual machine. Networks, images, key pairs and groups have their names in the stack file. */
export interface InstancePlan {
    /** Its first port may also use this address. @default - only its own */
    readonly sharedAddress?: string;
    readonly host: string;
    readonly project: string;
    readonly address: string;
    /** OpenStack chooses the address; until then it is a placeholder. @default - it is declared */
    readonly isAssigned?: true;
    readonly failureDomain: FailureDomainPlan;
    readonly flavor: string;
    readonly image: string;
    /** Empty for the keys of `ssh.authorizedKeys`. */
    readonly keyPair: string;
    /** The declared properties in Nova. */
    readonly metadata?: Readonly<Record<string, string>>;
    readonly configDrive?: true;
    /** For cloud-init, besides the login. */
    readonly userData?: string;
    readonly offline?: true;
    /**
     * Only in elastic pools. `kept`: this run leaves its machine as it is, although it is declared differently. `lost`: Nova has
     * confirmed that the recorded machine is unusable, so this run creates another.
     */
    readonly fate?: "kept" | "lost";
    /** Deleted with the machine. */
    readonly bootVolume?: { readonly sizeGiB: number; readonly type?: string };
    readonly dataVolume?: DataVolumePlan;
    readonly extraNetworks: readonly { readonly network: string; readonly address?: string }[];
    /** External network of its floating IP address. */
    readonly floatingIpPool?: string;
    /** Machines of a tier are replaced together: "quorum" for services of the whole site, else the pool's name. */
    readonly tier: string;
    readonly securityGroups: readonly string[];
    readonly protect: boolean;
    readonly connection: Connection;
    /** Machines of the tier that may be replaced at the same time. */
    readonly maxUnavailable: number;
    /** Digest of everything but the image whose change replaces the machine. Stored in the instance's metadata. */
    readonly shape: string;
}

/** Access to a project in OpenStack, without credentials. */
export interface ProjectPlan {
    readonly name: string;
    readonly cloud?: string;
    readonly authUrl?: string;
    readonly tenant?: string;
    readonly region?: string;
}

export interface NetworkPlan {
    readonly name: string;
    /** Undefined for a network that the site creates. */
    readonly existing?: { readonly id: string } | { readonly name: string };
    readonly project: string;
    readonly subnet?: string;
    readonly cidr?: string;
    readonly gateway?: string;
    /** Machines have it only as an extra network. @default false */
    readonly isExtra?: true;
    readonly dns: readonly string[];
    /** External network of its router. */
    readonly routerTo?: { readonly id: string } | { readonly name: string };
}

export interface ImagePlan {
    readonly name: string;
    /** Project in which a name is looked up. */
    readonly project: string;
    readonly id?: string;
    readonly imageName?: string;
    readonly generation: number;
}

export interface SecurityRulePlan {
    /** VRRP has no ports. */
    readonly protocol: "tcp" | "udp" | "vrrp";
    readonly ports: readonly [number, number];
    readonly remote: { readonly cidr: string } | { readonly group: string };
}

/** Sources that several rules share. Such a rule has the name of the address group as its `remote.group`. */
export interface AddressGroupPlan {
    readonly name: string;
    readonly project: string;
    readonly networks: readonly string[];
}

export interface SecurityGroupPlan {
    readonly name: string;
    readonly project: string;
    readonly rules: readonly SecurityRulePlan[];
}

export interface OpenStackPlan {
    readonly cluster: string;
    readonly projects: readonly ProjectPlan[];
    readonly networks: readonly NetworkPlan[];
    readonly images: readonly ImagePlan[];
    /** Key pairs whose keys are declared, for each project that uses them. */
    readonly keyPairs: readonly {
        readonly name: string;
        readonly project: string;
        readonly publicKey?: string;
        readonly publicKeyFile?: string;
    }[];
    /** The lines of `ssh.authorizedKeys`, which a new machine gets besides a key pair in Nova. @default - none */
    readonly teamKeys?: readonly string[];
    readonly serverGroups: readonly { readonly tier: string; readonly project: string; readonly policy: string }[];
    readonly securityGroups: readonly SecurityGroupPlan[];
    /** @default - the site uses none */
    readonly addressGroups?: readonly AddressGroupPlan[];
    /** Ids of existing security groups for every port. */
    readonly extraGroups: readonly string[];
    readonly instances: readonly InstancePlan[];
    /** Absent hosts of elastic pools that have a port all the same, which holds their assigned address. @default - none */
    readonly reserved?: readonly InstancePlan[];
}

/** A secret that is generated once and kept in the state. */
export interface SecretPlan {
    /** E.g. "zookeeper-digest", "principal-marathon". */
    readonly name: string;
    /** Number of letters and digits. */
    readonly length: number;
    /** Not generated, but set as the stack's secret `pulumi-mesos:NAME`, for example for existing masters. @default false */
    readonly given?: boolean;
    /** Of a given secret, if its name does not tell. @default - none */
    readonly purpose?: string;
    /** A given secret that the stack can do without; it is then empty. @default false */
    readonly isOptional?: boolean;
    /** What a given secret must look like: one line, or one line `USER:PASSWORD`. @default - any text */
    readonly format?: "line" | "login";
    /** The generation of all secrets. Another number renews it. @default - it is never renewed */
    readonly generation?: number;
    /** The generation of this secret alone. @default - it is never renewed */
    readonly ownGeneration?: number;
}

/** What one key may do on an SSH store: the arguments of mesos_gate.py. */
export interface KeyScope {
    readonly mode: "site" | "write" | "read";
    readonly folder: string;
    readonly owner: string;
}

/** What `up` sets up on an SSH store. */
export interface StoreAccessPlan {
    /** Marks the site's lines in authorized_keys. */
    readonly name: string;
    readonly location: string;
    /** Its machine and its setup steps come first. @default - the store is on no host of the site */
    readonly host?: string;
    /** The preferred one first. */
    readonly connections: readonly Connection[];
    /** The stack file has none, so `up` reads them there. */
    readonly needsHostKeys: boolean;
    /** `key` is the mark of a public key. */
    readonly grants: readonly (KeyScope & { readonly key: string })[];
}

/** A user of a service, with the name of the secret that is the password. */
export interface LoginPlan {
    readonly user: string;
    readonly secret: string;
}

/** Nodes in ZooKeeper that belong to one user. */
export interface StatePlan extends LoginPlan {
    /** `host:port` each. */
    readonly servers: readonly string[];
    readonly path: string;
}

/** Who may use ZooKeeper's root; see `RootPolicy`. */
export interface RootPlan {
    readonly mode: RootMode;
    readonly owner: LoginPlan;
    readonly users: readonly LoginPlan[];
    readonly paths: readonly string[];
}

/** The site's own authority, and the certificates that it signs. */
export interface CertificatesPlan {
    readonly authority: {
        /** Part of the certificates' names. */
        readonly organisation: string;
        /** Validity of the authority's own certificate. */
        readonly days: number;
        readonly overlapHours: number;
        readonly generation: number;
        readonly protect: boolean;
    };
    readonly servers: readonly {
        /** E.g. "marathon-bm1". */
        readonly name: string;
        /** Addresses and host names. */
        readonly names: readonly string[];
        readonly days: number;
        /** Set if peers verify it by an IP address that only its host knows. */
        readonly namedHost?: Pick<HostSpec, "host" | "connection" | "offline">;
    }[];
}

/** Marathon, Metronome or one of the site's own frameworks. */
export interface SchedulerPlan {
    readonly kind: SchedulerService["kind"];
    readonly members: readonly HostSpec[];
    readonly urls: readonly string[];
    /** Certificates of the authorities, PEM or a mark. @default - HTTP, or publicly trusted authorities */
    readonly ca?: string;
    /** @default - the API requires no login */
    readonly login?: LoginPlan;
    /** Owner of its nodes in ZooKeeper. */
    readonly stateOwner: LoginPlan;
}

/** Access to Marathon or Metronome. */
export interface ServerPlan {
    readonly urls: readonly string[];
    /** Certificates of the authorities, PEM or a mark. */
    readonly ca?: string;
    readonly user?: string;
    /** Name of the secret that is the password. */
    readonly passwordSecret?: string;
}

/** Each workload adds its fields to this interface. */
// oxlint-disable-next-line typescript/no-empty-object-type
export interface WorkloadsPlan {}

export interface PagesPlan {
    readonly userUrls: UserUrls;
    readonly servers: readonly Endpoint[];
}

export interface PoolPlan {
    readonly name: string;
    readonly agents: readonly HostSpec[];
    /** @default - all of its hosts always exist */
    readonly autoscale?: AutoscaleLimits;
}

export interface SitePlan {
    readonly cluster: string;
    /** `TYPE BASE64`, by the name of the owner. @default - the site does not manage who may log in */
    readonly authorizedKeys?: Readonly<Record<string, string>>;
    /** In the same form. @default - none */
    readonly revokedKeys?: Readonly<Record<string, string>>;
    readonly instances: readonly InstancePlan[];
    /** Undefined for a site without virtual machines. */
    readonly openstack?: OpenStackPlan;
    readonly zookeeper: {
        readonly members: readonly HostSpec[];
        readonly connect: string;
        /** @default - the site does not manage it */
        readonly root?: RootPlan;
    };
    readonly masters: {
        readonly members: readonly HostSpec[];
        readonly quorum: number;
        /** Their nodes in ZooKeeper. @default - the site does not own them */
        readonly state?: StatePlan;
        /** For masters and agents. @default - plain text */
        readonly tls?: MesosTls;
        readonly endpoints: readonly Endpoint[];
    };
    /** Marathon and Metronome, if the site runs them. */
    readonly schedulers: readonly SchedulerPlan[];
    /** What site/services has planned; empty for a service that the site does not run. */
    readonly services: Readonly<Record<ServiceName, readonly HostSpec[]>>;
    readonly workloads: WorkloadsPlan;
    /** @default - the stack file has no `pages`, so they speak only HTTP */
    readonly pages?: PagesPlan;
    /** Rules that guard Metronome. @default - none */
    readonly firewalls?: readonly HostSpec[];
    /** @default - no host gets a confined key for an SSH store */
    readonly storeAccess?: StoreAccessPlan;
    readonly pools: readonly PoolPlan[];
    readonly secrets: readonly SecretPlan[];
    /** @default - no server uses the site's own authority */
    readonly certificates?: CertificatesPlan;
    /**
     * The stack file sets generations of secrets. The owners of nodes in ZooKeeper are then updated, so that former passwords
     * lose access.
     * @default - secrets are never renewed
     */
    readonly renewsSecrets?: true;
    /** The principal that the provisioner uses for the operator API, and the name of its secret. */
    readonly operator: { readonly principal: string; readonly secret: string };
    /** Principals of frameworks, and the names of their secrets. */
    readonly frameworks: readonly {
        readonly principal: string;
        readonly secret: string;
        readonly roles: readonly string[];
    }[];
    readonly endpoints: {
        readonly zookeeper: readonly Endpoint[];
        readonly masters: readonly Endpoint[];
        readonly agents: readonly (Endpoint & { readonly pool: string; readonly zone: string })[];
    };
    readonly warnings: readonly Issue[];
    /** The stack file's consents, separated by commas. */
    readonly confirm?: string;
    /** Those that the outline for a query leaves out of its pools. @default - the plan is whole */
    readonly otherAgents?: readonly NamedAgent[];
}

/** What it takes to name an agent and to ask it. */
export interface NamedAgent extends Pick<HostSpec, "host" | "connection"> {
    /** Under which it registers. */
    readonly hostname: string;
    readonly port: number;
    readonly pool: string;
}

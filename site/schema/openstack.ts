/** `openstack`: projects, networks, failure domains, images and key pairs to which hosts of kind `openstack` refer by name. */
import * as z from "zod";
import { booleanField, cidrText, integerField, nonEmptyText } from "./values";

export const uuidPattern = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

const uuidText = (meaning: string) => z.string().regex(uuidPattern, { error: "must be a UUID" }).describe(meaning);

const projectSchema = z
    .strictObject({
        cloud: nonEmptyText(
            "Name of the cloud in `clouds.yaml`, which also has the credentials. Default: `OS_CLOUD`.",
        ).optional(),
        authUrl: nonEmptyText(
            "URL of Keystone, instead of `cloud`. The credentials are taken from the `OS_*` environment variables. Default: `OS_AUTH_URL`.",
        ).optional(),
        tenant: nonEmptyText("Name of the project in OpenStack. Default: the project of the credentials.").optional(),
        region: nonEmptyText("Region. Default: the region of the credentials.").optional(),
    })
    .describe("A project in a region. Credentials are never written here or to the state.");

const routerSchema = z.strictObject({
    external: nonEmptyText("External network that the router leads to: its id, or a name that exists exactly once."),
});

const networkSchema = z
    .strictObject({
        project: nonEmptyText("Project in which the network is created. Default: the only one.").optional(),
        id: uuidText("Id of an existing network. Default: the network is found by `name`, or created.").optional(),
        name: nonEmptyText(
            "Name of an existing network, which must exist exactly once. Its id is recorded. Default: the network is created.",
        ).optional(),
        subnet: uuidText(
            "Subnet of the hosts' addresses. Default: the subnet that contains the address, or one that OpenStack chooses.",
        ).optional(),
        cidr: cidrText(
            "Range of addresses. Required for a network that is created. For an existing one, it is used to check addresses and to plan security groups. Default: none.",
        ).optional(),
        gateway: nonEmptyText(
            "Address of the gateway. Default: the first address of `cidr`; none for a new network that has no router and is used only in `extraNetworks`.",
        ).optional(),
        dns: z.array(z.string().min(1)).default([]).describe("DNS servers for the hosts."),
        router: routerSchema.optional().describe("Router to an external network. Default: none."),
    })
    .describe("A network: an existing one (`id` or `name`), or a new one.");

const failureDomainSchema = z
    .strictObject({
        zone: nonEmptyText("Availability zone of Nova. Default: the name of the failure domain.").optional(),
        volumeZone: nonEmptyText(
            "Availability zone of Cinder. Required for hosts with data volumes, because volumes of another zone cannot be attached. Default: none.",
        ).optional(),
        network: nonEmptyText("Network of the hosts. Default: the only one.").optional(),
        subnet: uuidText("Subnet of the hosts. Default: the network's.").optional(),
    })
    .describe("Hosts that fail together: a compute zone with its volume zone and network.");

const imageSchema = z
    .strictObject({
        project: nonEmptyText(
            "Project in which `name` is looked up. Default: the only one, or the hosts' project.",
        ).optional(),
        id: uuidText("Id of the image.").optional(),
        name: nonEmptyText("Name of the image, which must exist exactly once. Its id is recorded.").optional(),
        generation: integerField(
            "Increase this number to switch to the image that `id` or `name` now refers to. The hosts that use the image are then replaced in turn. No other change of an image replaces a host.",
            1,
        ),
    })
    .describe("An image. The recorded id remains in use until `generation` changes.");

const keyPairSchema = z
    .strictObject({
        publicKey: nonEmptyText(
            "Public keys, one on each line. Machines get them from cloud-init, so any member of the project can deploy. Default: none.",
        ).optional(),
        publicKeyFile: nonEmptyText(
            "File with the public keys, on the machine that runs Pulumi: an absolute path, or one that starts at `~/` or the project's folder. Default: none; every user who deploys needs a key pair of this name in Nova.",
        ).optional(),
    })
    .describe("A key pair for the first login.");

/** Policies of server groups, as Nova names them. */
export const serverGroupPolicy = z.enum(["none", "soft-anti-affinity", "anti-affinity", "soft-affinity", "affinity"]);

const securitySchema = z
    .strictObject({
        manage: booleanField(
            "Create a security group for each kind of service, with rules that follow from this file and its `firewall`. With `false`, ports have only the groups listed in `groups`.",
            true,
        ),
        addressGroups: z
            .boolean()
            .optional()
            .describe(
                "Keep the sources of rules in Neutron's address groups, so that a new host needs no rule. Some clouds accept such rules but then admit everybody: read docs/openstack.md first. Default: `false`.",
            ),
        groups: z
            .array(uuidText("Id."))
            .default([])
            .describe("Ids of additional security groups for all ports. The project's default group is not used."),
    })
    .describe("The security groups of the virtual machines. `firewall` sets the sources that they admit.");

export const openstackSchema = z
    .strictObject({
        projects: z.record(z.string(), projectSchema).describe("Projects, by names of your choice."),
        networks: z.record(z.string(), networkSchema).describe("Networks, by names of your choice."),
        failureDomains: z
            .record(z.string(), failureDomainSchema)
            .describe("Failure domains, by the names that hosts use in `zone`."),
        images: z.record(z.string(), imageSchema).describe("Images, by names of your choice."),
        keyPairs: z
            .record(z.string(), keyPairSchema)
            .default({})
            .describe("Key pairs, by name. Default: none; machines get the keys of `ssh.authorizedKeys`."),
        serverGroups: z
            .record(z.string(), serverGroupPolicy)
            .default({})
            .describe(
                "Policies with which Nova places hosts. Each key is the name of a pool, or `quorum` for the hosts of masters and ZooKeeper. Default: `soft-anti-affinity` for `quorum`, `none` for pools.",
            ),
        security: securitySchema.prefault({}),
    })
    .describe("Projects, networks, failure domains, images and key pairs for hosts of kind `openstack`.");

const volumeFields = {
    sizeGiB: z.int().min(1).describe("Size, in GiB."),
    type: nonEmptyText("Volume type of Cinder. Default: the project's.").optional(),
};

/** Fields that only hosts of kind `openstack` have. */
export const openstackHostFields = {
    project: nonEmptyText("Project of the host. Default: the only one.").optional(),
    flavor: nonEmptyText("Name of the flavor, e.g. `hep2.24`. A change replaces the host."),
    image: nonEmptyText("Image of the host. Default: the only one.").optional(),
    keyPair: nonEmptyText("Key pair for the first login. Default: the only one.").optional(),
    metadata: z
        .record(
            // Both limits are from `metadata` in Nova's api/validation/parameter_types.py.
            z.string().regex(/^[\w:. -]{1,255}$/, { error: "must be a name of letters, digits, spaces and . _ : -" }),
            z.union([z.string().max(255), z.int(), z.boolean()]),
        )
        .optional()
        .describe("Properties of the instance in Nova. They change in place. Default: none."),
    configDrive: z
        .boolean()
        .optional()
        .describe(
            "Give a new machine its keys and `userData` on a disk, for clouds without a metadata service. Default: `false`.",
        ),
    userData: nonEmptyText(
        "Further data for cloud-init on a new machine: a text that begins with `#cloud-config`, or a script. It is not secret. Default: none.",
    ).optional(),
    bootVolume: z
        .strictObject(volumeFields)
        .optional()
        .describe(
            "Boot from a volume that is created from the image and deleted with the host. Default: the flavor's disk.",
        ),
    dataVolume: z
        .strictObject({
            ...volumeFields,
            mount: z
                .string()
                .regex(/^\/[a-zA-Z0-9._/-]+$/, { error: "must be an absolute path of letters, digits, . _ -" })
                .default("/data")
                .describe("Mount point."),
            filesystem: z
                .enum(["ext4", "xfs"])
                .default("ext4")
                .describe("File system to create if the volume is blank. No other volume is formatted."),
        })
        .optional()
        .describe("A volume that is kept when the host is replaced or removed. Default: none."),
    extraNetworks: z
        .array(
            z.strictObject({
                network: nonEmptyText("Name of the network."),
                address: nonEmptyText(
                    "Address in this network. A range of hosts needs a range of addresses. Default: OpenStack assigns one.",
                ).optional(),
            }),
        )
        .default([])
        .describe("Additional networks. They are attached to the running host, which is not replaced."),
    floatingIp: z
        .strictObject({ pool: nonEmptyText("Name of the external network.") })
        .optional()
        .describe("Floating IP address, at which the host is reached over SSH. Default: none."),
};

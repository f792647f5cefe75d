/** `ssh` and `hosts`: the machines, and how to reach them. */
import * as z from "zod";
import { distributionSchema } from "./distribution";
import { openstackHostFields } from "./openstack";
import { setupSteps } from "./setup";
import { nonEmptyText } from "./values";

const sshSchema = z
    .strictObject({
        user: nonEmptyText("Login on the hosts: `root`, or a user with passwordless sudo. Default: `root`.").optional(),
        port: z.int().min(1).max(65535).optional().describe("Port of the SSH server. Default: 22."),
        privateKeyFile: nonEmptyText(
            "Private key, on the machine that runs Pulumi: an absolute path, or one that starts at `~/` or the project's folder. Default: the keys that `ssh` finds.",
        ).optional(),
        knownHostsFile: nonEmptyText(
            "Known host keys, on the machine that runs Pulumi: an absolute path, or one that starts at `~/` or the project's folder. Host keys are always checked. Default: the files that `ssh` uses.",
        ).optional(),
        proxyJump: nonEmptyText(
            "Bastion that is not a host of this site, `[user@]host[:port]`. Default: none.",
        ).optional(),
        bastion: nonEmptyText(
            "Bastion that is a host of this site. Use `none` for a host that can be reached directly. Default: none.",
        ).optional(),
    })
    .describe("How the hosts are reached over SSH.");

const namedKeysSchema = z.record(
    z.string().regex(/^\w[\w.@-]*$/, { error: "must be a name of letters, digits and . _ @ -" }),
    z.string().min(1),
);

export const siteSshSchema = sshSchema.extend({
    authorizedKeys: namedKeysSchema
        .optional()
        .describe(
            "Public keys of everybody who deploys, including pipelines and the autoscaler, by name. `up` [keeps them on all hosts](teamwork.md#who-may-log-in). Default: keys are not managed.",
        ),
    revokedKeys: namedKeysSchema
        .optional()
        .describe(
            "Public keys, by name, that `up` removes from all hosts, even if the site did not add them. Needs `authorizedKeys`. Default: none.",
        ),
});

const hostFields = {
    address: nonEmptyText(
        "IPv4 address or DNS name at which the other hosts and this machine reach the host. ZooKeeper and Mesos announce it to each other, so 127.* and 0.0.0.0 are refused. A range of hosts needs a range of addresses: `10.1.2.[101-120]`.",
    ),
    zone: z
        .union([
            z.string().min(1),
            z.array(z.string().min(1)).min(1),
            z.record(
                z.string().regex(/^\d+$/, {
                    error: "must be the number of the first host that this list of zones applies to",
                }),
                z.array(z.string().min(1)).min(1),
            ),
        ])
        .default("default")
        .describe(
            "Failure zone; on OpenStack, the failure domain. With a list, the number in a host's name selects its zone, so the host keeps its zone when other hosts are added or removed. Do not change a list that existing hosts use. To use other zones for new hosts, add a second list that starts at the first new host's number: `{1: [a, b], 13: [a, b, c]}`.",
        ),
    region: nonEmptyText("Region of the host's fault domain, if it is not `domain.region`.").optional(),
    protect: z
        .union([z.boolean(), z.array(z.string().min(1))])
        .default(false)
        .describe(
            "Make `pulumi-mesos up` and `pulumi-mesos destroy` refuse to delete the host or anything on it: `true`, or a list of names for some hosts of a range.",
        ),
    offline: z
        .union([z.boolean(), z.array(z.string().min(1))])
        .optional()
        .describe(
            "The host is known to be down: `true`, or a list of names for some hosts of a range. It is not contacted, and its changes stay pending until this mark is removed. It does not count towards a pool's `maxUnreachable`. Default: `false`.",
        ),
    ssh: sshSchema.optional().describe("Differences from the site's `ssh`."),
    hostname: nonEmptyText(
        "Name under which the host's master or agent registers with Mesos, or the word `address` for its address. A range of hosts needs a range of names: `worker[01-20].example.org`. An agent whose name changes is drained and gets a new id. Default: the host's name in this file.",
    ).optional(),
    distribution: distributionSchema
        .optional()
        .describe("How Mesos is installed on the host. Default: as in its pool, or as on the whole site."),
    setup: setupSteps("the host"),
};

export const hostSchema = z
    .discriminatedUnion("kind", [
        z.strictObject({
            kind: z
                .literal("bareMetal")
                .describe("A machine that already exists. Its services are set up and removed; it is never wiped."),
            ...hostFields,
            ssh: sshSchema
                .extend({
                    address: nonEmptyText(
                        "Address or name that SSH connects to; a range of hosts needs a range of addresses or names. The ports of services are still reached at the host's `address`, directly or through a bastion. Default: the host's `address`.",
                    ).optional(),
                })
                .optional()
                .describe("Differences from the site's `ssh`."),
        }),
        z.strictObject({
            kind: z.literal("openstack").describe("A virtual machine that is created and deleted."),
            ...hostFields,
            address: nonEmptyText(
                "IPv4 address in its network; a range of hosts needs a range of addresses. Most clouds let only the network's owner choose one. Default: OpenStack assigns one, which the host keeps when its machine is replaced.",
            ).optional(),
            ...openstackHostFields,
        }),
    ])
    .describe("A host, or all hosts of a range.");

export const hostsSchema = z
    .record(z.string(), hostSchema)
    .default({})
    .describe(
        "All hosts, by name or range (`alibuild[01-20]`, `bm[1-3,5]`). The numbers in a range are padded with zeros to the width of its first number. Default: none, for a stack of apps, jobs and quotas only.",
    );

/** `marathon` and `metronome`, their apps and jobs, and what Mesos itself enforces: quotas, weights, reservations, maintenance. */
import * as z from "zod";
import { parseCidr } from "../plan/addresses";
import { authorityCertificates, schedulerTlsSchema, secretName, tlsField } from "./certificates";
import { packageFile, releaseArchive, releaseImage } from "./distribution";
import {
    absolutePath,
    booleanField,
    durationSec,
    hostList,
    hostPackage,
    nonEmptyText,
    portRange,
    rolloutFields,
    tcpPort,
    zookeeperPath,
} from "./values";

const existingServers = (title: string, examplePort: number) =>
    z
        .strictObject({
            urls: z
                .array(
                    z.string().regex(/^https?:\/\/[^/\s?#@]+(\/[\w.~%-]+)*\/?$/, {
                        error: "must be like http://host:port or https://proxy/path",
                    }),
                )
                .min(1)
                .describe(
                    `URLs of all ${title} servers, e.g. \`http://10.0.0.1:${examplePort}\`. Behind a reverse proxy, they may have a path. The leader is found automatically.`,
                ),
            user: nonEmptyText("User for HTTP basic authentication. Default: none.").optional(),
            passwordSecret: secretName
                .optional()
                .describe(
                    "Name of the stack's secret that holds the password (`pulumi-mesos config set --secret NAME`).",
                ),
            ca: authorityCertificates("the certificates of `https` servers"),
        })
        .describe(`${title} servers that this stack does not run; instead of \`members\`.`);

/**
 * Fields of every framework that this site runs.
 * @param name default of its names in Mesos, in ZooKeeper and on its hosts
 */
export const frameworkFields = (name: string, packageName = name) => ({
    package: hostPackage(packageName),
    systemUser: nonEmptyText("System user that the service runs as. It is created on the service's hosts.")
        .refine((user) => /^[\w.@$-]*$/.test(user), { error: "must be a user name of letters, digits, dots, _ and -" })
        .default(name),
    principal: nonEmptyText("Principal of the framework, declared under `frameworks`.").default(name),
    user: nonEmptyText(
        "User of tasks whose definition names none. It must be one of the principal's users. Default: the first of these users.",
    ).optional(),
    frameworkName: nonEmptyText("Name of the framework in Mesos.").default(name),
    zkPath: zookeeperPath(
        "Path of the framework's state in ZooKeeper. Do not change it later: the framework would start without its state.",
        `/${name}`,
    ),
});

const schedulerFields = (
    title: string,
    defaults: { readonly name: string; readonly port: number; readonly libprocessPort: number },
) => ({
    members: hostList(`Hosts that run ${title}. One server leads, the others stand by`).optional(),
    ...frameworkFields(defaults.name),
    tarball: releaseArchive(
        `${title}'s release archive, instead of \`package\`. It is unpacked in \`/opt/pulumi-mesos/${defaults.name}\`; Java and Mesos' library are installed with it. Default: none.`,
    ),
    image: releaseImage(
        `/${defaults.name}`,
        `An image with ${title}, instead of \`package\`. One folder of it is installed like \`tarball\`, without Docker. Default: none.`,
    ),
    packageFile: packageFile(`A .deb or .rpm file with ${title}, instead of \`package\`. Default: none.`),
    mesosDriver: z
        .enum(["auto", "http", "native"])
        .default("auto")
        .describe(
            `How ${title} talks to Mesos: \`native\` through the Java bindings of \`libmesos.so\`, \`http\` through this project's driver. \`auto\` uses the bindings on hosts that have them.`,
        ),
    mesosLibrary: absolutePath(
        "Path of a `libmesos.so` with Java bindings, for the native driver. Default: that of the host's `distribution`.",
    ).optional(),
    heapMiB: z
        .int()
        .min(128)
        .optional()
        .describe(`Largest heap of ${title}'s Java process, MiB. Default: a quarter of the host's memory.`),
    javaOptions: z
        .array(z.string().regex(/^-\S+$/, { error: "must be one option without blanks, such as -XX:+UseG1GC" }))
        .default([])
        .describe("Further options of the Java process. `heapMiB` sets `-Xmx`."),
    logDefinitions: z
        .boolean()
        .optional()
        .describe(`Let ${title} write whole definitions to the journal, with their secrets. Default: false.`),
    port: tcpPort(`of ${title}`, defaults.port),
    tls: tlsField(
        schedulerTlsSchema,
        "Serve HTTPS on `port`, and no HTTP. `false`: serve HTTP. Default: on, unless the servers are `existing`.",
    ),
    libprocessPort: tcpPort("to which the leading master and the agents connect back", defaults.libprocessPort),
    settings: z
        .record(z.string(), z.union([z.string(), z.number(), z.boolean()]))
        .default({})
        .describe(
            "Additional settings, by the names of their environment variables in lower case and without the prefix (`max_running_deployments: 50`). A setting that has its own field on this page is refused.",
        ),
    ...rolloutFields(180),
});

const groupPath = z.string().regex(/^(\/[a-z0-9]([a-z0-9.-]*[a-z0-9])?)+$/, { error: "must be a path such as /shop" });

const groupSchema = z.strictObject({
    enforceRole: z
        .boolean()
        .optional()
        .describe("Apps in the group use its name as their role. Only for top-level groups."),
    dependencies: z.array(groupPath).default([]).describe("Groups or apps that must run first."),
});

export const marathonSchema = z
    .strictObject({
        existing: existingServers("Marathon", 8080)
            .extend({
                loadBalancers: z
                    .array(z.string().regex(/^http:\/\/[^/\s?#@]+:\d+\/?$/, { error: "must be like http://host:8405" }))
                    .optional()
                    .describe(
                        "The load balancers that another stack runs for this Marathon, by the URLs of their `healthPort`, e.g. `http://10.0.0.5:8405`. `up`, `status` and `why` ask them whether they serve the apps. Default: none.",
                    ),
            })
            .describe("Marathon servers that this stack does not run; instead of `members`.")
            .optional(),
        ...schedulerFields("Marathon", { name: "marathon", port: 8080, libprocessPort: 15101 }),
        program: absolutePath(
            "Path of the program. Default: the program in `tarball` or `image`; with a package, `/usr/share/marathon/bin/marathon` as in Marathon's own package, or `/usr/bin/marathon` if that does not exist. With the default, Mesos is installed as well, for its library.",
        ).optional(),
        failoverTimeoutSec: durationSec(
            "Maximum downtime of Marathon before Mesos kills its tasks and removes the framework",
            604_800,
        ),
        authentication: booleanField("Protect the HTTP API with a generated password. Only with `members`.", true),
        role: nonEmptyText(
            "Marathon's `--mesos_role`. It is used to check definitions before the server answers. Default: with `members`, the principal's first role; with `existing`, the server's own value.",
        ).optional(),
        features: z
            .array(z.string().min(1))
            .optional()
            .describe("Marathon's `--enable_features`. Default: the server's own value."),
        taskKilling: z
            .boolean()
            .optional()
            .describe(
                "Add `task_killing` to the features, so that tasks get no new requests while they stop. Only with `members`. Default: true.",
            ),
        defaultNetworkName: nonEmptyText(
            "Marathon's `--default_network_name`. Default: the server's own value.",
        ).optional(),
        timeoutSec: durationSec("Time limit for a deployment", 600),
        onFailure: z
            .enum(["keep", "rollBack"])
            .optional()
            .describe(
                "What to do with a deployment that exceeds `timeoutSec`: let it continue, or return to the previous version. Default: `rollBack`.",
            ),
        crashLoopSec: z
            .int()
            .min(0)
            .optional()
            .describe(
                "With `rollBack`, an update is given up early when its tasks have kept failing for this many seconds and none is healthy; 0 waits for `timeoutSec`. Default: 60.",
            ),
        handOver: z
            .array(groupPath)
            .optional()
            .describe(
                "Ids of declared apps and pods that another stack may take over. Once `up` has deployed this list, removing a listed app or pod from this stack leaves it running (docs/teams.md). Default: none.",
            ),
        groups: z
            .record(groupPath, groupSchema)
            .default({})
            .describe(
                "Groups that belong to this stack. Apps that run in them without being declared are reported, but never deleted.",
            ),
    })
    .describe("Marathon, which runs the apps. Their definitions are in the folders listed under `apps`.");

const metronomeAccessSchema = z
    .strictObject({
        restricted: booleanField(
            "Admit only administrators, `networks` and the services that need Metronome, and refuse all tasks. With `false`, Metronome's port is as open as Marathon's.",
            true,
        ),
        networks: z
            .array(
                z
                    .string()
                    .refine(
                        (text) => /^[\d.]+\/\d\d?$/.test(text) && parseCidr(text) !== undefined,
                        "must be a network such as 10.1.2.0/24, or 10.1.2.3/32 for one address",
                    ),
            )
            .optional()
            .describe(
                "Networks that may run jobs, besides `firewall.admins`. Agents in them stay excluded, unless one is listed as `ADDRESS/32`. Default: none; on bare metal, `up` and the other commands connect through SSH.",
            ),
        users: z
            .array(z.string().regex(/^[A-Za-z_][\w.-]*$/, { error: "must be a login name" }))
            .default([])
            .describe(
                "Additional users who may connect from an admitted host that also runs tasks. Root, the SSH user and the site's services need not be listed.",
            ),
    })
    .prefault({})
    .describe("Who may connect to Metronome, which has no password. Only with `members`.");

export const metronomeSchema = z
    .strictObject({
        existing: existingServers("Metronome", 9000).optional(),
        ...schedulerFields("Metronome", { name: "metronome", port: 9000, libprocessPort: 15201 }),
        access: metronomeAccessSchema,
        program: absolutePath(
            "Path of the program. Default: that of `tarball` or `image`, or `/usr/bin/metronome`.",
        ).optional(),
        role: nonEmptyText(
            "Role of the framework. Only with `members`. Default: the principal's first role.",
        ).optional(),
    })
    .describe("Metronome, which runs the jobs. Their definitions are in the folders listed under `jobs`.");

export const definitionFolders = (definitions: string) =>
    z
        .array(z.string().min(1))
        .default([])
        .describe(
            `Folders with ${definitions}, as JSON or YAML files. Paths are relative to the project's folder; subfolders are included.`,
        );

const quotaAmounts = (meaning: string) =>
    z
        .strictObject({
            cpus: z.number().min(0).optional().describe("CPUs."),
            memMiB: z.number().min(0).optional().describe("Memory, in MiB."),
            diskMiB: z.number().min(0).optional().describe("Disk space, in MiB."),
            gpus: z.number().min(0).optional().describe("GPUs."),
        })
        .default({})
        .describe(meaning);

export const quotasSchema = z
    .record(
        z.string(),
        z.strictObject({
            limits: quotaAmounts("Maximum amounts that the role may use. Default: no limits."),
            guarantees: quotaAmounts("Amounts that are kept available for the role. Default: none."),
            force: booleanField("Set a limit even if the role already uses more.", false),
        }),
    )
    .default({})
    .describe("Quotas by role.");

const reservedAmount = z.number().min(0.001);

const reservedResourcesSchema = z.strictObject({
    cpus: reservedAmount.optional().describe("CPUs."),
    memMiB: reservedAmount.optional().describe("Memory, in MiB."),
    diskMiB: reservedAmount.optional().describe("Disk space including volumes, in MiB."),
    gpus: z.int().min(1).optional().describe("GPUs."),
    ports: z
        .array(portRange)
        .min(1)
        .optional()
        .describe("Ports, e.g. `31000-31009`. They must be among the `ports` of the pool."),
});

const persistentVolumeSchema = z.strictObject({
    sizeMiB: z.int().min(1).describe("Size, in MiB. It is part of the reserved disk space."),
    containerPath: z
        .string()
        .regex(/^(?!.*(^|\/)\.{1,2}(\/|$))[^/\s][^\s]*$/, {
            error: "must be a path in the task's folder, without . and ..",
        })
        .optional()
        .describe("Path in the task's sandbox. Default: the volume's id."),
});

export const reservationsSchema = z
    .record(
        z.string(),
        z.strictObject({
            pool: nonEmptyText("Pool on whose agents the resources are reserved; instead of `hosts`.").optional(),
            hosts: hostList("Agents on which the resources are reserved; instead of `pool`").optional(),
            role: nonEmptyText("Role for which the resources are reserved."),
            resources: reservedResourcesSchema.describe("Resources to reserve on each agent."),
            labels: z
                .record(z.string().min(1), z.string())
                .default({})
                .describe(
                    "Labels of the reservation, which are part of each offer. Use them only for frameworks that recognize their reservations by labels. Other frameworks treat labelled resources as belonging to a different framework.",
                ),
            volumes: z
                .record(
                    z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]*$/, { error: "must be letters, digits, . _ -" }),
                    persistentVolumeSchema,
                )
                .default({})
                .describe("Persistent volumes by id. Their data outlives the tasks. To remove one, set `confirm`."),
        }),
    )
    .default({})
    .describe(
        "Resources of agents that are reserved for a role, by names of your choice. A role can have one reservation on each agent.",
    );

export const weightsSchema = z
    .record(z.string(), z.number().gt(0))
    .default({})
    .describe("Weights by role, which decide how Mesos shares resources. A role that is not listed has the weight 1.");

export const maintenanceSchema = z
    .record(
        z.string(),
        z.strictObject({
            hosts: hostList("Agents that will be unavailable"),
            start: z.iso
                .datetime({ offset: true, error: "must be a time with its zone, e.g. 2027-01-31T22:00:00Z" })
                .describe("Start, e.g. `2027-01-31T22:00:00Z`."),
            durationSec: z.int().min(1).optional().describe("Duration, in seconds. Default: unlimited."),
        }),
    )
    .default({})
    .describe(
        "Maintenance windows, by names of your choice. Mesos announces them to the frameworks, but does not end any task.",
    );

/** `pools`: groups of Mesos agents with the same settings. */
import * as z from "zod";
import { autoscaleSchema } from "../services/autoscaler/schema";
import { distributionSchema } from "./distribution";
import { setupSteps } from "./setup";
import {
    absolutePath,
    booleanField,
    durationSec,
    hostList,
    integerField,
    mesosFlags,
    nonEmptyText,
    portRange,
    rolloutFields,
    sizeMiB,
    tcpPort,
} from "./values";

const diskSchema = z.strictObject({
    path: absolutePath("Path of the disk on the hosts."),
    sizeMiB: sizeMiB("Size"),
    type: z
        .enum(["mount", "path"])
        .default("mount")
        .describe(
            "`mount`: a mounted file system that one volume takes as a whole. Mesos deletes everything on it when the volume is destroyed. `path`: a directory that several volumes share.",
        ),
});

const resourceFields = {
    cpus: z.number().positive().describe("CPUs."),
    memMiB: sizeMiB("Memory", 32),
    diskMiB: sizeMiB("Disk space"),
    disks: z.array(diskSchema).optional().describe("Further disks, for persistent volumes."),
    gpus: z.int().min(0).optional().describe("GPUs."),
    ports: z.array(portRange).describe("Ports, as inclusive ranges."),
};

const resourcesSchema = z
    .strictObject({
        ...resourceFields,
        disks: resourceFields.disks.describe(
            "Disks in addition to `diskMiB`. Each is used for persistent volumes of the same `type`. You can add disks in place. Default: none.",
        ),
        gpus: resourceFields.gpus.describe("GPUs. Default: none."),
        ports: resourceFields.ports.default(["31000-32000"]),
    })
    .describe(
        "Resources that each agent offers. They are always set explicitly: Mesos would measure other values after a change of the machine, and then refuse the agent.",
    );

const attributesSchema = z
    .record(z.string(), z.union([z.string(), z.number()]))
    .default({})
    .describe(
        "Attributes of the agents, for the placement constraints of frameworks: text, numbers, or ranges such as `[1-5]`. Mesos removes spaces from text, and leading zeros from numbers. You can add attributes and extend ranges in place; any other change drains the agent and gives it a new id.",
    );

const stateSchema = z
    .enum(["active", "drained"])
    .describe(
        "`drained`: the agents keep running, but get no new tasks; services are started elsewhere, and all other tasks must end within `drainGraceSec`. `active` puts the agents back into service.",
    );

const userSchema = z.strictObject({
    name: nonEmptyText("Login name."),
    uid: z
        .int()
        .min(1)
        .optional()
        .describe("Fixed uid, for tasks that share files between hosts. Default: the host assigns one."),
});

const registrySchema = z.strictObject({
    loginSecret: z
        .string()
        .regex(/^[A-Za-z0-9][\w.-]*$/, { error: "must be the name of a secret, such as registry-login" })
        .describe("Name of the stack's secret that holds `USER:PASSWORD`: `pulumi-mesos config set --secret NAME`."),
});

const overrideSchema = z.strictObject({
    hosts: hostList(
        'Only for an entry `"@NAME"`: the hosts that the entry applies to, instead of the members of the group NAME in `hostFiles`',
    ).optional(),
    // Without defaults, which would replace the pool's values.
    resources: z.strictObject(resourceFields).partial().optional().describe("Differences from the pool's resources."),
    attributes: attributesSchema.optional().describe("Attributes in addition to the pool's, or instead of them."),
    state: stateSchema.optional(),
});

export const DEFAULT_TASK_OUTPUT = { maxMiB: 2, files: 4 };
export const DEFAULT_IMAGE_HEADROOM = 0.2;

const rotationSchema = z.strictObject({
    maxMiB: sizeMiB("Size of each file").default(DEFAULT_TASK_OUTPUT.maxMiB),
    files: z
        .int()
        .min(2)
        .max(100)
        .default(DEFAULT_TASK_OUTPUT.files)
        .describe("Files for each stream, including the current one."),
});

export const poolSchema = z
    .strictObject({
        hosts: hostList("Hosts of the pool"),
        autoscale: autoscaleSchema.optional(),
        distribution: distributionSchema
            .optional()
            .describe("How Mesos is installed on the pool's hosts. Default: as on the whole site."),
        resources: resourcesSchema,
        attributes: attributesSchema,
        overrides: z
            .record(z.string(), overrideSchema)
            .default({})
            .describe(
                "Settings that differ on some hosts, by name, range or `@GROUP`. If several entries match a host, the entry that matches the fewest of the pool's hosts takes precedence.",
            ),
        state: stateSchema.default("active"),
        users: z
            .array(userSchema)
            .default([])
            .describe("System users that tasks run as. They are created on every host of the pool."),
        packages: z
            .array(nonEmptyText("Name of the package."))
            .default([])
            .describe("Packages that tasks need, from the hosts' package manager, e.g. `coop-computing-tools`."),
        maxUnavailable: integerField("Number of hosts that may be out of service at the same time during a change.", 1),
        maxUnreachable: z
            .int()
            .min(0)
            .optional()
            .describe(
                "Number of hosts that `up` and `refresh` may fail to reach. Their changes stay pending, and everything else is done. If more hosts do not answer, the run fails. Default: a tenth of the pool's hosts, rounded up.",
            ),
        drainGraceSec: durationSec("How long a drain waits for running jobs and builds before it ends them", 600, {
            minimumSec: 0,
        }),
        port: tcpPort("of the agents", 5051),
        dataDir: absolutePath(
            "Directory for sandboxes, the fetcher's cache and images. If the hosts have a data volume, its mount point.",
        ).default("/var/lib/mesos"),
        workDir: absolutePath("Directory for sandboxes and checkpoints. Default: `<dataDir>/agent`.").optional(),
        runtimeDir: absolutePath("Directory for state that need not survive a reboot.").default("/run/mesos"),
        containerizers: z
            .array(z.enum(["mesos", "docker"]))
            .min(1)
            .default(["mesos"])
            .describe("Containerizers, in order of preference."),
        isolation: z
            .array(z.string().min(1))
            .default(["cgroups/cpu", "cgroups/mem", "filesystem/linux", "namespaces/pid", "disk/du"])
            .describe(
                "Isolators of the Mesos containerizer, or of modules that `flags` loads. Mesos' own default (`posix/…`) enforces no limits.",
            ),
        launcher: z
            .enum(["linux", "posix"])
            .default("linux")
            .describe("Launcher of the Mesos containerizer. `linux` uses cgroups to find every process of a task."),
        imageProviders: z
            .array(z.enum(["docker", "appc"]))
            .default([])
            .describe(
                "Types of images that the Mesos containerizer accepts. `docker` adds the isolator `docker/runtime`.",
            ),
        registries: z
            .record(z.string(), registrySchema)
            .default({})
            .describe(
                "Logins with which the agents pull images, by the registry's `HOST` or `HOST:PORT` as it appears in image names; `docker.io` for Docker Hub.",
            ),
        defaultRole: nonEmptyText(
            "Role for which all resources of the agents are reserved. With `*`, they are not reserved.",
        ).default("*"),
        cgroupsRoot: z.string().min(1).default("mesos").describe("Parent cgroup of all tasks."),
        cgroupsEnableCfs: booleanField("Make `cpus` a limit, not only a weight.", true),
        systemdSupport: z
            .boolean()
            .optional()
            .describe(
                "Run executors in a systemd slice of their own. Turn this off if the host is a container itself. Default: `true`; `false` for clusterd, which does not start with it.",
            ),
        enforceDiskQuota: booleanField(
            "Kill a task that writes more than the disk space it asked for. Needs the isolator `disk/du`.",
            true,
        ),
        switchUser: booleanField("Run each task as the user that it names, who must exist on the host.", true),
        executorRegistrationTimeoutSec: durationSec(
            "Time limit for an executor to start, including the download of its image",
            300,
        ),
        recoveryTimeoutSec: durationSec(
            "Time for which executors wait for their agent to restart before they exit",
            900,
        ),
        gcDelayHours: integerField("Time for which sandboxes of ended tasks are kept, in hours.", 168),
        gcDiskHeadroom: z
            .number()
            .min(0)
            .max(1)
            .default(0.1)
            .describe(
                "Share of the disk that should stay free, from 0 to 1. The fuller the disk, the earlier sandboxes are deleted.",
            ),
        taskOutput: z
            .union([z.literal(false), rotationSchema])
            .optional()
            .describe(
                "Rotation of each task's stdout and stderr, which count against its `disk`. `false` keeps all output. Default: `{maxMiB: 2, files: 4}`, unless `flags` has a `container_logger`.",
            ),
        imageDiskHeadroom: z
            .number()
            .min(0)
            .max(1)
            .optional()
            .describe(
                "Share of the disk that should stay free, from 0 to 1. When less is free, pulled images that no container uses are removed; 0 keeps them all. Default: 0.2.",
            ),
        testTasks: booleanField(
            "After changing an agent, run a short task with each containerizer, and stop the rollout if it fails.",
            true,
        ),
        fetcherCacheMiB: sizeMiB("Size of the fetcher's cache").default(2048),
        flags: mesosFlags,
        setup: setupSteps("every host of the pool, after the host's own steps"),
        ...rolloutFields(300),
    })
    .describe("Agents with the same settings.");

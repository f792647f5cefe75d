/** `masters`: the Mesos masters. */
import * as z from "zod";
import { mesosTlsSchema, tlsField } from "./certificates";
import { setupSteps } from "./setup";
import {
    absolutePath,
    booleanField,
    durationSec,
    hostList,
    integerField,
    mesosFlags,
    nonEmptyText,
    rolloutFields,
    tcpPort,
    zookeeperPath,
} from "./values";

/** Those of Mesos. */
export const masterDefaults = { registryFetchTimeoutSec: 60, recoveryAgentRemovalLimitPercent: 100 } as const;

export const mastersSchema = z
    .strictObject({
        members: hostList("Hosts that run a master. There must be an odd number of them").optional(),
        existing: z
            .strictObject({
                addresses: z.record(z.string(), z.string().min(1)).describe("Address of each master, by name."),
                reader: nonEmptyText(
                    "For a stack without hosts: the principal to log in as, which must be one of the site's `readers`. Its password is the stack's secret `principal-NAME`. Default: `operator`, if the stack has the secret `principal-operator`.",
                ).optional(),
                ca: nonEmptyText(
                    "For a stack without hosts: use TLS, and trust these CA certificates, in PEM format. Default: plain text.",
                ).optional(),
            })
            .optional()
            .describe(
                "Masters that this stack does not run; instead of `members`. If the stack has hosts, set the credentials that they accept as the stack's secrets `pulumi-mesos:principal-agent` and `pulumi-mesos:principal-operator`.",
            ),
        quorum: z
            .int()
            .min(1)
            .optional()
            .describe(
                "Number of registry replicas that must agree. Set it only while you add or remove masters (docs/operational-guide.md of Mesos). Default: more than half of the *masters*, floor(n/2)+1.",
            ),
        port: tcpPort("of the masters", 5050),
        tls: tlsField(
            mesosTlsSchema,
            "TLS between masters, agents, executors and frameworks. The site's own authority signs a certificate for each host (see `certificates`). `false`: plain text. Default: on, unless the masters are `existing`.",
        ),
        workDir: absolutePath("Directory of the registry (replicated log), which is the masters' only state.").default(
            "/var/lib/mesos/master",
        ),
        zkPath: zookeeperPath("Path of the masters in ZooKeeper.", "/mesos"),
        zkUser: z
            .string()
            .regex(/^[\w.-]+$/, { error: "must be a user name of letters, digits, dots, _ and -" })
            .default("mesos")
            .describe(
                "User of the masters in ZooKeeper; its password is the secret `zookeeper-digest`. Do not change the user later, because it owns the masters' nodes.",
            ),
        zkSessionTimeoutSec: durationSec("Timeout of the ZooKeeper sessions of masters and agents", 10),
        registryFetchTimeoutSec: z
            .int()
            .min(1)
            .optional()
            .describe(
                `Time limit for a new leader to read the registry, in seconds. A leader that was elected while another master restarted may wait this long in vain, and the site has no leader meanwhile. A registry on slow disks may need more. Default: ${masterDefaults.registryFetchTimeoutSec}.`,
            ),
        registryStoreTimeoutSec: durationSec("Time limit for writing the registry", 20),
        logAutoInitialize: booleanField(
            "Let masters that have lost their data begin a new registry by themselves, and so form an empty cluster. With `false`, they begin a new registry only when `up` starts them.",
            false,
        ),
        agentPingTimeoutSec: durationSec("Time limit for an agent to answer a ping", 15),
        maxAgentPingTimeouts: integerField(
            "Number of unanswered pings after which an agent is unreachable. Multiplied by `agentPingTimeoutSec`, it must exceed `zkSessionTimeoutSec`.",
            5,
        ),
        agentReregisterTimeoutSec: durationSec("Time limit for agents to register with a new leader", 600, {
            minimumSec: 600,
        }),
        recoveryAgentRemovalLimitPercent: z
            .int()
            .min(0)
            .max(100)
            .optional()
            .describe(
                `Maximum share of agents that a new leader may remove because they have not registered, in percent. If more are missing, every new leader stops instead, so keep it above the share of the largest zone. Default: ${masterDefaults.recoveryAgentRemovalLimitPercent}.`,
            ),
        maxCompletedFrameworks: integerField("Number of completed frameworks that are kept in memory.", 50, 0),
        maxCompletedTasksPerFramework: integerField(
            "Number of completed tasks that are kept in memory for each framework.",
            200,
            0,
        ),
        filterGpuResources: booleanField("Offer agents with GPUs only to frameworks that ask for GPUs.", true),
        flags: mesosFlags,
        setup: setupSteps("every host with a master, after the host's own steps"),
        ...rolloutFields(300),
    })
    .describe("The Mesos masters.");

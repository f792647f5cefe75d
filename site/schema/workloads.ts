/** `workloads`: the site's own frameworks and what they run. Hosts read parts of it as written here, by the same schemas. */
import * as z from "zod";
import { productionFields, validationFields } from "../../programs/campaign/settings";
import { sessionSchema, submissionsSchema, toolsSchema } from "../../programs/dds/settings";
import { avoidSchema, volumeSchema } from "../../programs/service/settings";
import { ceilingSchema, containerSchema, projectWorkerSchema, sizeSchema } from "../../programs/workqueue/settings";
import { analysisFields } from "./analysis";
import { buildsSchema } from "./builds";
import { frameworkFields } from "./services";
import { absolutePath, booleanField, durationSec, hostList, nonEmptyText, rolloutFields, tcpPort } from "./values";

/** @param tasks what the framework runs on the agents, e.g. "workers" */
const ownFrameworkFields = (name: string, tasks: string, port: number) => ({
    members: hostList("Hosts that run the framework. One instance leads, the others stand by"),
    ...frameworkFields(name, `mesos-${name}`),
    port: tcpPort("of the framework's page, metrics and health check", port),
    role: nonEmptyText(`Role of the ${tasks}. Default: the principal's first role.`).optional(),
    failoverTimeoutSec: durationSec(`Maximum downtime of the framework before Mesos kills its ${tasks}`, 86_400),
    startSec: durationSec(`Time limit for Mesos to start one of the ${tasks}`, 300),
    avoid: avoidSchema.prefault({}),
    ...rolloutFields(120),
});

const catalogSchema = z
    .strictObject({
        hosts: hostList("Hosts on which this site runs a catalog").optional(),
        existing: z
            .array(z.string().regex(/^[^:/\s]+:\d{1,5}$/, { error: "must be like catalog.example.org:9097" }))
            .min(1)
            .optional()
            .describe("`host:port` of each catalog that this site does not run; instead of `hosts`."),
        port: tcpPort("and UDP port of the catalogs", 9097),
        lifetimeSec: durationSec("Time for which a manager remains listed after its last report", 180),
        ...rolloutFields(60),
    })
    .describe("Catalogs, at which Work Queue managers register.");

export const workQueueSchema = z
    .strictObject({
        catalog: catalogSchema,
        ...ownFrameworkFields("workqueue", "workers", 9099),
        authentication: booleanField(
            "Managers and workers authenticate to each other with a generated password.",
            true,
        ),
        passwordFileOnAgents: absolutePath(
            "File with this password that already exists on every agent. Docker's containerizer needs it. Default: Mesos passes the password to the workers as a secret.",
        ).optional(),
        projects: nonEmptyText("Regular expression for the names of the projects that get workers.").default(".*"),
        roles: z
            .record(z.string(), z.string())
            .default({})
            .describe(
                "Roles for certain projects, which then have their own `weights` and `quotas`: a regular expression for the whole project name, by role. All other projects use `role`.",
            ),
        pollSec: durationSec("Interval at which managers are asked for their tasks", 1),
        sizes: z.array(sizeSchema).min(1).describe("Sizes of workers, the smallest first."),
        ceiling: ceilingSchema.default({}),
        idleSec: durationSec("Time after which a worker without tasks exits", 30),
        lifeSec: z
            .int()
            .min(1)
            .optional()
            .describe(
                "Time after which a worker exits instead of starting another task, in seconds. Mesos can then offer its resources to other roles according to `weights`. Use a time much longer than a task. Default: workers stay while there are tasks.",
            ),
        worker: nonEmptyText("Worker program for Work Queue, in the container if there is one.").default(
            "work_queue_worker",
        ),
        vineWorker: nonEmptyText(
            "Worker program for TaskVine, in the container if there is one. Default: `vine_worker`.",
        ).optional(),
        projectWorkers: z
            .array(projectWorkerSchema)
            .optional()
            .describe(
                "Other worker programs or images for certain projects, such as those with another version of CCTools. The first match applies. Default: none.",
            ),
        arguments: z.array(z.string()).default([]).describe("Additional arguments of `worker`."),
        environment: z
            .record(z.string(), z.string())
            .default({})
            .describe("Environment variables of the workers. Do not put secrets here."),
        container: containerSchema.optional(),
        volumes: z
            .array(volumeSchema)
            .default([])
            .describe("Directories of the agents that are mounted in the workers' containers."),
    })
    .describe("A Mesos framework that starts workers for the tasks of Work Queue and TaskVine projects.");

export const ddsSchema = z
    .strictObject({
        ...ownFrameworkFields("dds", "agents", 9098),
        sessions: z
            .record(z.string(), sessionSchema)
            .default({})
            .describe("DDS sessions by name. This site runs their agents, but does not start the sessions."),
        submissions: submissionsSchema.optional(),
        tools: toolsSchema,
        pollSec: durationSec("Interval at which the sessions' commanders are contacted", 5),
        goneSec: durationSec("Time without a listener at the commander's address after which a session is over", 60),
    })
    .describe("A Mesos framework that keeps the agents of DDS sessions running.");

const analysisSchema = z
    .strictObject({ ...ownFrameworkFields("analysis", "workers", 9096), ...analysisFields })
    .omit({ user: true })
    .describe("Interactive analysis: a JupyterLab for each user, and Dask clusters whose workers are Mesos tasks.");

const campaignHostFields = {
    host: nonEmptyText("Host that runs the campaign's manager, to which the workers connect, and keeps the results."),
    port: tcpPort("of the manager, unique on its host", 9123),
    statusPort: tcpPort("of the campaign's page, metrics and health check, unique on its host", 9180),
    dir: absolutePath(
        "Folder for the results and for the data that an interrupted run needs to continue. Default: `/var/lib/mesos-campaign/KIND-NAME`.",
    ).optional(),
};

export const workloadsSchema = z
    .strictObject({
        workQueue: workQueueSchema.optional(),
        dds: ddsSchema.optional(),
        analysis: analysisSchema.optional(),
        validations: z
            .record(z.string(), z.strictObject({ ...campaignHostFields, ...validationFields }))
            .default({})
            .describe("Release validations by name. Each runs a list of inputs through several stages."),
        productions: z
            .record(z.string(), z.strictObject({ ...campaignHostFields, ...productionFields }))
            .default({})
            .describe("Monte Carlo productions by name. The jobs of each differ only in their seed."),
        builds: buildsSchema.optional(),
    })
    .describe(
        "The site's own work: Work Queue, DDS, interactive analysis, validations, productions and release builds.",
    );

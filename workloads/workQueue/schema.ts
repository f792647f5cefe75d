/** `workloads.workQueue`. Hosts read parts of it as written here, by the same schemas. */
import * as z from "zod";
import { volumeSchema } from "../../programs/service/settings";
import { fillingSchema } from "../../programs/sharing/settings";
import {
    absolutePath,
    booleanField,
    durationSec,
    hostList,
    nonEmptyText,
    rolloutFields,
    tcpPort,
} from "../../site/schema/values";
import { ownFrameworkFields } from "../../site/workloads/frameworkSchema";
import { ceilingSchema, containerSchema, projectWorkerSchema, sizeSchema } from "./program/settings";

const catalogSchema = z
    .strictObject({
        hosts: hostList("Hosts on which this site runs a catalog").optional(),
        existing: z
            .array(z.string().regex(/^[^:/\s]+:\d{1,5}$/, { error: "must be like catalog.example.org:9097" }))
            .min(1)
            .optional()
            .describe("`host:port` of each catalog that this site does not run; instead of `hosts`."),
        port: tcpPort("and UDP port of the catalogs, which also take the next TCP port", 9097),
        lifetimeSec: durationSec("Time for which a manager remains listed after its last report", 180),
        ...rolloutFields(60),
    })
    .describe("Catalogs, at which Work Queue managers register.");

const workQueueSchema = z
    .strictObject({
        catalog: catalogSchema,
        ...ownFrameworkFields("workqueue", "workers", 9099),
        cctools: absolutePath(
            "Folder with CCTools on the hosts of catalogs and campaigns and on all agents, such as a conda environment with `ndcctools`. `worker` and `vineWorker` then default to its programs, except in containers. Default: the system's packages.",
        ).optional(),
        authentication: booleanField(
            "Managers and workers authenticate to each other with a generated password.",
            true,
        ),
        tls: z
            .boolean()
            .optional()
            .describe(
                "Campaigns encrypt their connections to workers, and fail if their CCTools is older than 7.4. Default: those with `ownWorkers` encrypt if they can, unless `masters.tls` is false. Credentials are never sent over these connections.",
            ),
        passwordFileOnAgents: absolutePath(
            "File from which workers read this password. `up` writes it on the agents of the site's pools; put it on other agents yourself. Default: `/etc/mesos-workers/password`; with `existing` masters, set this or `pools`.",
        ).optional(),
        projects: nonEmptyText("Regular expression for the names of the projects that get workers.").default(".*"),
        roles: z
            .record(z.string(), z.string())
            .default({})
            .describe(
                "Roles for certain projects, which then have their own `weights` and `quotas`: a regular expression for the whole project name, by role. All other projects use `role`.",
            ),
        filling: fillingSchema.optional(),
        pools: z.array(z.string()).min(1).optional().describe("Pools whose agents run workers. Default: all."),
        pollSec: durationSec("Interval at which managers are asked for their tasks", 1),
        sizes: z
            .array(sizeSchema)
            .default([])
            .describe(
                "Sizes of workers for your own managers, the smallest first. A campaign's workers have the size of its tasks.",
            ),
        ceiling: ceilingSchema.default({}),
        idleSec: durationSec("Time after which a worker without tasks exits", 30),
        lifeSec: z
            .int()
            .min(1)
            .optional()
            .describe(
                "Time after which a worker takes no new task, finishes its running ones and exits, in seconds. Mesos can then offer its resources to other frameworks. With this or `filling`, projects also take turns. Default: workers stay while there are tasks, unless a production hands them over to another campaign.",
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

export const workQueueFields = { workQueue: workQueueSchema.optional() };

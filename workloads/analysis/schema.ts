/** `workloads.analysis`. */
import * as z from "zod";
import { plainPathSchema, roleSchema } from "../../programs/service/settings";
import { durationSec, integerField, nonEmptyText } from "../../site/schema/values";
import { ownFrameworkFields } from "../../site/workloads/frameworkSchema";
import { sizeFields, softwareSchema } from "./program/settings";

const sizeSchema = z
    .strictObject({
        cpus: sizeFields.cpus.default(1),
        memMiB: sizeFields.memMiB.default(2048),
        diskMiB: sizeFields.diskMiB.default(4096),
    })
    .prefault({});

const userSchema = z.strictObject({
    host: nonEmptyText("Agent that runs the JupyterLab and keeps the home folder."),
    user: z
        .string()
        .regex(/^[a-z_][\w.-]{0,31}$/, { error: "must be a login name" })
        .optional()
        .describe("System user of notebooks and workers, created where it is missing. Default: `analyst-NAME`."),
    uid: z.int().min(1).optional().describe("Fixed uid, for shared file systems. Default: each host assigns one."),
    home: plainPathSchema
        .optional()
        .describe("Existing home folder, such as one on a shared file system. Default: one is created in `homesDir`."),
    role: roleSchema
        .optional()
        .describe("Role of the workers in `weights`. A top-level role can have its own quota. Default: `ROLE/NAME`."),
    maxWorkers: z.int().min(1).optional().describe("Replaces the common `maxWorkers`."),
    notebook: z
        .strictObject(sizeFields)
        .partial()
        .optional()
        .describe("This user's overrides of the common `notebook`."),
    software: softwareSchema.optional().describe("Replaces the common `software`."),
});

const ownFields = {
    role: roleSchema
        .optional()
        .describe(
            "Parent of the users' roles. The limits of its quota cover all their workers. Default: the principal's first role.",
        ),
    domain: z
        .string()
        .regex(/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/, { error: "must be a lower-case domain such as lab.example.org" })
        .describe("The load balancers serve each JupyterLab as `NAME.DOMAIN`. Point these names at them in your DNS."),
    tls: z
        .boolean()
        .default(true)
        .describe(
            "Serve the JupyterLabs by HTTPS only. Unless `loadBalancer.tls` has a certificate for their names, the site's own authority signs one.",
        ),
    backendTls: z
        .boolean()
        .default(true)
        .describe("The load balancers reach the JupyterLabs by TLS, with certificates from the site's own authority."),
    users: z
        .record(z.string(), userSchema)
        .describe("Analysts or groups by name. Each gets a JupyterLab, a token, a system user and a role."),
    pools: z.array(z.string()).min(1).optional().describe("Pools that run workers. Default: all."),
    software: softwareSchema.prefault({}),
    homesDir: plainPathSchema.default("/srv/analysis").describe("Parent of the home folders. They are never deleted."),
    notebook: sizeSchema.describe("Size of a JupyterLab with all its kernels and Dask schedulers."),
    worker: sizeSchema.describe("Size of a worker, unless the notebook asks for another."),
    maxWorkers: integerField("Maximum number of workers of one user.", 100),
    clustersPerUser: integerField("Maximum number of clusters of one user. Each takes a port of the agent.", 4),
    idleSec: durationSec("Time after which an adaptive cluster returns a worker that it does not need", 60),
    shareSec: durationSec("Time that a user waits for workers before users with larger shares must make room", 10),
    retireSec: durationSec("Time limit for a worker to hand its results to others before it is killed", 60),
    leaseSec: durationSec(
        "Time after which a kernel's workers are stopped if the kernel hangs or is unreachable",
        300,
        {
            minimumSec: 15,
        },
    ),
};

const analysisSchema = z
    .strictObject({ ...ownFrameworkFields("analysis", "workers", 9096), ...ownFields })
    .omit({ user: true })
    .describe("Interactive analysis: a JupyterLab for each user, and Dask clusters whose workers are Mesos tasks.");

export const analysisFields = { analysis: analysisSchema.optional() };

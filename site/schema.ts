/** Schema of the stack file's key `pulumi-mesos:site`. Editors use it as schema/site.schema.json. */
import * as z from "zod";
import { autoscalerSchema } from "./services/autoscaler/schema";
import { backupSchema, type DataConfig, rehearsalSchema } from "./services/backup/schema";
import { certificatesSchema } from "./schema/certificates";
import { discoverySchema, loadBalancerSchema } from "./services/discovery/schema";
import { distributionSchema, pythonSchema, releaseArchive } from "./schema/distribution";
import { firewallSchema } from "./schema/firewall";
import { frontPageSchema } from "./services/frontPage/schema";
import { hostFilesSchema } from "./schema/hostFiles";
import { hostsSchema, siteSshSchema } from "./schema/hosts";
import { mastersSchema } from "./schema/masters";
import { monitoringSchema } from "./services/monitoring/schema";
import { openstackSchema } from "./schema/openstack";
import { pagesSchema } from "./schema/pages";
import { poolSchema } from "./schema/pools";
import { relaySchema } from "./services/relay/schema";
import { secretsSchema } from "./schema/secrets";
import {
    definitionFolders,
    maintenanceSchema,
    marathonSchema,
    metronomeSchema,
    quotasSchema,
    reservationsSchema,
    weightsSchema,
} from "./schema/services";
import { booleanField, nonEmptyText } from "./schema/values";
import { zookeeperSchema } from "./schema/zookeeper";
import type { Place } from "./deployed/place";

const requirement = (meaning: string) =>
    z
        .union([z.boolean(), z.literal("offered")])
        .default(true)
        .describe(
            `${meaning} With \`offered\`, clients get their credentials, but the masters do not require them yet.`,
        );

const authenticationSchema = z
    .strictObject({
        frameworks: requirement("Require frameworks to authenticate."),
        agents: requirement("Require agents to authenticate."),
        http: requirement("Require credentials on the HTTP endpoints of masters and agents."),
        executors: booleanField("Give each executor a token for its agent. Task groups need it if `http` is on.", true),
    })
    .describe(
        "Who must authenticate. Turning one of these off gives everybody who can reach the cluster access to it.",
    );

const frameworkSchema = z
    .strictObject({
        roles: z
            .array(z.string().min(1))
            .min(1)
            .default(["*"])
            .describe("Roles under which the framework may register."),
        users: z
            .array(z.string().min(1))
            .min(1)
            .default(["nobody"])
            // `withTaskUsers` replaces it, so editors and the reference must not show it.
            .meta({ default: undefined })
            .describe(
                "System users that its tasks may run as. The first is used for tasks that do not specify a user. Default: `task-PRINCIPAL`, which the pools create; `nobody` with `taskUsers: shared`.",
            ),
        reserve: booleanField(
            "Let the framework reserve resources and create volumes in its roles, and release its own.",
            true,
        ),
        viewTasks: booleanField(
            "Let the framework read its tasks from the masters, as mesos-compose does. Mesos grants this by user, so it also sees other frameworks of its `users`.",
            false,
        ),
        relay: relaySchema.optional(),
    })
    .describe("A framework's principal and its rights. Its secret is generated.");

const readerSchema = z
    .strictObject({
        agents: booleanField(
            "Also let the reader read the agents' containers and metrics. Agents restart in place to load its secret.",
            true,
        ),
        sandboxes: z
            .array(z.string().min(1))
            .optional()
            .describe(
                "System users whose tasks' sandboxes and executors it may read, as `logs` does. Both may hold secrets. Default: none.",
            ),
    })
    .describe("A principal that can only read frameworks, tasks, roles and metrics. Its secret is generated.");

/** The schemas of the fields of `workloads`. Each workload adds its own to this interface. */
// oxlint-disable-next-line typescript/no-empty-object-type
export interface WorkloadSchemas {}

type WorkloadsSchema = z.ZodObject<Pick<WorkloadSchemas, keyof WorkloadSchemas>, z.core.$strict>;

const fieldsBeforeWorkloads = {
    cluster: z
        .string()
        .regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, {
            error: "must be lower-case letters, digits and dashes, up to 63",
        })
        .describe("Name of the cluster, as Mesos shows it."),
    confirm: nonEmptyText(
        "Consents to refused changes, as the refusals print them, separated by commas. Remove them afterwards.",
    ).optional(),
    ssh: siteSshSchema.prefault({}).describe("How the hosts are reached over SSH. A host can have its own settings."),
    distribution: distributionSchema,
    nodejs: releaseArchive(
        "Archive of Node.js for the site's own programs. It is installed below `/opt/pulumi-mesos`, and only on hosts whose system has no Node.js 18 or newer. Default: an official release of Node.js 22, which these hosts download.",
    ),
    python: pythonSchema.optional(),
    domain: z
        .strictObject({
            region: nonEmptyText("Region of the masters, and of every host without its own `region`."),
        })
        .optional()
        .describe("Give every master and agent a fault domain (region and zone). Default: none."),
    authentication: authenticationSchema.prefault({}),
    taskUsers: z
        .enum(["separate", "shared"])
        .default("separate")
        .describe(
            "System users for tasks that have no user set in this file. `separate`: each framework, the builds and the build store get a user of their own, and other work may not run as the user of the builds or of the store. `shared`: all run as `nobody`, and can read each other's files.",
        ),
    certificates: certificatesSchema.prefault({}),
    secrets: secretsSchema.optional(),
    firewall: firewallSchema,
    openstack: openstackSchema.optional(),
    hosts: hostsSchema,
    hostFiles: hostFilesSchema,
    zookeeper: zookeeperSchema,
    masters: mastersSchema,
    pools: z.record(z.string(), poolSchema).default({}).describe("Agent pools by name."),
    autoscaler: autoscalerSchema.optional(),
    frameworks: z.record(z.string(), frameworkSchema).default({}).describe("Frameworks by principal."),
    readers: z
        .record(z.string(), readerSchema)
        .default({})
        .describe("Read-only principals by name, for proxies and dashboards."),
    marathon: marathonSchema.optional(),
    metronome: metronomeSchema.optional(),
    loadBalancer: loadBalancerSchema.optional(),
    discovery: discoverySchema.optional(),
};

const fieldsAfterWorkloads = {
    apps: definitionFolders("Marathon apps, pods and groups"),
    jobs: definitionFolders("Metronome jobs"),
    quotas: quotasSchema,
    weights: weightsSchema,
    reservations: reservationsSchema,
    maintenance: maintenanceSchema,
    backup: backupSchema,
    rehearsal: rehearsalSchema.optional(),
    monitoring: monitoringSchema.optional(),
    frontPage: frontPageSchema.optional(),
    pages: pagesSchema.optional(),
};

/** Spelt out, so that the package's type declarations refer to `WorkloadSchemas` instead of copying it. */
export type SiteSchema = z.ZodObject<
    typeof fieldsBeforeWorkloads & typeof fieldsAfterWorkloads & { workloads: z.ZodPrefault<WorkloadsSchema> },
    z.core.$strict
>;

/** What a workload adds to the schema. */
export interface WorkloadFields {
    /** For a list in the manual, e.g. "release builds". */
    readonly title: string;
    /** Its fields of `workloads` in the stack file, as it adds them to {@link WorkloadSchemas}. */
    readonly fields: z.ZodRawShape;
}

export function makeSiteSchema(registered: readonly WorkloadFields[]): SiteSchema {
    const fields = Object.assign({}, ...registered.map((workload) => workload.fields)) as WorkloadsSchema["shape"];
    const titles = registered
        .map(({ title }) => title)
        .join(", ")
        .replace(/, ([^,]*)$/, " and $1");
    const workloads = z.strictObject(fields).describe(`The site's own work: ${titles}.`).prefault({});
    return z
        .strictObject({ ...fieldsBeforeWorkloads, workloads, ...fieldsAfterWorkloads })
        .describe("A whole Apache Mesos site.");
}

/** A site as written in the stack file. */
export type SiteDeclaration = z.input<SiteSchema>;
/** A site as declared in the stack file, with all defaults. */
export type SiteConfig = z.output<SiteSchema> & {
    /** Not a field of the stack file. @default - nothing is deployed */
    readonly place?: Place;
    /** Not a field of the stack file: what the apps and jobs in its folders keep on agents. @default - nothing, or they were not read */
    readonly appData?: readonly DataConfig[];
    /** Not a field of the stack file, which says `backup: false`. @default false */
    readonly declinesBackup?: boolean;
    /** Not a field of the stack file: the ports that it leaves open, by the paths of their settings. @default - there are none */
    readonly chosenPorts?: Readonly<Record<string, number>> | undefined;
    /** Not a field of the stack file: the system users that it has given to pieces of work, by their names. @default - there are none */
    readonly chosenUsers?: Readonly<Record<string, string>> | undefined;
};
export type HostConfigEntry = SiteConfig["hosts"][string];
export type Distribution = SiteConfig["distribution"];
export type SshConfig = SiteConfig["ssh"];
export type PoolConfig = SiteConfig["pools"][string];
export type ResourcesConfig = PoolConfig["resources"];
export type SetupStepConfig = PoolConfig["setup"][number];

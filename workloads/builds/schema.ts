/** `workloads.builds`: releases, the agents that build them, and the store of published packages. */
import * as z from "zod";
import { variableSchema } from "../../programs/service/settings";
import { secretName } from "../../site/schema/certificates";
import { loginGroups } from "../../site/schema/pages";
import { absolutePath, durationSec, nonEmptyText, sizeMiB, tcpPort, zookeeperPath } from "../../site/schema/values";
import { deliveriesSchema } from "./deliverySchema";
import {
    architectureSchema,
    checkFields,
    followFields,
    httpUrlSchema,
    storeFields,
    mirrorSourcesSchema,
    networksSchema,
    releaseFields,
    replacesSchema,
} from "./program/settings";

const storeSchema = z
    .strictObject({
        host: nonEmptyText("Agent that runs the store and keeps its packages. Use a host with `protect: true`."),
        dir: absolutePath("Folder for packages, sources and results, on a data volume or on the host's own disk."),
        user: nonEmptyText(
            "System user of the store. Default: `mesos-store`; the user of the builds with `taskUsers: shared`.",
        ).optional(),
        port: tcpPort("of the store's rsync server, for downloads and for the builders' uploads", 8730),
        gitPort: tcpPort("of the mirror of the sources", 9418),
        statusPort: tcpPort("of the store's page, packages, results, metrics and health check", 8731),
        cpus: z.number().min(0.01).default(0.2).describe("CPUs of the store."),
        memMiB: sizeMiB("Memory of the store", 32).default(256),
        publicUrl: httpUrlSchema
            .optional()
            .describe(
                "Address of the store's page for the links on pull requests, if it is behind a proxy. Default: the host's address.",
            ),
        caFile: absolutePath(
            "File on the store's host with further certificate authorities for the API of GitHub or GitLab.",
        ).optional(),
        zkPath: zookeeperPath(
            "Path in ZooKeeper at which the store keeps its verdicts and decisions.",
            "/mesos-builds",
        ),
        ...storeFields,
    })
    .describe(
        "A Marathon app on one host that publishes the packages of good builds and provides them to later builds.",
    );

const mirrorSchema = z
    .strictObject({
        sources: mirrorSourcesSchema,
        replaces: replacesSchema,
        automatic: z
            .boolean()
            .default(true)
            .describe(
                "Whether the store also keeps the sources that builders find in the recipes. Otherwise, each builder fetches its own copies.",
            ),
        everySec: durationSec("Interval at which the repositories are fetched", 600),
        credentialFile: absolutePath(
            "File on the store's host with logins for the repositories, in the format of git's `credential-store`. This stack does not create it.",
        ).optional(),
        dir: absolutePath("Folder in which builders keep copies of the repositories.").default("/var/lib/mesos-builds"),
    })
    .prefault({})
    .describe("Copies of the sources' git repositories: on the store's host, and from there on each builder.");

const sizeSchema = z
    .strictObject({
        cpus: z.number().min(0.01).describe("CPUs of a build. aliBuild runs as many jobs in parallel."),
        memMiB: sizeMiB("Memory of a build", 32),
        diskMiB: sizeMiB("Disk space of a build, for sources, build folders and packages"),
    })
    .describe("Resources of a build.");

const builderSchema = z
    .strictObject({
        pool: nonEmptyText(
            "Pool whose agents run the builds. If the site has other pools, this one needs an attribute that they do not have.",
        ),
        architecture: architectureSchema.describe("Architecture of the agents, as aliBuild names it."),
        sizes: z.record(z.string(), sizeSchema).describe("Sizes of builds, by names such as `small` and `large`."),
        program: absolutePath("Path of aliBuild on the agents.").default("/usr/bin/aliBuild"),
        environment: z
            .record(variableSchema, z.string())
            .optional()
            .describe(
                "Environment variables that do not affect the packages, such as `https_proxy`. They are not part of hashes. Secrets are not allowed.",
            ),
    })
    .describe("Agents that build for one architecture.");

const scheduleSchema = z
    .strictObject({
        cron: nonEmptyText("Minute, hour, day of the month, month and day of the week."),
        timezone: nonEmptyText("Time zone, e.g. `Europe/Zurich`.").default("UTC"),
        startWithinSec: durationSec("Time limit for a scheduled build to start", 7200, {
            remark: "After that, it is skipped.",
        }),
    })
    .describe("When to build the release automatically. No build starts while the previous one is running.");

const releaseSchema = z
    .strictObject({
        builders: z
            .array(z.string().min(1))
            .min(1)
            .describe("Builders of the release, at most one for each architecture."),
        size: nonEmptyText("Size of the build, from the builders' `sizes`."),
        schedule: scheduleSchema.optional().describe("When to build the release. Default: on demand only."),
        follow: z
            .strictObject(followFields)
            .optional()
            .describe("Builds each new tag of a repository that matches a pattern. Default: tags start no build."),
        waitFor: z
            .array(z.string().min(1))
            .optional()
            .describe(
                "Validations that a run must pass before it becomes `latest` and enters the package repositories. With `[]`, verdicts are only informational. Default: all that name the release.",
            ),
        ...releaseFields,
    })
    .describe("Packages that are built together, e.g. every night or for a tag.");

const checkSchema = releaseSchema
    .omit({ schedule: true, follow: true, waitFor: true })
    .extend({
        source: nonEmptyText(
            "The repository whose pull requests are checked, from `mirror.sources`: that of a package, or of the recipes.",
        ),
        ...checkFields,
        tokenSecret: secretName.describe(
            "Name of the stack's secret with a token that can read pull requests and write commit statuses.",
        ),
        api: httpUrlSchema.optional().describe("Address of the server's API. Default: derived from the source's URL."),
        repository: z
            .string()
            .regex(/^[\w.-]+(\/[\w.-]+)+$/, { error: "must be a path such as OWNER/NAME" })
            .optional()
            .describe("Path of the repository on the server. Default: derived from the source's URL."),
    })
    .describe(
        "Builds and tests each open pull request of a repository, and posts the result as its status. Nothing is published.",
    );

const buildsSchema = z
    .strictObject({
        user: nonEmptyText(
            "System user of the builds. If you name a user, the pools must create it. Default: `mesos-build`; `nobody` with `taskUsers: shared`.",
        )
            .default("nobody")
            // `withBuildUsers` replaces it, so editors and the reference must not show it.
            .meta({ default: undefined }),
        principal: nonEmptyText(
            "Principal with which the store launches builds, in its first role. A principal that `frameworks` does not declare has the role `builds`. Default: `builds`.",
        ).optional(),
        store: storeSchema,
        mirror: mirrorSchema,
        releaseManagers: loginGroups("accept, withdraw, promote and retry releases on the store's page"),
        readers: networksSchema
            .optional()
            .describe(
                "Networks that may read the packages, logs and delivered files of a private store. A store is private once it has read a source that needs a login, or if this is set. Default: none.",
            ),
        publicStores: z
            .array(httpUrlSchema)
            .optional()
            .describe("Other stores of aliBuild, from which packages are copied instead of compiled. Default: none."),
        builders: z.record(z.string(), builderSchema).describe("Builders by name."),
        releases: z.record(z.string(), releaseSchema).default({}).describe("Releases by name."),
        checks: z.record(z.string(), checkSchema).default({}).describe("Checks of pull requests, by name."),
        deliveries: deliveriesSchema,
    })
    .describe(
        "Release builds with aliBuild, on a schedule or on demand. They are tested, and published only as a whole.",
    );

export const buildsFields = { builds: buildsSchema.optional() };

export type BuildsConfig = z.output<typeof buildsSchema>;

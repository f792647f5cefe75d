/** The framework's configuration, as YAML or JSON. It names files with secrets, but contains none. */
import * as z from "zod";
import {
    checkCredential,
    checkEnvironment,
    type ConfigFault,
    countSchema,
    faultsTo,
    findFaults,
    frameworkFields,
    hostPortSchema,
    nameSchema,
    parseConfig,
    pathSchema,
    positiveSchema,
    roleSchema,
    secondsSchema,
    variableSchema,
    volumeSchema,
} from "../../../programs/service/settings";
import { sharingFields } from "../../../programs/sharing/settings";
import { type Size, withCpus } from "./sizes";

/** Also used by stack files. */
export const sizeSchema = z
    .strictObject({
        name: nameSchema.describe("Name of the size, for pages and metrics."),
        cores: z.int().min(1).default(1).describe("Cores that the worker offers to Work Queue."),
        cpus: positiveSchema
            .optional()
            .describe(
                "CPUs that Mesos reserves for the worker. Default: as many as `cores`. The workers of campaigns use the first size's ratio of `cpus` to `cores`.",
            ),
        memMiB: z.int().min(1).describe("Memory for tasks; the worker itself gets 64 MiB more; MiB."),
        diskMiB: z.int().min(1).describe("Disk space for tasks; MiB."),
        gpus: countSchema.default(0).describe("GPUs."),
    })
    .describe("A size of workers for your own managers. A task uses the first size that is large enough.");

export const containerSchema = z
    .strictObject({
        image: z.string().min(1).describe("Docker image that contains the worker program."),
        containerizer: z
            .enum(["docker", "mesos"])
            .default("docker")
            .describe("The agent's containerizer that runs the image."),
        privileged: z.boolean().default(false).describe("Run the container with all privileges (Docker only)."),
    })
    .describe("Image in which workers run. Default: none; `work_queue_worker` is installed on the agents.");

export const ceilingSchema = z
    .strictObject({
        workers: countSchema.describe("Number of workers."),
        cpus: positiveSchema.describe("CPUs."),
        memMiB: positiveSchema.describe("Memory; MiB."),
        gpus: countSchema.describe("GPUs."),
    })
    .partial()
    .describe("Limits for all workers together. Default: as much as Mesos offers.");

const patternSchema = z.string().refine(isPattern, "must be a regular expression");

function isPattern(text: string): boolean {
    try {
        new RegExp(text);
        return true;
    } catch {
        return false;
    }
}

export const projectWorkerSchema = z
    .strictObject({
        projects: patternSchema.describe("Regular expression for whole project names."),
        worker: z.string().min(1).optional().describe("Worker program for Work Queue. Default: the site's `worker`."),
        vineWorker: z
            .string()
            .min(1)
            .optional()
            .describe("Worker program for TaskVine. Default: the site's `vineWorker`."),
        arguments: z
            .array(z.string())
            .optional()
            .describe(
                "Additional arguments of the program. Default: the site's `arguments` for Work Queue, none for TaskVine.",
            ),
        container: containerSchema
            .optional()
            .describe("Image in which these workers run. Default: the site's `container`."),
    })
    .describe("The worker program or image of certain projects.");

interface Containerized {
    readonly container?: z.output<typeof containerSchema> | undefined;
}

/** Whether the workers of any project run in Docker. */
export const usesDocker = (
    config: Containerized & { readonly projectWorkers?: readonly Containerized[] | undefined },
): boolean => [config, ...(config.projectWorkers ?? [])].some(({ container }) => container?.containerizer === "docker");

/** Arguments of `work_queue_worker` that the framework sets. */
const RESERVED_ARGUMENTS = [
    ...["-C", "-M", "-N", "-P", "-t", "-s"],
    ...["--cores", "--memory", "--disk", "--gpus", "--password", "--catalog"],
];

const schema = z
    .strictObject({
        ...frameworkFields("workqueue", 9099),
        pollSec: secondsSchema.default(1),

        catalogs: z.array(hostPortSchema).min(1),
        /** Matches whole names of projects that get workers. */
        projects: patternSchema.default(".*"),
        /** Projects that run in roles of their own, with their own shares: role → pattern for whole names. */
        roles: z.record(roleSchema, patternSchema).default({}),
        /** File with the managers' password, mode 0600. */
        passwordFile: pathSchema.optional(),
        /** File with the same password on the agents. */
        passwordFileOnAgents: pathSchema.optional(),
        /** File on the agents with the authorities that sign the campaigns' certificates. @default jobs get no credentials */
        authoritiesFileOnAgents: pathSchema.optional(),
        /** JSON file with the `DeclaredManager` of each project that the site runs itself. It may be missing. @default none */
        managersFile: pathSchema.optional(),
        /** A manager that has not reported to a catalog for so long has ended. Managers report every 60 s. */
        staleSec: secondsSchema.default(180),

        sizes: z.array(sizeSchema).default([]),
        ceiling: ceilingSchema.default({}),
        /** A worker without tasks exits after this time. */
        idleSec: z.int().min(1).default(30),
        /** After this time, a worker finishes its tasks and exits, so that others can use its resources. @default no limit */
        lifeSec: secondsSchema.optional(),
        /** Host names of the agents that get workers. @default all */
        hosts: z.array(z.string()).optional(),
        ...sharingFields,

        /** Program of the worker, on the agents or in the container. */
        worker: z.string().min(1).default("work_queue_worker"),
        vineWorker: z.string().min(1).default("vine_worker"),
        projectWorkers: z.array(projectWorkerSchema).default([]),
        arguments: z.array(z.string()).default([]),
        environment: z.record(variableSchema, z.string()).default({}),
        container: containerSchema.optional(),
        /** Whether all agents have the wrapper with which Docker runs a task as its user. */
        setsDockerUser: z.boolean().default(false),
        volumes: z.array(volumeSchema).default([]),
        /** A folder on the agents that all their workers share. Agents may lack it. @default none */
        hostCache: pathSchema.optional(),
    })
    .superRefine((config, context) => {
        const addFault = faultsTo(context);
        const { sizes, passwordFile, passwordFileOnAgents, projectWorkers } = config;
        checkCredential(config, addFault);
        sizes.forEach(({ name }, index) => {
            if (sizes.findIndex((size) => size.name === name) !== index) {
                addFault(["sizes", index, "name"], `"${name}" is used twice`);
            }
        });
        if (passwordFileOnAgents !== undefined && passwordFile === undefined) {
            addFault(["passwordFile"], "required with passwordFileOnAgents: the framework needs the password too");
        }
        if (passwordFile !== undefined && passwordFileOnAgents === undefined) {
            addFault(
                ["passwordFileOnAgents"],
                "required, because Mesos would show the password in the process list; put the file on all agents that get workers, or name the stack's own `pools`",
            );
        }
        checkEnvironment(config.environment, addFault);
        const checkArguments = (path: readonly (string | number)[], values: readonly string[] = []): void =>
            values.forEach((argument, index) => {
                if (RESERVED_ARGUMENTS.includes(argument.split("=")[0] ?? "")) {
                    addFault([...path, "arguments", index], `"${argument}" is set by the framework`);
                }
            });
        checkArguments([], config.arguments);
        projectWorkers.forEach((entry, index) => checkArguments(["projectWorkers", index], entry.arguments));
    });

/** A configuration as it may be written: defaults may be omitted. */
export type ConfigText = z.input<typeof schema>;

export interface Config extends Omit<z.output<typeof schema>, "sizes"> {
    readonly sizes: readonly Size[];
}

export const configFaults = (config: unknown): ConfigFault[] => findFaults(schema, config);

/**
 * @param text YAML or JSON
 * @throws {BadConfiguration} with all faults
 */
export function readConfig(text: string): Config {
    const config = parseConfig(schema, text);
    return { ...config, sizes: config.sizes.map(withCpus) };
}

const wholeName = (pattern: string): RegExp => new RegExp(`^(?:${pattern})$`);

/** Matches the projects that get workers. */
export const projectPattern = ({ projects }: Pick<Config, "projects">): RegExp => wholeName(projects);

/** All roles in which workers run. */
export const rolesOf = ({ role, roles }: Pick<Config, "role" | "roles">): string[] => [
    ...new Set([role, ...Object.keys(roles)]),
];

/** Finds a project's role: the first of `roles` whose pattern matches, otherwise `role`. */
export function roleOfProject({ role, roles }: Pick<Config, "role" | "roles">): (project: string) => string {
    const patterns = Object.entries(roles).map(([name, pattern]) => ({ name, pattern: wholeName(pattern) }));
    return (project) => patterns.find(({ pattern }) => pattern.test(project))?.name ?? role;
}

/** Whether all projects give up workers so that others get their share. Otherwise only productions do (handover.ts). */
export const takesTurns = ({ lifeSec, filling }: Pick<Config, "lifeSec" | "filling">): boolean =>
    lifeSec !== undefined || filling !== undefined;

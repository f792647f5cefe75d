/** The configuration of mesos-analysis. The stack file uses parts of it as they are. */
import * as z from "zod";
import {
    checkCredential,
    faultsTo,
    frameworkFields,
    parseConfig,
    pathSchema,
    plainPathSchema,
    roleSchema,
    secondsSchema,
    variableSchema,
    volumeSchema,
} from "../../../programs/service/settings";

export { describeSize, findMisfit, fitsInto, type Size, subtractSize, sumSizes } from "./sizes";

/** Part of a host name, a login name, a role and task ids. */
export const USER_NAME = /^[a-z]([a-z0-9-]{0,21}[a-z0-9])?$/;

/** Python does not start with less memory. */
export const sizeFields = {
    cpus: z.number().min(0.01).describe("CPUs."),
    memMiB: z.int().min(128).describe("Memory, in MiB."),
    diskMiB: z.int().min(1).describe("Disk space in the sandbox, in MiB."),
};

export const softwareSchema = z
    .strictObject({
        python: z
            .string()
            .regex(/^[\w/][\w/.+@-]*$/, "must be the path or the name of a program, without arguments")
            .optional()
            .describe(
                "Python of an environment with `jupyterlab`, `distributed` and `cryptography`. Default: `python3` with `setup` or `image`; otherwise that of `/usr/lib/mesos-analysis-env`, which `up` then creates.",
            ),
        setup: plainPathSchema.optional().describe("Script that bash sources first, such as a `setup.sh` in /cvmfs."),
        image: z.string().min(1).optional().describe("Docker image with bash and Python, for the Mesos containerizer."),
        volumes: z.array(volumeSchema).default([]).describe("Directories of the agents that are mounted."),
        environment: z
            .record(variableSchema, z.string())
            .default({})
            .describe("Environment variables. Do not put secrets here."),
    })
    .describe("The Python environment of notebooks and workers.");

export type Software = z.output<typeof softwareSchema>;

const amountsSchema = z.strictObject({ cpus: z.number(), memMiB: z.number(), diskMiB: z.number() });

const userSchema = z.strictObject({
    /** System user of the workers. */
    user: z.string().min(1),
    role: roleSchema,
    weight: z.number().positive(),
    /** Of the quota that covers the role. */
    limits: amountsSchema.partial(),
    maxWorkers: z.int().min(1),
    tokenFile: pathSchema,
    software: softwareSchema,
});

export type UserConfig = z.output<typeof userSchema>;

const configSchema = z
    .strictObject({
        ...frameworkFields("analysis", 9096),
        pollSec: secondsSchema.default(1),
        users: z.record(z.string().regex(USER_NAME), userSchema),
        /** What all workers together may use of an agent, by its host name. Other agents get no workers. */
        agents: z.record(z.string(), amountsSchema),
        clustersPerUser: z.int().min(1),
        leaseSec: secondsSchema,
        shareSec: secondsSchema,
        retireSec: secondsSchema,
    })
    .superRefine((config, context) => checkCredential(config, faultsTo(context)));

export type Config = z.output<typeof configSchema>;
export type ConfigText = z.input<typeof configSchema>;

/** @throws {BadConfiguration} with all faults */
export const readConfig = (text: string): Config => parseConfig(configSchema, text);

export const rolesOf = ({ users }: Config): string[] => [...new Set(Object.values(users).map(({ role }) => role))];

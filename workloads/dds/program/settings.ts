/** The framework's configuration, as YAML or JSON. Stack files declare sessions by the same schema. */
import { isIP } from "node:net";
import * as z from "zod";
import {
    checkCredential,
    checkEnvironment,
    type ConfigFault,
    countSchema,
    faultsTo,
    findFaults,
    frameworkFields,
    nameSchema,
    parseConfig,
    pathSchema,
    positiveSchema,
    secondsSchema,
    variableSchema,
    volumeSchema,
} from "../../../programs/service/settings";

const hostSchema = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9.:-]*$/, "must be a host name or an address");

const containerSchema = z
    .strictObject({
        image: z.string().min(1).describe("Docker image for agents; it must contain bash, tar and gzip."),
    })
    .describe("Image in which agents run, with Mesos' own containerizer. Default: none.");

const agentFields = {
    slots: z
        .int()
        .min(1)
        .optional()
        .describe("Number of user tasks that one agent runs at a time. Default: the number in the worker package."),
    cpus: positiveSchema.default(1).describe("CPUs of one agent, including its user tasks."),
    memMiB: z.int().min(1).default(1024).describe("Memory of one agent, including its user tasks; MiB."),
    diskMiB: z
        .int()
        .min(500)
        .default(1024)
        .describe("Disk space of one agent; MiB. An agent with less than 500 MiB of free space exits."),
    agentsPerHost: z
        .int()
        .min(1)
        .default(1)
        .describe("Maximum number of this session's agents on a host. More than one needs `namespaces/ipc`."),
    attributes: z
        .record(z.string().min(1), z.string())
        .default({})
        .describe("Attributes that an agent's host must have. Default: any host."),
    commander: hostSchema
        .optional()
        .describe(
            "Address at which agents reach the commander. Default: the name that the commander's host gives itself.",
        ),
    environment: z
        .record(variableSchema, z.string())
        .default({})
        .describe("Environment variables for agents and user tasks. Secrets are not allowed."),
    container: containerSchema.optional(),
    volumes: z
        .array(volumeSchema)
        .default([])
        .describe("Directories of the hosts that agents can use in their containers."),
    replacements: z
        .int()
        .min(0)
        .default(20)
        .describe(
            "Number of agents that are replaced if they end unexpectedly within `withinSec`. After more losses, no agents are started.",
        ),
    withinSec: secondsSchema.default(3600).describe("See `replacements`; seconds."),
    joinSec: z
        .number()
        .min(45)
        .default(90)
        .describe(
            "A running agent that the commander has not listed for this time is replaced; seconds. Agents try to join for 27 s.",
        ),
};

export const sessionSchema = z
    .strictObject({
        package: z
            .string()
            .regex(/^(\/|https?:\/\/)\S+$/, "must be an absolute path or an http(s) URL")
            .describe(
                "Worker package of the session (`DDSWorker.sh`): a path on the framework's hosts, or a URL. Anyone who can read it can use the session.",
            ),
        agents: countSchema.describe("Number of agents to keep running; 0 ends them all."),
        ...agentFields,
    })
    .describe("The agents of one DDS session.");

export const submissionsSchema = z
    .strictObject({
        from: z
            .array(
                z
                    .string()
                    .refine((value) => isIP(value.replace(/\/\d+$/, "")) !== 0, "must be an address or a network"),
            )
            .min(1)
            .default(["127.0.0.1", "::1"])
            .describe(
                "Addresses and networks that may submit sessions. Anyone who can submit can run any program as the framework's user.",
            ),
        agents: z.int().min(1).default(100).describe("Maximum number of agents for all submissions together."),
        replacements: agentFields.replacements,
        withinSec: agentFields.withinSec,
        agentsPerHost: agentFields.agentsPerHost,
        commander: agentFields.commander,
        volumes: z
            .array(volumeSchema)
            .optional()
            .describe("Directories of the hosts that are mounted into the images of submissions. Default: none."),
    })
    .describe("Sessions submitted with `dds-submit` or the REST interface. Default: submissions are refused.");

export const toolsSchema = z
    .strictObject({
        setup: pathSchema
            .optional()
            .describe("DDS' script `DDS_env.sh` on the framework's hosts. Default: the tools are on PATH."),
        home: pathSchema
            .optional()
            .describe(
                "Home directory of the sessions' owner, for `dds-info`. Default: created from the worker package.",
            ),
        timeoutSec: secondsSchema.default(20).describe("Time limit for `dds-info`; seconds."),
    })
    .prefault({})
    .describe("The DDS installation on the framework's hosts. The framework uses its `dds-info` to list the agents.");

const schema = z
    .strictObject({
        ...frameworkFields("dds", 9098),
        pollSec: secondsSchema.default(5),
        sessions: z.record(nameSchema, sessionSchema).default({}),
        submissions: submissionsSchema.optional(),
        tools: toolsSchema,
        /** Contains home directories for DDS' tools. */
        stateDir: pathSchema.default("/var/lib/mesos-dds"),
        /** A session is over when nothing has listened at its commander's address for this time. Its agents exit after 31 s. */
        goneSec: secondsSchema.default(60),
    })
    .superRefine((config, context) => {
        const addFault = faultsTo(context);
        checkCredential(config, addFault);
        for (const [name, session] of Object.entries(config.sessions)) {
            if (/^r-\d+$/.test(name)) {
                addFault(["sessions", name], "this form of name is reserved for submissions");
            }
            checkEnvironment(session.environment, addFault, ["sessions", name]);
        }
    });

export type Config = z.output<typeof schema>;
/** A configuration as it may be written: defaults may be omitted. */
export type ConfigText = z.input<typeof schema>;

const specSchema = sessionSchema.omit({ package: true });

/** Settings of a session, declared or submitted. */
export type SessionSpec = z.output<typeof specSchema>;

/** Adds the defaults of declared sessions. */
export const specOf = (settings: z.input<typeof specSchema>): SessionSpec => specSchema.parse(settings);

export const configFaults = (config: unknown): ConfigFault[] => findFaults(schema, config);

/**
 * @param text YAML or JSON
 * @throws {BadConfiguration} with all faults
 */
export const readConfig = (text: string): Config => parseConfig(schema, text);

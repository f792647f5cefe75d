/** Parts of the programs' configurations, and the parser that reports all faults of one at once. */
import { parse } from "yaml";
import * as z from "zod";
import { firstLine } from "../../common/errors";

export const nameSchema = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9_-]*$/, "must be letters, digits, - and _");
export const countSchema = z.int().min(0);
export const positiveSchema = z.number().positive();
export const secondsSchema = z.number().positive();
export const hostPortSchema = z.string().regex(/^[^:/\s]+:\d{1,5}$/, "must be host:port");
export const pathSchema = z.string().regex(/^\/[^\s]*$/, "must be an absolute path without spaces");
/** For paths that become part of shell commands and other programs' settings. */
export const plainPathSchema = z
    .string()
    .regex(/^\/[^\s'"]*[^\s'"/]$/, { error: "must be an absolute path without spaces or quotes" });
export const variableSchema = z.string().regex(/^[A-Za-z_]\w*$/, "must be the name of an environment variable");
export const roleSchema = z.string().regex(/^[^\s*/-][^\s*]*$/, "must be the name of a role other than *");

export const volumeSchema = z
    .strictObject({
        host: pathSchema.describe("Path on the agent."),
        container: pathSchema.optional().describe("Path in the task's container. Default: the same as on the agent."),
        readOnly: z.boolean().default(true).describe("Mount the directory read-only."),
    })
    .describe("A directory of the agents that tasks need, such as /cvmfs.");

export type Volume = z.output<typeof volumeSchema>;

export const avoidSchema = z
    .strictObject({
        failures: z.int().min(1).default(3).describe("Consecutive early failures after which a host is avoided."),
        earlySec: secondsSchema
            .default(60)
            .describe("A failure within this time after a task's start counts as an early failure; seconds."),
        avoidSec: secondsSchema
            .default(600)
            .describe("How long a host is avoided the first time, in seconds. The period doubles each further time."),
        maxAvoidSec: secondsSchema.default(14_400).describe("The longest time that a host is avoided; seconds."),
    })
    .describe("When to stop launching tasks on a host where they keep failing.");

/**
 * Settings of every framework.
 * @param name default name and role
 * @param port default port of the status server
 */
export const frameworkFields = (name: string, port: number) => ({
    name: nameSchema.default(name),
    masters: z.union([
        z
            .string()
            .regex(
                /^zk:\/\/[^@\s]+\/\S+$/,
                "must be zk://host:2181,…/mesos without a password, or a list of host:port",
            ),
        z.array(hostPortSchema).min(1),
    ]),
    /**
     * TLS towards the masters; `offered` also accepts masters without it. The file holds certificates of authorities, PEM.
     * @default plain text
     */
    tls: z.strictObject({ mode: z.enum(["offered", "required"]), authoritiesFile: pathSchema }).optional(),
    /** Node below which the framework keeps its id and elects its leader. */
    zookeeper: z.string().regex(/^zk:\/\/[^@\s]+\/\S+$/, "must be zk://host:2181,…/path without a password"),
    /** File with `user:password`, mode 0600. With it, only this user may read and change the framework's nodes. */
    zookeeperDigestFile: pathSchema.optional(),
    role: roleSchema.default(name),
    /** System user that runs the tasks on the agents. */
    user: z.string().min(1),
    principal: z
        .string()
        .regex(/^[^:\s]+$/, 'must be a name without ":"')
        .optional(),
    secretFile: pathSchema.optional(),
    secretEnv: variableSchema.optional(),
    /** How long tasks survive a framework that is disconnected. */
    failoverTimeoutSec: secondsSchema.default(86_400),
    /** `host:port` at which others reach this instance. @default this host's name and the port */
    advertise: hostPortSchema.optional(),
    http: z
        .strictObject({ bind: z.string().default("0.0.0.0"), port: z.int().min(0).max(65_535).default(port) })
        .prefault({}),
    pollSec: secondsSchema,
    /** A task that Mesos has not started within this time is killed and replaced. */
    startSec: secondsSchema.default(300),
    avoid: avoidSchema.prefault({}),
});

export type FrameworkConfig = z.output<z.ZodObject<ReturnType<typeof frameworkFields>>>;

type AddFault = (path: (string | number)[], message: string) => void;

export const faultsTo =
    (context: z.RefinementCtx): AddFault =>
    (path, message) =>
        context.addIssue({ code: "custom", path, message });

export function checkCredential(config: FrameworkConfig, addFault: AddFault): void {
    const { principal, secretFile, secretEnv } = config;
    if (principal !== undefined && (secretFile === undefined) === (secretEnv === undefined)) {
        addFault(["secretFile"], "a principal needs either secretFile or secretEnv");
    }
    if (principal === undefined && (secretFile ?? secretEnv) !== undefined) {
        addFault(["principal"], "a secret needs a principal");
    }
}

export const isSecretName = (name: string): boolean => /PASSWORD|SECRET|TOKEN/i.test(name);

/**
 * Refuses secrets: Mesos' pages show a task's environment to every user.
 * @param path of the object that contains `environment`
 */
export function checkEnvironment(environment: object, addFault: AddFault, path: readonly string[] = []): void {
    for (const name of Object.keys(environment).filter(isSecretName)) {
        addFault([...path, "environment", name], "looks like a secret, and every user of the cluster can read it here");
    }
}

export class BadConfiguration extends Error {
    public override readonly name = "BadConfiguration";

    /** @param faults one line each */
    public constructor(public readonly faults: readonly string[]) {
        super(`the configuration has ${faults.length} fault${faults.length === 1 ? "" : "s"}:\n${faults.join("\n")}`);
    }
}

export interface ConfigFault {
    readonly path: readonly PropertyKey[];
    readonly message: string;
}

export const findFaults = (schema: z.ZodType, config: unknown): ConfigFault[] =>
    schema.safeParse(config).error?.issues.map(({ path, message }) => ({ path, message })) ?? [];

/** `sizes[0].name` */
const formatPath = (path: readonly PropertyKey[]): string =>
    path
        .map((key) => (typeof key === "number" ? `[${key}]` : `.${String(key)}`))
        .join("")
        .replace(/^\./, "");

/**
 * @param text YAML or JSON
 * @throws {BadConfiguration} with all faults
 */
export function parseConfig<S extends z.ZodType>(schema: S, text: string): z.output<S> {
    let config: unknown;
    try {
        config = parse(text);
    } catch (error) {
        throw new BadConfiguration([`neither YAML nor JSON: ${firstLine(error)}`]);
    }
    const result = schema.safeParse(config);
    if (!result.success) {
        throw new BadConfiguration(
            result.error.issues.map(({ path, message }) => `${formatPath(path) || "(all of it)"}: ${message}`),
        );
    }
    return result.data;
}

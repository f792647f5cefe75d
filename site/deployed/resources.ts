/**
 * The typed reader of Pulumi's resources, whether they come from a state, a preview or a policy. Each is parsed once, and the states of all
 * releases fit these shapes; `record.ts` converts their records. A secret that is not revealed is undefined, and so is a value that a
 * preview does not know yet.
 */
import * as z from "zod";
import { stepVariables } from "../../clients/setup/step";
import { isWrappedSecret, type RecordedResource, secretText } from "../../clients/pulumiState";
import { nameOf } from "../../clients/pulumiUrn";
import type { Connection } from "../../clients/ssh/connection";
import { UserError } from "../../common/errors";
import { isObject, type JsonObject, UNKNOWN } from "../../common/json";
import type { HostSpec, Rollout, Service } from "../plan/hostSpec";

/** What a state, the engine's events and the policy pack all have of a resource. */
export interface AnyResource {
    readonly type: string;
    readonly urn?: string;
    readonly inputs?: object;
    readonly outputs?: object;
}

export const isHidden = (value: unknown): boolean =>
    value === UNKNOWN || value === secretText || isWrappedSecret(value);

/** A field that may be missing or hidden. OpenStack's plugin records a missing one as null. */
export const visible = <T extends z.ZodType>(schema: T) =>
    z.preprocess((value) => (value === null || isHidden(value) ? undefined : value), schema.optional()).optional();

/** An object whose other fields the plugin has checked before the engine recorded it. */
const checked = <T>(key?: string) =>
    z.custom<T>((value) => isObject(value) && (key === undefined || typeof value[key] === "string"));

const text = visible(z.string());
const mapOf = <T extends z.ZodType>(schema: T) => visible(z.record(z.string(), schema));

export interface Reader<Parsed> {
    /**
     * @returns undefined for a resource of another kind, and for one whose identity is hidden
     * @throws {UserError} if a field has the wrong type
     */
    read<R extends AnyResource>(resource: R | undefined): (Parsed & { readonly resource: R }) | undefined;
    list<R extends AnyResource>(resources: readonly R[]): (Parsed & { readonly resource: R })[];
}

type Fields<Inputs extends z.ZodRawShape, Outputs extends z.ZodRawShape> = z.output<z.ZodObject<Inputs>> & {
    readonly outputs: z.output<z.ZodObject<Outputs>>;
};

/** The result has the inputs at its top, beside `outputs` and the `resource` itself. The required inputs are its identity. */
function createReader<Inputs extends z.ZodRawShape, Outputs extends z.ZodRawShape>(
    types: RegExp,
    inputs: Inputs,
    outputs: Outputs,
): Reader<Fields<Inputs, Outputs>> {
    const schemas = { inputs: z.object(inputs), outputs: z.object(outputs) };
    const identity = Object.keys(inputs).filter((key) => !(inputs[key] instanceof z.ZodOptional));
    // A run asks for the same resources dozens of times.
    const parsed = new WeakMap<AnyResource, unknown>();

    function parsePart(resource: AnyResource, part: "inputs" | "outputs"): object {
        const { data, error } = schemas[part].safeParse(resource[part] ?? {});
        if (data !== undefined) return data;
        const [{ path, message } = { path: [], message: "" }] = error?.issues ?? [];
        throw new UserError(
            `the resource ${nameOf(resource.urn ?? resource.type)} cannot be read: ${[part, ...path].join(".")}: ${message}\n` +
                "  fix: if a later version of pulumi-mesos has written the state, use that version; if it was edited, undo that",
        );
    }

    function parse(resource: AnyResource): object | undefined {
        const given = (resource.inputs ?? {}) as Readonly<Record<string, unknown>>;
        if (identity.some((key) => given[key] === undefined || isHidden(given[key]))) return undefined;
        return { ...parsePart(resource, "inputs"), outputs: parsePart(resource, "outputs"), resource };
    }

    function read<R extends AnyResource>(resource: R | undefined) {
        if (resource === undefined || !types.test(resource.type)) return undefined;
        if (!parsed.has(resource)) parsed.set(resource, parse(resource));
        return parsed.get(resource) as (Fields<Inputs, Outputs> & { readonly resource: R }) | undefined;
    }

    return { read, list: (resources) => resources.map(read).filter((one) => one !== undefined) };
}

type ParsedBy<T> = T extends Reader<infer Parsed> ? Parsed & { readonly resource: RecordedResource } : never;

/** A program can make an address secret, which leaves no way to the host. */
const connection = visible(checked<Connection>()).transform((one) =>
    typeof one?.address === "string" ? one : undefined,
);

const file = z.object({ content: text, isShared: z.boolean().optional() });
const files = mapOf(z.preprocess((value) => (isHidden(value) ? {} : value), file));

/** One service on one host. */
export const SERVICES = createReader(
    /^mesos:index:HostConfig$/,
    {
        host: z.string(),
        service: checked<Service>("kind"),
        rollout: checked<Rollout>("tier"),
        cluster: text,
        zone: text,
        connection: connection.optional(),
        offline: z.custom<true>().optional(),
        /** Present on a virtual machine, even while its value is unknown. */
        machine: z.unknown().optional(),
        volume: visible(z.object({ mount: text })),
        preflight: visible(checked<Partial<HostSpec["preflight"]>>()),
        packages: visible(z.array(z.object({ name: text, provides: text, version: text }))),
        artifacts: visible(z.array(z.object({ sha256: text, prefix: text }))),
        users: visible(z.array(z.object({ name: text }))),
        /** A refresh drops those that the host lacks. */
        files,
        units: visible(checked<HostSpec["units"]>()),
        /** The setup steps that a refresh has missed on the host, with their numbers of reruns. */
        lostSteps: mapOf(z.number()),
    },
    {
        /** Empty until the service has been healthy once. */
        system: text,
        /** The installed versions. Until the plugin has answered, the engine shows the input of that name here. */
        packages: z.preprocess((value) => (Array.isArray(value) ? undefined : value), mapOf(text)).optional(),
    },
);

export type DeployedService = ParsedBy<typeof SERVICES>;
export type ReachableService = DeployedService & { readonly connection: Connection };

/** What a planned service and a deployed one have in common. */
export type PlacedService = Pick<HostSpec, "host" | "connection" | "offline" | "rollout" | "service">;

/** @param kind such as "mesosAgent". @default - all */
export const listDeployedServices = (resources: readonly RecordedResource[], kind?: string): DeployedService[] =>
    SERVICES.list(resources).filter(({ service }) => kind === undefined || service.kind === kind);

export const isReachable = (service: DeployedService): service is ReachableService => service.connection !== undefined;

/** Those that a site has registered, as far as the state tells how to reach them. */
export const listRecordedServices = (resources: readonly RecordedResource[]): ReachableService[] =>
    SERVICES.list(resources)
        .filter(isReachable)
        .filter(({ resource }) => /pulumi-mesos:\w+:\w+\$/.test(resource.urn));

/** Of the kinds that a large site has thousands of. */
export const isNumerous = (resource: AnyResource): boolean =>
    ["mesosAgent", "nodeExporter", "firewall"].includes(SERVICES.read(resource)?.service.kind ?? "");

export const listFilePaths = (service: Pick<DeployedService, "files">): string[] => Object.keys(service.files ?? {});

/** @returns "" if the service lacks the file, or if its text is encrypted */
export const readDeployedFile = (service: Pick<DeployedService, "files">, path: string): string =>
    service.files?.[path]?.content ?? "";

/** The texts of a file on all hosts that have it. After a refresh, one host's copy may be missing or edited. */
export const readDeployedFiles = (resources: readonly RecordedResource[], path: string): string[] =>
    SERVICES.list(resources)
        .map((service) => readDeployedFile(service, path))
        .filter((content) => content !== "");

/** Apps, pods and jobs. */
export const WORK = createReader(
    /^mesos:index:(MarathonApp|MarathonPod|MetronomeJob)$/,
    {
        /** Its secrets stay as they are. Ids of apps and pods begin with a slash, those of jobs do not. */
        definition: checked<JsonObject>(),
        server: visible(z.object({ urls: z.unknown().optional() })),
        onFailure: text,
        crashLoopSec: visible(z.number()),
    },
    {},
);

export const SCHEDULES = createReader(/^mesos:index:MetronomeSchedule$/, { jobId: z.string() }, {});
export const ROLE_SETTINGS = createReader(/^mesos:index:Mesos(Quota|Weight)$/, { role: z.string() }, {});

export const RESERVATIONS = createReader(
    /^mesos:index:MesosReservation$/,
    {
        hostname: z.string(),
        role: z.string(),
        resources: visible(checked<Readonly<Record<string, number>>>()),
        ports: visible(z.array(z.coerce.string())),
        labels: visible(checked<Readonly<Record<string, string>>>()),
        volumes:
            visible(checked<Readonly<Record<string, { readonly containerPath: string; readonly sizeMiB: number }>>>()),
        operator: visible(z.object({ principal: text })),
    },
    {},
);

export const WORK_DATA = createReader(
    /^mesos:index:WorkData$/,
    { name: z.string(), path: z.string(), instance: text },
    {},
);
export const ZOOKEEPER_ROOTS = createReader(/^mesos:index:ZooKeeperRoot$/, { servers: visible(z.array(text)) }, {});
export const TEAM_KEYS = createReader(
    /^mesos:index:AuthorizedKeys$/,
    { cluster: text, keys: mapOf(z.unknown()), hosts: mapOf(z.unknown()) },
    { behind: visible(z.array(z.string())), stillAdmitted: mapOf(z.array(z.string())) },
);

export const GENERATED_SECRETS = createReader(/^mesos:index:GeneratedSecret$/, {}, { value: text });
export const CERTIFICATES = createReader(/^mesos:index:Certificate$/, {}, { key: text, notAfter: text });
export const AUTHORITIES = createReader(
    /^mesos:index:CertificateAuthority$/,
    {},
    { trusted: text, notAfter: text, next: z.unknown().optional(), previous: z.unknown().optional() },
);

/** Setup steps, and the commands of a program. */
export const COMMANDS = createReader(
    /^command:/,
    {
        environment: visible(z.object(Object.fromEntries(Object.values(stepVariables).map((name) => [name, text]))))
            .transform((variables) => ({
                host: variables?.[stepVariables.host],
                cluster: variables?.[stepVariables.cluster],
                step: variables?.[stepVariables.step],
                attempt: variables?.[stepVariables.attempt],
                rerun: Number(variables?.[stepVariables.rerun] ?? 0),
            }))
            .optional(),
    },
    { stderr: text },
);

export type DeployedCommand = ParsedBy<typeof COMMANDS>;

export const PROVIDERS = createReader(/^pulumi:providers:/, { version: text }, {});

export const IMAGE_LOOKUPS = createReader(
    /^mesos:index:Lookup$/,
    {},
    { kind: text, alias: text, generation: z.unknown().optional(), found: text },
);

export const CLOUD_PROJECTS = createReader(
    /^mesos:index:CloudProject$/,
    {},
    { project: text, projectId: text, region: text },
);

export const INSTANCES = createReader(
    /^openstack:compute\/instance:Instance$/,
    {
        metadata: mapOf(z.unknown()),
        userData: text,
        blockDevices: visible(z.array(z.object({ volumeSize: visible(z.coerce.number()) }))),
    },
    { flavorName: text },
);

export type DeployedInstance = ParsedBy<typeof INSTANCES>;

/** Instances and volumes, with what was asked for and what the cloud has chosen. */
export const PLACED_PARTS = createReader(
    /^openstack:.*:(Instance|Volume)$/,
    { availabilityZone: text, volumeType: text },
    { availabilityZone: text, volumeType: text },
);

export const PORTS = createReader(
    /^openstack:networking\/port:Port$/,
    { fixedIps: visible(z.array(z.object({ subnetId: text }))) },
    { allFixedIps: visible(z.array(text)), region: text },
);

export const KEY_PAIRS = createReader(/^openstack:compute\/keypair:Keypair$/, { publicKey: z.string() }, {});
const port = visible(z.coerce.number());
export const SECURITY_RULES = createReader(
    /:SecGroupRule$/,
    { remoteIpPrefix: text, protocol: text, portRangeMin: port, portRangeMax: port },
    {},
);
const SERVER_GROUPS = createReader(
    /^openstack:compute\/serverGroup:ServerGroup$/,
    {},
    { name: text, policies: z.unknown().optional() },
);

/** The names of those whose policy is recorded as a list, as older plugins did. Today's plugin has a string. */
export const listOutdatedServerGroups = (resources: readonly RecordedResource[]): string[] =>
    SERVER_GROUPS.list(resources).flatMap(({ outputs }) =>
        Array.isArray(outputs.policies) ? [outputs.name ?? ""] : [],
    );

/** The components of a program's virtual machines. */
export const HOST_COMPONENTS = createReader(/^pulumi-mesos:/, {}, { assignedAddress: text });

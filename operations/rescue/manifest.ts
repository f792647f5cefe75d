/**
 * The format of backups, and the checks that need no key. A backup is a folder `CLUSTER-TIME` with `manifest.json`, which holds no
 * secrets, and one file for each part, encrypted with age: `zookeeper.age`, `registry.age`, `pulumi.age`. Backups by hosts and deployments have one part
 * each and are called `CLUSTER-TIME-PART`.
 */
import { createHash } from "node:crypto";
import * as z from "zod";
import { UserError } from "../../common/errors";
import type { RevealedStack } from "../../stack/stackKey";

export const backupParts = ["zookeeper", "registry", "pulumi"] as const;
export type BackupPart = (typeof backupParts)[number];
/** Parts that are copied from hosts. */
export const hostParts = ["zookeeper", "registry"] as const;
export type HostPart = (typeof hostParts)[number];

export const partTitles: Readonly<Record<HostPart, string>> = {
    zookeeper: "ZooKeeper",
    registry: "the masters' registry",
};

/** Read from a ZooKeeper server that was started from the copy. */
const zookeeperFacts = z.object({
    part: z.literal("zookeeper"),
    cluster: z.string(),
    time: z.number(),
    zxid: z.string(),
    nodes: z.number(),
    top: z.array(z.string()),
});

/** Read from a Mesos master that was started from the copy. */
const registryFacts = z.object({
    part: z.literal("registry"),
    cluster: z.string(),
    time: z.number(),
    agents: z.array(z.object({ id: z.string(), hostname: z.string() })),
    unreachable: z.array(z.string()),
    gone: z.array(z.string()),
    quotas: z.array(z.string()),
    weights: z.record(z.string(), z.number()),
    windows: z.number(),
});

const pulumiFacts = z.object({
    part: z.literal("pulumi"),
    cluster: z.string(),
    time: z.number(),
    stack: z.string(),
    resources: z.number(),
    /** Data volumes, which outlive their machines and the stack. Their ids are needed to find them again. */
    volumes: z.array(z.object({ name: z.string(), id: z.string() })).default([]),
    /** Changes with the state, but not with its encryption. Older backups lack it, and the next one. */
    digest: z.string().optional(),
    /** When the state began. A state that was lost and begun again has another one. */
    origin: z.string().optional(),
    /** A deployment has made it. It stays current until the next one, so its age does not count. */
    isOfDeployment: z.boolean().optional(),
});

export const factsSchema = z.discriminatedUnion("part", [zookeeperFacts, registryFacts, pulumiFacts]);
export type Facts = z.output<typeof factsSchema>;
export type RegistryFacts = z.output<typeof registryFacts>;

/** Content of the `pulumi` part, as compressed JSON. */
export interface PulumiPart {
    readonly facts: z.output<typeof pulumiFacts>;
    /** Output of `pulumi stack export`: secrets are encrypted for the stack's own passphrase or key service. */
    readonly state: string;
    readonly stackFile: string;
    /** The texts of the stack file's `hostFiles` and of its campaigns' files, by path. Older backups lack them. */
    readonly hostFiles?: Readonly<Record<string, string>>;
    /** @default - the backup is of version 1.0 or older, or was made without the stack's key */
    readonly revealed?: RevealedStack;
}

export const programNames = ["mesos", "marathon", "metronome"] as const;

/** A package file, or a tarball of installed files, in a folder of its own beside the backups. */
const keptProgramSchema = z.object({
    name: z.enum(programNames),
    /** The checksum by which the plan knows it. @default - it is from a repository */
    artifact: z.string().optional(),
    /** With `version`, as the package manager reports them. @default - it is a tarball */
    package: z.string().optional(),
    version: z.string().optional(),
    /** What it fits, e.g. "debian 12 x86_64". */
    system: z.string(),
    hosts: z.array(z.string()),
    /** Of the file before its encryption. */
    sha256: z.string(),
    folder: z.string().regex(/^[^/]+$/),
});

export type KeptProgram = z.output<typeof keptProgramSchema>;

const manifestSchema = z.strictObject({
    format: z.literal(1),
    cluster: z.string(),
    /** Start of the backup, ISO 8601, UTC. */
    time: z.iso.datetime(),
    recipients: z.array(z.string()).min(1),
    parts: z.partialRecord(
        z.enum(backupParts),
        z.strictObject({
            /** Of the encrypted file. */
            sha256: z.string().regex(/^[0-9a-f]{64}$/),
            bytes: z.int().min(1),
            /** Host that the part was copied from. @default - this machine */
            host: z.string().optional(),
            facts: factsSchema,
        }),
    ),
    /** Not with `backup.programs: false`, and not in the backups of timers. */
    programs: z.array(keptProgramSchema).optional(),
});

export type Manifest = z.output<typeof manifestSchema>;

export const sha256 = (data: Buffer | string): string => createHash("sha256").update(data).digest("hex");

export const partFile = (part: BackupPart): string => `${part}.age`;

/** Name of a backup's folder. The names of a cluster's backups sort by time. */
export const backupName = (cluster: string, time: Date): string =>
    `${cluster}-${time.toISOString().replace(/[-:]|\.\d+/g, "")}`;

/** @throws {UserError} when the text is not a manifest */
export function parseManifest(text: string, path: string): Manifest {
    let value: unknown;
    try {
        value = JSON.parse(text);
    } catch {
        throw new UserError(`${path} is not valid JSON: the backup is damaged`);
    }
    const parsed = manifestSchema.safeParse(value);
    if (parsed.success) return parsed.data;
    const [issue] = parsed.error.issues;
    throw new UserError(
        `${path} is not the manifest of a backup: ${issue?.path.join(".") ?? ""}: ${issue?.message ?? ""}`,
    );
}

/** The oldest backups of a cluster, when there are more than `keep`. Backups by hosts and of other clusters do not count. */
export function findExpired(names: readonly string[], cluster: string, keep: number): string[] {
    const backups = names.filter((name) => {
        const parsed = parseBackupName(name);
        return parsed?.cluster === cluster && parsed.part === undefined;
    });
    return backups.sort().slice(0, Math.max(0, backups.length - keep));
}

/** @returns undefined when it is not the name of a backup */
export function parseBackupName(name: string): { cluster: string; time: string; part?: BackupPart } | undefined {
    const [, cluster, time, part] = /^(.+)-(\d{8}T\d{6}Z)(?:-(zookeeper|registry|pulumi))?$/.exec(name) ?? [];
    if (cluster === undefined || time === undefined) return undefined;
    return { cluster, time, part: part as BackupPart | undefined };
}

/** The latest backup of a cluster that has a part. */
export function findLatest(names: readonly string[], cluster: string, part: BackupPart): string | undefined {
    const backups = names.flatMap((name) => {
        const parsed = parseBackupName(name);
        const hasPart = parsed?.part === undefined || parsed.part === part;
        return parsed?.cluster === cluster && hasPart ? [{ name, time: parsed.time }] : [];
    });
    return backups.sort((a, b) => (a.time < b.time ? -1 : 1)).at(-1)?.name;
}

/** What a backup must fulfil to be restored. */
export interface Requirements {
    readonly cluster: string;
    readonly maxAgeHours: number;
    /** Ignores `maxAgeHours`. */
    readonly acceptOld: boolean;
    readonly now: Date;
}

/** A rounded age, such as "3 h". */
export function formatAge(from: Date, now: Date): string {
    const minutes = Math.max(0, Math.round((now.getTime() - from.getTime()) / 60_000));
    if (minutes < 120) return `${minutes} min`;
    return minutes < 2880 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1440)} days`;
}

/** All reasons not to restore these parts of a backup. Checksums and the contents of the parts are checked when it is opened. */
export function findFaults(manifest: Manifest, wanted: readonly BackupPart[], requirements: Requirements): string[] {
    const { cluster, maxAgeHours, acceptOld, now } = requirements;
    const faults: string[] = [];
    if (manifest.cluster !== cluster)
        faults.push(`it is a backup of the cluster ${manifest.cluster}, but the stack file declares ${cluster}`);
    for (const part of wanted) if (manifest.parts[part] === undefined) faults.push(`it has no ${part} part`);
    const time = new Date(manifest.time);
    const ageHours = (now.getTime() - time.getTime()) / 3_600_000;
    const state = manifest.parts.pulumi?.facts;
    const isAgeless = state?.part === "pulumi" && state.isOfDeployment === true;
    if (ageHours > maxAgeHours && !acceptOld && !isAgeless)
        faults.push(
            `it is ${formatAge(time, now)} old, but backup.maxAgeHours is ${maxAgeHours}: changes since then that are neither in the repository nor on the agents would be lost. To use it anyway, add --accept-old`,
        );
    if (ageHours < -1) faults.push(`its time is in the future (${manifest.time}): a clock is wrong`);
    return faults;
}

export function describeFacts(facts: Facts): string {
    switch (facts.part) {
        case "zookeeper":
            return `${facts.nodes} nodes up to ${facts.zxid}: ${facts.top.map((name) => `/${name}`).join(" ")}`;
        case "registry":
            return `${facts.agents.length} agents, quotas of ${facts.quotas.length} roles, weights of ${Object.keys(facts.weights).length}, ${facts.windows} maintenance windows`;
        case "pulumi": {
            const volumes = facts.volumes.map(({ name, id }) => `volume ${name} ${id}`);
            return [`stack ${facts.stack}`, `${facts.resources} resources`, ...volumes].join(", ");
        }
    }
}

/** Reads backups. The data is used only if checksums, encryption and contents agree. */
import { gunzipSync } from "node:zlib";
import { decryptWith } from "../../clients/age";
import type { BackupStore } from "../../clients/backups/backupStore";
import { manifestName } from "../../clients/backups/location";
import { UserError } from "../../common/errors";
import { readFacts } from "./archive";
import { finishAll } from "./finishAll";
import {
    backupParts,
    type Facts,
    factsSchema,
    findFaults,
    findLatest,
    type HostPart,
    type Manifest,
    parseBackupName,
    parseManifest,
    type BackupPart,
    partFile,
    type PulumiPart,
    type Requirements,
    sha256,
} from "./manifest";

/** The name of the backup from which each part is taken. */
export type PartSources = ReadonlyMap<BackupPart, string>;

/** Verified data of one part, from a backup or another host. */
export interface Copy {
    readonly id: string;
    readonly archive: Buffer;
    readonly facts: Facts;
}

export interface OpenedBackup {
    readonly sources: PartSources;
    readonly copies: ReadonlyMap<HostPart, Copy>;
    readonly pulumi?: { readonly facts: Facts } & Pick<PulumiPart, "state" | "revealed">;
}

export type OpenParts = (
    parts: readonly BackupPart[],
    /** The name of a backup: later ones count only if there is no other. */
    asOf?: string,
) => Promise<OpenedBackup>;

/** @param name of the backup to use. @default - for each part, the latest backup of the cluster that has it */
export async function findSources(
    store: BackupStore,
    cluster: string,
    name: string | undefined,
    parts: readonly BackupPart[],
    asOf?: string,
): Promise<PartSources> {
    if (name !== undefined) return new Map(parts.map((part) => [part, name]));
    const all = await store.listFolders();
    const timeOf = (folder = ""): string => parseBackupName(folder)?.time ?? "";
    const earlier = all.filter((folder) => timeOf(folder) <= timeOf(asOf));
    const names = parts.every((part) => findLatest(earlier, cluster, part) !== undefined) ? earlier : all;
    const sources = new Map<BackupPart, string>();
    for (const part of parts) {
        const latest = findLatest(names, cluster, part);
        if (latest !== undefined) sources.set(part, latest);
    }
    const missing = parts.filter((part) => !sources.has(part));
    if (missing.length === 0) return sources;
    const otherClusters = new Set(names.map((folder) => parseBackupName(folder)?.cluster ?? cluster));
    otherClusters.delete(cluster);
    const others = otherClusters.size === 0 ? "" : `; it has backups of ${[...otherClusters].join(", ")}`;
    throw new UserError(`${store.location} has no backup of ${cluster} with the part ${missing.join(", ")}${others}`);
}

/** Reads the manifest and the encrypted files, and compares the checksums. Needs no key. */
export async function readEncrypted(
    store: BackupStore,
    name: string,
): Promise<{ manifest: Manifest; files: ReadonlyMap<BackupPart, Buffer> }> {
    const path = `${store.location}/${name}`;
    const text = (await store.readFile(name, manifestName)).toString();
    const manifest = parseManifest(text, `${path}/${manifestName}`);
    const readPart = async (part: BackupPart): Promise<[BackupPart, Buffer][]> => {
        const expected = manifest.parts[part];
        if (expected === undefined) return [];
        const file = await store.readFile(name, partFile(part));
        if (sha256(file) !== expected.sha256)
            throw new UserError(
                `${path}/${partFile(part)} is damaged: its checksum is wrong; it has ${file.length} bytes, ${expected.bytes} were written`,
            );
        return [[part, file]];
    };
    return { manifest, files: new Map((await finishAll(backupParts.map(readPart))).flat()) };
}

/** @throws {UserError} with all reasons not to use a backup */
export async function openBackups(
    store: BackupStore,
    sources: PartSources,
    identityFile: string,
    requirements: Requirements,
): Promise<OpenedBackup> {
    const copies = new Map<HostPart, Copy>();
    let pulumi: OpenedBackup["pulumi"];
    for (const name of new Set(sources.values())) {
        const { manifest, files } = await readEncrypted(store, name);
        const wanted = backupParts.filter((part) => sources.get(part) === name);
        const faults = findFaults(manifest, wanted, requirements);
        if (faults.length > 0) throw new UserError(`${name} cannot be used: ${faults.join("; ")}`);
        for (const [part, file] of files) {
            const archive = await decryptWith(identityFile, file, `${name}/${partFile(part)}`);
            const content = part === "pulumi" ? (JSON.parse(gunzipSync(archive).toString()) as PulumiPart) : undefined;
            const facts = verifyFacts(manifest, part, content?.facts ?? readFacts(archive, part));
            if (!wanted.includes(part)) continue;
            if (part === "pulumi") pulumi = { facts, state: content?.state ?? "", revealed: content?.revealed };
            else copies.set(part, { id: name, archive, facts });
        }
    }
    return { sources, copies, pulumi };
}

/** Anyone can write a manifest, but age protects the parts from changes: their facts must be the same. */
function verifyFacts(manifest: Manifest, part: BackupPart, contents: Facts): Facts {
    const facts = factsSchema.parse(contents);
    if (JSON.stringify(factsSchema.parse(manifest.parts[part]?.facts)) !== JSON.stringify(facts))
        throw new UserError(
            `the ${part} part is not the one that the manifest describes: files of several backups have been mixed`,
        );
    return facts;
}

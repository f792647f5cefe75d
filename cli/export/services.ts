/** The services in Pulumi's state, as the role of an exported playbook takes them. */
import { resolveLocalPath } from "../../clients/localPath";
import { parseExport, type RecordedResource } from "../../clients/pulumiState";
import { readContent } from "../../common/programMark";
import { type HostConfigInputs, parseHostConfig } from "../../provider/host/config";
import { buildHostRequest, type FileState, type HostRequest } from "../../provider/host/inspect";
import { officialNode } from "../../provider/host/packages";
import { driverFiles } from "../../provider/host/schedulerDriver";
import { SERVICES } from "../../site/deployed/resources";
import type { Artifact, RepositoryKey } from "../../site/plan/types";
import { serviceKinds } from "../../site/serviceKinds";

export interface ServiceFile {
    readonly path: string;
    /** Undefined for a secret that was not read, and for a program of another version than the installed one. */
    readonly content: Buffer | undefined;
    readonly isSecret: boolean;
}

export interface DeployedService {
    /** Files with secrets are empty here. */
    readonly config: HostConfigInputs;
    readonly files: readonly ServiceFile[];
}

interface Probe {
    readonly address: string;
    readonly port: number;
    /** @default - an accepted connection is enough */
    readonly question?: string;
    /** A regular expression for the start of a line. */
    readonly answer?: string;
}

/** What `host_repair.py` takes. It has no digests: the host computes them, so that the exported files can be edited. */
export interface ExportedService extends Omit<HostRequest, "files" | "artifacts"> {
    readonly files: Readonly<Record<string, Omit<FileState, "sha256">>>;
    /** Paths of the files whose content is in the export. */
    readonly exported: readonly string[];
    readonly artifacts: readonly Artifact[];
    readonly repositoryKey: RepositoryKey | undefined;
    /** By the output of `uname -m`. */
    readonly nodejs: Readonly<Record<string, Artifact | undefined>>;
    /** Undefined for a service without a port. */
    readonly health: Probe | undefined;
    readonly healthTimeoutSec: number;
    readonly otherMembers: readonly string[];
    /** How many of those must serve before this one restarts. */
    readonly othersNeeded: number;
}

/**
 * @param encrypted output of `pulumi stack export`, which shows what is secret
 * @param revealed the same resources with their secrets; none to leave the secrets out
 */
export function readServices(encrypted: string, revealed: readonly RecordedResource[]): DeployedService[] {
    const revealedFiles = new Map(SERVICES.list(revealed).map(({ resource, files }) => [resource.urn, files]));
    return parseExport(encrypted).flatMap(({ urn, type, inputs = {} }) => {
        if (type !== "mesos:index:HostConfig") return [];
        const recorded = parseHostConfig(inputs);
        const files = Object.entries(recorded.files).map(([path, file]): ServiceFile => {
            const text: unknown = revealedFiles.get(urn)?.[path]?.content ?? file.content;
            const content = typeof text === "string" ? readContent(text) : undefined;
            return { path, content, isSecret: typeof file.content !== "string" };
        });
        const withoutSecrets = Object.entries(recorded.files).map(
            ([path, file]) =>
                [path, { ...file, content: typeof file.content === "string" ? file.content : "" }] as const,
        );
        const config = { ...recorded, files: Object.fromEntries(withoutSecrets) };
        const driver = driverFiles(config).map(([path, content]) => ({ path, content, isSecret: false }));
        return { config, files: [...files, ...driver] };
    });
}

function planProbe({ host, service, connection }: HostConfigInputs): Probe | undefined {
    const member = "members" in service ? service.members.find(({ name }) => name === host) : undefined;
    const { address } = member ?? connection;
    if (service.kind === "zookeeper") return { address, port: service.clientPort, question: "srvr", answer: "Mode: " };
    if (!("port" in service)) return undefined;
    if (service.kind !== "mesosMaster") return { address, port: service.port };
    // A master redirects once it knows the leader, and asks for no login here.
    const question = `GET /redirect HTTP/1.0\r\nHost: ${address}\r\n\r\n`;
    return { address, port: service.port, question, answer: "HTTP/1\\.\\d 307 " };
}

export function describeService({ config, files }: DeployedService): ExportedService {
    const { service, host } = config;
    const isQuorum = serviceKinds()[service.kind].servers === "quorum" && "members" in service;
    const members = isQuorum ? service.members.map(({ name }) => name) : [];
    const permissions = Object.entries(config.files).map(
        ([path, { mode, owner, group }]) => [path, { mode, owner, group }] as const,
    );
    // Ansible runs in another folder.
    const locate = <File extends { readonly source: string }>(file: File): File =>
        file.source.includes("://") ? file : { ...file, source: resolveLocalPath(file.source) };
    const nodejs = ["x86_64", "aarch64"].map(
        (name) => [name, config.nodejs ? locate(config.nodejs) : officialNode(name)] as const,
    );
    return {
        ...buildHostRequest(config),
        files: Object.fromEntries(permissions),
        exported: files.filter(({ content }) => content !== undefined).map(({ path }) => path),
        artifacts: config.artifacts.map(locate),
        repositoryKey: config.repositoryKey,
        nodejs: Object.fromEntries(nodejs),
        health: planProbe(config),
        healthTimeoutSec: config.rollout.healthTimeoutSec,
        otherMembers: members.filter((name) => name !== host),
        // Fewer than three members cannot keep their quorum through any restart.
        othersNeeded: members.length < 3 ? 0 : Math.floor(members.length / 2) + 1,
    };
}

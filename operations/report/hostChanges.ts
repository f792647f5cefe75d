/** What changes for a service on a host, from the inputs of its HostConfig before and after. */
import { secretText } from "../../clients/pulumiState";
import { UNKNOWN } from "../../common/json";
import { parsePackedFile } from "../../common/packedFile";
import { contentDigest, parseProgramMark } from "../../common/programMark";
import { type HostConfigInputs, isControlOnly, planRestarts, withInstalledVersions } from "../../provider/host/config";
import type { Role } from "../../provider/rollout/order";
import { type AgentChange, classifyAgentUpdate } from "../../site/change/agentChange";
import type { Step } from "../../stack/preview/steps";
import { changedLines } from "./lineDiff";

export interface FileChange {
    readonly path: string;
    readonly change: "new" | "gone" | "changed";
    /** Removed lines with `-` and added lines with `+`; empty for new files, whose text is in the plan. */
    readonly lines: readonly string[];
}

export type HostAction = "joins" | "leaves" | "changes" | "moves to another machine";

export interface HostChange {
    readonly host: string;
    readonly address: string;
    readonly tier: string;
    readonly kind: HostConfigInputs["service"]["kind"];
    readonly action: HostAction;
    readonly files: readonly FileChange[];
    /** Such as `mesos 1.10.0 → 1.11.0`. */
    readonly packages: readonly string[];
    /** Something that stays installed gets another version. @default false */
    readonly changesVersion?: true;
    readonly restarts: readonly { readonly unit: string; readonly because: readonly string[] }[];
    /** The effect on a Mesos agent; agents only. */
    readonly agent?: AgentChange;
    /** Paths of all other properties that change. */
    readonly others: readonly string[];
    /** Position in the rollout of a quorum, as the provider expects it. */
    readonly turn?: number;
    /** Its present role in the quorum. */
    readonly role?: Role;
    /** The host is out of reach, so nothing happens in this run. @default false */
    readonly isPending?: true;
    /** The members of its quorum restart together. @default false */
    readonly hasOutage?: true;
    /** The agent is declared drained from now on. @default false */
    readonly startsDrain?: true;
    readonly maxUnavailable: number;
    readonly healthTimeoutSec: number;
    /** Agents only; otherwise 0. */
    readonly drainGraceSec: number;
    /** Whether Marathon starts services elsewhere before a drain ends them. @default false */
    readonly movesServices?: boolean;
    readonly protect: boolean;
}

export const hostConfigType = "mesos:index:HostConfig";
const changedSecretText = `${secretText}, changed`;

const emptyInputs = {
    host: "",
    connection: { address: "" },
    rollout: { tier: "", maxUnavailable: 1, healthTimeoutSec: 300 },
    packages: [],
    artifacts: [],
    users: [],
    directories: {},
    files: {},
    units: {},
    service: {
        kind: "mesosAgent",
        pool: "",
        attributes: {},
        resources: { cpus: 0, memMiB: 0, diskMiB: 0, ports: [] },
        drainGraceSec: 0,
    },
};

/** The inputs of a HostConfig, with empty values for those that are secret or unknown before `up`. */
export function knownInputs(inputs: Readonly<Record<string, unknown>> | undefined): HostConfigInputs | undefined {
    if (inputs === undefined) return undefined;
    const known = Object.entries(inputs).filter(([, value]) => value !== UNKNOWN && value !== secretText);
    return { ...emptyInputs, ...Object.fromEntries(known) } as unknown as HostConfigInputs;
}

/** The engine masks the old and the new secret alike. Only its list of changed paths shows that a file has another one. */
function markChangedSecrets(
    config: HostConfigInputs | undefined,
    paths: readonly string[],
): HostConfigInputs | undefined {
    if (config === undefined) return undefined;
    const files = Object.entries(config.files).map(([path, file]) => {
        const isChanged = file.content === secretText && paths.includes(`files[${JSON.stringify(path)}].content`);
        return [path, isChanged ? { ...file, content: changedSecretText } : file] as const;
    });
    return { ...config, files: Object.fromEntries(files) };
}

type File = HostConfigInputs["files"][string];

const formatAttributes = ({ mode, owner, group }: File): string => `(mode ${mode}, ${owner}:${group})`;

function contentChanges(before: string, after: string): string[] {
    if (after === UNKNOWN) return ["(the new content is known after up)"];
    const isSecret = before === secretText || after === secretText || after === changedSecretText;
    if (isSecret) return before === after ? [] : ["(secret content)"];
    const isPacked = [before, after].some((content) => parsePackedFile(content) !== undefined);
    if (!isPacked && parseProgramMark(after) === undefined) return changedLines(before, after);
    const [old, next] = [before, after].map((content) => contentDigest(content).slice(0, 12));
    const change = isPacked ? "other content" : "another version of the program";
    return old === next ? [] : [`(${change}: sha256 ${old ?? ""}… → ${next ?? ""}…)`];
}

function fileChanges(before: HostConfigInputs, after: HostConfigInputs): FileChange[] {
    const paths = [...new Set([...Object.keys(before.files), ...Object.keys(after.files)])].sort();
    return paths.flatMap((path): FileChange[] => {
        const [old, next] = [before.files[path], after.files[path]];
        if (old === undefined) return [{ path, change: "new", lines: [] }];
        if (next === undefined) return [{ path, change: "gone", lines: [] }];
        const attributes = [formatAttributes(old), formatAttributes(next)] as const;
        const lines = [
            ...(attributes[0] === attributes[1] ? [] : [`-${attributes[0]}`, `+${attributes[1]}`]),
            ...contentChanges(old.content, next.content),
        ];
        return lines.length === 0 ? [] : [{ path, change: "changed", lines }];
    });
}

function versionOf(name: string, { packages }: HostConfigInputs): string {
    const found = packages.find((installed) => installed.name === name);
    return found === undefined ? "absent" : (found.version ?? "any version");
}

function packageChanges(before: HostConfigInputs, after: HostConfigInputs): string[] {
    const names = new Set([...before.packages, ...after.packages].map(({ name }) => name));
    return [...names].flatMap((name) => {
        const [old, next] = [versionOf(name, before), versionOf(name, after)];
        return old === next ? [] : [`${name} ${old} → ${next}`];
    });
}

type Artifact = HostConfigInputs["artifacts"][number];

const fileNameOf = ({ source }: Artifact): string => source.slice(source.lastIndexOf("/") + 1);
const shortDigestOf = ({ sha256 }: Artifact): string => `${sha256.slice(0, 12)}…`;

function artifactChanges(before: HostConfigInputs, after: HostConfigInputs): string[] {
    const missingFrom = (artifacts: readonly Artifact[], { sha256 }: Artifact): boolean =>
        !artifacts.some((artifact) => artifact.sha256 === sha256);
    const removed = before.artifacts.filter((artifact) => missingFrom(after.artifacts, artifact));
    const added = after.artifacts.filter((artifact) => missingFrom(before.artifacts, artifact));
    const [old, next] = [removed[0], added[0]];
    if (old !== undefined && next !== undefined && removed.length === 1 && added.length === 1) {
        const [from, to] = [fileNameOf(old), fileNameOf(next)];
        return from === to
            ? [`${to} with other contents (sha256 ${shortDigestOf(old)} → ${shortDigestOf(next)})`]
            : [`${from} → ${to}`];
    }
    return [
        ...removed.map((artifact) => `${fileNameOf(artifact)} removed`),
        ...added.map((artifact) => `${artifact.source} (sha256 ${shortDigestOf(artifact)}) added`),
    ];
}

/** Properties that the other fields of a HostChange show, or that do not matter to the reader. */
const isShownElsewhere = (path: string): boolean =>
    /^(files|packages|artifacts|service|machine)\b|\.restartOn\b/.test(path) || isControlOnly(path.split(/[.[]/));

/** One package in place of another counts too. */
function changesVersion(before: HostConfigInputs, after: HostConfigInputs): boolean {
    const isIn = ({ packages }: HostConfigInputs, other: HostConfigInputs): boolean =>
        packages.every(({ name, version = "any version" }) => versionOf(name, other) === version);
    return artifactChanges(before, after).length > 0 || !(isIn(before, after) || isIn(after, before));
}

type Differences = Pick<HostChange, "files" | "packages" | "changesVersion" | "restarts" | "agent" | "others">;

function findDifferences(
    before: HostConfigInputs,
    after: HostConfigInputs,
    paths: readonly string[],
): Omit<Differences, "restarts"> {
    const isAgent = before.service.kind === "mesosAgent" && after.service.kind === "mesosAgent";
    return {
        files: fileChanges(before, after),
        packages: [...packageChanges(before, after), ...artifactChanges(before, after)],
        changesVersion: changesVersion(before, after) || undefined,
        agent: isAgent ? classifyAgentUpdate(before, after) : undefined,
        others: paths.filter((path) => !isShownElsewhere(path)),
    };
}

const isDeclaredDrained = (config: HostConfigInputs | undefined): boolean =>
    config?.service.kind === "mesosAgent" && config.service.drained === true;

const actions = { create: "joins", delete: "leaves", update: "changes", replace: "moves to another machine" } as const;

/** @returns undefined for a step that changes nothing on a host */
export function hostChange({ type, change, before, after, paths, facts }: Step): HostChange | undefined {
    if (type !== hostConfigType || change === "same") return undefined;
    const old = knownInputs(before?.inputs);
    const next = markChangedSecrets(knownInputs(after?.inputs), paths);
    const config = next ?? old;
    if (config === undefined) return undefined;
    const { host, connection, service, rollout } = config;
    const place = facts.find((fact) => fact.kind === "turn");
    const differences: Differences =
        change === "update" && old !== undefined && next !== undefined
            ? {
                  ...findDifferences(old, next, paths),
                  restarts: planRestarts(withInstalledVersions(old, before?.outputs), next),
              }
            : { files: [], packages: [], restarts: [], others: [] };
    return {
        host,
        address: connection.address === UNKNOWN ? "" : connection.address,
        tier: rollout.tier,
        kind: service.kind,
        action: actions[change],
        ...differences,
        turn: place?.turn,
        role: place?.role,
        isPending: facts.some(({ kind }) => kind === "pending") || undefined,
        hasOutage: facts.some(({ kind }) => kind === "outage") || undefined,
        startsDrain: (change === "update" && isDeclaredDrained(next) && !isDeclaredDrained(old)) || undefined,
        maxUnavailable: rollout.maxUnavailable,
        healthTimeoutSec: rollout.healthTimeoutSec,
        drainGraceSec: service.kind === "mesosAgent" ? service.drainGraceSec : 0,
        movesServices: config.marathon === undefined ? undefined : true,
        protect: before?.protect === true,
    };
}

/** Brings hosts to their plan over SSH: files, packages and units. */
import { isDeepStrictEqual } from "node:util";
import pLimit from "p-limit";
import type { Ssh } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
import { contentDigest, parseMark, readContent } from "../../common/programMark";
import type { Artifact } from "../../site/plan/types";
import type { HostConfigInputs } from "./config";
import { isRemote } from "./downloads";
import {
    buildHostRequest,
    type HostRequest,
    lacksSoftware,
    missingArtifacts,
    missingPackages,
    type Observation,
    type Obsolete,
    withoutSharedFiles,
} from "./inspect";
import { runOnHost, toPython } from "./library";
import { officialNode, requestPackages } from "./packages";
import { driverFiles } from "./schedulerDriver";
import { planTakeOver } from "./takeOver";

export interface HostJob {
    readonly config: HostConfigInputs;
    readonly seen: Observation;
    readonly remove?: boolean;
    /** Paths to remove while the units are stopped. */
    readonly forget?: readonly string[];
    readonly left?: Obsolete | undefined;
}

/** What was changed on the host, or why it was not. */
export type HostResult = { readonly changes: readonly string[] } | { readonly error: HostError };

export interface HostChanger {
    /**
     * @param onChange called after each step that has changed something
     * @returns one result per host, in the order of the jobs
     */
    runJobs(
        jobs: readonly HostJob[],
        onChange: (host: string, changes: readonly string[]) => void,
    ): Promise<HostResult[]>;
}

/** One call of a function in ansible-templates/library. */
export interface HostStep {
    /** For error messages. */
    readonly title: string;
    readonly call:
        "converge" | "fetch_key" | "finish_installation" | "install_artifact" | "install_node" | "install_packages";
    readonly args: Readonly<Record<string, unknown>>;
    /** A file on this machine, which the function gets as `upload`. @default - none */
    readonly upload?: string;
}

/** The first installation on a host downloads some hundred MB. */
const STEP_TIMEOUT_SEC = 1800;
const MAX_HOSTS_AT_ONCE = 32;

/**
 * Programs and packed files are large, and are only sent to a host that lacks them.
 *
 * @throws {HostError} for a program that the installed version does not have
 */
function readContents({ config, seen }: HostJob, request: HostRequest, isInstalling: boolean): [string, Buffer][] {
    return Object.entries(config.files).flatMap(([path, { content }]): [string, Buffer][] => {
        // rpm replaces files that a package has too.
        if (
            !isInstalling &&
            parseMark(content) !== undefined &&
            isDeepStrictEqual(seen.files[path], request.files[path])
        )
            return [];
        const data = readContent(content);
        if (data !== undefined) return [[path, data]];
        const fix =
            "run up again; if the error persists, point Pulumi.yaml at the plugin of the package that the program imports";
        throw new HostError(
            config.host,
            "files",
            `${path} was planned by a version of pulumi-mesos that differs from the plugin's`,
            fix,
        );
    });
}

/** The request with the contents of the files, and with what the inspection has found: each step is a process of its own. */
function completeRequest(job: HostJob, isInstalling: boolean): object {
    const { config, seen, forget, left, remove } = job;
    const request = buildHostRequest(remove === true ? withoutSharedFiles(config) : config, forget, left);
    const files = remove === true ? [] : [...readContents(job, request, isInstalling), ...driverFiles(config)];
    // Software that is installed again leaves the unit's digest as it was, but the rollout waits for a restart.
    const isBroken = (unit: string): boolean => seen.units[unit]?.crashLoop === true || lacksSoftware(config, seen);
    return {
        ...request,
        contents: Object.fromEntries(files.map(([path, content]) => [path, content.toString("base64")])),
        written: Object.keys(request.files).filter((path) => seen.files[path]?.sha256 !== request.files[path]?.sha256),
        crashing: Object.keys(config.units).filter(isBroken),
        takeOver: planTakeOver(config, seen),
    };
}

/** Other changes must not depend on the server that has the key. */
const changesSources = ({ config, seen }: HostJob): boolean =>
    Object.entries(config.files).some(
        ([path, { content }]) => path.startsWith("/etc/apt/") && seen.files[path]?.sha256 !== contentDigest(content),
    );

function artifactStep(
    title: string,
    call: HostStep["call"],
    artifact: Artifact | undefined,
    isOnHost = false,
): HostStep {
    const upload = !isOnHost && artifact !== undefined && !isRemote(artifact) ? artifact.source : undefined;
    return { title, call, args: { artifact: artifact ?? null }, upload };
}

function planInstallation({ config, seen }: HostJob): HostStep[] {
    const packages = requestPackages(missingPackages(config, seen), config.siteVersions);
    const steps = missingArtifacts(config, seen).map((artifact) =>
        artifactStep(
            artifact.kind === "python"
                ? `create the Python environment ${artifact.prefix ?? ""}`
                : "install package files and tarballs",
            "install_artifact",
            artifact,
            seen.restored?.includes(artifact.sha256),
        ),
    );
    if (packages.length > 0) steps.unshift({ title: "install packages", call: "install_packages", args: { packages } });
    if (seen.lacksNode === true)
        steps.push(artifactStep("install Node.js", "install_node", config.nodejs ?? officialNode(seen.architecture)));
    if (seen.wasInstallationCut === true)
        steps.unshift({ title: "finish the interrupted installation", call: "finish_installation", args: {} });
    return steps;
}

/** The role in ansible-templates/roles has the same order. */
export function planSteps(job: HostJob): HostStep[] {
    const { config, seen } = job;
    const installation = job.remove === true ? [] : planInstallation(job);
    const request = completeRequest(job, installation.length > 0);
    const converge = (title: string, phase: string): HostStep => ({
        title,
        call: "converge",
        args: { request, phase },
    });
    if (job.remove === true) return [converge("remove the service", "remove")];
    const steps: HostStep[] = [];
    // Before the package source that names it: apt refuses to work while the key of one of its sources is missing.
    if (config.repositoryKey !== undefined && (installation.length > 0 || changesSources(job)))
        steps.push({ title: "fetch the repository's key", call: "fetch_key", args: { key: config.repositoryKey } });
    if (installation.length === 0) return [...steps, converge("files, then units", "all")];
    // A blank data volume is formatted before the files are written. The site's package source is one of these files, so the tools
    // come from the system's own sources.
    const packages = missingPackages(config, seen).filter(({ name }) => name === "xfsprogs");
    if (packages.length > 0)
        steps.push({ title: "install the file system's tools", call: "install_packages", args: { packages } });
    // Packages may need a package source from the files, and may start their service immediately.
    return [...steps, converge("files", "files"), ...installation, converge("units", "units")];
}

/**
 * @returns what the step has changed
 * @throws {HostError} when the host is out of reach or the step fails
 */
async function runStep(ssh: Ssh, { host, connection }: HostConfigInputs, step: HostStep): Promise<string[]> {
    const { title, call, args, upload } = step;
    const code = `report_changes(${call}, ${upload === undefined ? "" : "upload=sys.stdin.buffer, "}**${toPython(args)})`;
    const program = { modules: ["host_install"], code, upload, step: title, timeoutSec: STEP_TIMEOUT_SEC } as const;
    const result = (await runOnHost(ssh, host, connection, program)) as { changes: string[] } | { error: string };
    if ("changes" in result) return result.changes;
    const isFull = /no space left on device/i.test(result.error);
    throw new HostError(host, title, result.error, isFull ? "free some space on the host, then run again" : undefined);
}

export function createHostChanger(ssh: Ssh): HostChanger {
    return {
        runJobs(jobs, onChange) {
            const limit = pLimit(MAX_HOSTS_AT_ONCE);
            const runJob = async (job: HostJob): Promise<HostResult> => {
                const changes: string[] = [];
                try {
                    for (const step of planSteps(job)) {
                        const added = await runStep(ssh, job.config, step);
                        if (added.length > 0) onChange(job.config.host, added);
                        changes.push(...added);
                    }
                    return { changes };
                } catch (error) {
                    if (error instanceof HostError) return { error };
                    throw error;
                }
            };
            return Promise.all(jobs.map((job) => limit(() => runJob(job))));
        },
    };
}

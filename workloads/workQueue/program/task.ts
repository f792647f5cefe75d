/** A worker as a Mesos task. */
import { createHash } from "node:crypto";
import { dirname } from "node:path/posix";
import type { TaskStatus } from "../../../clients/scheduler";
import { quoteForShell } from "../../../common/formats/shell";
import { omitUndefined } from "../../../common/json";
import { containerInfo } from "../../../programs/service/containers";
import type { TaskDescription } from "../../../programs/service/framework";
import { NOTICE_SETTINGS } from "../../../programs/sharing/notices";
import mesosTaskScript from "./mesosTask.sh";
import ownTmpScript from "./ownTmp.sh";
import type { Manager, OwnWorkers } from "./records";
import type { Config } from "./settings";
import { isSizeOfJob, type Size } from "./sizes";
import supervisorScript from "./supervisor.sh";
import { DEBIAN, incompatibleReleases } from "./versions";
import { describeWorkerEnvironment } from "./workerEnvironment";
import { chooseWorkerProgram } from "./workerProgram";
import { parseWorkerId } from "./workers";

/** Lives of workers differ by up to this part. */
const LIFE_SPREAD = 0.2;
/** Time beyond `idleSec` after which a worker without a connection should have exited. */
const HUNG_SEC = 20;

/** The worker goes straight to the address at which the manager has proved the password: anybody can add others to a catalog. */
export function workerArguments(project: string, size: Size, config: Config, manager: Manager): string[] {
    const { system, tls, address } = manager;
    const program = chooseWorkerProgram(config, project, system);
    const { idleSec, passwordFileOnAgents: password } = config;
    const colon = address.lastIndexOf(":");
    return [
        program.command,
        // The worker exits with its manager, or after `-t` seconds without a task.
        "--single-shot",
        ...["-t", String(idleSec)],
        ...["--cores", String(size.cores)],
        ...["--memory", String(size.memMiB)],
        ...["--disk", String(size.diskMiB)],
        ...["--gpus", String(size.gpus)],
        ...(password === undefined ? [] : ["-P", password]),
        ...program.arguments,
        ...(tls ? ["--ssl"] : []),
        ...[address.slice(0, colon), address.slice(colon + 1)],
    ];
}

/** Exit status of a worker that has never reached its manager. Its own status would be 0. */
const NO_MANAGER_STATUS = 75;
/** Exit status when the worker's release does not fit its manager. */
const INCOMPATIBLE_STATUS = 76;

/** Exit status when the worker hangs. */
const HUNG_STATUS = 77;
/** Exit status of a worker that is expected to finish its jobs when it leaves, and could not. */
const NO_SETSID_STATUS = 78;
/** Exit status when a worker cannot read its project's own password. */
const NO_PASSWORD_STATUS = 79;

const exitedWith = ({ state, message = "" }: TaskStatus, ...statuses: number[]): boolean =>
    state === "TASK_FAILED" && statuses.includes(Number(/status (\d+)\b/.exec(message)?.[1]));

export const endedWithoutManager = (status: TaskStatus): boolean => exitedWith(status, NO_MANAGER_STATUS);

export const wasIncompatible = (status: TaskStatus): boolean => exitedWith(status, INCOMPATIBLE_STATUS);

export const wasHung = (status: TaskStatus): boolean => exitedWith(status, HUNG_STATUS);

export const lacksSetsid = (status: TaskStatus): boolean => exitedWith(status, NO_SETSID_STATUS);

/** Mesos' own containerizer refuses a volume that the agent lacks, and names it (isolators/volume/host_path.cpp). Docker creates it. */
export const lacksHostCache = ({ reason, message = "" }: TaskStatus, hostCache: string | undefined): boolean =>
    reason === "REASON_CONTAINER_LAUNCH_FAILED" && hostCache !== undefined && message.includes(hostCache);

/** Its agent has no isolator that mounts volumes (isolators/filesystem/posix.cpp). */
export const lacksMounts = ({ reason, message = "" }: TaskStatus): boolean =>
    reason === "REASON_CONTAINER_LAUNCH_FAILED" && message.includes("Volumes in ContainerInfo is not supported");

/** Its agent lacks the user or the password of a project's own workers. Mesos names what it cannot find. */
export const lacksOwnFiles = (status: TaskStatus, { user, passwordFileOnAgents }: OwnWorkers): boolean =>
    exitedWith(status, NO_PASSWORD_STATUS) ||
    [user, passwordFileOnAgents].some((name) => status.message?.includes(name));

/** The image or the program is missing, or the program has refused its arguments (1) or crashed (139). */
export const couldNotRun = (status: TaskStatus): boolean =>
    exitedWith(status, 1, 126, 127, 139) || status.reason === "REASON_CONTAINER_LAUNCH_FAILED";

/** Mesos keeps a copy of the scripts for each task. */
const compact = (script: string): string => script.replace(/^\s*(#.*\n\s*)*/gm, "");

const CONSTANTS = Object.entries({
    DEBIAN,
    OWN_TMP: compact(ownTmpScript),
    NO_MANAGER_STATUS,
    INCOMPATIBLE_STATUS,
    HUNG_STATUS,
    NO_PASSWORD_STATUS,
}).map(([name, value]) => `${name}=${quoteForShell(String(value))}`);
const SUPERVISOR = compact([...CONSTANTS, supervisorScript].join("\n"));

function formatScripts(noSetsidStatus: string): string {
    const mesosTask = `NO_SETSID_STATUS=${noSetsidStatus}\n${compact(mesosTaskScript)}`;
    return ["exec", "/bin/sh", "-c", mesosTask, "work-queue-worker", SUPERVISOR].map(quoteForShell).join(" ");
}

/** The start of a worker's command. It is long, so it is quoted only once. */
const SCRIPTS = { finishing: formatScripts(String(NO_SETSID_STATUS)), other: formatScripts("") };

/** Seconds after which a worker takes no further tasks: a little less than allowed, so that workers do not all exit at once. */
export function workerLifeSec(id: string, lifeSec: number): number {
    const random = createHash("sha256").update(id).digest().readUInt16BE() / 2 ** 16;
    return Math.max(1, Math.round(lifeSec * (1 - LIFE_SPREAD * random)));
}

interface Variable {
    readonly name: string;
    readonly value: string;
}

function environmentVariables(config: Config, project: string, ofWorker: object): Variable[] {
    const values = {
        WORKER_HOST_CACHE: config.hostCache,
        WORKER_PASSWORD_FILE: config.passwordFileOnAgents,
        WORKER_AUTHORITIES_FILE: config.authoritiesFileOnAgents,
        ...config.environment,
        ...ofWorker,
        WORKER_ENVIRONMENT: describeWorkerEnvironment(config, project).digest,
    };
    return Object.entries(omitUndefined(values)).map(([name, value]) => ({ name, value }));
}

function containerOf(
    container: Config["container"],
    { volumes, passwordFileOnAgents, authoritiesFileOnAgents, hostCache, setsDockerUser }: Config,
    mountsTmp: boolean,
): object | undefined {
    const readMounts = [passwordFileOnAgents, authoritiesFileOnAgents && dirname(authoritiesFileOnAgents)].flatMap(
        (path) => (path === undefined ? [] : { host_path: path, container_path: path, mode: "RO" as const }),
    );
    const cacheMount =
        hostCache === undefined ? [] : [{ host_path: hostCache, container_path: hostCache, mode: "RW" as const }];
    // Mesos takes a relative path from the sandbox, and creates it for the task's user (isolators/volume/sandbox_path.cpp).
    const tmp = mountsTmp ? [{ host: "tmp", container: "/tmp", readOnly: false }] : [];
    return containerInfo(
        container && { ...container, setsDockerUser },
        [...tmp, ...volumes],
        [...readMounts, ...cacheMount],
    );
}

/** The workers' user, password and cache in place of the site's. */
const withOwn = (config: Config, { user, passwordFileOnAgents, hostCache }: OwnWorkers): Config => ({
    ...config,
    user,
    passwordFileOnAgents,
    hostCache: config.hostCache && hostCache,
});

/** @param delaySec before the worker connects */
export function describeWorkerTask(
    id: string,
    project: string,
    size: Size,
    siteConfig: Config & { readonly lacksMounts?: boolean },
    manager: Manager,
    delaySec = 0,
): TaskDescription {
    const own = manager.declared?.own;
    const config = own === undefined ? siteConfig : withOwn(siteConfig, own);
    const { system } = manager;
    // vine_worker deletes the folder that it is given; work_queue_worker creates its own in there.
    const workspace = system === "TaskVine" ? "workspace" : ".";
    const incompatible = incompatibleReleases(manager).join(" ");
    const life = config.lifeSec === undefined ? "" : String(workerLifeSec(id, config.lifeSec));
    const scripts = parseWorkerId(id)?.canFinish === true ? SCRIPTS.finishing : SCRIPTS.other;
    const { container } = chooseWorkerProgram(config, project, system);
    // Docker gives a container its own /tmp, and would create the sandbox's folder for root.
    const tmp = container?.containerizer === "docker" ? "/tmp" : "tmp";
    const isForJobs = isSizeOfJob(size.name);
    const ofWorker = isForJobs ? { WORKER_ID: id, WORKER_SIZE: size.name, WORKER_TMP: tmp } : {};
    const words = [
        ...[life, workspace, incompatible],
        ...[String(config.idleSec + HUNG_SEC + Math.ceil(delaySec)), String(delaySec), own?.passwordFileOnAgents ?? ""],
        ...workerArguments(project, size, config, manager),
    ];
    return {
        name: `worker ${size.name} for ${project}`,
        command: {
            // Without a shell, Docker's containerizer would append the words to the image's entry point (src/docker/docker.cpp).
            shell: true,
            value: `${scripts} ${words.map(quoteForShell).join(" ")}`,
            user: config.user,
            environment: { variables: [...environmentVariables(config, project, ofWorker), NOTICE_SETTINGS.variable] },
        },
        kill_policy: NOTICE_SETTINGS.killPolicy,
        labels: {
            labels: [
                { key: "work-queue-project", value: project },
                { key: "work-queue-size", value: size.name },
            ],
        },
        container: containerOf(container, config, isForJobs && tmp === "tmp" && siteConfig.lacksMounts !== true),
    };
}

/** Explains why instances that Marathon has started do not serve. */
import { formatCount, summarizeNames } from "../../../common/wording";
import { formatMoment } from "../../observe/amounts";
import type { Reason } from "../answer";

/** An instance that Marathon has started. */
export interface Instance {
    readonly state: "starting" | "running" | "unreachable" | "ended";
    readonly host: string;
    /** @default - unknown */
    readonly agentId?: string;
    /** The agent that has its persistent volumes. @default - it has none */
    readonly volumeAgentId?: string;
    /** Mount points above its persistent volumes on which nothing is mounted. @default - unknown */
    readonly missingMounts?: readonly string[];
    /** Whether it has the newest configuration. */
    readonly isNewest: boolean;
    /** `unknown`: no check has passed or failed yet. `unchecked`: it has no health check. */
    readonly health: "healthy" | "unhealthy" | "unknown" | "unchecked";
    /** Why the last health check failed. */
    readonly healthCause?: string;
    /** Why the readiness check does not pass. @default - it passes, or there is none */
    readonly notReady?: string;
    /** When the state began, as the server writes it. */
    readonly since: string | undefined;
}

export const isReady = ({ state, health, notReady }: Instance): boolean =>
    state === "running" && (health === "healthy" || health === "unchecked") && notReady === undefined;

interface GroupText extends Pick<Reason, "code" | "fix"> {
    /** What follows the names of the hosts, for one instance and for several. */
    readonly verbs: readonly [string, string];
    readonly rest: string;
    readonly evidence?: readonly (string | undefined)[];
}

/** One reason for all instances in the same trouble. */
function explainGroup(group: readonly Instance[], { code, verbs, rest, evidence = [], fix }: GroupText): Reason[] {
    if (group.length === 0) return [];
    const hosts = summarizeNames([...new Set(group.map(({ host }) => host))]);
    const verb = verbs[group.length === 1 ? 0 : 1];
    return [
        {
            code,
            text: `${formatCount(group.length, "instance")} on ${hosts} ${verb} ${rest}.`,
            evidence: [...new Set(evidence.filter((text) => text !== undefined))],
            fix,
        },
    ];
}

/** Whether another agent has taken the place of the one that had its volumes. */
export const hasLostVolumes = (
    { state, host, volumeAgentId }: Instance,
    agents: readonly { readonly id: string; readonly hostname: string }[],
): boolean =>
    state !== "running" &&
    Boolean(volumeAgentId) &&
    agents.some(({ hostname }) => hostname === host) &&
    agents.every(({ id }) => id !== volumeAgentId);

export const lacksDisk = ({ missingMounts = [] }: Instance): boolean => missingMounts.length > 0;

export const explainMissingDisks = (instances: readonly Instance[]): Reason[] =>
    explainGroup(instances, {
        code: "mount",
        verbs: ["waits", "wait"],
        rest: "for a disk that is not mounted; the persistent volumes may well be intact",
        evidence: instances.flatMap(({ host, missingMounts = [] }) =>
            missingMounts.map((path) => `${host}: nothing is mounted on ${path}`),
        ),
        fix: "stop the agent if it runs, mount the disk, and run `up --refresh` (docs/runbooks/power-cut.md)",
    });

/** @param dataName the entry of `backup.data` that saves the volumes */
export const explainLostVolumes = (instances: readonly Instance[], dataName: string | undefined): Reason[] =>
    explainGroup(instances, {
        code: "volumeLost",
        verbs: ["waits", "wait"],
        rest: "for persistent volumes that were lost with the former agent: the host's new agent does not have them",
        evidence: instances
            .filter(({ missingMounts }) => missingMounts === undefined)
            .map(
                ({ host }) =>
                    `${host} could not be asked for its mounts: check first that none of its disks is missing`,
            ),
        fix:
            dataName === undefined
                ? "no backup has them (`backup.data`); to start on empty ones, wipe the instance (docs/runbooks/storage.md)"
                : `pulumi-mesos restore --data ${dataName}`,
    });

export function explainInstances(instances: readonly Instance[]): Reason[] {
    const running = instances.filter(({ state }) => state === "running");
    const failing = running.filter(({ health }) => health === "unhealthy");
    const unready = running.filter(({ notReady }) => notReady !== undefined);
    const unchecked = running.filter(({ health }) => health === "unknown");
    const starting = instances.filter(({ state }) => state === "starting");
    return [
        ...explainGroup(
            instances.filter(({ state }) => state === "unreachable"),
            {
                code: "unreachable",
                verbs: ["is", "are"],
                rest: "out of reach: the agent does not answer",
                fix: "ask `why` about the agent; `unreachableStrategy` decides when a replacement starts",
            },
        ),
        ...explainGroup(failing, {
            code: "health",
            verbs: ["fails", "fail"],
            rest: "the health check",
            evidence: failing.map(({ healthCause }) => healthCause),
            fix: "check that the program listens on the port and path of `healthChecks`",
        }),
        ...explainGroup(unready, {
            code: "readiness",
            verbs: ["does", "do"],
            rest: "not pass the readiness check",
            evidence: unready.map(({ notReady }) => notReady),
            fix: "compare the answer with the one that `readinessChecks` expects",
        }),
        ...explainGroup(unchecked, {
            code: "healthPending",
            verbs: ["has", "have"],
            rest: "not passed a health check yet",
            evidence: unchecked.map(({ since }) => `running since ${formatMoment(since)}`),
            fix: "wait: a failure counts only after the check's `gracePeriodSeconds`",
        }),
        ...explainGroup(starting, {
            code: "starting",
            verbs: ["is", "are"],
            rest: "starting",
            evidence: starting.map(({ since }) => `since ${formatMoment(since)}`),
            fix: "wait: the agent fetches files and the image; if that takes long, look at its log",
        }),
    ];
}

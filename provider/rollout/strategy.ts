/** What a tier's rollout must know about the service that it changes. One implementation per kind of service. */
import { sshAddressOf } from "../../clients/ssh/connection";
import type { Agent } from "../../clients/mesos/client";
import { endWaitIfCancelled } from "../../common/cancellation";
import { type Clock } from "../../common/clock";
import { HostError } from "../../common/errors";
import type { Issue } from "../../common/issue";
import { waitFor } from "../../common/poll";
import type { Service } from "../../site/plan/types";
import { type HostConfigInputs, planRestarts } from "../host/config";
import type { Observation } from "../host/inspect";
import type { Candidate, Role } from "./order";

/** A host that was inspected and is ready to be changed. */
export interface PreparedHost extends Candidate {
    readonly config: HostConfigInputs;
    /** The previous inputs; undefined for a new host. */
    readonly before: HostConfigInputs | undefined;
    readonly seen: Observation;
    /** Differences from the plan, one line each. */
    readonly drift: readonly string[];
    /** For a host that is removed: it will be created again on another machine. @default false */
    readonly comesBack?: boolean;
    /** It is being removed and does not answer. @default false */
    readonly isUnreachable?: boolean;
    /** @throws {HostError} when its service keeps ending. @default - not watched */
    readonly checkRestarts?: () => Promise<void>;
    readonly info: (line: string) => void;
    readonly warn: (line: string) => void;
}

/** What the cluster reports about a host's service. */
export interface ObservedService {
    readonly service: Service;
    /** Differences from the plan, one line each. */
    readonly drift: readonly string[];
}

export interface PostponedChanges {
    readonly config: HostConfigInputs;
    /** One line each. */
    readonly reasons: readonly string[];
}

/** What is optional does nothing by default. */
export interface Strategy {
    /** The members depend on each other: an error on one host stops the whole batch. */
    readonly isQuorum: boolean;
    /** The current role of each host, by name. */
    readRoles(configs: readonly HostConfigInputs[]): Promise<ReadonlyMap<string, Role>>;
    planWaves(batch: readonly PreparedHost[]): Promise<PreparedHost[][]>;
    /**
     * Runs just before a host is changed: checks that it may go down now, and empties it if necessary.
     *
     * @returns paths to remove while its service is stopped
     * @throws {UserError} when it must not be changed now
     */
    prepareChange?(host: PreparedHost): Promise<readonly string[]>;
    /**
     * Keeps new tasks away from an agent that is removed later.
     *
     * @param keptApps an update of one of these could not finish without the agent of its volume, so that agent stays open
     * @returns whether it did
     */
    closeAgent?(config: HostConfigInputs, keptApps: readonly string[]): Promise<boolean>;
    /** Ends the tasks of an agent, and keeps new ones away until it is found healthy. */
    drainAgent?(host: PreparedHost): Promise<void>;
    /** @throws {HostError} when the host is not healthy in time */
    waitUntilHealthy(host: PreparedHost): Promise<void>;
    /**
     * Runs before hosts leave the tier: empties them.
     *
     * @param successors the servers that the program still declares. @default - none
     * @returns why a host must stay, by name
     */
    prepareRemoval?(
        leaving: readonly PreparedHost[],
        successors?: readonly HostConfigInputs[],
    ): Promise<ReadonlyMap<string, Error>>;
    /**
     * Keeps servers that were removed while they were out of reach from taking part again.
     *
     * @param successor one of the servers that stay
     * @returns false if that is not possible. @default - they do no harm
     */
    lockOut?(successor: HostConfigInputs): Promise<boolean>;
    /** Locks the old password for ZooKeeper out. @param last the member that got the new one last */
    finishPasswordChange?(last: PreparedHost): Promise<void>;
    /** Paths to put aside when the service is removed, so that a later service does not find them. */
    obsoletePaths?(host: PreparedHost, leaving: readonly PreparedHost[]): readonly string[];
    /** Runs after a host's service was removed. */
    finishRemoval?(host: PreparedHost): Promise<void>;
    /**
     * What the cluster knows about a host's service and the host itself does not.
     *
     * @throws {UserError} when the cluster does not answer
     */
    observeService?(config: HostConfigInputs): Promise<ObservedService>;
    /** Reasons in the cluster's current state against a change; none while it does not answer. */
    findObjections?(config: HostConfigInputs, before: HostConfigInputs): Promise<readonly Issue[]>;
    /** Why the quorum cannot do without this member while its machine is replaced. */
    refuseAbsence?(config: HostConfigInputs): Promise<Error | undefined>;
    /** The cluster's agents, as of a few seconds ago. */
    listAgentsCached?(config: HostConfigInputs): Promise<readonly Agent[]>;
    /** The change without the parts that must wait, and why these wait. @default - everything is changed at once */
    postponeChanges?(config: HostConfigInputs, before: HostConfigInputs): Promise<PostponedChanges>;
    /**
     * The error with which the rollout would refuse to restart this host.
     *
     * @param repaired hosts that the run changes, and that serve afterwards
     */
    findRefusal?(
        config: HostConfigInputs,
        before: HostConfigInputs,
        roles: ReadonlyMap<string, Role>,
        repaired: ReadonlySet<string>,
    ): HostError | undefined;
    /** Why the whole tier is out of service for a moment; undefined when it is not. */
    describeOutage?(config: HostConfigInputs, before: HostConfigInputs): string | undefined;
    /** What will happen to this host, in one line for the preview. @default - which units restart */
    previewChange?(config: HostConfigInputs, before: HostConfigInputs): string;
}

/** One line for each unit that a change restarts, and why. @param effect what that means for tasks, after a comma or a space */
export const describeRestarts = (config: HostConfigInputs, before: HostConfigInputs, effect = ""): string[] =>
    planRestarts(before, config).map(({ unit, because }) => `restarts ${unit}${effect} (${because.join(", ")})`);

export const joinPreview = (lines: readonly string[]): string =>
    lines.length === 0 ? "no service restarts" : lines.join("; ");

/** Like {@link waitFor}, for the time that a changed host has to become healthy. It ends early for a service that keeps ending. */
export function waitForHost<T>(
    { config, checkRestarts }: PreparedHost,
    probe: () => Promise<T | undefined>,
    createError: () => Error,
    clock: Clock,
): Promise<T> {
    const probeOrFail = async (): Promise<T | undefined> => {
        const value = await probe();
        if (value !== undefined) return value;
        endWaitIfCancelled(`${config.host} has been changed, but is not healthy yet`);
        await checkRestarts?.();
        return undefined;
    };
    return waitFor(probeOrFail, config.rollout.healthTimeoutSec, createError, { clock });
}

/** The error of a service that is not healthy in time, with the command that shows its log. */
export const healthError = ({ host, connection, units }: HostConfigInputs, reason: string): HostError =>
    new HostError(
        host,
        "health",
        reason,
        `look at its log: ssh ${sshAddressOf(connection)} journalctl -u ${Object.keys(units).join(" -u ")}`,
    );

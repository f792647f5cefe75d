/** One service on one host: its files, packages and units, rolled out with the rest of its tier. */
import type { Ssh } from "../../clients/ssh/ssh";
import { firstLine, HostError } from "../../common/errors";
import { formatIssues, type Issue, makeIssue } from "../../common/issue";
import { type Json, UNKNOWN } from "../../common/json";
import { classifyAgentChange } from "../../site/change/agentChange";
import { checkAuthenticationStep } from "../../site/change/authenticationChange";
import { checkMasterChange } from "../../site/change/masterChange";
import { checkSchedulerChange } from "../../site/change/schedulerChange";
import { checkSecretsTogether } from "../../site/change/secretChange";
import { checkTlsStep, mesosLadder, zookeeperLadder } from "../../site/change/tlsChange";
import { checkVersionChange } from "../../site/change/versionChange";
import { findAgentCause } from "../../site/change/volumes/risks";
import { checkZooKeeperChange } from "../../site/change/zookeeperChange";
import type { TurnFact } from "../facts";
import { type HostConfigInputs, isControlOnly, parseHostConfig, withPreviousAccess } from "../host/config";
import { findDrift, inspectHost, type Observation } from "../host/inspect";
import { readObservedInputs } from "../host/observedInputs";
import { checkDocker, findPreflightFaults } from "../host/preflight";
import type { Request } from "../rollout/batch";
import { describeRestarts, joinPreview, type ObservedService, type Strategy } from "../rollout/strategy";
import type { Tier } from "../rollout/tier";
import { describeTurn } from "../rollout/turn";
import { mayDeleteVolumes, type VolumeLossError } from "../volumes/consent";
import { type Difference, findDifferences, type Properties } from "../wire";
import {
    checkThat,
    type Context,
    type DiffResult,
    InitError,
    isLossConfirmed,
    type ResourceType,
    type State,
    warnKeptAsRecorded,
} from "./resource";

export interface HostConfigDependencies {
    readonly ssh: Ssh;
    /** The same object for every host of a tier. */
    tier(config: HostConfigInputs): Tier;
    strategy(config: HostConfigInputs): Strategy;
    /** The host's place in its tier's rollout, for a preview; undefined unless it is a member of a quorum that restarts. */
    previewOrder(config: HostConfigInputs, before: HostConfigInputs): Promise<TurnFact | undefined>;
}

/**
 * A value that a preview does not know yet is usually the old one, because secrets are generated once. Files are the exception: what
 * changes in them must be shown.
 */
function ignoreUnknown(changes: readonly Difference[], after: Properties): Difference[] {
    return changes.filter(({ path }) => {
        const value = path.reduce<unknown>((inner, key) => (inner as Properties | undefined)?.[key], after);
        return value !== UNKNOWN || path[0] === "files";
    });
}

/** Outputs before the host was inspected: unknown in a preview, empty after a failed creation. */
function outputsBefore({ host, connection }: HostConfigInputs, preview: boolean): Properties {
    const unseen = preview ? UNKNOWN : "";
    // In a preview of a new machine the whole connection is unknown.
    const { address = unseen } = connection as Partial<HostConfigInputs["connection"]>;
    return { host, address, system: unseen, packages: preview ? UNKNOWN : {} };
}

const outputsAfter = (config: HostConfigInputs, seen: Observation | undefined): Properties =>
    seen === undefined
        ? outputsBefore(config, true)
        : {
              host: config.host,
              address: config.connection.address,
              system: seen.osName,
              packages: { ...seen.packages },
          };

/** A new zone means a new machine, which must never happen by accident. */
function checkZone(before: HostConfigInputs, after: HostConfigInputs): Issue[] {
    const [from, to] = [before.machine?.zone, after.machine?.zone];
    if (from === undefined || to === undefined || from === to || isLossConfirmed(after)) return [];
    return [
        makeIssue(
            "ZONE_MOVES",
            `hosts, zone of ${after.host}`,
            `the machine would move from ${from} to ${to}, which means a new machine there`,
            {
                value: to,
                allowed: from,
                fix: `give a list for new hosts the number that it begins at, zone: { 1: [...], N: [...] }; to move the host all the same, confirm: ${after.cluster}`,
            },
        ),
    ];
}

/** Changes of a service that must not be made. */
function checkServiceChange(before: HostConfigInputs, after: HostConfigInputs): Issue[] {
    const [old, service] = [before.service, after.service];
    const confirmed = isLossConfirmed(after);
    if (service.kind === "zookeeper" && old.kind === "zookeeper") {
        // A single member has nobody to connect to.
        const isSingle = old.members.length === 1 || service.members.length === 1;
        const tls = isSingle ? [] : checkTlsStep(zookeeperLadder, old.tlsMode, service.tlsMode);
        return [...tls, ...checkZooKeeperChange(old.members, service.members, confirmed)];
    }
    if (service.kind === "mesosMaster" && old.kind === "mesosMaster")
        return [
            ...checkTlsStep(mesosLadder, old.tlsMode, service.tlsMode),
            ...(confirmed ? [] : checkAuthenticationStep(old, before.files, after.files)),
            ...checkMasterChange(old, service, confirmed),
        ];
    if (service.kind === "mesosAgent" && old.kind === "mesosAgent")
        return [
            ...checkTlsStep(mesosLadder, old.tlsMode, service.tlsMode),
            ...checkSecretsTogether(before.files, after.files, classifyAgentChange(old, service).kind === "drains"),
        ];
    if ("frameworkName" in service && "frameworkName" in old) return checkSchedulerChange(old, service, confirmed);
    return [];
}

function checkChange(before: HostConfigInputs, after: HostConfigInputs): Issue[] {
    const issues = [...checkZone(before, after), ...checkVersionChange(before, after, isLossConfirmed(after), UNKNOWN)];
    return issues.length > 0 ? issues : checkServiceChange(before, after);
}

/** Whether the machine is about to be replaced: the new instance is unknown until the old one is deleted. */
function isMachineReplaced(before: Properties, after: Properties): boolean {
    const instanceOf = ({ machine }: Properties): Json | undefined =>
        machine === UNKNOWN ? UNKNOWN : (machine as Properties | undefined)?.["instance"];
    const old = instanceOf(before);
    return old !== undefined && old !== UNKNOWN && instanceOf(after) === UNKNOWN;
}

export function hostConfigType(dependencies: HostConfigDependencies): ResourceType {
    /** URNs of hosts whose machine is replaced in this run: what is deleted now will be created again. */
    const returning = new Set<string>();

    const createRequest = (config: HostConfigInputs, context: Context): Omit<Request, "kind"> => ({
        config,
        confirmed: isLossConfirmed(config),
        info: (line) => context.log("info", `${config.host}: ${line}`),
        warn: (line) => context.log("warning", `${config.host}: ${line}`),
    });

    /** Without the masters only the host itself can be checked. */
    async function observeService(config: HostConfigInputs, context: Context): Promise<ObservedService> {
        try {
            const observed = await dependencies.strategy(config).observeService?.(config);
            return observed ?? { service: config.service, drift: [] };
        } catch (error) {
            const message = `${config.host}: checked without the masters: ${firstLine(error)}`;
            context.log("warning", message, { kind: "unreadable" });
            return { service: config.service, drift: [] };
        }
    }

    /** Only a warning: a setup script may install Docker before the agent's turn. */
    async function previewDocker(config: HostConfigInputs, before: HostConfigInputs): Promise<string[]> {
        if (config.preflight.docker === undefined || before.preflight.docker !== undefined) return [];
        const seen = await inspectHost(dependencies.ssh, { ...before, preflight: config.preflight }, "preview").catch(
            () => undefined,
        );
        return seen === undefined ? [] : checkDocker(config, seen);
    }

    async function refuseVolumeLoss(previous: Properties, inputs: Properties): Promise<VolumeLossError | undefined> {
        const [before, config] = [parseHostConfig(previous), parseHostConfig(inputs)];
        if (before.service.kind !== "mesosAgent" || config.service.kind !== "mesosAgent" || isLossConfirmed(config))
            return undefined;
        const cause = isMachineReplaced(previous, inputs)
            ? `the machine of ${config.host} is replaced`
            : findAgentCause(before, config);
        return cause === undefined ? undefined : dependencies.strategy(before).refuseVolumeLoss?.(before, cause);
    }

    return {
        async check(inputs, previous, context) {
            if (previous === undefined) return [];
            const [before, config] = [parseHostConfig(previous), parseHostConfig(inputs)];
            const issues = checkChange(before, config);
            if (issues.length === 0 && !isLossConfirmed(config))
                issues.push(...((await dependencies.strategy(config).findObjections?.(config, before)) ?? []));
            if (issues.length > 0) {
                dependencies.tier(config).noteRefusal(config.host);
                return checkThat(false, "", `refused; the host was not changed\n${formatIssues(issues)}`);
            }
            const refusal = await refuseVolumeLoss(previous, inputs);
            if (refusal !== undefined) {
                // People get the message as the failure.
                context.log("debug", refusal.message, {
                    kind: "volumeLoss",
                    isConfirmed: false,
                    losses: [refusal.loss],
                });
                return checkThat(false, "", refusal.message);
            }
            const postponed = await dependencies.strategy(config).postponeChanges?.(config, before);
            if (postponed === undefined || postponed.config === config) return [];
            for (const reason of postponed.reasons) context.log("warning", `${config.host}: ${reason}`);
            return { failures: [], inputs: postponed.config as unknown as Properties };
        },

        diff(before, after, { urn }): DiffResult {
            if (isMachineReplaced(before, after)) {
                // The service must be removed from the old machine first, and an agent drained.
                returning.add(urn);
                const path = ["machine"];
                return { changes: [{ path, kind: "update" }], replaces: [path], deleteBeforeReplace: true };
            }
            const changes = findDifferences(before, after).filter(({ path }) => !isControlOnly(path));
            return { changes: ignoreUnknown(changes, after) };
        },

        async create(inputs, preview, context): Promise<State> {
            const config = parseHostConfig(inputs);
            const id = `${config.rollout.tier}/${config.host}`;
            if (preview) return { id, outputs: outputsBefore(config, true) };
            try {
                const request = { kind: "converge" as const, ...createRequest(config, context) };
                return { id, outputs: outputsAfter(config, await dependencies.tier(config).submit(request)) };
            } catch (error) {
                if (error instanceof HostError && error.mayHaveChanged)
                    throw new InitError(error.message, { id, outputs: outputsBefore(config, false) });
                throw error;
            }
        },

        async update(id, previous, inputs, preview, context): Promise<State> {
            const config = withPreviousAccess(parseHostConfig(inputs), parseHostConfig(previous));
            const before = withPreviousAccess(parseHostConfig(previous), parseHostConfig(inputs));
            const request = createRequest(config, context);
            if (preview) {
                for (const line of await previewDocker(config, before)) request.warn(line);
                const turn = await dependencies.previewOrder(config, before);
                const change = dependencies.strategy(config).previewChange?.(config, before);
                const effect = change ?? joinPreview(describeRestarts(config, before));
                const order = turn === undefined ? "" : `; ${describeTurn(turn)}`;
                context.log("info", `${config.host}: ${effect}${order}`, turn);
                return { id, outputs: outputsBefore(config, true) };
            }
            const seen = await dependencies.tier(config).submit({ kind: "converge", before, ...request });
            return { id, outputs: outputsAfter(config, seen) };
        },

        async read(id, inputs, outputs, context): Promise<State> {
            const config = parseHostConfig(inputs);
            const { warn } = createRequest(config, context);
            const seen = await inspectHost(dependencies.ssh, config, "refresh").catch((error: unknown) => {
                if (!(error instanceof HostError) || config.machine === undefined) throw error;
                // Nova knows whether the machine still exists, and the next update creates a lost one again.
                warnKeptAsRecorded(context, error, config.host);
                return undefined;
            });
            if (seen === undefined) return { id, inputs, outputs };
            const { service, drift } = await observeService(config, context);
            for (const line of [...findDrift(config, seen), ...drift, ...findPreflightFaults(config, seen)]) warn(line);
            return {
                id,
                outputs: outputsAfter(config, seen),
                inputs: { ...readObservedInputs(config, seen), service } as unknown as Properties,
            };
        },

        async delete(_id, inputs, _outputs, context): Promise<void> {
            const config = parseHostConfig(inputs);
            const comesBack = returning.delete(context.urn);
            if (!mayDeleteVolumes(config)) {
                const refusal = await dependencies
                    .strategy(config)
                    .refuseVolumeLoss?.(config, `the agent on ${config.host} is removed`);
                if (refusal !== undefined) throw refusal;
            }
            await dependencies.tier(config).submit({ kind: "remove", comesBack, ...createRequest(config, context) });
        },
    };
}

/** One service on one host: its files, packages and units, rolled out with the rest of its tier. */
import { isDeepStrictEqual } from "node:util";
import type { Ssh } from "../../clients/ssh/ssh";
import { firstLine, HostError, HostUnreachableError } from "../../common/errors";
import { formatIssues } from "../../common/issue";
import { UNKNOWN } from "../../common/json";
import { contentDigest } from "../../common/programMark";
import { isRunFor, readRunContext } from "../../common/runContext";
import { findAgentCause } from "../../site/change/volumes/risks";
import { hasServed } from "../../site/deployed/established";
import { placeOf } from "../../site/plan/hostSpec";
import type { TurnFact } from "../facts";
import { listOtherConnections } from "../functions/checkHosts";
import { noteRefreshed } from "../functions/listRefreshed";
import { hasConsent } from "../gate/consent";
import type { EmptyQuorumGate } from "../gate/emptyQuorum";
import { type Gate } from "../gate/gate";
import type { UpdateGate } from "../gate/unfinishedUpdates";
import {
    type HostConfigInputs,
    isControlOnly,
    parseHostConfig,
    planRestarts,
    withCurrentAccess,
    withInstalledVersions,
    withPreviousAccess,
} from "../host/config";
import { checkDockerVersion } from "../host/dockerVersion";
import {
    findDrift,
    findLostSteps,
    findUnreachable,
    inspectHost,
    listDueRestarts,
    type Observation,
} from "../host/inspect";
import type { ReadStatus } from "../host/lostWork";
import { readObservedInputs } from "../host/observedInputs";
import { findPreflightFaults } from "../host/preflight";
import type { Request } from "../rollout/batch";
import { PresentAccess } from "../rollout/presentAccess";
import { isRemedy } from "../rollout/remedy";
import { describeRestarts, joinPreview, type ObservedService, type Strategy } from "../rollout/strategy";
import type { Tier } from "../rollout/tier";
import { describeTurn } from "../rollout/turn";
import { describePending, mayBeCreatedLater, withDeclaredOffline } from "../rollout/unreachable";
import { findDifferences, type Properties } from "../wire";
import { checkChange } from "./hostChecks";
import { previewDocker, previewFlavour, previewLostWork, previewMovedWork } from "./hostPreview";
import { ignoreUnknown, isExporterList, isMachineReplaced, outputsAfter, outputsBefore } from "./hostProperties";
import {
    refuseUnless,
    type Context,
    type DiffResult,
    InitError,
    type ResourceType,
    type State,
    warnKeptAsRecorded,
} from "./resource";

export interface HostConfigDependencies {
    readonly ssh: Ssh;
    readonly gate: Gate;
    /** @default - Marathon is not asked */
    readonly updates?: UpdateGate;
    /** The same object for every host of a tier. */
    tier(config: HostConfigInputs): Tier;
    strategy(config: HostConfigInputs): Strategy;
    startGate(config: HostConfigInputs): EmptyQuorumGate;
    /**
     * The host's place in its tier's rollout, for a preview; undefined unless it is a member of a quorum that restarts.
     *
     * @throws {HostError} when the rollout would refuse the change
     */
    previewOrder(config: HostConfigInputs, before: HostConfigInputs): Promise<TurnFact | undefined>;
}

const idOf = ({ rollout, host }: HostConfigInputs): string => `${rollout.tier}/${host}`;

const describePlace = (config: HostConfigInputs): string =>
    JSON.stringify([placeOf(config), Object.keys(config.units).sort()]);

/** @param readStatus for previews; by default, the number of running jobs is unknown */
export function hostConfigType(dependencies: HostConfigDependencies, readStatus?: ReadStatus): ResourceType {
    const { gate } = dependencies;
    /** Ids of the services that the program declares, by URN. The engine checks no resource in a `destroy`. */
    const declared = new Map<string, string>();

    /** Where they run. */
    const places = new Set<string>();
    const access = new PresentAccess();
    /** In a review: why the refresh could not read a registered host, by URN. */
    const failures = new Map<string, unknown>();
    const createRequest = (config: HostConfigInputs, context: Context): Omit<Request, "kind"> => ({
        config,
        info: (line) => context.log("info", `${config.host}: ${line}`),
        warn: (line) => context.log("warning", `${config.host}: ${line}`),
    });

    const noteUnchanged = (config: HostConfigInputs): void => dependencies.tier(config).noteUnchanged(config.host);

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

    async function refuseVolumeLoss(
        config: HostConfigInputs,
        before: HostConfigInputs,
        context: Context,
    ): Promise<Error | undefined> {
        if (
            before.service.kind !== "mesosAgent" ||
            config.service.kind !== "mesosAgent" ||
            hasConsent(config, "volumes", config.host)
        )
            return undefined;
        const cause = findAgentCause(before, config);
        return cause === undefined ? undefined : gate.previewVolumeLoss(before, cause, context);
    }

    /**
     * Lets the run go on without a host that is out of reach. The members of a quorum change together or not at all.
     *
     * @returns the reason
     * @throws the error, if it is another one or the change cannot wait
     */
    function leavePending(request: Pick<Request, "config" | "before">, error: unknown, context: Context): string {
        const { config, before } = request;
        const isUntouched = error instanceof HostUnreachableError && error.step === "preflight";
        const mayWait = before !== undefined || mayBeCreatedLater(config);
        const needsAll = dependencies.strategy(config).isQuorum && !isRemedy(config, before);
        if (!isUntouched || !mayWait || needsAll) throw error;
        dependencies.tier(config).unreachable.tolerate(config, error);
        context.log("warning", describePending(config, before, error.reason), { kind: "pending" });
        return error.reason;
    }

    function previewStart(
        config: HostConfigInputs,
        before: HostConfigInputs | undefined,
        context: Context,
    ): Promise<void> {
        const { warn } = createRequest(config, context);
        return dependencies.startGate(config).preview({ config, before, warn }, dependencies.strategy(config));
    }

    /** Says what `up` will do. @throws {HostError} when it will refuse the change */
    async function previewUpdate(config: HostConfigInputs, before: HostConfigInputs, context: Context): Promise<void> {
        const strategy = dependencies.strategy(config);
        if (
            failures.has(context.urn) &&
            config.offline !== true &&
            isDeepStrictEqual(config.connection, before.connection)
        ) {
            const error = failures.get(context.urn);
            if (!(error instanceof HostUnreachableError)) throw error;
            if (!strategy.isQuorum) dependencies.tier(config).unreachable.tolerate(config, error);
        }
        const reason = strategy.isQuorum ? undefined : dependencies.tier(config).unreachable.findReason(config);
        if (reason !== undefined) {
            context.log("warning", describePending(config, before, reason), { kind: "pending" });
            return;
        }
        const warnings = [
            ...(await previewDocker(dependencies.ssh, config, before)),
            ...(await previewFlavour(dependencies.ssh, config, before)),
        ];
        warnings.push(...(await checkDockerVersion(dependencies.ssh, config, before)));
        for (const line of warnings) context.log("warning", `${config.host}: ${line}`);
        let turn: TurnFact | undefined;
        try {
            turn = await dependencies.previewOrder(config, before);
        } catch (error) {
            if (!(error instanceof HostUnreachableError)) throw error;
            context.log("warning", describePending(config, before, error.reason), { kind: "pending" });
            context.log(
                "warning",
                `${config.host}: without this master, the others may have no quorum while they restart; tasks keep running`,
            );
            return;
        }
        if (planRestarts(before, config).length > 0) {
            await previewStart(config, before, context);
            // A server that a refresh has found stopped is only started.
            const isRunning = Object.values(before.units).every(({ active }) => active);
            if (isRunning && !isRemedy(config, before))
                await dependencies.updates?.preview({ ...createRequest(config, context), before });
        }
        const effect = strategy.previewChange?.(config, before) ?? joinPreview(describeRestarts(config, before));
        const outage = strategy.describeOutage?.(config, before);
        const order = turn === undefined ? "" : `; ${describeTurn(turn)}`;
        if (outage === undefined) context.log("info", `${config.host}: ${effect}${order}`, turn);
        else context.log("warning", `${config.host}: ${effect}; ${outage}`, { kind: "outage" });
        await previewLostWork(before, config, readStatus, context);
    }

    /** @returns undefined for a host that is kept as recorded */
    async function refreshHost(config: HostConfigInputs, context: Context): Promise<Observation | undefined> {
        try {
            return await inspectHost(dependencies.ssh, config, "refresh");
        } catch (error) {
            // Nova knows whether a machine still exists, and the next update creates a lost one again.
            const isMachine = error instanceof HostError && config.machine !== undefined;
            if (!isMachine) {
                if (isRunFor("review") && config.offline !== true) failures.set(context.urn, error);
                const mustAnswer = readRunContext().unreachable === "fail" && config.offline !== true;
                if (!(error instanceof HostUnreachableError) || mustAnswer) throw error;
                const { unreachable } = dependencies.tier(config);
                if (readRunContext().unreachable === "keep") unreachable.note(config, error);
                else unreachable.tolerate({ ...config, awaitsSetup: false }, error);
            }
            warnKeptAsRecorded(context, error);
            return undefined;
        }
    }

    return {
        async check(inputs, previous, context) {
            const config = parseHostConfig(inputs);
            declared.set(context.urn, idOf(config));
            access.note(config);
            if (config.machine === undefined) places.add(describePlace(config));
            dependencies.tier(config).noteDeclared(config);
            dependencies.startGate(config).noteDeclared(config);
            if (previous === undefined) return [];
            const before = parseHostConfig(previous);
            const issues = checkChange(before, config);
            if (issues.length === 0)
                issues.push(...((await dependencies.strategy(config).findObjections?.(config, before)) ?? []));
            if (issues.length > 0) {
                dependencies.tier(config).noteRefusal(config.host);
                return refuseUnless(false, `refused; the host was not changed\n${formatIssues(issues)}`);
            }
            const refusal = await refuseVolumeLoss(config, before, context);
            if (refusal !== undefined) return refuseUnless(false, refusal.message);
            const postponed = await dependencies.strategy(config).postponeChanges?.(config, before);
            if (postponed === undefined || postponed.config === config) return [];
            for (const reason of postponed.reasons)
                context.log("warning", `${config.host}: ${reason}`, { kind: "laterRun" });
            return { failures: [], inputs: postponed.config as unknown as Properties };
        },

        diff(before, after, { urn, isIncomplete }): DiffResult {
            if (isMachineReplaced(before, after)) {
                // The service must be removed from the old machine first, and an agent drained.
                gate.noteReplaced(urn, parseHostConfig(before));
                const path = ["machine"];
                return { changes: [{ path, kind: "update" }], replaces: [path], deleteBeforeReplace: true };
            }
            const differences = findDifferences(before, after).filter(
                ({ path }) => !isControlOnly(path) && !isExporterList(path, after),
            );
            const changes = ignoreUnknown(differences, after);
            if (changes.length === 0 && isIncomplete !== true) noteUnchanged(parseHostConfig(before));
            return { changes };
        },

        async create(inputs, preview, context): Promise<State> {
            const config = parseHostConfig(inputs);
            const id = idOf(config);
            if (preview) {
                // A new server has no turn among those that restart.
                noteUnchanged(config);
                const isKnown = config.machine === undefined && !JSON.stringify(config.connection).includes(UNKNOWN);
                const silence =
                    isRunFor("review") && isKnown ? await findUnreachable(dependencies.ssh, config) : undefined;
                if (silence !== undefined) leavePending({ config }, silence, context);
                for (const line of await checkDockerVersion(dependencies.ssh, config))
                    context.log("warning", `${config.host}: ${line}`);
                await gate.previewReplacement(config, context);
                await previewMovedWork(gate.listReplaced(config), config, readStatus, context);
                await previewStart(config, undefined, context);
                return { id, outputs: outputsBefore(config, true) };
            }
            try {
                const request = { kind: "converge" as const, ...createRequest(config, context) };
                return { id, outputs: outputsAfter(config, await dependencies.tier(config).submit(request)) };
            } catch (error) {
                if (error instanceof HostError && error.mayHaveChanged)
                    throw new InitError(error.message, { id, outputs: outputsBefore(config, false) });
                const pending = { reason: leavePending({ config }, error, context), isNew: true };
                return { id, outputs: outputsBefore(config, false), pending };
            }
        },

        async update(id, previous, inputs, preview, context): Promise<State> {
            const established = inputs["established"] === true || hasServed(context.outputs);
            const config = withPreviousAccess({ ...parseHostConfig(inputs), established }, parseHostConfig(previous));
            const before = withPreviousAccess(parseHostConfig(previous), parseHostConfig(inputs));
            if (preview) {
                await previewUpdate(config, withInstalledVersions(before, context.outputs), context);
                return { id, outputs: outputsBefore(config, true) };
            }
            const request = { kind: "converge" as const, before, ...createRequest(config, context) };
            try {
                return { id, outputs: outputsAfter(config, await dependencies.tier(config).submit(request)) };
            } catch (error) {
                const reason = leavePending(request, error, context);
                const pending = { reason, applied: withCurrentAccess(previous, inputs) };
                return { id, outputs: context.outputs ?? {}, pending };
            }
        },

        async isPresent(inputs): Promise<boolean> {
            const config = parseHostConfig(inputs);
            const seen = await inspectHost(dependencies.ssh, config, "refresh").catch(() => undefined);
            return Object.entries(config.files).some(
                ([path, { content }]) =>
                    /\.(service|timer)$/.test(path) && seen?.files[path]?.sha256 === contentDigest(content),
            );
        },

        async read(id, inputs, outputs, context): Promise<State> {
            const config = parseHostConfig(inputs);
            const { warn } = createRequest(config, context);
            const seen = await refreshHost(withDeclaredOffline(config), context);
            if (seen === undefined) return { id, inputs, outputs };
            const { service, drift } = await observeService(config, context);
            for (const line of [...findDrift(config, seen), ...drift, ...findPreflightFaults(config, seen)]) warn(line);
            for (const [name] of findLostSteps(config, seen)) warn(`setup step ${name} has not run on this host`);
            const observed = readObservedInputs(config, seen);
            noteRefreshed(context.urn, observed);
            for (const line of listDueRestarts(seen)) warn(line);
            return {
                id,
                // A creation that has failed must not look finished: see `hasServed`.
                outputs: { ...outputsAfter(config, seen), system: outputs["system"] === "" ? "" : seen.osName },
                inputs: { ...observed, service } as unknown as Properties,
            };
        },

        async delete(id, inputs, _outputs, context): Promise<void> {
            // After `--replace`, the old resource is the same service as the new one, even if a later run deletes it.
            if (declared.get(context.urn) === id) return;
            const recorded = parseHostConfig(inputs);
            const comesBack = gate.listReplaced(recorded).length > 0;
            const config = access.update(recorded, comesBack);
            // Released versions recorded a renamed host under both names, and a machine under each of its addresses.
            const connections = [config.connection, ...listOtherConnections(config)];
            if (
                config.machine === undefined &&
                connections.some((connection) => places.has(describePlace({ ...config, connection })))
            ) {
                context.log(
                    "warning",
                    `${config.host}: its service stays, because it is declared under another name; run up --refresh`,
                );
                return;
            }
            await gate.admitRemoval(config, context);
            await dependencies.tier(config).submit({
                ...createRequest(config, context),
                kind: "remove",
                comesBack,
            });
        },
    };
}

/** What a killed run has begun. The engine forgets its updates, and warns of its creations for ever without removing anything. */
import { addResources, type ExportedState, parseState, type RecordedResource } from "../../clients/pulumiState";
import { nameOf } from "../../clients/pulumiUrn";
import { consentTo, readRunConsents } from "../../common/consent";
import type { ProcessResult } from "../../common/process";
import type { RunContext } from "../../common/runContext";
import { warn } from "../../common/warn";
import { formatNames } from "../../common/wording";
import { ROLE_SETTINGS, SERVICES } from "../../site/deployed/resources";
import { recordedId } from "../../site/deployed/state";
import { says } from "../engine/formats";
import { DEPLOYMENT_SEC, type StackCommands, type StackState, UNATTENDED } from "../engine/stackCommands";
import type { RunScope } from "./deployment";
import { CLEARING_MESSAGE } from "./lastDeployment";

/** A second attempt finds what the first has made, or deletes it. Of other cloud resources there may be two now, so their warning stays. */
const REPEATABLE_TYPES = /^(mesos:|command:|pulumi:providers:|openstack:(compute\/instance|networking\/port):)/;

const toTargets = (resources: readonly RecordedResource[]): string[] => resources.map(({ urn }) => `--target=${urn}`);
const listNames = (resources: readonly RecordedResource[]): string =>
    formatNames(resources.map(({ urn }) => nameOf(urn)));

export const listPendingCreations = (state: ExportedState | undefined): RecordedResource[] =>
    (state?.pending ?? []).filter(({ type }) => type === "creating").map(({ resource }) => resource);

/** The id that the plugin gives a resource. @returns "" where only its creation can tell */
function predictId(resource: RecordedResource): string {
    const service = SERVICES.read(resource);
    if (service !== undefined) return `${service.rollout.tier}/${service.host}`;
    return ROLE_SETTINGS.read(resource)?.role ?? recordedId(resource);
}

/** The same for all names under which a thing may be declared. */
function identify(resource: RecordedResource): string {
    const { service, connection } = SERVICES.read(resource) ?? {};
    return JSON.stringify(
        service === undefined ? [resource.type, predictId(resource)] : [service.kind, connection?.address],
    );
}

/** The creations that a killed run has begun, and that no resource stands for. They may be running. */
export function listLeftovers(state: ExportedState | undefined): RecordedResource[] {
    const pending = listPendingCreations(state).filter((resource) => predictId(resource) !== "");
    if (state === undefined || pending.length === 0) return [];
    const known = new Set(state.resources.flatMap((resource) => [resource.urn, identify(resource)]));
    const unknown = pending.filter((resource) => !known.has(resource.urn) && !known.has(identify(resource)));
    return [...new Map(unknown.map((resource) => [resource.urn, resource])).values()];
}

/** With this, the plugin takes over what a killed run was creating. */
const contextOf = (state: ExportedState | undefined): RunContext => ({
    interrupted: listPendingCreations(state).map(({ urn }) => urn),
});

const READABLE_TYPES = /^mesos:index:(AuthorizedKeys$|HostConfig$|Machine$|WorkData$|Marathon|Metronome|Mesos)/;

const listBegunChanges = (state: ExportedState | undefined, types = READABLE_TYPES): RecordedResource[] =>
    (state?.pending ?? [])
        .filter(({ type, resource }) => type !== "creating" && types.test(resource.type))
        .map(({ resource }) => resource);

/** @returns undefined if it cannot be read, which the engine itself reports */
const tryExport = (stack: StackCommands): Promise<StackState | undefined> =>
    stack.exportState().then(
        (state) => state ?? { resources: [], text: "" },
        () => undefined,
    );

/** A preview records nothing, so it only names what `up` would read first. */
export async function preparePreview(stack: StackCommands): Promise<Pick<Recovery, "before" | "context">> {
    const state = await tryExport(stack);
    const begun = [...listBegunChanges(state), ...listLeftovers(state)];
    if (begun.length > 0)
        warn(
            `a run has begun to change ${listNames(begun)}; if that run was interrupted, up will also bring these resources to their declared state, or remove them`,
        );
    return { before: state, context: contextOf(state) };
}

/** `code` is 0 unless the state is locked. The run must not start then. */
export interface Recovery extends Omit<ProcessResult, "stdout"> {
    /** Undefined if it cannot be read. */
    readonly before: StackState | undefined;
    /** For the run. */
    readonly context: RunContext;
}

/**
 * Records the updates and deletions of a killed run as unfinished. It must precede every run that writes the state: the engine forgets
 * them there, and a revert would then find nothing to do.
 *
 * @param scope of that run. @default - it may leave out any resource
 */
export async function recover(stack: StackCommands, scope?: RunScope): Promise<Recovery> {
    const before = await tryExport(stack);
    const ready = { code: 0, stderr: "", before, context: contextOf(before) };
    const readsAll = scope?.isRefreshed === true && !scope.isTargeted;
    const begun = listBegunChanges(
        before,
        readsAll ? /^mesos:index:(MarathonApp|MarathonPod|WorkData)$/ : READABLE_TYPES,
    );
    if (begun.length === 0) return ready;
    process.stderr.write(`refreshing the resources that an interrupted run was changing: ${listNames(begun)}\n`);
    const { code, stderr } = await stack.tryCommand(
        ["refresh", ...UNATTENDED, "--skip-pending-creates", ...toTargets(begun)],
        {
            context: { purpose: "recover", interrupted: begun.map(({ urn }) => urn) },
            timeoutSec: DEPLOYMENT_SEC,
            showErrors: true,
        },
    );
    if (says(stderr, "lockedState")) return { ...ready, code, stderr };
    if (code !== 0)
        warn(
            "the resources of the interrupted run could not be refreshed; to find their actual state, run up with --refresh",
        );
    return ready;
}

/** The engine can only forget all pending creations. */
export async function forgetCreations(stack: StackCommands, pending: readonly RecordedResource[]): Promise<void> {
    await stack.runCommand(["refresh", ...UNATTENDED, "--clear-pending-creates", "--target=**pulumi:pulumi:Stack::*"], {
        timeoutSec: DEPLOYMENT_SEC,
    });
    process.stderr.write(`cleared the pending creation of ${listNames(pending)}\n`);
}

/**
 * After a successful `up` of the whole stack, leftovers are no longer declared. They are recorded and then deleted, so each passes the
 * gate, and the next run tries again if that fails.
 *
 * @returns whether the state has changed
 */
export async function clearCreations(stack: StackCommands, exported: StackState): Promise<boolean> {
    const pending = listPendingCreations(exported);
    if (pending.length === 0) return false;
    // The exported resources may be those of one site only.
    const state = parseState(exported.text);
    const existing = new Set(state.resources.map(({ urn }) => urn));
    const doubtful = pending.filter(
        ({ urn, type }) => !REPEATABLE_TYPES.test(type) || (type.startsWith("openstack:") && !existing.has(urn)),
    );
    const leftovers = listLeftovers(state);
    if (leftovers.length === 0) {
        if (doubtful.length === 0) await forgetCreations(stack, pending);
        return false;
    }
    if (doubtful.length > 0)
        warn(`an interrupted run may have left these resources in the cloud: ${listNames(doubtful)}`);
    const providers = new Set(state.resources.map(({ urn, id = "" }) => `${urn}::${id}`));
    const records = leftovers.map((resource) => {
        const { urn, type, inputs, parent = "", provider = "" } = resource;
        // The engine gives a resource without a provider the default one.
        return {
            urn,
            type,
            inputs,
            custom: true,
            id: predictId(resource),
            parent: existing.has(parent) ? parent : undefined,
            provider: providers.has(provider) ? provider : undefined,
        };
    });
    process.stderr.write(`removing the resources that an interrupted run was creating: ${listNames(records)}\n`);
    await stack.runCommand(["stack", "import"], { input: addResources(exported.text, records) });
    // No preview has shown these steps, so a host that is down must not fail the run.
    const consents = SERVICES.list(records).map(({ cluster = "", host }) => consentTo(cluster, "forget", host));
    const context = { interrupted: records.map(({ urn }) => urn), consents: [...readRunConsents(), ...consents] };
    await stack.runCommand(["destroy", ...UNATTENDED, `--message=${CLEARING_MESSAGE}`, ...toTargets(records)], {
        context,
        timeoutSec: DEPLOYMENT_SEC,
        showOutput: true,
    });
    return true;
}

/** Says what `clearCreations` will do after the run. */
export function announceLeftovers(state: ExportedState | undefined): void {
    const leftovers = listLeftovers(state);
    if (leftovers.length > 0)
        warn(
            `an interrupted run was creating ${listNames(leftovers)}; this run removes those that are no longer declared`,
        );
}

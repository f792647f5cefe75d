/** What a killed run has begun. The engine forgets its updates, and warns of its creations for ever without removing anything. */
import { addResources, type ExportedState, type RecordedResource } from "../../clients/pulumiState";
import { consentTo, readRunConsents } from "../../common/consent";
import { asObject, asString } from "../../common/json";
import type { ProcessResult } from "../../common/process";
import { formatNames } from "../../common/wording";
import { nameOf } from "../../provider/urn";
import { warn } from "../lock/hold";
import { DEPLOYMENT_SEC, PulumiStack, type StackState, UNATTENDED } from "../pulumiStack";
import { CLEARING_MESSAGE } from "./lastDeployment";

/** A second attempt finds what the first has made, or deletes it. Of other cloud resources there may be two now, so their warning stays. */
const REPEATABLE_TYPES = /^(mesos:|command:|pulumi:providers:|openstack:(compute\/instance|networking\/port):)/;

const toTargets = (resources: readonly RecordedResource[]): string[] => resources.map(({ urn }) => `--target=${urn}`);
const listNames = (resources: readonly RecordedResource[]): string =>
    formatNames(resources.map(({ urn }) => nameOf(urn)));

export const listPendingCreations = (state: ExportedState | undefined): RecordedResource[] =>
    (state?.pending ?? []).filter(({ type }) => type === "creating").map(({ resource }) => resource);

/** The id that the plugin gives a resource. @returns "" where only its creation can tell */
function predictId({ type, inputs = {} }: RecordedResource): string {
    if (type === "mesos:index:HostConfig")
        return `${asString(asObject(inputs["rollout"])["tier"])}/${asString(inputs["host"])}`;
    if (/^mesos:index:Mesos(Quota|Weight)$/.test(type)) return asString(inputs["role"]);
    return /^mesos:index:(MarathonApp|MarathonPod|MetronomeJob)$/.test(type)
        ? asString(asObject(inputs["definition"])["id"])
        : "";
}

/** The same for all names under which a thing may be declared. */
function identify(resource: RecordedResource): string {
    const { connection, service } = resource.inputs ?? {};
    return JSON.stringify(
        service === undefined
            ? [resource.type, predictId(resource)]
            : [asObject(service)["kind"], asObject(connection)["address"]],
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

/**
 * Records the updates and deletions of a killed run as unfinished. A revert would otherwise find nothing to do.
 *
 * @param isRefreshed the run reads all hosts anyway
 * @returns the result of the engine, if it was needed
 */
export async function recordInterrupted(
    stack: PulumiStack,
    state: ExportedState | undefined,
    isRefreshed: boolean,
): Promise<Omit<ProcessResult, "stdout">> {
    const types = isRefreshed
        ? /^mesos:index:Marathon(App|Pod)$/
        : /^mesos:index:(HostConfig$|Marathon|Metronome|Mesos)/;
    const begun = (state?.pending ?? [])
        .filter(({ type, resource }) => type !== "creating" && types.test(resource.type))
        .map(({ resource }) => resource);
    if (begun.length === 0) return { code: 0, stderr: "" };
    process.stderr.write(`reading what an interrupted run was changing: ${listNames(begun)}\n`);
    const context = { purpose: "recover", interrupted: begun.map(({ urn }) => urn) } as const;
    return stack.tryCommand(["refresh", ...UNATTENDED, "--skip-pending-creates", ...toTargets(begun)], {
        context,
        timeoutSec: DEPLOYMENT_SEC,
        showErrors: true,
    });
}

/** The engine can only forget all pending creations. */
export async function forgetCreations(stack: PulumiStack, pending: readonly RecordedResource[]): Promise<void> {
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
export async function clearCreations(stack: PulumiStack, state: StackState): Promise<boolean> {
    const pending = listPendingCreations(state);
    const existing = new Set(state.resources.map(({ urn }) => urn));
    const doubtful = pending.filter(
        ({ urn, type }) => !REPEATABLE_TYPES.test(type) || (type.startsWith("openstack:") && !existing.has(urn)),
    );
    const leftovers = listLeftovers(state);
    if (leftovers.length === 0) {
        if (pending.length > 0 && doubtful.length === 0) await forgetCreations(stack, pending);
        return false;
    }
    if (doubtful.length > 0) warn(`an interrupted run may have left these in the cloud: ${listNames(doubtful)}`);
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
    process.stderr.write(`removing what an interrupted run was creating: ${listNames(records)}\n`);
    await stack.runCommand(["stack", "import"], { input: addResources(state.text, records) });
    // No preview has shown these steps, so a host that is down must not fail the run.
    const consents = records.flatMap(({ inputs: { cluster, host } = {} }) =>
        typeof host === "string" ? consentTo(asString(cluster), "forget", host) : [],
    );
    const context = { interrupted: records.map(({ urn }) => urn), consents: [...readRunConsents(), ...consents] };
    await stack.runCommand(["destroy", ...UNATTENDED, `--message=${CLEARING_MESSAGE}`, ...toTargets(records)], {
        context,
        timeoutSec: DEPLOYMENT_SEC,
        showOutput: true,
    });
    return true;
}

/** Explains why a framework gets no work done: Marathon, Metronome, the site's own frameworks, and others that use Mesos. */
import type { FrameworkState, MesosState } from "../../../clients/mesos/state";
import { formatCommand } from "../../../common/commandText";
import type { JsonObject } from "../../../common/json";
import { formatMoment } from "../../observe/amounts";
import { type Answer, makeAnswer, type Reason } from "../answer";
import { isInOrder, type ServiceFacts } from "./host";
import type { Waiting } from "./obstacles";
import { explainWaiting } from "./placement";
import { findQuotaReason } from "./quota";
import { explainService } from "./service";

export interface FrameworkFacts {
    /** E.g. "Work Queue". */
    readonly title: string;
    /** Its name in Mesos. @default - none has registered for its principal */
    readonly frameworkName?: string;
    readonly principal?: string;
    readonly roles: readonly string[];
    /** Its servers; empty when the site does not run them. */
    readonly services: readonly ServiceFacts[];
    /** `/status.json` of the leader. @default - it has no such page, or none leads */
    readonly status?: JsonObject;
    /** Tasks that it wants to start. */
    readonly waiting: readonly Waiting[];
    /** Whether it always wants more offers, as far as is known. */
    readonly wantsOffers: boolean;
}

/** Any task needs at least this much. */
const smallestTask = { cpus: 0.01, memMiB: 1, diskMiB: 0, gpus: 0 };

function explainRegistration(
    { title, frameworkName, principal, services }: FrameworkFacts,
    registered: readonly FrameworkState[],
): Reason[] {
    const own = registered.find(({ active }) => active);
    if (own !== undefined) return [];
    const [inactive] = registered;
    if (inactive !== undefined) {
        const since = inactive.disconnectedMs === undefined ? "" : ` since ${formatMoment(inactive.disconnectedMs)}`;
        return [
            {
                code: "disconnected",
                text: `${title} is registered with Mesos, but ${inactive.connected ? "gets no offers" : `disconnected${since}`}.`,
                fix: "start it again; Mesos ends its tasks after its failover timeout",
            },
        ];
    }
    const name = frameworkName === undefined ? `No framework of the principal ${principal ?? title}` : title;
    return [
        {
            code: "unregistered",
            text: `${name} is ${frameworkName === undefined ? "" : "not "}registered with Mesos.`,
            fix:
                services.length === 0
                    ? `start the framework, with its principal and secret from \`${formatCommand("stack output")} frameworks --show-secrets\``
                    : "its log shows why: usually the address of the masters, or the secret",
        },
    ];
}

/** What the framework itself reports. Its servers and its registration have reasons of their own. */
function explainStatus({ title, status }: FrameworkFacts): Reason[] {
    const troubles = Array.isArray(status?.["troubles"]) ? status["troubles"].map(String) : [];
    return troubles
        .filter((trouble) => trouble !== "not subscribed to a master")
        .map((trouble) => ({ code: "reported", text: `${title} reports: ${trouble}.` }));
}

/** @param nowMs milliseconds since 1970 */
export function explainFramework(facts: FrameworkFacts, mesos: MesosState | undefined, nowMs: number): Answer {
    const { title, frameworkName, roles, services, waiting, wantsOffers } = facts;
    const registered = (mesos?.frameworks ?? []).filter(({ name }) => name === frameworkName);
    const broken = services.filter((one) => !isInOrder(one.status));
    const quotas =
        mesos === undefined ? [] : roles.flatMap((role) => findQuotaReason({ ...smallestTask, role }, mesos));
    const reasons = [
        ...broken.map(({ spec, status: service, units }) => explainService(spec, service, units)),
        ...(mesos === undefined ? [] : explainRegistration(facts, registered)),
        ...waiting.flatMap((one) => explainWaiting(one, mesos, nowMs)),
        ...(wantsOffers ? quotas : []),
        ...explainStatus(facts),
    ];
    const leader = services.find((one) => one.status.state === "leader")?.spec.host;
    const state = reasons.length === 0 ? "runs as declared" : "does not run as declared";
    return makeAnswer({
        kind: "framework",
        name: title,
        summary: `${title} ${state}${leader === undefined ? "" : `; its leader is ${leader}`}.`,
        reasons,
        notes: wantsOffers ? [] : quotas.map(({ text }) => text),
    });
}

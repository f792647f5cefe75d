/** Explains why instances wait for an agent. */
import type { MesosState } from "../../../clients/mesos/state";
import { formatCount, summarizeNames } from "../../../common/wording";
import { formatMoment, joinWords } from "../../observe/amounts";
import type { Reason } from "../answer";
import { explainExclusions } from "./exclusions";
import { type Judgement, judgeAgents, type Waiting } from "./obstacles";
import { findHeldBack, findQuotaReason } from "./quota";
import { explainShortage } from "./shortage";

/** Agents have room, but Mesos has not offered it to the scheduler. */
function explainMissingOffers(
    { demand, queue }: Waiting,
    waiting: string,
    agents: readonly Judgement[],
    mesos: MesosState | undefined,
): Reason {
    const hostnames = agents.map(({ hostname }) => hostname);
    const heldBack = mesos === undefined ? [] : findHeldBack(mesos, demand.role);
    const holders = (mesos?.frameworks ?? []).filter(({ offeredCpus }) => offeredCpus > 0);
    return {
        code: "offers",
        text: `${waiting} for the next offer: ${summarizeNames(hostnames, "agents")} ${hostnames.length === 1 ? "has" : "have"} room.`,
        evidence: [
            ...heldBack.map(
                ({ role, cpus }) => `Mesos holds back ${cpus} CPUs for the quota guarantee of role ${role}`,
            ),
            ...holders.map(({ name, offeredCpus }) => `${name} holds offers of ${offeredCpus} CPUs`),
            ...(queue ? [`${formatCount(queue.processedOffers, "offer")} since ${formatMoment(queue.since)}`] : []),
        ],
        fix:
            heldBack.length === 0
                ? "wait: Mesos offers refused resources again after two minutes"
                : "wait, or lower the guarantees in `quotas`",
    };
}

/** What Marathon's reasons for refusing offers mean. */
const refusalTexts: Readonly<Record<string, string>> = {
    UnfulfilledRole: "no resources for its role",
    UnfulfilledConstraint: "a constraint",
    NoCorrespondingReservationFound: "no reservation for its volumes",
    AgentMaintenance: "maintenance",
    InsufficientCpus: "not enough CPUs",
    InsufficientMemory: "not enough memory",
    InsufficientDisk: "not enough disk",
    InsufficientGpus: "not enough GPUs",
    InsufficientPorts: "no free port",
    DeclinedScarceResources: "GPUs that it does not ask for",
};

function explainWithoutAgents({ queue }: Waiting, waiting: string, mesos: MesosState | undefined): Reason {
    const refusals = (queue?.refusals ?? []).map(
        ({ reason, declined }) => `${refusalTexts[reason] ?? reason} (${formatCount(declined, "offer")})`,
    );
    if (refusals.length > 0)
        return {
            code: "refusals",
            text: `${waiting}. Marathon refused the last offers because of ${joinWords(refusals)}.`,
            fix: "change the instances' requirements, or change the agents to meet them",
        };
    if (mesos === undefined)
        return { code: "offers", text: `${waiting} for an offer.`, fix: "check the masters: they could not be read" };
    return {
        code: "offers",
        text: `${waiting} for an agent, but none is registered.`,
        fix: "`status` shows the agents",
    };
}

/**
 * Explains why instances are not started. The most important reason is the first.
 * @param mesos undefined when no master could be read: then only the refused offers count
 */
export function explainWaiting(waiting: Waiting, mesos: MesosState | undefined, nowMs: number): Reason[] {
    const { demand, count, noun = "instance", frameworkId } = waiting;
    const subject = waiting.subject ?? `${formatCount(count, noun)} ${count === 1 ? "waits" : "wait"}`;
    const isConnected = mesos?.frameworks.some(({ id, active }) => id === frameworkId && active) ?? true;
    if (frameworkId !== undefined && !isConnected)
        return [
            {
                code: "disconnected",
                text: `${subject} for offers, but Marathon gets none: it is not connected to the leading master.`,
                fix: "ask `why Marathon`",
            },
        ];
    const quota =
        mesos === undefined ? [] : findQuotaReason({ ...demand, role: waiting.quotaRole ?? demand.role }, mesos);
    const agents = judgeAgents(waiting, mesos, nowMs);
    if (agents.length === 0) return [...quota, explainWithoutAgents(waiting, subject, mesos)];
    const allowed = agents.filter(({ exclusion }) => exclusion === undefined);
    const open = allowed.filter(({ lacking }) => lacking.length === 0);
    if (open.length > 0) return quota.length > 0 ? quota : [explainMissingOffers(waiting, subject, open, mesos)];
    const shortage = allowed.length === 0 ? [] : [explainShortage(demand, subject, allowed)];
    const excluded = agents.filter(({ exclusion }) => exclusion !== undefined);
    // An agent without room would not help if it were allowed.
    const withRoom = excluded.filter(({ lacking }) => lacking.length === 0);
    const relevant = withRoom.length > 0 || shortage.length > 0 ? withRoom : excluded;
    const [first, ...others] = explainExclusions(relevant);
    if (first === undefined || shortage.length > 0)
        return [...quota, ...shortage, ...(first ? [first, ...others] : [])];
    return [...quota, { ...first, text: `${subject} for an agent. ${first.text}` }, ...others];
}

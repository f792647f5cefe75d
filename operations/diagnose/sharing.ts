/** Extends an answer with the projects that hold the room, and the workers that are leaving. */
import { roundAmount } from "../../definitions/mesos/amounts";
import type { MesosState } from "../../clients/mesos/state";
import { groupBy } from "../../common/groupBy";
import { formatCount } from "../../common/wording";
import type { Waiting } from "../../programs/sharing/waiting";
import { joinWords } from "../observe/amounts";
import type { FrameworkShares } from "../observe/shares/frameworks";
import type { Answer, Reason } from "./answer";
import { explainWaiting } from "./reasons/placement";

export const lacksRoom = ({ reasons }: Answer): boolean =>
    reasons.some(({ code }) => code === "resources" || code === "quota");

function describeHolders({ shares }: FrameworkShares): string[] {
    const byRole = groupBy(
        shares.filter(({ cpus }) => cpus > 0),
        ({ role }) => role,
    );
    return Array.from(byRole, ([role, projects]) => {
        const parts = projects.map(({ project, cpus }) => `${project} holds ${formatCount(roundAmount(cpus), "CPU")}`);
        return `In role ${role}, ${joinWords(parts)}.`;
    });
}

const SHARES_ADVICE = "if its share is too small, see docs/sharing.md#fair-turns";

/** The usual advice for a shortage is to ask for less, or to end other work. */
const replaceAdvice = (reason: Reason, fix: string | undefined): Reason =>
    reason.code === "resources" ? { ...reason, fix } : reason;

/** @param names of the waiting work, as frameworks call it */
export function addHolders(answer: Answer, names: readonly string[], frameworks: FrameworkShares): Answer {
    const own = frameworks.clearances.filter(({ work }) => names.includes(work));
    const clearing: Reason = {
        code: "resources",
        text: "Room is being made for it.",
        evidence: own.map(({ host, workers }) => `${host}: ${formatCount(workers, "worker")} still to leave`),
        fix: "wait",
    };
    return {
        ...answer,
        reasons:
            own.length === 0
                ? answer.reasons
                : [clearing, ...answer.reasons.map((reason) => replaceAdvice(reason, undefined))],
        notes: [...answer.notes, ...describeHolders(frameworks)],
    };
}

/** Says why runs have no agent. The work is as wrong as a job would be whose run waits. */
export function addWaitingRuns(
    answer: Answer,
    waiting: readonly Pick<Waiting, "name" | "demand">[],
    frameworks: FrameworkShares,
    mesos: MesosState | undefined,
    nowMs: number,
): Answer {
    const [first] = waiting;
    if (first === undefined) return answer;
    const reasons = explainWaiting(
        { demand: first.demand, count: waiting.length, noun: "run", placedOn: [] },
        mesos,
        nowMs,
    );
    const extended: Answer = { ...answer, state: "wrong", reasons: [...reasons, ...answer.reasons] };
    return lacksRoom(extended) ? addHolders(extended, [first.name], frameworks) : extended;
}

/** Waiting for more workers is normal on a full site, so the answer's state stays. */
export function addMissingWorkers(
    answer: Answer,
    project: string,
    frameworks: FrameworkShares,
    mesos: MesosState | undefined,
    nowMs: number,
): Answer {
    const own = frameworks.waiting.filter((work) => work.project === project);
    if (own.length === 0) return answer;
    const reasons = own.flatMap(({ demand, count, hosts }) =>
        explainWaiting({ demand, count, hosts, noun: "worker", placedOn: [] }, mesos, nowMs),
    );
    return addHolders(
        { ...answer, reasons: [...answer.reasons, ...reasons.map((reason) => replaceAdvice(reason, SHARES_ADVICE))] },
        own.map(({ name }) => name),
        frameworks,
    );
}

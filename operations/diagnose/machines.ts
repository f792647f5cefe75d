/** Adds Nova's view to an answer about something that does not work. */
import { adviseMachine, describeMachine, isRunning, type MachineStates } from "../observe/machines";
import type { SiteServers } from "../observe/servers";
import type { Answer } from "./answer";

export const isAboutHost = ({ kind }: Answer): boolean => kind === "host" || kind === "agent";

/** The hosts whose machines may explain the answer: the one in question, and the site's servers if some cannot be read. */
export function listSuspectHosts(
    answer: Answer,
    { access, failures }: Pick<SiteServers, "access" | "failures">,
): Set<string> {
    if (answer.state === "asDeclared") return new Set();
    const servers = failures.size === 0 ? [] : access.plan.instances.filter(({ tier }) => tier === "quorum");
    return new Set([...(isAboutHost(answer) ? [answer.name] : []), ...servers.map(({ host }) => host)]);
}

export function addMachineStates(answer: Answer, states: MachineStates): Answer {
    const stopped = [...states]
        .filter(([, state]) => !isRunning(state))
        .map(([host, state]) => ({
            code: "machine",
            text: `${describeMachine(host, state)}.`,
            fix: adviseMachine(host, state),
        }));
    const own = isAboutHost(answer) ? states.get(answer.name) : undefined;
    // Advice about its power and network would mislead.
    if (own !== undefined && !isRunning(own))
        return {
            ...answer,
            state: "wrong",
            reasons: [...stopped, ...answer.reasons.filter(({ code }) => code !== "host")],
        };
    const notes = own === undefined ? [] : [`${describeMachine(answer.name, own)}.`];
    return { ...answer, reasons: [...stopped, ...answer.reasons], notes: [...answer.notes, ...notes] };
}

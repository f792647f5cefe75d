/** Explains what is wrong with the services of a host, above all with its agent. */
import type { AgentState, MesosState } from "../../../clients/mesos/state";
import type { HostSpec } from "../../../site/plan/types";
import { formatMoment, joinWords, resourceKinds } from "../../observe/amounts";
import { DOCKER, type ServiceStatus } from "../../observe/status/model";
import { type Answer, makeAnswer, type Reason } from "../answer";
import type { UnitReport } from "../unitState";
import { explainDocker, explainService } from "./service";

export interface ServiceFacts {
    readonly spec: HostSpec;
    readonly status: ServiceStatus;
    /** Undefined when the service is in order. */
    readonly units?: UnitReport;
}

const healthyStates: readonly ServiceStatus["state"][] = ["leader", "follower", "serving", "active"];

/** A drained agent is in order if the stack file declares it drained. */
export const isInOrder = ({ state, trouble }: ServiceStatus): boolean =>
    trouble === undefined && [...healthyStates, "drained"].includes(state);

const formatUse = ({ free, total }: AgentState): string =>
    joinWords(
        resourceKinds
            .filter(({ key }) => total[key] > 0)
            .map(({ key, formatShare }) => formatShare(free[key], total[key])),
    );

function findMaintenance(hostname: string, { maintenance }: MesosState, nowMs: number): Reason[] {
    return maintenance
        .filter((machine) => machine.hostname === hostname && (machine.isDown || machine.endMs > nowMs))
        .filter(({ isDown, startMs }) => isDown || startMs <= nowMs)
        .map(({ isDown, startMs, endMs }) => ({
            code: "maintenance",
            text: isDown
                ? `Mesos has marked ${hostname} as down for maintenance, and does not let its agent register.`
                : `${hostname} is in a maintenance window since ${formatMoment(startMs)}${endMs === Infinity ? "" : `, until ${formatMoment(endMs)}`}. Marathon starts nothing there.`,
            fix: "end the window: remove it from `maintenance` in the stack file and run `up`",
        }));
}

function explainDrained({ host }: HostSpec, { trouble }: ServiceStatus): Reason {
    return {
        code: "drained",
        text: `The agent on ${host} gets no tasks: ${trouble ?? "drained"}.`,
        fix: "`up` reactivates it; to keep it drained, set the pool's `state: drained`",
    };
}

function explainFacts({ spec, status, units }: ServiceFacts): Reason {
    if (status.what === DOCKER) return explainDocker(spec.host, status, units);
    return status.state === "drained" ? explainDrained(spec, status) : explainService(spec, status, units);
}

/** A dead host is one reason, however many services it has. */
function explainBroken(host: string, broken: readonly ServiceFacts[]): Reason[] {
    const reasons = broken.map(explainFacts);
    const [first] = reasons;
    const isDead =
        broken.every(({ status }) => status.state !== "unknown") && reasons.every(({ code }) => code === "host");
    if (first === undefined || reasons.length === 1 || !isDead) return reasons;
    const titles = broken.map(({ status }) => status.what).join(", ");
    const awaited = broken.flatMap(({ status }) => (status.isAwaited ? `Its agent is down: ${status.trouble}.` : []));
    return [
        {
            ...first,
            text: [`Nothing on ${host} answers: ${titles}.`, "The host does not accept SSH either.", ...awaited].join(
                " ",
            ),
        },
    ];
}

/**
 * Explains the services that a host of the site runs.
 * @param services all of them, in the order in which they depend on each other
 */
export function explainHost(
    host: string,
    services: readonly ServiceFacts[],
    mesos: MesosState | undefined,
    nowMs: number,
): Answer {
    const agent = services.find(({ spec }) => spec.service.kind === "mesosAgent")?.spec.service;
    const hostname = agent?.kind === "mesosAgent" ? agent.hostname : host;
    const registered = mesos?.agents.find((one) => one.hostname === hostname);
    const broken = services.filter(({ status }) => !isInOrder(status));
    const reasons = [
        ...(mesos === undefined ? [] : findMaintenance(hostname, mesos, nowMs)),
        ...explainBroken(host, broken),
    ];
    const isUnknown = broken.length > 0 && broken.every(({ status }) => status.state === "unknown");
    const titles = services.map(({ status }) => `${status.what} ${status.state}`).join(", ");
    const isAgent = agent !== undefined && services.every(({ spec }) => spec.service === agent);
    return makeAnswer({
        kind: agent === undefined ? "host" : "agent",
        name: host,
        summary:
            reasons.length === 0
                ? `${isAgent ? "Agent" : "Host"} ${host} runs as declared: ${titles}.`
                : `${isAgent ? "Agent" : "Host"} ${host}: ${titles}.`,
        reasons,
        state: isUnknown ? "unknown" : undefined,
        notes: registered === undefined ? [] : [`Free: ${formatUse(registered)}.`],
    });
}

/** Explains an agent that the stack file does not declare. */
export function explainForeignAgent(agent: AgentState, mesos: MesosState, nowMs: number): Answer {
    const { hostname, trouble } = agent;
    const reasons: Reason[] = [
        ...findMaintenance(hostname, mesos, nowMs),
        ...(trouble === undefined ? [] : [{ code: "agent", text: `${hostname} is ${trouble}, so it gets no tasks.` }]),
    ];
    return makeAnswer({
        kind: "agent",
        name: hostname,
        summary: `Agent ${hostname} is registered, but not declared in the stack file.`,
        reasons,
        notes: [`Free: ${formatUse(agent)}.`],
    });
}

/** Explains that no agent has enough free resources for an instance. */
import type { Demand } from "../../../definitions/marathon";
import { formatCount } from "../../../common/wording";
import { formatMoment, joinWords, resourceKinds } from "../../observe/amounts";
import type { Reason } from "../answer";
import type { Judgement } from "./obstacles";

type ResourceKind = (typeof resourceKinds)[number];

/** A resource of which no agent has enough. */
interface ScarceResource {
    readonly kind: ResourceKind;
    /** The agent with most of it. */
    readonly best: Judgement;
}

/** E.g. "bm4: 3.5 of 16 CPUs free". */
function formatFree({ hostname, free, total, lacking, refusedAt, holders }: Judgement): string {
    const parts = resourceKinds
        .filter(({ key }) => lacking.includes(key))
        .map(({ key, format, formatShare }) =>
            total === undefined ? `${format(free[key])} free` : `${formatShare(free[key], total[key])} free`,
        );
    const port = lacking.includes("ports") ? ["the host port is not free"] : [];
    const refused = refusedAt === undefined ? "" : `; last offer refused at ${formatMoment(refusedAt)}`;
    const roles = [...(holders ?? [])]
        .sort((a, b) => b[1] - a[1])
        .map(([role, cpus]) => `${role} (${formatCount(cpus, "CPU")})`);
    const held = roles.length === 0 ? "" : `; held by ${joinWords(roles)}`;
    return `${hostname}: ${[...parts, ...port].join(", ")}${held}${refused}`;
}

function findScarce(agents: readonly Judgement[]): ScarceResource[] {
    return resourceKinds
        .filter(({ key }) => agents.every(({ lacking }) => lacking.includes(key)))
        .map((kind) => ({
            kind,
            best: agents.reduce((best, agent) => (agent.free[kind.key] > best.free[kind.key] ? agent : best)),
        }));
}

/** The pools of the agents, as the place for a further one. */
function formatPools(agents: readonly Judgement[]): string {
    const pools = [...new Set(agents.map(({ pool }) => pool).filter((pool) => pool !== ""))];
    return pools.length === 0 ? "" : ` to pool ${joinWords(pools, "or")}`;
}

/** Lowering the demand is an answer only if most of it remains. */
function suggestLowering(demand: Demand, scarce: readonly ScarceResource[]): string[] {
    if (scarce.some(({ kind, best }) => best.free[kind.key] < demand[kind.key] / 2)) return [];
    const settings = scarce.map(({ kind: { key, field }, best }) => {
        const step = key === "cpus" ? 10 : 1;
        return `\`${field}\` to ${Math.floor(best.free[key] * step) / step}`;
    });
    return [`lower ${joinWords(settings)}`];
}

function explainScarce(
    demand: Demand,
    waiting: string,
    scarce: readonly ScarceResource[],
    agents: readonly Judgement[],
): Pick<Reason, "text" | "fix"> {
    const need = joinWords(scarce.map(({ kind }) => kind.format(demand[kind.key])));
    const amounts = scarce.map(({ kind, best }) => ({ host: best.hostname, amount: kind.format(best.free[kind.key]) }));
    const [first] = amounts;
    const most =
        first !== undefined && amounts.length === 1
            ? `The best one, ${first.host}, has ${first.amount}.`
            : `The best ones have ${joinWords(amounts.map(({ host, amount }) => `${amount} (${host})`))}.`;
    const isLargeEnough = agents.some(({ total }) =>
        scarce.every(({ kind }) => total === undefined || total[kind.key] >= demand[kind.key]),
    );
    const ways = isLargeEnough
        ? ["end other work there", `add an agent${formatPools(agents)}`]
        : [`add a larger agent${formatPools(agents)}`];
    return {
        text: [
            `${waiting} for an agent with ${need} free. ${most}`,
            ...(isLargeEnough ? [] : ["No agent is large enough, even without other work."]),
        ].join(" "),
        fix: joinWords([...suggestLowering(demand, scarce), ...ways], "or"),
    };
}

/**
 * @param waiting e.g. "2 instances wait"
 * @param agents all of them lack something
 */
export function explainShortage(demand: Demand, waiting: string, agents: readonly Judgement[]): Reason {
    const evidence = agents.map(formatFree);
    const scarce = findScarce(agents);
    if (scarce.length > 0) return { code: "resources", evidence, ...explainScarce(demand, waiting, scarce, agents) };
    const lacksPorts = agents.every(({ lacking }) => lacking.includes("ports"));
    if (lacksPorts && demand.hostPorts.length === 0)
        return {
            code: "ports",
            text: `${waiting} for ports, and no agent has enough free ones that it may use.`,
            evidence,
            fix: "add `ports` to the pool's resources or to the role's reservation; an app that needs none can set `portDefinitions: []`",
        };
    if (lacksPorts)
        return {
            code: "ports",
            text: `${waiting} for host port ${joinWords(demand.hostPorts.map(String))}, which is free on no agent.`,
            evidence,
            fix: "let Marathon choose the port, run fewer instances, or stop the task that uses the port",
        };
    const needs = resourceKinds.filter(({ key }) => demand[key] > 0).map(({ key, format }) => format(demand[key]));
    return {
        code: "resources",
        text: `${waiting} for an agent with ${joinWords(needs)} at the same time. Each agent lacks one of them.`,
        evidence,
        fix: `ask for less, end other work, or add an agent${formatPools(agents)}`,
    };
}

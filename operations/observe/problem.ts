/** A problem as data, and the problems of a site's work. `status`, its pages and the front page print the same ones. */
import { groupBy } from "../../common/groupBy";
import { formatCount } from "../../common/wording";
import type { WorkItem } from "./work/item";

export interface Problem {
    /** Stable, for programs, e.g. "host". */
    readonly code: string;
    /** What is wrong, with its cause as far as that is known. */
    readonly text: string;
    /** @default - `why` explains its hosts and its work */
    readonly fix?: string | undefined;
    /** Where the fault is. @default - on no particular host */
    readonly hosts?: readonly string[];
    /** The work that fails because of it. @default - none */
    readonly work?: readonly Pick<WorkItem, "kind" | "name">[];
}

const MAX_NAMED_WORK = 5;

function describeEffect({ code, work = [] }: Problem): string | undefined {
    if (code === "work" || code === "unchecked" || work.length === 0) return undefined;
    const names = work.slice(0, MAX_NAMED_WORK).map(({ kind, name }) => `${kind} ${name}`);
    const more = work.length > MAX_NAMED_WORK ? ` and ${work.length - MAX_NAMED_WORK} more` : "";
    return `this affects ${names.join(", ")}${more}`;
}

export const formatProblem = (problem: Problem): string =>
    [problem.text, describeEffect(problem), problem.fix].filter(Boolean).join("; ");

const identify = ({ kind, name }: WorkItem): Pick<WorkItem, "kind" | "name"> => ({ kind, name });

/**
 * A dead host is one problem, however much work has stopped with it.
 *
 * @param outages the problems of hosts that run no work
 * @returns them with their work, and the problems of the other work that fails
 */
export function assignWork(
    outages: readonly Problem[],
    work: readonly WorkItem[],
): { readonly outages: Problem[]; readonly others: Problem[] } {
    const dead = new Set(outages.flatMap(({ hosts = [] }) => hosts));
    const [only = ""] = dead.size === 1 ? dead : [];
    const hostsOf = ({ lostOn = [] }: WorkItem): string[] => lostOn.map((host) => host || only);
    const isLost = (item: WorkItem): boolean => hostsOf(item).some((host) => dead.has(host));
    const failing = work.filter(({ state }) => state === "failing");
    const lost = failing.filter(isLost);
    return {
        outages: outages.map((outage) => {
            const hosts = new Set(outage.hosts);
            const own = lost.filter((item) => hostsOf(item).some((host) => hosts.has(host)));
            return own.length === 0 ? outage : { ...outage, work: own.map(identify) };
        }),
        others: failing
            .filter((item) => !isLost(item))
            .map((item) => ({
                code: "work",
                text: `${item.kind} ${item.name}: ${item.problem ?? item.text}`,
                work: [identify(item)],
            })),
    };
}

/** Work that cannot be checked is not known to be healthy. It is one problem for each reason. */
export function findUnchecked(work: readonly WorkItem[]): Problem[] {
    const unknown = work.filter(({ state }) => state === "unknown");
    return Array.from(
        groupBy(unknown, ({ text }) => text),
        ([reason, items]) => {
            const kinds = Array.from(
                groupBy(items, ({ kind }) => kind),
                ([kind, same]) => (same.length === 1 ? `${kind} ${same[0].name}` : formatCount(same.length, kind)),
            );
            return {
                code: "unchecked",
                text: `cannot check ${kinds.join(", ")}: ${reason}`,
                work: items.map(identify),
            };
        },
    );
}

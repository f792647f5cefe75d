/** Finds what a name means, and explains its state. */
import { UsageError } from "../../common/errors";
import { listServices } from "../../site/plan/services";
import type { OpenSite } from "../observe/connect";
import { findTarget, isNamedBy, matchTargets, type Target, unknownTarget } from "../observe/findTarget";
import { listFrameworks, listHosts, readWorkNames } from "../observe/listTargets";
import { readMachineStates } from "../observe/machines";
import { readAutoscalerStatus } from "../observe/pools/status";
import type { SiteServers } from "../observe/servers";
import { readFrameworkShares } from "../observe/shares/frameworks";
import { fullNameOf } from "../observe/work/item";
import { readOtherWork } from "../observe/work/otherWork";
import type { Answer } from "./answer";
import { explainAgent, explainDeclaredHost, explainScheduledJob, explainScheduler, explainWork } from "./explain";
import { addFailingWorkers } from "./failingWorkers";
import { addFieldPlaces } from "./fieldPlaces";
import { addFormerServices } from "./formerServices";
import { addHostNames } from "./hostNames";
import { addMachineStates, listSuspectHosts } from "./machines";
import { explainItem, toWorkTarget, type WorkTarget } from "./otherWork";
import { addPoolTroubles } from "./pools";
import { addRollback } from "./rollback";
import { addHolders, addMissingWorkers, addWaitingRuns, lacksRoom } from "./sharing";

async function explainTarget(
    servers: SiteServers,
    { kind, name }: Target,
    readMesos: SiteServers["readMesos"],
    nowMs: number,
): Promise<Answer> {
    if (kind === "app" || kind === "pod") return explainWork(servers, kind, name, readMesos, nowMs);
    const around = { mesos: await readMesos(), nowMs };
    switch (kind) {
        case "job":
            return explainScheduledJob(servers, name, around);
        case "host": {
            const isDeclared = listServices(servers.access.plan).some(({ host }) => host === name);
            return (isDeclared ? undefined : explainAgent(name, around)) ?? explainDeclaredHost(servers, name, around);
        }
        case "framework":
            return explainScheduler(servers, name, around);
    }
}

/** A name that fits one app, job, host or framework means that one, whatever other work the site has: scripts rely on it. */
function chooseTarget(
    query: string,
    targets: readonly Target[],
    others: readonly WorkTarget[],
): Target | WorkTarget | undefined {
    const [first, ...rest] = matchTargets(query, targets);
    if (first !== undefined && rest.length === 0) return first;
    const hasNamesake = others.some((other) => isNamedBy(query, other));
    if (first !== undefined && (isNamedBy(query, first) || !hasNamesake)) return findTarget(query, targets);
    const matches = matchTargets(query, others);
    if (matches.length <= 1) return matches[0];
    throw new UsageError(
        `"${query}" matches ${matches.map(({ item }) => fullNameOf(item)).join(", ")}: give one of these`,
    );
}

async function findAnswer(
    servers: SiteServers,
    query: string,
    kind: Target["kind"] | undefined,
    nowMs: number,
): Promise<Answer> {
    if (query === "") throw new UsageError("give a name, such as /shop/web");
    // Only apps and pods have such names. The list of all agents, which is large, can then wait until it is needed.
    const isId = query.startsWith("/");
    let reading: ReturnType<SiteServers["readMesos"]> | undefined;
    const readMesos = () => (reading ??= servers.readMesos());
    const [mesos, work, items] = await Promise.all([
        isId ? undefined : readMesos(),
        readWorkNames(servers),
        kind === undefined ? readOtherWork(servers, !isId) : [],
    ]);
    const known = isId ? work : [...work, ...listHosts(servers, mesos), ...listFrameworks(servers, mesos)];
    const targets = known.filter((target) => kind === undefined || target.kind === kind);
    const others = items.map(toWorkTarget);
    const namesakes = others.filter((other) => isNamedBy(query, other));
    const target = chooseTarget(query, targets, others);
    if (target !== undefined && "item" in target) {
        const { project, waiting = [] } = target.item;
        const answer = explainItem(target.item);
        if (waiting.length > 0)
            return addWaitingRuns(answer, waiting, await readFrameworkShares(servers.access.plan), mesos, nowMs);
        if (project === undefined) return answer;
        const shares = await readFrameworkShares(servers.access.plan);
        const failing = shares.failing.filter((failures) => failures.project === project);
        return addFailingWorkers(servers, addMissingWorkers(answer, project, shares, mesos, nowMs), failing);
    }
    if (target !== undefined) {
        let answer = await explainTarget(servers, target, readMesos, nowMs);
        if (lacksRoom(answer))
            answer = addHolders(
                answer,
                [`${target.kind} ${target.name}`],
                await readFrameworkShares(servers.access.plan),
            );
        // A job can succeed while its work fails, as a build does whose release is rejected.
        const failing = matchTargets(query, others).filter(
            (other) => other.item.state === "failing" && !namesakes.includes(other),
        );
        const notes = [...namesakes, ...failing].map(
            ({ item }) =>
                `There is also ${item.kind} ${item.name}${item.state === "failing" ? ", which is failing" : ""}: ask \`why ${fullNameOf(item)}\`.`,
        );
        return { ...answer, notes: [...answer.notes, ...notes] };
    }
    if (servers.failures.size === 0)
        throw unknownTarget(
            query,
            [...targets, ...others],
            kind ? [kind] : ["app", "pod", "job", "host", "framework", "other work"],
        );
    throw new Error(
        `"${query}" is not declared, and not every server could be asked: ${[...servers.failures.values()].join("; ")}`,
    );
}

/**
 * @param query a name or a part of one
 * @throws {UsageError} when nothing, or more than one thing, has the name
 */
export async function answerQuestion(
    servers: SiteServers,
    query: string,
    kind: Target["kind"] | undefined,
    nowMs: number,
): Promise<Answer> {
    return addHostNames(await findAnswer(servers, query, kind, nowMs), servers.agents.values());
}

/** The whole answer of `why`: that of the servers, with what the state, the cloud and the autoscaler add to it. */
export async function explainName(
    site: OpenSite,
    servers: SiteServers,
    query: string,
    kind: Target["kind"] | undefined,
): Promise<Answer> {
    const { plan, resources } = site;
    const found = await addRollback(site, servers, await answerQuestion(servers, query, kind, Date.now()));
    const machines = await readMachineStates(plan, listSuspectHosts(found, servers), resources);
    const known = await addFormerServices(addMachineStates(found, machines), site, servers.access.ssh);
    return addPoolTroubles(addFieldPlaces(known, site), plan, () => readAutoscalerStatus(plan, new Set()));
}

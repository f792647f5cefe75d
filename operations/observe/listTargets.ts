/** Everything that can be asked about: what the stack file declares, and what the servers have besides. */
import type { AgentState, FrameworkState } from "../../clients/mesos/state";
import { UsageError } from "../../common/errors";
import { listServices } from "../../site/plan/services";
import type { SchedulerPlan } from "../../site/plan/types";
import { serviceKinds } from "../../site/serviceKinds";
import { listSchedulerPlans } from "../../site/workloads/workload";
import { listDeclaredIds } from "../../stack/declaredWork";
import { findTarget, isNamedBy, type Target, unknownTarget } from "./findTarget";
import type { SiteServers } from "./servers";

const makeTargets = (kind: Target["kind"], names: readonly string[]): Target[] =>
    [...new Set(names)].map((name) => ({ kind, name }));

/** Apps, pods and jobs. */
export async function readWorkNames(servers: SiteServers): Promise<Target[]> {
    const { work } = servers.access;
    const [apps, pods, jobs] = await Promise.all([servers.listIds("app"), servers.listIds("pod"), servers.listJobs()]);
    const declared = work === undefined ? { apps: [], pods: [], jobs: [] } : listDeclaredIds(work);
    return [
        ...makeTargets("app", [...declared.apps, ...apps]),
        ...makeTargets("pod", [...declared.pods, ...pods]),
        ...makeTargets("job", [...declared.jobs, ...jobs]),
    ];
}

/**
 * The app, pod or job that a verb is to change. Unlike a question, that needs its whole name or the last part of its id.
 *
 * @throws {UsageError} when nothing, or more than one thing, has the name
 * @throws {Error} when its server cannot be read
 */
export async function findWorkToChange<Kind extends "app" | "pod" | "job">(
    servers: SiteServers,
    query: string,
    kinds: readonly Kind[],
): Promise<Target<Kind>> {
    const { work } = servers.access;
    const declared = work && listDeclaredIds(work);
    const listKind = async (kind: Kind): Promise<Target<Kind>[]> => {
        const live = await (kind === "job" ? servers.listJobs() : servers.listIds(kind));
        return [...new Set([...(declared?.[`${kind}s`] ?? []), ...live])].map((name) => ({ kind, name }));
    };
    const targets = (await Promise.all(kinds.map(listKind))).flat();
    const [failure] = servers.failures.values();
    if (failure !== undefined) throw new Error(`${failure}\n  fix: \`pulumi-mesos status\` shows what is down`);
    const found = query === "" ? undefined : findTarget(query, targets);
    if (found === undefined) throw unknownTarget(query, targets, kinds);
    if (isNamedBy(query, found)) return found;
    throw new UsageError(`"${query}" is only a part of a name; did you mean ${found.kind} ${found.name}?`);
}

/** The site's hosts, and agents on others. */
export function listHosts(
    { access: { plan }, agents }: SiteServers,
    mesos: { readonly agents: readonly Pick<AgentState, "hostname">[] } | undefined,
): Target[] {
    const hosts = new Map([...listServices(plan), ...(plan.otherAgents ?? [])].map((spec) => [spec.host, spec]));
    const declared = Array.from(hosts.values(), ({ host, connection }): Target => {
        const agent = agents.get(host);
        const hostname = agent === undefined ? [] : [agent.hostname];
        return { kind: "host", name: host, aliases: [connection.address, ...hostname] };
    });
    const known = new Set(declared.flatMap(({ name, aliases = [] }) => [name, ...aliases]));
    const registered = (mesos?.agents ?? []).map(({ hostname }) => hostname);
    return [
        ...declared,
        ...makeTargets(
            "host",
            registered.filter((hostname) => !known.has(hostname)),
        ),
    ];
}

/** The site's own frameworks, others that are registered, and principals whose frameworks are not. */
export function listFrameworks(
    servers: SiteServers,
    mesos: { readonly frameworks: readonly Pick<FrameworkState, "name" | "principal">[] } | undefined,
): Target[] {
    const own = listSchedulers(servers).map(({ title, scheduler }): Target => {
        const service = scheduler.members[0]?.service;
        const isFramework = service !== undefined && "frameworkName" in service;
        return {
            kind: "framework",
            name: title,
            aliases: isFramework ? [service.frameworkName, service.principal] : [],
        };
    });
    const known = new Set(own.flatMap(({ aliases = [] }) => aliases));
    const registered = (mesos?.frameworks ?? []).filter(
        ({ principal }) => principal === undefined || !known.has(principal),
    );
    const missing = servers.access.plan.frameworks
        .map(({ principal }) => principal)
        .filter((principal) => !known.has(principal) && registered.every((one) => one.principal !== principal));
    return [
        ...own,
        ...makeTargets(
            "framework",
            registered.map(({ name }) => name),
        ),
        ...makeTargets("framework", missing),
    ];
}

/** The frameworks that the site itself runs. */
export const listSchedulers = ({ access: { plan } }: SiteServers): { title: string; scheduler: SchedulerPlan }[] =>
    listSchedulerPlans(plan).map((scheduler) => ({ title: serviceKinds()[scheduler.kind].title, scheduler }));

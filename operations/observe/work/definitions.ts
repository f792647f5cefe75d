/** The apps, pods and jobs that the site declares, set against those that its servers have. */
import { type BalancerAnswer, explainSilence, findUnserved } from "../../../clients/marathon/serving";
import { compareNames } from "../../../common/wording";
import type { WorkState } from "../../../site/workloads/work";
import { listDeclaredIds, listItems, type WorkIds } from "../../../stack/declaredWork";
import type { SiteAccess, SiteServers } from "../servers";
import type { WorkItem } from "./item";
import { readMarathonWork, readMetronomeWork } from "./states";

/** What Marathon and Metronome have besides the site's own work. It is not a problem: people may start work by hand. */
export interface UndeclaredWork extends WorkIds {
    /** The `existing` servers, which others may use too. */
    readonly shared: readonly ("marathon" | "metronome")[];
    /** Why the lists may be incomplete. */
    readonly unchecked: readonly string[];
}

/** Undeclared apps that ask for an address of one of the site's. */
export function listRivals(apps: readonly WorkItem[], answers: readonly BalancerAnswer[]): WorkItem[] {
    const own = new Set(apps.map(({ name }) => name));
    return Array.from(findUnserved(answers)).flatMap(([name, found]): WorkItem[] => {
        const conflict = found.find(({ obstacle }) => obstacle.kind === "taken" && own.has(obstacle.holder));
        if (own.has(name) || conflict === undefined) return [];
        return [{ kind: "app", name, state: "failing", text: `not declared here, and ${conflict.text}` }];
    });
}

/** The site's own load balancers have their own status, but only its apps can show that those of another stack are dead. */
function doubtUnrouted(apps: WorkItem[], answers: readonly BalancerAnswer[], { site, work }: SiteAccess): WorkItem[] {
    const silence = site.loadBalancer === undefined ? explainSilence(answers) : undefined;
    if (silence === undefined || work === undefined) return apps;
    const routed = new Set(listItems(work).flatMap(({ id, addressPeers }) => (addressPeers ? id : [])));
    return apps.map((app) =>
        routed.has(app.name) && (app.state === "ok" || app.state === "busy")
            ? { ...app, state: "unknown", text: `no load balancer answers: ${silence}` }
            : app,
    );
}

/**
 * If the definitions have errors, all work on the site's own servers counts as declared.
 *
 * @param recordedIds of the work that a program declares beside the site
 */
export async function readDefinedWork(
    servers: SiteServers,
    recordedIds: readonly string[] = [],
): Promise<{ readonly declared: WorkItem[]; readonly undeclared?: UndeclaredWork }> {
    const { access, snapshot, failures } = servers;
    const ids = access.work && listDeclaredIds(access.work);
    const [marathon, metronome, answers] = await Promise.all([
        servers.marathon && servers.tryRead("Marathon", () => readMarathonWork(snapshot)),
        servers.metronome && servers.tryRead("Metronome", () => readMetronomeWork(snapshot)),
        snapshot.readBalancers(),
    ]);
    const shared = (["marathon", "metronome"] as const).filter((kind) => access.site[kind]?.existing !== undefined);
    const recorded = new Set(recordedIds);
    const divide = (kind: "app" | "pod" | "job"): { own: WorkItem[]; others: string[] } => {
        const [server, live] = kind === "job" ? (["Metronome", metronome] as const) : (["Marathon", marathon] as const);
        const found = new Map(live?.filter((item) => item.kind === kind).map((item) => [item.name, item]));
        const ownsAll = ids === undefined && !shared.includes(kind === "job" ? "metronome" : "marathon");
        const names = new Set(ids?.[`${kind}s`]);
        for (const name of found.keys()) if (ownsAll || recorded.has(name)) names.add(name);
        const otherwise: WorkState =
            live === undefined
                ? { state: "unknown", text: failures.get(server) ?? `the site has no ${server}` }
                : { state: "failing", text: `declared, but ${server} does not have it` };
        return {
            own: [...names].sort(compareNames).map((name) => found.get(name) ?? { kind, name, ...otherwise }),
            others: ids === undefined ? [] : [...found.keys()].filter((name) => !names.has(name)),
        };
    };
    const [apps, pods, jobs] = [divide("app"), divide("pod"), divide("job")];
    const unchecked =
        ids === undefined
            ? ["the definitions have errors: run pulumi-mesos check"]
            : (["Marathon", "Metronome"] as const).flatMap((server) => failures.get(server) ?? []);
    const undeclared = { apps: apps.others, pods: pods.others, jobs: jobs.others, shared, unchecked };
    return {
        declared: [
            ...doubtUnrouted(apps.own, answers, access),
            ...listRivals(apps.own, answers),
            ...pods.own,
            ...jobs.own,
        ],
        undeclared: (servers.marathon ?? servers.metronome) && undeclared,
    };
}

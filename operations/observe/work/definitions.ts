/** The state of the site's own apps, pods and jobs, from one request for each kind. */
import { compareNames } from "../../../common/wording";
import type { WorkState } from "../../../site/workloads/work";
import { listDeclaredIds } from "../../../stack/declaredWork";
import type { SiteServers } from "../servers";
import type { WorkItem } from "./item";
import { Connections } from "./losses";
import { addServing } from "./serving";
import { byId, describeJob, readMarathonStates, type States } from "./states";

async function readMetronome(
    servers: SiteServers,
    connections: Promise<Connections | undefined>,
): Promise<States | undefined> {
    const { metronome } = servers;
    const jobs = metronome && (await servers.tryRead("Metronome", () => metronome.listJobsWithResults()));
    const lostRuns = jobs && (await (await connections)?.findLostRuns(jobs));
    return jobs && byId(jobs, (job) => describeJob(job, lostRuns));
}

/**
 * Work that somebody has started by hand is not among them. If the definitions have errors, all work on the site's own servers is.
 *
 * @param recordedIds of the work that a program declares beside the site
 */
export async function readDefinitionStates(
    servers: SiteServers,
    recordedIds: readonly string[] = [],
): Promise<WorkItem[]> {
    const { site, work } = servers.access;
    const client = servers.marathon;
    const declared = work && listDeclaredIds(work);
    const connections = (client ?? servers.metronome) ? Connections.read(servers) : Promise.resolve(undefined);
    const down = connections.then((found) => found?.findDown);
    const [marathon, jobs, balancers] = await Promise.all([
        client && servers.tryRead("Marathon", () => readMarathonStates(client, down)),
        readMetronome(servers, connections),
        client === undefined ? [] : servers.askBalancers(),
    ]);
    const recorded = new Set(recordedIds);
    const listKind = (kind: "app" | "pod" | "job", states: States | undefined): WorkItem[] => {
        const server = kind === "job" ? "Metronome" : "Marathon";
        const isShared = (kind === "job" ? site.metronome : site.marathon)?.existing !== undefined;
        const own = [...(states?.keys() ?? [])].filter(
            (id) => recorded.has(id) || (declared === undefined && !isShared),
        );
        const otherwise: WorkState =
            states === undefined
                ? { state: "unknown", text: servers.failures.get(server) ?? `the site has no ${server}` }
                : { state: "failing", text: `declared, but ${server} does not have it` };
        return [...new Set([...(declared?.[`${kind}s`] ?? []), ...own])]
            .sort(compareNames)
            .map((name) => ({ kind, name, ...(states?.get(name) ?? otherwise) }));
    };
    const apps = addServing(listKind("app", marathon?.apps), balancers, servers.access);
    return [...apps, ...listKind("pod", marathon?.pods), ...listKind("job", jobs)];
}

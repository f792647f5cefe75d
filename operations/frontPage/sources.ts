/** The servers that the front page reads. Each answer is reduced at once to what the page shows. */
import { readFileSync } from "node:fs";
import { readFrameworkLeader } from "../../clients/frameworkLeader";
import { type Endpoint, HttpGroup } from "../../clients/http/group";
import { MarathonClient } from "../../clients/marathon/client";
import { explainSilence } from "../../clients/marathon/serving";
import { HttpMesosClient } from "../../clients/mesos/client";
import type { RoleState } from "../../clients/mesos/state";
import { MetronomeClient } from "../../clients/metronome/client";
import type { ReleaseRow } from "../../clients/releases/row";
import { groupBy } from "../../common/groupBy";
import { isObject } from "../../common/json";
import type { FrontPageFile, SchedulerAccess, WorkSubject } from "../../programs/pages/settings";
import type { FrameworkStatus } from "../../programs/service/frameworkStatus";
import { findWaitingInstances, findWaitingRuns } from "../../programs/sharing/waiting";
import { workReaders } from "../../workloads/readers";
import { type Servers, Snapshot } from "../observe/snapshot";
import { hideCauses, type ShownItem } from "../observe/work/item";
import { listQuotas } from "../observe/work/quotas";
import { readMarathonWork, readMetronomeWork } from "../observe/work/states";

export interface ShownWork extends ShownItem {
    /** Of its page. */
    readonly url?: string;
}

export interface Reading extends Pick<FrameworkStatus, "waiting" | "shares"> {
    readonly work?: readonly ShownWork[];
    readonly releases?: readonly ReleaseRow[];
    readonly roles?: readonly RoleState[];
    /** Of the agents that the leading master misses, but has not given up. */
    readonly silentHosts?: readonly string[];
}

export interface Source {
    readonly title: string;
    /** @default - it has several */
    readonly host?: string;
    /** Shown until its first answer. @default - nothing */
    readonly expected?: readonly ShownWork[];
    /** It knows what waits for resources. @default false */
    readonly isScheduler?: boolean;
    readonly read: () => Promise<Reading>;
}

/** The next round asks again. */
const TIMEOUTS = { answerMs: 10_000, failoverMs: 0, retryMs: 100 };

const toEndpoint = ({ urls, username, password, caFile }: SchedulerAccess): Endpoint => ({
    urls,
    username,
    password,
    ca: caFile && readFileSync(caFile, "utf8"),
});

function connectServers({
    mesos: { masters, credential, tls },
    marathon,
    metronome,
    balancers,
}: FrontPageFile): Servers {
    const transport = {
        answerMs: TIMEOUTS.answerMs,
        tls: tls && { mode: tls.mode, ca: readFileSync(tls.caFile, "utf8") },
    };
    return {
        masters: new HttpMesosClient(masters, credential, transport),
        marathon: marathon && new MarathonClient(toEndpoint(marathon), TIMEOUTS),
        metronome: metronome && new MetronomeClient(toEndpoint(metronome), TIMEOUTS),
        jobFramework: metronome?.frameworkName,
        balancers: balancers && { urls: balancers },
    };
}

async function readMesos(snapshot: Snapshot): Promise<Reading> {
    const [roles, { agents, awaited }, findDown] = await Promise.all([
        snapshot.readRoles(),
        snapshot.readAgents(),
        snapshot.readDown(),
    ]);
    const silentHosts = [...agents, ...awaited].flatMap(({ hostname }) => findDown?.(hostname) ?? []);
    return { roles, work: listQuotas(roles), silentHosts };
}

async function readMarathon(snapshot: Snapshot): Promise<Reading> {
    const [work, queue] = await Promise.all([readMarathonWork(snapshot), snapshot.readQueue()]);
    return { work: work.map(hideCauses), waiting: findWaitingInstances(queue) };
}

async function readMetronome(snapshot: Snapshot, role: string): Promise<Reading> {
    const [work, jobs] = await Promise.all([readMetronomeWork(snapshot), snapshot.readJobs()]);
    return { work: work.map(hideCauses), waiting: findWaitingRuns(jobs, role) };
}

/** What they do not serve is part of the state of the apps. */
async function checkBalancers(snapshot: Snapshot): Promise<Reading> {
    const silence = explainSilence(await snapshot.readBalancers());
    if (silence !== undefined) throw new Error(silence);
    return {};
}

function connectFramework({ title, urls }: FrontPageFile["frameworks"][number]): Source {
    const read = async (): Promise<Reading> => {
        const leader = (await readFrameworkLeader(title, { urls }, TIMEOUTS.answerMs)) as FrameworkStatus | undefined;
        if (leader === undefined) throw new Error("no leader answers");
        return { waiting: leader.waiting, shares: leader.shares };
    };
    return { title, isScheduler: true, read };
}

/** @param subjects all that one page reports on */
function connectPage(subjects: readonly [WorkSubject, ...WorkSubject[]]): Source {
    const [first] = subjects;
    const page = new HttpGroup(`the page on ${first.host}`, { urls: [first.url] }, TIMEOUTS);
    const read = async (): Promise<Reading> => {
        // A server with a long history leaves most of it out.
        const { status, body } = await page.requestJson("GET", "/status.json?brief");
        if (status !== 200 || !isObject(body)) throw new Error(`it answers HTTP ${status} without a status`);
        const work = subjects.map((subject): ShownWork => {
            const { kind, name, url } = subject;
            const {
                state = "unknown",
                text = "",
                problem,
                progress,
            } = workReaders[kind]?.describe(body, subject) ?? {};
            return { kind, name, url, state, text, problem, progress };
        });
        return {
            work,
            releases: subjects.flatMap((subject) => workReaders[subject.kind]?.listReleases?.(body, subject) ?? []),
        };
    };
    const expected = subjects.map(({ kind, name, url }): ShownWork => ({
        kind,
        name,
        url,
        state: "unknown",
        text: "",
    }));
    return { title: `${first.kind} ${first.name}`, host: first.host, expected, read };
}

export function connectSources(settings: FrontPageFile): Source[] {
    const { work, marathon, metronome, balancers, frameworks } = settings;
    const servers = connectServers(settings);
    let shared: Snapshot | undefined;
    /** The sources of one round start together, and get the same snapshot. */
    const take = (): Snapshot => {
        queueMicrotask(() => (shared = undefined));
        return (shared ??= new Snapshot(servers));
    };
    return [
        ...Array.from(groupBy(work, ({ url }) => url).values(), connectPage),
        marathon && { title: "Marathon", isScheduler: true, read: () => readMarathon(take()) },
        metronome && { title: "Metronome", isScheduler: true, read: () => readMetronome(take(), metronome.role) },
        { title: "Mesos", read: () => readMesos(take()) },
        balancers && { title: "The load balancers", read: () => checkBalancers(take()) },
        ...frameworks.map(connectFramework),
    ].filter((source) => source !== undefined);
}

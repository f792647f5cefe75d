/** The servers that the front page reads. Each answer is reduced at once to what the page shows. */
import { readFileSync } from "node:fs";
import { readFrameworkLeader } from "../../clients/frameworkLeader";
import { type Endpoint, HttpGroup } from "../../clients/http/group";
import { MarathonClient } from "../../clients/marathon/client";
import { readAgentList } from "../../clients/mesos/agentList";
import { HttpMesosClient } from "../../clients/mesos/client";
import { readRoles, type RoleState } from "../../clients/mesos/state";
import { MetronomeClient } from "../../clients/metronome/client";
import type { ReleaseRow } from "../../clients/releases/row";
import { groupBy } from "../../common/groupBy";
import { isObject } from "../../common/json";
import { compareNames } from "../../common/wording";
import type { FrontPageFile, SchedulerAccess, WorkSubject } from "../../programs/pages/settings";
import type { FrameworkStatus } from "../../programs/service/frameworkStatus";
import { findWaitingInstances, findWaitingRuns } from "../../programs/sharing/waiting";
import { workReaders } from "../../workloads/readers";
import type { WorkItem } from "../observe/work/item";
import { createFindDown } from "../observe/work/losses";
import { listQuotas } from "../observe/work/quotas";
import { byId, describeJob, readMarathonStates, type States } from "../observe/work/states";

/** Without causes, which quote the output of tasks. */
export interface ShownWork extends Omit<WorkItem, "causes" | "project"> {
    /** Of its page. */
    readonly url?: string;
}

export interface Reading extends Pick<FrameworkStatus, "waiting" | "shares"> {
    readonly work?: readonly ShownWork[];
    readonly releases?: readonly ReleaseRow[];
    readonly roles?: readonly RoleState[];
}

export interface Source {
    readonly title: string;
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

const listStates = (kind: string, states: States): ShownWork[] =>
    Array.from(states, ([name, state]) => ({ kind, name, ...state })).sort((a, b) => compareNames(a.name, b.name));

const createMesosClient = ({ masters, credential, tls }: FrontPageFile["mesos"]): HttpMesosClient =>
    new HttpMesosClient(masters, credential, {
        answerMs: TIMEOUTS.answerMs,
        tls: tls && { mode: tls.mode, ca: readFileSync(tls.caFile, "utf8") },
    });

function connectMesos(settings: FrontPageFile["mesos"]): Source {
    const client = createMesosClient(settings);
    const read = async (): Promise<Reading> => {
        const roles = await readRoles(client);
        return { roles, work: listQuotas(roles) };
    };
    return { title: "Mesos", read };
}

function connectMarathon(access: SchedulerAccess, masters: HttpMesosClient): Source {
    const client = new MarathonClient(toEndpoint(access), TIMEOUTS);
    const read = async (): Promise<Reading> => {
        // Masters that do not answer are a gap of their own.
        const down = readAgentList(masters).then(
            (list) => createFindDown([list]),
            () => undefined,
        );
        const [{ apps, pods }, queue] = await Promise.all([readMarathonStates(client, down), client.readQueue()]);
        return { work: [...listStates("app", apps), ...listStates("pod", pods)], waiting: findWaitingInstances(queue) };
    };
    return { title: "Marathon", isScheduler: true, read };
}

function connectMetronome(access: NonNullable<FrontPageFile["metronome"]>): Source {
    const client = new MetronomeClient(toEndpoint(access), TIMEOUTS);
    const read = async (): Promise<Reading> => {
        const jobs = await client.listJobsWithResults();
        return {
            work: listStates(
                "job",
                byId(jobs, (job) => describeJob(job)),
            ),
            waiting: findWaitingRuns(jobs, access.role),
        };
    };
    return { title: "Metronome", isScheduler: true, read };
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
    return { title: `${first.kind} ${first.name}`, expected, read };
}

export const connectSources = ({ work, marathon, metronome, mesos, frameworks }: FrontPageFile): Source[] => [
    ...Array.from(groupBy(work, ({ url }) => url).values(), connectPage),
    ...(marathon === undefined ? [] : [connectMarathon(marathon, createMesosClient(mesos))]),
    ...(metronome === undefined ? [] : [connectMetronome(metronome)]),
    connectMesos(mesos),
    ...frameworks.map(connectFramework),
];

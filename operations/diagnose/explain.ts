/** Collects the data for `why`, and runs the diagnoses. */
import { hasMesosCheck } from "../../definitions/marathon/upgrade";
import { findQueueEntry } from "../../clients/marathon/queue";
import { adviseOnDockerUser } from "../../definitions/mesos/dockerUser";
import type { MesosState } from "../../clients/mesos/state";
import { getTasks } from "../../clients/mesos/tasks";
import { withGpuPolicy } from "../../definitions/placement/rule";
import type { FrameworkStatus } from "../../programs/service/frameworkStatus";
import { listDataSets } from "../../site/services/backup/dataSets";
import { findGpuPolicy } from "../../site/plan/gpuPolicy";
import { listDataFolders } from "../../site/plan/hostSpec";
import { schedulerRole, schedulerUser } from "../../site/plan/schedulers";
import { listServices } from "../../site/plan/services";
import type { HostSpec } from "../../site/plan/types";
import { listens } from "../../site/serviceKinds";
import { findDifferences, findJobDifferences, listItems, listJobs } from "../../stack/declaredWork";
import { listSchedulers } from "../observe/listTargets";
import type { SiteServers } from "../observe/servers";
import { readLeaderStatus } from "../observe/shares/frameworks";
import { readDocker, reliesOnDocker } from "../observe/status/dockerStatus";
import type { ServiceStatus } from "../observe/status/model";
import { doubtSilence, readServices } from "../observe/status/serviceStatus";
import { type Answer, makeAnswer } from "./answer";
import { addFailingWorkers } from "./failingWorkers";
import { listMissingTasks } from "./missingTasks";
import { addMissingMounts, readMissingMounts } from "./mounts";
import { readApp } from "./reasons/app";
import { explainFramework } from "./reasons/framework";
import { explainForeignAgent, explainHost, isInOrder, type ServiceFacts } from "./reasons/host";
import type { Instance } from "./reasons/instances";
import { explainJob, findFailedTask } from "./reasons/job";
import { readPod } from "./reasons/pod";
import { explainService } from "./reasons/service";
import type { TaskEnd } from "./reasons/taskEnd";
import { dependsOnMesos, explainWorkload } from "./reasons/appOrPod";
import { addCheckFailures, addOutputSize, findPodEnd, readJobEnds, toEnd } from "./sandboxes";
import { explainUnserved } from "./serving";
import { addStoppedWork } from "./stoppedWork";
import { readUnits } from "./unitState";

/** What the servers know, besides the thing itself. */
export interface Surroundings {
    readonly mesos: MesosState | undefined;
    /** Milliseconds since 1970. */
    readonly nowMs: number;
}

const serverTitles = { app: "Marathon", pod: "Marathon", job: "Metronome" } as const;
type WorkKind = keyof typeof serverTitles;

/** Asks the host about the units of a service that is not in order. */
async function addUnits(
    { access: { ssh }, failures }: SiteServers,
    spec: HostSpec,
    found: ServiceStatus,
): Promise<ServiceFacts> {
    const status = failures.has("Mesos") ? doubtSilence(found) : found;
    if (isInOrder(status) || status.state === "drained") return { spec, status };
    const folders = [...listDataFolders(spec), ...(spec.mount === undefined ? [] : [spec.mount])];
    const units = await readUnits(spec, ssh, folders);
    if ("error" in units) return { spec, status, units };
    return { spec, status, units: { ...units, missingMounts: await readMissingMounts(ssh, spec, folders) } };
}

async function readDockerFacts({ access: { ssh } }: SiteServers, agent: HostSpec): Promise<ServiceFacts> {
    const status = await readDocker(ssh, agent);
    if (status.state !== "down") return { spec: agent, status };
    const units = { "docker.service": { enabled: true, active: true, restartOn: [] } };
    return { spec: agent, status, units: await readUnits({ ...agent, units }, ssh) };
}

async function readFacts(servers: SiteServers, specs: readonly HostSpec[]): Promise<ServiceFacts[]> {
    const { services } = await readServices(servers, specs);
    return Promise.all(services.map(({ spec, service }) => addUnits(servers, spec, service)));
}

/** The answer where the server that runs the work cannot be read: then that server is the reason. */
async function explainUnreadable(servers: SiteServers, kind: WorkKind, name: string): Promise<Answer> {
    const title = serverTitles[kind];
    const members = listSchedulers(servers).find((one) => one.title === title)?.scheduler.members ?? [];
    const broken = (await readFacts(servers, members)).filter(({ status }) => !isInOrder(status));
    return makeAnswer({
        kind,
        name,
        state: "unknown",
        summary: `Nothing is known about ${kind} ${name}: ${servers.failures.get(title) ?? `${title} cannot be read`}.`,
        reasons: broken.map(({ spec, status, units }) => explainService(spec, status, units)),
    });
}

const explainMissing = (kind: WorkKind, name: string): Answer =>
    makeAnswer({
        kind,
        name,
        summary: `The stack file declares ${kind} ${name}, but ${serverTitles[kind]} does not have it.`,
        reasons: [
            {
                code: "missing",
                text: "It was never created, somebody has deleted it, or ZooKeeper has lost its data.",
                fix: "if `status` reports orphans, run `restore` (docs/runbooks/empty-cluster.md); otherwise run `up`",
            },
        ],
    });

async function doubtInstances(servers: SiteServers, instances: readonly Instance[]): Promise<readonly Instance[]> {
    if (instances.length === 0) return instances;
    const ids = instances.flatMap(({ agentId }) => agentId ?? []);
    const findDown = await servers.snapshot.readDownAmong(ids);
    return instances.map((one) =>
        one.state !== "ended" && findDown?.(one.host) !== undefined ? { ...one, state: "unreachable" } : one,
    );
}

/** @param readMesos called only if the answer depends on it */
export async function explainWork(
    servers: SiteServers,
    kind: "app" | "pod",
    id: string,
    readMesos: () => Promise<MesosState | undefined>,
    nowMs: number,
): Promise<Answer> {
    const { marathon, access } = servers;
    if (marathon === undefined || servers.failures.has("Marathon")) return explainUnreadable(servers, kind, id);
    const answers = await servers.tryRead("Marathon", () =>
        Promise.all([
            kind === "app" ? marathon.readApp(id) : marathon.readPod(id),
            marathon.readQueue(true),
            marathon.listDeployments(),
            marathon.readInfo(),
            marathon.getFacts(),
        ]),
    );
    if (answers === undefined) return explainUnreadable(servers, kind, id);
    const [found, queue, deployments, info, facts] = answers;
    if (found === undefined) return explainMissing(kind, id);
    const { definition, version } = "spec" in found ? found.spec : found;
    const declared = access.work && listItems(access.work).find((item) => item.id === id);
    const context = {
        deployments,
        queue: findQueueEntry(queue, id),
        differences: facts === undefined ? [] : findDifferences(declared, definition, facts),
        frameworkId: info.frameworkId,
    };
    const counted =
        "spec" in found
            ? readPod(found, await marathon.findCurrentReferences(found), context)
            : readApp(found, context);
    const policy = findGpuPolicy(access.site, "marathon");
    const demand = policy === undefined ? counted.demand : withGpuPolicy(counted.demand, policy);
    const workload = { ...counted, demand, instances: await doubtInstances(servers, counted.instances) };
    let { lastEnd } = workload;
    if (kind === "pod") lastEnd ??= await findPodEnd(servers, id, version);
    const userAdvice = adviseOnDockerUser(definition, info.defaultUser ?? "");
    lastEnd &&= await addOutputSize(servers, { kind, name: id }, { ...lastEnd, userAdvice });
    const dataName = listDataSets(access.site).find(
        ({ source }) => source.kind === "volumes" && source.app === id,
    )?.name;
    const mesos = dependsOnMesos(workload) ? await readMesos() : undefined;
    const instances = await addMissingMounts(servers, workload.instances);
    const unserved = "spec" in found ? [] : await explainUnserved(servers, found);
    const answer = explainWorkload({ ...workload, instances, lastEnd, dataName, unserved }, mesos, nowMs);
    return hasMesosCheck(definition) ? addCheckFailures(servers, answer, nowMs) : answer;
}

/** How tasks ended, by their ids, as far as the leading master remembers them. */
async function readEnds(servers: SiteServers, mesos: MesosState | undefined): Promise<Map<string, TaskEnd>> {
    const hosts = new Map(mesos?.agents.map(({ id, hostname }) => [id, hostname]));
    const tasks = await servers.tryRead("Mesos", () => getTasks(servers.masters));
    return new Map(tasks?.completed.map((task) => [task.id, toEnd({ ...task, host: hosts.get(task.agentId) })]));
}

export async function explainScheduledJob(
    servers: SiteServers,
    id: string,
    { mesos, nowMs }: Surroundings,
): Promise<Answer> {
    const { metronome, access } = servers;
    if (metronome === undefined || servers.failures.has("Metronome")) return explainUnreadable(servers, "job", id);
    const [job, ends] = await Promise.all([
        servers.tryRead("Metronome", () => metronome.getJobWithHistory(id)),
        servers.isLarge ? readJobEnds(servers, id) : readEnds(servers, mesos),
    ]);
    if (servers.failures.has("Metronome")) return explainUnreadable(servers, "job", id);
    if (job === undefined) return explainMissing("job", id);
    const declared = access.work && listJobs(access.work).find(({ name }) => name === id);
    const config = access.site.metronome;
    const failed = findFailedTask({ job, ends });
    const userAdvice = adviseOnDockerUser(
        job.definition,
        config?.members === undefined ? "" : schedulerUser(access.site, config),
    );
    if (failed?.taskId !== undefined)
        ends.set(failed.taskId, await addOutputSize(servers, { kind: "job", name: id }, { ...failed, userAdvice }));
    return explainJob(
        {
            job,
            role: config === undefined ? "*" : schedulerRole(access.site, config),
            ends,
            lostRuns: await servers.snapshot.findLostRuns([job]),
            differences: findJobDifferences(declared, job.definition),
        },
        mesos,
        nowMs,
    );
}

export async function explainDeclaredHost(
    servers: SiteServers,
    host: string,
    { mesos, nowMs }: Surroundings,
): Promise<Answer> {
    // Nothing listens on a backup timer.
    const specs = listServices(servers.access.plan).filter((spec) => spec.host === host && listens(spec.service.kind));
    const services = await readFacts(servers, specs);
    const agent = services.find(({ spec, status }) => reliesOnDocker({ spec, service: status }))?.spec;
    if (agent !== undefined) services.push(await readDockerFacts(servers, agent));
    return addStoppedWork(servers, explainHost(host, services, mesos, nowMs));
}

export function explainAgent(hostname: string, { mesos, nowMs }: Surroundings): Answer | undefined {
    const agent = mesos?.agents.find((one) => one.hostname === hostname);
    return agent && mesos && explainForeignAgent(agent, mesos, nowMs);
}

export async function explainScheduler(
    servers: SiteServers,
    name: string,
    { mesos, nowMs }: Surroundings,
): Promise<Answer> {
    const own = listSchedulers(servers).find(({ title }) => title === name);
    if (own === undefined) {
        const { plan } = servers.access;
        const registered = mesos?.frameworks.find((one) => one.name === name);
        const declared = plan.frameworks.find(({ principal }) => principal === (registered?.principal ?? name));
        const facts = {
            title: name,
            frameworkName: registered?.name,
            principal: declared?.principal,
            roles: registered?.roles ?? declared?.roles ?? [],
        };
        return explainFramework({ ...facts, services: [], waiting: [], wantsOffers: true }, mesos, nowMs);
    }
    const { title, scheduler } = own;
    const [services, status] = await Promise.all([readFacts(servers, scheduler.members), readLeaderStatus(scheduler)]);
    const service = scheduler.members[0]?.service;
    const { frameworkName, principal } = service !== undefined && "frameworkName" in service ? service : {};
    const roles = mesos?.frameworks.find((one) => one.name === frameworkName)?.roles ?? [];
    const waiting = listMissingTasks(servers.access.site, scheduler.kind, status, servers.agents);
    const facts = { title, frameworkName, principal, roles, services, status, waiting, wantsOffers: false };
    const { failing = [] }: Partial<FrameworkStatus> = status ?? {};
    return addFailingWorkers(servers, explainFramework(facts, mesos, nowMs), failing);
}

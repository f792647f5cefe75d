/** Completes and verifies a restored site: agents, apps, the settings of the backup, and the declaration. */
import { HttpError } from "../../clients/http/group";
import type { LiveApp } from "../../clients/marathon/answers";
import { MarathonClient } from "../../clients/marathon/client";
import { summarizeApp } from "../../clients/marathon/status";
import { isTaskHealthy } from "../../clients/marathon/taskHealth";
import type { HttpMesosClient } from "../../clients/mesos/client";
import { getQuotas, getWeights } from "../../clients/mesos/operator";
import { formatCount } from "../../common/wording";
import { routeToMembers } from "../../site/plan/routes";
import { createDeployment } from "../../stack/deploy/deployment";
import type { RegistryFacts } from "../rescue/manifest";
import { addAuthorities, connectToMasters, readAgents, type RegisteredAgents } from "./masters";
import { pollUntil } from "../../common/poll";
import { describeChanges } from "./prepareHosts";
import { limitRehearsal } from "./rehearsal/copy";
import type { RescueContext } from "../rescue/site";

const AGENTS_SEC = 120;
const APPS_SEC = 180;
const AS_DECLARED = "everything is as declared";

/** Waits until all agents of the registry have registered again. */
async function waitForAgents(mesos: HttpMesosClient): Promise<RegisteredAgents> {
    const result = await pollUntil(
        AGENTS_SEC,
        // The leader may change once more: an error counts only at the end.
        () => readAgents(mesos).catch((error: unknown) => error as Error),
        (agents) => "missing" in agents && agents.missing.length === 0,
    );
    if (result instanceof Error) throw result;
    return result;
}

interface AppCounts {
    readonly id: string;
    readonly instances: number;
    readonly running: number;
    readonly healthy: number;
    /** Instances on agents that are missing. They cannot recover before those return. */
    readonly stranded: number;
}

/** Marathon takes the tasks of a missing agent to be running until the masters give it up. */
function countInstances(app: LiveApp, missingIds: readonly string[]): AppCounts {
    const { instances, running, healthy } = summarizeApp(app);
    const stranded = (app.tasks ?? []).filter(({ slaveId }) => slaveId !== undefined && missingIds.includes(slaveId));
    const seemRunning = stranded.filter(({ state }) => state === "TASK_RUNNING");
    const hasChecks = app.healthChecks.length > 0;
    const seemHealthy = hasChecks ? stranded.filter((task) => isTaskHealthy(task, app)) : seemRunning;
    return {
        id: app.id,
        instances,
        running: running - seemRunning.length,
        healthy: Math.max(0, healthy - seemHealthy.length),
        stranded: stranded.length,
    };
}

function describeShortfall({ id, instances, healthy, stranded }: AppCounts): string {
    const cause =
        stranded === 0 ? "" : `; ${stranded} ${stranded === 1 ? "is on a missing agent" : "are on missing agents"}`;
    return `${id}: ${healthy} of ${instances} instances are healthy${cause}`;
}

/** @returns undefined for a site without its own Marathon */
export async function connectToMarathon(context: RescueContext): Promise<MarathonClient | undefined> {
    const { schedulers } = await addAuthorities(context);
    const marathon = schedulers.find(({ kind }) => kind === "marathon");
    if (marathon === undefined) return undefined;
    const { urls, ca, login, members } = marathon;
    const password = login && (await context.stack.readSecret(login.secret));
    const username = password === undefined ? undefined : login?.user;
    return new MarathonClient({ urls, ca, username, password, route: routeToMembers(members) });
}

interface AwaitedApps {
    /** Their ids. @default - all apps */
    readonly only?: readonly string[];
    /** The ids of agents that have not registered again. Their instances neither count nor are waited for. */
    readonly missingIds?: readonly string[];
}

/** Waits until all instances of the apps are healthy. */
export async function waitForApps(
    marathon: Pick<MarathonClient, "listApps">,
    timeoutSec = APPS_SEC,
    { only, missingIds = [] }: AwaitedApps = {},
): Promise<{ taskCount: number; problems: string[] }> {
    const isShort = ({ id, healthy, instances }: AppCounts): boolean =>
        healthy < instances && only?.includes(id) !== false;
    const mayRecover = (app: AppCounts): boolean => isShort(app) && app.healthy + app.stranded < app.instances;
    const apps = await pollUntil(
        timeoutSec,
        async () => {
            try {
                return (await marathon.listApps("tasks")).map((app) => countInstances(app, missingIds));
            } catch (error) {
                if (error instanceof HttpError) return error.status;
                throw error;
            }
        },
        (answer) => typeof answer === "object" && !answer.some(mayRecover),
    );
    if (typeof apps === "number") return { taskCount: 0, problems: [`Marathon does not list its apps: HTTP ${apps}`] };
    return {
        taskCount: apps.reduce((sum, { running }) => sum + running, 0),
        problems: apps.filter(isShort).map(describeShortfall),
    };
}

/** Quotas and weights of the backup that the leader does not have. */
export async function findMissingSettings(mesos: HttpMesosClient, backup: RegistryFacts): Promise<string[]> {
    const limited = (await getQuotas(mesos)).map(({ role }) => role);
    const weights = await getWeights(mesos);
    const missingWeights = Object.entries(backup.weights).filter(([role, weight]) => weights.get(role) !== weight);
    return [
        ...backup.quotas.filter((role) => !limited.includes(role)).map((role) => `quota of ${role}`),
        ...missingWeights.map(([role]) => `weight of ${role}`),
    ];
}

/** @returns the problems that remain */
async function verifySite(context: RescueContext): Promise<string[]> {
    const { progress } = context;
    const mesos = await connectToMasters(context);
    const problems: string[] = [];
    const { missing, activeCount: agentCount } = await progress.runStep(
        "agents",
        () => waitForAgents(mesos),
        ({ activeCount }) => `${activeCount} active`,
    );
    if (missing.length > 0)
        problems.push(`agents have not registered again: ${missing.map(({ hostname }) => hostname).join(", ")}`);
    progress.conclude(`agents: ${agentCount} active`);
    const marathon = await connectToMarathon(context);
    if (marathon !== undefined) {
        const apps = await progress.runStep(
            "apps",
            () => waitForApps(marathon, APPS_SEC, { missingIds: missing.map(({ id }) => id) }),
            ({ taskCount }) => formatCount(taskCount, "task"),
        );
        progress.conclude(`tasks of apps: ${apps.taskCount} running`);
        problems.push(...apps.problems);
    }
    return problems;
}

/**
 * Deploys everything else, and compares the whole site with its declaration.
 *
 * @param isReadable every resource can be read already, so one run does both
 * @returns the problems that remain
 */
export async function completeSite(context: RescueContext, isReadable: boolean): Promise<string[]> {
    const { site, stack, progress } = context;
    const targets = limitRehearsal(site);
    await progress.runStep(
        "everything else",
        () => stack.deploy(createDeployment({ targets, isRefreshed: isReadable }), { showOutput: true }),
        (changes) => (isReadable ? `${describeChanges(changes)}; ${AS_DECLARED}` : describeChanges(changes)),
    );
    const problems = await verifySite(context);
    if (isReadable) return problems;
    try {
        await progress.runStep(
            "compared with the declaration",
            () => stack.deploy(createDeployment({ targets, isRefreshed: true }), { showOutput: false }),
            (changes) => (changes === 0 ? AS_DECLARED : `${changes} resources corrected`),
        );
    } catch (error) {
        problems.push((error as Error).message);
    }
    return problems;
}

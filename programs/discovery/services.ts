/** The ports and running tasks of Marathon's apps. A balancer saves them to a file, so fields keep their names. */
import * as z from "zod";
import { parseAnswer } from "../../clients/answer";
import { appFields, isCurrentVersion, type MarathonTask, withDefinition } from "../../clients/marathon/answers";
import { type LabelledApp, portMappingsOf, readLabelledApp } from "../../definitions/balancer/ports";
import { healthResultsOf } from "../../clients/marathon/taskHealth";
import type { JsonObject } from "../../common/json";
import { parseApp } from "../../definitions/marathon/parsed";
import { type Endpoints, readEndpoints } from "./endpoints";

export interface Task extends Endpoints {
    readonly id: string;
    /** It runs an earlier version of its app. @default false */
    readonly isOld?: true;
}

export interface Service extends LabelledApp {
    /** E.g. "/shop/web". */
    readonly app: string;
    /** Marathon's `lastConfigChangeAt`. @default - unknown */
    readonly changedAt?: string;
    /** The addresses that it has at this load balancer. @default - none */
    readonly held?: readonly string[];
    /** By index of the port; empty for one without a name. @default - no port has a name */
    readonly portNames?: readonly string[];
    /** Tasks that can serve requests: running, and past the app's health and readiness checks. */
    readonly tasks: readonly Task[];
    /**
     * Tasks that serve only if no other does: those that do not run or are not ready yet, and doubtful ones. Marathon ends an old task as
     * soon as a new one is healthy, before a load balancer could learn of either. @default - none
     */
    readonly starting?: readonly Task[];
}

const answerSchema = z.object({ apps: z.array(withDefinition(appFields)) });
type ListedApp = z.infer<typeof answerSchema>["apps"][number];

/** Marathon's default for `maxConsecutiveFailures`. */
const MAX_DOUBTFUL_FAILURES = 3;

/** Marathon knows a task's ports from its launch, which gives a load balancer time to reload before the task runs. */
const isLaunching = ({ state }: MarathonTask): boolean => state === "TASK_STAGING" || state === "TASK_STARTING";

/** Whether a task runs and has not failed a health check. */
const isAlive = (task: MarathonTask): boolean =>
    task.state === "TASK_RUNNING" && healthResultsOf(task).every(({ alive }) => alive);

/**
 * A new task is ready after a result from each of its health checks. A task that was ready before stays ready without results, because a
 * new leader of Marathon does not know those of its predecessor.
 */
const isChecked = (task: MarathonTask, checkCount: number, readyBefore: ReadonlySet<string>): boolean =>
    healthResultsOf(task).length >= checkCount || readyBefore.has(task.id);

/**
 * A Marathon that is starting, pauses or loses its network finds all tasks unhealthy at once. HAProxy runs the same HTTP check, so it
 * can judge the tasks that it already has.
 */
function listDoubtful({ healthChecks, tasks = [] }: ListedApp): MarathonTask[] {
    if (!healthChecks.every(({ protocol, port }) => protocol === "HTTP" && port === undefined)) return [];
    return tasks.filter((task) => task.state === "TASK_RUNNING" && !isAlive(task));
}

const keepsFailing = (task: MarathonTask): boolean =>
    healthResultsOf(task).some(({ consecutiveFailures = 0 }) => consecutiveFailures > MAX_DOUBTFUL_FAILURES);

/** Marathon checks readiness only during a deployment, and only that of the tasks which the deployment has started. */
function awaitsReadiness(
    task: MarathonTask,
    app: ListedApp,
    readyBefore: ReadonlySet<string>,
    startingBefore: ReadonlySet<string>,
): boolean {
    const { id } = task;
    const result = app.readinessCheckResults.find(({ taskId }) => taskId === id);
    if (result !== undefined) return !result.ready;
    if (app.readinessChecks.length === 0 || app.deployments.length === 0) return false;
    // A rollback forgets the results of the deployment that it replaces.
    return !readyBefore.has(id) && (task.version === app.version || startingBefore.has(id));
}

function readTasks(
    app: ListedApp,
    readyBefore: ReadonlySet<string>,
    startingBefore: ReadonlySet<string>,
    agents: Readonly<Record<string, string>>,
): Pick<Service, "tasks" | "starting"> {
    const checkCount = app.healthChecks.length;
    const alive = (app.tasks ?? []).filter(isAlive);
    const parseTasks = (tasks: readonly MarathonTask[]): Task[] =>
        tasks
            .flatMap((task): Task[] => {
                const endpoints = readEndpoints(app.definition, task, agents);
                const isOld = !isCurrentVersion(app, task.version) || undefined;
                return endpoints === undefined ? [] : [{ id: task.id, isOld, ...endpoints }];
            })
            .sort((a, b) => (a.id < b.id ? -1 : 1));
    const isReady = (task: MarathonTask): boolean =>
        isChecked(task, checkCount, readyBefore) && !awaitsReadiness(task, app, readyBefore, startingBefore);
    const unchecked = alive.filter((task) => !isReady(task));
    const isKnown = ({ id }: MarathonTask): boolean => readyBefore.has(id) || startingBefore.has(id);
    const doubtful = listDoubtful(app).filter(isKnown);
    // Tasks are given up together: a new one that outlasts its grace period may still replace those that serve or have only just failed.
    const isDown = alive.length === 0 && doubtful.every(keepsFailing);
    const launching = (app.tasks ?? []).filter(isLaunching);
    const starting = parseTasks([...launching, ...unchecked, ...(isDown ? [] : doubtful)]);
    return {
        tasks: parseTasks(alive.filter(isReady)),
        starting: starting.length === 0 ? undefined : starting,
    };
}

function readPortNames(app: JsonObject): string[] | undefined {
    const mappings = portMappingsOf(app);
    const names = (mappings.length > 0 ? mappings : (parseApp(app).portDefinitions ?? [])).map(({ name = "" }) => name);
    return names.some(Boolean) ? names : undefined;
}

/**
 * Parses the answer to `GET /v2/apps`, with tasks, deployments and readiness. The result is sorted by app.
 * @param previous result
 * @param agents addresses of agents by name
 * @throws {Error} when the answer has no apps, as without a leader
 */
export function parseServices(
    answer: unknown,
    previous: readonly Service[] = [],
    agents: Readonly<Record<string, string>> = {},
): Service[] {
    const { apps } = parseAnswer(answerSchema, answer, "Marathon's apps");
    const readyBefore = new Set(previous.flatMap(({ tasks }) => tasks.map(({ id }) => id)));
    const startingBefore = new Set(previous.flatMap(({ starting = [] }) => starting.map(({ id }) => id)));
    return apps
        .map((app) => ({
            app: app.id,
            changedAt: app.versionInfo?.lastConfigChangeAt,
            ...readLabelledApp(app.definition),
            portNames: readPortNames(app.definition),
            ...readTasks(app, readyBefore, startingBefore, agents),
        }))
        .sort((a, b) => (a.app < b.app ? -1 : 1));
}

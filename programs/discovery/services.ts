/** The ports and running tasks of Marathon's apps. A balancer saves them to a file, so fields keep their names. */
import { type LabelledApp, portMappingsOf, readLabelledApp } from "../../definitions/balancer/ports";
import { healthResultsOf } from "../../clients/marathon/taskHealth";
import { asNumber, asObject, asString, isObject, type JsonObject, objectsIn } from "../../common/json";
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

/** Marathon's default for `maxConsecutiveFailures`. */
const MAX_DOUBTFUL_FAILURES = 3;

/** Marathon knows a task's ports from its launch, which gives a load balancer time to reload before the task runs. */
const isLaunching = ({ state }: JsonObject): boolean => state === "TASK_STAGING" || state === "TASK_STARTING";

/** Whether a task runs and has not failed a health check. */
function isAlive(task: JsonObject): boolean {
    if (task["state"] !== undefined && task["state"] !== "TASK_RUNNING") return false;
    return healthResultsOf(task).every(({ alive }) => alive === true);
}

/**
 * A new task is ready after a result from each of its health checks. A task that was ready before stays ready without results, because a
 * new leader of Marathon does not know those of its predecessor.
 */
const isChecked = (task: JsonObject, checkCount: number, readyBefore: ReadonlySet<string>): boolean =>
    healthResultsOf(task).length >= checkCount || readyBefore.has(asString(task["id"]));

/**
 * A Marathon that is starting, pauses or loses its network finds all tasks unhealthy at once. HAProxy runs the same HTTP check, so it
 * can judge the tasks that it already has.
 */
function listDoubtful({ healthChecks, tasks }: JsonObject): JsonObject[] {
    if (!objectsIn(healthChecks).every(({ protocol, port }) => protocol === "HTTP" && port === undefined)) return [];
    return objectsIn(tasks).filter((task) => task["state"] === "TASK_RUNNING" && !isAlive(task));
}

const keepsFailing = (task: JsonObject): boolean =>
    healthResultsOf(task).some(({ consecutiveFailures }) => asNumber(consecutiveFailures) > MAX_DOUBTFUL_FAILURES);

/** Marathon checks readiness only during a deployment, and only that of the tasks which the deployment has started. */
function awaitsReadiness(
    task: JsonObject,
    app: JsonObject,
    readyBefore: ReadonlySet<string>,
    startingBefore: ReadonlySet<string>,
): boolean {
    const id = asString(task["id"]);
    const result = objectsIn(app["readinessCheckResults"]).find(({ taskId }) => taskId === id);
    if (result !== undefined) return result["ready"] !== true;
    if (objectsIn(app["readinessChecks"]).length === 0 || objectsIn(app["deployments"]).length === 0) return false;
    // A rollback forgets the results of the deployment that it replaces.
    return !readyBefore.has(id) && (task["version"] === app["version"] || startingBefore.has(id));
}

const readChangedAt = (app: JsonObject): string => asString(asObject(app["versionInfo"])["lastConfigChangeAt"]);

function readTasks(
    app: JsonObject,
    readyBefore: ReadonlySet<string>,
    startingBefore: ReadonlySet<string>,
    agents: Readonly<Record<string, string>>,
): Pick<Service, "tasks" | "starting"> {
    const checkCount = objectsIn(app["healthChecks"]).length;
    const alive = objectsIn(app["tasks"]).filter(isAlive);
    const parseTasks = (tasks: readonly JsonObject[]): Task[] =>
        tasks
            .flatMap((task): Task[] => {
                const endpoints = readEndpoints(app, task, agents);
                const isOld = asString(task["version"] ?? readChangedAt(app)) < readChangedAt(app) || undefined;
                return endpoints === undefined ? [] : [{ id: asString(task["id"]), isOld, ...endpoints }];
            })
            .sort((a, b) => (a.id < b.id ? -1 : 1));
    const isReady = (task: JsonObject): boolean =>
        isChecked(task, checkCount, readyBefore) && !awaitsReadiness(task, app, readyBefore, startingBefore);
    const unchecked = alive.filter((task) => !isReady(task));
    const isKnown = ({ id }: JsonObject): boolean => readyBefore.has(asString(id)) || startingBefore.has(asString(id));
    const doubtful = listDoubtful(app).filter(isKnown);
    // Tasks are given up together: a new one that outlasts its grace period may still replace those that serve or have only just failed.
    const isDown = alive.length === 0 && doubtful.every(keepsFailing);
    const launching = objectsIn(app["tasks"]).filter(isLaunching);
    const starting = parseTasks([...launching, ...unchecked, ...(isDown ? [] : doubtful)]);
    return {
        tasks: parseTasks(alive.filter(isReady)),
        starting: starting.length === 0 ? undefined : starting,
    };
}

function readPortNames(app: JsonObject): string[] | undefined {
    const mappings = portMappingsOf(app);
    const names = (mappings.length > 0 ? mappings : objectsIn(app["portDefinitions"])).map(({ name }) =>
        asString(name),
    );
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
    if (!isObject(answer) || !Array.isArray(answer["apps"])) throw new Error("Marathon's answer has no apps");
    const readyBefore = new Set(previous.flatMap(({ tasks }) => tasks.map(({ id }) => id)));
    const startingBefore = new Set(previous.flatMap(({ starting = [] }) => starting.map(({ id }) => id)));
    return objectsIn(answer["apps"])
        .map((app) => ({
            app: asString(app["id"]),
            changedAt: readChangedAt(app) || undefined,
            ...readLabelledApp(app),
            portNames: readPortNames(app),
            ...readTasks(app, readyBefore, startingBefore, agents),
        }))
        .sort((a, b) => (a.app < b.app ? -1 : 1));
}

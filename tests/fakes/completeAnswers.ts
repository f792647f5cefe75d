/** Tests write only the fields of an answer that matter to them. This adds the others that a real server always sends. */
import { type LiveApp, parseApp } from "../../clients/marathon/answers";
import { parseQueue, type QueueEntry } from "../../clients/marathon/queue";
import { parseAgentList, type RegisteredAgent } from "../../clients/mesos/agentList";
import { type LiveJob, parseJob } from "../../clients/metronome/answers";
import { isObject } from "../../common/json";

/** An object in a form is added if it is missing. One in a list describes a field that may be missing, or the items of a list. */
function fill(form: unknown, value: unknown): unknown {
    if (Array.isArray(form)) {
        if (Array.isArray(value)) return value.map((item) => fill(form[0], item));
        return isObject(value) ? fill(form[0], value) : value;
    }
    if (!isObject(form) || !(isObject(value) || value === undefined)) return value === undefined ? form : value;
    const given = isObject(value) ? value : {};
    const added = Object.entries(form).map(([key, part]) => [key, fill(part, given[key])] as const);
    return { ...given, ...Object.fromEntries(added.filter(([, part]) => part !== undefined)) };
}

const TIME = "2999-01-01T00:00:00.000Z";
const id = (value: string) => ({ value });
const pid = "slave(1)@127.0.0.1:5051";

const slave = {
    id: "S0",
    hostname: "w0",
    pid,
    active: true,
    resources: {},
    used_resources: {},
    drain_info: [{ state: "DRAINED" }],
    used_resources_full: [{ type: "SCALAR" }],
};
const agents = { agents: [{ agent_info: { id: id("S0"), hostname: "w0" }, active: true, pid }] };
const mesosTask = {
    name: "task",
    task_id: id("task"),
    framework_id: id("F0"),
    agent_id: id("S0"),
    state: "TASK_RUNNING",
};
const mesosTasks = { tasks: [mesosTask], launched_tasks: [mesosTask], completed_tasks: [mesosTask] };
const taskSummary = { id: "task", state: "TASK_RUNNING", slave_id: "S0" };

const task = { id: "task", appId: "/app", state: "TASK_RUNNING" };
const counts = { instances: 1, tasksRunning: 0, tasksHealthy: 0, tasksUnhealthy: 0 };
const app = { id: "/app", version: TIME, ...counts, tasks: [task], lastTaskFailure: [{ state: "TASK_FAILED" }] };
const pod = {
    id: "/pod",
    spec: { id: "/pod", version: TIME, scaling: { instances: 1 } },
    instances: [
        {
            id: "instance",
            status: "STABLE",
            specReference: TIME,
            containers: [{ name: "main", status: "TASK_RUNNING" }],
        },
    ],
};
const queue = { queue: [{ count: 1, since: TIME }] };

const run = { id: "run", status: "ACTIVE", createdAt: TIME, tasks: [{ id: "task", status: "TASK_RUNNING" }] };
const finished = [{ id: "run", createdAt: TIME, finishedAt: TIME }];
const job = {
    id: "job",
    run: { mem: 32 },
    schedules: [{ id: "schedule", cron: "0 0 * * *" }],
    activeRuns: [run],
    history: [{ successfulFinishedRuns: finished, failedFinishedRuns: finished }],
};

/** By path, or by the type of a call to an operator API. */
const FORMS: readonly (readonly [RegExp, object])[] = [
    [/^\/slaves$/, { slaves: [slave], recovered_slaves: [{ id: "S0" }] }],
    [/^\/tasks$/, { tasks: [taskSummary] }],
    [/^GET_AGENTS$/, { get_agents: agents }],
    [/^GET_TASKS$/, { get_tasks: mesosTasks }],
    [/^GET_STATE$/, { get_state: [{ get_tasks: [mesosTasks], get_agents: [agents] }] }],
    [/^\/v2\/apps$/, { apps: [app] }],
    [/^\/v2\/apps\//, { app: [app] }],
    [/^\/v2\/tasks$/, { tasks: [task] }],
    [/::status$/, [pod]],
    [/^\/v2\/queue$/, queue],
    [/^\/v2\/deployments$/, [{ id: "deployment", currentStep: 1, totalSteps: 1 }]],
    [/^\/v1\/jobs(\/[^/]+)?$/, [job]],
    [/^\/v1\/jobs\/[^/]+\/runs(\/[^/]+)?$/, [run]],
];

/** @param call a path without its query, or the type of a call */
export function completeAnswer(call: string, answer: unknown): unknown {
    const form = FORMS.find(([pattern]) => pattern.test(call))?.[1];
    return form === undefined || answer === undefined ? answer : fill(form, answer);
}

export const liveAgents = (...slaves: readonly object[]): readonly RegisteredAgent[] =>
    parseAgentList(completeAnswer("/slaves", { slaves })).agents;

export const liveApp = (fields: object): LiveApp => parseApp(fill(app, fields));
export const liveJob = (fields: object): LiveJob => parseJob(fill(job, fields));
export const liveQueue = (entries: readonly object[]): QueueEntry[] => parseQueue(fill(queue, { queue: entries }));

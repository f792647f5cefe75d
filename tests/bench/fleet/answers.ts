/**
 * What the servers of a healthy site answer. The fields are those that Mesos writes (src/master/readonly_handler.cpp and
 * src/common/http.cpp). Ids, times and ports vary, so that the answers do not compress unduly well.
 */
import { randomInt, randomUUID } from "node:crypto";
import { groupBy } from "../../../common/groupBy";
import * as recorded from "../../unit/operations/diagnose/answers";

export const TASKS_PER_AGENT = 5;
export const TASKS_PER_APP = 50;
export const LEADER = "10.29.0.1";

const masterId = randomUUID();
export const frameworkId = `${masterId}-0000`;
const role = "services";
const CAPABILITIES =
    "MULTI_ROLE HIERARCHICAL_ROLE RESERVATION_REFINEMENT RESOURCE_PROVIDER RESIZE_VOLUME AGENT_OPERATION_FEEDBACK AGENT_DRAINING TASK_RESOURCE_LIMITS".split(
        " ",
    );

interface Agent {
    readonly id: string;
    readonly hostname: string;
    readonly address: string;
}

interface Task {
    readonly id: string;
    readonly app: string;
    readonly agent: Agent;
    readonly port: number;
    readonly container: string;
    readonly startedSec: number;
}

/** As `largeSite` declares it. */
export function describeAgent(index: number): Agent {
    const [rack, place] = [Math.floor(index / 250), (index % 250) + 1];
    const hostname = `r${String(rack).padStart(2, "0")}n${String(place).padStart(3, "0")}`;
    return { id: `${masterId}-S${index}`, hostname, address: `10.30.${rack}.${place}` };
}

const chooseTimeSec = (): number => Date.now() / 1000 - 3600 - Math.random() * 1e6;
const toIso = (seconds: number): string => new Date(seconds * 1000).toISOString();

const listResources = (scalars: Record<string, number>, range: readonly object[], more: object = {}): object[] => [
    ...Object.entries(scalars).map(([name, value]) => ({ name, type: "SCALAR", scalar: { value }, ...more })),
    { name: "ports", type: "RANGES", ranges: { range }, ...more },
];
const listTotal = (more?: object): object[] =>
    listResources({ cpus: 30, mem: 120_000, disk: 900_000 }, [{ begin: 31_000, end: 32_000 }], more);
const listUsed = (tasks: readonly Task[], more?: object): object[] =>
    listResources(
        { cpus: tasks.length, mem: 1024 * tasks.length },
        tasks.map(({ port }) => ({ begin: port, end: port })),
        { allocation_info: { role }, ...more },
    );
const sumUsed = (tasks: readonly Task[]): object => ({
    disk: 0,
    mem: 1024 * tasks.length,
    gpus: 0,
    cpus: tasks.length,
    ports: `[${tasks.map(({ port }) => `${port}-${port}`).join(", ")}]`,
});

const formatSlave = ([{ id, hostname, address }, tasks]: [Agent, Task[]]): object => ({
    ...recorded.slave(hostname, { cpus: 30, mem: 120_000 }),
    id,
    pid: `slave(1)@${address}:5051`,
    registered_time: chooseTimeSec(),
    capabilities: CAPABILITIES,
    used_resources: sumUsed(tasks),
    reserved_resources_full: {},
    unreserved_resources_full: listTotal({ role: "*" }),
    used_resources_full: listUsed(tasks, { role: "*" }),
    offered_resources_full: [],
});

const formatApiAgent = ([{ id, hostname, address }, tasks]: [Agent, Task[]]): object => ({
    agent_info: {
        id: { value: id },
        hostname,
        port: 5051,
        resources: listTotal(),
        attributes: Object.entries({ rack: "r1", type: "build" }).map(([name, value]) => ({
            name,
            type: "TEXT",
            text: { value },
        })),
    },
    active: true,
    deactivated: false,
    version: "1.11.0",
    pid: `slave(1)@${address}:5051`,
    registered_time: { nanoseconds: chooseTimeSec() * 1e9 },
    total_resources: listTotal(),
    allocated_resources: listUsed(tasks),
    capabilities: CAPABILITIES.map((type) => ({ type })),
});

/** What both of Mesos' APIs say about a task. */
const describeTask = ({ app, agent, port, container, startedSec }: Task, ofStatus: () => object): object => ({
    name: app,
    state: "TASK_RUNNING",
    statuses: ["TASK_STARTING", "TASK_RUNNING"].map((state) => ({
        state,
        timestamp: startedSec + Math.random(),
        container_status: {
            container_id: { value: container },
            network_infos: [{ ip_addresses: [{ protocol: "IPv4", ip_address: agent.address }] }],
        },
        ...ofStatus(),
    })),
    discovery: {
        visibility: "FRAMEWORK",
        name: app,
        ports: { ports: [{ number: port, name: "default", protocol: "tcp" }] },
    },
});

const formatTask = (task: Task): object => ({
    id: task.id,
    framework_id: frameworkId,
    executor_id: "",
    slave_id: task.agent.id,
    resources: sumUsed([task]),
    role,
    ...describeTask(task, () => ({})),
});

function formatApiTask(task: Task): object {
    const ids = { task_id: { value: task.id }, agent_id: { value: task.agent.id } };
    const ofStatus = (): object => ({
        ...ids,
        executor_id: ids.task_id,
        source: "SOURCE_EXECUTOR",
        uuid: randomUUID(),
    });
    return {
        ...ids,
        framework_id: { value: frameworkId },
        resources: listUsed([task]),
        ...describeTask(task, ofStatus),
    };
}

const formatInstance = ({ id, app, agent, port, startedSec }: Task): object =>
    recorded.task(agent.hostname, {
        id,
        appId: `/${app}`,
        slaveId: agent.id,
        ports: [port],
        ipAddresses: [{ ipAddress: agent.address, protocol: "IPv4" }],
        stagedAt: toIso(startedSec),
        startedAt: toIso(startedSec + Math.random()),
    });

const formatApp = (name: string, tasks: readonly Task[], withTasks: boolean): object =>
    recorded.app({
        id: `/${name}`,
        cpus: 1,
        instances: tasks.length,
        tasksRunning: tasks.length,
        tasks: withTasks ? tasks.map(formatInstance) : undefined,
    });

const frameworks = [
    recorded.framework("marathon", [role], {
        framework_info: { id: { value: frameworkId }, name: "marathon", principal: "marathon", roles: [role] },
    }),
];

/** By path, or by the type of a call to an operator API. */
type Answers = Readonly<Record<string, () => unknown>>;

export class Fleet {
    private readonly tasks: readonly Task[];
    private readonly agents: [Agent, Task[]][];
    private readonly apps: ReadonlyMap<string, Task[]>;

    public constructor(size: number) {
        const appCount = Math.ceil((size * TASKS_PER_AGENT) / TASKS_PER_APP);
        this.tasks = Array.from({ length: size }, (_, index) => describeAgent(index)).flatMap((agent, index) =>
            Array.from({ length: TASKS_PER_AGENT }, (_, slot) => {
                const app = `app${(index * TASKS_PER_AGENT + slot) % appCount}`;
                const port = 31_000 + 200 * slot + randomInt(200);
                return {
                    id: `${app}.instance-${randomUUID()}._app.1`,
                    app,
                    agent,
                    port,
                    container: randomUUID(),
                    startedSec: chooseTimeSec(),
                };
            }),
        );
        this.agents = [...groupBy(this.tasks, ({ agent }) => agent)];
        this.apps = groupBy(this.tasks, ({ app }) => app);
    }

    private askMaster({ hostname, searchParams }: URL): Answers {
        const { agents, tasks } = this;
        const wanted = searchParams.get("slave_id");
        return {
            "/version": () => ({ version: "1.11.0" }),
            "/metrics/snapshot": () => ({
                "master/elected": Number(hostname === LEADER),
                "master/slaves_active": agents.length,
                "master/tasks_running": tasks.length,
                "master/frameworks_active": 1,
            }),
            "/slaves": () => ({
                slaves: agents.filter(([{ id }]) => wanted === null || id === wanted).map(formatSlave),
            }),
            "/tasks": () => ({ tasks: tasks.slice(0, Number(searchParams.get("limit"))).map(formatTask) }),
            "/roles": () => ({ roles: [recorded.role(role, {}, {})] }),
            "/maintenance/schedule": () => ({}),
            "/maintenance/status": () => ({}),
            GET_VERSION: () => ({ get_version: { version_info: { version: "1.11.0" } } }),
            GET_FRAMEWORKS: () => ({ get_frameworks: { frameworks } }),
            GET_AGENTS: () => ({ get_agents: { agents: agents.map(formatApiAgent) } }),
        };
    }

    private askAgent({ hostname }: URL): Answers {
        const tasks = this.agents.find(([{ address }]) => address === hostname)?.[1] ?? [];
        const containers = tasks.map(({ id, container }) => ({
            framework_id: { value: frameworkId },
            executor_id: { value: id },
            container_id: { value: container },
            resource_statistics: { timestamp: Date.now() / 1000, cpus_limit: 1.1, mem_rss_bytes: randomInt(2 ** 30) },
        }));
        return {
            GET_STATE: () => ({
                get_state: { get_tasks: { launched_tasks: tasks.map(formatApiTask) }, get_frameworks: { frameworks } },
            }),
            GET_CONTAINERS: () => ({ get_containers: { containers } }),
        };
    }

    private askMarathon({ pathname, search }: URL): Answers {
        const app = pathname.slice("/v2/apps/".length);
        return {
            "/v2/leader": () => ({ leader: `${LEADER}:8080` }),
            "/v2/info": () => ({
                frameworkId,
                version: "1.11.24",
                marathon_config: { mesos_role: role, features: [] },
            }),
            "/v2/apps": () => ({
                apps: Array.from(this.apps, ([name, tasks]) => formatApp(name, tasks, search.includes("apps.tasks"))),
            }),
            [`/v2/apps/${app}`]: () => ({ app: formatApp(app, this.apps.get(app) ?? [], true) }),
            "/v2/groups": () => ({ groups: [] }),
            "/v2/pods": () => [],
            "/v2/pods/::status": () => [],
            "/v2/deployments": () => [],
            "/v2/queue": () => ({ queue: [] }),
        };
    }

    /** The master's list of all tasks is not among them, so a verb that asks for it fails. */
    public listAnswers(url: URL): Answers {
        if (url.port === "5050") return this.askMaster(url);
        if (url.port === "5051") return this.askAgent(url);
        if (url.port === "8080") return this.askMarathon(url);
        return {
            "/": () => "Node Exporter",
            "/-/ready": () => "ready",
            "/api/v1/rules": () => ({ data: { groups: [] } }),
        };
    }
}

/** What the hosts and servers of a {@link FakeSite} answer. */
import type { MesosRequest } from "../../../clients/mesos/request";
import { ERROR_CODE, ZooKeeperError } from "../../../clients/zookeeper/errors";
import { nodesBelow } from "../../../clients/zookeeper/tree";
import { groupBy } from "../../../common/groupBy";
import { asObject, asString, type JsonObject } from "../../../common/json";
import type { HostPart } from "../../../operations/rescue/manifest";
import { AGENTS, type Data, type FakeSite, type Instance, MARATHON, putNode, UNITS } from "./site";

export type Answer = readonly [status: number, body: unknown];

/** Archives are JSON here. */
export const packData = (data: Data | undefined): string[][] =>
    Array.from(data ?? [], ([path, value]) => [path, value.toString("base64")]);

export const unpackData = (archive: Buffer | string | undefined): Data =>
    new Map(
        (JSON.parse(String(archive)) as [string, string][]).map(([path, value]) => [
            path,
            Buffer.from(value, "base64"),
        ]),
    );

function describeAgent(site: FakeSite, hostname: string) {
    const volumes = site.instances
        .filter(({ host, volumeId }) => host === hostname && volumeId !== undefined)
        .map(({ id, frameworkId, volumeId }) => {
            const labels = [
                { key: "marathon_framework_id", value: frameworkId },
                { key: "marathon_task_id", value: id },
            ];
            return {
                scalar: { value: 10 },
                disk: { persistence: { id: volumeId } },
                reservations: [{ labels: { labels } }],
            };
        });
    return { id: site.host(hostname).agentId, hostname, reserved_resources_full: { services: volumes } };
}

function describeFrameworks(site: FakeSite, hosts: readonly string[]) {
    const describeTask = ({ id, host, sinceMs }: Instance) => ({
        id: `${id}._app.1`,
        role: "services",
        state: "TASK_RUNNING",
        slave_id: site.host(host).agentId,
        statuses: [{ timestamp: sinceMs / 1000 }],
    });
    const running = site.instances.filter(({ host, isRunning }) => isRunning && hosts.includes(host));
    return Array.from(
        groupBy(running, ({ frameworkId }) => frameworkId),
        ([id, own]) => {
            const tasks = own.map(describeTask);
            return { id, name: "marathon", tasks, executors: [{ tasks }] };
        },
    );
}

export interface HostSettings {
    readonly part: HostPart;
    readonly unit?: string;
    readonly id: string;
    readonly replace?: boolean;
}

/** The verbs of programs/backup/mesos_rescue.py. */
export function answerOnHost(
    site: FakeSite,
    name: string,
    verb: string,
    settings: HostSettings,
    input?: Buffer | string,
): unknown {
    const { part, unit = UNITS[part], id, replace } = settings;
    const host = site.host(name);
    const restart = (): void => {
        host.running.delete(unit);
        host.start(unit);
    };
    const verbs: Record<string, () => unknown> = {
        inspect: () => ({
            leads: site.quorum(part)[0] === name,
            active: host.running.has(unit),
            hasData: host.data.has(part),
            restored: host.markers.get(part) ?? "",
        }),
        pack: () => packData(host.data.get(part)),
        dump: () => packData(host.data.get(part)),
        install() {
            if (host.data.has(part) && host.markers.get(part) === id) return;
            if (replace !== true && (host.data.has(part) || host.running.has(unit))) throw new Error("it is in use");
            host.running.delete(unit);
            host.data.set(part, unpackData(input));
            host.markers.set(part, id);
        },
        finish: () => host.markers.delete(part),
        start: () => host.start(unit),
        stop: () => host.running.delete(unit),
        restart,
        administrator: restart,
        held: () => host.holds.has(unit),
        hold() {
            host.holds.add(unit);
            host.running.delete(unit);
        },
        release() {
            host.holds.delete(unit);
            restart();
        },
        agent: () => host.agentId,
        inventory: () =>
            host.agentId === "" ? {} : { ...describeAgent(site, name), frameworks: describeFrameworks(site, [name]) },
    };
    if (!(verb in verbs)) throw new Error(`the fake lacks the verb ${verb}`);
    return verbs[verb]?.() ?? null;
}

export function answerAsMaster(site: FakeSite, name: string, { path, body }: MesosRequest): Answer {
    const registry = site.served("registry");
    if (site.quorum("registry")[0] !== name) return [307, {}];
    const slaves = AGENTS.map((host) => describeAgent(site, host)).filter(({ id }) => id !== "");
    const frameworks = describeFrameworks(site, AGENTS);
    if (path === "/state") return [200, { slaves, frameworks }];
    const call = asString(asObject(body)["type"]).toLowerCase();
    const argument = (key: string): string => asString(asObject(asObject(asObject(body)[call])[key])["value"]);
    const calls: Record<string, () => unknown> = {
        get_agents: () => ({
            agents: slaves.map(({ id, hostname }) => ({ active: true, agent_info: { id: { value: id }, hostname } })),
            recovered_agents: [...registry]
                .filter(([id]) => !slaves.some((agent) => agent.id === id))
                .map(([value, hostname]) => ({ id: { value }, hostname: String(hostname) })),
        }),
        get_frameworks: () => ({
            frameworks: frameworks.map(({ id }) => ({
                framework_info: { id: { value: id }, name: "marathon" },
                connected: site.isAttached && id === site.frameworkId,
            })),
        }),
        get_tasks: () => ({
            tasks: frameworks.flatMap(({ id, tasks }) =>
                tasks.map((task) => ({ framework_id: { value: id }, task_id: { value: task.id } })),
            ),
        }),
        teardown() {
            for (const one of site.instances) if (one.frameworkId === argument("framework_id")) one.isRunning = false;
        },
        mark_agent_gone() {
            registry.delete(argument("agent_id"));
            for (const one of site.instances)
                if (site.host(one.host).agentId === argument("agent_id"))
                    Object.assign(one, { isRunning: false, volumeId: undefined });
        },
    };
    return [200, { [call]: calls[call]?.() }];
}

export function answerAsMarathon(site: FakeSite, name: string, method: string, path: string, body?: string): Answer {
    if (!site.host(name).running.has(MARATHON)) throw new Error("ECONNREFUSED");
    const definition = body === undefined ? undefined : (JSON.parse(body) as JsonObject);
    const id = path.replace("/v2/apps", "") || asString(definition?.["id"]);
    const apps = site.listApps().map((app): JsonObject => {
        const own = site.instances.filter((one) => one.app === app["id"] && one.frameworkId === site.frameworkId);
        return { ...app, tasksRunning: own.filter(({ isRunning }) => isRunning).length, tasksUnhealthy: 0 };
    });
    const app = apps.find((one) => one["id"] === id);
    if (method !== "GET") {
        if (method === "POST" && app !== undefined) return [409, { message: "it exists already" }];
        site.putApp(id, definition);
        return [200, {}];
    }
    const pages: Record<string, unknown> = {
        "/v2/leader": { leader: `${name}:8080` },
        "/v2/info": { version: "1.11.24", marathon_config: { mesos_role: "services", features: [] } },
        "/v2/groups": {},
        "/v2/apps": { apps },
        "/v2/pods": [],
        "/v2/deployments": [],
    };
    const page = pages[path] ?? (app && { app });
    return page === undefined ? [404, {}] : [200, page];
}

/** The methods of a session. All nodes are open to everybody. */
export function zookeeperOperations(site: FakeSite): Record<string, (path: string, data: Buffer) => unknown> {
    const nodes = (): Data => site.served("zookeeper");
    const having = (path: string): Data => {
        if (path !== "/" && !nodes().has(path)) throw new ZooKeeperError(ERROR_CODE.noNode, path);
        return nodes();
    };
    return {
        authenticate: () => undefined,
        getAcl: () => [],
        setAcl: () => undefined,
        nodeExists: (path) => nodes().has(path),
        getChildren: (path) => nodesBelow(having(path), path, 1).flatMap(({ names }) => names),
        getData: (path) => having(path).get(path),
        setData: (path, data) => having(path).set(path, data),
        createNode: (path, data) => putNode(nodes(), path, data),
        ensureNode: (path) => putNode(nodes(), path, nodes().get(path) ?? Buffer.alloc(0)),
        removeNode: (path) => having(path).delete(path),
    };
}

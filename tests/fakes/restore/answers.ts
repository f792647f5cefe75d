/** What the hosts and servers of a {@link FakeSite} answer. */
import type { MesosRequest, MesosResponse } from "../../../clients/mesos/request";
import { ERROR_CODE, ZooKeeperError } from "../../../clients/zookeeper/errors";
import { nodesBelow } from "../../../clients/zookeeper/tree";
import { asString, type JsonObject } from "../../../common/json";
import type { HostPart } from "../../../operations/rescue/manifest";
import { createAgent, FakeMesos } from "../mesos/mesos";
import { scalar } from "../mesos/resources";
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

function describeVolume({ id, frameworkId, volumeId = "" }: Instance): JsonObject {
    const labels = [
        { key: "marathon_framework_id", value: frameworkId },
        { key: "marathon_task_id", value: id },
    ];
    const reservations = [{ type: "DYNAMIC", role: "services", labels: { labels } }];
    return { ...scalar("disk", 10), disk: { persistence: { id: volumeId } }, reservations };
}

/** What masters know after these hosts have registered. */
function describeHosts(site: FakeSite, hosts: readonly string[]): FakeMesos {
    const mesos = new FakeMesos();
    for (const name of hosts.filter((one) => site.host(one).agentId !== "")) {
        const volumes = site.instances.filter(({ host, volumeId }) => host === name && volumeId !== undefined);
        mesos.agents[name] = createAgent(site.host(name).agentId, { resources: volumes.map(describeVolume) });
    }
    mesos.tasks = site.instances
        .filter(({ host, isRunning }) => isRunning && hosts.includes(host))
        .map((one) => ({ ...one, id: `${one.id}._app.1`, role: "services", agentId: site.host(one.host).agentId }));
    for (const id of new Set(mesos.tasks.map(({ frameworkId }) => frameworkId)))
        mesos.frameworks.push({ id, name: "marathon", isConnected: site.isAttached && id === site.frameworkId });
    return mesos;
}

/** An agent's `/state` has the fields of its master's, with the tasks under their executors. */
function readInventory(site: FakeSite, name: string): object {
    const { slaves, frameworks } = describeHosts(site, [name]).describeState();
    return { ...slaves[0], frameworks: frameworks.map((one) => ({ ...one, executors: [{ tasks: one.tasks }] })) };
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
        inventory: () => (host.agentId === "" ? {} : readInventory(site, name)),
    };
    if (!(verb in verbs)) throw new Error(`the fake lacks the verb ${verb}`);
    return verbs[verb]?.() ?? null;
}

export function answerAsMaster(site: FakeSite, name: string, request: MesosRequest): MesosResponse {
    const registry = site.served("registry");
    const mesos = describeHosts(site, AGENTS);
    mesos.leader = site.quorum("registry")[0];
    for (const [id, host] of registry) if (mesos.agents[String(host)]?.id !== id) mesos.recovered.set(id, String(host));
    mesos.onChange = (verb, id) => {
        if (verb === "gone") registry.delete(id);
        for (const one of site.instances) {
            const isGone = verb === "gone" && site.host(one.host).agentId === id;
            if (isGone || (verb === "end" && one.frameworkId === id)) one.isRunning = false;
            if (isGone) one.volumeId = undefined;
        }
    };
    return mesos.answer(name, request);
}

export function answerAsMarathon(site: FakeSite, name: string, method: string, path: string, body?: string): Answer {
    if (!site.host(name).running.has(MARATHON)) throw new Error("ECONNREFUSED");
    const definition = body === undefined ? undefined : (JSON.parse(body) as JsonObject);
    const id = path.replace("/v2/apps", "") || asString(definition?.["id"]);
    const apps = site.listApps().map((app): JsonObject => {
        const own = site.instances.filter((one) => one.app === app["id"] && one.frameworkId === site.frameworkId);
        return {
            ...app,
            tasksRunning: own.filter(({ isRunning }) => isRunning).length,
            tasksHealthy: 0,
            tasksUnhealthy: 0,
        };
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

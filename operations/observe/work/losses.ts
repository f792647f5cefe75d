/** The work that is out of reach. Marathon and Metronome go on counting it for minutes, or for ever, so the leading master is asked. */
import { agentRequests } from "../../../clients/mesos/agentTasks";
import { findOwner } from "../../../clients/mesos/taskOwner";
import { isEndedState } from "../../../clients/mesos/tasks";
import { groupBy } from "../../../common/groupBy";
import { asObject, asString, type JsonObject, objectsIn } from "../../../common/json";
import type { SiteServers } from "../servers";

/** @returns the stack file's name of an agent that is down, and undefined for one that is connected */
export type FindDown = (hostname: string) => string | undefined;

/** The host of each lost run, by the run's id; "" if Mesos no longer knows it. */
export type LostRuns = ReadonlyMap<string, string>;

export const NONE_DOWN: FindDown = () => undefined;

/** Up to this many agents, or this share of a large site's, short answers about each are faster than the master's whole list. */
const MAX_SINGLE_AGENTS = 20;
const MAX_SINGLE_SHARE = 0.02;
const LATEST_TASKS = 1000;

/** Mesos also calls a drained agent inactive. */
const isConnected = ({ active, deactivated, drain_info: drain }: JsonObject): boolean =>
    active === true || deactivated === true || drain !== undefined;

const listConnected = (lists: readonly JsonObject[]): JsonObject[] =>
    lists.flatMap(({ slaves }) => objectsIn(slaves)).filter(isConnected);

/**
 * @param lists answers to `/slaves`
 * @param hosts the stack file's names by those in Mesos. @default - the latter are used
 */
export function createFindDown(lists: readonly JsonObject[], hosts?: ReadonlyMap<string, string>): FindDown {
    const names = new Set(listConnected(lists).map(({ hostname }) => asString(hostname)));
    return (hostname) => (hostname === "" || names.has(hostname) ? undefined : (hosts?.get(hostname) ?? hostname));
}

/** What the leading master knows of its agents. */
export class Connections {
    private readonly connected: readonly JsonObject[];
    /** A new leader waits for agents, and does not know their tasks. */
    private readonly isWaiting: boolean;

    /** @param lists answers to `/slaves` */
    private constructor(
        private readonly servers: SiteServers,
        lists: readonly JsonObject[],
    ) {
        this.connected = listConnected(lists);
        this.isWaiting = lists.some((list) => objectsIn(list["recovered_slaves"]).length > 0);
        const hosts = new Map(Array.from(servers.agents.values(), ({ hostname, host }) => [hostname, host]));
        this.findDown = createFindDown(lists, hosts);
    }

    public readonly findDown: FindDown;

    /**
     * @param agentIds all that will be asked about. @default - any
     * @returns undefined when no master leads, which is reported anyway
     */
    public static async read(servers: SiteServers, agentIds?: readonly string[]): Promise<Connections | undefined> {
        const ids = [...new Set(agentIds)];
        const isFew =
            agentIds !== undefined && ids.length <= Math.max(MAX_SINGLE_AGENTS, servers.agents.size * MAX_SINGLE_SHARE);
        const paths = isFew ? ids.map((id) => `/slaves?slave_id=${encodeURIComponent(id)}`) : ["/slaves"];
        try {
            const lists = await Promise.all(
                paths.map((path) => agentRequests.run(() => servers.masters.readPath(path))),
            );
            return new Connections(servers, lists.map(asObject));
        } catch {
            return undefined;
        }
    }

    /** The newest first, as `/tasks` lists them. */
    private async listJobTasks(): Promise<JsonObject[]> {
        const { masters, access } = this.servers;
        const answer = await masters.callOperatorApi("GET_FRAMEWORKS", {});
        const infos = objectsIn(asObject(answer["get_frameworks"])["frameworks"]).map((one) =>
            asObject(one["framework_info"]),
        );
        const ids = infos
            .filter(({ name }) => name === access.site.metronome?.frameworkName)
            .map(({ id }) => encodeURIComponent(asString(asObject(id)["value"])));
        const lists = await Promise.all(
            ids.map((id) => masters.readPath(`/tasks?framework_id=${id}&limit=${LATEST_TASKS}`)),
        );
        return lists.flatMap((list) => objectsIn(asObject(list)["tasks"]));
    }

    /** The master does not list an unreachable agent, but its tasks have their addresses. */
    private findHost({ statuses }: JsonObject): string {
        const addresses = objectsIn(statuses)
            .flatMap((status) => objectsIn(asObject(status["container_status"])["network_infos"]))
            .flatMap((network) => objectsIn(network["ip_addresses"]).map((one) => one["ip_address"]));
        return [...this.servers.agents.values()].find((one) => addresses.includes(one.connection.address))?.host ?? "";
    }

    /** @param jobs with `activeRuns` */
    public async findLostRuns(jobs: readonly JsonObject[]): Promise<LostRuns> {
        const runs = jobs.flatMap(({ activeRuns }) => objectsIn(activeRuns));
        if (runs.length === 0) return new Map();
        const tasks = await this.listJobTasks().catch(() => undefined);
        const byRun = groupBy(tasks ?? [], ({ id }) => {
            const owner = findOwner(asString(id), "", false);
            return owner.kind === "job" ? owner.run : "";
        });
        const agentIds = new Set(this.connected.map(({ id }) => id));
        return new Map(
            runs.flatMap((run): [string, string][] => {
                const id = asString(run["id"]);
                const active = byRun.get(id)?.filter(({ state }) => !isEndedState(asString(state))) ?? [];
                if (active.some((task) => agentIds.has(task["slave_id"]))) return [];
                if (active[0] !== undefined) return [[id, this.findHost(active[0])]];
                const states = objectsIn(run["tasks"]).map(({ status }) => status);
                const isUnknown = tasks !== undefined && this.isWaiting && !byRun.has(id) && states.length > 0;
                return isUnknown || states.includes("TASK_UNREACHABLE") ? [[id, ""]] : [];
            }),
        );
    }
}

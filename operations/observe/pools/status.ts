/** Elastic pools as the autoscaler, `status` and `report` show them. */
import { requestText } from "../../../clients/http/request";
import { firstLine } from "../../../common/errors";
import { formatCount, formatNames } from "../../../common/wording";
import type { PoolCloud, Refusal } from "../../../provider/functions/poolCloud";
import type { HostSpec, SitePlan } from "../../../site";
import type { Room } from "../../../site/deployed/roomForApps";
import { type ElasticPool, listElasticPools, listPoolHosts } from "../../../site/plan/elastic";
import type { AutoscaleLimits } from "../../../site/services/autoscaler/schema";

export interface PoolStatus extends AutoscaleLimits {
    readonly name: string;
    /** Those that have a machine. */
    readonly hosts: readonly string[];
    /** Of the machines' flavors. @default - the cloud was not read */
    readonly cores?: { readonly now: number; readonly atMin: number; readonly atMax: number };
    readonly quota?: string;
    /** Absent hosts that the cloud would refuse. @default - none are known */
    readonly refusals?: readonly Refusal[];
    /** Used within the last 24 hours. Only the autoscaler knows it. */
    readonly coreDays?: number;
    /** What the autoscaler does, or why it does nothing. */
    readonly activity?: string;
}

/** Served as `/status.json`. */
export interface AutoscalerStatus {
    readonly pools: readonly PoolStatus[];
    readonly waiting: readonly { readonly name: string; readonly count: number }[];
    /** Problems that need an administrator's attention. */
    readonly troubles: readonly string[];
    /** For an `up` that starts apps. @default - unknown */
    readonly room?: Room;
}

const ANSWER_MS = 10_000;

/** Reads `/status.json` of one of the site's own programs. */
export async function fetchStatus<Status>({ connection, service }: HostSpec): Promise<Status> {
    const url = `http://${connection.address}:${"port" in service ? service.port : 80}/status.json`;
    const { response, text } = await requestText(url, { headers: {}, route: connection }, ANSWER_MS);
    if (response.statusCode !== 200) throw new Error(`HTTP ${response.statusCode ?? "?"}`);
    return JSON.parse(text) as Status;
}

export function summarizePool(pool: ElasticPool, members: ReadonlySet<string>, cloud?: PoolCloud): PoolStatus {
    const declared = listPoolHosts(pool);
    const hosts = declared.filter((host) => members.has(host));
    const cores = cloud && {
        now: cloud.countCores(hosts),
        atMin: cloud.countCores(declared.slice(0, pool.autoscale.min)),
        atMax: cloud.countCores(declared.slice(0, pool.autoscale.max)),
    };
    const { refusals = [] } = cloud?.findLimits(members) ?? {};
    return {
        name: pool.name,
        ...pool.autoscale,
        hosts,
        cores,
        quota: cloud?.describeQuota(),
        ...(refusals.length > 0 && { refusals }),
    };
}

/** Size, limits, cost and quota, each with a label. */
export function describePool(pool: PoolStatus): { readonly name: string; readonly text: string }[] {
    const { name, hosts, min, max, waitSec, idleSec, cooldownSec, cores, coreDays, quota, activity } = pool;
    const size = `${formatCount(hosts.length, "machine")}${hosts.length === 0 ? "" : ` (${formatNames(hosts)})`}`;
    const used = coreDays === undefined ? "" : `; ${coreDays} used in the last 24 h`;
    const cost =
        cores &&
        `${formatCount(cores.now, "core-day")} a day at this size, ${cores.atMin} to ${cores.atMax} within the limits${used}`;
    return [
        { name: `pool ${name}`, text: activity === undefined ? size : `${size}; ${activity}` },
        {
            name: `limits of ${name}`,
            text: `${min} to ${max} machines; wait ${waitSec} s, idle ${idleSec} s, cooldown ${cooldownSec} s`,
        },
        { name: `cost of ${name}`, text: cost ?? "not checked" },
        { name: `quota of ${name}`, text: quota ?? "not checked" },
        ...(pool.refusals ?? []).map((one) => ({
            name: `refused in ${name}`,
            text: `${formatNames(one.hosts)}: ${one.reason}`,
        })),
    ];
}

/**
 * Asks the autoscaler. If it cannot tell, the pools' hosts come from the state.
 * @returns undefined for a site without elastic pools
 */
export async function readAutoscalerStatus(
    plan: SitePlan,
    members: ReadonlySet<string>,
): Promise<AutoscalerStatus | undefined> {
    const pools = listElasticPools(plan);
    const [autoscaler] = plan.services.autoscaler;
    if (autoscaler === undefined || pools.length === 0) return undefined;
    const status = await fetchStatus<AutoscalerStatus>(autoscaler).catch((error: unknown) => ({
        pools: [],
        waiting: [],
        troubles: [`does not answer, so pools keep their size: ${firstLine(error)}`],
    }));
    if (status.pools.length > 0) return status;
    return { ...status, pools: pools.map((pool) => summarizePool(pool, members)) };
}

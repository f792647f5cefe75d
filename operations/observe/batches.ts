/** Finds the batch, such as a campaign, that a name on the command line means. */
import { BatchClient } from "../../clients/batch/client";
import { isUsageError, UsageError, UserError } from "../../common/errors";
import { toUserUrl } from "../../programs/pages/settings";
import { describeUser } from "../../provider/lock/holder";
import { routeToMembers } from "../../site/plan/routes";
import { listServices } from "../../site/plan/services";
import type { ReportedWork } from "../../site/workloads/work";
import { listReportedWork } from "../../site/workloads/workload";
import type { ValidSite } from "../../stack/location";
import { readPageAuthorities } from "../../stack/stackSecrets";
import type { OpenSite } from "./connect";
import { unknownTarget } from "./findTarget";
import { fullNameOf } from "./work/item";

export interface Batch extends Pick<ReportedWork, "kind" | "name" | "url" | "describe"> {
    readonly client: BatchClient;
}

const listBatches = ({ site, plan }: Pick<ValidSite, "site" | "plan">): ReportedWork[] =>
    listReportedWork(site, plan).filter(({ tokenSecret }) => tokenSecret !== undefined);

export const matchBatches = (site: Pick<ValidSite, "site" | "plan">, query: string): ReportedWork[] =>
    listBatches(site).filter((work) => work.name === query || fullNameOf(work) === query);

/**
 * @param query `NAME` or `KIND/NAME`
 * @param run the id of the run that the client reads. @default - the current one
 * @throws {UsageError} when none, or more than one, has the name
 */
export async function requireBatch(site: OpenSite, query: string, run?: string): Promise<Batch> {
    const matches = matchBatches(site, query);
    const [work] = matches;
    if (work === undefined) throw unknownTarget(query, listBatches(site), ["campaign"]);
    if (matches.length > 1)
        throw new UsageError(`"${query}" matches ${matches.map(fullNameOf).join(", ")}: give one of these`);
    const { kind, name, host, url, tokenSecret = "" } = work;
    const title = `${kind} ${name}`;
    const token = await site.state.readSecret(tokenSecret);
    if (token === undefined) throw new UserError(`${title} has no token yet\n  fix: run \`pulumi-mesos up\``);
    const route = routeToMembers(listServices(site.plan).filter((spec) => spec.host === host));
    const ca = await readPageAuthorities(site.plan, site.state);
    return {
        ...work,
        url: toUserUrl(url, site.plan.pages?.userUrls),
        client: new BatchClient({ title, url, token, ca, route, run, user: describeUser() }),
    };
}

/**
 * A name that fits an app, a job or a host means that one, whatever batches the site has: scripts rely on it.
 * @param query undefined if it cannot mean a batch
 * @param usual throws a {@link UsageError} if nothing else has the name
 */
export async function orBatch<T>(
    site: OpenSite,
    query: string | undefined,
    usual: () => Promise<T>,
    forBatch: (batch: Batch) => Promise<T>,
): Promise<T> {
    if (query === undefined || matchBatches(site, query).length === 0) return usual();
    try {
        return await usual();
    } catch (error) {
        // With its kind, the name is clear enough even if the other servers are down.
        if (!isUsageError(error) && !query.includes("/")) throw error;
        return forBatch(await requireBatch(site, query));
    }
}

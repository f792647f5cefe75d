/** The work that Marathon and Metronome do not know: orphans, what workloads report, quotas, and alerts. */
import { HttpGroup } from "../../../clients/http/group";
import { toSecureUrl } from "../../../clients/http/request";
import { firstLine } from "../../../common/errors";
import { groupBy } from "../../../common/groupBy";
import { isObject, type JsonObject } from "../../../common/json";
import { findUnreachable } from "../../../provider/host/inspect";
import { routeToMembers } from "../../../site/plan/routes";
import { listServices } from "../../../site/plan/services";
import type { ReportedWork, WorkState } from "../../../site/workloads/work";
import { listReportedWork } from "../../../site/workloads/workload";
import type { SiteServers } from "../servers";
import { describeAlerts } from "./alerts";
import type { WorkItem } from "./item";
import { readOrphans } from "./orphans";
import { listQuotas } from "./quotas";

/** A page has no leader to wait for. */
const timeouts = { answerMs: 5000, failoverMs: 0, retryMs: 100 };

/** @returns the answer, or why there is none */
async function readPage(
    { access }: SiteServers,
    host: string,
    url: string,
    path: string,
    token?: string,
): Promise<JsonObject | string> {
    const route = routeToMembers(listServices(access.plan).filter((spec) => spec.host === host));
    const ca = token === undefined ? undefined : access.pageAuthorities;
    const page = new HttpGroup(
        `the page on ${host}`,
        { urls: [toSecureUrl(url, ca)], route, ca, username: token && "owner", password: token },
        timeouts,
    );
    try {
        const { status, body } = await page.requestJson("GET", path);
        return status === 200 && isObject(body) ? body : `the page on ${host} answers HTTP ${status} without a status`;
    } catch (error) {
        return firstLine(error);
    }
}

/** If the masters do not answer either, the fault is more likely on the way to the site. */
async function isDown({ access: { plan, ssh }, agents, snapshot }: SiteServers, host: string): Promise<boolean> {
    const findDown = await snapshot.readDown();
    const hostname = agents.get(host)?.hostname;
    if (hostname !== undefined) return findDown?.(hostname) !== undefined;
    const spec = listServices(plan).find((one) => one.host === host);
    return findDown !== undefined && spec !== undefined && (await findUnreachable(ssh, spec)) !== undefined;
}

async function explainSilence(servers: SiteServers, host: string, reason: string): Promise<WorkState> {
    const causes = [
        { text: `Its server runs on ${host}.`, fix: `\`pulumi-mesos why ${host}\` shows the state of the host` },
    ];
    return (await isDown(servers, host))
        ? { state: "failing", text: `stopped; its host ${host} is down`, causes, lostOn: [host] }
        : { state: "unknown", text: reason, causes };
}

async function readReportedWork(servers: SiteServers): Promise<WorkItem[]> {
    const { site, plan } = servers.access;
    const reported = listReportedWork(site, plan);
    const readGroup = Array.from(
        groupBy(reported, ({ url }) => url),
        async ([url, group]) => {
            const token = servers.access.passwords.get(group[0].tokenSecret ?? "");
            const status = await readPage(servers, group[0].host, url, "status.json", token);
            const readState = async ({ host, describe }: ReportedWork): Promise<WorkState> =>
                typeof status === "string" ? explainSilence(servers, host, status) : describe(status);
            return Promise.all(
                group.map(async (work) => ({
                    kind: work.kind,
                    name: work.name,
                    alias: work.alias,
                    ...(await readState(work)),
                })),
            );
        },
    );
    return (await Promise.all(readGroup)).flat();
}

async function readQuotas(servers: SiteServers): Promise<WorkItem[]> {
    const roles = await servers.tryRead("Mesos", servers.snapshot.readRoles);
    if (roles === undefined) {
        const text = servers.failures.get("Mesos") ?? "";
        return Object.keys(servers.access.site.quotas).map((name) => ({ kind: "quota", name, state: "unknown", text }));
    }
    return listQuotas(roles);
}

/** Also those that do not fire. */
async function readAlerts(servers: SiteServers): Promise<WorkItem[]> {
    const monitors = servers.access.plan.services.monitoring;
    const answers = await Promise.all(
        monitors.flatMap(({ host, connection, service }) =>
            "port" in service
                ? [readPage(servers, host, `http://${connection.address}:${service.port}`, "/api/v1/rules?type=alert")]
                : [],
        ),
    );
    const read = answers.filter((answer) => typeof answer !== "string");
    const [first] = answers;
    if (read.length > 0 || typeof first !== "string") return describeAlerts(read);
    return [{ kind: "alert", name: "rules", ...(await explainSilence(servers, monitors[0]?.host ?? "", first)) }];
}

/** @param withOrphans finding them takes another list of all agents */
export async function readOtherWork(servers: SiteServers, withOrphans = true): Promise<WorkItem[]> {
    return (
        await Promise.all([
            withOrphans ? readOrphans(servers) : [],
            readReportedWork(servers),
            readQuotas(servers),
            readAlerts(servers),
        ])
    ).flat();
}

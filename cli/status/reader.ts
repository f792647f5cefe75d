/** Connects `status` to a site, and again when an `up` has changed the site. */
import { openSsh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { connectServers, type OpenOptions, type OpenSite, openSite } from "../../operations/observe/connect";
import { readMachineStates } from "../../operations/observe/machines";
import { readAutoscalerStatus } from "../../operations/observe/pools/status";
import type { SiteServers } from "../../operations/observe/servers";
import { readShares } from "../../operations/observe/shares/roles";
import { secureUrls } from "../../operations/observe/status/expiries";
import { servicesOnHosts, type SiteStatus } from "../../operations/observe/status/model";
import { listPages } from "../../operations/observe/status/pages";
import { readFormerHosts } from "../../operations/observe/status/formerHosts";
import { listPendingHosts, listStillAdmitted } from "../../operations/observe/status/pending";
import { readStatus } from "../../operations/observe/status/readStatus";
import { createStateReader, followState, type StateReader } from "../../operations/observe/status/stateReader";
import { readUndeclared } from "../../operations/observe/status/undeclared";
import { readWork } from "../../operations/observe/status/work";
import { createReport, type ChangeReport } from "../../operations/report/report";
import { createBackupReader } from "../../operations/backup/status";
import { keepMembers } from "../../site/plan/elastic";
import { routeToOthers } from "../../site/plan/routes";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { listProgramIds, planDeclaredWork } from "../../stack/declaredWork";
import { ExcerptStack } from "../../stack/excerptStack";
import { readMembers } from "../../stack/members";
import { runPreview } from "../../stack/preview/runPreview";
import { SiteStack } from "../../stack/siteStack";

interface SiteReader {
    readonly read: () => Promise<SiteStatus>;
    readonly connect: () => SiteServers;
}

async function findDrift(stack: string, folder: string): Promise<string[]> {
    let report: ChangeReport;
    try {
        report = createReport(await runPreview({ stack, folder, look: "try" }));
    } catch (error) {
        return [`not checked: ${firstLine(error)}`];
    }
    const drift = (report.drift ?? []).flatMap(({ names, lines }) =>
        lines.map((line) => `${names.join(", ")}: ${line}`),
    );
    return [...drift, ...report.unseen.map((line) => `not checked: ${line}`)];
}

/** A dead scheduler must not hold up the status. */
const schedulerTimeouts = { answerMs: 5000, failoverMs: 1000, retryMs: 300 };

/** Whether a master answers but refuses the operator's credential. */
const isCredentialRefused = (status: SiteStatus): boolean =>
    servicesOnHosts(status).some(({ service }) => service.what === "master" && service.state === "unknown");

async function openReader(open: OpenSite, drift: boolean): Promise<SiteReader & { readonly readState: StateReader }> {
    const { stack, folder, site, declared } = open;
    if (site.openstack !== undefined) Object.assign(process.env, prepareCloudVariables(open, "preview"));
    // Elastic pools change their size between two readings.
    const first = await connectServers({ ...open, plan: declared });
    const { plan, operator, authorities } = first.access;
    const connect = () => first.renew(planDeclaredWork(open, site, plan), schedulerTimeouts);
    const readState = createStateReader(new ExcerptStack(open), open.resources);
    const readResources = async () => (await readState()) ?? [];
    const readBackups = createBackupReader({ ...open, plan }, openSsh, readResources);
    const workIds = listProgramIds(open);
    const read = async (): Promise<SiteStatus> => {
        const servers = connect();
        const autoscaler = await readAutoscalerStatus(plan, () => readMembers(plan, new SiteStack(open)));
        return readStatus({
            stack,
            operator,
            authorities,
            plan: keepMembers(plan, new Set(autoscaler?.pools.flatMap(({ hosts }) => hosts))),
            autoscaler,
            urls: secureUrls(plan, site),
            routeToOthers: routeToOthers({ site, plan }),
            readBackups,
            readFormerHosts: async () => readFormerHosts(await readResources(), openSsh),
            readPending: async () => listPendingHosts(await readResources(), plan.cluster),
            readStillAdmitted: async () => listStillAdmitted(await readResources(), plan.cluster),
            readMachines: (hosts) => readMachineStates(plan, hosts, readResources),
            readUndeclared: () => readUndeclared(servers, workIds),
            readWork: () => readWork(servers, workIds),
            readShares: () => readShares(servers),
            maxBackupHours: site.backup?.maxAgeHours,
            pages: listPages(plan, site),
            drift: drift ? await findDrift(stack, folder) : undefined,
        });
    };
    return { read, connect, readState };
}

/** An `up` between two readings may add or replace hosts, or replace the operator's credential. */
export async function followSite(first: OpenSite, options: OpenOptions, drift = false): Promise<SiteReader> {
    let reader = await openReader(first, drift);
    const renew = await followState(reader, async () =>
        openReader(await openSite({ ...options, exported: undefined }), drift),
    );
    let isRefused = false;
    const read = async (): Promise<SiteStatus> => {
        reader = await renew(isRefused);
        const status = await reader.read();
        isRefused = isCredentialRefused(status);
        return status;
    };
    return { read, connect: () => reader.connect() };
}

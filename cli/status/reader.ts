/** Connects `status` to a site, and again when an `up` has changed the site. */
import { openSsh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { locateQueriedSite, readPasswords, type SiteOptions } from "../../operations/observe/connect";
import { readMachineStates } from "../../operations/observe/machines";
import { readAutoscalerStatus } from "../../operations/observe/pools/status";
import { SiteServers } from "../../operations/observe/servers";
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
import { createReport, type Report } from "../../operations/report/report";
import { createBackupReader } from "../../operations/backup/status";
import { selectSiteResources } from "../../site/deployed/record";
import { keepMembers } from "../../site/plan/elastic";
import { routeToOthers } from "../../site/plan/routes";
import { schedulerServer } from "../../site/plan/schedulers";
import type { SitePlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { connectMachines } from "../../stack/connections";
import { planDeclaredWork } from "../../stack/declaredWork";
import { ExcerptStack } from "../../stack/excerptStack";
import { keepDeployed, requirePlan, type StackLocation } from "../../stack/location";
import { readMembers } from "../../stack/members";
import { requireAddresses } from "../../stack/placedSite";
import { runPreview } from "../../stack/preview/runPreview";
import { PulumiStack } from "../../stack/pulumiStack";
import { readStackSecrets, type StackSecrets } from "../../stack/stackSecrets";

interface DeployedSite {
    readonly location: StackLocation;
    readonly site: SiteConfig;
    readonly plan: SitePlan;
    readonly state: PulumiStack;
    readonly readState: StateReader;
}

interface SiteReader {
    readonly read: () => Promise<SiteStatus>;
    readonly connect: () => SiteServers;
}

async function findDrift(stack: string, folder: string): Promise<string[]> {
    let report: Report;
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

/** @returns a function that connects to Marathon and Metronome with the definitions as they are then */
async function prepareServers(
    location: StackLocation,
    site: SiteConfig,
    { plan, operator, agentsShareLogin }: StackSecrets,
    state: PulumiStack,
): Promise<() => SiteServers> {
    const marathon = site.marathon && schedulerServer("marathon", site, plan);
    const metronome = site.metronome && schedulerServer("metronome", site, plan);
    const passwords = await readPasswords(location, [marathon, metronome], state);
    return () => {
        const work = planDeclaredWork(location, site, plan);
        return new SiteServers(
            { plan, site, work, operator, agentsShareLogin, passwords, ssh: openSsh },
            { marathon, metronome },
            schedulerTimeouts,
        );
    };
}

/** Whether a master answers but refuses the operator's credential. */
const isCredentialRefused = (status: SiteStatus): boolean =>
    servicesOnHosts(status).some(({ service }) => service.what === "master" && service.state === "unknown");

export async function planDeployedSite(options: SiteOptions): Promise<DeployedSite> {
    const location = await locateQueriedSite(options);
    const state = ExcerptStack.open(location, options);
    const readState = createStateReader(ExcerptStack.open(location), state);
    const deployed = await readState();
    const { plan: declared, site } = requirePlan(
        keepDeployed(location, deployed ?? []),
        () => deployed && selectSiteResources(location.recorded?.name, deployed),
    );
    requireAddresses(declared, location);
    if (site.openstack !== undefined) Object.assign(process.env, prepareCloudVariables(location, "preview"));
    return { location, site, plan: await connectMachines(declared, state), state, readState };
}

async function openReader(
    { location, site, plan, state, readState }: DeployedSite,
    drift: boolean,
): Promise<SiteReader> {
    const { stack, folder } = location;
    const secrets = await readStackSecrets(location, plan, state);
    const connect = await prepareServers(location, site, secrets, state);
    const readOwnState = async () => selectSiteResources(location.recorded?.name, (await readState()) ?? []);
    const readBackups = createBackupReader({ ...location, site, plan }, openSsh, readOwnState);
    const read = async (): Promise<SiteStatus> => {
        const servers = connect();
        const autoscaler = await readAutoscalerStatus(plan, () => readMembers(plan, new PulumiStack(folder, stack)));
        return readStatus({
            stack,
            ...secrets,
            plan: keepMembers(secrets.plan, new Set(autoscaler?.pools.flatMap(({ hosts }) => hosts))),
            autoscaler,
            urls: secureUrls(secrets.plan, site),
            routeToOthers: routeToOthers({ site, plan }),
            readBackups,
            readFormerHosts: async () => readFormerHosts(await readOwnState(), openSsh),
            readPending: async () => listPendingHosts((await readState()) ?? [], plan.cluster),
            readStillAdmitted: async () => listStillAdmitted((await readState()) ?? [], plan.cluster),
            readMachines: (hosts) => readMachineStates(plan, hosts, readOwnState),
            readUndeclared: () => readUndeclared(servers, location.recorded?.workIds),
            readWork: () => readWork(servers, location.recorded?.workIds),
            readShares: () => readShares(servers),
            maxBackupHours: site.backup?.maxAgeHours,
            pages: listPages(plan, site),
            drift: drift ? await findDrift(stack, folder) : undefined,
        });
    };
    return { read, connect };
}

/** An `up` between two readings may add or replace hosts, or replace the operator's credential. */
export async function followSite(first: DeployedSite, options: SiteOptions, drift = false): Promise<SiteReader> {
    const open = async (site: DeployedSite) => ({ ...(await openReader(site, drift)), readState: site.readState });
    let reader = await open(first);
    const renew = await followState(reader, async () =>
        open(await planDeployedSite({ ...options, exported: undefined })),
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

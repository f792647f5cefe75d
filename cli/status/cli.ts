/** `pulumi-mesos status`: the state of a site. */
import { renameSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { openSsh } from "../../clients/ssh/ssh";
import { firstLine, UsageError } from "../../common/errors";
import { locateQueriedSite, readPasswords } from "../../operations/observe/connect";
import { readMachineStates } from "../../operations/observe/machines";
import { readAutoscalerStatus } from "../../operations/observe/pools/status";
import { SiteServers } from "../../operations/observe/servers";
import { readCoreHours } from "../../operations/observe/shares/coreHours";
import { readShares } from "../../operations/observe/shares/roles";
import { secureUrls } from "../../operations/observe/status/expiries";
import { servicesOnHosts, type SiteStatus } from "../../operations/observe/status/model";
import { listPages } from "../../operations/observe/status/pages";
import { readFormerHosts } from "../../operations/observe/status/formerHosts";
import { listPendingHosts, listStillAdmitted } from "../../operations/observe/status/pending";
import { readStatus } from "../../operations/observe/status/readStatus";
import { createStateReader } from "../../operations/observe/status/stateReader";
import { readUndeclared } from "../../operations/observe/status/undeclared";
import { readWork } from "../../operations/observe/status/work";
import { createReport, type Report } from "../../operations/report/report";
import { createBackupReader } from "../../operations/backup/status";
import { selectSiteResources } from "../../site/deployed/record";
import { keepMembers } from "../../site/plan/elastic";
import { routeToOthers } from "../../site/plan/routes";
import { schedulerServer } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { connectMachines } from "../../stack/connections";
import { planDeclaredWork } from "../../stack/declaredWork";
import { ExcerptStack } from "../../stack/excerptStack";
import { requirePlan, type StackLocation } from "../../stack/location";
import { readMembers } from "../../stack/members";
import { requireAddresses } from "../../stack/placedSite";
import { runPreview } from "../../stack/preview/runPreview";
import { PulumiStack } from "../../stack/pulumiStack";
import { locateSite } from "../../stack/recordedSite";
import { readStackSecrets, type StackSecrets } from "../../stack/stackSecrets";
import { hasColors } from "../commandLine";
import { withProgressLine } from "../progressLine";
import { createDetailReader } from "./details";
import { renderPage } from "./page";
import { parsePort, serveStatus } from "./serve";
import { formatCoreHours, parsePeriod } from "./shares";
import { formatTable } from "./table";
import type { StatusOptions } from "./verb";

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

/** Replaces the file in one step, because a browser may be reading it. */
function writePage(file: string, text: string): void {
    writeFileSync(`${file}.new`, text, { mode: 0o600 });
    renameSync(`${file}.new`, file);
}

/** A table in the width and colours of the terminal, or plain text. With `--watch` it replaces the previous one. */
function formatStatus(status: SiteStatus, isWatching: boolean): string {
    const { isTTY, columns, rows } = process.stdout;
    const colours = hasColors();
    if (!isTTY) return `${formatTable(status, { colours })}\n`;
    return isWatching
        ? `\u001b[H\u001b[2J${formatTable(status, { columns, colours, rows })}\n`
        : `${formatTable(status, { columns, colours })}\n`;
}

/** Whether a master answers but refuses the operator's credential. */
const isCredentialRefused = (status: SiteStatus): boolean =>
    servicesOnHosts(status).some(({ service }) => service.what === "master" && service.state === "unknown");

function parseInterval(watch: string | undefined): number | undefined {
    if (watch === undefined) return undefined;
    const seconds = Number(watch);
    if (!(seconds >= 1 && seconds <= 3600))
        throw new UsageError(`--watch is "${watch}": 1 to 3600 seconds are allowed`);
    return seconds;
}

/** @returns the exit status */
export async function showStatus({
    json,
    html,
    watch,
    drift,
    serve,
    usage,
    port: portOption,
    ...options
}: StatusOptions): Promise<number> {
    const intervalSec = parseInterval(watch);
    if (serve && (json || html !== undefined)) throw new UsageError("--serve excludes --json and --html");
    if (!serve && portOption !== undefined) throw new UsageError("--port needs --serve");
    const period = usage === undefined ? undefined : parsePeriod(usage, Date.now());
    if (period && (serve || drift || html !== undefined || watch !== undefined))
        throw new UsageError("--usage excludes --serve, --watch, --html and --drift");
    const port = parsePort(portOption);
    let location = await locateQueriedSite(options);
    const { stack, folder } = location;
    let state = ExcerptStack.open(location, options);
    const readState = createStateReader(ExcerptStack.open(location), state);
    const deployed = await readState();
    const { plan: declared, site } = requirePlan(
        location,
        () => deployed && selectSiteResources(location.recorded?.name, deployed),
    );
    requireAddresses(declared, location);
    if (site.openstack !== undefined) Object.assign(process.env, prepareCloudVariables(location, "preview"));
    const plan = await connectMachines(declared, state);
    if (period !== undefined) {
        const report = await readCoreHours(plan, period);
        process.stdout.write(`${json ? JSON.stringify(report, undefined, 2) : formatCoreHours(report)}\n`);
        return 0;
    }
    let secrets = await readStackSecrets(location, plan, state);
    let connect = await prepareServers(location, site, secrets, state);
    const readOwnState = async () => selectSiteResources(location.recorded?.name, (await readState()) ?? []);
    const readBackups = createBackupReader({ ...location, site, plan }, openSsh, readOwnState);
    let isRefused = false;
    const read = async (): Promise<SiteStatus> => {
        // An `up` in the meantime may have replaced the credential.
        if (isRefused) {
            location = await locateSite(options);
            state = ExcerptStack.open(location);
            secrets = await readStackSecrets(location, plan, state);
            connect = await prepareServers(location, site, secrets, state);
        }
        const servers = connect();
        const autoscaler = await readAutoscalerStatus(plan, () => readMembers(plan, new PulumiStack(folder, stack)));
        const status = await readStatus({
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
        isRefused = isCredentialRefused(status);
        return status;
    };
    const readDetail = createDetailReader(() => connect());
    if (serve) return serveStatus({ stack, read, readDetail, port, refreshSec: intervalSec ?? 10 });
    for (;;) {
        const status = await withProgressLine(read);
        if (html !== undefined) writePage(html, renderPage(status, intervalSec));
        const isWatching = intervalSec !== undefined;
        process.stdout.write(
            json ? `${JSON.stringify(status, undefined, isWatching ? 0 : 2)}\n` : formatStatus(status, isWatching),
        );
        if (!isWatching) return status.problems.length === 0 ? 0 : 1;
        await sleep(intervalSec * 1000);
    }
}

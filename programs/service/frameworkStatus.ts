/** The status that every framework reports, as a page and as metrics. */
import { html, type Html } from "../../common/html";
import type { Waiting } from "../sharing/waiting";
import type { Clearance } from "../sharing/yielding";
import type { FailingWorkers } from "./failingWorkers";
import { formatPage, formatSection, formatTroubles, linkToUrl } from "./html";
import { createMetric, type Metric } from "./prometheus";
import type { Routes } from "./routes";
import { statusRoutes } from "./statusServer";

export interface ProjectShare {
    readonly role: string;
    readonly project: string;
    readonly cpus: number;
    /** Work of jobs that had to start again. */
    readonly lostCoreSec: number;
}

/** Served as `/status.json`. Fields that are optional here are missing while another instance leads. */
export interface FrameworkStatus {
    readonly name: string;
    readonly version: string;
    /** `host:port` of the leading instance. */
    readonly leader: string | undefined;
    readonly leads: boolean;
    readonly frameworkId?: string | undefined;
    /** The master to which the framework is subscribed. */
    readonly master?: string | undefined;
    readonly suppressed?: boolean;
    readonly avoided?: readonly { readonly host: string; readonly until: string; readonly reason: string }[];
    readonly waiting?: readonly Waiting[];
    /** Hosts that the framework keeps free. */
    readonly clearances?: readonly Clearance[];
    /** What each of its projects holds. */
    readonly shares?: readonly ProjectShare[];
    readonly failing?: readonly FailingWorkers[];
    readonly lastError?: string;
    /** Problems that need an administrator's attention. */
    readonly troubles: readonly string[];
}

export const standbyStatus = (name: string, version: string, leader: string | undefined): FrameworkStatus => ({
    name,
    version,
    leader,
    leads: false,
    troubles: leader === undefined ? ["no instance leads at present"] : [],
});

export const statusMetrics = ({ leads, troubles, master }: FrameworkStatus): Metric[] => [
    createMetric("gauge", "leader", "Whether this instance leads.", leads),
    createMetric("gauge", "troubles", "Problems that need an administrator's attention.", troubles.length),
    createMetric(
        "gauge",
        "subscribed",
        "Whether the framework is subscribed to a master.",
        leads ? master !== undefined : undefined,
    ),
];

function describeRole({ leads, leader, master, suppressed }: FrameworkStatus): Html {
    if (!leads) {
        return html`On standby; the leader is ${leader === undefined ? "unknown" : linkToUrl(`http://${leader}/`, leader)}.`;
    }
    const subscription = master === undefined ? html`<b>not subscribed</b>` : `subscribed to ${master}`;
    return html`Leader, ${subscription}${suppressed === true ? ", needs no offers" : ""}.`;
}

export function formatStatusPage(status: FrameworkStatus, sections: readonly Html[]): string {
    const { name, troubles, avoided = [], clearances = [] } = status;
    const clearanceRows = clearances.map(({ host, work, workers }) => [host, work, workers]);
    const avoidedRows = avoided.map(({ host, until, reason }) => [host, until, reason]);
    return formatPage(
        name,
        html`<h1>${name}</h1><p>${describeRole(status)}</p>
${formatTroubles(troubles)}
${sections}${formatSection("Hosts that are kept free", ["host", "for", "workers still to leave"], clearanceRows)}${formatSection("Avoided hosts", ["host", "until", "reason"], avoidedRows)}`,
        5,
    );
}

export const frameworkRoutes = <S extends FrameworkStatus>(
    report: () => S,
    formatReport: (status: S) => string,
    formatReportMetrics: (status: S) => string,
): Routes =>
    statusRoutes({
        page: () => formatReport(report()),
        status: report,
        metrics: () => formatReportMetrics(report()),
        health: () => (report().leads ? "leads" : "stands by"),
    });

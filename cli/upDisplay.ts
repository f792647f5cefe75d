/** What `preview` and `up` show in a terminal: the report, progress, and at the end where to go next. */
import { formatCommand } from "../common/commandText";
import { groupBy } from "../common/groupBy";
import { alignColumns, formatNames } from "../common/wording";
import { wrapLines } from "../common/wrapping";
import { listRollbacks, quoteFailedTask } from "../operations/diagnose/rollback";
import { connectServers, openSite } from "../operations/observe/connect";
import { listPages } from "../operations/observe/status/pages";
import { gatherReport } from "../operations/report/gatherReport";
import type { ChangeReport } from "../operations/report/report";
import { renderReportPage, renderShortPage } from "../operations/report/reportPage";
import type { Rollback } from "../provider/rolledBack";
import type { RunEnd, UpDisplay } from "../stack/deploy/display";
import type { StackLocation } from "../stack/location";
import type { EngineEvent } from "../stack/preview/events";
import { readPreview } from "../stack/preview/steps";
import { renderText } from "./reportText";
import { readMessage, UpProgress } from "./upProgress";

const MAX_PAGES = 8;

/** One of each kind; `status` lists them all. A program may declare no site, or several. */
async function describePages({ stack, folder }: StackLocation): Promise<string> {
    const open = await openSite({ stack, cwd: folder }).catch(() => undefined);
    const pages = open === undefined ? [] : listPages(open.plan, open.site);
    const kinds = groupBy(pages, ({ title }) => title.replace(/ (on|at) \S+$/, ""));
    const lines = alignColumns(Array.from(kinds, ([title, [{ url }]]) => [title, url]).slice(0, MAX_PAGES));
    return lines.length === 0 ? "" : `Pages:\n${lines.map((line) => `    ${line}\n`).join("")}`;
}

/** A failed run of many apps is explained by its errors. */
const MAX_QUOTED_APPS = 3;

async function describeRollbacks({ stack, folder }: StackLocation, rollbacks: ReadonlyMap<string, Rollback>) {
    const failed = [...rollbacks].filter(([, { failedTask }]) => failedTask !== undefined).slice(0, MAX_QUOTED_APPS);
    if (failed.length === 0) return "";
    const site = await openSite({ stack, cwd: folder });
    const servers = await connectServers(site);
    const quotes = failed.map(async ([id, rollback]) => {
        const lines = await quoteFailedTask(site, servers, id, rollback);
        if (lines.length === 0) return "";
        return `The last lines of the failed task of ${id}:\n${lines.map((line) => `    ${line}\n`).join("")}`;
    });
    return (await Promise.all(quotes)).join("");
}

async function adviseAfterFailure(location: StackLocation, { resources }: RunEnd, isCancelled: boolean) {
    const up = formatCommand("up", location.stack);
    if (isCancelled) return `The update is not complete. To continue it: ${up}\n`;
    const rollbacks = listRollbacks(resources);
    if (rollbacks.size === 0) return `The update is not complete. Remove the cause, then run: ${up}\n`;
    const quotes = await describeRollbacks(location, rollbacks).catch(() => "");
    const subject = `${formatNames(rollbacks.keys())} ${rollbacks.size === 1 ? "was" : "were"} rolled back.`;
    return `${quotes}${wrapLines(subject)}\nCorrect the definition, then run: ${up}\n`;
}

function readReport(events: readonly EngineEvent[], { folder }: StackLocation): Promise<ChangeReport> {
    // A pipeline has the warnings about single resources in its log. Here, nothing else shows them.
    const messages = events.flatMap(({ diagnosticEvent: one }) =>
        one?.severity === "warning" ? readMessage(one) : [],
    );
    return gatherReport({ ...readPreview(events), warnings: [...new Set(messages)] }, folder, undefined);
}

const printWhole = (report: ChangeReport): void =>
    void process.stdout.write(`${renderText(renderReportPage(report, Infinity))}\n`);

export function createUpDisplay(location: StackLocation): UpDisplay {
    let progress: UpProgress | undefined;
    return {
        openView: (kind) => (progress = new UpProgress(kind)),
        async showPlan(events) {
            const report = await readReport(events, location);
            process.stdout.write(`${renderText(renderShortPage(report))}\n`);
            return () => printWhole(report);
        },
        showReport: async (events) => printWhole(await readReport(events, location)),
        async showEnd(end) {
            process.stdout.write(
                `\n${end.changes === "" ? "No resource has changed.\n" : wrapLines(end.changes ?? "")}`,
            );
            process.stdout.write(
                end.hasSucceeded
                    ? `${await describePages(location)}Next: ${formatCommand("status", location.stack)}\n`
                    : await adviseAfterFailure(location, end, progress?.isCancelled === true),
            );
        },
    };
}

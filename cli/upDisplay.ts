/** What `up` shows in a terminal: the report's short form before its question, progress, and at the end where to go next. */
import { formatCommand } from "../common/commandText";
import { groupBy } from "../common/groupBy";
import { alignColumns } from "../common/wording";
import { openSite } from "../operations/observe/connect";
import { listPages } from "../operations/observe/status/pages";
import { gatherReport } from "../operations/report/gatherReport";
import { renderReportPage, renderShortPage } from "../operations/report/reportPage";
import type { UpDisplay } from "../stack/deploy/display";
import type { StackLocation } from "../stack/location";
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

export const createUpDisplay = (location: StackLocation): UpDisplay => ({
    openView: (kind) => new UpProgress(kind),
    async showPlan(events) {
        // A pipeline has the warnings about single resources in its log. Here, nothing else shows them.
        const messages = events.flatMap(({ diagnosticEvent: one }) =>
            one?.severity === "warning" ? readMessage(one) : [],
        );
        const preview = { ...readPreview(events), warnings: [...new Set(messages)] };
        const report = await gatherReport(preview, location.folder, undefined);
        process.stdout.write(`${renderText(renderShortPage(report))}\n`);
        return () => void process.stdout.write(`${renderText(renderReportPage(report, Infinity))}\n`);
    },
    async showEnd(changes, hasSucceeded) {
        const command = (verb: string): string => formatCommand(verb, location.stack);
        process.stdout.write(`\n${changes === "" ? "Nothing has changed.\n" : (changes ?? "")}`);
        process.stdout.write(
            hasSucceeded
                ? `${await describePages(location)}Next: ${command("status")}\n`
                : `The update is not complete. To continue it: ${command("up")}\n`,
        );
    },
});

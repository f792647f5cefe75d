/**
 * Pages of recorded previews (`RECORD=1` in tests/engine-long/recordedReports.test.ts writes them). Read the diff as a reviewer would, then run
 * `npx jest tests/golden -u`.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { renderText } from "../../cli/reportText";
import { createReport, type ChangeReport } from "../../operations/report/report";
import { renderMarkdown, renderReportPage } from "../../operations/report/reportPage";
import { type EngineEvent, parseEvents } from "../../stack/preview/events";
import { readPreview } from "../../stack/preview/steps";

const readEvents = (name: string): EngineEvent[] =>
    parseEvents(gunzipSync(readFileSync(join(__dirname, "report", `${name}.events.gz`))).toString("utf8"));

const reportFrom = (name: string): ChangeReport => createReport(readPreview(readEvents(name)));

test.each(["first", "none", "change", "blind", "unreachable", "fault"])("the page of preview %s", (name) => {
    expect(renderMarkdown(reportFrom(name))).toMatchSnapshot();
});

test("the same in a terminal of 80 columns", () => {
    expect(renderText(renderReportPage(reportFrom("change")), { columns: 80, hasColors: false })).toMatchSnapshot();
});

test("the same as JSON", () => {
    expect(JSON.parse(JSON.stringify(reportFrom("change")))).toMatchSnapshot();
});

test.each([1000, 1500, 2500, 4000])("a page of at most %i bytes", (most) => {
    const page = renderMarkdown(reportFrom("change"), most);
    expect(Buffer.byteLength(page)).toBeLessThanOrEqual(most);
    // The most important parts remain.
    expect(page).toContain("7 dangers");
    expect(page).toMatch(/Too long for one page; shortened or left out: [A-Z]/);
    const count = (mark: string): number => page.split(mark).length - 1;
    expect(count("<details>")).toBe(count("</details>"));
    expect(count("```") % 2).toBe(0);
});

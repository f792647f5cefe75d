import { createReport } from "../../../../operations/report/report";
import { renderMarkdown } from "../../../../operations/report/reportPage";
import { readPreview } from "../../../../stack/preview/steps";

test("a program's own command is no setup step, and the report shows what it runs", () => {
    const resource = { type: "command:local:Command", urn: "urn:pulumi:s::p::command:local:Command::migrate" };
    const withScript = (create: string) => ({ ...resource, inputs: { create } });
    const metadata = {
        ...resource,
        op: "update",
        old: withScript("echo one"),
        new: withScript("echo two"),
        detailedDiff: { create: {} },
    };
    const page = renderMarkdown(createReport(readPreview([{ resourcePreEvent: { metadata } }])));
    expect(page).toMatch(/runs: echo two[^]*Command changed: migrate \(`create`\)/);
    expect(page).not.toContain("setup step");
});

/** An app, pod or job that runs as an analyst shares all files and secrets with that analyst. */
import type { DeclaredWork, DefinitionReport } from "../../site/checks/definitions/work";
import { listAnalysts } from "./analysts";
import { parseApp } from "../../definitions/marathon/parsed";
import { parseJob } from "../../definitions/metronome/parsed";

export function checkAnalystUsers({ site, items, jobs }: DeclaredWork, report: DefinitionReport): void {
    for (const { name, user, path } of listAnalysts(site))
        for (const { definition, source } of [...items, ...jobs]) {
            const app = parseApp(definition);
            const parts = [app, parseJob(definition).run, ...(app.containers ?? [])];
            if (source !== path && parts.some((part) => part?.user === user))
                report.warn("ANALYSIS_SHARED", source, `the task can read the token and the files of ${name}`, {
                    value: user,
                    fix: "use another user, unless the task belongs to this analyst",
                });
        }
}

/** An app, pod or job that runs as an analyst shares all files and secrets with that analyst. */
import { asObject, objectsIn } from "../../common/json";
import type { DeclaredWork, DefinitionReport } from "../../site/checks/definitions/work";
import { listAnalysts } from "./analysts";

export function checkAnalystUsers({ site, items, jobs }: DeclaredWork, report: DefinitionReport): void {
    for (const { name, user, path } of listAnalysts(site))
        for (const { definition, source } of [...items, ...jobs]) {
            const parts = [definition, asObject(definition["run"]), ...objectsIn(definition["containers"])];
            if (source !== path && parts.some((part) => part["user"] === user))
                report.warn("ANALYSIS_SHARED", source, `the task can read the token and the files of ${name}`, {
                    value: user,
                    fix: "use another user, unless the task belongs to this analyst",
                });
        }
}

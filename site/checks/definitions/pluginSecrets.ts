/** Marathon and Metronome leave variables and files from `secrets` to a plugin (TaskBuilder.scala, TaskGroupBuilder.scala). */
import { type DeclaredWork, type DefinitionReport, listTexts } from "./work";

const REFERENCE = /\/((env|environment)\/[^/]+|volumes\(\d+\))\/secret$/;

export function checkPluginSecrets({ site, items, jobs }: DeclaredWork, report: DefinitionReport): void {
    for (const kind of ["marathon", "metronome"] as const) {
        const server = site[kind];
        // The plugins of an existing server are unknown.
        if (server?.members === undefined || "plugin_conf" in server.settings) continue;
        for (const { definition, source } of kind === "marathon" ? items : jobs)
            for (const { path, text } of listTexts(definition, ""))
                if (REFERENCE.test(path))
                    report.warn(
                        "SECRET_NO_PLUGIN",
                        source + path,
                        `the task starts without this secret: ${kind}.settings names no plugin that provides it`,
                        {
                            value: text,
                            fix: "run pulumi-mesos config set --secret NAME, give a variable the value ${secret:NAME}, and remove `secrets`",
                        },
                    );
    }
}

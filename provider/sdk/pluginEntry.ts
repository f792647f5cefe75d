/** The engine looks for a missing plugin on Pulumi's servers, where this one is not published. */
import { existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { findPulumiProject, readProjectSettings } from "../../clients/pulumiProject";
import { asObject, objectsIn } from "../../common/json";

function isInstalled(env: NodeJS.ProcessEnv): boolean {
    const plugins = join(env["PULUMI_HOME"] || join(homedir(), ".pulumi"), "plugins");
    return (
        (existsSync(plugins) && readdirSync(plugins).some((name) => name.startsWith("resource-mesos-v"))) ||
        (env["PATH"] ?? "").split(delimiter).some((folder) => existsSync(join(folder, "pulumi-resource-mesos"))) ||
        /\bmesos:/.test(env["PULUMI_DEBUG_PROVIDERS"] ?? "")
    );
}

/** @returns undefined if the engine has the plugin, or if the project is not in this folder */
export function explainMissingPlugin(folder: string, projectName: string, env: NodeJS.ProcessEnv): string | undefined {
    const project = findPulumiProject(folder);
    if (project?.name !== projectName) return undefined;
    const { plugins, packages } = readProjectSettings(project.file);
    const isNamed =
        objectsIn(asObject(plugins)["providers"]).some(({ name }) => name === "mesos") || "mesos" in asObject(packages);
    if (isNamed || isInstalled(env)) return undefined;
    return `${project.file} does not say where the plugin mesos is
  fix: add these lines to it:
plugins:
  providers:
    - name: mesos
      path: node_modules/pulumi-mesos/bin/plugin`;
}

let isChecked = false;

/** @throws {pulumi.RunError} with the entry that Pulumi.yaml lacks */
export function requirePlugin(): void {
    // With the Automation API, an inline program has other variables than its engine.
    if (isChecked || pulumi.runtime.getEngine() === undefined || !process.env["PULUMI_NODEJS_MONITOR"]) return;
    isChecked = true;
    const fault = explainMissingPlugin(process.cwd(), pulumi.getProject(), process.env);
    if (fault !== undefined) throw new pulumi.RunError(fault);
}

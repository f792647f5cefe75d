/** A Pulumi project for the example site that shares nothing with the user's stacks. */
import { randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { isMap, parse, parseDocument, stringify, visit } from "yaml";
import { quoteForShell } from "../../common/formats/shell";
import { type JsonObject, omitUndefined } from "../../common/json";
import { listTree } from "../../common/listTree";
import { PROJECT_DIR } from "../../common/project";
import { readSourceFile } from "../../common/source/sourceFile";
import { expandRange } from "../../site/hostRanges";
import { preparePulumi, previewEnv } from "../../stack/engine/run";
import { renderProject } from "../../stack/projectFile";
import { DEPLOYMENT_SEC } from "../../stack/engine/stackCommands";
import { PulumiStack } from "../../stack/pulumiStack";

export const EXAMPLE_STACK = "prod";
export const STACK_FILE = `Pulumi.${EXAMPLE_STACK}.yaml`;
export const EXAMPLE_FILE = join(PROJECT_DIR, STACK_FILE);
export const SITE_PATH = ["config", "pulumi-mesos:site"];
/** The folder with its apps and jobs. */
const DEFINITIONS = "prod";

/** In a checkout, Pulumi may have written the key and the secrets of the user's own stack into the file. */
export function removeEncryption(text: string): string {
    const document = parseDocument(text);
    const keys = ["encryptionsalt", "secretsprovider", "encryptedkey"].filter((key) => document.has(key));
    if (keys.length === 0) return text;
    for (const key of keys) document.delete(key);
    visit(document, {
        Pair(_, pair) {
            if (isMap(pair.value) && pair.value.has("secure")) pair.value = document.createNode("CHANGE-ME");
        },
    });
    return document.toString({ lineWidth: 0 });
}

/** The parts of the package's own Pulumi.prod.yaml that the demo changes. */
interface ExampleSite {
    readonly hosts: Record<string, JsonObject>;
    readonly masters: JsonObject;
    readonly pools: Readonly<Record<string, JsonObject>>;
    openstack?: unknown;
}

/** Makes all machines registered hosts without setup scripts, so that the demo needs no cloud and no plugin but its own. */
function simplifyHosts(text: string): string {
    const stack = parse(text) as { config: { "pulumi-mesos:site": ExampleSite } };
    const site = stack.config["pulumi-mesos:site"];
    const { hosts } = site;
    let next = 11;
    const assignAddresses = (range: string): string => {
        const first = next;
        next += expandRange(range).span;
        return `192.0.2.[${first}-${next - 1}]`;
    };
    for (const [name, host] of Object.entries(hosts)) {
        const { address = assignAddresses(name), zone, protect, ssh } = host;
        hosts[name] = omitUndefined({ kind: "bareMetal", address, zone, protect, ssh });
    }
    for (const section of [site.masters, ...Object.values(site.pools)]) delete section["setup"];
    delete site.openstack;
    return stringify(stack, { defaultStringType: "QUOTE_DOUBLE", defaultKeyType: "PLAIN", lineWidth: 0 });
}

/** The copies can be edited even if the package is read-only. */
function copyDefinitions(to: string): void {
    const from = join(PROJECT_DIR, DEFINITIONS);
    for (const file of listTree(from).filter((path) => statSync(join(from, path)).isFile())) {
        mkdirSync(dirname(join(to, file)), { recursive: true });
        writeFileSync(join(to, file), readFileSync(join(from, file)));
    }
}

/** Links let the stack file find the folders and scripts that it names. */
export function writeExampleProject(folder: string, plugin = join(PROJECT_DIR, "bin", "plugin")): void {
    mkdirSync(folder, { recursive: true });
    for (const name of readdirSync(PROJECT_DIR).filter(
        (entry) => !/^(\.|Pulumi\.)/.test(entry) && entry !== DEFINITIONS,
    ))
        symlinkSync(join(PROJECT_DIR, name), join(folder, name));
    copyDefinitions(join(folder, DEFINITIONS));
    const project = {
        ...(parse(renderProject("pulumi-mesos")) as JsonObject),
        main: join(PROJECT_DIR, "bin", "index.js"),
        plugins: { providers: [{ name: "mesos", path: plugin }] },
    };
    writeFileSync(join(folder, "Pulumi.yaml"), stringify(project));
    writeFileSync(join(folder, STACK_FILE), removeEncryption(readSourceFile(EXAMPLE_FILE)));
}

/** The example with a plugin that only simulates hosts and servers, so that it can be deployed. */
export function writeSimulatedProject(folder: string): void {
    const plugin = join(folder, ".plugin");
    writeExampleProject(folder, plugin);
    mkdirSync(plugin);
    const command = [process.execPath, join(PROJECT_DIR, "bin", "plugin", "demo.js")].map(quoteForShell).join(" ");
    writeFileSync(join(plugin, "pulumi-resource-mesos"), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
    const file = join(folder, STACK_FILE);
    writeFileSync(file, simplifyHosts(readFileSync(file, "utf8")));
}

/** @throws {UserError} with the engine's output, which is not shown otherwise */
export async function runEngine(project: string, command: readonly string[]): Promise<void> {
    await preparePulumi({ cwd: project, needed: [] });
    // As in a preview, the state need not be written at every step.
    const env = { ...process.env, ...previewEnv(["preview"]) };
    await new PulumiStack(project, EXAMPLE_STACK).runCommand([...command, "--non-interactive"], {
        env,
        timeoutSec: DEPLOYMENT_SEC,
    });
}

/** These say where the engine and its plugins come from. */
const engineVariables = /^PULUMI_(HOME|MESOS_(CACHE|DOWNLOADS|ENGINE|PACKAGE|STATE))$/;

/** Replaces the user's backend, passphrase and cloud in this process's environment. */
export function useOwnBackend(folder: string): void {
    const { env } = process;
    for (const name of Object.keys(env))
        if (/^(PULUMI|OS)_/.test(name) && !engineVariables.test(name)) Reflect.deleteProperty(env, name);
    env["PULUMI_BACKEND_URL"] = pathToFileURL(folder).href;
    env["PULUMI_CONFIG_PASSPHRASE"] = randomBytes(16).toString("hex");
}

/**
 * Keeps Pulumi's login, logs and selected stacks, and our own record of backends, out of the user's folders.
 * @param pulumiHome the user's, if its plugins are needed
 */
export function useOwnHome(folder: string, pulumiHome?: string): void {
    mkdirSync(folder);
    if (pulumiHome !== undefined) symlinkSync(join(pulumiHome, "plugins"), join(folder, "plugins"));
    Object.assign(process.env, { PULUMI_HOME: folder, PULUMI_MESOS_STATE: folder });
}

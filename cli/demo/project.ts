/** A Pulumi project for the example site that shares nothing with the user's stacks. */
import { randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { isMap, parse, parseDocument, stringify, visit } from "yaml";
import { quoteForShell } from "../../common/formats/shell";
import { asObject, type JsonObject, omitUndefined } from "../../common/json";
import { listTree } from "../../common/listTree";
import { PROJECT_DIR } from "../../common/project";
import { readSourceFile } from "../../common/source/sourceFile";
import { renderProject } from "../init/files";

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

/** Makes all machines registered hosts without setup scripts, so that the demo needs no cloud and no plugin but its own. */
function simplifyHosts(text: string): string {
    const stack = parse(text) as JsonObject;
    const site = SITE_PATH.reduce((parent, key) => asObject(parent[key]), stack);
    const hosts = asObject(site["hosts"]);
    for (const [name, host] of Object.entries(hosts)) {
        const { address, zone, protect, ssh } = asObject(host);
        hosts[name] = omitUndefined({ kind: "bareMetal", address, zone, protect, ssh });
    }
    for (const pool of Object.values(asObject(site["pools"]))) delete asObject(pool)["setup"];
    delete site["openstack"];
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

/** Has its own stack file, definitions and plugin. Links lead to the rest of the package. */
export function writeExampleProject(folder: string): void {
    const plugin = join(folder, ".plugin");
    mkdirSync(plugin, { recursive: true });
    for (const name of readdirSync(PROJECT_DIR).filter(
        (entry) => !/^(\.|Pulumi\.)/.test(entry) && entry !== DEFINITIONS,
    ))
        symlinkSync(join(PROJECT_DIR, name), join(folder, name));
    copyDefinitions(join(folder, DEFINITIONS));
    const command = [process.execPath, join(PROJECT_DIR, "bin", "plugin", "demo.js")].map(quoteForShell).join(" ");
    writeFileSync(join(plugin, "pulumi-resource-mesos"), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
    const project = {
        ...(parse(renderProject("pulumi-mesos")) as JsonObject),
        main: join(PROJECT_DIR, "bin", "index.js"),
        plugins: { providers: [{ name: "mesos", path: plugin }] },
    };
    writeFileSync(join(folder, "Pulumi.yaml"), stringify(project));
    writeFileSync(join(folder, STACK_FILE), simplifyHosts(removeEncryption(readSourceFile(EXAMPLE_FILE))));
}

/** These say where the engine comes from. */
const engineVariables = /^PULUMI_MESOS_(CACHE|DOWNLOADS|ENGINE|PACKAGE)$/;

/** Replaces the user's backend, passphrase and cloud in this process's environment. */
export function useOwnBackend(folder: string): void {
    const { env } = process;
    for (const name of Object.keys(env))
        if (/^(PULUMI|OS)_/.test(name) && !engineVariables.test(name)) Reflect.deleteProperty(env, name);
    env["PULUMI_BACKEND_URL"] = pathToFileURL(folder).href;
    env["PULUMI_CONFIG_PASSPHRASE"] = randomBytes(16).toString("hex");
    env["PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION"] = "true";
}

/** Keeps Pulumi's login, logs and selected stacks, and our own record of backends, out of the user's folders. */
export function useOwnHome(folder: string): void {
    mkdirSync(folder);
    Object.assign(process.env, { PULUMI_HOME: folder, PULUMI_MESOS_STATE: folder });
}

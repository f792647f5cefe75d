/** The engine runs exactly the version of a plugin that a program or a state names. These are the few exceptions. */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import type { RecordedResource } from "../../clients/pulumiState";
import { importModule, importSteps } from "../../common/importModule";
import { PROVIDERS } from "../../site/deployed/resources";
import { listPluginFolders, linkHome, pluginFolderName, type PluginVersion, type Substitute } from "./linkedHome";
import { importsOtherCode, readProgramTexts } from "./programText";

interface Toolchain {
    readonly plugins: Readonly<Record<string, { readonly published: string }>>;
    readonly mark: string;
    readonly findPlugin: (home: string, name: string) => string | undefined;
    readonly compareVersions: (a: string, b: string) => number;
    readonly installPublished: (
        pulumi: string,
        home: string,
        name: string,
        options: { readonly version: string; readonly otherwise: string; readonly log: (line: string) => void },
    ) => Promise<boolean>;
}

export interface OwnProgram {
    readonly folder: string;
    /** Its state. */
    readonly resources: readonly RecordedResource[];
    /** Names of the plugins of which other versions may be downloaded. */
    readonly downloads: readonly string[];
}

interface WantedPlugin extends PluginVersion {
    /** It manages resources of a site. Whatever version it names, those have always been written by our version. */
    readonly isOfSite: boolean;
}

/** What the first release recorded for its plugin. */
const FIRST_OPENSTACK: WantedPlugin = { name: "openstack", version: "3.15.2", isOfSite: true };

function findSdkVersion(folder: string, name: string): string | undefined {
    try {
        const file = createRequire(join(folder, "index.js")).resolve(`@pulumi/${name}/package.json`);
        return (JSON.parse(readFileSync(file, "utf8")) as { version?: string }).version?.replace(/^v/, "");
    } catch {
        return undefined;
    }
}

/** The versions in the state, and those that the program's SDKs ask for by default. */
function listWanted({ folder, resources }: OwnProgram, name: string): WantedPlugin[] {
    const ofSites = new Set(
        resources.filter(({ urn }) => /(::|\$)pulumi-mesos:\w+:/.test(urn)).map(({ provider }) => provider),
    );
    const versions = new Map([[findSdkVersion(folder, name) ?? "", false]]);
    for (const provider of PROVIDERS.list(resources.filter(({ type }) => type === `pulumi:providers:${name}`))) {
        const { urn, id = "" } = provider.resource;
        const version = provider.version?.replace(/^v/, "") ?? "";
        versions.set(version, versions.get(version) === true || ofSites.has(`${urn}::${id}`));
    }
    return [...versions]
        .filter(([version]) => /^\d[\w.+-]*$/.test(version))
        .map(([version, isOfSite]) => ({ name, version, isOfSite }));
}

/** An SDK may be installed only because this package depends on it. */
function mayUse({ folder, resources }: OwnProgram, { name, version }: PluginVersion): boolean {
    const isRecorded = resources.some(
        ({ type, inputs }) => type === `pulumi:providers:${name}` && inputs?.["version"] === version,
    );
    const isMentioned = (text: string): boolean =>
        text.includes(`@pulumi/${name}`) || text.includes(version) || importsOtherCode(text);
    return isRecorded || readProgramTexts(folder).some(isMentioned);
}

const describeMissing = ({ name, version }: PluginVersion, published: string): string =>
    `warning: the plugin ${name} ${version} is not installed, so ${published} runs in its place if the program asks for it\n` +
    `  fix: pulumi-mesos plugin install resource ${name} ${version} --exact`;

/** Earlier versions of the plugin `mesos` cannot be downloaded, and every later one reads their state. */
function findLaterMesos(home: string, own: OwnProgram, { compareVersions }: Toolchain): Substitute[] {
    const installed = listPluginFolders(home).flatMap((name) => /^resource-mesos-v(.*)/.exec(name)?.[1] ?? []);
    const latest = installed.toSorted(compareVersions).at(-1);
    if (latest === undefined) return [];
    const program = join(
        home,
        "plugins",
        pluginFolderName({ name: "mesos", version: latest }),
        "pulumi-resource-mesos",
    );
    return listWanted(own, "mesos")
        .filter(({ version }) => !installed.includes(version) && compareVersions(version, latest) < 0)
        .map(({ name, version }) => ({ name, version, program }));
}

async function listSubstitutes(
    pulumi: string,
    home: string,
    own: OwnProgram | undefined,
    toolchain: Toolchain,
): Promise<Substitute[]> {
    const { say: log } = await importSteps();
    const isInstalled = (folder: string): boolean =>
        listPluginFolders(home).includes(folder) && !existsSync(join(home, "plugins", folder, toolchain.mark));
    const substitutes = own === undefined ? [] : findLaterMesos(home, own, toolchain);
    for (const [name, { published }] of Object.entries(toolchain.plugins)) {
        const program = toolchain.findPlugin(home, name);
        if (program === undefined) continue;
        // A compiled plugin that lacks features has a number of its own.
        if (!program.includes(`${pluginFolderName({ name, version: published })}/`))
            substitutes.push({ name, version: published, program });
        const download = async (version: string): Promise<boolean> =>
            own?.downloads.includes(name) === true &&
            toolchain.installPublished(pulumi, home, name, { version, log, otherwise: "continuing without it" });
        const wanted = own === undefined ? [FIRST_OPENSTACK].filter((one) => one.name === name) : listWanted(own, name);
        for (const { version, isOfSite } of wanted) {
            if (toolchain.compareVersions(version, published) >= 0) continue;
            if (!isOfSite && isInstalled(pluginFolderName({ name, version }))) continue;
            if (!isOfSite && own !== undefined && mayUse(own, { name, version })) {
                if (await download(version)) continue;
                log(describeMissing({ name, version }, published));
            }
            substitutes.push({ name, version, program });
        }
    }
    return substitutes;
}

/**
 * @param own @default - the package's program runs
 * @returns the engine's environment, and the substitutes in it as `NAME VERSION`
 */
export async function substitutePlugins(
    pulumi: string,
    env: NodeJS.ProcessEnv,
    own?: OwnProgram,
): Promise<{ readonly env: NodeJS.ProcessEnv; readonly substitutes?: readonly string[] }> {
    const toolchain = await importModule<Toolchain>("toolchain/engine.mjs");
    const home = env["PULUMI_HOME"] ?? "";
    const substitutes = await listSubstitutes(pulumi, home, own, toolchain);
    if (substitutes.length === 0) return { env };
    return {
        env: {
            ...env,
            PULUMI_HOME: linkHome(home, substitutes, toolchain.mark),
            PULUMI_CREDENTIALS_PATH: env["PULUMI_CREDENTIALS_PATH"] || home,
        },
        substitutes: substitutes.map(({ name, version }) => `${name} ${version}`),
    };
}

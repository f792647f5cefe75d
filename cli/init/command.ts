/** `pulumi-mesos init`: creates the files of a new site, and helps with its first connection. */
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { createInterface } from "node:readline/promises";
import { CloudApi } from "../../clients/openstack/api";
import { currentEnvironment, readCloudsFile } from "../../clients/openstack/cloudFiles";
import { type CloudRef, readCloudSettings } from "../../clients/openstack/credentials";
import { readOffer } from "../../clients/openstack/offer";
import {
    findPulumiProject,
    findStateFolder,
    localBackend,
    type PulumiProject,
    stackFileOf,
} from "../../clients/pulumiProject";
import { isRelativePath, resolveLocalPath } from "../../clients/localPath";
import type { Connection } from "../../clients/ssh/connection";
import { addKnownHost, fingerprintOf, isKnownHost } from "../../clients/ssh/knownHosts";
import { openSsh } from "../../clients/ssh/ssh";
import { firstLine, UsageError } from "../../common/errors";
import { quoteForShell } from "../../common/formats/shell";
import { updateRunContext } from "../../common/runContext";
import { PROJECT_DIR } from "../../common/project";
import { readSourceFile } from "../../common/source/sourceFile";
import { isExampleAddress } from "../../site/checks/placeholders";
import { parseCidr } from "../../site/plan/addresses";
import { parsePublicKeys } from "../../site/plan/publicKeys";
import { renderProject } from "../../stack/projectFile";
import { exampleAnswers, type SiteAnswers } from "./answers";
import { proposeAppStack } from "./appStack";
import { checkLocation, DEFAULT_LOCATION, setUpBackups } from "./backups";
import { chooseFromCloud } from "./cloudChoice";
import { renderVirtualParts } from "./cloudStack";
import { DEFAULT_SYSTEM, type HostSystem, hostSystems, isHostSystem } from "./distribution";
import { EDITOR_SETTINGS_FILE, editorSettings, explainEditorSettings } from "./editor";
import { gitignore, projectNameFor, renderPackage, renderStack } from "./files";
import { renderProposal, surveyHosts } from "./fromHosts";
import { explainSource, renderNpmSettings } from "./npm";
import { explainPipelines, renderPipelines } from "./pipelines";
import { findPackageSource } from "./source";
import { surveySystems } from "./systems";
import { PROGRAM_FILE, renderProgramFiles, requireNewProject } from "./typescript";
import type { InitOptions } from "./verb";
import "../../workloads";

const splitList = (text: string): string[] => text.split(/[\s,]+/).filter((item) => item !== "");

function parseAddresses(option: string, text: string): string[] {
    const addresses = splitList(text);
    const wrong = addresses.find((address) => !/^[\w.:-]+$/.test(address));
    if (wrong !== undefined) throw new UsageError(`${option}: "${wrong}" is not an address`);
    return addresses;
}

async function askForSystem(): Promise<HostSystem> {
    const answer = await ask(`Operating system of the hosts: ${hostSystems.join(", ")}`, DEFAULT_SYSTEM);
    if (isHostSystem(answer)) return answer;
    throw new UsageError(`"${answer}" is not one of ${hostSystems.join(", ")}`);
}

/** Shows the keys of new hosts, and reads their systems unless the options decide that. */
async function meetHosts(answers: SiteAnswers, options: InitOptions): Promise<Pick<SiteAnswers, "system" | "systems">> {
    const addresses = [...new Set([...answers.masters, ...answers.agents])].filter((one) => !isExampleAddress(one));
    if (answers.knownHostsFile === undefined) await checkHostKeys(addresses);
    if (options.system !== undefined || options.fromHosts === true) return { system: options.system };
    const { systems, commonest, warnings } = await surveySystems(addresses, answers);
    for (const warning of warnings) process.stderr.write(`warning: ${warning}\n`);
    // In a cloud, the site's system is that of the machines' image.
    return { systems, system: (options.cloud === undefined ? commonest : undefined) ?? (await askForSystem()) };
}

/** Asks for what the options do not give. */
async function askForSite(name: string, options: InitOptions, folder: string): Promise<SiteAnswers> {
    // A typed path starts at the current folder, but one in the stack file at the project's.
    const fromProject = (path: string): string =>
        isRelativePath(path) && existsSync(path) ? relative(folder, path) : path;
    const { masters, agents, user, privateKeyFile } = exampleAnswers;
    const mastersText =
        options.masters ?? (await ask("Addresses of 1, 3 or 5 hosts for ZooKeeper and the masters", masters.join(",")));
    const answers = {
        name,
        masters: parseAddresses("--masters", mastersText),
        agents: parseAddresses(
            "--agents",
            options.agents ?? (await ask("Addresses of the agents' hosts", agents.join(","))),
        ),
        user: options.user ?? (await ask("User for SSH, root or one with passwordless sudo", user)),
        privateKeyFile: fromProject(options.key ?? (await ask("Its private key", privateKeyFile))),
        knownHostsFile: options.hostKeys && fromProject(options.hostKeys),
    };
    const hasVirtualMasters = options.cloud !== undefined && answers.masters.length === 0;
    if (!hasVirtualMasters && ![1, 3, 5].includes(answers.masters.length))
        throw new UsageError(`--masters lists ${answers.masters.length} hosts: a quorum needs 1, 3 or 5`);
    return { ...answers, ...(await meetHosts(answers, options)) };
}

async function askForBackups({ backups }: InitOptions): Promise<string> {
    const question = "Place for backups: ssh://USER@HOST/FOLDER outside the site, a folder here, or none";
    return checkLocation(backups ?? (await ask(question, DEFAULT_LOCATION)));
}

/** @returns the path from the folder, or undefined when the file exists */
function writeNew(folder: string, file: string, text: string): string | undefined {
    const path = join(folder, file);
    if (existsSync(path)) return undefined;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return file;
}

/** @returns the new files */
const writeAllNew = (folder: string, files: Readonly<Record<string, string>>): string[] =>
    Object.entries(files).flatMap(([file, text]) => writeNew(folder, file, text) ?? []);

/** @param text of a stack file that declares the site @returns the new or changed files */
function writeProgram(name: string, text: string, folder: string): string[] {
    const { "package.json": manifest = "", ...files } = renderProgramFiles(name, text, folder);
    const written = writeAllNew(folder, files);
    writeFileSync(join(folder, "package.json"), manifest);
    return [...written, "package.json"];
}

function renderSharedFiles(folder: string): Record<string, string> {
    const project = projectNameFor(folder);
    const source = findPackageSource(PROJECT_DIR, folder);
    return {
        "Pulumi.yaml": renderProject(project),
        // Git keeps no empty folders.
        "apps/.gitkeep": "",
        "jobs/.gitkeep": "",
        ".gitignore": gitignore,
        [EDITOR_SETTINGS_FILE]: editorSettings,
        "package.json": renderPackage(project.toLowerCase(), source),
        ...renderNpmSettings(source),
    };
}

function explainMissingKey(file: string, hasRegisteredHosts: boolean): string {
    if (existsSync(resolveLocalPath(file))) return "";
    if (!hasRegisteredHosts) return `\n${file} does not exist. Create it:\n  ssh-keygen -t ed25519 -f ${file}\n`;
    return `\n${file} does not exist. Create it and allow it on each registered host:\n  ssh-keygen -t ed25519 -f ${file}\n  ssh-copy-id -i ${file}.pub USER@ADDRESS\n`;
}

function checkName(name: string, project: PulumiProject | undefined): void {
    if (!/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name))
        throw new UsageError(`"${name}" is not a name for a site: lower-case letters, digits and dashes are allowed`);
    const file = project && stackFileOf(project, name);
    if (file !== undefined && existsSync(file))
        throw new UsageError(`${file} exists: give another name, or edit that file`);
}

/** In a terminal, asks a question; elsewhere, gives the default answer. */
async function ask(question: string, defaultAnswer: string): Promise<string> {
    if (!process.stdin.isTTY || !process.stdout.isTTY) return defaultAnswer;
    const terminal = createInterface({ input: process.stdin, output: process.stdout });
    try {
        return (await terminal.question(`${question} [${defaultAnswer}]: `)) || defaultAnswer;
    } finally {
        terminal.close();
    }
}

const FILE = join(homedir(), ".ssh", "known_hosts");

interface NewHost {
    readonly address: string;
    /** `TYPE BASE64`; empty when the host did not answer. */
    readonly keys: readonly string[];
    readonly error?: string;
}

/** Asks the hosts that `~/.ssh/known_hosts` lacks for their keys. */
async function findNewHosts(addresses: readonly string[]): Promise<readonly NewHost[]> {
    const unknown = addresses.filter((address) => !isKnownHost(FILE, address));
    return Promise.all(
        unknown.map(async (address) => {
            const connection: Connection = { address, user: "root" };
            try {
                return { address, keys: await openSsh.fetchHostKeys(address, connection) };
            } catch (error) {
                return { address, keys: [], error: firstLine(error) };
            }
        }),
    );
}

const describeNewHost = ({ address, keys, error }: NewHost): string =>
    `  ${address}  ${error ?? keys.map(fingerprintOf).join(", ")}`;

function recordHosts(hosts: readonly NewHost[]): void {
    for (const { address, keys } of hosts) if (keys.length > 0) addKnownHost(FILE, address, 22, keys);
}

async function checkHostKeys(addresses: readonly string[]): Promise<void> {
    const hosts = await findNewHosts(addresses);
    if (hosts.length === 0) return;
    process.stdout.write(
        `\nHosts that are not in ~/.ssh/known_hosts, with the fingerprints of their keys:\n${hosts.map(describeNewHost).join("\n")}\n`,
    );
    if ((await ask("Do these match what the hosts' consoles show? Answer yes to record them", "no")) === "yes")
        recordHosts(hosts);
    else
        process.stdout.write("To record them later, connect once with ssh to each host and compare the fingerprint.\n");
}

async function readRunningSite(answers: SiteAnswers): Promise<string> {
    return renderProposal(answers, await surveyHosts(answers));
}

/** Reserved for documentation, so `check` reports it. */
const EXAMPLE_ADMINS = "203.0.113.0/24";

/** What openstacksdk calls the cloud that the variables `OS_*` describe. */
const VARIABLES = "envvars";

/**
 * `init --cloud`: logs in with an entry of clouds.yaml, or with the variables of an openrc file.
 * @returns also the entry for `openstack.projects`
 */
async function logIn(cloud: string, folder: string): Promise<{ api: CloudApi; project: CloudRef }> {
    const environment = { ...currentEnvironment(), cwd: folder };
    const authUrl = environment.env["OS_AUTH_URL"] || undefined;
    const { clouds } = readCloudsFile(environment);
    const isListed = cloud in clouds;
    const isFile = statSync(cloud, { throwIfNoEntry: false })?.isFile() === true;
    if (!isListed && (isFile || (cloud === VARIABLES && authUrl === undefined)))
        throw new UsageError(
            `--cloud is "${cloud}": to use an openrc file, run \`source ${isFile ? cloud : "FILE"}\`, then give --cloud ${VARIABLES}`,
        );
    const usesVariables =
        !isListed && authUrl !== undefined && (cloud === VARIABLES || Object.keys(clouds).length === 0);
    const api = new CloudApi(readCloudSettings(usesVariables ? { authUrl } : { cloud }, environment));
    const region = await api.getRegion();
    return { api, project: usesVariables ? { authUrl, region } : { cloud, region } };
}

async function readCloudSite(
    cloud: string,
    answers: SiteAnswers,
    options: InitOptions,
    folder: string,
): Promise<string> {
    const text = options.admins ?? (await ask("Networks from which administrators connect", EXAMPLE_ADMINS));
    const admins = splitList(text);
    if (admins.length === 0 || admins.some((cidr) => !/^[\d.]+\/\d+$/.test(cidr) || parseCidr(cidr) === undefined))
        throw new UsageError(
            `--admins is "${text}": give networks such as 10.1.2.0/24, or 10.1.2.3/32 for one address`,
        );
    const { api, project } = await logIn(cloud, folder);
    const choice = chooseFromCloud(await readOffer(api), answers, options);
    const { image, flavor } = choice;
    process.stdout.write(`machines get the image "${image.name ?? image.id}" and the flavor ${flavor.name}\n`);
    if (text === EXAMPLE_ADMINS)
        process.stderr.write(`warning: firewall.admins is an example; replace ${text} with your own network\n`);
    const keyFile = resolveLocalPath(`${answers.privateKeyFile}.pub`);
    const publicKey = existsSync(keyFile) ? parsePublicKeys(readSourceFile(keyFile))?.[0] : undefined;
    return renderStack(answers, renderVirtualParts(answers, { ...choice, project, admins, publicKey }));
}

async function proposeStack(answers: SiteAnswers, options: InitOptions, folder: string): Promise<string> {
    if (options.cloud !== undefined) return readCloudSite(options.cloud, answers, options, folder);
    return options.fromHosts === true ? readRunningSite(answers) : renderStack(answers);
}

function checkCloudOptions(name: string | undefined, options: InitOptions): void {
    if (options.cloud !== undefined && name === undefined) throw new UsageError("--cloud needs a name for the site");
    const given = (["network", "image", "flavor", "admins"] as const).find((key) => options[key] !== undefined);
    if (options.cloud === undefined && given !== undefined) throw new UsageError(`--${given} needs --cloud`);
}

/** Without the package, `npx` would look for its name in the registry. */
function explainInstall(folder: string): string {
    if (folder === PROJECT_DIR || existsSync(join(folder, "node_modules", "pulumi-mesos"))) return "";
    const source = findPackageSource(PROJECT_DIR, folder);
    return `\nInstall the package in ${folder} first:\n  npm install ${quoteForShell(`pulumi-mesos@${source}`)}\n`;
}

function explainNextSteps({ name, masters, agents, privateKeyFile }: SiteAnswers, isProgram: boolean): void {
    process.stdout.write(explainMissingKey(privateKeyFile, masters.length + agents.length > 0));
    const examples = [...exampleAnswers.masters, ...exampleAnswers.agents];
    const addresses = [...masters, ...agents];
    if (addresses.some((address) => examples.includes(address)))
        process.stdout.write(
            `\nReplace the addresses in ${isProgram ? PROGRAM_FILE : `Pulumi.${name}.yaml`}: they are examples.\n`,
        );
    const steps = ["check", "preview", "up"].map((verb) => `  npx pulumi-mesos ${verb} -s ${name}\n`);
    process.stdout.write(`\nNext:\n${isProgram ? "  npm install\n  npm test\n" : ""}${steps.join("")}`);
}

function hasLogin(env: NodeJS.ProcessEnv): boolean {
    const file = join(
        env["PULUMI_CREDENTIALS_PATH"] || env["PULUMI_HOME"] || join(homedir(), ".pulumi"),
        "credentials.json",
    );
    const text = existsSync(file) ? readFileSync(file, "utf8") : "";
    const current = /"current":\s*"([^"]+)"/.exec(text)?.[1];
    return current === undefined ? text.includes("$pulumiSecureStore") : current !== localBackend(env);
}

/** The one step after which plain `pulumi` works on a stack. */
function explainPlainPulumi(stack: string, projectBackend: string | undefined, env = process.env): string {
    const isLocal = !(env["PULUMI_BACKEND_URL"] || projectBackend || env["PULUMI_ACCESS_TOKEN"] || hasLogin(env));
    const variables = [`PULUMI_STACK=${stack}`];
    if (isLocal) variables.push(`PULUMI_BACKEND_URL=${quoteForShell(localBackend(env))}`);
    if (isLocal && (env["PULUMI_CONFIG_PASSPHRASE"] ?? env["PULUMI_CONFIG_PASSPHRASE_FILE"]) === undefined)
        variables.push(`PULUMI_CONFIG_PASSPHRASE_FILE=${quoteForShell(join(findStateFolder(env), "passphrase"))}`);
    return `\nThe first preview or up creates the stack. Plain \`pulumi\` then works on it after:\n  export ${variables.join(" ")}\n`;
}

export async function initSite(name: string | undefined, options: InitOptions): Promise<void> {
    const { ci, cwd, fromHosts, appsOf } = options;
    if (fromHosts === true && options.system !== undefined)
        throw new UsageError("--system has no effect with --from-hosts, which keeps the Mesos that is installed");
    if (fromHosts === true && [name, options.masters, options.agents].includes(undefined))
        throw new UsageError("--from-hosts needs a name for the site, --masters and --agents");
    checkCloudOptions(name, options);
    if (options.backups !== undefined && name === undefined)
        throw new UsageError("--backups needs a name for the site");
    if (appsOf !== undefined && name === undefined) throw new UsageError("--apps-of needs a name for the new stack");
    if (appsOf === undefined && options.reader !== undefined) throw new UsageError("--reader needs --apps-of");
    const isProgram = options.language !== undefined;
    if (isProgram && name === undefined) throw new UsageError("--language needs a name for the site");
    const start = resolve(cwd ?? ".");
    if (isProgram) requireNewProject(start);
    const project = isProgram ? undefined : findPulumiProject(start);
    if (name !== undefined) checkName(name, project);
    const folder = project?.folder ?? start;
    updateRunContext({ projectFolder: folder });
    // In a cloud, a site has only those registered hosts that the options name.
    const given = options.cloud === undefined ? options : { masters: "", agents: "", ...options };
    const team =
        name === undefined || appsOf === undefined
            ? undefined
            : await proposeAppStack(name, appsOf, folder, options.reader);
    const answers = name === undefined || team !== undefined ? undefined : await askForSite(name, given, folder);
    const stack = answers === undefined ? "" : await proposeStack(answers, options, folder);
    const backups = answers && (await setUpBackups(answers.name, await askForBackups(options)));
    const text = team?.text ?? stack + (backups?.section ?? "");
    const written = isProgram && name !== undefined ? writeProgram(name, text, folder) : [];
    written.push(...writeAllNew(folder, renderSharedFiles(folder)));
    if (!isProgram && name !== undefined) written.push(...writeAllNew(folder, { [`Pulumi.${name}.yaml`]: text }));
    if (team !== undefined) written.push(...writeAllNew(folder, { [`${team.folder}/.gitkeep`]: "" }));
    if (ci !== undefined) written.push(...writeAllNew(folder, await renderPipelines(ci, folder, answers)));
    process.stdout.write(written.length === 0 ? "all files exist\n" : `wrote ${written.join(", ")}\n`);
    process.stdout.write(explainEditorSettings(folder));
    if (ci !== undefined) process.stdout.write(explainPipelines(ci, folder));
    if (!isProgram) process.stdout.write(explainInstall(folder));
    process.stdout.write(explainSource(findPackageSource(PROJECT_DIR, folder), folder, ci !== undefined));
    process.stdout.write(team?.advice ?? backups?.advice ?? "");
    if (answers === undefined) return;
    explainNextSteps(answers, isProgram);
    process.stdout.write(explainPlainPulumi(answers.name, project?.backend));
}

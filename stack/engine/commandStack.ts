/** The stack that a command of Pulumi works on, and the plugins that it needs. */
import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import {
    findPulumiProject,
    findSelectedStack,
    type PulumiProject,
    shortStackName,
    stackFileOf,
} from "../../clients/pulumiProject";
import type { RecordedResource } from "../../clients/pulumiState";
import { firstLine } from "../../common/errors";
import { runsPackageProgram } from "../program/packageProgram";
import { DEPLOYING_COMMANDS, type EngineArguments, readArguments, STACK_REMOVALS } from "./arguments";
import { type CommandStack, findStateFile, type QueryEngine, readRecord } from "./backends";
import { STATE_FORMS } from "./formats";
import { importsOtherCode, readProgramTexts } from "./programText";

/**
 * @param projectBackend `backend.url` of Pulumi.yaml
 * @returns the URL of the backend that Pulumi will use; "" if only Pulumi knows it
 */
export type FindBackend = (home: string | undefined, env: NodeJS.ProcessEnv, projectBackend?: string) => string;

export interface Surroundings {
    readonly env: NodeJS.ProcessEnv;
    /** @default - the current folder */
    readonly cwd?: string;
    readonly findBackend: FindBackend;
}

export interface PluginSource {
    /** The user's own variables. */
    readonly env: NodeJS.ProcessEnv;
    /** Finds, downloads or builds plugins. */
    readonly prepare: (names: readonly string[]) => Promise<void>;
    readonly say: (text: string) => void;
}

const NO_ACQUISITION = "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION";
/** Subcommands of `pulumi stack` that need no existing stack. */
const STACKLESS = ["init", "new", "ls", "list", "unselect", "migrate"];
/** Subcommands of `pulumi stack` that name the stack without an option. */
const NAMING = ["init", "select", ...STACK_REMOVALS];
/** The plugins of Pulumi's that a site may need, with what calls for them in a stack file. A file of hosts may have `setup` too. */
const PLUGINS = { openstack: /\bopenstack\b/, command: /\b(setup|kind\W+hosts)\b/ };
/** The same in the sources of a program. */
const PLUGINS_IN_PROGRAM = {
    openstack: /openstack/i,
    command: /\b(setup|kind\W+hosts|pulumi[/_-]command|command:(local|remote))\b/,
};

/** @returns the Pulumi project that a command is called for, or undefined */
export const findCommandProject = (args: readonly string[], cwd = "."): PulumiProject | undefined =>
    findPulumiProject(resolve(cwd, readArguments(args).cwd ?? "."));

function isAboutStack({ command, words: [verb = ""], options }: EngineArguments): boolean {
    if (command !== "stack") return DEPLOYING_COMMANDS.includes(command) || command === "config";
    // A person who creates a stack means it. A program may do so only because it does not find the existing one.
    return !STACKLESS.includes(verb) || (verb === "init" && options.includes("--non-interactive"));
}

/** @returns undefined if the command works on no stack, or on one that only Pulumi can find */
export function findStack(args: readonly string[], { env, cwd, findBackend }: Surroundings): CommandStack | undefined {
    const given = readArguments(args);
    const project = isAboutStack(given) ? findCommandProject(args, cwd) : undefined;
    if (project === undefined) return undefined;
    const [verb = "", name] = given.words;
    const backend = findBackend(env["PULUMI_HOME"], env, project.backend);
    const positional = given.command === "stack" && NAMING.includes(verb) ? name : undefined;
    const stack = given.stack ?? positional ?? findSelectedStack(project, { ...env, PULUMI_BACKEND_URL: backend });
    if (stack === undefined) return undefined;
    return {
        folder: project.folder,
        project: project.name,
        name: shortStackName(stack),
        fullName: stack.includes("/") ? stack : undefined,
        file: stackFileOf(project, stack),
        isNew: given.command === "stack" && verb === "init",
        backend,
        backendWithoutToken: findBackend(env["PULUMI_HOME"], { ...env, PULUMI_ACCESS_TOKEN: "" }, project.backend),
    };
}

const findProviders = (state: string): string[] =>
    Object.keys(PLUGINS).filter((name) => state.includes(`pulumi:providers:${name}`));

/** @returns "" for a stack without a state; undefined if only the engine can read it */
function readLocalState(stack: CommandStack): string | undefined {
    const file = findStateFile(stack.backend, stack);
    if (file === undefined) return stack.backend.startsWith("file://") ? "" : undefined;
    return STATE_FORMS.find(({ ending }) => file.endsWith(ending))
        ?.unpack?.(readFileSync(file))
        .toString();
}

const exportState = async ({ folder, name, fullName = name }: CommandStack, query: QueryEngine): Promise<string> =>
    (await query(["-C", folder, "stack", "export", "--stack", fullName])).stdout;

/** The state of a remote backend is only fetched for a stack that this machine does not know. */
async function findPluginsInState(stack: CommandStack, query: QueryEngine): Promise<readonly string[]> {
    const state = readLocalState(stack);
    if (state !== undefined) return findProviders(state);
    return readRecord(stack)?.plugins ?? findProviders(await exportState(stack, query));
}

/** @returns none if the state cannot be read, which the engine then reports */
export async function readResources(stack: CommandStack, query: QueryEngine): Promise<readonly RecordedResource[]> {
    type ExportedState = { readonly resources?: readonly RecordedResource[] } | undefined;
    const text = readLocalState(stack) ?? (await exportState(stack, query));
    try {
        const { checkpoint, deployment } = JSON.parse(text) as {
            checkpoint?: { latest: ExportedState };
            deployment: ExportedState;
        };
        return (checkpoint?.latest ?? deployment)?.resources ?? [];
    } catch {
        return [];
    }
}

/** Names of the plugins that a deployment needs: for what the stack file declares, and for what is in the state and may have to be removed. */
export async function findNeededPlugins(
    args: readonly string[],
    stack: CommandStack,
    query: QueryEngine,
): Promise<string[]> {
    const text = existsSync(stack.file) ? readFileSync(stack.file, "utf8") : "";
    const inState = await findPluginsInState(stack, query);
    return Object.entries(PLUGINS)
        .filter(
            ([name, sign]) =>
                sign.test(text) || args.some((arg) => arg.startsWith(`${name}:`)) || inState.includes(name),
        )
        .map(([name]) => name);
}

/** A program of the user's gets the plugins that it asks for, as under plain Pulumi. @param env the user's own variables */
export const acquisitionEnv = (project: PulumiProject | undefined, env: NodeJS.ProcessEnv): NodeJS.ProcessEnv =>
    project === undefined || runsPackageProgram(project.folder)
        ? {}
        : { [NO_ACQUISITION]: env[NO_ACQUISITION] || "false" };

/**
 * Prepares the other plugins that a program of the user's mentions, or all of them if it imports a library. It may still need none, so a
 * failure is only reported.
 *
 * @returns the names of the plugins that may be downloaded for it
 */
export async function offerPlugins(
    stack: CommandStack,
    needed: readonly string[],
    { env, prepare, say }: PluginSource,
): Promise<string[]> {
    if (runsPackageProgram(stack.folder) || env[NO_ACQUISITION] === "true") return [];
    const texts = readProgramTexts(stack.folder);
    const mentioned = Object.entries(PLUGINS_IN_PROGRAM).filter(([, sign]) =>
        texts.some((text) => sign.test(text) || importsOtherCode(text)),
    );
    for (const [name] of mentioned.filter(([plugin]) => !needed.includes(plugin)))
        await prepare([name]).catch((error: unknown) =>
            say(
                `warning: continuing without the plugin ${name}: ${firstLine(error)}\n` +
                    `  fix: install it with \`pulumi plugin install\`; if the program does not use it, set ${NO_ACQUISITION}=true`,
            ),
        );
    return [...needed, ...mentioned.map(([name]) => name)];
}

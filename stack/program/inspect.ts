/** Finds out what the user's program declares. That needs no engine, no state, no secrets and no network. */
import { fork } from "node:child_process";
import { existsSync, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import * as z from "zod";
import {
    findPulumiProject,
    type PulumiProject,
    readProjectSettings,
    shortStackName,
} from "../../clients/pulumiProject";
import type { RecordedResource } from "../../clients/pulumiState";
import { UsageError } from "../../common/errors";
import { isObject, type Json, omitUndefined } from "../../common/json";
import { PROJECT_DIR } from "../../common/project";
import { UNREAD_SECRET } from "../../components/site/inspector";
import { expandHome, hasSecure } from "../../site/load";
import { peekField } from "../../site/peekField";
import type { ProgramWork } from "../../site/programWork";
import { loadProgramStack, type RecordedSite, type StackLocation } from "../location";
import type { ProgramReport, ProgramRequest } from "./messages";
import { runsPackageProgram } from "./packageProgram";

const TIMEOUT_SEC = 600;

export interface ProgramKnowledge {
    /** @default - all outputs of resources are unknown */
    readonly state?: readonly RecordedResource[];
    /** Of the stack's configuration, by `NAMESPACE:NAME`. @default - none is decrypted */
    readonly secrets?: ReadonlyMap<string, string>;
}

export interface Inspection {
    /** Without the site of the stack file. */
    readonly sites: readonly RecordedSite[];
    /** The program's work on the site of the stack file. @default - none */
    readonly work?: ProgramWork;
    /** @default - the program has run to its end */
    readonly failure?: string;
}

const runtimeSchema = z.union([
    z.string().transform((name) => ({ name, options: undefined })),
    z.object({
        name: z.string(),
        options: z.object({ typescript: z.unknown(), tsconfig: z.string(), nodeargs: z.string() }).partial().nullish(),
    }),
]);

/** @returns undefined if it is invalid, which the engine reports */
const readRuntime = ({ file }: PulumiProject) => runtimeSchema.safeParse(readProjectSettings(file)["runtime"]).data;

/** @returns undefined unless the project runs a Node.js program of the user's */
export function findOwnProgram(folder: string): PulumiProject | undefined {
    const project = findPulumiProject(folder);
    if (project === undefined || runsPackageProgram(folder)) return undefined;
    const entries = ["package.json", "index.ts", "index.js"];
    const hasCode = project.main !== undefined || entries.some((name) => existsSync(join(project.folder, name)));
    return hasCode && readRuntime(project)?.name === "nodejs" ? project : undefined;
}

/** The stack's configuration by `NAMESPACE:NAME`, with its secrets encrypted. */
export function listSettings(location: StackLocation): (readonly [string, Json])[] {
    const project = findPulumiProject(location.folder)?.name ?? "";
    return Object.entries(loadProgramStack(location).settings).map(([key, value]) => [
        key.includes(":") ? key : `${project}:${key}`,
        value,
    ]);
}

function formatSetting(value: Json): string {
    const hideSecret = (_key: string, item: unknown): unknown =>
        isObject(item) && typeof item["secure"] === "string" ? UNREAD_SECRET : item;
    const plain = hideSecret("", value ?? "");
    return typeof plain === "string" ? plain : JSON.stringify(plain, hideSecret);
}

/** The SDK's own advice would be to set a value that the stack may have. */
const explainMissingValue = (failure: string | undefined): string | undefined =>
    failure?.replace(
        /(Missing required configuration variable .*)[^]*/,
        "$1\n  fix: only the engine reads the stack's `environment`; read the value with get() and a default, or set it in the stack file",
    );

/** Folder, variables and arguments are those that Pulumi's language host would use. Secrets travel through the pipe. */
function runProgram(project: PulumiProject, request: Omit<ProgramRequest, "entry">): Promise<ProgramReport> {
    const { typescript, tsconfig, nodeargs = "" } = readRuntime(project)?.options ?? {};
    const main = resolve(project.folder, project.main ?? ".");
    const found = statSync(main, { throwIfNoEntry: false });
    const fail = (failure: string): ProgramReport => ({ sites: [], resources: [], failure });
    if (found === undefined)
        return Promise.resolve(
            fail(`${main} does not exist\n  fix: build the program, or correct \`main\` in ${project.file}`),
        );
    const child = fork(join(PROJECT_DIR, "bin", "programRunner.js"), {
        cwd: found.isDirectory() ? main : dirname(main),
        execArgv: nodeargs.split(/\s+/).filter(Boolean),
        env: {
            ...process.env,
            PULUMI_NODEJS_ROOT_DIRECTORY: project.folder,
            PULUMI_NODEJS_TYPESCRIPT: String(typescript !== false),
            PULUMI_NODEJS_TSCONFIG_PATH: tsconfig || undefined,
        },
        // Without the engine, nothing would remove secrets from what the program prints.
        stdio: ["ignore", "ignore", "ignore", "ipc"],
        timeout: TIMEOUT_SEC * 1000,
    });
    return new Promise((finish) => {
        child.once("message", finish).on("error", ({ message }) => finish(fail(message)));
        child.once("close", (code) =>
            finish(
                fail(
                    child.killed
                        ? `it did not finish within ${TIMEOUT_SEC} s`
                        : `it exited early with status ${String(code)}`,
                ),
            ),
        );
        child.send({ ...request, entry: found.isDirectory() ? "." : basename(main) });
    });
}

export async function inspectProgram(
    location: StackLocation,
    { state = [], secrets }: ProgramKnowledge = {},
): Promise<Inspection> {
    const project = findOwnProgram(location.folder);
    if (project === undefined) return { sites: [] };
    const settings = listSettings(location);
    const { hasEnvironment } = loadProgramStack(location);
    const { sites, resources, failure } = await runProgram(project, {
        project: project.name,
        stack: shortStackName(location.stack),
        config: Object.fromEntries(settings.map(([key, value]) => [key, secrets?.get(key) ?? formatSetting(value)])),
        secretKeys: settings.filter(([, value]) => hasSecure(value)).map(([key]) => key),
        hasEnvironment,
        state,
    });
    return {
        failure: [...(secrets?.values() ?? [])]
            .filter(Boolean)
            .reduce(
                (text, secret) => text?.replaceAll(secret, "[secret]"),
                hasEnvironment ? explainMissingValue(failure) : failure,
            ),
        work: sites.find(({ declaration }) => declaration === undefined)?.work,
        sites: sites
            .filter(({ declaration }) => declaration !== undefined)
            .map(({ name, declaration, givenSecrets, origins, work }) => ({
                name,
                cluster: peekField(declaration, "cluster") ?? "",
                config: expandHome(declaration),
                secrets: omitUndefined(givenSecrets),
                resources,
                origins,
                work,
            })),
    };
}

/** For a verb that wants the sites as they are declared now, and needs no state. @throws {UsageError} if the program fails before it has one */
export async function listDeclaredSites(location: StackLocation): Promise<readonly RecordedSite[]> {
    const { sites, failure } = await inspectProgram(location);
    if (sites.length === 0 && failure !== undefined)
        throw new UsageError(`the program fails when it runs without the engine: ${failure}`);
    return sites;
}

/**
 * A stack belongs to the backend that keeps its state. With another login the same stack file would look like a new site, so this module
 * records for each project folder which backend keeps which stack, and refuses to start a second one unasked.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { unescape } from "node:querystring";
import { findStateFolder, localBackend } from "../../clients/pulumiProject";
import type { ProgramResult } from "../../common/importModule";
import { says, STATE_FORMS } from "./formats";

/** The stack that a command of Pulumi works on. */
export interface CommandStack {
    /** The folder of Pulumi.yaml. */
    readonly folder: string;
    readonly project: string;
    /** Without organization and project. */
    readonly name: string;
    /** As it was given or selected. @default - the same */
    readonly fullName?: string;
    /** The path of the stack file, which may not exist. */
    readonly file: string;
    /** The command creates it. */
    readonly isNew: boolean;
    /** URL of the backend in use; "" if only Pulumi knows it. */
    readonly backend: string;
    /** URL of the backend that would be in use without `PULUMI_ACCESS_TOKEN`. */
    readonly backendWithoutToken: string;
}

export interface StackRecord {
    /** URL without credentials. */
    readonly backend: string;
    /** Names of the plugins that its state may need. */
    readonly plugins: readonly string[];
}

/** Runs Pulumi without showing its output. */
export type QueryEngine = (args: readonly string[], timeoutMs?: number) => Promise<ProgramResult>;

export type BackendChoice =
    | { readonly kind: "current" }
    | { readonly kind: "other"; readonly backend: string }
    | { readonly kind: "refused"; readonly message: string };

/** By folder and name of the stack. */
type Records = Partial<Record<string, Partial<Record<string, StackRecord>>>>;

const recordsFile = (): string => join(findStateFolder(), "stacks.json");

function readRecords(): Records {
    try {
        return JSON.parse(readFileSync(recordsFile(), "utf8")) as Records;
    } catch {
        return {};
    }
}

export const readRecord = ({ folder, name }: CommandStack): StackRecord | undefined => readRecords()[folder]?.[name];

/** URLs of databases and object stores may hold a password. */
const withoutCredentials = (backend: string): string =>
    backend.replace(/^([a-z0-9+]+:\/\/)[^/@]*@/, "$1").replace(/\/+$/, "");

/** Records where a stack is. Folders that no longer exist are forgotten. */
export function writeRecord({ folder, name, backend }: CommandStack, plugins: readonly string[]): void {
    if (backend === "") return;
    const records = readRecords();
    const record = { backend: withoutCredentials(backend), plugins: plugins.toSorted() };
    if (JSON.stringify(records[folder]?.[name]) === JSON.stringify(record)) return;
    const kept = Object.entries(records).filter(([path]) => existsSync(path));
    const changed = { ...Object.fromEntries(kept), [folder]: { ...records[folder], [name]: record } };
    const draft = `${recordsFile()}.${process.pid}`;
    try {
        mkdirSync(dirname(draft), { recursive: true });
        writeFileSync(draft, `${JSON.stringify(changed, undefined, 2)}\n`, { mode: 0o600 });
        renameSync(draft, recordsFile());
    } catch {
        // The record only serves a later warning: a full disk or a read-only home must not fail this run.
    }
}

/**
 * Pulumi reads what follows `file://` as a path, which may be relative or start with `~`.
 *
 * @returns the folder in which a `file://` backend keeps stacks and locks, or undefined for other backends
 */
export function findBackendFolder(backend: string, cwd: string): string | undefined {
    const [, path] = /^file:\/\/([^?]*)/.exec(backend) ?? [];
    if (path === undefined) return undefined;
    return resolve(
        cwd,
        unescape(path).replace(/^~/, () => homedir()),
        ".pulumi",
    );
}

/** @returns the state file of a stack in a `file://` backend, or undefined */
export function findStateFile(backend: string, { folder, project, name }: CommandStack): string | undefined {
    const top = findBackendFolder(backend, folder);
    if (top === undefined) return undefined;
    const stacks = join(top, "stacks");
    // The second form is from before Pulumi 3.61, when stacks of all projects shared a folder.
    return [join(stacks, project, name), join(stacks, name)]
        .flatMap((path) => STATE_FORMS.map(({ ending }) => path + ending))
        .find((path) => existsSync(path));
}

/** True unless Pulumi says that there is no such stack. It reports other problems, such as a missing login, better itself. */
async function exists(stack: CommandStack, query: QueryEngine): Promise<boolean> {
    if (stack.backend.startsWith("file://")) return findStateFile(stack.backend, stack) !== undefined;
    const args = ["-C", stack.folder, "stack", "--show-name", "--non-interactive", "--stack", stack.name];
    const { code, stderr } = await query(args, 30_000);
    return code === 0 || !says(stderr, "unknownStack");
}

/** @returns the other backend that keeps a stack of this name for this folder, or undefined */
function findElsewhere(stack: CommandStack): string | undefined {
    const current = withoutCredentials(stack.backend);
    // Stacks from before the record are in the local backend. A new stack may have the name of one from another folder there.
    return [readRecord(stack)?.backend, stack.isNew ? undefined : localBackend()]
        .filter((backend) => backend !== undefined)
        .filter((backend) => backend !== current)
        .find((backend) => !backend.startsWith("file://") || findStateFile(backend, stack) !== undefined);
}

function formatRefusal({ name, folder, backend }: CommandStack, elsewhere: string): string {
    const current = backend && ` is ${withoutCredentials(backend)}, which`;
    return (
        `the stack ${name} of ${folder} is kept in ${elsewhere}. The backend in use${current} has no such stack\n` +
        `  to use the existing stack, set PULUMI_BACKEND_URL=${elsewhere}, or run: pulumi-mesos login ${elsewhere}\n` +
        `  to move it to the backend in use, run: pulumi-mesos stack migrate ${elsewhere} ${name}\n` +
        `  to start another site under this name, run: pulumi-mesos stack init ${name}`
    );
}

/** Refuses when the backend in use lacks the stack and another one has it. */
export async function checkBackend(stack: CommandStack, query: QueryEngine): Promise<BackendChoice> {
    if (readRecord(stack)?.backend === withoutCredentials(stack.backend)) return { kind: "current" };
    const elsewhere = findElsewhere(stack);
    if (elsewhere === undefined || (await exists(stack, query))) return { kind: "current" };
    // Earlier versions ignored the token and kept the stack in the local backend.
    if (elsewhere === stack.backendWithoutToken) return { kind: "other", backend: elsewhere };
    return { kind: "refused", message: formatRefusal(stack, elsewhere) };
}

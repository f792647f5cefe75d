/** Compares a checkout with the last deployment. Every backend keeps a history of runs, with the commit and the configuration of each. */
import { existsSync, readFileSync } from "node:fs";
import { parseDocument } from "yaml";
import { isObject, type Json } from "../../common/json";
import { runProcess } from "../../common/process";
import { describeUser } from "../../provider/lock/holder";
import type { CommandStack, QueryEngine } from "../engine/backends";
import { pickEngineFields, says } from "../engine/formats";

/** An entry of `pulumi stack history --json`. */
export interface Update {
    readonly kind: string;
    readonly startTime: string;
    readonly message: string;
    readonly result?: string;
    readonly environment?: Readonly<Record<string, string>> | null;
    readonly config?: Readonly<Record<string, { readonly objectValue?: Json }>> | null;
    readonly resourceChanges?: Readonly<Record<string, number>> | null;
}

export interface Comparison {
    /** The run may undo the last deployment. */
    readonly isStale: boolean;
    /** It would undo a commit. @default false */
    readonly lacksCommit?: boolean;
    /** The deployment that it may undo came from another user or folder. @default false */
    readonly undoesOthers?: boolean;
    /** The last deployment has succeeded, with this commit and these settings. @default false */
    readonly isRecorded?: boolean;
    readonly text: string;
}

type Checkout = Pick<CommandStack, "folder" | "file">;

/** Marks the autoscaler's runs, which deploy nothing from their checkout. */
export const RESIZE_MESSAGE = "resize by the autoscaler";
/** The same for the pipeline's renewals. */
export const RENEWAL_MESSAGE = "renewal of certificates";
/** Marks a `destroy` that removes only what a killed run has left. */
export const CLEARING_MESSAGE = "removal of an interrupted creation";
/** The second page is for a long row of the autoscaler's runs. */
const PAGE_SIZES = [5, 1000];

const MAX_LISTED = 20;
const SITE_KEY = "pulumi-mesos:site";
const ORIGIN = /\(by (\S+@\S+ in .+)\)$/;

/** @returns undefined if it fails, or Git is not installed */
async function runGit(folder: string, ...args: string[]): Promise<string | undefined> {
    const env = { ...process.env, GIT_TERMINAL_PROMPT: "0" };
    const result = await runProcess("git", args, { cwd: folder, env, timeoutSec: 30 }).catch(() => undefined);
    return result?.code === 0 ? result.stdout.toString().trim() : undefined;
}

const describeOrigin = (folder: string): string => `${describeUser()} in ${folder}`;

/** Pulumi's default message, and who deploys: the history has only the commit's author. */
export async function composeMessage(folder: string): Promise<string> {
    const subject = await runGit(folder, "log", "-1", "--no-show-signature", "--format=%s");
    return `${subject ?? ""} (by ${describeOrigin(folder)})`.trim();
}

function hasDeployed({ kind, message, result, resourceChanges }: Update): boolean {
    if (kind === "destroy") return result === "succeeded" && message !== CLEARING_MESSAGE;
    const hasChanges = Object.keys(resourceChanges ?? {}).some((operation) => operation !== "same");
    return (
        kind === "update" &&
        ![RESIZE_MESSAGE, RENEWAL_MESSAGE].includes(message) &&
        (result === "succeeded" || hasChanges)
    );
}

/** @returns undefined if nothing is deployed; an error if the history cannot be read */
export async function findLastDeployment(query: QueryEngine): Promise<Update | Error | undefined> {
    try {
        for (const size of PAGE_SIZES) {
            const { code, stdout, stderr } = await query(["stack", "history", "--json", `--page-size=${size}`]);
            if (code !== 0) return says(stderr, "unknownStack") ? undefined : new Error(stderr.trim());
            const updates = JSON.parse(stdout) as Update[];
            const last = updates.find(hasDeployed);
            if (last !== undefined || updates.length < size) return last?.kind === "update" ? last : undefined;
        }
        return undefined;
    } catch (error) {
        return error as Error;
    }
}

/** Without their values, which may be passwords that nobody has encrypted. */
function listSettingChanges(deployed: Json | undefined, declared: Json | undefined, path: string): string[] {
    if (deployed === undefined) return [`add ${path}`];
    if (declared === undefined) return [`remove ${path}`];
    const toFields = (value: Json): Json => (Array.isArray(value) ? Object.fromEntries(value.entries()) : value);
    const [before, after] = [toFields(deployed), toFields(declared)];
    // The engine records an empty value as "".
    if (!isObject(before) || !isObject(after)) return (before ?? "") === (after ?? "") ? [] : [`change ${path}`];
    return Object.keys({ ...before, ...after }).flatMap((key) =>
        listSettingChanges(before[key], after[key], path === "" ? key : `${path}.${key}`),
    );
}

function compareSettings({ config }: Update, file: string): string[] {
    const deployed = config?.[SITE_KEY]?.objectValue;
    const document = parseDocument(existsSync(file) ? readFileSync(file, "utf8") : "", { merge: true });
    if (deployed === undefined || document.errors.length > 0) return [];
    const declared = pickEngineFields(document.toJS())?.config[SITE_KEY];
    return listSettingChanges(deployed, declared ?? {}, "");
}

function formatList(title: string, items: readonly string[] = []): string[] {
    const lines = items.filter(Boolean);
    const more = lines.length > MAX_LISTED ? [`and ${lines.length - MAX_LISTED} more`] : [];
    return lines.length === 0 ? [] : [title, ...[...lines.slice(0, MAX_LISTED), ...more].map((line) => `  ${line}`)];
}

async function listMissingWork(folder: string, commit: string): Promise<string[]> {
    const commits = await runGit(folder, "log", "--no-show-signature", "--format=%h %an: %s", `HEAD..${commit}`);
    const files = await runGit(folder, "diff", "--name-only", `HEAD...${commit}`);
    return [
        ...formatList("this run would undo these commits:", commits?.split("\n")),
        ...formatList("and their changes to:", files?.split("\n")),
    ];
}

const isShallow = async (folder: string): Promise<boolean> =>
    (await runGit(folder, "rev-parse", "--is-shallow-repository")) === "true";

/** A shallow clone fetches its history if it needs that to tell. @returns undefined if it cannot */
async function containsCommit(folder: string, commit: string): Promise<boolean | undefined> {
    const isAncestor = async () => (await runGit(folder, "merge-base", "--is-ancestor", commit, "HEAD")) !== undefined;
    if (await isAncestor()) return true;
    if (await isShallow(folder)) {
        await runGit(folder, "fetch", "--quiet", "--unshallow", "--no-tags");
        if (await isAncestor()) return true;
    }
    // After an amend or a squash, another commit has the same files.
    if ((await runGit(folder, "diff", "--quiet", commit, "HEAD", "--", ".")) !== undefined) return true;
    return (await isShallow(folder)) ? undefined : false;
}

export async function compareCheckout(last: Update, { folder, file }: Checkout): Promise<Comparison> {
    const { "git.head": head = "", "git.dirty": dirty, "git.author": author = "unknown" } = last.environment ?? {};
    const commit = /^[0-9a-f]{7,64}$/.test(head) ? head : undefined;
    const origin = ORIGIN.exec(last.message)?.[1];
    const isOfOthers = origin !== describeOrigin(folder);
    const source = commit === undefined ? "files outside Git" : `commit ${commit.slice(0, 8)} of ${author}`;
    const event = last.result === "failed" ? "last deployment failed" : "last deployed";
    const summary = `${event} at ${last.startTime}${origin === undefined ? "" : ` by ${origin}`}: ${source}${dirty === "true" ? ", with uncommitted changes" : ""}`;
    const warn = (reason: string, fix: string, work?: readonly string[]): Comparison => {
        const settings = formatList("in the site's settings, this run would:", compareSettings(last, file));
        return {
            isStale: true,
            lacksCommit: work !== undefined,
            undoesOthers: isOfOthers,
            text: [`warning: ${reason}`, summary, ...(work ?? []), ...settings, `fix: ${fix}`].join("\n  "),
        };
    };
    const isContained = commit === undefined || (await containsCommit(folder, commit));
    if (isContained === undefined)
        return warn(
            "this shallow clone cannot fetch its history, so it may lack the last deployed commit",
            "clone the whole history, or look for changes in the preview that are not yours",
        );
    if (commit !== undefined && !isContained)
        return warn(
            "this checkout does not contain the last deployed commit",
            "pull or merge that commit first, unless you mean to roll it back",
            await listMissingWork(folder, commit),
        );
    if ((commit === undefined || dirty === "true") && origin !== undefined && isOfOthers)
        return warn(
            "the last deployment was made from uncommitted files in another folder, so this run may undo it",
            "get those files first, or look for changes in the preview that are not yours",
        );
    // Once uncommitted changes are gone, the history must say so: until then, other checkouts count as stale.
    const isRecorded =
        last.result === "succeeded" &&
        commit === (await runGit(folder, "rev-parse", "--verify", "HEAD")) &&
        (dirty !== "true" || (await runGit(folder, "status", "--porcelain")) !== "") &&
        compareSettings(last, file).length === 0;
    return { isStale: false, isRecorded, text: summary };
}

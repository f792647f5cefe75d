/** Keeps copies of git repositories: on the store for all builders, and on each builder for its builds. */
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { quoteForShell } from "../../../common/formats/shell";
import { maskPasswords, maskSecrets, passwordsIn } from "../../../common/masking";
import { type CommandResult, runCommand } from "../../../programs/service/command";

const ENVIRONMENT: NodeJS.ProcessEnv = {
    PATH: process.env["PATH"] ?? "/usr/bin:/bin",
    GIT_TERMINAL_PROMPT: "0",
    // A server that has gone silent must not hold up other sources.
    GIT_HTTP_LOW_SPEED_LIMIT: "1",
    GIT_HTTP_LOW_SPEED_TIME: "600",
    LC_ALL: "C.UTF-8",
};

/** Another process may have created the copy while this one waited for the lock. */
const CLONE_SCRIPT = 'to=$1; shift; test -e "$to" || { rm -rf "$to.new"; "$@" "$to.new" && mv "$to.new" "$to"; }';

export interface CopyOptions {
    /** Logins in the format of `git credential-store`. @default none */
    readonly credentialFile?: string | undefined;
    /** Further variables for git. @default none */
    readonly environment?: Readonly<Record<string, string>>;
    /** Leaves out other refs, such as those of pull requests. @default false */
    readonly branchesAndTagsOnly?: boolean;
    /** Git fails instead of allocating more, for which Mesos would kill the whole task. @default no limit */
    readonly memMiB?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}

function gitCommand({ credentialFile, memMiB }: CopyOptions): string[] {
    const login =
        credentialFile === undefined ? [] : ["-c", `credential.helper=store --file=${quoteForShell(credentialFile)}`];
    if (memMiB === undefined) return ["git", ...login];
    const part = `${Math.floor(memMiB / 4)}m`;
    const settings = ["pack.threads=1", `core.deltaBaseCacheLimit=${part}`, `core.bigFileThreshold=${part}`];
    return [
        "prlimit",
        `--data=${memMiB * 1_048_576}`,
        "git",
        ...login,
        ...settings.flatMap((setting) => ["-c", setting]),
    ];
}

/** @returns the branches and tags of a repository as `git ls-remote` prints them, or git's error */
export async function listRefs(url: string, home: string, options: CopyOptions = {}): Promise<CommandResult> {
    const { credentialFile, environment, signal } = options;
    const [program = "git", ...args] = gitCommand(options);
    const output: Buffer[] = [];
    const { code, text } = await runCommand(program, [...args, "ls-remote", "--heads", "--tags", "--", url], {
        env: { ...ENVIRONMENT, HOME: home, ...environment },
        onStdout: (data) => output.push(data),
        timeoutSec: 60,
        signal,
    });
    return { code, text: code === 0 ? Buffer.concat(output).toString() : maskLogins(text, credentialFile) };
}

/**
 * Creates or updates a bare copy with all branches and tags, under a lock. Other processes can read the copy meanwhile.
 * @param dir folder of all copies
 */
export async function updateCopy(
    url: string,
    dir: string,
    name: string,
    options: CopyOptions = {},
): Promise<CommandResult> {
    const { credentialFile, environment, branchesAndTagsOnly = false, signal } = options;
    mkdirSync(dir, { recursive: true });
    const path = join(dir, name);
    const git = gitCommand(options);
    const refs = branchesAndTagsOnly ? ["+refs/heads/*:refs/heads/*", "+refs/tags/*:refs/tags/*"] : ["+refs/*:refs/*"];
    const command = existsSync(path)
        ? // The URL may differ from that of the clone. Running builds may need deleted commits, so garbage collection is off.
          [...git, "-C", path, "-c", "gc.auto=0", "fetch", "-q", "--prune", "--", url, ...refs]
        : [
              "sh",
              "-c",
              CLONE_SCRIPT,
              "sh",
              path,
              ...git,
              "clone",
              "-q",
              branchesAndTagsOnly ? "--bare" : "--mirror",
              "--",
              url,
          ];
    const { code, text } = await runCommand("flock", [`${path}.lock`, ...command], {
        env: { ...ENVIRONMENT, HOME: dir, ...environment },
        timeoutSec: 3600,
        signal,
    });
    return { code, text: maskLogins(text, credentialFile) };
}

/** The line of git's output that has the cause, and its exit status. */
export function describeGitError({ code, text }: CommandResult): string {
    const lines = text.trim().split("\n");
    return `${lines.find((line) => line.startsWith("fatal:")) ?? lines.at(-1) ?? ""} (${code})`;
}

const maskLogins = (text: string, credentialFile: string | undefined): string =>
    maskPasswords(maskSecrets(text, readPasswords(credentialFile)));

/** Git prints what a server answers, and the store shows that on its page. */
function readPasswords(credentialFile: string | undefined): string[] {
    try {
        return credentialFile === undefined ? [] : passwordsIn(readFileSync(credentialFile, "utf8"));
    } catch {
        // Then git could not read them either.
        return [];
    }
}

/**
 * Environment in which git replaces the beginnings of URLs.
 * @param copies URLs of the copies by original URL
 */
export function redirectGit(copies: Readonly<Record<string, string>>): Record<string, string> {
    const entries = Object.entries(copies);
    const environment: Record<string, string> = { GIT_CONFIG_COUNT: String(entries.length) };
    entries.forEach(([original, copy], index) => {
        environment[`GIT_CONFIG_KEY_${index}`] = `url.${copy}.insteadOf`;
        environment[`GIT_CONFIG_VALUE_${index}`] = original;
    });
    return environment;
}

/** Whether a repository's server answers a client that has no credentials. */
export async function isReadableWithoutLogin(url: string, signal?: AbortSignal): Promise<boolean> {
    const args = ["-c", "credential.helper=", "ls-remote", url, "HEAD"];
    const { code } = await runCommand("git", args, {
        env: { ...ENVIRONMENT, HOME: "/nonexistent" },
        timeoutSec: 60,
        signal,
    });
    return code === 0;
}

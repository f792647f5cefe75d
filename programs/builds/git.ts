/** Keeps copies of git repositories: on the store for all builders, and on each builder for its builds. */
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { quoteForShell } from "../../clients/formats/shell";
import { maskPasswords, maskSecrets, passwordsIn } from "../../clients/masking";
import { type CommandResult, runCommand } from "../service/command";

const ENVIRONMENT: NodeJS.ProcessEnv = {
    PATH: process.env["PATH"] ?? "/usr/bin:/bin",
    GIT_TERMINAL_PROMPT: "0",
    LC_ALL: "C.UTF-8",
};

/** Another process may have created the copy while this one waited for the lock. */
const CLONE_SCRIPT =
    'to=$1 url=$2; shift 2; test -e "$to" || { rm -rf "$to.new"; git "$@" clone -q --mirror "$url" "$to.new" && mv "$to.new" "$to"; }';

export interface CopyOptions {
    /** Logins in the format of `git credential-store`. @default none */
    readonly credentialFile?: string | undefined;
    /** Further variables for git. @default none */
    readonly environment?: Readonly<Record<string, string>>;
    readonly signal?: AbortSignal | undefined;
}

/**
 * Creates or updates a bare copy with all branches and tags, under a lock. Other processes can read the copy meanwhile.
 * @param dir folder of all copies
 */
export async function updateCopy(
    url: string,
    dir: string,
    name: string,
    { credentialFile, environment, signal }: CopyOptions = {},
): Promise<CommandResult> {
    mkdirSync(dir, { recursive: true });
    const path = join(dir, name);
    const login =
        credentialFile === undefined ? [] : ["-c", `credential.helper=store --file=${quoteForShell(credentialFile)}`];
    const command = existsSync(path)
        ? // The URL may differ from that of the clone. Running builds may need deleted commits, so garbage collection is off.
          ["git", "-C", path, ...login, "-c", "gc.auto=0", "fetch", "-q", "--prune", url, "+refs/*:refs/*"]
        : ["sh", "-c", CLONE_SCRIPT, "sh", path, url, ...login];
    const { code, text } = await runCommand("flock", [`${path}.lock`, ...command], {
        env: { ...ENVIRONMENT, ...environment, HOME: dir },
        timeoutSec: 3600,
        signal,
    });
    return { code, text: maskPasswords(maskSecrets(text, readPasswords(credentialFile))) };
}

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
 * Environment in which git reads copies instead of the original repositories.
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

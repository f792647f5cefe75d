/** Keeps copies of git repositories: on the store for all builders, and on each builder for its builds. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { quoteForShell } from "../../../common/formats/shell";
import { maskPasswords, maskSecrets, passwordsIn } from "../../../common/masking";
import { type CommandResult, runCommand } from "../../../programs/service/command";
import copyScript from "./copy.sh";

const ENVIRONMENT: NodeJS.ProcessEnv = {
    PATH: process.env["PATH"] ?? "/usr/bin:/bin",
    GIT_TERMINAL_PROMPT: "0",
    // A server that has gone silent must not hold up other sources.
    GIT_HTTP_LOW_SPEED_LIMIT: "1",
    GIT_HTTP_LOW_SPEED_TIME: "600",
    LC_ALL: "C.UTF-8",
};

export interface CopyOptions {
    /** Logins in the format of `git credential-store`. @default none */
    readonly credentialFile?: string | undefined;
    /** Further variables for git. @default none */
    readonly environment?: Readonly<Record<string, string>>;
    /** Leaves out other refs, such as those of pull requests. @default false */
    readonly branchesAndTagsOnly?: boolean;
    /** Git fails instead of allocating more, for which Mesos would kill the whole task. @default no limit */
    readonly memMiB?: number | undefined;
    /** A lock that git waits for, shared with pack.sh. @default none */
    readonly turnFile?: string;
    readonly signal?: AbortSignal | undefined;
}

function gitCommand({ credentialFile, memMiB }: CopyOptions): string[] {
    const login =
        credentialFile === undefined ? [] : ["-c", `credential.helper=store --file=${quoteForShell(credentialFile)}`];
    if (memMiB === undefined) return ["git", ...login];
    const part = `${Math.max(8, Math.floor(memMiB / 16))}m`;
    const settings = [
        "pack.threads=1",
        `core.deltaBaseCacheLimit=${part}`,
        `pack.deltaCacheSize=${part}`,
        `core.bigFileThreshold=${part}`,
    ];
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

/** Runs copy.sh under the copy's lock. Other processes can read the copy meanwhile. */
async function changeCopy(
    verb: "update" | "tidy",
    path: string,
    args: readonly string[],
    options: CopyOptions,
): Promise<CommandResult> {
    const { credentialFile, environment, signal } = options;
    const script = ["sh", "-c", copyScript, "copy.sh", verb, path, ...args];
    const turn = options.turnFile === undefined ? [] : ["flock", options.turnFile];
    const git = [...turn, ...gitCommand(options), "-c", "core.fsync=all"];
    const { code, text } = await runCommand("flock", [`${path}.lock`, ...script, ...git], {
        env: { ...ENVIRONMENT, HOME: dirname(path), ...environment },
        timeoutSec: 3600,
        signal,
    });
    return { code, text: maskLogins(text, credentialFile) };
}

/** Keeps {@link tidyCopies} from removing a copy. */
export function markUsed(dir: string, name: string): void {
    try {
        writeFileSync(join(dir, `${name}.used`), "");
    } catch {
        // The disk is full, and the copy can still be read.
    }
}

/**
 * Creates or updates a bare copy with all branches and tags. A damaged one is replaced.
 * @param dir folder of all copies
 */
export function updateCopy(url: string, dir: string, name: string, options: CopyOptions = {}): Promise<CommandResult> {
    mkdirSync(dir, { recursive: true });
    markUsed(dir, name);
    return changeCopy(
        "update",
        join(dir, name),
        [url, options.branchesAndTagsOnly === true ? "--bare" : "--mirror"],
        options,
    );
}

/** Removes the copies that have long been unused, and collects the garbage of those that are due. */
export async function tidyCopies(dir: string, log: (line: string) => void, options: CopyOptions = {}): Promise<void> {
    const listNames = (suffix: string): string[] =>
        (existsSync(dir) ? readdirSync(dir) : [])
            .filter((file) => file.endsWith(suffix))
            .map((file) => basename(file, suffix));
    // Earlier versions did not record the use.
    for (const name of listNames(".lock"))
        if (existsSync(join(dir, name, "objects")) && !existsSync(join(dir, `${name}.used`))) markUsed(dir, name);
    for (const name of listNames(".used")) {
        const result = await changeCopy("tidy", join(dir, name), [], options);
        if (result.code === "cancelled") return;
        if (result.code !== 0) log(`cannot tidy the copy of ${name}: ${describeGitError(result)}`);
        else if (result.text !== "") log(`the copy of ${name}: ${result.text.trim()}`);
    }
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

/** Environment that gives git these settings, each a name and its value. */
export function configureGit(settings: readonly (readonly [string, string])[]): Record<string, string> {
    const environment: Record<string, string> = { GIT_CONFIG_COUNT: String(settings.length) };
    settings.forEach(([name, value], index) => {
        environment[`GIT_CONFIG_KEY_${index}`] = name;
        environment[`GIT_CONFIG_VALUE_${index}`] = value;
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

/** Commands on hosts, through OpenSSH's client. */
import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { createReadStream, existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { HostError, HostUnreachableError } from "../../common/errors";
import { endGroup } from "../../common/process";
import { resolveLocalPath } from "../localPath";
import { asOptions, CONNECT_TIMEOUT_SEC, formatFile, loginUser, sshArguments } from "./arguments";
import { BastionError } from "./bastion";
import type { Connection } from "./connection";
import { isHostUnreachable } from "./failure";
import { fingerprintOf } from "./knownHosts";
import { diagnoseFailure, loginOptions } from "./login";
import { privateFolder } from "./privateFolder";

export interface Ssh {
    /**
     * @returns the command's standard output
     * @throws {HostError} when the host cannot be reached or the command fails
     */
    runCommand(host: string, connection: Connection, command: string, options: RunOptions): Promise<string>;

    /**
     * Runs a program in a Python process that stays on the host for the next one. Without this method, each is a command of its own.
     *
     * @returns the program's standard output
     * @throws {HostError} when the host cannot be reached or the program fails
     */
    runPython?(host: string, connection: Connection, program: PythonProgram): Promise<string>;

    /**
     * Reads the public keys of an unknown host, whether it accepts the login or not.
     * @throws {HostError} when the host cannot be reached
     */
    fetchHostKeys(host: string, connection: Connection): Promise<string[]>;
}

export interface RunOptions {
    /** The action, for error messages. */
    readonly step: string;
    readonly stdin: string;
    /** A file on this machine, whose content follows `stdin`. @default - none */
    readonly upload?: string;
    /** For the connection and the command. */
    readonly timeoutSec: number;
}

export interface PythonProgram extends Pick<RunOptions, "step" | "timeoutSec"> {
    /** Texts that only import and define. They share one namespace with the code. */
    readonly modules: readonly string[];
    readonly code: string;
    /** It takes less time than a login, so such programs take turns on one. @default false */
    readonly isBrief?: boolean;
}

export interface SshResult {
    readonly code: number | null;
    readonly stdout: string;
    readonly stderr: string;
    readonly isOverdue: boolean;
    /** Why ssh could not be started. */
    readonly startError: Error | undefined;
}

const running = new Set<ChildProcess>();

/** Ends all connections. They have process groups of their own, so they would outlive this process. */
export function endSshCommands(): void {
    for (const { pid } of running) endGroup(pid);
}

/**
 * All arguments to reach a host.
 *
 * @throws {HostError} when its bastion cannot be used
 */
export async function loginArguments(host: string, connection: Connection, step: string): Promise<string[]> {
    try {
        return sshArguments(connection, await loginOptions(connection));
    } catch (error) {
        throw error instanceof BastionError ? new HostError(host, step, error.message, error.fix) : error;
    }
}

/**
 * All arguments to run a command as root.
 *
 * @throws {HostError} when the host's bastion cannot be used
 */
export async function commandArguments(
    host: string,
    connection: Connection,
    command: string,
    step: string,
): Promise<string[]> {
    const asRoot = loginUser(connection) === "root" ? command : `sudo -n ${command}`;
    return [...(await loginArguments(host, connection, step)), asRoot];
}

/** Starts ssh in a process group of its own, which {@link endSshCommands} ends. */
export function startSsh(args: readonly string[]): ChildProcessWithoutNullStreams {
    const child = spawn("ssh", args, { detached: true, env: process.env });
    running.add(child);
    child.on("close", () => running.delete(child));
    // ssh may end before it has read everything: its exit status reports that.
    child.stdin.on("error", () => undefined);
    return child;
}

/** @throws {HostError} when the file to upload cannot be read */
function runSsh(host: string, args: readonly string[], options: RunOptions): Promise<SshResult> {
    const { step, stdin, upload, timeoutSec } = options;
    return new Promise((resolve, reject) => {
        const child = startSsh(args);
        let startError: Error | undefined;
        let stdout = "";
        let stderr = "";
        let isOverdue = false;
        const timer = setTimeout(() => {
            isOverdue = true;
            endGroup(child.pid);
        }, timeoutSec * 1000);
        child.stdout.setEncoding("utf8").on("data", (text: string) => (stdout += text));
        child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
        child.stdin.write(stdin);
        const file = upload === undefined ? undefined : createReadStream(resolveLocalPath(upload));
        if (file === undefined) child.stdin.end();
        else file.pipe(child.stdin);
        file?.on("error", ({ message }) => {
            const fix = "put the file on this machine, or declare a URL as its source";
            reject(new HostError(host, step, `cannot read the file to upload (${message})`, fix));
            endGroup(child.pid);
        });
        child.on("error", (error) => (startError = error));
        child.on("close", (code) => {
            clearTimeout(timer);
            file?.destroy();
            resolve({ code, stdout, stderr, isOverdue, startError });
        });
    });
}

/** @returns the keys in a known_hosts file, without the names of their hosts */
function readKeys(knownHostsFile: string): string[] {
    const text = existsSync(knownHostsFile) ? readFileSync(knownHostsFile, "utf8") : "";
    const lines = text.split("\n").map((line) => line.split(" "));
    return lines.flatMap(([, type, key]) => (type === undefined || key === undefined ? [] : [`${type} ${key}`]));
}

/** @returns what to add to a message: the fingerprints of an unknown host's keys, if it answers */
async function describeHostKeys(host: string, connection: Connection): Promise<string> {
    try {
        const keys = await openSsh.fetchHostKeys(host, connection);
        return `; it answers with ${keys.map(fingerprintOf).join(", ")}`;
    } catch {
        return "";
    }
}

const explainStartError = (host: string, step: string, { message }: Error): HostError =>
    new HostError(host, step, `cannot start ssh: ${message}`, "install the OpenSSH client");

/** The error of a command that has failed. */
export async function explainResult(
    host: string,
    connection: Connection,
    { code, stderr, isOverdue, startError }: SshResult,
    { step, timeoutSec }: Pick<RunOptions, "step" | "timeoutSec">,
): Promise<HostError> {
    if (startError !== undefined) return explainStartError(host, step, startError);
    if (isOverdue)
        return new HostUnreachableError(
            host,
            step,
            `no answer within ${timeoutSec} s`,
            "check the host's load and disk",
        );
    if (code !== 255)
        return new HostError(host, step, stderr.trim().slice(-2000) || `exit status ${code ?? "unknown"}`);
    // ssh itself has failed.
    const failure = await diagnoseFailure(connection, stderr);
    const { reason, fix, hasOtherHostKey, missingIn } = failure;
    if (isHostUnreachable(failure)) return new HostUnreachableError(host, step, reason, fix);
    const fingerprints = missingIn === undefined ? "" : await describeHostKeys(host, connection);
    return new HostError(host, step, `${reason}${fingerprints}`, fix, hasOtherHostKey);
}

/** @throws {HostError} with the reason and the fix, when the host does not accept a login */
export async function checkLogin(host: string, connection: Connection, step: string): Promise<void> {
    const options = { step, stdin: "", timeoutSec: 3 * CONNECT_TIMEOUT_SEC };
    const result = await runSsh(host, [...(await loginArguments(host, connection, step)), "true"], options);
    if (result.code !== 0) throw await explainResult(host, connection, result, options);
}

/**
 * The key with which ssh logs in. Only its log tells which of the agent's keys and files that is (`sign_and_send_pubkey` in OpenSSH's
 * sshconnect2.c).
 *
 * @returns `SHA256:…`; undefined for a login without a key, such as by Kerberos
 * @throws {HostError} when the host does not accept a login, or the log does not name the key
 */
export async function findLoginKey(host: string, connection: Connection, step: string): Promise<string | undefined> {
    const options = { step, stdin: "", timeoutSec: 3 * CONNECT_TIMEOUT_SEC };
    const args = [
        "-vvv",
        ...asOptions(["ControlPath=none", "FingerprintHash=sha256"]),
        ...(await loginArguments(host, connection, step)),
        "true",
    ];
    const result = await runSsh(host, args, options);
    const { code, stderr } = result;
    if (code !== 0)
        throw await explainResult(host, connection, { ...result, stderr: stderr.replace(/^debug.*$/gm, "") }, options);
    if (/(using "|succeeded \()(gssapi|hostbased|none)/.test(stderr) && !stderr.includes("sign_and_send_pubkey"))
        return undefined;
    const fingerprint = [...stderr.matchAll(/sign_and_send_pubkey: .*(SHA256:\S+)/g)].at(-1)?.[1];
    if (fingerprint === undefined) throw new HostError(host, step, "ssh does not report the key with which it logs in");
    return fingerprint;
}

export const openSsh: Ssh = {
    async runCommand(host, connection, command, options) {
        const result = await runSsh(host, await commandArguments(host, connection, command, options.step), options);
        if (result.code !== 0) throw await explainResult(host, connection, result, options);
        return result.stdout;
    },

    async fetchHostKeys(host, connection) {
        const knownHostsFile = join(privateFolder(), `first-${randomBytes(8).toString("hex")}`);
        const options = { step: "first contact", stdin: "", timeoutSec: 2 * CONNECT_TIMEOUT_SEC };
        // ssh uses the first value of each option. These do not apply to a bastion.
        const overrides = asOptions([
            "StrictHostKeyChecking=accept-new",
            `UserKnownHostsFile=${formatFile(knownHostsFile)}`,
            "GlobalKnownHostsFile=/dev/null",
        ]);
        const args = await loginArguments(host, { ...connection, hostKeys: undefined }, options.step);
        const { stderr, startError } = await runSsh(host, [...overrides, ...args, "true"], options);
        if (startError !== undefined) throw explainStartError(host, options.step, startError);
        const keys = readKeys(knownHostsFile);
        rmSync(knownHostsFile, { force: true });
        if (keys.length > 0) return keys;
        throw new HostError(host, options.step, (await diagnoseFailure(connection, stderr)).reason);
    },
};

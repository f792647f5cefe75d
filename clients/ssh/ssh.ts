/** Commands on hosts, through OpenSSH's client. */
import { randomBytes } from "node:crypto";
import { createReadStream, existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { firstLine, HostError, HostUnreachableError } from "../../common/errors";
import { resolveLocalPath } from "../localPath";
import { asOptions, CONNECT_TIMEOUT_SEC, formatFile, loginUser, sshArguments } from "./arguments";
import { BastionError } from "./bastion";
import { type Ending, RemoteCommand, SSH_FAILED } from "./command";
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

export const asRoot = (connection: Connection, command: string): string =>
    loginUser(connection) === "root" ? command : `sudo -n ${command}`;

/**
 * Starts a command as root.
 *
 * @throws {HostError} when the host's bastion cannot be used
 */
export async function startCommand(
    host: string,
    connection: Connection,
    command: string,
    step: string,
): Promise<RemoteCommand> {
    return new RemoteCommand(await loginArguments(host, connection, step), asRoot(connection, command));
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
    { code, stderr, isOverdue, startError }: Ending & { readonly isOverdue?: boolean },
    { step, timeoutSec }: Pick<RunOptions, "step" | "timeoutSec">,
): Promise<HostError> {
    if (startError !== undefined) return explainStartError(host, step, startError);
    if (isOverdue === true)
        return new HostUnreachableError(
            host,
            step,
            `no answer within ${timeoutSec} s`,
            "check the host's load and disk",
        );
    if (code !== SSH_FAILED)
        return new HostError(host, step, stderr.trim().slice(-2000) || `exit status ${code ?? "unknown"}`);
    const failure = await diagnoseFailure(connection, stderr);
    const { reason, fix, hasOtherHostKey, missingIn } = failure;
    if (isHostUnreachable(failure)) return new HostUnreachableError(host, step, reason, fix);
    const fingerprints = missingIn === undefined ? "" : await describeHostKeys(host, connection);
    return new HostError(host, step, `${reason}${fingerprints}`, fix, hasOtherHostKey);
}

/** @throws {HostError} with the reason and the fix, when the host does not accept a login */
export async function checkLogin(host: string, connection: Connection, step: string): Promise<void> {
    const options = { step, timeoutSec: 3 * CONNECT_TIMEOUT_SEC };
    const login = await loginArguments(host, connection, step);
    const result = await new RemoteCommand(login, "true").finish("", options.timeoutSec);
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
    const options = { step, timeoutSec: 3 * CONNECT_TIMEOUT_SEC };
    const args = [
        "-vvv",
        ...asOptions(["ControlPath=none", "FingerprintHash=sha256"]),
        ...(await loginArguments(host, connection, step)),
    ];
    const command = new RemoteCommand(args, "true");
    const result = await command.finish("", options.timeoutSec);
    const stderr = result.stderr.replace(/^debug.*$/gm, "");
    if (result.code !== 0) throw await explainResult(host, connection, { ...result, stderr }, options);
    const log = command.loginLog;
    if (/(using "|succeeded \()(gssapi|hostbased|none)/.test(log) && !log.includes("sign_and_send_pubkey"))
        return undefined;
    const fingerprint = [...log.matchAll(/sign_and_send_pubkey: .*(SHA256:\S+)/g)].at(-1)?.[1];
    if (fingerprint === undefined) throw new HostError(host, step, "ssh does not report the key with which it logs in");
    return fingerprint;
}

export const openSsh: Ssh = {
    async runCommand(host, connection, command, options) {
        const { step, stdin, upload, timeoutSec } = options;
        const running = await startCommand(host, connection, command, step);
        running.stdin.write(stdin);
        const file = upload === undefined ? "" : createReadStream(resolveLocalPath(upload));
        const result = await running.finish(file, timeoutSec).catch((error: unknown) => {
            const fix = "put the file on this machine, or declare a URL as its source";
            throw new HostError(host, step, `cannot read the file to upload (${firstLine(error)})`, fix);
        });
        if (result.code !== 0) throw await explainResult(host, connection, result, options);
        return result.stdout.toString();
    },

    async fetchHostKeys(host, connection) {
        const knownHostsFile = join(privateFolder(), `first-${randomBytes(8).toString("hex")}`);
        const options = { step: "first contact", timeoutSec: 2 * CONNECT_TIMEOUT_SEC };
        // ssh uses the first value of each option. These do not apply to a bastion.
        const overrides = asOptions([
            "StrictHostKeyChecking=accept-new",
            `UserKnownHostsFile=${formatFile(knownHostsFile)}`,
            "GlobalKnownHostsFile=/dev/null",
        ]);
        const args = await loginArguments(host, { ...connection, hostKeys: undefined }, options.step);
        const { stderr, startError } = await new RemoteCommand([...overrides, ...args], "true").finish(
            "",
            options.timeoutSec,
        );
        if (startError !== undefined) throw explainStartError(host, options.step, startError);
        const keys = readKeys(knownHostsFile);
        rmSync(knownHostsFile, { force: true });
        if (keys.length > 0) return keys;
        throw new HostError(host, options.step, (await diagnoseFailure(connection, stderr)).reason);
    },
};

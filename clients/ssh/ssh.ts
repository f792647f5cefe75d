/** Commands on hosts, through OpenSSH's client. */
import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { createReadStream, existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { HostError } from "../errors";
import { endGroup } from "../process";
import { asOptions, CONNECT_TIMEOUT_SEC, formatFile, loginUser, sshArguments } from "./arguments";
import { BastionError } from "./bastion";
import type { Connection } from "./connection";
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

interface SshResult {
    readonly code: number | null;
    readonly stdout: string;
    readonly stderr: string;
    readonly isOverdue: boolean;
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

/** @throws {HostError} when ssh cannot be started, or the file to upload cannot be read */
function runSsh(host: string, args: readonly string[], options: RunOptions): Promise<SshResult> {
    const { step, stdin, upload, timeoutSec } = options;
    return new Promise((resolve, reject) => {
        const child = spawn("ssh", args, { detached: true, env: process.env });
        running.add(child);
        let stdout = "";
        let stderr = "";
        let isOverdue = false;
        const timer = setTimeout(() => {
            isOverdue = true;
            endGroup(child.pid);
        }, timeoutSec * 1000);
        child.stdout.setEncoding("utf8").on("data", (text: string) => (stdout += text));
        child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
        // ssh may end before it has read everything: its exit status reports that.
        child.stdin.on("error", () => undefined);
        child.stdin.write(stdin);
        const file = upload === undefined ? undefined : createReadStream(upload);
        if (file === undefined) child.stdin.end();
        else file.pipe(child.stdin);
        file?.on("error", ({ message }) => {
            const fix = "put the file on this machine, or declare a URL as its source";
            reject(new HostError(host, step, `cannot read the file to upload (${message})`, fix));
            endGroup(child.pid);
        });
        child.on("error", ({ message }) => {
            clearTimeout(timer);
            reject(new HostError(host, step, `cannot start ssh: ${message}`, "install the OpenSSH client"));
        });
        child.on("close", (code) => {
            clearTimeout(timer);
            running.delete(child);
            file?.destroy();
            resolve({ code, stdout, stderr, isOverdue });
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

export const openSsh: Ssh = {
    async runCommand(host, connection, command, options) {
        const { step, timeoutSec } = options;
        const remoteCommand = loginUser(connection) === "root" ? command : `sudo -n ${command}`;
        const args = await loginArguments(host, connection, step);
        const result = await runSsh(host, [...args, remoteCommand], options);
        const { code, stdout, stderr, isOverdue } = result;
        if (code === 0) return stdout;
        if (isOverdue)
            throw new HostError(host, step, `no answer within ${timeoutSec} s`, "check the host's load and disk");
        // ssh itself has failed.
        if (code === 255) {
            const { reason, fix, hasOtherHostKey, missingIn } = await diagnoseFailure(connection, stderr);
            const fingerprints = missingIn === undefined ? "" : await describeHostKeys(host, connection);
            throw new HostError(host, step, `${reason}${fingerprints}`, fix, hasOtherHostKey);
        }
        throw new HostError(host, step, stderr.trim().slice(-2000) || `exit status ${code ?? "unknown"}`);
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
        const { stderr } = await runSsh(host, [...overrides, ...args, "true"], options);
        const keys = readKeys(knownHostsFile);
        rmSync(knownHostsFile, { force: true });
        if (keys.length > 0) return keys;
        throw new HostError(host, options.step, (await diagnoseFailure(connection, stderr)).reason);
    },
};

/** Explains why OpenSSH's client could not connect. */
import { loginUser } from "./arguments";
import type { Connection } from "./connection";
import { explainKeyFailure } from "./keyFailure";

export interface SshFailure {
    readonly reason: string;
    readonly fix?: string;
    /** The host key is not the recorded one: another machine may be answering. */
    readonly hasOtherHostKey?: boolean;
    /** The file that has no key of this host yet. */
    readonly missingIn?: string;
}

/** ssh's name for the other end of a ProxyCommand, in the message about its end. */
const PROXY_COMMAND_END = "UNKNOWN port 65535";

const UNREACHABLE =
    /timed out|no route to host|connection refused|network is unreachable|could not resolve|not responding|closed by|connection reset|broken pipe/i;

/** @param stderr of an ssh that ended with status 255 */
export function explainFailure(connection: Connection, stderr: string): SshFailure {
    const { address, port = 22, privateKeyFile } = connection;
    const lines = stderr.split(/\s*\n/).filter((line) => line.trim() !== "");
    const lastLine = lines.at(-1)?.trim() ?? "ssh failed without a message";
    const target = `${loginUser(connection)}@${address}:${port}`;
    const bastion = connection.jump?.host ?? connection.proxyJump;
    const isRefused = /permission denied|too many authentication failures/i.test(stderr);
    const keyFailure = isRefused ? explainKeyFailure(privateKeyFile, stderr) : undefined;
    if (keyFailure !== undefined) return keyFailure;
    if (bastion !== undefined && stderr.includes(PROXY_COMMAND_END)) {
        const reason = lines.findLast((line) => !line.includes(PROXY_COMMAND_END)) ?? "without a message";
        return {
            reason: `cannot connect through the bastion ${bastion} (${reason})`,
            fix: "check that it is up, and that its host key and this machine's key are accepted; if it was recreated, run pulumi up first",
        };
    }
    if (/permission denied/i.test(stderr))
        return {
            reason: `${target} does not accept ${privateKeyFile ?? "the keys of the ssh agent"}`,
            fix: "add the public key to authorized_keys there, or set ssh.privateKeyFile to another key",
        };
    if (/host key is known for/i.test(stderr) && connection.hostKeys === undefined)
        return explainUnknownHost(connection);
    if (/host key verification failed|host identification has changed/i.test(stderr)) return explainHostKey(connection);
    if (UNREACHABLE.test(stderr))
        return {
            reason: `cannot reach ${target} (${lastLine})`,
            fix: "check power, network and sshd of the host, then run again",
        };
    return { reason: lastLine };
}

function explainUnknownHost({ address, port = 22, knownHostsFile = "~/.ssh/known_hosts" }: Connection): SshFailure {
    const scan = `ssh-keyscan -t ed25519${port === 22 ? "" : ` -p ${port}`} ${address}`;
    return {
        reason: `${knownHostsFile} has no key of ${address}`,
        fix: `compare the key's fingerprint with the one on the host's console, then record it: ${scan} >> ${knownHostsFile}`,
        missingIn: knownHostsFile,
    };
}

function explainHostKey({ address, hostKeys = [], knownHostsFile = "~/.ssh/known_hosts" }: Connection): SshFailure {
    const reason = `the host key of ${address} is not the one in`;
    if (hostKeys.length === 0)
        return {
            reason: `${reason} ${knownHostsFile}`,
            fix: "if the host was reinstalled, replace its line there",
            hasOtherHostKey: false,
        };
    return {
        reason: `${reason} the state`,
        fix: "another machine may be answering; if the host was reinstalled, replace it: pulumi up --replace with the URN of its instance",
        hasOtherHostKey: true,
    };
}

/** Explains why OpenSSH's client could not connect. */
import { readFileSync } from "node:fs";
import { resolveLocalPath, showLocalPath } from "../localPath";
import { loginUser } from "./arguments";
import { BastionError, findLastMessage, type ForwardResult, NO_MESSAGE, PROXY_COMMAND_END } from "./bastion";
import { type Connection, sshAddressOf, type SshFailure } from "./connection";

const UNREACHABLE =
    /timed out|no route to host|connection refused|could not resolve|not responding|closed by|connection reset|broken pipe/i;

/** An unreachable network says nothing about the host. */
export const SILENT_HOST = /timed out|no route to host|host is down/i;
const NO_NETWORK = /network is (unreachable|down)/i;
const CHECK_HOST = "check power, network and sshd of the host, then run again";

/** Whether the fault seems to be at the host, not in the login or on the way there. */
export const isHostUnreachable = ({ fix }: SshFailure): boolean => fix === CHECK_HOST;

const formatTarget = (connection: Connection): string =>
    `${loginUser(connection)}@${sshAddressOf(connection)}:${connection.port ?? 22}`;

/** Explains why a bastion, which is up, did not connect to a host. */
export function explainForwardFailure(connection: Connection, bastion: string, result: ForwardResult): SshFailure {
    const unreached = `cannot reach ${formatTarget(connection)} from the bastion ${bastion}`;
    if (result.kind === "silent") return { reason: `${unreached} (timed out)`, fix: CHECK_HOST, isSilent: true };
    if (result.kind !== "failed") return { reason: unreached, fix: CHECK_HOST };
    const reason = `${unreached} (${result.reason.replace("connect failed: ", "")})`;
    if (result.reason.includes("prohibited"))
        return { reason, fix: "allow it in the bastion's sshd_config: AllowTcpForwarding and PermitOpen" };
    return { reason, fix: CHECK_HOST, isSilent: SILENT_HOST.test(result.reason) };
}

function readKey(file: string): string {
    try {
        return readFileSync(resolveLocalPath(file), "latin1");
    } catch {
        return "";
    }
}

/** An OpenSSH key names its cipher after its format (`PROTOCOL.key` in OpenSSH's sources). */
function isEncrypted(key: string): boolean {
    const body = /BEGIN OPENSSH PRIVATE KEY-----([^-]*)/.exec(key)?.[1];
    return body === undefined
        ? key.includes("ENCRYPTED")
        : Buffer.from(body, "base64").toString("latin1", 19, 23) !== "none";
}

function explainContent(file: string, cause: string): SshFailure {
    const key = readKey(file);
    const explain = (reason: string, fix: string): SshFailure => ({
        reason: `the key file ${file} cannot be read: ${reason}`,
        fix,
    });
    if (/^(ssh|ecdsa|sk)-/.test(key)) return explain("it is a public key", "set ssh.privateKeyFile to the private key");
    if (/bad permissions/i.test(cause))
        return explain("ssh ignores a key that other users can access", `chmod 600 ${file}`);
    if (/permission denied/i.test(cause)) return explain("permission denied", "check its owner and permissions");
    if (key.startsWith("PuTTY")) return explain("it has PuTTY's format", "convert it with puttygen -O private-openssh");
    if (/^(\xEF\xBB\xBF|\xFF\xFE|\xFE\xFF)/.test(key))
        return explain("it begins with a byte order mark", "save it as ASCII, or as UTF-8 without BOM");
    if (key.includes("\r")) return explain("it has Windows line endings", `dos2unix ${file}`);
    if (key.endsWith("-----")) return explain("its last line has no line break", `echo >> ${file}`);
    return explain(cause, "set ssh.privateKeyFile to a complete private key in OpenSSH's or PEM format");
}

/**
 * Explains why OpenSSH's client could not use the private key. It then tries without one, and reports that the host refuses it.
 * @param stderr of an ssh whose login was refused
 * @returns undefined if nothing is wrong with the key file
 */
function explainKeyFailure(privateKeyFile: string | undefined, stderr: string): SshFailure | undefined {
    const [, file, cause = ""] =
        /Identity file (.*) not accessible: ([^.\r\n]*)/i.exec(stderr) ??
        /no such identity: (.*): (.*)/.exec(stderr) ??
        /Load key "(.*)": (.*)/.exec(stderr) ??
        [];
    if (file !== undefined && !/no such file/i.test(cause)) return explainContent(file, cause);
    if (file !== undefined) {
        const hint = /[$%]/.test(file) ? ": variables are not expanded; write ~/ for the home directory" : "";
        return { reason: `there is no key file ${file}`, fix: `correct ssh.privateKeyFile${hint}` };
    }
    // In batch mode, ssh passes over such a key without a message.
    if (privateKeyFile === undefined || !isEncrypted(readKey(privateKeyFile))) return undefined;
    return {
        reason: `the login failed, and the key file ${privateKeyFile} needs a passphrase`,
        fix: `ssh-add ${showLocalPath(privateKeyFile)}; if the agent has the key already, add the public key to authorized_keys on the host`,
    };
}

/** @param stderr of an ssh that ended with status 255 */
export function explainFailure(connection: Connection, stderr: string): SshFailure {
    const { privateKeyFile } = connection;
    const lines = stderr.split(/\s*\n/).filter((line) => line.trim() !== "");
    const lastLine = lines.at(-1)?.trim() ?? "ssh failed without a message";
    const target = formatTarget(connection);
    const bastion = connection.jump?.host ?? connection.proxyJump;
    const isRefused = /permission denied|too many authentication failures/i.test(stderr);
    const keyFailure = isRefused ? explainKeyFailure(privateKeyFile, stderr) : undefined;
    if (keyFailure !== undefined) return keyFailure;
    // A bastion waits for minutes for a host that does not answer, so ssh gives up first.
    if (stderr.includes(PROXY_COMMAND_END) && stderr.includes("timed out during banner exchange"))
        return { reason: `cannot reach ${target} (timed out)`, fix: CHECK_HOST, isSilent: true };
    if (bastion !== undefined && stderr.includes(PROXY_COMMAND_END)) {
        const reason = findLastMessage(stderr) ?? NO_MESSAGE;
        const { message, fix } = new BastionError({ name: bastion }, reason);
        return { reason: message, fix };
    }
    if (/permission denied/i.test(stderr))
        return {
            reason: `${target} does not accept ${privateKeyFile ?? "the keys of the ssh agent"}`,
            fix: "add the public key to authorized_keys there, or set ssh.privateKeyFile to another key",
        };
    if (/host key is known for/i.test(stderr) && connection.hostKeys === undefined)
        return explainUnknownHost(connection);
    if (/host key verification failed|host identification has changed/i.test(stderr)) return explainHostKey(connection);
    if (NO_NETWORK.test(lastLine))
        return {
            reason: `cannot reach ${target} (${lastLine})`,
            fix: "connect to the site's network, or name a bastion",
        };
    if (UNREACHABLE.test(stderr))
        return {
            reason: `cannot reach ${target} (${lastLine})`,
            fix: CHECK_HOST,
            isSilent: SILENT_HOST.test(lastLine),
        };
    return { reason: lastLine };
}

function explainUnknownHost(connection: Connection): SshFailure {
    const { port = 22 } = connection;
    const knownHostsFile = showLocalPath(connection.knownHostsFile ?? "~/.ssh/known_hosts");
    const address = sshAddressOf(connection);
    const scan = `ssh-keyscan -t ed25519${port === 22 ? "" : ` -p ${port}`} ${address}`;
    return {
        reason: `${knownHostsFile} has no key of ${address}`,
        fix: `compare the key's fingerprint with the one on the host's console, then record it: ${scan} >> ${knownHostsFile}`,
        missingIn: knownHostsFile,
    };
}

function explainHostKey(connection: Connection): SshFailure {
    const { hostKeys = [] } = connection;
    const knownHostsFile = showLocalPath(connection.knownHostsFile ?? "~/.ssh/known_hosts");
    const address = sshAddressOf(connection);
    const reason = `the host key of ${address} is not the one in`;
    if (hostKeys.length === 0)
        return {
            reason: `${reason} ${knownHostsFile}`,
            fix: "if the host was reinstalled, replace its line there",
            hasOtherHostKey: false,
        };
    return {
        reason: `${reason} the state`,
        fix: "another machine may be answering; if the host was reinstalled, replace it: pulumi-mesos up --replace with the URN of its instance",
        hasOtherHostKey: true,
    };
}

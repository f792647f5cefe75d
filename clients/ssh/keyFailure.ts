/** Explains why OpenSSH's client could not use the private key. It then tries without one, and reports that the host refuses it. */
import { readFileSync } from "node:fs";
import { resolveLocalPath, showLocalPath } from "../localPath";
import type { SshFailure } from "./connection";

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
 * @param stderr of an ssh whose login was refused
 * @returns undefined if nothing is wrong with the key file
 */
export function explainKeyFailure(privateKeyFile: string | undefined, stderr: string): SshFailure | undefined {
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

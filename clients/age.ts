/** Encryption of files with the program `age`. */
import { UserError } from "../common/errors";
import { runProcess } from "../common/process";

const TIMEOUT_SEC = 600;

/** @param recipients public keys; each of their private keys can decrypt the result */
export async function encryptFor(recipients: readonly string[], data: Buffer): Promise<Buffer> {
    const args = recipients.flatMap((key) => ["-r", key]);
    const { code, stdout, stderr } = await runProcess("age", args, { input: data, timeoutSec: TIMEOUT_SEC });
    if (code !== 0) throw new UserError(`age: ${stderr.trim()}`);
    return stdout;
}

/**
 * @param identityFile file with a private key
 * @param name of the encrypted file, for the error message
 * @throws {UserError} when the key does not fit or the file is damaged: age authenticates every byte
 */
export async function decryptWith(identityFile: string, encrypted: Buffer, name: string): Promise<Buffer> {
    const args = ["-d", "-i", identityFile];
    const { code, stdout, stderr } = await runProcess("age", args, { input: encrypted, timeoutSec: TIMEOUT_SEC });
    if (code === 0) return stdout;
    const [reason = ""] = stderr.trim().split("\n");
    throw new UserError(`${name} cannot be decrypted with ${identityFile}: ${reason.replace(/^age: error: /, "")}`);
}

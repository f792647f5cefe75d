/** Signs with an OpenPGP key file, through a key ring that exists only meanwhile. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "../../../../programs/service/process";
import { removeTree } from "./files";
import { runTool } from "./workspace";

export interface Signer {
    readonly fingerprint: string;
    /** Lets other programs find the key ring. */
    readonly env: NodeJS.ProcessEnv;
    /** @returns gpg's output, in ASCII armor */
    readonly runGpg: (...args: string[]) => Promise<string>;
}

const GPG_OPTIONS = ["--batch", "--armor", "--pinentry-mode=error", "--digest-algo=SHA256"];

async function importKey(keyFile: string, env: NodeJS.ProcessEnv): Promise<Signer> {
    const runGpg = (...args: string[]): Promise<string> => runTool("gpg", [...GPG_OPTIONS, ...args], { env });
    try {
        await runGpg("--import", keyFile);
        await runGpg("--clearsign");
        const [, fingerprint = ""] = /^fpr:+(\w+):/m.exec(await runGpg("--with-colons", "--list-secret-keys")) ?? [];
        return { fingerprint, env, runGpg };
    } catch (error) {
        const problem = `${keyFile} must contain a valid secret OpenPGP key without a passphrase`;
        throw new Error(`${problem}: ${messageOf(error)}`, { cause: error });
    }
}

export async function withSigner(keyFile: string | undefined, use: (signer?: Signer) => Promise<void>): Promise<void> {
    if (keyFile === undefined) return use();
    // Mode 0700. Not in the delivery's folder, whose path may be too long for the agent's socket.
    const home = mkdtempSync(join(tmpdir(), "signing-"));
    const env = { ...process.env, GNUPGHOME: home };
    try {
        await use(await importKey(keyFile, env));
    } finally {
        // The agent ends when its folder is gone.
        await removeTree(home);
    }
}

/** Signs with an OpenPGP key file, through a key ring that exists only meanwhile. */
import { existsSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeText } from "../../../../programs/service/files";
import { messageOf } from "../../../../programs/service/process";
import { removeTree, withParent } from "./files";
import { runTool } from "./workspace";

export interface Signer {
    readonly fingerprint: string;
    /** Lets other programs find the key ring. */
    readonly env: NodeJS.ProcessEnv;
    /** @returns gpg's output, in ASCII armor */
    readonly runGpg: (...args: string[]) => Promise<string>;
}

const GPG_OPTIONS = ["--batch", "--armor", "--pinentry-mode=error", "--digest-algo=SHA256"];

async function withKeyRing(use: (ring: Omit<Signer, "fingerprint">) => Promise<void>): Promise<void> {
    // Mode 0700. Not in the delivery's folder, whose path may be too long for the agent's socket.
    const home = mkdtempSync(join(tmpdir(), "signing-"));
    const env = { ...process.env, GNUPGHOME: home };
    try {
        await use({ env, runGpg: (...args) => runTool("gpg", [...GPG_OPTIONS, ...args], { env }) });
    } finally {
        // The agent ends when its folder is gone.
        await removeTree(home);
    }
}

/** Creates the key unless the file exists. It is an RSA key, because the rpm of EL 8 cannot check Ed25519. */
export async function ensureKey(keyFile: string, owner: string): Promise<void> {
    if (existsSync(keyFile)) return;
    await withKeyRing(async ({ runGpg }) => {
        await runGpg("--pinentry-mode=loopback", "--passphrase=", "--quick-gen-key", owner, "rsa3072", "sign", "never");
        writeText(withParent(keyFile), await runGpg("--export-secret-keys"), 0o600);
    });
}

export const withSigner = (keyFile: string, use: (signer: Signer) => Promise<void>): Promise<void> =>
    withKeyRing(async ({ env, runGpg }) => {
        try {
            await runGpg("--import", keyFile);
            await runGpg("--clearsign");
        } catch (error) {
            const problem = `${keyFile} must contain a valid secret OpenPGP key without a passphrase`;
            throw new Error(`${problem}: ${messageOf(error)}`, { cause: error });
        }
        const [, fingerprint = ""] = /^fpr:+(\w+):/m.exec(await runGpg("--with-colons", "--list-secret-keys")) ?? [];
        await use({ fingerprint, env, runGpg });
    });

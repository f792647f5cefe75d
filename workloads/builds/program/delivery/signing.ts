/** Signs with an OpenPGP key, through a key ring that exists only meanwhile. */
import { randomBytes } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeText } from "../../../../programs/service/files";
import { messageOf } from "../../../../programs/service/process";
import { removeTree, withParent } from "./files";
import type { DeliveryConfig } from "./settings";
import { deriveKey } from "./signingKey";
import { runTool } from "./workspace";

export interface Signer {
    readonly fingerprint: string;
    /** Lets other programs find the key ring. */
    readonly env: NodeJS.ProcessEnv;
    /** @returns gpg's output, in ASCII armor */
    readonly runGpg: (...args: string[]) => Promise<string>;
}

const GPG_OPTIONS = ["--batch", "--armor", "--pinentry-mode=error", "--digest-algo=SHA256"];

/** By their secrets. */
const derivedKeys = new Map<string, Promise<Buffer>>();

/** The user's key, or else that of the site's secret. A delivery outside a site creates a secret. */
export async function readKey({ packages, dir, signingSecretFile }: DeliveryConfig): Promise<Buffer> {
    if (packages?.signingKeyFile !== undefined) return readFileSync(packages.signingKeyFile);
    const file = signingSecretFile ?? join(dir, "state", "signing-secret");
    if (signingSecretFile === undefined && !existsSync(file))
        writeText(withParent(file), randomBytes(24).toString("hex"), 0o600);
    const secret = readFileSync(file, "utf8").trim();
    const key = derivedKeys.get(secret) ?? deriveKey(secret);
    derivedKeys.set(secret, key);
    return key;
}

export async function withSigner(key: Buffer, use: (signer: Signer) => Promise<void>): Promise<void> {
    // Mode 0700. Not in the delivery's folder, whose path may be too long for the agent's socket.
    const home = mkdtempSync(join(tmpdir(), "signing-"));
    const env = { ...process.env, GNUPGHOME: home };
    const runGpg = (...args: string[]): Promise<string> => runTool("gpg", [...GPG_OPTIONS, ...args], { env });
    try {
        writeFileSync(join(home, "key"), key);
        await runGpg("--import", join(home, "key"))
            .then(() => runGpg("--clearsign"))
            .catch((error: unknown) => {
                const problem = "signingKeyFile must contain a valid secret OpenPGP key without a passphrase";
                throw new Error(`${problem}: ${messageOf(error)}`, { cause: error });
            });
        const [, fingerprint = ""] = /^fpr:+(\w+):/m.exec(await runGpg("--with-colons", "--list-secret-keys")) ?? [];
        await use({ fingerprint, env, runGpg });
    } finally {
        // The agent ends when its folder is gone.
        await removeTree(home);
    }
}

// The key that signs the lab's package repositories. Labs that share their images share the key.
import { createHash } from "node:crypto";
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { withLock } from "../toolchain/lock.mjs";
import { run } from "../toolchain/steps.mjs";

export const keyName = "pulumi-mesos-lab";
const keyDir = (settings) => join(settings.images, "signing");

/** The public key, ASCII-armored. */
export const publicKeyFile = (settings) => join(keyDir(settings), "key.asc");

/** Calls `work` with an environment in which gpg has the key, which is created the first time. */
export async function withSigningKey(settings, work) {
  mkdirSync(keyDir(settings), { recursive: true, mode: 0o700 });
  const env = { ...process.env, GNUPGHOME: keyDir(settings) };
  await withLock(`${keyDir(settings)}.lock`, async () => {
    try {
      if (!existsSync(publicKeyFile(settings))) {
        await run("gpg", ["--batch", "--yes", "--passphrase", "", "--quick-generate-key", keyName, "rsa3072", "sign", "never"], { env });
        writeFileSync(publicKeyFile(settings), (await run("gpg", ["--armor", "--export"], { env })).stdout);
      }
      await work(env);
    } finally {
      await run("gpgconf", ["--kill", "gpg-agent"], { env, allowFailure: true });
    }
  });
}

/** Signs the index of the apt repository in `dir`, and puts the public key beside it. */
export async function signAptRepository(settings, dir) {
  const sums = ["Packages", "Packages.gz"].map((name) => {
    const content = readFileSync(join(dir, name));
    return ` ${createHash("sha256").update(content).digest("hex")} ${content.length} ${name}\n`;
  });
  const input = `Date: ${new Date().toUTCString()}\nSHA256:\n${sums.join("")}`;
  const file = join(dir, "InRelease");
  await withSigningKey(settings, (env) => run("gpg", ["--batch", "--yes", "--clearsign", "--output", `${file}.new`], { env, input }));
  renameSync(`${file}.new`, file);
  copyFileSync(publicKeyFile(settings), join(dir, "key.asc"));
}

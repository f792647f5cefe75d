/** The hosts' program for `backup.data` with the real restic, in folders of this machine. */
import { execFileSync, spawnSync } from "node:child_process";
import { createCipheriv, createHash, randomBytes, scryptSync } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type ProcessResult, runProcess } from "../../common/process";
import { fillSecrets } from "../../site";
import type { HostSpec } from "../../site/plan/types";
import { hostTest } from "./hostTest";

export const PASSWORD = "a-password";
export const withRestic = hostTest("python3", "restic", "age");
export const canMount = spawnSync("unshare", ["-m", "true"]).status === 0;

const toNumber = (bytes: Buffer): bigint => BigInt(`0x${Buffer.from(bytes).reverse().toString("hex")}`);

/** AES-256-CTR with Poly1305-AES, as in doc/design.rst of restic. */
function seal(key: Buffer, plain: Buffer): Buffer {
    const nonce = randomBytes(16);
    const text = createCipheriv("aes-256-ctr", key.subarray(0, 32), nonce).update(plain);
    const factor = toNumber(key.subarray(48)) & 0x0ffffffc0ffffffc0ffffffc0fffffffn;
    let sum = 0n;
    for (let at = 0; at < text.length; at += 16)
        sum =
            ((sum + toNumber(Buffer.concat([text.subarray(at, at + 16), Buffer.of(1)]))) * factor) % (2n ** 130n - 5n);
    sum += toNumber(createCipheriv("aes-128-ecb", key.subarray(32, 48), null).update(nonce));
    return Buffer.concat([nonce, text, Buffer.from(sum.toString(16).padStart(32, "0").slice(-32), "hex").reverse()]);
}

let template: { readonly config: Buffer; readonly key: string } | undefined;

/** An empty repository with a weak key. restic would tune its own to cost each call half a second. */
export function createQuickRepository(path: string): void {
    if (template === undefined) {
        const env = { ...process.env, RESTIC_PASSWORD: PASSWORD, RESTIC_REPOSITORY: path };
        const restic = (...args: string[]): Buffer =>
            execFileSync("restic", ["--no-cache", "--quiet", ...args], { env });
        restic("init", ...(restic("help", "init").includes("--repository-version") ? ["--repository-version=1"] : []));
        const salt = randomBytes(64);
        const cost = { N: 2, r: 1, p: 1 };
        const data = seal(scryptSync(PASSWORD, salt, 64, cost), restic("cat", "masterkey"));
        const key = JSON.stringify({
            kdf: "scrypt",
            ...cost,
            salt: salt.toString("base64"),
            data: data.toString("base64"),
        });
        template = { config: readFileSync(join(path, "config")), key };
        rmSync(path, { recursive: true });
    }
    for (const name of ["data", "index", "keys", "locks", "snapshots"])
        mkdirSync(join(path, name), { recursive: true });
    writeFileSync(join(path, "config"), template.config);
    writeFileSync(join(path, "keys", createHash("sha256").update(template.key).digest("hex")), template.key);
}

/** Writes the planned files for the entry `db`. @param home stands for the host's system disk */
export function installDataProgram(home: string, spec: HostSpec | undefined, password = PASSWORD): void {
    for (const name of ["etc", "metrics"]) mkdirSync(join(home, name), { recursive: true });
    for (const [path, { content }] of Object.entries(spec?.files ?? {}))
        writeFileSync(
            join(home, "etc", basename(path)),
            fillSecrets(content, { "backup-data-db": password }).replaceAll(
                "/etc/pulumi-mesos/data-backup",
                `${home}/etc`,
            ),
        );
}

let python: string | undefined;

/** @param patch Python that runs first */
export function runDataProgram(home: string, verb: string, input: string, patch = ""): Promise<ProcessResult> {
    const code = `import json, os, sys
sys.path.insert(0, "programs/backup")
import mesos_data as m
for module in [one for name, one in sys.modules.items() if name.startswith("mesos_")]:
    assert os.path.exists("${home}/etc/" + module.__name__ + ".py"), "the plan lacks " + module.__name__
    for name in ("RECORDS", "METRICS", "CACHE", "FSTAB", "UNIT_FOLDER"):
        setattr(module, name, "${home}/" + name.lower())
${patch}
m.main()`;
    // A version manager's wrapper may take longer than the program.
    python ??= execFileSync("python3", ["-c", "import sys; print(sys.executable)"], { encoding: "utf8" }).trim();
    return runProcess(python, ["-Bc", code, verb, join(home, "etc", "db.json")], { input, timeoutSec: 200 });
}

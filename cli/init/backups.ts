/** The section `backup` of a new site, and the key that opens its backups. */
import { createHash, randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { storeKindOf } from "../../clients/backups/location";
import { UsageError } from "../../common/errors";
import { formatPrivateKey, formatPublicKey } from "../../common/formats/sshKey";
import { runProcess } from "../../common/process";
import { backupLocation, isForHosts } from "../../site/services/backup/schema";
import { quote } from "./files";

/** It needs no other machine, and is not lost with the hosts. */
export const DEFAULT_LOCATION = "backups";
const NONE = "none";

export interface NewBackups {
    /** Whole lines of the stack file. */
    readonly section: string;
    readonly advice: string;
}

/** @throws {UsageError} */
export function checkLocation(location: string): string {
    const kind = storeKindOf(location);
    if (backupLocation.safeParse(location).success && (kind === "folder" || (kind === "ssh" && isForHosts(location))))
        return location;
    throw new UsageError(
        `--backups is "${location}": give ssh://USER@HOST/FOLDER, a folder of this machine, or ${NONE}; for S3, see docs/runbooks/backup.md`,
    );
}

/** age takes SSH keys too, so this needs no program. The file's name is new each time: an older key may open other backups. */
function createKey(name: string): { readonly file: string; readonly recipient: string } {
    const folder = join(process.env["XDG_CONFIG_HOME"] || join(homedir(), ".config"), "pulumi-mesos", "keys");
    const secret = randomBytes(32).toString("hex");
    const recipient = formatPublicKey(secret);
    const file = join(folder, `${name}-${createHash("sha256").update(recipient).digest("hex").slice(0, 8)}.key`);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    // Many people keep their settings in Git.
    writeFileSync(join(folder, ".gitignore"), "*\n");
    writeFileSync(file, `${formatPrivateKey(secret)}\n`, { mode: 0o600, flag: "wx", flush: true });
    return { file, recipient };
}

const hasAge = (): Promise<boolean> =>
    runProcess("age", ["--version"], { timeoutSec: 10 }).then(
        () => true,
        () => false,
    );

/** Writes the private key outside the project. */
export async function setUpBackups(name: string, location: string): Promise<NewBackups> {
    if (location === NONE) return { section: "    backup: false\n", advice: "" };
    const { file, recipient } = createKey(name);
    const isLocal = storeKindOf(location) === "folder";
    const lines = [
        `Backups go to ${location}. Only this key decrypts them, so keep a copy of it in a safe place:\n  ${file}`,
        ...(isLocal
            ? [
                  "Each `up` saves the state there, and `backup` saves the rest. For daily backups and for backups of data, set `backup.to` to ssh://USER@HOST/FOLDER.",
              ]
            : []),
        ...((await hasAge()) ? [] : ["Install age, which encrypts the backups: apt install age, or brew install age."]),
    ];
    return {
        section: `    backup:
      recipients: [${quote(recipient)}]
      to: ${quote(location)}${isLocal ? " # with ssh://USER@HOST/FOLDER, the hosts back up their services and data every day" : ""}
`,
        advice: `\n${lines.join("\n")}\n`,
    };
}

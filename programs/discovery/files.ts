/**
 * The files that the discovery programs write. Nothing here waits for the disk: that would delay updates and queries. After a
 * power cut, HAProxy's configuration is written again from the saved apps.
 */
import { existsSync, lchownSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

/**
 * Writes `PATH.new`, which only the owner of its folder may read: labels hold hashes of passwords. The first configuration is written
 * by root, and later ones by that owner.
 */
export function writeDraft(path: string, text: string): string {
    const draft = `${path}.new`;
    rmSync(draft, { force: true });
    writeFileSync(draft, text, { mode: 0o600, flag: "wx" });
    const { uid, gid } = statSync(dirname(path));
    if (process.getuid?.() === 0) lchownSync(draft, uid, gid);
    return draft;
}

export const replaceFile = (path: string, text: string): void => renameSync(writeDraft(path, text), path);

export const readIfExists = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8") : "");

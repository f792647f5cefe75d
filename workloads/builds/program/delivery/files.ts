/** File operations that create missing folders. */
import { existsSync, mkdirSync, readdirSync, readlinkSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname } from "node:path";
import { flush, renameDurably, writeText } from "../../../../programs/service/files";

/** Empty if the path is not a folder. */
export const listNames = (dir: string): string[] => (existsSync(`${dir}/`) ? readdirSync(dir).sort() : []);

export const removeTree = (path: string): Promise<void> => rm(path, { recursive: true, force: true });

/** @returns the path itself */
export function withParent(path: string): string {
    mkdirSync(dirname(path), { recursive: true });
    return path;
}

export const putText = (path: string, text: string): void => writeText(withParent(path), text);

/** Replaces an existing link atomically. */
export function putLink(path: string, target: string): void {
    rmSync(`${path}.new`, { force: true });
    symlinkSync(target, withParent(`${path}.new`));
    renameSync(`${path}.new`, path);
}

/** After a power cut, the target is either complete or absent. */
export async function moveDurably(source: string, target: string): Promise<void> {
    await flush(source);
    renameDurably(source, withParent(target));
}

export function readLinkTarget(path: string): string | undefined {
    try {
        return readlinkSync(path);
    } catch {
        return undefined;
    }
}

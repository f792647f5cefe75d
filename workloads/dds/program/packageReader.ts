/** Reads the worker packages of declared sessions, again whenever they change. */
import { readFileSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { followRedirects, readBody } from "../../../clients/http/request";
import { sha256Of } from "../../../programs/service/files";
import type { SessionSpec } from "./settings";
import { addSettings, BadPackage, type Session, sessionOf } from "./workerPackage";

const DOWNLOAD_INTERVAL_MS = 30_000;
const TIMEOUT_MS = 30_000;
const MAX_BYTES = 64 * 1024 * 1024;

/** A package for agents, with the site's settings. */
export interface PreparedPackage {
    readonly session: Session;
    readonly data: Buffer;
    readonly digest: string;
    /** Part of the agents' task ids. It changes with the package and the settings, and reveals nothing of the session. */
    readonly generation: string;
}

/** @throws {BadPackage} */
export function preparePackage(original: Buffer, { commander, environment }: SessionSpec): PreparedPackage {
    const session = sessionOf(original);
    const data = addSettings(original, { commander, environment });
    // Not the digest of the result: another version of Node.js may compress it differently.
    const generation = sha256Of(JSON.stringify([sha256Of(original), commander ?? "", environment])).slice(0, 10);
    return { session, data, digest: sha256Of(data), generation };
}

/**
 * Explains why a package cannot be used, with a fix.
 * @param user this process' system user
 */
export function explainError(path: string, error: NodeJS.ErrnoException, user: string): string {
    switch (error.code) {
        case "ENOENT":
        case "ENOTDIR":
            return `${path} does not exist`;
        case "EACCES":
        case "EPERM":
            return error.syscall === "stat"
                ? `the framework's user ${user} may not enter ${dirname(path)}: give this folder and those above it mode 0711`
                : `the framework's user ${user} may not read ${path}: chown ${user} and chmod 0600 it`;
        case "EISDIR":
            return `${path} is a folder: name the worker package in it`;
        default:
            return error.message;
    }
}

interface CachedPackage {
    /** Changes with the file and the settings. */
    readonly key: string;
    readonly readMs: number;
    readonly prepared: PreparedPackage;
}

export class PackageReader {
    private readonly cache = new Map<string, CachedPackage>();

    /**
     * @param source path or URL
     * @throws {Error} when the package cannot be read or used
     */
    public async readPackage(name: string, source: string, spec: SessionSpec, nowMs: number): Promise<PreparedPackage> {
        const cached = this.cache.get(name);
        const settings = JSON.stringify([source, spec.commander, spec.environment]);
        if (source.startsWith("/")) {
            const { mtimeMs, size, ino } = statSync(source);
            const key = `${settings} ${mtimeMs} ${size} ${ino}`;
            return cached?.key === key
                ? cached.prepared
                : this.addPackage(name, key, readFileSync(source), spec, nowMs);
        }
        if (cached?.key === settings && nowMs - cached.readMs < DOWNLOAD_INTERVAL_MS) {
            return cached.prepared;
        }
        return this.addPackage(name, settings, await downloadPackage(source), spec, nowMs);
    }

    private addPackage(name: string, key: string, data: Buffer, spec: SessionSpec, nowMs: number): PreparedPackage {
        const prepared = preparePackage(data, spec);
        this.cache.set(name, { key, readMs: nowMs, prepared });
        return prepared;
    }
}

async function downloadPackage(url: string): Promise<Buffer> {
    try {
        const answer = await followRedirects(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
        if (answer.statusCode === 200) return await readBody(answer, MAX_BYTES);
        throw new Error(`the server answers ${answer.resume().statusCode}`);
    } catch (error) {
        throw new BadPackage(`download failed: ${(error as Error).message}`);
    }
}

import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { isStorageUrl, type Work } from "./settings";

const MIB = 1024 * 1024;
const DAY_MS = 86_400_000;

/** Days until the first certificate of a PEM file expires. A proxy also contains the certificates that it is based on. */
export function remainingDays(pem: string, nowMs: number): number {
    const certificates = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
    if (certificates.length === 0) {
        throw new Error("it contains no certificate");
    }
    const ends = certificates.map((certificate) => Date.parse(new X509Certificate(certificate).validTo));
    return (Math.min(...ends) - nowMs) / DAY_MS;
}

function checkCredential({ file, days }: NonNullable<Work["requires"]["credential"]>, nowMs: number): string[] {
    try {
        const remaining = remainingDays(readFileSync(file, "utf8"), nowMs);
        if (remaining >= days) {
            return [];
        }
        const state = remaining < 0 ? "has expired" : `is valid for only ${remaining.toFixed(1)} days`;
        return [`${file} ${state}; ${days} days are required`];
    } catch (error) {
        return [`${file} cannot be read as a certificate: ${(error as Error).message}`];
    }
}

/**
 * Checks what the campaign needs before its first task.
 * @returns messages about missing files, which may still appear, and about other faults
 */
export async function checkRequirements(
    work: Work,
    dir: string,
    nowMs = Date.now(),
): Promise<{ missing: string[]; faults: string[] }> {
    const { paths, freeMiB, freeInodes, credential } = work.requires;
    const required = [...paths, ...work.files, ...(work.kind === "validation" ? work.inputs : [])];
    const missing = required
        .filter((path) => !isStorageUrl(path) && !existsSync(path))
        .map((path) => `${path} does not exist`);
    const faults: string[] = [];
    const { bavail, bsize, ffree, files } = await statfs(dir);
    const availableMiB = Math.floor((bavail * bsize) / MIB);
    if (availableMiB < freeMiB) {
        faults.push(`${dir} has ${availableMiB} MiB of free space; ${freeMiB} MiB are required`);
    }
    // File systems that create inodes on demand report none.
    if (files > 0 && ffree < freeInodes) {
        faults.push(`${dir} has ${ffree} free inodes; ${freeInodes} are required`);
    }
    if (credential !== undefined) {
        faults.push(...checkCredential(credential, nowMs));
    }
    return { missing, faults };
}

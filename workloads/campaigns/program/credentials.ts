/** Credentials that travel with tasks. They are no part of a run's identity, and may be renewed while it runs. */
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { asObject } from "../../../common/json";
import { messageOf } from "../../../programs/service/process";
import { remainingDays } from "./checks";
import type { TaskCredential } from "./settings";

/** Names of the user's files cannot start with an underscore. */
export const CREDENTIAL_PREFIX = "_credential-";

export const credentialName = ({ variable }: TaskCredential): string => `${CREDENTIAL_PREFIX}${variable}`;

/** Seconds since 1970; undefined for anything but a JSON Web Token that expires. */
function parseTokenExpiry(text: string): number | undefined {
    const payload = /^[\w-]+\.([\w-]+)\.[\w-]+$/.exec(text.trim())?.[1] ?? "";
    try {
        const { exp } = asObject(JSON.parse(Buffer.from(payload, "base64url").toString()));
        return typeof exp === "number" ? exp : undefined;
    } catch {
        // The parser's message would quote the secret.
        return undefined;
    }
}

function remainingHours(text: string, nowMs: number): number {
    if (text.includes("-----BEGIN CERTIFICATE-----")) return remainingDays(text, nowMs) * 24;
    const expirySec = parseTokenExpiry(text);
    if (expirySec === undefined)
        throw new Error("it is neither a proxy in PEM format nor a JSON Web Token with an expiry");
    return (expirySec - nowMs / 1000) / 3600;
}

/** Replaces a file that only its owner can read. Its time is always the same, so makeflow never sees a changed input. */
export function writeUndated(path: string, text: string): void {
    if (existsSync(path) && readFileSync(path, "utf8") === text) return;
    writeFileSync(`${path}.new`, text, { mode: 0o600 });
    utimesSync(`${path}.new`, 1, 1);
    renameSync(`${path}.new`, path);
}

/** The copies in a run's folder, which makeflow sends with each task. */
export class CredentialCopies {
    /** Results of the last {@link refresh}. */
    public troubles: readonly string[] = [];
    private readonly expiriesMs = new Map<string, number>();

    public constructor(
        private readonly credentials: readonly TaskCredential[],
        private readonly dir: string,
    ) {}

    public refresh(nowMs: number): void {
        this.troubles = this.credentials.flatMap((credential) => this.copy(credential, nowMs) ?? []);
    }

    /** An unusable file, such as one that is being rewritten, does not replace the last copy. @returns the trouble with it */
    private copy(credential: TaskCredential, nowMs: number): string | undefined {
        const { file, hours = 1, variable } = credential;
        try {
            const text = readFileSync(file, "utf8");
            const remaining = remainingHours(text, nowMs);
            if (remaining <= 0) return `${file} has expired; renew it`;
            writeUndated(join(this.dir, credentialName(credential)), text);
            this.expiriesMs.set(variable, nowMs + remaining * 3_600_000);
            return remaining < hours ? `${file} expires in less than ${hours} h; renew it` : undefined;
        } catch (error) {
            return `${file} cannot be used as a credential: ${messageOf(error)}`;
        }
    }

    public hasExpired(nowMs: number): boolean {
        return [...this.expiriesMs.values()].some((expiryMs) => expiryMs <= nowMs);
    }

    /** People share and archive the folders of runs. */
    public remove(): void {
        this.troubles = [];
        readdirSync(this.dir)
            .filter((name) => name.startsWith(CREDENTIAL_PREFIX))
            .forEach((name) => rmSync(join(this.dir, name)));
    }
}

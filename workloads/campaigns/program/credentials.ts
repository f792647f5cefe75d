/** Credentials that tasks fetch. They are no part of a run's identity, and may be renewed while it runs. */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod";
import { formatDuration } from "../../../common/wording";
import { writeText } from "../../../programs/service/files";
import { messageOf } from "../../../programs/service/process";
import { remainingDays } from "./checks";
import { privateFolder } from "./folder";
import { readCredential } from "./handedOver";
import { type Campaign, projectOf, type TaskCredential } from "./settings";

/** Tokens often live for only an hour. */
const DEFAULT_HOURS = { proxy: 1, token: 5 / 60 };

const copiesFolder = (campaign: Campaign): string => join(privateFolder(campaign), "credentials");

export const credentialCopy = (campaign: Campaign, { variable }: TaskCredential): string =>
    join(copiesFolder(campaign), variable);

const isProxy = (text: string): boolean => text.includes("-----BEGIN CERTIFICATE-----");

/** Seconds since 1970; undefined for anything but a JSON Web Token that expires. */
function parseTokenExpiry(text: string): number | undefined {
    const payload = /^[\w-]+\.([\w-]+)\.[\w-]+$/.exec(text.trim())?.[1] ?? "";
    try {
        return z.object({ exp: z.number() }).parse(JSON.parse(Buffer.from(payload, "base64url").toString())).exp;
    } catch {
        // The parser's message would quote the secret.
        return undefined;
    }
}

function remainingHours(text: string, nowMs: number): number {
    if (isProxy(text)) return remainingDays(text, nowMs) * 24;
    const expirySec = parseTokenExpiry(text);
    if (expirySec === undefined)
        throw new Error("it is neither a proxy in PEM format nor a JSON Web Token with an expiry");
    return (expirySec - nowMs / 1000) / 3600;
}

/** The checked copies that each task fetches when it starts. */
export class CredentialCopies {
    /** Results of the last {@link refresh}. */
    public troubles: readonly string[] = [];
    public hasExpired = false;
    private readonly expiriesMs = new Map<string, number>();

    public refresh(campaign: Campaign, nowMs: number): void {
        const { credentials = [] } = campaign.work;
        this.troubles = credentials.flatMap((credential) => this.copy(campaign, credential, nowMs) ?? []);
        this.hasExpired = credentials.some(({ variable }) => (this.expiriesMs.get(variable) ?? Infinity) <= nowMs);
    }

    /** An unusable file, such as one that is being rewritten, does not replace the last copy. @returns the trouble with it */
    private copy(campaign: Campaign, credential: TaskCredential, nowMs: number): string | undefined {
        const { file, variable } = credential;
        try {
            if (campaign.passwordFile === undefined) throw new Error("tasks need a password to fetch it");
            const text = readCredential(projectOf(campaign), file);
            const remaining = remainingHours(text, nowMs);
            if (remaining <= 0) return `${file} has expired; renew it`;
            mkdirSync(copiesFolder(campaign), { recursive: true, mode: 0o700 });
            writeText(credentialCopy(campaign, credential), text, 0o600);
            this.expiriesMs.set(variable, nowMs + remaining * 3_600_000);
            const hours = credential.hours ?? DEFAULT_HOURS[isProxy(text) ? "proxy" : "token"];
            return remaining < hours
                ? `${file} expires in less than ${formatDuration(hours * 3600)}; renew it`
                : undefined;
        } catch (error) {
            return `${file} cannot be used as a credential: ${messageOf(error)}`;
        }
    }

    /** People share and archive the folders of campaigns. */
    public remove(campaign: Campaign): void {
        this.troubles = [];
        rmSync(copiesFolder(campaign), { recursive: true, force: true });
    }
}

/** The store asks its deliveries and campaigns, so that none of them needs the right to write to it. */
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import * as z from "zod";
import { sendRequest } from "../../../../clients/http/request";
import { type Comparison, comparisonPath, comparisonSchema } from "../../../../clients/releases/comparison";
import { verdictSchema } from "../../../../clients/releases/ledger";
import { createTicket, fetchSigned } from "../../../../clients/releases/signature";
import type { Verdict } from "../../../../clients/releases/types";
import { toLink } from "../../../../programs/pages/pageFiles";
import { type Release, releaseSchema } from "../delivery/release";
import type { StoreConfig } from "../settings";

export interface Part {
    readonly kind: "delivery" | "validation" | "production";
    readonly name: string;
    /** Of its page. */
    readonly url: string;
    /** Of a validation. */
    readonly build?: string;
}

export const partId = ({ kind, name }: Pick<Part, "kind" | "name">): string => `${kind}-${name}`;

const servedSchema = z.object({
    format: z.string(),
    build: z.string(),
    runs: z.array(z.string()),
    latest: z.string().optional(),
    ordered: z.string().optional(),
});

const deliverySchema = z.object({
    troubles: z.array(z.string()),
    items: z.array(
        z.object({
            run: z.string(),
            format: z.string(),
            state: z.string(),
            detail: z.string(),
            sha256: z.string().optional(),
        }),
    ),
    served: z.array(servedSchema, { error: "the delivery has not scanned its files yet" }),
});

export type DeliveryReport = z.output<typeof deliverySchema>;

/** @throws {Error} if the list of productions cannot be read */
export function listParts({ deliveries = {}, chains = {}, productionsFile }: PartsConfig): Part[] {
    const productions =
        productionsFile === undefined
            ? {}
            : z.record(z.string(), z.string()).parse(JSON.parse(readFileSync(productionsFile, "utf8")));
    const toParts = (kind: Part["kind"], urls: Readonly<Record<string, string>>, build?: string): Part[] =>
        Object.entries(urls).map(([name, url]) => ({ kind, name, url, build }));
    return [
        ...toParts("delivery", deliveries),
        ...Object.entries(chains).flatMap(([build, { validations }]) => toParts("validation", validations, build)),
        ...toParts("production", productions),
    ];
}

export type PartsConfig = Pick<StoreConfig, "deliveries" | "chains" | "productionsFile" | "keysDir">;

export const keyFileOf = (id: string, { keysDir }: PartsConfig): string | undefined => keysDir && join(keysDir, id);

const SILENCE_MS = 20_000;

export class PartClient {
    public constructor(
        private readonly part: Part,
        private readonly config: PartsConfig,
    ) {}

    private async ask<T>(subject: string, schema: z.ZodType<T>): Promise<T> {
        const keyFile = keyFileOf(partId(this.part), this.config);
        const answer = schema.safeParse(await fetchSigned(`${this.part.url}${subject}.json`, { subject, keyFile }));
        if (answer.success) return answer.data;
        throw new Error(answer.error.issues[0]?.message);
    }

    public readDelivery(): Promise<DeliveryReport> {
        return this.ask("status", deliverySchema);
    }

    /** All that a delivery has, with the packages. */
    public readReleases(): Promise<Release[]> {
        return this.ask("releases", z.array(releaseSchema));
    }

    /** By run. */
    public async readVerdicts(): Promise<Record<string, Verdict>> {
        const verdicts = Object.entries(await this.ask("verdicts", z.record(z.string(), verdictSchema)));
        return Object.fromEntries(
            verdicts.map(([run, one]) => [run, { ...one, url: toLink(`${this.part.url}runs/${run}/`) }]),
        );
    }

    private locateComparison(run: string): { url: string; keyFile: string; ticket: string } {
        const keyFile = keyFileOf(partId(this.part), this.config);
        if (keyFile === undefined) throw new Error("the store has no key for this validation");
        const path = comparisonPath(run);
        return { url: new URL(path, this.part.url).href, keyFile, ticket: createTicket(keyFile, path) };
    }

    public async readComparison(run: string): Promise<Comparison> {
        const { url, keyFile, ticket } = this.locateComparison(run);
        return comparisonSchema.parse(await fetchSigned(url, { subject: comparisonPath(run), keyFile }, { ticket }));
    }

    public async openComparedFile(run: string, name: string): Promise<IncomingMessage> {
        const { url, ticket } = this.locateComparison(run);
        const response = await sendRequest(`${url}${encodeURIComponent(name)}?ticket=${ticket}`, {}, SILENCE_MS);
        if (response.statusCode !== 200) throw new Error(`it answers HTTP ${response.resume().statusCode}`);
        return response;
    }

    /** @returns undefined while a production has no run */
    public async readUse(): Promise<string | undefined> {
        return (await this.ask("use", z.object({ run: z.string().optional() }))).run;
    }
}

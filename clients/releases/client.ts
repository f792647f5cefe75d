/** Asks the build store about published runs. */
import { firstLine, UsageError, UserError } from "../../common/errors";
import { requestText, toSecureUrl } from "../http/request";
import type { Route } from "../ssh/connection";
import type { BuildLedger } from "./ledger";
import type { Authorship, PublishedRun, ReleaseAction } from "./types";

const SILENCE_MS = 20_000;

/** A run's name, or a tag of a build. */
export type Subject = { readonly run: string } | { readonly build: string; readonly tag: string };

export class ReleasesClient {
    /**
     * @param url of the store's page
     * @param ca certificates of the site's authority, PEM. @default - plain HTTP
     */
    public constructor(
        private readonly url: string,
        private readonly route?: Route,
        private readonly ca?: string,
    ) {}

    private async request(method: string, path: string, headers = {}): Promise<{ status: number; text: string }> {
        const { route, ca } = this;
        const url = `${toSecureUrl(this.url, ca).replace(/\/$/, "")}/${path}`;
        try {
            const { response, text } = await requestText(url, { method, headers, route, ca }, SILENCE_MS);
            return { status: response.statusCode ?? 0, text: text.trim() };
        } catch (error) {
            throw new UserError(`the build store at ${this.url} cannot be reached: ${firstLine(error)}`);
        }
    }

    private async read<T>(path: string): Promise<T | undefined> {
        const { status, text } = await this.request("GET", `releases/${path}`);
        if (status === 404) return undefined;
        if (status !== 200) throw new UserError(`the build store at ${this.url} answers HTTP ${status}`);
        return JSON.parse(text) as T;
    }

    /** @returns the newest first */
    public async listRuns(build: string): Promise<PublishedRun[]> {
        const runs = await this.read<PublishedRun[]>(`${encodeURIComponent(build)}.json`);
        if (runs !== undefined) return runs;
        throw new UserError(`the build store at ${this.url} is too old for this\n  fix: run \`pulumi-mesos up\` first`);
    }

    /** @returns undefined from a store up to version 1.3 */
    public readLedger(build: string): Promise<BuildLedger | undefined> {
        return this.read(`${encodeURIComponent(build)}/ledger.json`);
    }

    private async post(
        path: string,
        parameters: Record<string, string>,
        token: string,
    ): Promise<{ isAccepted: boolean; text: string }> {
        const query = new URLSearchParams(parameters).toString();
        const { status, text } = await this.request("POST", `releases/${path}?${query}`, {
            Authorization: `Bearer ${token}`,
        });
        if (status === 200 || status === 409) return { isAccepted: status === 200, text };
        if (status === 401)
            throw new UserError("the build store refuses the stack's token\n  fix: run `pulumi-mesos up --refresh`");
        throw status === 404 ? new UsageError(text) : new UserError(`the build store answers HTTP ${status}: ${text}`);
    }

    /**
     * @returns whether the action applies, and the store's sentences about it
     * @throws {UsageError} if the store does not know the subject
     */
    public decide(
        subject: Subject,
        { kind, by, reason }: Omit<Authorship, "at"> & { readonly kind: ReleaseAction },
        token: string,
    ): Promise<{ isAccepted: boolean; text: string }> {
        if ("run" in subject) return this.post(`${encodeURIComponent(subject.run)}/${kind}`, { by, reason }, token);
        return this.post(`${encodeURIComponent(subject.build)}/${kind}`, { by, reason, tag: subject.tag }, token);
    }

    /** Ends a hold of the chain. @returns the store's sentences */
    public async resume(by: string, token: string): Promise<string> {
        return (await this.post("resume", { by }, token)).text;
    }
}

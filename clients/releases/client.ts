/** Asks the build store about published runs. */
import { firstLine, UsageError, UserError } from "../../common/errors";
import { requestText } from "../http/request";
import type { Route } from "../ssh/connection";
import type { Decision, PublishedRun } from "./types";

const SILENCE_MS = 20_000;

export class ReleasesClient {
    /** @param url of the store's page */
    public constructor(
        private readonly url: string,
        private readonly route?: Route,
    ) {}

    private async request(method: string, path: string, headers = {}): Promise<{ status: number; text: string }> {
        const url = `${this.url.replace(/\/$/, "")}/${path}`;
        try {
            const { response, text } = await requestText(url, { method, headers, route: this.route }, SILENCE_MS);
            return { status: response.statusCode ?? 0, text: text.trim() };
        } catch (error) {
            throw new UserError(`the build store at ${this.url} cannot be reached: ${firstLine(error)}`);
        }
    }

    /** @returns the newest first; undefined from a store up to version 1.2 */
    public async listRuns(build: string): Promise<PublishedRun[] | undefined> {
        const { status, text } = await this.request("GET", `releases/${encodeURIComponent(build)}.json`);
        if (status === 404) return undefined;
        if (status !== 200) throw new UserError(`the build store at ${this.url} answers HTTP ${status}`);
        return JSON.parse(text) as PublishedRun[];
    }

    /** @returns whether the decision applies, and the store's sentences about it */
    public async decide(
        run: string,
        { kind, by, reason }: Omit<Decision, "at">,
        token: string,
    ): Promise<{ isAccepted: boolean; text: string }> {
        const path = `releases/${encodeURIComponent(run)}/${kind}?${new URLSearchParams({ by, reason }).toString()}`;
        const { status, text } = await this.request("POST", path, { Authorization: `Bearer ${token}` });
        if (status === 200 || status === 409) return { isAccepted: status === 200, text };
        if (status === 401)
            throw new UserError("the build store refuses the stack's token\n  fix: run `pulumi-mesos up --refresh`");
        throw status === 404 ? new UsageError(text) : new UserError(`the build store answers HTTP ${status}: ${text}`);
    }
}

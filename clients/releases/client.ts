/** Asks the build store about published runs. */
import { firstLine, UsageError, UserError } from "../../common/errors";
import { requestText, toSecureUrl } from "../http/request";
import type { Route } from "../ssh/connection";
import type { BuildLedger } from "./ledger";
import type { Authorship, ReleaseAction } from "./types";

const SILENCE_MS = 20_000;

/** A run's name, or a tag of a build. */
export type Subject = { readonly run: string } | { readonly build: string; readonly tag: string };

export interface StoreAnswer {
    /** `unconfirmed`: the store could not save it in ZooKeeper. */
    readonly outcome: "confirmed" | "refused" | "unconfirmed";
    /** The store's sentences about it. */
    readonly text: string;
}

const OUTCOMES: Readonly<Record<number, StoreAnswer["outcome"]>> = {
    200: "confirmed",
    409: "refused",
    503: "unconfirmed",
};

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

    public async readLedger(build: string): Promise<BuildLedger> {
        const { status, text } = await this.request("GET", `releases/${encodeURIComponent(build)}/ledger.json`);
        if (status !== 200) throw new UserError(`the build store at ${this.url} answers HTTP ${status}`);
        return JSON.parse(text) as BuildLedger;
    }

    private async post(path: string, parameters: Record<string, string>, token: string): Promise<StoreAnswer> {
        const query = new URLSearchParams(parameters).toString();
        const { status, text } = await this.request("POST", `releases/${path}?${query}`, {
            Authorization: `Bearer ${token}`,
        });
        const outcome = OUTCOMES[status];
        if (outcome !== undefined) return { outcome, text };
        if (status === 401)
            throw new UserError("the build store refuses the stack's token\n  fix: run `pulumi-mesos up --refresh`");
        throw status === 404 ? new UsageError(text) : new UserError(`the build store answers HTTP ${status}: ${text}`);
    }

    /** @throws {UsageError} if the store does not know the subject */
    public decide(
        subject: Subject,
        { kind, by, reason }: Omit<Authorship, "at"> & { readonly kind: ReleaseAction },
        token: string,
    ): Promise<StoreAnswer> {
        if ("run" in subject) return this.post(`${encodeURIComponent(subject.run)}/${kind}`, { by, reason }, token);
        return this.post(`${encodeURIComponent(subject.build)}/${kind}`, { by, reason, tag: subject.tag }, token);
    }

    /** Ends a hold of the chain. */
    public resume(by: string, token: string): Promise<StoreAnswer> {
        return this.post("resume", { by }, token);
    }
}

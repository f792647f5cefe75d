/**
 * Comments of one pull request on GitHub and one merge request on GitLab, kept as their servers do: paths, pages, rights, status
 * codes and limits are those of docs.github.com/rest/issues/comments and docs.gitlab.com/api/notes; anything else is 404.
 */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

export interface Kept {
    readonly id: number;
    body: string;
    readonly owner: string;
    /** GitLab counts such a note when it cuts pages, and then leaves it out. */
    readonly isHidden?: boolean;
}

/** Characters; GitHub answers 422 to a longer one. */
const mostCharacters = { github: 65_536, gitlab: 1_000_000 } as const;

const paths = {
    github: /^\/repos\/site\/mesos\/issues\/(?:7\/comments|comments\/(\d+))$/,
    gitlab: /^\/projects\/(?:site%2Fmesos|42)\/merge_requests\/7\/notes(?:\/(\d+))?$/,
} as const;

async function read(request: IncomingMessage): Promise<string> {
    let text = "";
    for await (const chunk of request) text += String(chunk);
    return text;
}

const withAuthor = (comment: Kept, login = "github-actions[bot]"): object =>
    comment.owner === "pipeline"
        ? { ...comment, user: { login }, author: { id: 1 } }
        : { ...comment, user: { login: comment.owner }, author: { id: 2 } };

export class FakeForge {
    public kept: Kept[] = [];
    /** E.g. `GET /repos/site/mesos/issues/7/comments`. */
    public asked: string[] = [];
    /** How many answers from now on are 502. */
    public troubles = 0;
    public token = "t0ken";
    /** Whose token it is on GitHub. @default - a workflow's */
    public login: string | undefined;
    /** Once the request is merged: the commit on the default branch, and the last one of the request. */
    public merged: { readonly commit: string; readonly head: string } | undefined;
    private readonly server = createServer((request, response) => void this.answer(request, response));

    /** @returns where it listens */
    public async start(): Promise<string> {
        await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
        return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
    }

    public stop(): Promise<void> {
        return new Promise((resolve) => void this.server.close(() => resolve()));
    }

    /** Who the token is, the roles of users, and the requests of a commit. The user `maintainer` is one. */
    private lookUp(path: string): object | undefined {
        if (path === "/user") return { id: 1, login: this.login };
        const user = /^\/repos\/site\/mesos\/collaborators\/(\w+)\/permission$/.exec(path)?.[1];
        if (user !== undefined) return { permission: "write", role_name: user === "maintainer" ? "maintain" : "write" };
        const { commit = "", head: sha } = this.merged ?? {};
        if (path === `/repos/site/mesos/commits/${commit}/pulls`)
            return [{ number: 7, merged_at: "2026-01-01T00:00:00Z", head: { sha } }];
        if (path === `/projects/42/repository/commits/${commit}/merge_requests`)
            return [{ iid: 7, state: "merged", sha }];
        return /\/commits\/\w+\/(pulls|merge_requests)$/.test(path) ? [] : undefined;
    }

    private async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
        const text = await read(request);
        const { pathname, searchParams } = new URL(request.url ?? "", "http://x");
        const { method = "", headers } = request;
        this.asked.push(`${method} ${pathname}`);
        const say = (status: number, body: unknown): void =>
            void response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
        const kind =
            pathname.startsWith("/repos/") || (pathname === "/user" && "authorization" in headers)
                ? "github"
                : "gitlab";
        const found = this.lookUp(pathname);
        if (found === undefined && !paths[kind].test(pathname)) return say(404, { message: "Not Found" });
        const token = kind === "github" ? headers.authorization?.replace("Bearer ", "") : headers["private-token"];
        if (token !== this.token) return say(401, { message: "Bad credentials" });
        if (this.troubles-- > 0) return say(502, { message: "Server Error" });
        if (kind === "github" && pathname === "/user" && this.login === undefined)
            return say(403, { message: "Resource not accessible by integration" });
        if (found !== undefined) return say(200, found);
        const id = paths[kind].exec(pathname)?.[1];
        if (method === "GET" && id === undefined) {
            const [page, size] = [Number(searchParams.get("page")), Number(searchParams.get("per_page"))];
            if (kind === "gitlab") response.setHeader("X-Next-Page", page * size < this.kept.length ? page + 1 : "");
            const shown = this.kept.slice((page - 1) * size, page * size).filter(({ isHidden }) => isHidden !== true);
            return say(
                200,
                shown.map((comment) => withAuthor(comment, this.login)),
            );
        }
        const { body } = JSON.parse(text) as { body: string };
        if (body.length > mostCharacters[kind])
            return say(422, { message: `Body is too long (maximum is ${mostCharacters[kind]} characters)` });
        if (method === "POST" && id === undefined) {
            this.kept.push({ id: this.kept.length + 1, body, owner: "pipeline" });
            return say(201, this.kept.at(-1));
        }
        if (method !== (kind === "github" ? "PATCH" : "PUT")) return say(404, { message: "Not Found" });
        const one = this.kept.find((comment) => comment.id === Number(id));
        if (one === undefined) return say(404, { message: "Not Found" });
        one.body = body;
        say(200, one);
    }
}

/** Comments on pull requests on GitHub and on merge requests on GitLab, through their REST APIs. */
import {
    type Connection,
    connectToGithub,
    connectToGitlab,
    readList,
    RequestError,
    send,
    type Server,
} from "../../clients/forge/request";

interface Comment {
    readonly id: number;
    readonly body: string;
}

/** The comments on one request. */
export interface CommentThread {
    /** Those that the token's user has created, oldest first. A token may edit others too, but so can their authors. */
    listOwn(): Promise<readonly Comment[]>;
    create(body: string): Promise<void>;
    edit(id: number, body: string): Promise<void>;
}

/** A workflow's token belongs to no user, and may not ask for one. */
async function readGithubLogin(api: Connection): Promise<string> {
    try {
        return ((await send(api, "GET", "/user")) as { login: string }).login;
    } catch (error) {
        if (error instanceof RequestError && error.status === 403) return "github-actions[bot]";
        throw error;
    }
}

/** https://docs.github.com/rest/issues/comments */
export function openGithubThread(server: Server, repository: string, pull: string): CommentThread {
    const api = connectToGithub(server);
    const issues = `/repos/${repository}/issues`;
    const path = `${issues}/${pull}/comments`;
    return {
        async listOwn() {
            const login = await readGithubLogin(api);
            const comments = (await readList(api, path)) as (Comment & { user: { login: string } | null })[];
            return comments.filter(({ user }) => user !== null && user.login === login);
        },
        async create(body) {
            await send(api, "POST", path, { body });
        },
        async edit(id, body) {
            await send(api, "PATCH", `${issues}/comments/${id}`, { body });
        },
    };
}

/** https://docs.gitlab.com/api/notes */
export function openGitlabThread(server: Server, project: string, request: string): CommentThread {
    const api = connectToGitlab(server);
    const path = `/projects/${encodeURIComponent(project)}/merge_requests/${request}/notes`;
    return {
        async listOwn() {
            const { id } = (await send(api, "GET", "/user")) as { id: number };
            const notes = await readList(api, `${path}?sort=asc&order_by=created_at`);
            return (notes as (Comment & { author: { id: number } })[]).filter(({ author }) => author.id === id);
        },
        async create(body) {
            await send(api, "POST", path, { body });
        },
        async edit(id, body) {
            await send(api, "PUT", `${path}/${id}`, { body });
        },
    };
}

/** Cuts a page between lines and notes that it is incomplete. */
export function truncatePage(page: string, maxBytes: number): string {
    if (Buffer.byteLength(page) <= maxBytes) return page;
    const note = "\n\n_Cut off: too long for a comment._\n";
    let free = maxBytes - Buffer.byteLength(note);
    const lines = page.split("\n");
    const end = lines.findIndex((line) => (free -= Buffer.byteLength(line) + 1) < 0);
    return `${lines.slice(0, end).join("\n")}${note}`;
}

/** Edits the pipeline's own comment that begins with the mark, or creates it. @throws {RequestError} */
export async function putComment(thread: CommentThread, mark: string, body: string): Promise<"edited" | "made"> {
    const own = (await thread.listOwn()).find((comment) => comment.body.startsWith(mark));
    if (own !== undefined)
        try {
            await thread.edit(own.id, body);
            return "edited";
        } catch (error) {
            // Somebody may have deleted it meanwhile.
            if (!(error instanceof RequestError) || error.status !== 404) throw error;
        }
    await thread.create(body);
    return "made";
}

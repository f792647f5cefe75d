/** Comments on pull requests on GitHub and on merge requests on GitLab, through their REST APIs. */
import {
    type Connection,
    connectToGithub,
    connectToGitlab,
    maxPages,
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
    /** @param page counted from 1, oldest comments first; the page after the last is empty */
    list(page: number): Promise<readonly Comment[]>;
    create(body: string): Promise<void>;
    edit(id: number, body: string): Promise<void>;
}

/**
 * @param path of all comments
 * @param order the query that sorts them by age
 * @param editPath of one comment, without its id
 */
const openThread = (
    connection: Connection,
    path: string,
    order: string,
    editMethod: "PATCH" | "PUT",
    editPath: string,
): CommentThread => ({
    async list(page) {
        const answer = await send(connection, "GET", `${path}?${order}per_page=100&page=${page}`);
        const comments = Array.isArray(answer) ? (answer as { id: number; body: string | null }[]) : [];
        return comments.map(({ id, body }) => ({ id, body: body ?? "" }));
    },
    async create(body) {
        await send(connection, "POST", path, { body });
    },
    async edit(id, body) {
        await send(connection, editMethod, `${editPath}/${id}`, { body });
    },
});

/** https://docs.github.com/rest/issues/comments */
export function openGithubThread(server: Server, repository: string, pull: string): CommentThread {
    const issues = `/repos/${repository}/issues`;
    const comments = `${issues}/${pull}/comments`;
    return openThread(connectToGithub(server), comments, "", "PATCH", `${issues}/comments`);
}

/** https://docs.gitlab.com/api/notes */
export function openGitlabThread(server: Server, project: string, request: string): CommentThread {
    const notes = `/projects/${encodeURIComponent(project)}/merge_requests/${request}/notes`;
    return openThread(connectToGitlab(server), notes, "sort=asc&order_by=created_at&", "PUT", notes);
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

/** Edits the comment that begins with the mark, or creates it. @throws {RequestError} */
export async function putComment(thread: CommentThread, mark: string, body: string): Promise<"edited" | "made"> {
    for (let page = 1; page <= maxPages; page++) {
        const comments = await thread.list(page);
        if (comments.length === 0) break;
        for (const { id } of comments.filter((comment) => comment.body.startsWith(mark)))
            try {
                await thread.edit(id, body);
                return "edited";
            } catch (error) {
                // Somebody else has copied the page into a comment of their own.
                if (!(error instanceof RequestError) || ![403, 404].includes(error.status)) throw error;
            }
    }
    await thread.create(body);
    return "made";
}

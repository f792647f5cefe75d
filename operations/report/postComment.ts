/** Puts a page into the pull or merge request that this pipeline runs for. */
import { readFileSync } from "node:fs";
import type { Server } from "../../clients/forge/request";
import { UsageError } from "../../common/errors";
import { type CommentThread, openGithubThread, openGitlabThread, putComment, truncatePage } from "./commentThread";
import { formatMarkdown } from "./markdownText";
import { heading, paragraph } from "./pageBlocks";
import { defaultMaxBytes } from "./pageSize";
import { commentMark } from "./reportPage";

export function requireVariable(name: string): string {
    const value = process.env[name];
    if (value === undefined || value === "") throw new UsageError(`${name} is not set`);
    return value;
}

function readPullNumber(): string {
    const event = JSON.parse(readFileSync(requireVariable("GITHUB_EVENT_PATH"), "utf8")) as {
        pull_request?: { number?: number };
    };
    const number = event.pull_request?.number;
    if (number === undefined)
        throw new UsageError("the workflow does not run for a pull request, so there is nothing to comment on");
    return String(number);
}

export interface ForgeProject {
    readonly kind: "github" | "gitlab";
    readonly server: Server;
    readonly project: string;
}

/** The project that this pipeline runs for. */
export function readForgeProject(): ForgeProject {
    const gitlabUrl = process.env["CI_API_V4_URL"];
    if (gitlabUrl !== undefined && process.env["GITHUB_ACTIONS"] === undefined) {
        const server = { url: gitlabUrl, token: requireVariable("GITLAB_TOKEN") };
        return { kind: "gitlab", server, project: requireVariable("CI_PROJECT_ID") };
    }
    const url = process.env["GITHUB_API_URL"] ?? "https://api.github.com";
    const server = { url, token: requireVariable("GITHUB_TOKEN") };
    return { kind: "github", server, project: requireVariable("GITHUB_REPOSITORY") };
}

function openThread(pull: string | undefined): CommentThread {
    const { kind, server, project } = readForgeProject();
    return kind === "gitlab"
        ? openGitlabThread(server, project, pull ?? requireVariable("CI_MERGE_REQUEST_IID"))
        : openGithubThread(server, project, pull ?? readPullNumber());
}

/**
 * Writes or updates the one comment of a stack.
 *
 * @param pull number of the request. @default - that of the pipeline
 * @returns what was done
 * @throws {UsageError} when a variable of the pipeline is missing
 */
export function postComment(stack: string, page: string, pull?: string): Promise<string> {
    const mark = commentMark(stack);
    const text = page.startsWith(mark) ? page : `${mark}\n${page}`;
    return putComment(openThread(pull), mark, truncatePage(text, defaultMaxBytes));
}

/** Comments even if the preview does not start: otherwise the comment would keep the previous report. */
export async function commentOnFailure<T>(stack: string, work: () => Promise<T>, pull?: string): Promise<T> {
    try {
        return await work();
    } catch (error) {
        const page = [
            heading(2, `No preview of ${stack}`),
            paragraph("It did not start: see the log of the pipeline."),
        ];
        if (!(error instanceof UsageError)) await postComment(stack, formatMarkdown(page), pull);
        throw error;
    }
}

/** Puts a page into the pull or merge request that this pipeline runs for. */
import { readFileSync } from "node:fs";
import { UsageError } from "../commandLine";
import { type CommentThread, openGithubThread, openGitlabThread, putComment, truncatePage } from "./commentThread";
import { defaultMaxBytes } from "./pageSize";
import { commentMark } from "./renderMarkdown";

function requireVariable(name: string): string {
    const value = process.env[name];
    if (value === undefined || value === "") throw new UsageError(`${name} is not set`);
    return value;
}

function readPullNumber(): string {
    const event = JSON.parse(readFileSync(requireVariable("GITHUB_EVENT_PATH"), "utf8")) as {
        pull_request?: { number?: number };
    };
    const number = event.pull_request?.number;
    if (number === undefined) throw new UsageError("the workflow does not run for a pull request: use --pull NUMBER");
    return String(number);
}

function openThread(pull: string | undefined): CommentThread {
    const gitlabUrl = process.env["CI_API_V4_URL"];
    if (gitlabUrl !== undefined && process.env["GITHUB_ACTIONS"] === undefined) {
        const server = { url: gitlabUrl, token: requireVariable("GITLAB_TOKEN") };
        const request = pull ?? requireVariable("CI_MERGE_REQUEST_IID");
        return openGitlabThread(server, requireVariable("CI_PROJECT_ID"), request);
    }
    const url = process.env["GITHUB_API_URL"] ?? "https://api.github.com";
    const server = { url, token: requireVariable("GITHUB_TOKEN") };
    return openGithubThread(server, requireVariable("GITHUB_REPOSITORY"), pull ?? readPullNumber());
}

/**
 * Writes or updates the one comment of a stack.
 *
 * @param pull number of the request. @default - that of the pipeline
 * @returns what was done
 * @throws {UsageError} when a variable of the pipeline is missing
 */
export function postComment(stack: string, page: string, pull?: string): Promise<string> {
    const mark = commentMark(stack).source;
    const text = page.startsWith(mark) ? page : `${mark}\n${page}`;
    return putComment(openThread(pull), mark, truncatePage(text, defaultMaxBytes));
}

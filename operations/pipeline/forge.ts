/** What a pipeline asks GitHub or GitLab about its run. */
import { connectToGithub, connectToGitlab, readList, send } from "../../clients/forge/request";
import { UserError } from "../../common/errors";
import { openGithubThread, openGitlabThread } from "../report/commentThread";
import { type ForgeProject, readForgeProject, requireVariable } from "../report/postComment";

export interface MergedRequest {
    readonly number: string;
    /** The last commit of its branch. */
    readonly commit: string;
}

export interface Forge {
    /**
     * Whether a maintainer has started this run by hand, and so approves its inputs.
     * @throws {UserError} when somebody else has
     */
    isApproved(): Promise<boolean>;
    /** @param commit of the default branch */
    findMergedRequest(commit: string): Promise<MergedRequest | undefined>;
    /** The texts of the comments that a pipeline has created. */
    listOwnComments(request: string): Promise<string[]>;
}

interface GithubPull {
    readonly number: number;
    readonly merged_at: string | null;
    readonly head: { readonly sha: string };
}

function openGithub({ server, project }: ForgeProject): Forge {
    const api = connectToGithub(server);
    const root = `/repos/${project}`;
    return {
        // Everybody who can push a branch can also start a workflow.
        async isApproved() {
            if (process.env["GITHUB_EVENT_NAME"] !== "workflow_dispatch") return false;
            // The second is the one who repeats a run.
            for (const user of new Set(["GITHUB_ACTOR", "GITHUB_TRIGGERING_ACTOR"].map(requireVariable))) {
                const path = `${root}/collaborators/${encodeURIComponent(user)}/permission`;
                const { role_name: role } = (await send(api, "GET", path)) as { role_name: string };
                if (!["maintain", "admin"].includes(role))
                    throw new UserError(`${user} has the role "${role}", but only maintain and admin can approve`);
            }
            return true;
        },
        async findMergedRequest(commit) {
            const pulls = (await readList(api, `${root}/commits/${commit}/pulls`)) as GithubPull[];
            const pull = pulls.find((one) => one.merged_at !== null);
            return pull && { number: String(pull.number), commit: pull.head.sha };
        },
        async listOwnComments(request) {
            return (await openGithubThread(server, project, request).listOwn()).map(({ body }) => body);
        },
    };
}

function openGitlab({ server, project }: ForgeProject): Forge {
    const api = connectToGitlab(server);
    const root = `/projects/${encodeURIComponent(project)}`;
    const { CI_PIPELINE_SOURCE: source, CI_COMMIT_REF_PROTECTED: isProtected } = process.env;
    return {
        // Only those who may merge or push to a protected branch can start its pipeline.
        isApproved: () => Promise.resolve(source === "web" && isProtected === "true"),
        async findMergedRequest(commit) {
            const requests = (await readList(api, `${root}/repository/commits/${commit}/merge_requests`)) as {
                iid: number;
                state: string;
                sha: string;
            }[];
            const request = requests.find(({ state }) => state === "merged");
            return request && { number: String(request.iid), commit: request.sha };
        },
        async listOwnComments(request) {
            return (await openGitlabThread(server, project, request).listOwn()).map(({ body }) => body);
        },
    };
}

/** @throws {UsageError} when a variable of the pipeline is missing */
export function openForge(): Forge {
    const project = readForgeProject();
    return project.kind === "github" ? openGithub(project) : openGitlab(project);
}

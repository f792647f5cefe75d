/** https://docs.gitlab.com/api/merge_requests */
import * as z from "zod";
import {
    commitSchema,
    type CommitStatus,
    fitDescription,
    hasLogin,
    type PullRequest,
    type Repository,
    type StatusTarget,
} from "./pulls";
import { type Connection, connectToGitlab, readList, RequestError, send, type Server } from "./request";

const userSchema = z.object({ username: z.string() });

const requestSchema = z.object({
    iid: z.int(),
    /** Null while the source branch does not exist. */
    sha: commitSchema.nullable(),
    target_branch: z.string(),
    source_branch: z.string(),
    target_project_id: z.int(),
    source_project_id: z.int().nullable(),
    author: userSchema.nullable(),
    draft: z.boolean().default(false),
    updated_at: z.string(),
});

const memberSchema = userSchema.extend({ access_level: z.int() });
const noteSchema = z.object({ author: userSchema, body: z.string(), system: z.boolean() });

/** The lowest role that can push. */
const DEVELOPER = 30;

/** GitLab's own approvals name no commit, and may outlast a push. */
const approvalOf = ({ commit }: PullRequest): string => `check ${commit}`;

function readRequest(answer: unknown): PullRequest[] {
    const request = requestSchema.parse(answer);
    if (request.sha === null) return [];
    const pull = {
        number: request.iid,
        commit: request.sha,
        target: request.target_branch,
        origin: { project: request.source_project_id ?? undefined, branch: request.source_branch },
        author: request.author?.username ?? "",
        isFromMember: request.source_project_id === request.target_project_id,
        isDraft: request.draft,
        updatedAt: request.updated_at,
    };
    return [pull];
}

const pipelineSchema = z.object({
    id: z.int(),
    project_id: z.int(),
    sha: commitSchema,
    ref: z.string(),
    /** `external`: it was made for statuses. */
    source: z.string().nullish(),
});
type Pipeline = z.infer<typeof pipelineSchema>;

const STATES = {
    pending: "pending",
    running: "running",
    passed: "success",
    failed: "failed",
    error: "failed",
    cancelled: "canceled",
};

/** The fields of a request that select a pipeline. */
interface Address {
    readonly projectPath: string;
    readonly sha: string;
    readonly ref: string;
    readonly pipelineId?: number;
}

const isOutOfReach = (error: unknown): boolean => error instanceof RequestError && [403, 404].includes(error.status);

async function sendStatus(connection: Connection, address: Address, status: CommitStatus): Promise<void> {
    try {
        await send(connection, "POST", `${address.projectPath}/statuses/${address.sha}`, {
            state: STATES[status.state],
            name: status.context,
            description: fitDescription(status.description),
            target_url: status.url,
            ref: address.ref,
            pipeline_id: address.pipelineId,
        });
    } catch (error) {
        // GitLab refuses a state that the status has already reached.
        if (!(error instanceof RequestError && error.message.includes("Cannot transition status"))) throw error;
    }
}

/** A pipeline for merged results runs on a merge of the commit into the target. */
async function isOfCommit(connection: Connection, pipeline: Pipeline, commit: string): Promise<boolean> {
    if (pipeline.sha === commit) return true;
    if (!/^refs\/merge-requests\/\d+\/(merge|train)$/.test(pipeline.ref)) return false;
    const merge = await send(connection, "GET", `/projects/${pipeline.project_id}/repository/commits/${pipeline.sha}`);
    return z
        .object({ parent_ids: z.array(z.string()) })
        .parse(merge)
        .parent_ids.includes(commit);
}

/** @returns the pipeline by which the commit is judged, and one of the project's own that it hides */
async function findPipelines(
    connection: Connection,
    projectPath: string,
    { number, commit }: PullRequest,
): Promise<{ shown?: Pipeline; hidden?: Pipeline }> {
    const path = `${projectPath}/merge_requests/${number}`;
    const request = z.object({ head_pipeline: pipelineSchema.nullish() }).parse(await send(connection, "GET", path));
    const head = request.head_pipeline ?? undefined;
    const shown = head !== undefined && (await isOfCommit(connection, head, commit)) ? head : undefined;
    if (shown !== undefined && shown.source !== "external") return { shown };
    // The head follows a push with a delay. The list is in the order in which GitLab chooses it.
    const all = z.array(pipelineSchema).parse(await readList(connection, `${path}/pipelines`));
    const own = all.filter(({ source }) => source !== "external");
    const [newest] = own;
    const isCurrent = newest !== undefined && (await isOfCommit(connection, newest, commit));
    const found = isCurrent ? newest : own.find(({ sha }) => sha === commit);
    return shown === undefined ? { shown: found ?? all.find(({ sha }) => sha === commit) } : { shown, hidden: found };
}

function addressOf({ commit, origin }: PullRequest, pipeline: Pipeline | undefined): Address | undefined {
    if (pipeline !== undefined) {
        const { project_id: project, sha, ref, id } = pipeline;
        return { projectPath: `/projects/${project}`, sha, ref, pipelineId: id };
    }
    // Without a pipeline there is nothing to hide, and the request shows the one that is made for its branch.
    if (origin.project === undefined) return undefined;
    return { projectPath: `/projects/${origin.project}`, sha: commit, ref: origin.branch };
}

/**
 * On GitLab a status is a job of a pipeline, and a merge request is judged by its head pipeline alone. A status that matches no
 * pipeline in commit and ref makes a new one, which can become the head (GitLab's app/services/ci/create_commit_status_service.rb).
 * @param projectPath of the target project in the API
 */
async function findGitlabTarget(connection: Connection, projectPath: string, pull: PullRequest): Promise<StatusTarget> {
    const { shown, hidden } = await findPipelines(connection, projectPath, pull);
    const address = addressOf(pull, shown);
    return {
        id: shown === undefined ? `request ${pull.number}` : `pipeline ${shown.id}`,
        warning:
            hidden &&
            `shows a pipeline that has only commit statuses, and that hides the request's own pipeline ${hidden.id}; run a new pipeline for the request`,
        async post(status) {
            if (address !== undefined)
                try {
                    await sendStatus(connection, address, status);
                    return true;
                } catch (error) {
                    if (!isOutOfReach(error)) throw error;
                }
            // The token cannot write to a fork or a protected branch. This ref is no source branch, so the head stays.
            const ref = `refs/merge-requests/${pull.number}/head`;
            await sendStatus(connection, { projectPath, sha: pull.commit, ref }, status);
            return false;
        },
    };
}

/** @param project its path, such as `GROUP/NAME` */
export function openGitlabRepository(server: Server, project: string): Repository {
    const connection = connectToGitlab(server);
    const path = `/projects/${encodeURIComponent(project)}`;
    const isDeveloper = async (login: string): Promise<boolean> => {
        const answer = await readList(connection, `${path}/members/all?query=${encodeURIComponent(login)}`);
        return z
            .array(memberSchema)
            .parse(answer)
            .some((member) => member.username === login && member.access_level >= DEVELOPER);
    };
    return {
        async listPulls() {
            return (
                await readList(connection, `${path}/merge_requests?state=opened&order_by=created_at&sort=asc`)
            ).flatMap(readRequest);
        },
        async isApproved(pull, trustedUsers) {
            const notes = z
                .array(noteSchema)
                .parse(await readList(connection, `${path}/merge_requests/${pull.number}/notes`));
            const approvals = notes.filter(({ system, body }) => !system && body.trim() === approvalOf(pull));
            for (const login of new Set([pull.author, ...approvals.map(({ author }) => author.username)]))
                if (hasLogin(trustedUsers, login) || (await isDeveloper(login))) return true;
            return false;
        },
        describeApproval: (pull) => `Starts when a developer comments: ${approvalOf(pull)}`,
        findStatusTarget: (pull) => findGitlabTarget(connection, path, pull),
    };
}

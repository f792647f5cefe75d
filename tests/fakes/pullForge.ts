/**
 * Pull requests and commit statuses of the repository `site/app`, as GitHub and as GitLab. Answers are recorded ones with other values.
 * GitLab's rules for statuses are those of its create_commit_status_service.rb; GitHub's limit is from a recorded refusal.
 */
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { startHttpServer } from "../../programs/service/httpServer";
import { answer, createRoutes, type HttpContext, readPath, readQuery } from "../../programs/service/routes";
import recorded from "./recordedForges.json";

export interface FakePull {
    number: number;
    commit: string;
    /** Only "member" is one. Every pull request comes from a fork. */
    author: string;
    target?: string;
    draft?: boolean;
    approvals?: { by: string; commit: string; state?: string }[];
}

export interface FakePipeline {
    id: number;
    project_id: number;
    sha: string;
    ref: string;
    source: string;
    /** Of the commit, for merged results. */
    parents?: string[];
}

export const FORK = 25840586;
export const PROJECT = 1;
export const BRANCH = "one-more-branch";
const STATES = {
    github: ["pending", "success", "failure", "error"],
    gitlab: ["pending", "running", "success", "failed", "canceled"],
};

const associationOf = (login: string) => (login === "member" ? "MEMBER" : "CONTRIBUTOR");
const updatedAt = ({ approvals = [] }: FakePull) => new Date(approvals.length * 1000).toISOString();

function asGithub(pull: FakePull): object {
    const { number, commit, author, target = "main", draft = false } = pull;
    const [, model] = recorded.github.pulls;
    const changes = {
        number,
        draft,
        user: { login: author },
        author_association: associationOf(author),
        updated_at: updatedAt(pull),
    };
    return { ...model, ...changes, head: { ...model?.head, sha: commit }, base: { ...model?.base, ref: target } };
}

function asGitlab(pull: FakePull): object {
    const { number, commit, author, target = "main", draft = false } = pull;
    const changes = {
        iid: number,
        sha: commit,
        draft,
        author: { username: author },
        target_branch: target,
        updated_at: updatedAt(pull),
    };
    return { ...recorded.gitlab.pulls[0], state: "opened", ...changes };
}

export class PullForge {
    /** "recorded": the lists exactly as they were recorded. */
    public pulls: FakePull[] | "recorded" = [];
    public statuses: Record<string, string>[] = [];
    public requests: string[] = [];
    public token = "forge-t0ken";
    public mayWriteToFork = true;
    /** GitLab's, the oldest first. */
    public pipelines: FakePipeline[] = [];
    /** The head pipeline of each merge request, by its number. */
    public heads = new Map<number, FakePipeline>();
    /** Replaces the next answer. */
    public nextRefusal: Response | undefined;
    private server: Server | undefined;

    public async start(host = "127.0.0.1"): Promise<string> {
        const routes = createRoutes().all("*", async (c) => {
            const [status, body] = await this.answer(c);
            const refusal = this.nextRefusal;
            this.nextRefusal = undefined;
            return refusal ?? answer("application/json", JSON.stringify(body), status);
        });
        this.server = await startHttpServer({ host, port: 0 }, routes);
        return `http://${host}:${(this.server.address() as AddressInfo).port}`;
    }

    public stop(): void {
        this.server?.close().closeAllConnections();
    }

    public statusOf(commit: string): Record<string, string> | undefined {
        return this.statuses.filter((status) => status["commit"] === commit).at(-1);
    }

    /** Starts a pipeline of the project's own CI, which becomes the request's head. */
    public runPipeline(number: number, pipeline: Pick<FakePipeline, "sha"> & Partial<FakePipeline>): FakePipeline {
        const usual = { project_id: PROJECT, ref: `refs/merge-requests/${number}/head`, source: "merge_request_event" };
        const started = { id: this.pipelines.length + 1, ...usual, ...pipeline };
        this.pipelines.push(started);
        this.heads.set(number, started);
        return started;
    }

    /** The state of the last status in a request's head pipeline. */
    public shownIn(number: number): string | undefined {
        const id = String(this.heads.get(number)?.id);
        return this.statuses.filter(({ pipeline }) => pipeline === id).at(-1)?.["state"];
    }

    private async answer(c: HttpContext): Promise<[number, unknown]> {
        const [method, path, query, headers] = [c.req.method, readPath(c), readQuery(c), c.req.header()];
        this.requests.push(`${method} ${path}`);
        const kind = path.startsWith("/repos/") ? "github" : "gitlab";
        const token = kind === "github" ? headers["authorization"]?.replace("Bearer ", "") : headers["private-token"];
        if (token !== this.token) return [401, { message: "Unauthorized" }];
        const [, project = "", commit] =
            new RegExp(`^/\\w+/(site/app|${PROJECT}|${FORK})/statuses/(\\w{40})$`).exec(path) ?? [];
        if (method === "POST" && commit !== undefined)
            return this.addStatus(kind, { ...(JSON.parse(await c.req.text()) as object), project, commit });
        const [, number] = /\/merge_requests\/(\d+)$/.exec(path) ?? [];
        if (number !== undefined) return [200, { head_pipeline: this.heads.get(Number(number)) ?? null }];
        const merge = this.pipelines.find(({ sha }) => path.endsWith(`/repository/commits/${sha}`));
        if (merge !== undefined) return [200, { parent_ids: merge.parents ?? [] }];
        const list = this.list(path);
        const [page, size] = [Number(query.get("page") ?? 1), Number(query.get("per_page") ?? 20)];
        return list === undefined ? [404, { message: "Not Found" }] : [200, list.slice((page - 1) * size, page * size)];
    }

    private list(path: string): object[] | undefined {
        if (this.pulls === "recorded") return path.endsWith("/pulls") ? recorded.github.pulls : recorded.gitlab.pulls;
        const { approvals = [] } = this.pulls.find(({ number }) => path.includes(`/${number}/`)) ?? {};
        const { member, note } = recorded.gitlab;
        const lists: Record<string, object[]> = {
            "/repos/site/app/pulls": this.pulls.map(asGithub),
            "/repos/site/app/pulls/N/reviews": approvals.map(({ by, commit, state = "APPROVED" }) => ({
                ...recorded.github.review,
                ...{ user: { login: by }, author_association: associationOf(by), commit_id: commit, state },
            })),
            "/projects/site/app/merge_requests": this.pulls.map(asGitlab),
            "/projects/site/app/merge_requests/N/notes": approvals.map(({ by, commit }) => ({
                ...note,
                author: { username: by },
                body: `check ${commit}`,
            })),
            "/projects/site/app/merge_requests/N/pipelines": this.pipelines
                .filter(({ ref, source }) =>
                    source === "merge_request_event" ? path.includes(`/${ref.split("/")[2]}/`) : ref === BRANCH,
                )
                .reverse(),
            "/projects/site/app/members/all": [
                { ...member, username: "member" },
                { ...member, username: "guest", access_level: 10 },
            ],
        };
        return lists[path.replace(/\/\d+\//, "/N/")];
    }

    /** A status that matches no pipeline makes one. That of a source branch becomes the head of its requests. */
    private selectPipeline({ project, commit = "", ref = "", pipeline_id: wanted }: Record<string, string>) {
        const fields = { project_id: project === "site/app" ? PROJECT : Number(project), sha: commit, ref };
        let pipeline = this.pipelines
            .filter((one) => one.project_id === fields.project_id && one.sha === commit && one.ref === ref)
            .filter(({ id }) => wanted === undefined || id === Number(wanted))
            .at(-1);
        if (pipeline === undefined && wanted !== undefined) return undefined;
        if (pipeline === undefined) {
            pipeline = { id: this.pipelines.length + 1, ...fields, source: "external" };
            this.pipelines.push(pipeline);
        }
        for (const pull of this.pulls === "recorded" ? [] : this.pulls)
            if (ref === BRANCH && pull.commit === commit) this.heads.set(pull.number, pipeline);
        return String(pipeline.id);
    }

    private addStatus(kind: keyof typeof STATES, status: Record<string, string>): [number, unknown] {
        const { state = "", description = "", project } = status;
        if (!STATES[kind].includes(state) || description.length > 140) return [kind === "github" ? 422 : 400, {}];
        if (project === String(FORK) && !this.mayWriteToFork) return [403, { message: "403 Forbidden" }];
        const pipeline = kind === "gitlab" ? this.selectPipeline(status) : "";
        if (pipeline === undefined) return [404, { message: "404 Pipeline for pipeline_id, sha and ref Not Found" }];
        const before = this.statuses.filter((one) => one["pipeline"] === pipeline).at(-1)?.["state"];
        if (
            kind === "gitlab" &&
            ["pending pending", "running pending", "running running"].includes(`${before} ${state}`)
        )
            return [400, { message: `Cannot transition status via :enqueue from :${before}` }];
        this.statuses.push({ ...status, pipeline });
        return [201, status];
    }
}

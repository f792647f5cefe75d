/** Settings of the generated pipelines that only the forges enforce. tests/package/gitops.test.ts runs their steps. */
import { parse } from "yaml";
import { renderGithubFiles } from "../../../../cli/init/githubWorkflows";
import { renderGitlabFiles } from "../../../../cli/init/gitlabPipeline";

interface Workflow {
    on: object;
    jobs: Record<string, { environment: string; concurrency?: object; steps: { run?: string; with?: object }[] }>;
}

const site = { stacks: "test prod", keyFile: "~/.ssh/site" };
const [check = "", loop = ""] = Object.values(renderGithubFiles(site));
const { on, jobs } = parse(loop) as Workflow;

test("on GitHub, jobs with secrets start from the default branch, and paste nothing into scripts", () => {
    expect(check).not.toMatch(/\$\{\{|environment|write/);
    expect(on).not.toHaveProperty("pull_request");
    for (const { environment, steps } of Object.values(jobs)) {
        expect(environment).toBe("site");
        for (const { run = "", with: inputs = {} } of steps) {
            expect(run).not.toContain("${{");
            expect(inputs).not.toHaveProperty("ref");
        }
    }
});

test("deployments wait for each other, and are not interrupted", () => {
    expect(jobs["deploy"]?.concurrency).toEqual({ group: "site-deploy", "cancel-in-progress": false, queue: "max" });
    const gitlab: unknown = parse(renderGitlabFiles(site)[".gitlab-ci.yml"] ?? "");
    expect(gitlab).toHaveProperty("deploy.resource_group", "site");
    expect(gitlab).not.toHaveProperty("deploy.interruptible");
});

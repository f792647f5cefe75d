/** What the workflow files of version 1.2 run: a real preview, and its page at servers that keep comments as GitHub and GitLab do. */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { FakeForge } from "../fakes/forge";
import { siteOf, Stack } from "./stack";

const root = join(__dirname, "..", "..");
const lab = siteOf("lab/Pulumi.lab.yaml");

interface Steps {
    readonly steps: readonly { readonly name?: string; readonly run?: string }[];
}

const read = (file: string): unknown =>
    parse(readFileSync(join(root, "tests/released/c5ccdbd/pipelines", file), "utf8"));
const github = read("github.yml") as { readonly jobs: { readonly preview: Steps } };
const gitlab = read("gitlab.yml") as {
    readonly preview: { readonly script: readonly string[]; readonly variables: Readonly<Record<string, string>> };
};

/** As each server sets them. */
const servers = {
    GitHub: {
        script: github.jobs.preview.steps.find(({ name }) => name === "Preview")?.run ?? "exit 9",
        env: (url: string) => ({
            STACK: "test",
            GITHUB_ACTIONS: "true",
            GITHUB_API_URL: url,
            GITHUB_REPOSITORY: "site/mesos",
            GITHUB_TOKEN: "t0ken",
            GITHUB_EVENT_PATH: join(__dirname, "pullRequest.json"),
        }),
    },
    GitLab: {
        script: gitlab.preview.script.join("\n"),
        env: (url: string) => ({
            PULUMI_MESOS_FAIL_ON: gitlab.preview.variables["PULUMI_MESOS_FAIL_ON"],
            PULUMI_MESOS_STACKS: "test",
            CI_API_V4_URL: url,
            CI_PROJECT_ID: "42",
            CI_MERGE_REQUEST_IID: "7",
            GITLAB_TOKEN: "t0ken",
        }),
    },
} as const;

describe.each(Object.entries(servers))("%s", (_, { script, env }) => {
    let stack: Stack;
    let forge: FakeForge;
    let url: string;

    beforeAll(async () => {
        stack = new Stack(lab, { hasPassphrase: true });
        forge = new FakeForge();
        url = await forge.start();
    });
    afterAll(async () => {
        await forge.stop();
        stack.remove();
    });

    function pipeline(more: NodeJS.ProcessEnv = {}): Promise<number | null> {
        const here = script.replace("--policy-pack policy", `--policy-pack policy --look no --cwd ${stack.dir}`);
        const child = spawn("bash", ["-e", "-o", "pipefail", "-c", here], {
            cwd: root,
            env: { ...stack.env(), REPORT_DIR: join(stack.dir, "reports"), ...env(url), ...more },
            stdio: "ignore",
        });
        return new Promise((resolve) => child.on("close", resolve));
    }

    test("a page is made, then edited in place, and the exit status is the policy's", async () => {
        expect(await pipeline()).toBe(0);
        expect(forge.kept).toHaveLength(1);
        expect(forge.kept[0]?.body).toContain("16 to create");
        stack.declare({ ...lab, zookeepr: {} });
        expect(await pipeline()).toBe(1);
        expect(forge.kept).toHaveLength(1);
        expect(forge.kept[0]?.body).toContain('did you mean "zookeeper"?');
        expect(await pipeline({ PULUMI_MESOS_FAIL_ON: "never" })).toBe(0);
    });

    test("no preview at all replaces the old page too", async () => {
        expect(await pipeline({ PULUMI_CONFIG_PASSPHRASE: "wrong" })).not.toBe(0);
        expect(forge.kept).toHaveLength(1);
        expect(forge.kept[0]?.body).not.toContain("did you mean");
    });

    test("a comment that cannot be made fails the pipeline", async () => {
        forge.token = "another";
        // Of the report alone it would be 0.
        expect(await pipeline({ PULUMI_MESOS_FAIL_ON: "never" })).toBe(3);
    });
});

test("on GitLab one stack that fails does not hide the next, and fails the job", async () => {
    const stack = new Stack(lab);
    const forge = new FakeForge();
    const { script, env } = servers.GitLab;
    const child = spawn("bash", ["-e", "-c", script.replace("policy ||", `policy --look no --cwd ${stack.dir} ||`)], {
        cwd: root,
        env: {
            ...stack.env(),
            REPORT_DIR: join(stack.dir, "reports"),
            ...env(await forge.start()),
            PULUMI_MESOS_STACKS: "nosuch test",
        },
        stdio: "ignore",
    });
    expect(await new Promise((resolve) => child.on("close", resolve))).not.toBe(0);
    expect(forge.kept.map(({ body }) => /^## .*/m.exec(body)?.[0])).toEqual([
        "## No preview of nosuch",
        "## Preview of test (cluster lab)",
    ]);
    // What it keeps is what a later run is held against.
    const events = join(stack.dir, "reports", "test.events");
    expect(stack.tool("report", "--look", "no", "--markdown", "/dev/null", "--reviewed", events).status).toBe(0);
    await forge.stop();
    stack.remove();
});

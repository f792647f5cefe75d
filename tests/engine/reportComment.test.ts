/** `report --comment`, at a server that keeps comments as GitHub and GitLab do. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { FakeForge } from "../fakes/forge";
import { LAB, Stack } from "./stack";

const root = join(__dirname, "..", "..");

/** As each server sets them. */
const variables = {
    GitHub: (url: string) => ({
        GITHUB_ACTIONS: "true",
        GITHUB_API_URL: url,
        GITHUB_REPOSITORY: "site/mesos",
        GITHUB_TOKEN: "t0ken",
        GITHUB_EVENT_PATH: join(__dirname, "pullRequest.json"),
    }),
    GitLab: (url: string) => ({
        GITHUB_ACTIONS: undefined,
        CI_API_V4_URL: url,
        CI_PROJECT_ID: "42",
        CI_MERGE_REQUEST_IID: "7",
        GITLAB_TOKEN: "t0ken",
    }),
};

let stack: Stack;
let forge: FakeForge;
let url: string;

beforeEach(async () => {
    stack = new Stack(LAB);
    forge = new FakeForge();
    url = await forge.start();
});
afterEach(async () => {
    await forge.stop();
    stack.remove();
});

/** Without a backend, so only a recorded preview works. @returns the exit status */
async function comment(server: keyof typeof variables, ...more: string[]): Promise<unknown> {
    const args = ["report", "-s", "test", "-C", stack.dir, "--comment", ...more];
    const child = spawn(process.execPath, [join(root, "cli", "pulumi-mesos.mjs"), ...args], {
        env: {
            ...stack.env(),
            GITHUB_STEP_SUMMARY: undefined,
            PULUMI_BACKEND_URL: "nosuch://backend",
            ...variables[server](url),
        },
        stdio: "ignore",
    });
    return (await once(child, "close"))[0];
}

/** @returns the file */
function unpackEvents(name: string): string {
    const file = join(stack.dir, `${name}.events`);
    writeFileSync(file, gunzipSync(readFileSync(join(root, "tests/golden/report", `${name}.events.gz`))));
    return file;
}

test.each(["GitHub", "GitLab"] as const)(
    "on %s, one page is edited in place, also when no preview starts",
    async (server) => {
        expect(await comment(server, "--events", unpackEvents("first"))).toBe(0);
        expect(forge.kept).toMatchObject([{ body: expect.stringContaining("to create") as string }]);
        expect(await comment(server)).toBe(3);
        expect(forge.kept).toMatchObject([{ body: expect.stringContaining("No preview of test") as string }]);
    },
);

test("a comment that cannot be made fails a job that the report would let pass", async () => {
    forge.token = "another";
    expect(await comment("GitLab", "--events", unpackEvents("fault"), "--fail-on", "never")).toBe(3);
});

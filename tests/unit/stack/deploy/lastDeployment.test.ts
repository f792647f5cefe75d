import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
    compareCheckout,
    composeMessage,
    findLastDeployment,
    RESIZE_MESSAGE,
    type Update,
} from "../../../../stack/deploy/lastDeployment";

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-checkout-"));
const checkout = { folder, file: join(folder, "Pulumi.prod.yaml") };
afterAll(() => rmSync(folder, { recursive: true }));

const git = (...args: string[]): string =>
    execFileSync("git", ["-c", "user.name=Ann", "-c", "user.email=ann@example.org", ...args], {
        cwd: folder,
        encoding: "utf8",
    }).trim();

function commit(subject: string, file: string, text: string): string {
    writeFileSync(join(folder, file), text);
    git("add", file);
    git("commit", "-qm", subject);
    return git("rev-parse", "HEAD");
}

git("init", "-q");
const first = commit(
    "Begin",
    "Pulumi.prod.yaml",
    "config: { pulumi-mesos:site: { cluster: a, vars: { greeting: hi } } }",
);
const second = commit("Add a job", "job.json", "{}");

const deployed = (head: string, more: Partial<Update> = {}): Update => ({
    kind: "update",
    result: "succeeded",
    startTime: "2030-01-01T00:00:00.000Z",
    message: "Add a job (by ann@laptop in /srv/site)",
    environment: { "git.head": head, "git.author": "Ann" },
    config: { "pulumi-mesos:site": { objectValue: { cluster: "a", vars: { greeting: "hello" }, jobs: ["job.json"] } } },
    ...more,
});

beforeEach(() => git("checkout", "-q", second));

test("a checkout that contains the commit is only told who has deployed it", async () => {
    expect(await compareCheckout(deployed(first), checkout)).toEqual({
        isStale: false,
        text: `last deployed at 2030-01-01T00:00:00.000Z by ann@laptop in /srv/site: commit ${first.slice(0, 8)} of Ann`,
    });
});

test("a run that failed is not called deployed", async () => {
    const { text } = await compareCheckout(deployed(first, { result: "failed" }), checkout);
    expect(text).toMatch(/^last deployment failed at 2030/);
});

test("an older checkout is told the commits, files and settings that it would undo", async () => {
    git("checkout", "-q", first);
    const { isStale, text } = await compareCheckout(deployed(second), checkout);
    expect(isStale).toBe(true);
    expect(text).toMatch(/Ann: Add a job\n.*\n +job.json\n.*\n +change vars.greeting\n +remove jobs\n +fix/);
});

test("a commit that was never fetched is missing; one that was only reworded is not", async () => {
    expect(await compareCheckout(deployed("a".repeat(40)), checkout)).toMatchObject({ isStale: true });
    git("commit", "-q", "--amend", "-m", "Reworded");
    expect(await compareCheckout(deployed(second), checkout)).toMatchObject({ isStale: false });
});

test("files outside Git are known only to the folder that has deployed them", async () => {
    expect(await compareCheckout(deployed(""), checkout)).toMatchObject({ isStale: true });
    const own = deployed("", { message: await composeMessage(folder) });
    expect(await compareCheckout(own, checkout)).toMatchObject({ isStale: false });
});

test("resizes, refreshes and runs that failed without a change are no deployments", async () => {
    const history = [
        ...Array<Update>(5).fill(deployed(first, { message: RESIZE_MESSAGE })),
        deployed(first, { kind: "refresh" }),
        deployed(first, { result: "failed", resourceChanges: { same: 3 } }),
        deployed(second, { result: "failed", resourceChanges: { update: 1 } }),
    ];
    const last = await findLastDeployment((args) => {
        const page = history.slice(0, Number(args.at(-1)?.split("=")[1]));
        return Promise.resolve({ code: 0, stdout: JSON.stringify(page), stderr: "" });
    });
    expect(last).toEqual(history.at(-1));
});

test("a history that cannot be read is not an empty one", async () => {
    expect(await findLastDeployment(() => Promise.resolve({ code: 1, stdout: "", stderr: "403" }))).toEqual(
        new Error("403"),
    );
});

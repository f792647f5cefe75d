import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Json } from "../../../../common/json";
import {
    CLEARING_MESSAGE,
    compareCheckout,
    composeMessage,
    findLastDeployment,
    RENEWAL_MESSAGE,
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

const restoreHead = (): string => git("checkout", "-q", second);

const deployed = (head: string, more: Partial<Update> = {}): Update => ({
    kind: "update",
    result: "succeeded",
    startTime: "2030-01-01T00:00:00.000Z",
    message: "Add a job (by ann@laptop in /srv/site)",
    environment: { "git.head": head, "git.author": "Ann" },
    config: { "pulumi-mesos:site": { objectValue: { cluster: "a", vars: { greeting: "hello" }, jobs: ["job.json"] } } },
    ...more,
});

test("a checkout that contains the commit is only told who has deployed it", async () => {
    expect(await compareCheckout(deployed(first), checkout)).toEqual({
        isStale: false,
        isRecorded: false,
        text: `last deployed at 2030-01-01T00:00:00.000Z by ann@laptop in /srv/site: commit ${first.slice(0, 8)} of Ann`,
    });
});

test("the history has this checkout only after a successful run with its commit and settings", async () => {
    const config = { "pulumi-mesos:site": { objectValue: { cluster: "a", vars: { greeting: "hi" } } } };
    const isRecorded = async (last: Update) => (await compareCheckout(last, checkout)).isRecorded;
    const dirty = deployed(second, {
        config,
        message: await composeMessage(folder),
        environment: { "git.head": second, "git.dirty": "true" },
    });
    expect(await isRecorded(deployed(second, { config }))).toBe(true);
    for (const last of [deployed(first, { config }), deployed(second), deployed(second, { config, result: "failed" })])
        expect(await isRecorded(last)).toBe(false);
    expect(await isRecorded(dirty)).toBe(false);
    writeFileSync(join(folder, "job.json"), "[]");
    expect(await isRecorded(dirty).finally(() => git("checkout", "-q", "job.json"))).toBe(true);
});

test("a run that failed is not called deployed", async () => {
    const { text } = await compareCheckout(deployed(first, { result: "failed" }), checkout);
    expect(text).toMatch(/^last deployment failed at 2030/);
});

test("an older checkout is told the commits, files and settings that it would undo", async () => {
    git("checkout", "-q", first);
    const { isStale, lacksCommit, text } = await compareCheckout(deployed(second), checkout).finally(restoreHead);
    expect([isStale, lacksCommit]).toEqual([true, true]);
    expect(text).toMatch(/Ann: Add a job\n.*\n +job.json\n.*\n +change vars.greeting\n +remove jobs\n +fix/);
});

test("a commit that was never fetched is missing; one that was only reworded is not", async () => {
    expect(await compareCheckout(deployed("a".repeat(40)), checkout)).toMatchObject({ isStale: true });
    git("commit", "-q", "--amend", "-m", "Reworded");
    expect(await compareCheckout(deployed(second), checkout).finally(restoreHead)).toMatchObject({ isStale: false });
});

test("files outside Git are known only to the folder that has deployed them", async () => {
    expect(await compareCheckout(deployed(""), checkout)).toMatchObject({ lacksCommit: false, undoesOthers: true });
    expect(await composeMessage(folder)).toMatch(/^Add a job \(by \S+@\S+ in \//);
    const unsigned = deployed("", { message: "By hand", environment: null });
    expect(await compareCheckout(unsigned, checkout)).toEqual({
        isStale: false,
        isRecorded: false,
        text: "last deployed at 2030-01-01T00:00:00.000Z: files outside Git",
    });
    const own = deployed("", { message: await composeMessage(folder) });
    expect(await compareCheckout(own, checkout)).toMatchObject({ isStale: false });
});

test("resizes, refreshes and runs that failed without a change are no deployments", async () => {
    const history = [
        ...Array<Update>(5).fill(deployed(first, { message: RESIZE_MESSAGE })),
        deployed(first, { kind: "refresh" }),
        deployed(first, { message: RENEWAL_MESSAGE }),
        deployed(first, { kind: "destroy", message: CLEARING_MESSAGE }),
        deployed(first, { kind: "destroy", result: "failed" }),
        deployed(first, { result: "failed", resourceChanges: { same: 3 } }),
        deployed(second, { result: "failed", resourceChanges: { same: 2, update: 1 } }),
    ];
    const last = await findLastDeployment((args) => {
        const page = history.slice(0, Number(args.at(-1)?.split("=")[1]));
        return Promise.resolve({ code: 0, stdout: JSON.stringify(page), stderr: "" });
    });
    expect(last).toEqual(history.at(-1));
});

test("a history that cannot be read is not an empty one", async () => {
    expect(await findLastDeployment(() => Promise.resolve({ code: 1, stdout: "", stderr: "403\n" }))).toEqual(
        new Error("403"),
    );
});

test.each([
    ["a successful update", 0, Array<Update>(5).fill(deployed(first)), deployed(first)],
    ["a destroyed stack", 0, [deployed(second, { kind: "destroy" }), deployed(first)], undefined],
    ["a new stack", 0, [], undefined],
    ["an unknown stack", 255, [], undefined],
    ["a damaged history", 0, {}, expect.any(TypeError)],
])("the last deployment of %s takes one query", async (_, code, history, last: unknown) => {
    const query = jest.fn().mockResolvedValue({ code, stdout: JSON.stringify(history), stderr: "no stack named s" });
    expect(await findLastDeployment(query)).toEqual(last);
    expect(query.mock.calls).toEqual([[["stack", "history", "--json", "--page-size=5"]]]);
});

test("uncommitted changes from another folder may be undone, even if the commit is here", async () => {
    const environment = { "git.head": first, "git.dirty": "true" };
    expect(await compareCheckout(deployed(first, { environment }), checkout)).toMatchObject({
        isStale: true,
        lacksCommit: false,
        undoesOthers: true,
        text: expect.stringContaining(" of unknown, with uncommitted changes\n") as string,
    });
    const own = deployed(first, { environment, message: await composeMessage(folder) });
    expect(await compareCheckout(own, checkout)).toMatchObject({ isStale: false });
});

test("the work of others is undone by any folder that lacks it, also outside Git, but not by the one that has deployed it", async () => {
    const missing = "a".repeat(40);
    const own = deployed(missing, { message: await composeMessage(folder) });
    expect(await compareCheckout(own, checkout)).toMatchObject({ lacksCommit: true, undoesOthers: false });
    expect(await compareCheckout(deployed(missing), checkout)).toMatchObject({ lacksCommit: true, undoesOthers: true });
    const outside = { folder: join(folder, "none"), file: checkout.file };
    expect(await compareCheckout(deployed(first), outside)).toMatchObject({ isStale: true, undoesOthers: true });
});

describe("a shallow clone", () => {
    function clone(name: string) {
        const path = join(folder, ".git", name);
        git("clone", "-q", "--depth=1", `file://${folder}`, path);
        return { folder: path, file: join(path, "Pulumi.prod.yaml") };
    }

    test("finds the deployed commit in the history that it lacked", async () => {
        expect(await compareCheckout(deployed(first), clone("newer"))).toMatchObject({ isStale: false });
    });

    test("is outdated like any other", async () => {
        const outdated = clone("outdated");
        const third = commit("Change the job", "job.json", "[]");
        const comparison = await compareCheckout(deployed(third), outdated).finally(restoreHead);
        expect(comparison).toMatchObject({ isStale: true, lacksCommit: true });
    });

    test("that cannot fetch may undo the work of others, but not its own", async () => {
        const alone = clone("alone");
        git("-C", alone.folder, "remote", "set-url", "origin", join(folder, "none"));
        expect(await compareCheckout(deployed(first), alone)).toMatchObject({
            isStale: true,
            lacksCommit: false,
            undoesOthers: true,
            text: expect.stringContaining("shallow clone cannot fetch") as string,
        });
        const own = deployed(first, { message: await composeMessage(alone.folder) });
        expect(await compareCheckout(own, alone)).toMatchObject({ undoesOthers: false });
    });
});

test.each([`--${"a".repeat(40)}`, `${"a".repeat(40)}^`])("%s from the history is not passed to Git", async (head) => {
    expect((await compareCheckout(deployed(head), checkout)).text).toContain("files outside Git");
});

describe("the settings that a run would undo", () => {
    const file = join(folder, "Pulumi.other.yaml");

    async function compare(objectValue: Json | undefined, site: string | undefined): Promise<string[]> {
        rmSync(file, { force: true });
        if (site !== undefined) writeFileSync(file, `config: { pulumi-mesos:site: ${site} }`);
        const config = objectValue === undefined ? null : { "pulumi-mesos:site": { objectValue } };
        const { text } = await compareCheckout(deployed("", { config }), { folder, file });
        return text
            .split("\n")
            .slice(2, -1)
            .map((line) => line.trim());
    }

    test.each<[Json | undefined, string | undefined, string[]]>([
        [{ list: [1, 2] }, "{ list: [1, 3, 4] }", ["change list.1", "add list.2"]],
        [{ a: { b: 1 }, c: 1 }, "{ a: 1, c: { d: 1 } }", ["change a", "change c"]],
        [{ a: "", b: null, c: 1 }, "{ a: null, b: '', <<: { c: 1 } }", []],
        [{ a: 1 }, undefined, ["remove a"]],
        [{ a: 1 }, "{ a: [", []],
        [undefined, "{ a: 1 }", []],
    ])("from %j to %s: %j", async (before, after, changes) => {
        const title = changes.length === 0 ? [] : [expect.any(String) as string];
        expect(await compare(before, after)).toEqual([...title, ...changes]);
    });

    test.each([
        [20, []],
        [22, ["and 2 more"]],
    ])("of %d, twenty are listed", async (length, more) => {
        const lines = await compare([], JSON.stringify(Array.from({ length }, () => 0)));
        expect(lines.slice(20)).toEqual(["add 19", ...more]);
    });
});

/** A stack file is bound to the backend that keeps its stack. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { localBackend } from "../../../../clients/pulumiProject";
import {
    checkBackend,
    type CommandStack,
    findBackendFolder,
    type QueryEngine,
    readRecord,
    writeRecord,
} from "../../../../stack/engine/backends";

const CLOUD = "https://api.pulumi.com";
const top = mkdtempSync(join(tmpdir(), "pulumi-mesos-stacks-"));
const folder = join(top, "site");
const state = join(top, "state");
const elsewhere = pathToFileURL(join(top, "elsewhere")).href;
process.env["PULUMI_MESOS_STATE"] = state;
afterAll(() => rmSync(top, { recursive: true }));
beforeEach(() => {
    rmSync(state, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
});

const stackOn = (backend: string, backendWithoutToken = backend): CommandStack => ({
    folder,
    project: "grid",
    name: "prod",
    file: join(folder, "Pulumi.prod.yaml"),
    isNew: false,
    backend,
    backendWithoutToken,
});

function keepIn(backend: string): void {
    const file = join(fileURLToPath(backend), ".pulumi", "stacks", "grid", "prod.json");
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, "{}");
}

const withStack: QueryEngine = () => Promise.resolve({ code: 0, stdout: "prod\n", stderr: "" });
const withoutStack: QueryEngine = () =>
    Promise.resolve({ code: 255, stdout: "", stderr: "error: no stack named 'prod' found\n" });
const current = { kind: "current" };

test("a stack that this machine does not know is used where it is", async () => {
    expect(await checkBackend(stackOn(CLOUD), withoutStack)).toEqual(current);
    expect(await checkBackend(stackOn(elsewhere), withoutStack)).toEqual(current);
});

test("after a login to another backend, an existing site is not taken for a new one", async () => {
    keepIn(elsewhere);
    writeRecord(stackOn(elsewhere), []);
    const choice = await checkBackend(stackOn(CLOUD), withoutStack);
    const message = choice.kind === "refused" ? choice.message : "";
    expect(message).toContain(`the stack prod of ${folder} is kept in ${elsewhere}. The backend in use is ${CLOUD}`);
    expect(message).toContain(`PULUMI_BACKEND_URL=${elsewhere}`);
    expect(message).toContain("pulumi-mesos stack init prod");
});

test("a stack of an earlier version, which kept no record, is found in the local backend", async () => {
    keepIn(localBackend());
    expect(await checkBackend(stackOn(CLOUD), withoutStack)).toMatchObject({ kind: "refused" });
    // It worked although a token for other projects was set.
    expect(await checkBackend(stackOn(CLOUD, localBackend()), withoutStack)).toEqual({
        kind: "other",
        backend: localBackend(),
    });
});

test("a new stack may have the name of another folder's, but not of this folder's", async () => {
    const created = { ...stackOn(CLOUD), isNew: true };
    keepIn(localBackend());
    expect(await checkBackend(created, withoutStack)).toEqual(current);
    keepIn(elsewhere);
    writeRecord(stackOn(elsewhere), []);
    expect(await checkBackend(created, withoutStack)).toMatchObject({ kind: "refused" });
});

test("a stack that was moved is accepted", async () => {
    keepIn(elsewhere);
    writeRecord(stackOn(elsewhere), []);
    expect(await checkBackend(stackOn(CLOUD), withStack)).toEqual(current);
});

test("a backend that was deleted is no reason to refuse", async () => {
    writeRecord(stackOn(pathToFileURL(join(top, "deleted")).href), []);
    expect(await checkBackend(stackOn(CLOUD), withoutStack)).toEqual(current);
});

test("the record has no credentials and forgets deleted folders", () => {
    const gone = join(top, "gone");
    mkdirSync(gone);
    writeRecord({ ...stackOn(CLOUD), folder: gone }, []);
    rmSync(gone, { recursive: true });
    writeRecord(stackOn("postgres://pulumi:geheim@db.example.org/state"), ["openstack"]);
    const file = join(state, "stacks.json");
    expect(readRecord(stackOn(CLOUD))).toEqual({ backend: "postgres://db.example.org/state", plugins: ["openstack"] });
    expect(readFileSync(file, "utf8")).not.toMatch(/geheim|gone/);
    expect(statSync(file).mode & 0o777).toBe(0o600);
});

test.each([
    ["file:///srv/my%20state?no_tmp_dir=true", "/srv/my state/.pulumi"],
    ["file://.", "/site/.pulumi"],
    ["file://state", "/site/state/.pulumi"],
    ["file://../state", "/state/.pulumi"],
    ["file://~", join(homedir(), ".pulumi")],
    ["file://~/state", join(homedir(), "state", ".pulumi")],
    ["s3://state", undefined],
])("the folder of the backend %s is %s", (backend, expected) => {
    expect(findBackendFolder(backend, "/site")).toBe(expected);
});

/** Programs in backups, with real stores and age. The hosts' code runs here, with a folder for each host. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BackupStore } from "../../../../clients/backups/backupStore";
import { openStore } from "../../../../clients/backups/store";
import { backupName, sha256 } from "../../../../operations/rescue/manifest";
import { keepPrograms, type KeptPrograms, removeUnusedPrograms } from "../../../../operations/backup/keepPrograms";
import { backUpDeployed } from "../../../../operations/backup/stateBackup";
import { checkPrograms, supplyPrograms } from "../../../../operations/restore/supplyPrograms";
import { Progress } from "../../../../operations/rescue/progress";
import type { RescueContext } from "../../../../operations/rescue/site";
import { readLibrary, toPython } from "../../../../provider/host/library";
import { planSite } from "../../../../site";
import type { Deployed } from "../../../../stack/deploy/deploy";
import { ForkedPython } from "../../../support/forkedPython";
import { RECORDS_IN_FOLDER, runLibrary } from "../../../support/hostLibrary";
import { hostTest } from "../../../support/hostTest";
import { startS3 } from "../../../support/s3";
import { hasSshd, startSshd } from "../../../support/sshd";
import { changed } from "../../../unit/site/sites";

jest.mock("../../../../operations/rescue/hosts", () => ({
    ...jest.requireActual<object>("../../../../operations/rescue/hosts"),
    runPython: ({ host }: { host: string }, _verb: string, _arguments: string, { input }: { input: Buffer }) =>
        runLocally(host, input),
}));

jest.mock("../../../../stack/recordedSite", () => ({ listSites: (location: object) => Promise.resolve([location]) }));
jest.mock("../../../../stack/stackKey", () => ({ revealStack: () => Promise.resolve(undefined) }));

const test = hostTest("python3", "age");
const LIBRARY = readLibrary(["host_install", "host_programs"]);
const python = new ForkedPython(LIBRARY);
let dir: string;
let store: BackupStore;
let log: string;
let day = 0;
const pathTo = (...names: string[]): string => join(dir, ...names);

// The store behind SSH takes dozens of logins.
jest.setTimeout(180_000);

beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "programs-"));
    store = openStore("store", dir);
    log = "";
});
afterEach(() => rmSync(dir, { recursive: true }));

/** A host without a folder is down. */
async function runLocally(host: string, input: Buffer): Promise<Buffer> {
    if (!existsSync(pathTo(host))) throw new Error(`${host}: no answer`);
    const end = input.indexOf("\n");
    const call = (JSON.parse(input.toString("utf8", 0, end)) as string).slice(LIBRARY.length);
    const options = { args: [pathTo(host)], input: input.subarray(end + 1) };
    const { code, stdout, stderr } = await python.run(RECORDS_IN_FOLDER + call, options);
    if (code !== 0) throw new Error(stderr);
    return stdout;
}

function declareRelease(version: string, key = "key"): RescueContext {
    const source = pathTo(`${version}.tar`);
    writeFileSync(pathTo("mesos"), version);
    if (!existsSync(source)) execFileSync("tar", ["-cf", source, "-C", dir, "mesos"]);
    if (!existsSync(pathTo(key))) execFileSync("age-keygen", ["-o", pathTo(key)], { stdio: "ignore" });
    const recipients = readFileSync(pathTo(key), "utf8").match(/age1\w+/g);
    const distribution = { kind: "tarball", source, sha256: sha256(readFileSync(source)) };
    const config = changed({ distribution, backup: { recipients, to: "store" } });
    writeFileSync(pathTo("Pulumi.test.yaml"), JSON.stringify({ config: { "pulumi-mesos:site": config } }));
    const site = { ...planSite(config), folder: dir };
    return { site, progress: new Progress((line) => (log += `${line}\n`)) } as RescueContext;
}

/** @returns the installed version */
async function install({ site }: RescueContext, host: string, hasSource = true): Promise<string> {
    const artifact = { ...site.plan.masters.members[0]?.artifacts[0], prefix: pathTo(host, "opt") };
    const upload = hasSource ? `open(${toPython(artifact.source)}, "rb")` : "None";
    await runLibrary(pathTo(host), `print(json.dumps(install_artifact(${toPython(artifact)}, ${upload})))`);
    return readFileSync(pathTo(host, "opt", "mesos"), "utf8");
}

async function backUp(context: RescueContext): Promise<KeptPrograms & { name: string }> {
    const kept = await keepPrograms(context, store);
    const { cluster } = context.site.plan;
    const time = new Date(2027, 0, ++day);
    const manifest = { format: 1, cluster, time, recipients: ["any"], parts: {}, programs: kept.programs };
    const name = backupName(cluster, time);
    await store.publishFolder(name, { "manifest.json": Buffer.from(JSON.stringify(manifest)) });
    return { ...kept, name };
}

/** Restores the new host bm2. @returns whether it has got a program */
async function supply(context: RescueContext, key = "key", isDryRun = false): Promise<boolean> {
    mkdirSync(pathTo("bm2"), { recursive: true });
    await (isDryRun ? checkPrograms : supplyPrograms)(context, {
        openStore: () => Promise.resolve(store),
        identityFile: pathTo(key),
    });
    return existsSync(pathTo("bm2", "programs"));
}

const countCopies = async (): Promise<number> =>
    (await store.listFolders()).filter((name) => name.includes("-program-")).length;

async function expectWholeLife(): Promise<void> {
    const [old, next] = [declareRelease("1"), declareRelease("2")];
    await install(old, "bm1");
    const backups = [await backUp(old), await backUp(old)];
    expect(log.match(/copied|already stored/g)).toEqual(["copied", "already stored"]);
    await install(next, "bm1");
    await backUp(next);
    // The stack file decides, not the latest backup.
    await supply(old);
    expect(await install(old, "bm2", false)).toBe("1");
    expect(await install(next, "bm2")).toBe("2");
    for (const { name } of backups) {
        expect(await countCopies()).toBe(2);
        await store.removeFolder(name);
        await removeUnusedPrograms(next, store);
    }
    expect(await countCopies()).toBe(1);
}

describe("a program is stored once, restored, and removed with its last backup", () => {
    test("in a folder", expectWholeLife);

    (hasSshd ? test : it.skip)("through SSH", async () => {
        const sshd = await startSshd(pathTo("sshd"));
        const connections = [{ ...sshd, address: "127.0.0.1", user: "keeper" }];
        store = openStore(`ssh://keeper@127.0.0.1:${sshd.port}${pathTo("store")}`, dir, undefined, { connections });
        await expectWholeLife().finally(() => sshd.stop());
    });

    test("in S3", async () => {
        const s3 = await startS3("bucket");
        store = openStore("s3://bucket/site", dir, { ...s3, region: "us-east-1" });
        await expectWholeLife().finally(() => s3.stop());
    });
});

test("a deployment stores the program, and asks the hosts again only for another release", async () => {
    const location = { stack: "test", folder: dir, file: pathTo("Pulumi.test.yaml") };
    const stack = { exportState: () => Promise.resolve(undefined) };
    const deploy = async (id: string): Promise<string> => {
        const stderr = jest.spyOn(process.stderr, "write").mockReturnValue(true);
        const state = { text: "{}", resources: [{ urn: "site", id }] };
        await backUpDeployed({ location, stack, state, hasSucceeded: true } as unknown as Deployed);
        const text = stderr.mock.calls.join();
        stderr.mockRestore();
        return text;
    };
    await install(declareRelease("1"), "bm1");
    expect(await deploy("first")).toContain("copied");
    expect(await deploy("second")).toMatch(/^the state is backed up: \S+\n$/);
    const next = declareRelease("2");
    await install(next, "bm1");
    await deploy("third");
    await supply(next);
    expect([await install(next, "bm2", false), await countCopies()]).toEqual(["2", 1]);
});

test("a program that no host has is a problem, unless an earlier backup has it", async () => {
    const context = declareRelease("1");
    expect((await backUp(context)).problems).toEqual([
        expect.stringContaining("is not installed on any reachable host"),
    ]);
    await install(context, "bm1");
    const { programs } = await backUp(context);
    rmSync(pathTo("bm1"), { recursive: true });
    expect(await backUp(context)).toMatchObject({ programs: [{ folder: programs[0]?.folder }], problems: [] });
});

test("dry runs write nothing, and a new key gets a new copy", async () => {
    const [context, renewed] = [declareRelease("1"), declareRelease("1", "new-key")];
    await install(context, "bm1");
    await keepPrograms(context, store, true);
    expect(await countCopies()).toBe(0);
    await backUp(context);
    expect(await supply(context, "key", true)).toBe(false);
    await backUp(renewed);
    expect(await supply(renewed, "new-key")).toBe(true);
});

test("another release and a damaged copy are not sent, and a damaged backup keeps its programs", async () => {
    const context = declareRelease("1");
    await install(context, "bm1");
    const { name, programs } = await backUp(context);
    expect(await supply(declareRelease("2"))).toBe(false);
    expect(log).toContain("bm1, bm2 will need the source of mesos: no backup has the declared release");
    writeFileSync(pathTo("store", programs[0]?.folder ?? "", "program.age"), "");
    expect(await supply(context)).toBe(false);
    expect(log).toContain("is damaged (its checksum is wrong)");
    writeFileSync(pathTo("store", name, "manifest.json"), "");
    await removeUnusedPrograms(context, store);
    expect(await countCopies()).toBe(1);
});

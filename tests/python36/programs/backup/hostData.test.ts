/** From an entry of `backup.data` through the plan to the hosts' program, and from its answers to `status` and `backup list`. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { formatSnapshot } from "../../../../cli/rescue/command";
import type { Ssh } from "../../../../clients/ssh/ssh";
import { selectSnapshots } from "../../../../operations/rescue/data/choose";
import { readDataAges } from "../../../../operations/backup/dataBackups";
import type { Snapshot } from "../../../../operations/rescue/data/hostData";
import { formatIssues, planSite } from "../../../../site";
import {
    createQuickRepository,
    installDataProgram,
    type Restic,
    runDataProgram,
    withRestic,
} from "../../../support/restic";
import { changed, type Tree } from "../../../unit/site/sites";
import { pilot, siteWith } from "../../../unit/workloads/campaigns/sites";

const REPOSITORY = "store/restic/small/db/bm4";
let dir: string;
let restic: Restic;
let deployed: Parameters<typeof readDataAges>[0];

const shell = (script: string): string => execFileSync("sh", ["-ec", script], { cwd: dir, encoding: "utf8" }).trim();

beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-data-"));
    restic = "fake";
    shell("age-keygen -o key 2>/dev/null; mkdir data; echo one >data/rows");
});
afterEach(() => rmSync(dir, { recursive: true }));

/** The host bm4 saves the directory `data` as the entry `db`. */
function deploy(entry: object = {}, site?: Tree, exclude?: string[]): void {
    const data = { db: { path: join(dir, "data"), hosts: ["bm4"], ...entry } };
    const backup = { recipients: [shell("age-keygen -y key")], timer: { to: join(dir, "store") }, data, exclude };
    const result = planSite(changed({ backup }, site));
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    deployed = result;
    installDataProgram(dir, result.plan.services.dataBackup[0]);
}

/** @param patch Python that runs first @throws {Error} with the program's message */
async function run(verb: string, request: object = {}, patch = ""): Promise<string> {
    const result = await runDataProgram(restic, dir, verb, JSON.stringify(request), patch);
    if (result.code !== 0) throw new Error(result.stderr);
    return result.stdout.toString();
}

/** The newest first. */
const listSnapshots = async (): Promise<Snapshot[]> =>
    (JSON.parse(await run("snapshots")) as Snapshot[]).sort((a, b) => b.timeMs - a.timeMs);

const restore = (snapshot: object | undefined, patch = ""): Promise<string> =>
    run("restore", { snapshot, path: join(dir, "data"), existing: "replace" }, patch);

/** What `status` says of the entry. */
async function readTrouble(): Promise<string | undefined> {
    const ssh = { runCommand: () => Promise.resolve(shell("cat records/db.json")) } as unknown as Ssh;
    return (await readDataAges(deployed, ssh))[0]?.trouble;
}

withRestic("the entry's command, time limit, exclusions and retention reach the host", async () => {
    deploy({ before: "cp rows dump", exclude: ["cache"], keep: 1 });
    expect(shell("cat etc/*.service")).toContain(`RequiresMountsFor=${dir}/data ${dir}/store\n`);
    shell("touch data/cache");
    await run("save");
    await run("save");
    const snapshots = await listSnapshots();
    await restore(snapshots[0]);
    expect([snapshots.length, shell("ls data"), await readTrouble()]).toEqual([1, "dump\nrows", undefined]);
    deploy({ before: "sleep 600", beforeTimeoutSec: 1 });
    await expect(run("save")).rejects.toThrow("did not finish within 1 s");
    expect(await readTrouble()).toContain("did not finish within 1 s");
});

withRestic("a damaged repository is reported until the runbook's repair", async () => {
    deploy();
    await run("save");
    shell(`echo damaged | tee ${REPOSITORY}/data/*`);
    await expect(run("save")).rejects.toThrow("failed its check");
    expect(await readTrouble()).toContain("the repository of bm4 failed its check");
    shell(`mv ${REPOSITORY} ${REPOSITORY}.damaged`);
    await run("save");
    expect([await readTrouble(), (await listSnapshots()).length]).toEqual([undefined, 3]);
});

withRestic("files that were saved apart are reported and listed, but only their id chooses them", async () => {
    deploy();
    shell("head -c 2M /dev/urandom >data/large");
    await run("save");
    shell("rm -r data/* records; echo fresh >data/rows");
    await expect(run("save")).rejects.toThrow("awaits a restore");
    expect(await readTrouble()).toMatch(/awaits a restore.*--replace db@bm4.*small:empty:db@bm4/);
    const all = await listSnapshots();
    expect(all.map((one) => formatSnapshot("db", one).split("Z  ")[1])).toEqual([
        "bm4  6 B  1 file  (apart)",
        "bm4  2.0 MiB  2 files",
    ]);
    const [fresh, good] = all;
    for (const at of [undefined, "2999-01-01"]) expect(selectSnapshots(all, at)).toEqual([good]);
    expect(selectSnapshots(all, fresh?.id)).toEqual([fresh]);
});

withRestic("status reads the record of version 1.2", async () => {
    deploy();
    shell(`mkdir records; echo '{"name": "db", "time": 1798806900, "error": ""}' >records/db.json`);
    expect(await readTrouble()).toBeUndefined();
});

withRestic("a campaign is saved without its private files, and is stopped for its restore", async () => {
    restic = "real";
    createQuickRepository(join(dir, REPOSITORY));
    const entry = { workload: "productions.pilot", path: undefined, hosts: undefined };
    deploy(entry, siteWith({ [`${pilot} dir`]: join(dir, "data") }), ["validations.pass1"]);
    shell(`cd data; mkdir -p .private run-1/_incoming run-1/results; touch .private/proxy; cd run-1
        touch _record.sqlite _record.sqlite-wal _incoming/a _credential-0 _receipts.jsonl results/a`);
    await run("save");
    const noteHolds = ["hold", "release"]
        .map((verb) => `sys.modules["mesos_restore"].${verb} = lambda _: print("${verb}")\n`)
        .join("");
    expect(await restore((await listSnapshots())[0], noteHolds)).toMatch(/^hold\nrelease\n"/);
    expect(shell("cd data; find . -type f | LC_ALL=C sort | xargs")).toBe(
        "./rows ./run-1/_receipts.jsonl ./run-1/results/a",
    );
});

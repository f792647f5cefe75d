/** The keys that hosts get for an SSH store, from the plan through the plugin to the real sshd, sftp and restic. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { runProcess } from "../../../../common/process";
import type { Snapshot } from "../../../../operations/rescue/data/hostData";
import { askStore } from "../../../../provider/resources/backupAccess";
import { fillSecrets, formatIssues, type HostSpec, planSite } from "../../../../site";
import { createQuickRepository, PASSWORD, runDataProgram, withRestic } from "../../../support/restic";
import { hasSshd, type Sshd, startSshd } from "../../../support/sshd";
import { changed } from "../../../unit/site/sites";

jest.setTimeout(300_000);

const hasSftp = spawnSync("sh", ["-c", "ls /usr/lib*/openssh/sftp-server"]).status === 0;
const withStore = hasSshd && hasSftp ? withRestic : test.skip;
const SECRETS = { "backup-keys": "a-seed", "backup-data-db": PASSWORD, "backup-data-notes": PASSWORD };
const ENTRY = "store/restic/small/db";
const OF_TIMER = "small-20270101T000000Z-zookeeper";

let dir: string;
let sshd: Sshd;

const shell = (script: string): string => execFileSync("sh", ["-ec", script], { cwd: dir, encoding: "utf8" }).trim();
const readKeys = (): string[] => readFileSync(join(dir, "sshd/.ssh/authorized_keys"), "utf8").trim().split("\n");

beforeEach(async () => {
    dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-keys-"));
    if (!hasSshd) return;
    sshd = await startSshd(join(dir, "sshd"), "Subsystem sftp internal-sftp");
    sshd.setShell("bash", "echo 'Quota: 3 of 50 GB used'");
});
afterEach(() => {
    if (hasSshd) sshd.stop();
    rmSync(dir, { recursive: true });
});

/** Each host is a folder, with its data in `data`. */
function install({ host, files }: HostSpec, entry: string): void {
    const home = join(dir, host);
    for (const name of ["etc", "metrics"]) mkdirSync(join(home, name), { recursive: true });
    for (const [path, { content }] of Object.entries(files)) {
        const text = fillSecrets(content, SECRETS)
            .replaceAll(/\/etc\/pulumi-mesos\/(data-)?backup/g, `${home}/etc`)
            .replace("/srv/data", `${home}/data`);
        writeFileSync(join(home, "etc", basename(path).replace(`${entry}.json`, "db.json")), text, { mode: 0o600 });
    }
}

/** As `up` does. @returns whether the store already was as planned */
async function deploy(hosts: string[], { entry = "db", cluster = "small", isDryRun = false } = {}): Promise<boolean> {
    const to = `ssh://keeper@127.0.0.1:${sshd.port}${dir}/store`;
    const recipients = [shell("age-keygen 2>/dev/null | age-keygen -y")];
    const data = { [entry]: { path: "/srv/data", hosts } };
    const result = planSite(
        changed({ cluster, backup: { recipients, to, timer: { hostKeys: [sshd.hostKey] }, data } }),
    );
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    const { services, storeAccess } = result.plan;
    if (storeAccess === undefined) throw new Error("the plan has no keys");
    for (const spec of [...services.backup, ...services.dataBackup]) install(spec, entry);
    const { port, privateKeyFile, knownHostsFile } = sshd;
    const inputs = {
        ...storeAccess,
        connections: [{ address: "127.0.0.1", user: "keeper", port, privateKeyFile, knownHostsFile }],
        grants: storeAccess.grants.map((grant) => ({ ...grant, key: fillSecrets(grant.key, SECRETS) })),
    };
    return (await askStore(inputs, isDryRun)).isCurrent;
}

async function run(host: string, verb: string, request: object = {}): Promise<string> {
    const result = await runDataProgram("real", join(dir, host), verb, JSON.stringify(request));
    if (result.code !== 0) throw new Error(result.stderr);
    return result.stdout.toString();
}

const listOptions = (host: string, key: string): string[] => [
    ...["-F", "none", "-i", join(dir, host, "etc", key), "-o", "IdentitiesOnly=yes", "-o", `Port=${sshd.port}`],
    ...["-o", `UserKnownHostsFile=${sshd.knownHostsFile}`, "-o", "BatchMode=yes"],
];

/** @returns those of sftp's commands that succeed with the host's key. Each path begins with @, which stands for the test's folder. */
async function listAllowed(host: string, commands: readonly string[], key = "db.id"): Promise<string[]> {
    // A plain sftp cannot skip the greeting.
    sshd.setShell("bash", "");
    const allowed: string[] = [];
    for (const command of commands) {
        const input = Buffer.from(command.replaceAll(" @", ` ${dir}/`));
        const args = ["-b", "-", ...listOptions(host, key), "keeper@127.0.0.1"];
        if ((await runProcess("sftp", args, { input, timeoutSec: 30 })).code === 0) allowed.push(command);
    }
    return allowed;
}

const describeStore = (): string => shell("find store -type f -printf '%p %m %s\\n' | sort");

withStore("a host saves, and restores another's data with its own key", async () => {
    await deploy(["bm4"]);
    shell("mkdir bm4/data; head -c 3M /dev/urandom >bm4/data/rows");
    expect(await run("bm4", "save")).toContain("snapshot");
    await deploy(["bm5"]);
    createQuickRepository(join(dir, ENTRY, "bm5"));
    expect(JSON.parse(await run("bm5", "arrive"))).toHaveProperty("id");
    await run("bm5", "claim", { sources: ["bm5"] });
    await run("bm5", "save");
    expect(shell(`cmp bm4/data/rows bm5/data/rows; ls ${ENTRY}/.saved | cut -d@ -f1 | xargs`)).toBe("bm4 bm5");
    const snapshots = JSON.parse(await run("bm5", "snapshots")) as Snapshot[];
    expect(snapshots.map(({ host, owner }) => `${host} ${owner}`)).toEqual(["bm4 bm5", "bm5 bm5"]);

    // The former host learns that it was given up, and nothing else.
    await expect(run("bm4", "save")).rejects.toThrow("bm4 no longer writes to the site's backups");
    expect(await listAllowed("bm4", [`rm @${ENTRY}/bm4/config`, `get @${ENTRY}/bm5/config @copy`])).toEqual([]);
});

withStore("a host's key changes nothing but its own backups", async () => {
    await deploy(["bm4", "bm5"]);
    for (const folder of [`${ENTRY}/bm4`, `${ENTRY}/bm5`, "store/restic/small/db2/bm4", `store/${OF_TIMER}`])
        shell(`mkdir -p ${folder}; echo saved >${folder}/config`);
    shell(
        `echo other >new; mkdir -p ${ENTRY}/.series/bm5@1 ${ENTRY}/.hosts/bm5@1; touch ${ENTRY}/.series/bm5@1/manifest.json`,
    );
    const before = describeStore();
    const [own, other] = [`@${ENTRY}/bm4`, `@${ENTRY}/bm5`];
    const refused = [
        ...[other, `${own}/../bm5`, "@store/restic/small/db2/bm4", `@store/${OF_TIMER}`].flatMap((folder) => [
            `rm ${folder}/config`,
            `put @new ${folder}/config`,
        ]),
        `rename ${other} ${own}/moved`,
        `rename ${own}/config ${other}/config`,
        `chmod 0 ${other}/config`,
        `ln ${other}/config ${own}/link`,
        `ln -s ${other} ${own}/link`,
        `rm @${ENTRY}/.series/bm5@1/manifest.json`,
        `rmdir @${ENTRY}/.hosts/bm5@1`,
        `get @store/${OF_TIMER}/config @copy`,
        "put @new @sshd/.ssh/authorized_keys",
    ];
    const allowed = [`get ${other}/config @copy`, `put @new ${own}/new`, `rm ${own}/new`];
    expect(await listAllowed("bm4", [...refused, ...allowed])).toEqual(allowed);
    const command = [...listOptions("bm4", "db.id"), "keeper@127.0.0.1", `rm -r ${dir}/store`];
    await runProcess("ssh", command, { input: Buffer.alloc(0), timeoutSec: 30 });
    expect(describeStore()).toBe(before);
});

withStore("the key of ZooKeeper and the masters keeps their backups, and deletes no others", async () => {
    await deploy(["bm4"]);
    const others = [`${ENTRY}/bm4`, "store/small-20270101T000000Z-pulumi", "store/other-20270101T000000Z-registry"];
    for (const folder of others) shell(`mkdir -p ${folder}; echo saved >${folder}/config`);
    const code = `import json, os, sys
sys.path[:0] = ["programs/backup"]
import mesos_backup as m
settings = dict(json.load(open(sys.argv[1])), file=sys.argv[1], keep=1)
m.LAST = m.METRICS = "${dir}/bm1/metrics"
m.is_leader, m.pack = lambda _: True, lambda _, out: out.write(b"nodes") and {}
m.open_store(settings).publish("${OF_TIMER}".replace("2027", "2020"), {"manifest.json": b"{}"})
os.makedirs("${dir}/store/.${OF_TIMER}.new")
open("${dir}/store/.${OF_TIMER}.new/zookeeper.age", "w").close()
m.back_up_with_room(settings, {"part": "zookeeper"})`;
    const result = await runProcess("python3", ["-Bc", code, join(dir, "bm1/etc/settings.json")], { timeoutSec: 60 });
    expect(`${result.stderr}${result.stdout.toString()}`).toMatch(/^zookeeper: stored in .*\nremoved small-2020/);
    expect(shell("ls -A store")).not.toContain(".new");
    const removals = others.map((folder) => `rm @${folder}/config`);
    expect(await listAllowed("bm1", removals, "id")).toEqual([]);
});

withStore("the store of version 1.4 opens with a host's key", async () => {
    shell(`tar xzf ${join(process.cwd(), "tests/released/c46d03b/lab/timer-store.tgz")}`);
    await deploy(["bm5"], { cluster: "lab", entry: "notes" });
    const key = join(process.cwd(), "tests/released/c46d03b/lab/age.key");
    shell(`age -d -i ${key} store/restic/lab/notes/bm4/password-*/password.age >bm5/etc/notes.password`);
    await run("bm5", "arrive");
    expect(shell("cat bm5/data/numbers")).toBe(shell("seq 1000"));
});

withStore("other lines of authorized_keys stay, and a lost line is noticed", async () => {
    shell("mkdir sshd/.ssh; printf 'ssh-ed25519 AAAA a colleague' >sshd/.ssh/authorized_keys");
    expect([await deploy(["bm4"]), await deploy(["bm4"], { cluster: "other" })]).toEqual([false, false]);
    expect(await deploy(["bm4"], { isDryRun: true })).toBe(true);
    expect(readKeys().map((line) => line.split(" ").at(-1))).toEqual([
        "colleague",
        ...["small", "small", "other", "other"].map((cluster) => `pulumi-mesos:${cluster}`),
    ]);
    shell("sed -i 2d sshd/.ssh/authorized_keys");
    expect([await deploy(["bm4"], { isDryRun: true }), readKeys().length]).toEqual([false, 4]);
});

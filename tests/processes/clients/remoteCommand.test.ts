/** Commands on a real sshd whose account prints at each login, with a client that is configured for a terminal. */
import { execFileSync, spawnSync } from "node:child_process";
import {
    existsSync,
    mkdirSync,
    mkdtempSync,
    readdirSync,
    readFileSync,
    rmSync,
    utimesSync,
    writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { runSession } from "../../../cli/sshSession";
import { openStore } from "../../../clients/backups/store";
import { WITHOUT_TERMINAL } from "../../../clients/ssh/arguments";
import { endSshCommands, LoginFilter, markCommand, START_MARK } from "../../../clients/ssh/command";
import type { Connection } from "../../../clients/ssh/connection";
import { findLoginKey, loginArguments, openSsh } from "../../../clients/ssh/ssh";
import { pollUntil } from "../../../common/poll";
import { readFiles, runPython } from "../../../operations/rescue/hosts";
import { Directory } from "../../../provider/host/workData";
import { isInstalled } from "../../support/hostTest";
import { hasSshd, type Sshd, startSshd } from "../../support/sshd";

jest.setTimeout(120_000);

const NOISE = "printf 'Quota: 3 of 50 GB'; echo 'module: not found' >&2; trap 'echo Goodbye' EXIT; set -o noclobber";
const BYTES = Buffer.from([0, 255, 10, 13, 4, 3, 10, 126, 46, 10]);

const dir = mkdtempSync(join("/tmp", "sshd-"));
const withSshd = hasSshd ? test : test.skip;
const originalPath = process.env["PATH"] ?? "";
let sshd: Sshd;
let connection: Connection;

beforeAll(async () => {
    if (!hasSshd) return;
    const ssh = execFileSync("sh", ["-c", "command -v ssh"], { encoding: "utf8" }).trim();
    writeFileSync(join(dir, "ssh"), `#!/bin/sh\nexec ${ssh} -F ${dir}/config "$@"\n`, { mode: 0o755 });
    writeFileSync(join(dir, "sudo"), '#!/bin/sh\nshift\nexec "$@"\n', { mode: 0o755 });
    process.env["PATH"] = `${dir}:${originalPath}`;
    sshd = await startSshd(join(dir, "home"), `SetEnv "PATH=${dir}:${originalPath}"`);
    const { port, privateKeyFile, knownHostsFile } = sshd;
    connection = { address: "127.0.0.1", port, user: "keeper", privateKeyFile, knownHostsFile };
    const settings = [
        ...["RequestTTY force", "RemoteCommand tmux attach", "PermitLocalCommand yes", "LocalCommand echo title"],
        // The port is taken.
        ...[`LocalForward 127.0.0.1:${port} 127.0.0.1:${port}`, "ExitOnForwardFailure yes"],
        ...["ControlMaster auto", `ControlPath ${dir}/shared`, "LogLevel QUIET"],
    ];
    writeFileSync(join(dir, "config"), settings.join("\n"));
});
beforeEach(() => hasSshd && sshd.setShell("bash", NOISE));
afterAll(() => {
    endSshCommands();
    if (hasSshd) sshd.stop();
    process.env["PATH"] = originalPath;
    rmSync(dir, { recursive: true, force: true });
});

const run = (command: string, target = connection): Promise<string> =>
    openSsh.runCommand("m1", target, command, { step: "test", stdin: "input", timeoutSec: 60 });

const openRemoteStore = (folder: string) =>
    openStore(`ssh://keeper@127.0.0.1:${sshd.port}${folder}`, dir, undefined, { connections: [connection] });

test("the mark is found wherever the chunks end, and only once", async () => {
    const filter = new LoginFilter();
    for (const letter of `Hello${START_MARK}\nanswer ${START_MARK}\n`) filter.write(letter);
    expect([await text(filter.end()), filter.skipped]).toEqual([`answer ${START_MARK}\n`, "Hello"]);
});

test("a missing ssh is named", async () => {
    const environment = jest.replaceProperty(process, "env", { PATH: join(dir, "nowhere") });
    const failure = await run("true", { address: "127.0.0.1" }).catch(String);
    environment.restore();
    expect(failure).toContain("install the OpenSSH client");
});

withSshd("answers and errors are the command's own, also behind a bastion", async () => {
    expect(await run("cat")).toBe("input");
    expect(await run("cat", { ...connection, jump: { host: "gate", ...connection } })).toBe("input");
    await expect(run("sh -c 'echo broken >&2; exit 1'")).rejects.toThrow(/^m1: test: broken$/);
    await expect(run("false")).rejects.toThrow(/^m1: test: exit status 1$/);
    await expect(run("true", { ...connection, user: "stranger" })).rejects.toThrow("does not accept");
    expect(await findLoginKey("m1", connection, "test")).toMatch(/^SHA256:/);
});

(isInstalled("tcsh") ? withSshd : test.skip)("the account's shell may be csh", async () => {
    sshd.setShell("tcsh", "echo Welcome");
    expect(await run(`printf %s 'a!b \\\\ "c"\n\n$d' 2>/dev/null`)).toBe('a!b \\\\ "c"\n\n$d');
});

withSshd("a login that ends well without running the command is no answer", async () => {
    sshd.setShell("bash", "echo 'Please log in as debian'; exit 0");
    const reason = "the account's login shell does not run commands: Please log in as debian";
    await expect(run("true")).rejects.toThrow(reason);
    await expect(openRemoteStore(dir).listFolders()).rejects.toThrow(reason);
});

withSshd("bytes arrive unchanged from a host, in a session, and for exec", async () => {
    const host = { host: "m1", connection };
    const echo = "-c 'import sys; sys.stdout.buffer.write(sys.stdin.buffer.read())'";
    expect(await runPython(host, "pack", echo, { input: BYTES })).toEqual(BYTES);
    expect(await readFiles(host, [`${dir}/home/.bashrc`])).toEqual({ [`${dir}/home/.bashrc`]: `${NOISE}\n` });
    const login = ["-n", ...WITHOUT_TERMINAL, ...(await loginArguments("m1", connection, "test"))];
    const args = [...login, markCommand("echo out; echo err >&2; exit 4")];
    const outcome = await runSession(host, args, { collectsOutput: true, isMarked: true });
    expect(outcome).toEqual({ exitStatus: 4, stdout: "out\n", stderr: "err\n" });
});

withSshd("a directory moves from host to host", async () => {
    const open = (name: string): Directory => new Directory(openSsh, { host: name, connection }, join(dir, name));
    mkdirSync(join(dir, "old"));
    const content = Buffer.alloc(3e6, BYTES);
    writeFileSync(join(dir, "old", "results"), content);
    await open("old").copyTo(open("new"), undefined);
    expect(readFileSync(join(dir, "new", "results")).equals(content)).toBe(true);
    await expect(open("old").copyTo(open("config/below"), undefined)).rejects.toThrow(/copy of .* from old: .*config/);
});

describe.each([
    ["a folder", (folder: string) => openStore(folder, dir)],
    ["an SSH store", openRemoteStore],
])("in %s", (_, open) => {
    withSshd("a backup is read as it was written, and replaces only remains that are old", async () => {
        const folder = mkdtempSync(join(dir, "store-"));
        const kept = [".a-20270102T000000Z.new", ".b-20270101T000000Z.new", ".notes.new"];
        for (const name of [...kept, ".a-20270101T000000Z.new", ".a-20270101T000000Z-registry.new"]) {
            mkdirSync(join(folder, name));
            if (name !== kept[0]) utimesSync(join(folder, name), 0, 0);
        }
        const [store, name] = [open(folder), "a-20270103T000000Z"];
        await store.publishFolder(name, { part: BYTES });
        await expect(store.publishFolder(name, { part: Buffer.from("other") })).rejects.toThrow("exists already");
        expect([await store.listFolders(), await store.readFile(name, "part")]).toEqual([[name], BYTES]);
        expect(readdirSync(folder).sort()).toEqual([...kept, name]);
    });

    const canMount = hasSshd && spawnSync("unshare", ["-m", "true"]).status === 0;
    (canMount ? test : test.skip)("a backup that does not fit leaves room for the next", async () => {
        const folder = mkdtempSync(join(dir, "small-"));
        execFileSync("mount", ["-t", "tmpfs", "-o", "size=1M", "tmpfs", folder]);
        try {
            const store = open(folder);
            const parts = { first: Buffer.alloc(6e5), second: Buffer.alloc(3e6) };
            await expect(store.publishFolder("large", parts)).rejects.toThrow("No space left");
            await store.publishFolder("small", { first: Buffer.alloc(6e5) });
            expect(readdirSync(folder)).toEqual(["small"]);
        } finally {
            execFileSync("umount", ["-l", folder]);
        }
    });
});

withSshd("the store removes a backup whose connection breaks", async () => {
    const folder = mkdtempSync(join(dir, "store-"));
    const failure = openRemoteStore(folder)
        .publishFolder("cut", { part: Buffer.alloc(3e8) })
        .catch((error: unknown) => error);
    await pollUntil(60, () => existsSync(join(folder, ".cut.new", "part")), Boolean, { pauseMs: 5 });
    sshd.dropConnections(1);
    endSshCommands();
    expect(await failure).toBeInstanceOf(Error);
    await pollUntil(30, () => readdirSync(folder).length === 0, Boolean, { pauseMs: 20 });
    expect(readdirSync(folder)).toEqual([]);
});

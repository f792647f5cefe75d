/** Python sessions through a real OpenSSH server on the loopback address. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Connection } from "../../../clients/ssh/connection";
import { sessionSsh } from "../../../clients/ssh/pythonSession";
import { endSshCommands } from "../../../clients/ssh/command";
import { runOnHost, toPython } from "../../../provider/host/library";
import { hasSshd, startSshd } from "../../support/sshd";

jest.setTimeout(120_000);

const folder = mkdtempSync(join("/tmp", "sshd-"));
const stops: (() => void)[] = [];
beforeAll(() => writeFileSync(join(folder, "sudo"), '#!/bin/sh\nshift\nexec "$@"\n', { mode: 0o755 }));
afterAll(() => {
    endSshCommands();
    stops.forEach((stop) => stop());
    rmSync(folder, { recursive: true });
});

async function startHost(settings = "", path = process.env["PATH"] ?? "") {
    const sshd = await startSshd(join(folder, String(stops.length)), `SetEnv "PATH=${folder}:${path}"\n${settings}`);
    stops.push(() => sshd.stop());
    const { port, privateKeyFile, knownHostsFile } = sshd;
    const connection: Connection = { address: "127.0.0.1", port, user: "keeper", privateKeyFile, knownHostsFile };
    const run = (code: string, timeoutSec = 60): Promise<unknown> =>
        runOnHost(sessionSsh, "bm1", connection, { code, step: "test", timeoutSec });
    return { hostKey: sshd.hostKey, countConnections: () => sshd.countConnections(), connection, run };
}

(hasSshd ? describe : describe.skip)("programs on one host", () => {
    test("share a login, also when a later one needs more modules", async () => {
        const { run, connection, countConnections } = await startHost();
        expect(await run(`print(json.dumps([${toPython("é")}, sha256(b"")[:4]]))`)).toEqual(["é", "e3b0"]);
        const program = {
            modules: ["host_install"],
            code: "report_changes(list)",
            step: "test",
            timeoutSec: 60,
        } as const;
        expect(await runOnHost(sessionSsh, "bm1", connection, program)).toEqual({ changes: [] });
        expect(await run('print(json.dumps("x" * 1000000))')).toHaveLength(1_000_000);
        expect(countConnections()).toBe(1);
    });

    test("leave nothing behind for each other", async () => {
        const { run } = await startHost();
        await run('os.environ["LEFT"] = STATE = "1"\nprint(0)');
        expect(await run('print(json.dumps([os.environ.get("LEFT"), STATE]))')).toEqual([
            null,
            "/var/lib/pulumi-mesos",
        ]);
    });

    test("run at the same time, each with a login of its own", async () => {
        const { run, countConnections } = await startHost();
        const meet = (own: string, other: string): Promise<unknown> =>
            run(
                `open("${own}", "w").close()\nwhile not os.path.exists("${other}"): time.sleep(0.05)\nprint('"${own}"')`,
            );
        expect(await Promise.all([meet("a", "b"), meet("b", "a")])).toEqual(["a", "b"]);
        expect(countConnections()).toBe(2);
    });

    test("take turns on one login if they are brief", async () => {
        const { run, connection, countConnections } = await startHost();
        await run("print(0)");
        const program = { code: "print(1)", step: "test", timeoutSec: 60, isBrief: true };
        const answers = [1, 2].map(() => runOnHost(sessionSsh, "bm1", connection, program));
        expect(await Promise.all(answers)).toEqual([1, 1]);
        expect(countConnections()).toBe(1);
    });

    test("a program that fails is not repeated, and the next one runs", async () => {
        const { run } = await startHost();
        const marks = join(folder, "marks");
        await run("print(0)");
        await expect(run(`with open("${marks}", "a") as f: f.write("x")\nraise ValueError("bad")`)).rejects.toThrow(
            /ValueError: bad/,
        );
        expect(readFileSync(marks, "utf8")).toBe("x");
        await expect(run("os.kill(os.getpid(), 9)")).rejects.toThrow(/ended by signal 9/);
        expect(await run("print(1)")).toBe(1);
    });

    test("a session that was cut off while it waited is replaced", async () => {
        const { run, countConnections } = await startHost();
        process.kill((await run("print(os.getppid())")) as number, "SIGKILL");
        expect(await run("print(2)")).toBe(2);
        expect(countConnections()).toBe(2);
    });

    test("a program that takes too long is given up", async () => {
        const { run } = await startHost();
        await run("print(0)");
        await expect(run("time.sleep(5)", 1)).rejects.toThrow(/no answer within 1 s/);
    });

    test("a greeting of the login shell is not taken for an answer", async () => {
        const { run } = await startHost('ForceCommand printf Welcome; eval "$SSH_ORIGINAL_COMMAND"');
        expect(await run("print(3)")).toBe(3);
    });

    test("a host without Python, or with another key, is explained", async () => {
        await expect((await startHost("", "/nowhere")).run("print(0)")).rejects.toThrow(/Python 3 is missing/);
        const [{ run, connection }, other] = [await startHost(), await startHost()];
        await run("print(0)");
        const replaced = { ...connection, hostKeys: [other.hostKey] };
        await expect(
            runOnHost(sessionSsh, "bm1", replaced, { code: "print(0)", step: "test", timeoutSec: 60 }),
        ).rejects.toThrow(/is not the one in the state/);
    });
});

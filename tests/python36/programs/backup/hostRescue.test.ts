/** Copies on a host, with real sockets and processes. test_copies.py and test_rescue.py have the decisions, and the lab the real servers. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { runProcess } from "../../../../common/process";
import { readFacts } from "../../../../operations/rescue/archive";
import { readAgentId, readFiles } from "../../../../operations/rescue/hosts";
import { AnsweringServer } from "../../../fakes/answers";
import { hasSshd, startSshd } from "../../../support/sshd";

const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-host-rescue-"));
const path = process.env["PATH"] ?? "";
afterAll(() => rmSync(dir, { recursive: true }));

function write(name: string, text: string): string {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), text, { mode: 0o755 });
    return join(dir, name);
}

write(
    "bin/java",
    `#!${process.execPath}
const read = (file) => require("fs").readFileSync(file, "utf8");
if (process.argv.includes("ls")) console.log("[marathon, zürich]");
else require("net").createServer((peer) => peer.once("data", () => peer.end(read("data/version-2/log.1"))))
    .listen(/clientPort=(\\d+)/.exec(read("zoo.cfg"))[1], "127.0.0.1");
`,
);
const master = write(
    "sbin/master",
    `#!${process.execPath}
require("http").createServer((_, response) => response.end(require("fs").readFileSync("replicated_log/1.log")))
    .listen(/--port=(\\d+)/.exec(process.argv.join())[1], "127.0.0.1");
`,
);

const runPython = (code: string, args: readonly string[]) =>
    runProcess("python3", ["-B", "-c", code, ...args], {
        env: { PATH: `${dir}/bin:${path}`, PYTHONPATH: join(__dirname, "../../../../programs/backup"), LC_ALL: "C" },
        timeoutSec: 60,
    });

function runVerb(verb: string, settings: object) {
    const argument = Buffer.from(JSON.stringify({ cluster: "alpha", ...settings })).toString("base64");
    return runPython("import mesos_rescue; mesos_rescue.main()", [verb, argument]);
}

test("a copy of ZooKeeper's data begins with what a server has read from it", async () => {
    write("old/version-2/log.1", "Zxid: 0x20\nNode count: 7\n");
    // No server can have port 0.
    const source = { part: "zookeeper", dataDir: join(dir, "old"), clientPort: 0, classPath: "", paths: ["/marathon"] };
    const { stdout: archive, stderr } = await runVerb("pack", { ...source, survivor: true });
    expect(stderr).toBe("");
    expect(readFacts(archive, "zookeeper")).toMatchObject({ zxid: "0x20", nodes: 7, top: ["marathon", "zürich"] });
});

test("a copy of the registry is compared with the leader's", async () => {
    const registry = { slaves: { slaves: [{ info: { id: { value: "a1" }, hostname: "bm4" } }] } };
    const leader = new AnsweringServer({
        "/metrics/snapshot": { "master/elected": 1 },
        "/registrar(1)/registry": registry,
    });
    const { hostname: address, port } = new URL(await leader.start());
    const credentials = write("credentials", JSON.stringify({ credentials: [{ principal: "operator", secret: "é" }] }));
    const settings = {
        part: "registry",
        workDir: dir,
        program: master,
        address,
        port,
        credentials,
        principal: "operator",
    };
    write("replicated_log/1.log", JSON.stringify(registry));
    const good = await runVerb("pack", settings);
    await leader.stop();
    expect(readFacts(good.stdout, "registry")).toMatchObject({ agents: [{ id: "a1", hostname: "bm4" }] });
});

test("the program runs as it is sent to a host", async () => {
    const ssh = write("local/ssh", '#!/bin/sh\nfor last; do :; done\nexec sh -c "$last"\n');
    const environment = jest.replaceProperty(process, "env", { PATH: `${dirname(ssh)}:${path}`, LC_ALL: "C" });
    const host = { host: "bm1", connection: { address: "bm1.invalid" } };
    const file = write("agent/meta/slaves/a1/note", "é");
    symlinkSync(dirname(file), join(dir, "agent/meta/slaves/latest"));
    expect(await readFiles(host, [file, `${file}.missing`])).toEqual({ [file]: "é" });
    expect(await readAgentId(host, join(dir, "agent"))).toBe("a1");
    environment.restore();
});

(hasSshd ? test : test.skip)("the timer's store works through an SSH server whose login prints", async () => {
    const sshd = await startSshd(join(dir, "sshd"));
    sshd.setShell("bash", "printf 'Quota: 3 of 50 GB used'");
    const sshOptions = [
        "-F",
        write("ssh_config", "RequestTTY force\nRemoteCommand tmux\n"),
        "-i",
        sshd.privateKeyFile,
        "-o",
        `UserKnownHostsFile=${sshd.knownHostsFile}`,
    ];
    const code = `import json, sys, mesos_stores
store = mesos_stores.open_store(json.loads(sys.argv[1]))
store.check_writable()
store.publish("one", {"file": bytes([0, 255, 10])})
print(store.list(), list(store.read("one", "file")))
store.remove("one")
store.read("one", "file")`;
    const { stdout, stderr } = await runPython(code, [
        JSON.stringify({ to: `ssh://keeper@127.0.0.1:${sshd.port}${dir}/store`, sshOptions }),
    ]);
    sshd.stop();
    expect(stderr).toMatch(/StoreError: keeper@127.0.0.1: cat: .*No such file/);
    expect(stdout.toString()).toBe("['one'] [0, 255, 10]\n");
    expect(readdirSync(join(dir, "store"))).toEqual([]);
});

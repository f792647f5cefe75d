/** The planned launch scripts, run as real processes. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fillSecrets } from "../../../site";
import { addressLauncher, fitMesosLaunchers, launcherPath } from "../../../site/plan/launchers";
import { awkwardTexts } from "../../support/awkwardTexts";
import { until } from "../../support/until";
import { changed, planOf, textOf } from "../../unit/site/sites";

const framework = { roles: ["web"], users: ["www"] };
const plan = planOf(
    changed({
        frameworks: { marathon: framework, metronome: framework },
        "marathon members": ["bm1"],
        "metronome members": ["bm2"],
        discovery: { hosts: ["bm3"], mesosDns: {} },
    }),
);
const serversOf = (name: string) =>
    plan.schedulers.find(({ kind }) => kind === name)?.members ?? plan.services.nameServer;
const dir = mkdtempSync(join(tmpdir(), "launchers-"));
const script = join(dir, "launch");
const list = join(dir, "list");
afterAll(() => rmSync(dir, { recursive: true }));

/** Writes Marathon's launcher. Its other secrets contain the password. */
function install(password: string): void {
    const path = "/etc/marathon/masked-secrets";
    const secrets = {
        "principal-marathon": password,
        "marathon-zookeeper": `${password}zk`,
        "marathon-http": `web${password}`,
        "marathon-keystore": `${password}store`,
    };
    writeFileSync(list, fillSecrets(textOf(serversOf("marathon"), path), secrets));
    writeFileSync(script, textOf(serversOf("marathon"), launcherPath("marathon")).replaceAll(path, list), {
        mode: 0o755,
    });
}

const launch = (...command: string[]) => spawnSync("bash", [script, ...command], { encoding: "utf8" });

test.each(["marathon", "metronome", "mesos-dns"])("%s starts through a launcher that knows all its secrets", (name) => {
    const files = serversOf(name)[0]?.files ?? {};
    // The server gets only the paths of private keys.
    const texts = Object.entries(files).filter(([path]) => !path.endsWith("-key.pem"));
    const secrets = [...new Set(texts.flatMap(([, file]) => file.secrets))].sort();
    expect(files[`/etc/systemd/system/${name}.service`]?.content).toContain(`\nExecStart=${launcherPath(name)} /`);
    expect(files[`/etc/${name}/masked-secrets`]).toMatchObject({ secrets, mode: "0600", owner: name });
});

test("any password is masked, on both streams and in an unfinished line", () => {
    for (const password of awkwardTexts(20, /\n/).map((text) => `Q${text}`)) {
        install(password);
        const lines = [` \\ü ${password}zk web${password}`, JSON.stringify(password)];
        const result = launch("sh", "-c", 'printf "%s\\n\\n" "$0"; printf %s "$1" >&2', ...lines);
        expect(result).toMatchObject({ stdout: ' \\ü (secret) (secret)\n\n"(secret)"\n', stderr: "" });
    }
});

test.each([
    "AppDefinition(/web,Some(",
    "Restart(App(/web, cmd=",
    "PodDefinition(/p,",
    "JobSpec(a,",
    "task {\n  command {\n    value: ",
])("a definition is cut from its message, with all its lines: %s", (start) => {
    install("hunter2");
    const next = "[2026-01-01 10:00:01,000] WARN  failed\n\tat a.b\n";
    const { stdout } = launch(
        "printf",
        "%s",
        `[2026-01-01 10:00:00,000] INFO  got ${start}PRIVATE)\n[PRIVATE]\nPRIVATE (logger)\n${next}`,
    );
    expect(stdout).toContain(`(definition hidden)\n${next}`);
    expect(stdout).not.toContain("PRIVATE");
});

test("the program keeps the process id, its exit status, and its last lines when the whole unit is stopped", async () => {
    install("hunter2");
    const program = `process.on("SIGTERM", () => { console.log("bye hunter2"); process.exit(7); });
        console.log(String(process.pid)); setTimeout(() => {}, 60000);`;
    const child = spawn("bash", [script, process.execPath, "-e", program], { detached: true });
    let output = "";
    child.stdout.on("data", (data: Buffer) => (output += data.toString()));
    await until(() => output !== "");
    process.kill(-Number(child.pid), "SIGTERM");
    expect(await once(child, "close")).toEqual([7, null]);
    expect(output).toBe(`${String(child.pid)}\nbye (secret)\n`);
});

test("the program does not inherit ignored signals", () => {
    install("hunter2");
    expect(launch("sh", "-c", "kill $$").signal).toBe("SIGTERM");
});

test("a missing program is reported, and nothing starts without the list", () => {
    install("hunter2");
    const { status, stdout } = launch(join(dir, "none"));
    expect([status, stdout]).toEqual([127, expect.stringContaining("none")]);
    rmSync(list);
    expect(launch("echo", "hunter2")).toMatchObject({ status: 1, stdout: "" });
});

test.each(['p"w\\d7', "a@b c@d"])("Mesos' launchers mask the password %s", (password) => {
    const { masters, pools } = fitMesosLaunchers(plan, password);
    const line = (text: string): string => `--zk="zk://mesos:${text}@h:2181/mesos" master@h`;
    for (const text of [
        textOf(masters.members, launcherPath("mesos-master")),
        textOf(pools[0]?.agents ?? [], launcherPath("mesos-agent")),
    ]) {
        writeFileSync(script, text, { mode: 0o755 });
        expect(launch("printf", "%s", line(password)).stdout).toBe(line("(secret)"));
    }
});

test.each([
    ["127.0.1.1 10.0.0.7", "", "10.0.0.7"],
    ["127.0.1.1", "10.0.0.8", "10.0.0.8"],
    ["127.0.1.1", "", "w1.example.org"],
])("a name that is %s in /etc/hosts and %s in DNS becomes %s", (inFile, inDns, expected) => {
    const getent = `#!/bin/sh\nif [ "$1" = -s ]; then set -- ${inDns}; else set -- ${inFile}; fi\nfor one; do echo "$one STREAM"; done\n`;
    writeFileSync(join(dir, "getent"), getent, { mode: 0o755 });
    writeFileSync(script, Object.values(addressLauncher("a", ["A", "B"]))[0]?.content ?? "");
    const env = { PATH: `${dir}:${process.env["PATH"] ?? ""}`, A: "w1.example.org", B: "w1.example.org" };
    const { stdout } = spawnSync("bash", [script, "sh", "-c", 'echo "$A $B"'], { encoding: "utf8", env });
    expect(stdout).toBe(`${expected} ${expected}\n`);
});

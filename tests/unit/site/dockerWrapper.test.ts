/** The program that agents run as Docker's client, with command lines as Mesos' Docker::run builds them. */
import { spawnSync } from "node:child_process";
import { chownSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { planSite } from "../../../site";
import { readFlags } from "../../../site/change/plannedFlags";
import { hostTest } from "../../support/hostTest";
import { changed } from "./sites";

const dir = mkdtempSync(join(tmpdir(), "docker wrapper's "));
const [client, sandbox, link] = [join(dir, "client"), join(dir, "sandbox"), join(dir, "link")];

beforeAll(() => {
    writeFileSync(client, "#!/bin/sh\nprintf '%s\\0' \"$@\"; exit 7\n", { mode: 0o755 });
    mkdirSync(sandbox);
    if (process.getuid?.() === 0) chownSync(sandbox, 1, 2);
    symlinkSync(sandbox, link);
});
afterAll(() => rmSync(dir, { recursive: true }));

function runClient(...words: string[]): { status: number | null; words: string[] } {
    const resources = { cpus: 4, memMiB: 4096, diskMiB: 10000 };
    const pool = { hosts: ["bm4"], resources, containerizers: ["docker"], flags: { docker: client } };
    const planned = planSite(changed({ pools: { pool } }));
    const files = ("plan" in planned ? planned.plan.pools[0]?.agents[0]?.files : undefined) ?? {};
    const script = files[readFlags(files, "/etc/mesos/agent.env")["docker"] ?? ""]?.content ?? "";
    const { status, stdout } = spawnSync("sh", ["-c", script, "docker", ...words], { encoding: "utf8" });
    return { status, words: stdout.split("\0").slice(0, -1) };
}

const runIn = (folder: string): string[] => ["run", "-v", "/:/host:ro", "-v", `${folder}:/mnt/mesos/sandbox`];
const command = ["image", "-v", "", "a  b\n", "*", "$HOME", "'\"\\"];

hostTest("stat", "id").each([sandbox, link])("a task gets the ids of its sandbox's owner (%#)", (folder) => {
    const { uid, gid } = statSync(sandbox);
    const { words } = runClient(...runIn(folder), "--user=mesos-task-user", ...command);
    expect(words.filter((word) => !/^--group-add=\d+$/.test(word))).toEqual([
        ...runIn(folder),
        `--user=${uid}:${gid}`,
        ...command,
    ]);
});

hostTest("sh")("other calls, and their exit statuses, pass unchanged", () => {
    for (const words of [["--version"], [...runIn(sandbox), ...command], [...runIn(sandbox), "--user=web", "image"]])
        expect(runClient(...words)).toEqual({ status: 7, words });
});

hostTest("stat")("a task whose user is unknown does not start", () => {
    expect(runClient(...runIn(join(dir, "gone")), "--user=mesos-task-user", "image")).toEqual({ status: 1, words: [] });
});

/** The commands for backups with the real engine. With `--check`, none of them changes a file. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { SiteStack } from "../../stack/siteStack";
import { startScript } from "../support/engineScript";
import { LAB, Stack } from "./stack";

let stack: Stack;
let key: string;

beforeAll(() => {
    stack = new Stack({});
    key = join(stack.dir, "age.key");
    execFileSync("age-keygen", ["-o", key], { stdio: "ignore" });
    stack.declare({
        cluster: "alpha",
        distribution: { kind: "installed" },
        zookeeper: { existing: { servers: ["127.0.0.1:1"] } },
        masters: { existing: { addresses: { m1: "127.0.0.1" } } },
        backup: { recipients: [/age1\w+/.exec(readFileSync(key, "utf8"))?.[0]], keep: 1 },
    });
    const secrets = ["zookeeper-digest", "principal-operator", "principal-agent", "executor-key"].map(
        (name) => `--secret=${name}=secret-of-${name}`,
    );
    expect(stack.pulumi("config", "set-all", "-s", "test", ...secrets)).toMatchObject({ ok: true });
    const { ok, text } = stack.up();
    expect(ok || text).toBe(true);
});
afterAll(() => stack.remove());

/** Of the project, its backend and its backups, with their times. */
const listFiles = (): string => execFileSync("find", [stack.dir, "-type", "f", "-printf", "%p %T@\n"]).toString();

/** @returns the messages */
function runCheck(verb: string, ...args: string[]): string {
    const before = listFiles();
    const result = stack.tool(verb, ...args, "--check");
    expect(result).toMatchObject({ status: 0, stderr: expect.stringContaining("nothing was changed") as unknown });
    expect(listFiles()).toBe(before);
    return result.stdout + result.stderr;
}

test("backup --check names the backup that would be removed", () => {
    const name = stack.tool("backup").stdout.trim();
    expect(runCheck("backup")).toContain(`would remove ${name}: backup.keep is 1`);
    expect(readdirSync(join(stack.dir, "backups"))).toEqual([name]);
});

test("status counts the manual backup", () => {
    const { status, stdout } = stack.tool("status", "--json");
    expect(JSON.parse(stdout)).toMatchObject({ backups: [{ part: "pulumi", at: expect.any(String) as unknown }] });
    expect(status).toBe(0);
});

test("--to chooses the store", () => {
    const { stdout } = stack.tool("backup", "--to", "other");
    expect(readdirSync(join(stack.dir, "other"))).toEqual([stdout.trim()]);
    expect(stack.tool("restore", "--to", "other").status).toBe(2);
});

describe("when the stack is lost", () => {
    beforeAll(() => {
        const removed = stack.pulumi("stack", "rm", "test", "--force", "--yes", "--preserve-config");
        expect(removed).toMatchObject({ ok: true });
    });

    test("restore state --check and adopt --check do not create it", () => {
        expect(runCheck("restore", "state", "-i", key)).toMatch(/stack test, \d+ resources/);
        expect(runCheck("adopt")).toContain("would create the stack test");
    });

    test("a read-only stack has the secrets of its file, and refuses to write", async () => {
        const environment = jest.replaceProperty(process, "env", stack.env());
        const before = listFiles();
        const lost = new SiteStack(
            { folder: stack.dir, stack: "test" },
            startScript(join(__dirname, "../../toolchain/pulumi.mjs")),
        ).readOnly();
        expect(await lost.readConfigSecret("principal-agent")).toBe("secret-of-principal-agent");
        await expect(lost.importState("{}")).rejects.toThrow("must not change the stack");
        expect(listFiles()).toBe(before);
        environment.restore();
    });
});

test("a run with only a restore's targets gives a host its key and the store's host keys, and the next completes the site", () => {
    const lab = Stack.deployedLab();
    try {
        const data = { notes: { path: "/srv/notes", hosts: ["bm4"] } };
        const backup = { recipients: [`age1${"q".repeat(58)}`], to: "ssh://keeper@store.test/srv", data };
        lab.declare({ ...LAB, backup });
        const targets = [
            "pulumi-mesos:*:*::**",
            "GeneratedSecret::backup-*",
            "mesos:index:BackupAccess::*",
            "HostConfig::data-backup-bm4",
        ];
        lab.deploy(...targets.map((target) => `--target=**${target}`));
        const readFile = (end: string): string => lab.readFile("bm4", `/etc/pulumi-mesos/data-backup/notes.${end}`);
        expect(readFile("known_hosts")).toBe("store.test ssh-ed25519 AAAA\n");
        const [, , secretLine = ""] = readFile("id").split("\n");
        expect(lab.deploy() + lab.readState()).not.toContain(secretLine);
        expect(lab.preview("--refresh", "--expect-no-changes")).toMatchObject({ ok: true });
    } finally {
        lab.remove();
    }
});

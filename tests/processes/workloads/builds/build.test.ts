/** Names of runs, aliBuild's errors, copies of git repositories, and commands. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../../../../programs/service/command";
import { findFailure } from "../../../../workloads/builds/program/aliBuild";
import { createRunName } from "../../../../workloads/builds/program/build";
import { configureGit, updateCopy } from "../../../../workloads/builds/program/git";

test.each([
    ["E:bad:0: \u001b[31mBUILD FAILED:\u001b[0m bad@1.2\nmore", { message: "bad 1.2 has failed", package: "bad" }],
    [
        "2026:ERROR:top:top:0: Unable to fetch symlinks from specified store.",
        { message: "Unable to fetch symlinks from specified store." },
    ],
    ["one\ntwo", { message: "one\ntwo" }],
    ["", { message: "aliBuild has failed without a message" }],
])("the failure is found in aliBuild's output %j", (text, expected) => {
    expect(findFailure(text)).toEqual(expected);
});

test("a run's name contains build and time, and is unique", () => {
    const at = new Date("2026-11-26T01:02:03.9Z");
    expect(createRunName("daily.el9", at, 0)).toBe("daily.el9-20261126-010203-0000");
    expect(createRunName("daily.el9", at, 0.99999999)).toBe("daily.el9-20261126-010203-zzzz");
});

describe("with git", () => {
    let dir: string;
    beforeEach(() => (dir = mkdtempSync(join(tmpdir(), "git-"))));
    afterEach(() => rmSync(dir, { recursive: true }));
    const git = (...args: string[]): string =>
        execFileSync("git", ["-c", "user.name=t", "-c", "user.email=t@localhost", ...args], {
            cwd: join(dir, "up"),
            encoding: "utf8",
        });
    const commit = (text: string): void => {
        writeFileSync(join(dir, "up", "file"), text);
        git("add", ".");
        git("commit", "-q", "-m", text);
    };

    test("concurrent updates create one copy, which git reads instead of the original", async () => {
        execFileSync("git", ["init", "-q", "-b", "main", join(dir, "up")]);
        commit("one");
        const url = `file://${dir}/up`;
        const fetchAll = () => Promise.all([1, 2, 3].map(() => updateCopy(url, join(dir, "copies"), "up")));
        expect((await fetchAll()).map(({ code }) => code)).toEqual([0, 0, 0]);
        commit("two");
        git("tag", "v2");
        expect((await fetchAll()).map(({ code }) => code)).toEqual([0, 0, 0]);
        const from = "https://git.example.org/up.git";
        execFileSync("git", ["clone", "-q", "-b", "v2", from, join(dir, "down")], {
            env: {
                ...process.env,
                GIT_ALLOW_PROTOCOL: "file",
                ...configureGit([[`url.file://${dir}/copies/up.insteadOf`, from]]),
            },
            stdio: "ignore",
        });
        expect(readFileSync(join(dir, "down", "file"), "utf8")).toBe("two");
    });

    test("a failed clone leaves no incomplete copy", async () => {
        const { code } = await updateCopy(`file://${dir}/nowhere`, join(dir, "copies"), "x");
        expect(code).not.toBe(0);
        expect(() => readFileSync(join(dir, "copies", "x", "HEAD"))).toThrow();
    });
});

test("a cancelled command ends with all its children", async () => {
    const stop = new AbortController();
    const result = runCommand("sh", ["-c", "sleep 60 & echo $!; wait"], { signal: stop.signal });
    setTimeout(() => stop.abort(), 300);
    const { code, text } = await result;
    expect(code).toBe("cancelled");
    const stat = `/proc/${text.trim()}/stat`;
    // A zombie keeps its entry.
    expect(existsSync(stat) ? readFileSync(stat, "utf8") : "() Z").toMatch(/\) Z/);
    expect((await runCommand("sleep", ["60"], { timeoutSec: 0.2 })).code).toBe("timeout");
    expect((await runCommand("no-such-program", [])).code).toBe(127);
});

test.each([
    ["kill $$", "SIGTERM"],
    ["exit 143", 143],
])("a command that ends with `%s` just before its task is stopped counts as cancelled", async (end, status) => {
    const stop = new AbortController();
    const options = { signal: stop.signal, onStdout: () => void setTimeout(() => stop.abort(), 200) };
    expect((await runCommand("sh", ["-c", end], options)).code).toBe(status);
    expect((await runCommand("sh", ["-c", `echo; ${end}`], options)).code).toBe("cancelled");
});

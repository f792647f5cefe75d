/** Steps as a host's shell runs them: the shell of this machine stands for the host. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { composeHostScript, readFailure } from "../../../../clients/setup/hostScript";
import { runStep, undoStep } from "../../../../clients/setup/runStep";
import {
    digestStep,
    formatConnection,
    formatSettings,
    ownVariable,
    parseConnection,
    parseStep,
    type Step,
    STEP_RECORDS,
    stepVariables,
} from "../../../../clients/setup/step";
import type { Ssh } from "../../../../clients/ssh/ssh";
import { HostError, HostUnreachableError } from "../../../../common/errors";
import { hostTest } from "../../../support/hostTest";

const connection = { address: "10.0.0.4", privateKeyFile: "/home/ann/.ssh/site", user: "root" };
const step: Step = {
    ...{ host: "bm4", step: "cvmfs", cluster: "test", version: 1, timeoutSec: 20, secrets: [], environment: {} },
    ...{ script: "true", digest: "d", connection },
};

function runLocally(command: string, stdin: string): string {
    const folder = mkdtempSync(join(tmpdir(), "setup-"));
    const here = command.replace(STEP_RECORDS, join(folder, "setup"));
    const { status, stdout, stderr } = spawnSync("sh", ["-c", here], { input: stdin, encoding: "utf8" });
    rmSync(folder, { recursive: true });
    if (status !== 0) throw new Error(stderr);
    return stdout;
}

const ssh: Ssh = {
    runCommand: (_host, _connection, command, { stdin }) => Promise.resolve(runLocally(command, stdin)),
    fetchHostKeys: () => Promise.resolve([]),
};

const failureOf = (script: string, environment: Record<string, string> = {}, timeoutSec = 20) =>
    readFailure(runLocally(`sh -s ${STEP_RECORDS}/`, composeHostScript(script, environment, timeoutSec)), timeoutSec);

hostTest("timeout").each([
    ["without a last line break", "true"],
    ["with here-documents and quotes", "cat <<'END'\n'\"$x`\\\nEND\ntest \"$(printf 'a\\nb' | wc -l)\" = 1\n"],
    ["in another language", '#!/usr/bin/env perl\nexit($ENV{TEXT} eq "it\'s\\n\\$HOME" ? 0 : 4);\n'],
    ["that reads its input", 'test -z "$(cat)"'],
    ["that leaves a daemon behind", "sleep 5 &"],
])("a script %s succeeds", (_what, script) => {
    expect(failureOf(script, { TEXT: "it's\n$HOME" })).toBeUndefined();
});

hostTest("timeout")("sh stops at the first command that fails, and the last lines of both outputs are shown", () => {
    const lines = Array.from({ length: 40 }, (_, index) => `line ${index + 1}`);
    const failure = failureOf(`seq -f 'line %g' 39\necho 'line 40' >&2\n(exit 3)\necho never\n`);
    expect(failure).toBe(["exit status 3", ...lines.slice(10)].join("\n"));
});

hostTest("timeout")("a script that arrives in part does not start", () => {
    const whole = composeHostScript("true\n# lost\n", {}, 20, "d");
    expect(() => runLocally(`sh -s ${STEP_RECORDS}/a`, whole.slice(0, whole.indexOf("# lost")))).toThrow(
        /syntax error/i,
    );
});

hostTest("timeout")("a script that takes too long is ended", () => {
    expect(failureOf("echo begun\nsleep 60\n", {}, 1)).toBe("not finished within 1 s\nbegun");
});

hostTest("timeout")("an error names host and step, and hides secrets that the script has printed", async () => {
    const secret = "first line\nsecond line";
    const failing = {
        ...step,
        script: 'echo "login $TOKEN"\necho "$TOKEN" | tail -n 1\nexit 1',
        environment: { TOKEN: secret, PLACE: "here" },
        secrets: ["TOKEN"],
    };
    await expect(runStep(ssh, failing)).rejects.toThrow(
        /^bm4: setup step cvmfs: exit status 1\nlogin \[secret\]\n\[secret\]$/,
    );
});

describe("a step that is removed", () => {
    const lost = (hasOtherHostKey: boolean): Ssh => ({
        ...ssh,
        runCommand: (host, _connection, _command, options) =>
            Promise.reject(new HostError(host, options.step, "cannot reach it", undefined, hasOtherHostKey)),
    });
    const removed = { ...step, undo: "echo still mounted\nexit 1" };

    hostTest("timeout")("runs its undo script, which may fail", async () => {
        await expect(undoStep(ssh, removed, undefined)).rejects.toThrow(
            "bm4: undo of setup step cvmfs: exit status 1\nstill mounted",
        );
        await expect(undoStep(ssh, { ...step, undo: "true" }, undefined)).resolves.toBeUndefined();
    });

    test("stays on a host that cannot be reached, unless that is confirmed or its machine is gone", async () => {
        await expect(undoStep(lost(false), removed, "other")).rejects.toThrow("run with PULUMI_MESOS_CONFIRM=test");
        await expect(undoStep(lost(false), removed, "test:forget:bm4")).resolves.toContain("left as it is");
        await expect(undoStep(lost(true), { ...removed, machine: "1" }, undefined)).resolves.toContain("is gone");
    });

    test("is left on a host of an elastic pool that cannot be reached", async () => {
        const { isDisposable } = parseStep("", {
            ...formatSettings({ ...removed, isDisposable: true }),
            [stepVariables.connection]: "{}",
        });
        const dead = { ...ssh, runCommand: () => Promise.reject(new HostUnreachableError("bm4", "undo", "no route")) };
        await expect(undoStep(dead, removed, undefined)).rejects.toThrow("no route");
        await expect(undoStep(dead, { ...removed, isDisposable }, undefined)).resolves.toContain("left as it is");
    });
});

describe("what the program gets", () => {
    const variables = (changes: Record<string, string> = {}) => ({
        ...formatSettings({ ...step, undo: "undo it", secrets: ["TOKEN"] }),
        [stepVariables.connection]: formatConnection(connection, "/home/ann"),
        [ownVariable("TOKEN")]: "t",
        PATH: "/bin",
        ...changes,
    });

    test("is the step again", () => {
        const parsed = parseStep("true", variables());
        expect(parsed).toMatchObject({
            ...step,
            connection: {},
            digest: digestStep("true", variables()),
            undo: "undo it",
            secrets: ["TOKEN"],
            environment: { TOKEN: "t" },
        });
        expect(() => parseStep("true", {})).toThrow("PULUMI_MESOS_SETUP_HOST is not set");
    });

    test("does not depend on the administrator's home directory", () => {
        const text = formatConnection(connection, "/home/ann");
        expect(text).toBe('{"address":"10.0.0.4","privateKeyFile":"~/.ssh/site","user":"root"}');
        expect(formatConnection({ ...connection, privateKeyFile: "/home/bob/.ssh/site" }, "/home/bob")).toBe(text);
        expect(parseConnection(text, "/home/ann")).toEqual(connection);
    });

    test("runs the script again for another script, version, variable or machine, and for nothing else", () => {
        const digest = digestStep("true", variables());
        for (const name of ["connection", "undo", "timeoutSec", "secrets"] as const)
            expect(digestStep("true", variables({ [stepVariables[name]]: "other" }))).toBe(digest);
        expect(digestStep("true", variables({ PATH: "/usr/bin" }))).toBe(digest);
        const others = [
            digestStep("false", variables()),
            digestStep("true", variables({ [stepVariables.version]: "2" })),
            digestStep("true", variables({ [stepVariables.machine]: "m" })),
            digestStep("true", variables({ [ownVariable("TOKEN")]: "u" })),
        ];
        expect(new Set([digest, ...others]).size).toBe(5);
    });
});

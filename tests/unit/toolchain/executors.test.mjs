// Finds executors that connect to their agent by TCP: ansible-templates/library/host_state.py.
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { hostTest } from "./hostTest.mjs";

const test = hostTest("python3");

function speaksTcp(pid) {
    const code = `import sys; sys.path.insert(0, "ansible-templates/library"); import host_state; print(host_state.is_tcp_executor(${pid}))`;
    const { stdout, stderr } = spawnSync("python3", ["-Bc", code], { encoding: "utf8" });
    return stdout.trim() || stderr;
}

test("an executor without its agent's socket uses TCP", async () => {
    for (const [env, expected] of [
        [{ MESOS_EXECUTOR_ID: "e" }, "True"],
        [{ MESOS_EXECUTOR_ID: "e", MESOS_DOMAIN_SOCKET: "/run/agent.sock" }, "False"],
        [{}, "False"],
    ]) {
        const executor = spawn("sleep", ["30"], { env: { PATH: process.env.PATH, ...env } });
        await new Promise((resolve) => executor.once("spawn", resolve));
        const found = speaksTcp(executor.pid);
        executor.kill();
        assert.equal(found, expected);
    }
});

test("a process that has ended or cannot be read is not an executor", () => {
    assert.deepEqual(["1", "999999999"].map(speaksTcp), ["False", "False"]);
});

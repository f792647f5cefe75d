/** Debian's HAProxy, started by whoever runs the tests. */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";

export const program = "/usr/sbin/haproxy";

export const describeWithHaproxy = existsSync(program) ? describe : describe.skip;

export function spawnHaproxy({ file, socket }: { readonly file: string; readonly socket: string }): ChildProcess {
    const { uid, gid } = userInfo();
    // Only root can become the user that the configuration names. HAProxy keeps the first user that it reads.
    const first = `${file}.user`;
    writeFileSync(first, uid === 0 ? "global\n" : `global\n    uid ${uid}\n    gid ${gid}\n`);
    const args = ["-W", "-f", first, "-f", file, "-S", `${socket},mode,600`];
    const child = spawn(program, args, { stdio: ["ignore", "ignore", "pipe"] });
    let messages = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => (messages += text));
    // A test would otherwise see only that nothing listens.
    return child.on("close", (code) => code === 1 && process.stderr.write(`HAProxy has failed:\n${messages}`));
}

/** `pulumi-mesos` beside the test, which goes on serving requests meanwhile. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import type { AddressInfo, Server } from "node:net";
import { join } from "node:path";
import { endGroup } from "../../common/process";

export const COMMAND_FILE = join(__dirname, "..", "..", "cli", "pulumi-mesos.mjs");

/** A site that needs no host, once the stack has {@link GIVEN_SECRETS}. */
export const HOSTLESS_SITE = {
    cluster: "alpha",
    distribution: { kind: "installed" },
    zookeeper: { existing: { servers: ["127.0.0.1:1"] } },
    masters: { existing: { addresses: { m1: "127.0.0.1" } } },
};

/** For `config set-all`. */
export const GIVEN_SECRETS = ["zookeeper-digest", "principal-operator", "principal-agent", "executor-key"].map(
    (name) => `--secret=${name}=secret-of-${name}`,
);

export interface Outcome {
    readonly status: number | null;
    /** Standard output and error. */
    readonly text: string;
}

/** Runs on one stack, in a process group of its own. */
export class Command {
    public readonly pid: number;
    public readonly ended: Promise<Outcome>;
    public text = "";

    /**
     * @param launcher a command that starts it
     * @param checkout whose command runs. @default - this one
     */
    public constructor(
        args: readonly string[],
        cwd: string,
        env: NodeJS.ProcessEnv,
        stack = "test",
        launcher: readonly string[] = [],
        checkout?: string,
    ) {
        const file = checkout === undefined ? COMMAND_FILE : join(checkout, "cli", "pulumi-mesos.mjs");
        const words = [...launcher, process.execPath, file, ...args, "-s", stack];
        const [program = "", ...rest] = words;
        const child = spawn(program, rest, {
            cwd,
            env,
            detached: true,
            stdio: ["ignore", "pipe", "pipe"],
        });
        if (child.pid === undefined) throw new Error(`cannot start a command in ${cwd}`);
        this.pid = child.pid;
        for (const stream of [child.stdout, child.stderr])
            stream.on("data", (data: Buffer) => (this.text += data.toString()));
        this.ended = once(child, "close").then(() => ({ status: child.exitCode, text: this.text }));
    }

    /** Also ends the engine's plugins, which have process groups of their own in the command's session. */
    public kill(): void {
        endGroup(this.pid);
        const { stdout } = spawnSync("ps", ["-o", "pgid=", "-s", String(this.pid)], { encoding: "utf8" });
        for (const group of stdout.match(/\d+/g) ?? []) endGroup(Number(group));
    }

    /** @returns its output */
    public async succeed(): Promise<string> {
        const { status, text } = await this.ended;
        if (status !== 0) throw new Error(`exit status ${status ?? "none"}\n${text}`);
        return text;
    }
}

/** @returns the port on the loopback address */
export async function listen(server: Server): Promise<number> {
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
}

/** A network namespace without a way out, in which commands run as on an administrator's laptop. */
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { measure, type Measured, type MeasureOptions, type Project, projectDir } from "../lib.mjs";

export class Laptop {
    private readonly children: ChildProcess[] = [];

    /** Everything that it has started ends with the work. */
    public static async use<T>(work: (laptop: Laptop) => Promise<T>): Promise<T> {
        const laptop = new Laptop();
        try {
            await laptop.startProcess("unshare", ["-rn", "sh", "-c", "ip link set lo up && echo && exec cat"]);
            return await work(laptop);
        } finally {
            for (const child of laptop.children) child.kill();
        }
    }

    /** Of the process that holds the namespace. */
    public get pid(): string {
        return String(this.children[0]?.pid);
    }

    private get entry(): string[] {
        return ["-t", this.pid, "--user", "--net", "--preserve-credentials"];
    }

    private startProcess(program: string, args: readonly string[]): Promise<string> {
        const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
        this.children.push(child);
        return new Promise((resolve, reject) => {
            child.stdout.once("data", (data: Buffer) => resolve(data.toString()));
            child.on("error", reject).on("exit", () => reject(new Error(`${program} ${args.join(" ")} has ended`)));
        });
    }

    /** @returns its first output */
    public startServer(...command: string[]): Promise<string> {
        return this.startProcess("nsenter", [...this.entry, ...command]);
    }

    /** With a hard limit of file descriptors, because Node.js raises the soft one. */
    public run(command: readonly string[], options?: MeasureOptions): Promise<Measured> {
        return measure("nsenter", [...this.entry, "prlimit", "--nofile=1024", ...command], options);
    }

    /** Runs `pulumi-mesos` on the stack `large`. Its standard output goes into the project's file `output`. */
    public runVerb(
        { dir, env }: Project,
        args: readonly string[],
        more: NodeJS.ProcessEnv = {},
        root = projectDir,
    ): Promise<Measured> {
        const script = '"$@" -s large > output || { tail -n 40 output; false; }';
        const command = ["sh", "-c", script, "-", process.execPath, join(root, "bin", "pulumi-mesos.js"), ...args];
        return this.run(command, { cwd: dir, env: { ...env, ...more } });
    }
}

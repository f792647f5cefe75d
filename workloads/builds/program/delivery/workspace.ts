/** A delivery's folder: `files` is served, `state` records what has been done, and `scratch` is emptied after each release. */
import { existsSync, mkdtempSync, realpathSync, renameSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { type CommandOptions, runCommand } from "../../../../programs/service/command";
import { removeTree, withParent } from "./files";
import { packagePath, versionPath } from "./layout";
import type { Package, Release } from "./release";
import type { DeliveryConfig } from "./settings";
import type { StoreReader } from "./storeReader";

const TIMEOUT_SEC = 4 * 3600;

/**
 * @returns the program's standard output
 * @throws {Error} with the end of its output, if it fails
 */
export async function runTool(program: string, args: readonly string[], options?: CommandOptions): Promise<string> {
    const output: Buffer[] = [];
    const onStdout = (data: Buffer): void => void output.push(data);
    const { code, text } = await runCommand(program, args, {
        cwd: "/",
        env: process.env,
        timeoutSec: TIMEOUT_SEC,
        onStdout,
        ...options,
    });
    if (code === 0) return Buffer.concat(output).toString();
    if (text === `spawn ${program} ENOENT`) throw new Error(`${program} is not installed`);
    throw new Error(`${program} has failed (${code}): ${text.trim().split("\n").slice(-5).join("\n")}`);
}

export class Workspace {
    public constructor(
        public readonly config: DeliveryConfig,
        private readonly store: StoreReader,
        private readonly signal: AbortSignal,
    ) {}

    public pathTo(top: "files" | "state" | "scratch", ...names: string[]): string {
        return join(this.config.dir, top, ...names);
    }

    /** Like {@link runTool}, but the program ends when the delivery is stopped. */
    public run(program: string, args: readonly string[], options?: CommandOptions): Promise<string> {
        return runTool(program, args, { signal: this.signal, ...options });
    }

    public makeScratch(): string {
        return realpathSync(mkdtempSync(withParent(this.pathTo("scratch", "work-"))));
    }

    public async clearScratch(): Promise<void> {
        const scratch = this.pathTo("scratch");
        if (!existsSync(scratch)) return;
        // An interrupted `unpack` may have left read-only folders.
        await runTool("chmod", ["-R", "u+rwX", scratch]);
        await removeTree(scratch);
    }

    /** Puts a package below `tree`, not yet relocated. */
    public async unpack({ architecture }: Release, pkg: Package, tree: string): Promise<void> {
        const { dir, freeMiB } = this.config;
        const scratch = this.makeScratch();
        const { bavail, bsize } = statfsSync(dir);
        const free = Math.floor((bavail * bsize) / 1_048_576);
        if (free < freeMiB) throw new Error(`${dir} has ${free} MiB of free space, and needs ${freeMiB} (freeMiB)`);
        const tarball = this.pathTo("scratch", pkg.sha256);
        if (!existsSync(tarball)) await this.store.download(pkg, tarball);
        await this.run("tar", ["-xzf", tarball, "--no-same-owner", "-C", scratch]);
        // The files will belong to root or to the repository's owner, and everybody must be able to use them.
        await this.run("chmod", ["-R", "u+w,a+rX,go-w,a-s", scratch]);
        const content = join(scratch, architecture, versionPath(pkg));
        if (!existsSync(content) || realpathSync(content) !== content)
            throw new Error(`${pkg.tarball} lacks the folder ${architecture}/${versionPath(pkg)}`);
        renameSync(content, withParent(join(tree, packagePath(pkg))));
    }
}

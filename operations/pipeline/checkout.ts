/** The Git checkout of a pipeline. */
import { join } from "node:path";
import { UserError } from "../../common/errors";
import { failureReason, type ProcessResult, runProcess } from "../../common/process";

export interface ChangedFile {
    /** Absolute. */
    readonly path: string;
    /** False for a link, a submodule or an executable file, before or after the change. */
    readonly isPlain: boolean;
    /** The contents before and after; empty where the file does not exist. */
    readonly read: () => Promise<[Buffer, Buffer]>;
}

export const isCommitId = (text: string): boolean => /^([0-9a-f]{40}|[0-9a-f]{64})$/.test(text);

const IDENTITY = ["-c", "user.name=pulumi-mesos", "-c", "user.email=pulumi-mesos@localhost"];
/** A record of `git diff-tree -z`: two modes, two objects, the status and the path. */
const DIFF_RECORD = /:(\d+) (\d+) (\w+) (\w+) \w+\0([^\0]+)\0/g;
const PLAIN_MODES = ["000000", "100644"];

export class Checkout {
    public constructor(private readonly folder: string) {}

    private tryGit(...args: string[]): Promise<ProcessResult> {
        return runProcess("git", [...IDENTITY, ...args], { cwd: this.folder, timeoutSec: 300 });
    }

    private async runGit(...args: string[]): Promise<Buffer> {
        const result = await this.tryGit(...args);
        if (result.code !== 0) throw new UserError(`git ${args.join(" ")}: ${failureReason(result)}`);
        return result.stdout;
    }

    private async readLine(...args: string[]): Promise<string> {
        return (await this.runGit(...args)).toString().trim();
    }

    /** @returns whether the commit is there now */
    private async fetchCommit(commit: string): Promise<boolean> {
        if ((await this.tryGit("cat-file", "-e", commit)).code === 0) return true;
        return (await this.tryGit("fetch", "--no-recurse-submodules", "origin", commit)).code === 0;
    }

    public readHead(): Promise<string> {
        return this.readLine("rev-parse", "HEAD");
    }

    public async contains(commit: string): Promise<boolean> {
        return (await this.tryGit("merge-base", "--is-ancestor", commit, "HEAD")).code === 0;
    }

    /** Whether the commit descends from the checkout. */
    public async isBehind(commit: string): Promise<boolean> {
        if (!isCommitId(commit) || commit === (await this.readHead()) || !(await this.fetchCommit(commit)))
            return false;
        return (await this.tryGit("merge-base", "--is-ancestor", "HEAD", commit)).code === 0;
    }

    /** @returns undefined if the branch cannot be fetched: a job may keep no credentials for Git */
    public async isOnBranch(commit: string, branch: string): Promise<boolean | undefined> {
        if ((await this.tryGit("fetch", "--no-recurse-submodules", "--", "origin", branch)).code !== 0)
            return undefined;
        return (await this.tryGit("merge-base", "--is-ancestor", commit, "FETCH_HEAD")).code === 0;
    }

    /** Merges without touching the checkout's files, which needs Git 2.38. @returns the merge commit */
    public async prepareMerge(commit: string): Promise<string> {
        if (!(await this.fetchCommit(commit)))
            throw new UserError(
                `the repository has no commit ${commit}\n  fix: if it is in a fork, push it to a branch`,
            );
        const result = await this.tryGit("merge-tree", "--write-tree", "HEAD", commit);
        if (result.code === 1)
            throw new UserError(
                "the request conflicts with the default branch\n  fix: merge or rebase, and push again",
            );
        if (result.code !== 0) throw new UserError(`git merge-tree: ${failureReason(result)}`);
        return this.readLine(
            "commit-tree",
            result.stdout.toString().trim(),
            "-p",
            "HEAD",
            "-p",
            commit,
            "-m",
            "Preview",
        );
    }

    public async listChanges(commit: string): Promise<ChangedFile[]> {
        const root = join(this.folder, await this.readLine("rev-parse", "--show-cdup"));
        const diff = await this.runGit(
            "-C",
            root,
            "diff-tree",
            "-r",
            "-z",
            "--no-renames",
            "--ignore-submodules=none",
            "HEAD",
            commit,
        );
        const readObject = async (id: string): Promise<Buffer> =>
            /^0+$/.test(id) ? Buffer.alloc(0) : this.runGit("cat-file", "blob", id);
        return Array.from(
            diff.toString().matchAll(DIFF_RECORD),
            ([, oldMode = "", mode = "", oldId = "", id = "", path = ""]) => ({
                path: join(root, path),
                isPlain: PLAIN_MODES.includes(oldMode) && PLAIN_MODES.includes(mode),
                read: () => Promise.all([readObject(oldId), readObject(id)]),
            }),
        );
    }

    public async switchTo(commit: string): Promise<void> {
        await this.runGit("checkout", "--quiet", "--detach", commit);
    }
}

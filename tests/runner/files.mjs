// Lists the checkout's changes since a revision, using git.
import { Failure, run } from "../../toolchain/steps.mjs";

/** @returns {Promise<{code: number, stdout: string, stderr: string}>} */
const git = (root, ...args) => run("git", args, { cwd: root, allowFailure: true });

async function listPaths(root, ...args) {
    const { code, stdout, stderr } = await git(root, ...args);
    if (code !== 0) throw new Failure(`git ${args[0]}: ${stderr.trim() || `exit status ${code}`}`);
    return stdout.split("\0").filter((path) => path !== "");
}

/** The merge base: later changes on the other branch are not part of this checkout. */
async function findBase(root, revision) {
    const { code: unknown } = await git(
        root,
        "rev-parse",
        "--quiet",
        "--verify",
        "--end-of-options",
        `${revision}^{commit}`,
    );
    if (unknown !== 0) {
        const { code, stderr } = await git(root, "rev-parse", "--git-dir");
        if (code !== 0) throw new Failure(`--since needs a git checkout: ${stderr.trim()}. Run the tiers without it`);
        throw new Failure(
            `--since ${revision}: git knows no such revision here. Give a branch, a tag or a commit (git branch --all lists branches; ` +
                "git fetch brings those that are only on the server)",
        );
    }
    const { code, stdout } = await git(root, "merge-base", "--end-of-options", revision, "HEAD");
    if (code === 0) return stdout.trim();
    throw new Failure(
        `--since ${revision}: it has no commit in common with HEAD. In a shallow clone "git fetch --unshallow" brings the others`,
    );
}

/**
 * Files changed since the merge base of `revision` and HEAD, in commits or in the work tree, including untracked and deleted files. A
 * renamed file is listed under both names.
 */
export async function findChanges(root, revision) {
    const base = await findBase(root, revision);
    const lists = await Promise.all([
        listPaths(root, "diff", "--name-only", "--no-renames", "--relative", "-z", base),
        listPaths(root, "ls-files", "--others", "--exclude-standard", "-z"),
    ]);
    return [...new Set(lists.flat())].sort();
}

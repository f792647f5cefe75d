/** A check builds what the target branch would be after the merge. */
import type { CommandResult } from "../../../../programs/service/command";
import { BuildFailure, lastLines } from "../failure";
import { describeGitError } from "../git";
import type { Assignment } from "./queue";

type Git = (...args: string[]) => Promise<CommandResult>;

/** The branch that has the merge. It becomes the package's version. */
export const pullBranch = ({ number }: Assignment): string => `pr${number}`;

/**
 * @param copy the builder's copy of the repository, which also has the refs of pull requests
 * @throws {BuildFailure} when the copy lacks the branch or the commit
 */
export async function checkOutTarget(
    git: Git,
    { number, commit, target }: Assignment,
    copy: string,
    folder: string,
): Promise<void> {
    const clone = await git("clone", "-q", "--shared", `--branch=${target}`, copy, folder);
    if (clone.code !== 0) throw new BuildFailure(`cannot check out ${target}: ${describeGitError(clone)}`);
    if ((await git("-C", folder, "cat-file", "-e", `${commit}^{commit}`)).code !== 0)
        throw new BuildFailure(`the mirror does not have the commit ${commit} of pull request ${number}`);
}

/** @throws {BuildFailure} for a conflict */
export async function mergePull(git: Git, pull: Assignment, folder: string): Promise<void> {
    const author = ["-c", "user.name=mesos-builds", "-c", "user.email=mesos-builds@localhost"];
    const steps = [
        ["merge", "-q", "--no-edit", pull.commit],
        ["update-ref", `refs/heads/${pullBranch(pull)}`, "HEAD"],
    ];
    for (const args of steps) {
        const { code, text } = await git("-C", folder, ...author, ...args);
        if (code !== 0) throw new BuildFailure(`cannot be merged into ${pull.target}\n${lastLines(text)}`);
    }
}

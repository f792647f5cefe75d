/** `npm run comment`: puts a page into the pull or merge request of this pipeline. */
import { readFileSync } from "node:fs";
import { UsageError } from "../../common/errors";
import { postComment } from "../../operations/report/postComment";

/** @param file `-` is standard input */
export async function commentWithFile(stack: string, file: string, pull: string | undefined): Promise<void> {
    if (pull !== undefined && !/^\d+$/.test(pull)) throw new UsageError(`--pull is "${pull}": a number is allowed`);
    const page = readFileSync(file === "-" ? 0 : file, "utf8");
    process.stdout.write(`${await postComment(stack, page, pull)}\n`);
}

/** `pulumi-mesos ci admit` and `ci preview`. They are two steps because a request may bring another version of this package. */
import { appendFileSync } from "node:fs";
import { shortStackName } from "../../clients/pulumiProject";
import { UsageError } from "../../common/errors";
import { limitLines, markdown, renderCode, renderName } from "../../operations/report/markdownText";
import { commentOnFailure, postComment } from "../../operations/report/postComment";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { locateStack } from "../../stack/location";
import { listApprovalReasons } from "./approval";
import { Checkout, isCommitId } from "./checkout";
import { openForge } from "./forge";
import { makePlan, reviewMark, showPage } from "./plan";
import type { RequestOptions, StepOptions } from "./verb";

const MAX_REASONS = 30;

function checkRequest({ request, commit }: RequestOptions): void {
    if (!/^\d+$/.test(request)) throw new UsageError(`--request is "${request}": give a number, such as 7`);
    // A branch can move after its approval, and a short id can be forged.
    if (!isCommitId(commit)) throw new UsageError(`--commit is "${commit}": give the full id of a commit`);
}

async function askForApproval(
    stack: string,
    reasons: readonly string[],
    { request, commit }: RequestOptions,
): Promise<void> {
    const page = markdown`## The preview of ${stack} waits for an approval

${renderCode(limitLines(reasons, MAX_REASONS))}

The preview gives these changes the site's secrets. A maintainer reads them, and then runs the default branch's pipeline with REQUEST ${renderName(request)} and COMMIT ${renderName(commit)}.
`;
    showPage(page);
    await postComment(stack, page.source, request);
}

/** No file of the request reaches the checkout unless it is admitted. */
export async function admitRequest(names: readonly string[], options: RequestOptions): Promise<void> {
    checkRequest(options);
    const { cwd, commit } = options;
    const isApproved = await openForge().isApproved();
    const stacks = names.map((stack) => locateStack({ stack, cwd }, false));
    const folder = stacks[0]?.folder ?? ".";
    const checkout = new Checkout(folder);
    const merge = await checkout.prepareMerge(commit);
    const reasons = isApproved ? [] : await listApprovalReasons(folder, stacks, await checkout.listChanges(merge));
    if (reasons.length > 0) {
        for (const name of names) await askForApproval(shortStackName(name), reasons, options);
        return;
    }
    await checkout.switchTo(merge);
    process.stdout.write(`merged ${commit} into the checkout\n`);
    const outputs = process.env["GITHUB_OUTPUT"];
    if (outputs) appendFileSync(outputs, "merged=true\n");
}

/** @returns the exit status */
export async function previewRequest(options: StepOptions & RequestOptions): Promise<number> {
    checkRequest(options);
    const { request, commit } = options;
    const location = locateStack(options, false);
    if (!(await new Checkout(location.folder).contains(commit)))
        throw new UsageError(`the checkout does not contain ${commit}: ci admit must merge it first`);
    const stack = shortStackName(location.stack);
    Object.assign(process.env, prepareCloudVariables(location, "preview"));
    const plan = await commentOnFailure(stack, () => makePlan(location, options), request);
    const isRefused = plan.refusals.length > 0;
    const page = isRefused
        ? plan.page
        : markdown`${reviewMark(stack, plan, commit)}${plan.page}\nMerging ${commit} deploys this plan.\n`;
    showPage(page);
    await postComment(stack, page.source, request);
    return isRefused ? 1 : 0;
}

/** `pulumi-mesos ci admit` and `ci preview`. They are two steps because a request may bring another version of this package. */
import { shortStackName } from "../../clients/pulumiProject";
import { UsageError } from "../../common/errors";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { locateStack } from "../../stack/location";
import { formatMarkdown } from "../report/markdownText";
import { codeBlock, codeSpans, heading, limitLines, paragraph } from "../report/pageBlocks";
import { commentOnFailure, postComment } from "../report/postComment";
import { listApprovalReasons } from "./approval";
import { Checkout, isCommitId } from "./checkout";
import { openForge } from "./forge";
import { makePlan, reviewMark, type StepOptions, type StepResult } from "./plan";

export interface RequestOptions {
    readonly request: string;
    readonly commit: string;
    readonly cwd?: string;
}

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
): Promise<string> {
    const page = formatMarkdown([
        heading(2, `The preview of ${stack} waits for an approval`),
        codeBlock(limitLines(reasons, MAX_REASONS)),
        paragraph(
            "A preview would give these changes access to the site's secrets. To approve it, a maintainer reviews the changes, and then runs the default branch's pipeline with REQUEST ",
            codeSpans(request),
            " and COMMIT ",
            codeSpans(commit),
            ".",
        ),
    ]);
    await postComment(stack, page, request);
    return page;
}

/** No file of the request reaches the checkout unless it is admitted. */
export async function admitRequest(names: readonly string[], options: RequestOptions): Promise<StepResult> {
    checkRequest(options);
    const { cwd, commit } = options;
    const isApproved = await openForge().isApproved();
    const stacks = names.map((stack) => locateStack({ stack, cwd }, false));
    const folder = stacks[0]?.folder ?? ".";
    const checkout = new Checkout(folder);
    const merge = await checkout.prepareMerge(commit);
    const reasons = isApproved ? [] : await listApprovalReasons(folder, stacks, await checkout.listChanges(merge));
    if (reasons.length > 0) {
        const pages: string[] = [];
        for (const name of names) pages.push(await askForApproval(shortStackName(name), reasons, options));
        return { page: pages.join("\n"), hasPassed: false };
    }
    await checkout.switchTo(merge);
    return { page: `merged ${commit} into the checkout\n`, hasPassed: true };
}

export async function previewRequest(options: StepOptions & RequestOptions): Promise<StepResult> {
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
        ? formatMarkdown(plan.page)
        : reviewMark(stack, plan, commit) +
          formatMarkdown([...plan.page, paragraph(`Merging ${commit} deploys this plan.`)]);
    await postComment(stack, page, request);
    return { page, hasPassed: !isRefused };
}

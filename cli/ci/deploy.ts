/** `pulumi-mesos ci deploy`. The site's lock is held from the comparison of the plans to the end of `up`. */
import { join } from "node:path";
import { shortStackName } from "../../clients/pulumiProject";
import { firstLine, UsageError, UserError } from "../../common/errors";
import { runProcess } from "../../common/process";
import { PROJECT_DIR } from "../../common/project";
import { markdown, type Markdown } from "../../operations/report/markdownText";
import { postComment } from "../../operations/report/postComment";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { findLastDeployment } from "../../stack/deploy/lastDeployment";
import { runWithSafeguards } from "../../stack/deploy/safeguards";
import { runPulumi } from "../../stack/engine/run";
import { locateStack, type StackLocation } from "../../stack/location";
import { Checkout } from "./checkout";
import { type Forge, type MergedRequest, openForge } from "./forge";
import { explainAcceptance, makePlan, type Plan, reviewMark, showPage } from "./plan";
import type { StepOptions } from "./verb";

/** @returns "" if nothing was deployed from Git */
async function findDeployedCommit({ stack, folder }: StackLocation): Promise<string> {
    const engine = join(PROJECT_DIR, "toolchain", "pulumi.mjs");
    const last = await findLastDeployment(async (args) => {
        const result = await runProcess(process.execPath, [engine, ...args, "-C", folder, "-s", stack], {
            timeoutSec: 600,
        });
        return { ...result, stdout: result.stdout.toString() };
    });
    if (last instanceof Error) throw new UserError(`the history of ${stack} cannot be read: ${firstLine(last)}`);
    return last?.environment?.["git.head"] ?? "";
}

/** @returns undefined if the request shows this plan */
async function explainUnreviewed(
    forge: Forge,
    request: MergedRequest | undefined,
    stack: string,
    plan: Plan,
): Promise<string | undefined> {
    if (request === undefined) return "This commit comes from no merged request.";
    const mark = reviewMark(stack, plan, request.commit).source;
    if ((await forge.listOwnComments(request.number)).some((text) => text.startsWith(mark))) return undefined;
    return "The plan has changed since its preview, or the request's last commit had none.";
}

/** In a comment of its own, so that the reviewed plan stays beside it. */
async function announce(stack: string, request: MergedRequest | undefined, page: Markdown): Promise<void> {
    showPage(page);
    if (request === undefined) return;
    await postComment(`${stack}/deployment`, page.source, request.number).catch((error: unknown) => {
        process.stderr.write(`warning: the request got no comment: ${firstLine(error)}\n`);
    });
}

/** @returns the exit status */
export async function deployCheckout(options: StepOptions & { readonly accept?: string }): Promise<number> {
    const forge = openForge();
    const accepted = (options.accept ?? "").split(/[\s,]+/).filter(Boolean);
    if (accepted.length > 0 && !(await forge.isApproved()))
        throw new UsageError("--accept works only in a run that a maintainer has started by hand");
    const location = locateStack(options, false);
    const stack = shortStackName(location.stack);
    const checkout = new Checkout(location.folder);
    // Neither forge promises to run waiting jobs in order, and an old job can be repeated.
    const deployed = await findDeployedCommit(location);
    if (await checkout.isBehind(deployed)) {
        showPage(markdown`## Skipped ${stack}\n\nThe later commit ${deployed} is deployed already.\n`);
        return 0;
    }
    const request = await forge.findMergedRequest(await checkout.readHead());
    Object.assign(process.env, prepareCloudVariables(location, "change"));
    const plan = await makePlan(location, options);
    const stop = async (reason: Markdown): Promise<number> => {
        await announce(stack, request, markdown`## Nothing was deployed to ${stack}\n\n${reason}\n\n${plan.page}`);
        return 1;
    };
    if (plan.refusals.length > 0) return stop(markdown`The plan is refused.`);
    const needsReview = !plan.isEmpty && !accepted.includes(plan.id);
    const reason = needsReview ? await explainUnreviewed(forge, request, stack, plan) : undefined;
    if (reason !== undefined) return stop(markdown`${reason} ${explainAcceptance(plan)}`);
    // Not --plan: while machines are replaced, dependencies differ from the preview's, and the engine would stop half-way.
    const args = ["up", "-C", location.folder, "-s", location.stack, "--yes", "--skip-preview", "--refresh"];
    const isDone = (await runPulumi(args, { runOnStack: runWithSafeguards })) === 0;
    const failure = markdown`## The deployment of ${stack} failed\n\nA part may be applied: see the log of the pipeline.\n`;
    await announce(stack, request, isDone ? markdown`## Deployed ${stack}\n\nPlan ${plan.id}.\n` : failure);
    return isDone ? 0 : 1;
}

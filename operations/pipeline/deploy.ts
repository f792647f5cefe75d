/** `pulumi-mesos ci deploy`. The site's lock is held from the comparison of the plans to the end of `up`. */
import { createHash } from "node:crypto";
import { hostname } from "node:os";
import { shortStackName } from "../../clients/pulumiProject";
import { firstLine, UsageError, UserError } from "../../common/errors";
import { readRunContext } from "../../common/runContext";
import { warn } from "../../common/warn";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { runDeployment } from "../../stack/deploy/commands";
import { createDeployment } from "../../stack/deploy/deployment";
import { parseStateLocks, says, type StateLock } from "../../stack/engine/formats";
import { areLocksStale } from "../../stack/engine/killedRuns";
import { locateStack, type StackLocation } from "../../stack/location";
import { listConsents } from "../../stack/preview/steps";
import { PulumiStack } from "../../stack/pulumiStack";
import { formatMarkdown } from "../report/markdownText";
import { type Block, heading, listItem, paragraph, strong } from "../report/pageBlocks";
import { postComment } from "../report/postComment";
import { backUpDeployed } from "../backup/stateBackup";
import { Checkout } from "./checkout";
import { type Forge, type MergedRequest, openForge } from "./forge";
import { explainAcceptance, makePlan, type Plan, reviewMark, type StepOptions, type StepResult } from "./plan";

/** Neither forge promises to run waiting jobs in order, and an old job can be repeated. @returns a deployed commit of the default branch */
async function findLaterCommit({ stack, folder }: StackLocation, checkout: Checkout): Promise<string | undefined> {
    const last = await new PulumiStack(folder, stack).findLastDeployment();
    if (last instanceof Error) throw new UserError(`the history of ${stack} cannot be read: ${firstLine(last)}`);
    const { "git.head": commit = "", "ci.system": system } = last?.environment ?? {};
    if (!(await checkout.isBehind(commit))) return undefined;
    const branch = process.env["CI_DEFAULT_BRANCH"] || process.env["GITHUB_REF_NAME"] || "HEAD";
    // Pipelines deploy only the default branch.
    return ((await checkout.isOnBranch(commit, branch)) ?? system !== undefined) ? commit : undefined;
}

/** @returns undefined if the request shows this plan */
async function explainUnreviewed(
    forge: Forge,
    request: MergedRequest | undefined,
    stack: string,
    plan: Plan,
): Promise<string | undefined> {
    if (request === undefined) return "This commit does not come from a merged request.";
    const mark = reviewMark(stack, plan, request.commit);
    if ((await forge.listOwnComments(request.number)).some((text) => text.startsWith(mark))) return undefined;
    return "The plan has changed since its preview, or the request's last commit was not previewed.";
}

/** With this in `PLAN`, a maintainer removes exactly the locks that the engine's message names. */
const identifyLocks = (message: string): string =>
    `unlock-${createHash("sha256")
        .update(JSON.stringify(parseStateLocks(message)))
        .digest("hex")
        .slice(0, 8)}`;

/**
 * A job that has had the site's lock before this one has ended, or has lost its engine with that lock. A user name proves nothing: a
 * plain `pulumi up` takes the site's lock only at its first change.
 */
function isOfEarlierJob(message: string): boolean {
    const locks = parseStateLocks(message);
    const { predecessors = [] } = readRunContext();
    const isOfRunner = ({ user, host }: StateLock): boolean =>
        predecessors.includes(`${user}@${host}`) && host !== hostname();
    return areLocksStale(message) || (locks.length > 0 && locks.every(isOfRunner));
}

function describeFailure(stack: string, plan: Plan, stderr: string): Block[] {
    if (!says(stderr, "lockedState"))
        return [
            heading(2, `The deployment of ${stack} failed`),
            paragraph(
                "Some changes may have been applied: see the log of the pipeline. Merge a fix or a revert, or run the job again.",
            ),
        ];
    const holders = parseStateLocks(stderr).map(({ user, host, since }) => `${user}@${host} since ${since}`);
    return [
        heading(2, `Nothing was deployed to ${stack}`),
        paragraph(`The state is locked by ${holders.join(", ") || "another run"}.`),
        explainAcceptance(`${plan.id},${identifyLocks(stderr)}`, "If that run has ended"),
    ];
}

/** Previews again, because some changes take several runs. Their next step has not been reviewed. */
async function describeSuccess(stack: string, plan: Plan, planAgain: () => Promise<Plan>): Promise<Block[]> {
    const done = paragraph(`Plan ${plan.id}.`);
    const next = plan.report.verdict === "changes" ? await planAgain().catch(firstLine) : undefined;
    if (typeof next === "string")
        return [heading(2, `Deployed ${stack}`), done, paragraph(`The check for remaining changes failed: ${next}`)];
    const partly = [heading(2, `Partly deployed ${stack}`), done];
    if (next?.report.verdict === "changes") {
        const purpose =
            next.report.pending === undefined
                ? undefined
                : "To deploy the plan below, without the changes that wait for a host";
        return [...partly, explainAcceptance(next.id, purpose), ...next.page];
    }
    const later = new Set(plan.preview.facts.filter(({ kind }) => kind === "laterRun").map(({ message }) => message));
    if (later.size === 0) return [heading(2, `Deployed ${stack}`), done];
    return [
        ...partly,
        ...Array.from(later, (text) => listItem(text)),
        paragraph("When the next step is due, the audit fails and prints its PLAN."),
    ];
}

export async function deployCheckout(options: StepOptions & { readonly accept?: string }): Promise<StepResult> {
    const forge = openForge();
    const accepted = (options.accept ?? "").split(/[\s,]+/).filter(Boolean);
    if (accepted.length > 0 && !(await forge.isApproved()))
        throw new UsageError("--accept works only in a run that a maintainer has started by hand");
    const location = locateStack(options, false);
    const stack = shortStackName(location.stack);
    const checkout = new Checkout(location.folder);
    const later = await findLaterCommit(location, checkout);
    if (later !== undefined)
        return {
            page: formatMarkdown([
                heading(2, `Skipped ${stack}`),
                paragraph(`The later commit ${later} is deployed already.`),
            ]),
            hasPassed: true,
        };
    const request = await forge.findMergedRequest(await checkout.readHead());
    Object.assign(process.env, prepareCloudVariables(location, "change"));
    const plan = await makePlan(location, options);
    /** In a comment of its own, so that the reviewed plan stays beside it. */
    const announce = async (hasPassed: boolean, blocks: readonly Block[]): Promise<StepResult> => {
        const page = formatMarkdown(blocks);
        if (request !== undefined)
            await postComment(`${stack}/deployment`, page, request.number).catch((error: unknown) =>
                warn(`the request got no comment: ${firstLine(error)}`),
            );
        return { page, hasPassed };
    };
    const stop = (...reasons: Block[]) =>
        announce(false, [heading(2, `Nothing was deployed to ${stack}`), ...reasons, ...plan.page]);
    if (plan.refusals.length > 0) return stop(paragraph("The plan is refused."));
    const consents = listConsents(plan.preview);
    const needsReview = (!plan.isEmpty || consents.length > 0) && !accepted.includes(plan.id);
    const reason = needsReview ? await explainUnreviewed(forge, request, stack, plan) : undefined;
    if (reason !== undefined) return stop(paragraph(reason), explainAcceptance(plan.id));

    // Not --plan: while machines are replaced, dependencies differ from the preview's, and the engine would stop half-way.
    const deployment = createDeployment(plan.preview.selection);
    const notes: Block[] = [];
    const { code, stderr } = await runDeployment(location, deployment, {
        consents,
        context: { unreachable: "keep" },
        changes: { steps: plan.preview.steps, isRefreshed: deployment.isRefreshed },
        isLockStale: (message) => isOfEarlierJob(message) || accepted.includes(identifyLocks(message)),
        backUp: (deployed) =>
            backUpDeployed(deployed, true).catch((error: unknown) => {
                notes.push(paragraph(strong("The state was not backed up:"), ` ${(error as Error).message}`));
                throw error;
            }),
    });
    const blocks =
        code === 0
            ? await describeSuccess(stack, plan, () => makePlan(location, options))
            : describeFailure(stack, plan, stderr);
    return announce(code === 0, blocks.toSpliced(1, 0, ...notes));
}

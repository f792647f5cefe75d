/** A plan and its id. The comment of a request keeps the id until the deployment, so nothing else has to be stored. */
import { createHash } from "node:crypto";
import { nameOf } from "../../clients/pulumiUrn";
import { formatNames } from "../../common/wording";
import { listLeftovers, listPendingCreations } from "../../stack/deploy/interrupted";
import { preparePulumi } from "../../stack/engine/run";
import type { StackLocation } from "../../stack/location";
import { runPreview } from "../../stack/preview/runPreview";
import { listConsents, type Preview, type Step } from "../../stack/preview/steps";
import { PulumiStack } from "../../stack/pulumiStack";
import { listPortableInputs, listSettingChanges } from "../report/deviations";
import { gatherReport } from "../report/gatherReport";
import { formatHidden } from "../report/markdownText";
import { type Block, codeSpans, paragraph, strong } from "../report/pageBlocks";
import { defaultMaxBytes } from "../report/pageSize";
import { findFailures } from "../report/policy";
import type { ChangeReport } from "../report/report";
import { commentMark, renderReportPage } from "../report/reportPage";
import { workChange } from "../report/workChanges";

export interface StepOptions {
    readonly stack?: string;
    readonly cwd?: string;
    readonly policyPack?: readonly string[];
    readonly policyPackConfig?: readonly string[];
}

export interface StepResult {
    /** Markdown. */
    readonly page: string;
    readonly hasPassed: boolean;
}

export interface Plan {
    readonly id: string;
    readonly isEmpty: boolean;
    readonly report: ChangeReport;
    readonly preview: Preview;
    readonly page: readonly Block[];
    /** Why it cannot be deployed. */
    readonly refusals: readonly string[];
}

/** Room in a comment for the lines around the page. */
const FRAME_BYTES = 4000;

export function hasEffect(step: Step): boolean {
    const { type, change, before, after } = step;
    // Components have no state of their own.
    if (type.startsWith("pulumi-mesos:")) return false;
    return (
        change !== "same" || Boolean(before?.protect) !== Boolean(after?.protect) || listSettingChanges(step).length > 0
    );
}

function describeStep(step: Step): string {
    const { urn, change, paths, before, after } = step;
    const inputs =
        change === "same" ? [listSettingChanges(step)] : [listPortableInputs(before), listPortableInputs(after)];
    return JSON.stringify([urn, change, paths, ...inputs, after?.protect]);
}

/**
 * Covers each resource that changes, with its present and planned inputs. The values of secrets are masked in them.
 * @param others what else the reviewer agrees to
 */
export function identifyPlan({ steps }: Pick<Preview, "steps">, others: readonly string[] = []): string {
    const lines = [...steps.filter(hasEffect).map(describeStep), ...others];
    return createHash("sha256").update(lines.sort().join("\n")).digest("hex").slice(0, 32);
}

/** Apps, jobs and quotas cannot change while their server is down, unless the same plan may bring it back. */
function findUnreadableWork({ steps, refreshed = [] }: Preview, { hosts }: ChangeReport): string[] {
    if (hosts.some(({ isPending }) => isPending !== true)) return [];
    const unreadable = new Set(
        refreshed.filter(({ facts }) => facts.some(({ kind }) => kind === "unreadable")).map(({ urn }) => urn),
    );
    const serverOf = (state: Step["before"]): string =>
        JSON.stringify([state?.inputs?.["server"], state?.inputs?.["masters"]]);
    return steps
        .filter(({ urn, before, after = before }) => unreadable.has(urn) && serverOf(before) === serverOf(after))
        .flatMap((step) => workChange(step)?.id ?? []);
}

export async function makePlan(location: StackLocation, options: StepOptions): Promise<Plan> {
    const { policyPack: policyPacks, policyPackConfig: policyConfigs } = options;
    // A first use may build the engine, which takes longer than an export may.
    await preparePulumi({ cwd: location.folder, needed: [] });
    const state = await new PulumiStack(location.folder, location.stack).exportState();
    const context = { purpose: "review", interrupted: listPendingCreations(state).map(({ urn }) => urn) } as const;
    const preview = await runPreview({ ...location, look: "try", policyPacks, policyConfigs, context });
    const report = await gatherReport(preview, location.folder, { location, canConnect: true });
    const leftovers = listLeftovers(preview.failed ? undefined : state)
        .map(({ urn }) => urn)
        .filter((urn) => preview.steps.every((step) => step.urn !== urn));
    const unreadable = findUnreadableWork(preview, report);
    const obstacles =
        unreadable.length === 0 ? [] : [`${formatNames(unreadable)} cannot be changed while the server cannot be read`];
    const notes = [
        ...obstacles.map((text) => paragraph(strong("Refused:"), ` ${text}.`)),
        ...(leftovers.length === 0
            ? []
            : [
                  paragraph(
                      strong("Also removes"),
                      ` the resources that an interrupted run was creating: ${formatNames(leftovers.map(nameOf))}.`,
                  ),
              ]),
    ];
    return {
        id: identifyPlan(preview, [...listConsents(preview), ...leftovers]),
        isEmpty: !preview.steps.some(hasEffect) && leftovers.length === 0,
        report,
        preview,
        page: renderReportPage(report, defaultMaxBytes - FRAME_BYTES).toSpliced(1, 0, ...notes),
        refusals: [...findFailures(report, ["refused", "policy"]), ...obstacles],
    };
}

/** The start of a comment that shows this plan. Further down, a changed file could contain the same text. */
export const reviewMark = (stack: string, { id }: Plan, commit: string): string =>
    `${commentMark(stack)}\n${formatHidden(`plan ${id} of commit ${commit}`)}\n`;

export const explainAcceptance = (ids: string, purpose = "To deploy the plan below"): Block =>
    paragraph(`${purpose}, a maintainer runs the default branch's pipeline with PLAN `, codeSpans(ids), ".");

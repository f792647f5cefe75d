/** A plan and its id. The comment of a request keeps the id until the deployment, so nothing else has to be stored. */
import { createHash } from "node:crypto";
import { appendFileSync } from "node:fs";
import { listPortableInputs } from "../../operations/report/deviations";
import { gatherReport } from "../../operations/report/gatherReport";
import { markdown, type Markdown, renderHidden, renderName } from "../../operations/report/markdownText";
import { defaultMaxBytes } from "../../operations/report/pageSize";
import { findFailures } from "../../operations/report/policy";
import { commentMark, renderReportPage } from "../../operations/report/renderMarkdown";
import type { Report } from "../../operations/report/report";
import type { StackLocation } from "../../stack/location";
import { runPreview } from "../../stack/preview/runPreview";
import type { Preview, Step } from "../../stack/preview/steps";
import type { StepOptions } from "./verb";

export interface Plan {
    readonly id: string;
    readonly isEmpty: boolean;
    readonly report: Report;
    readonly page: Markdown;
    /** Why it cannot be deployed. */
    readonly refusals: readonly string[];
}

/** Room in a comment for the lines around the page. */
const FRAME_BYTES = 1000;

function hasEffect({ type, change, before, after }: Step): boolean {
    // Components have no state of their own.
    if (type.startsWith("pulumi-mesos:")) return false;
    return change !== "same" || Boolean(before?.protect) !== Boolean(after?.protect);
}

/** Covers each resource that changes, with its present and planned inputs. The values of secrets are masked in them. */
export function identifyPlan({ steps }: Pick<Preview, "steps">): string {
    const lines = steps
        .filter(hasEffect)
        .map(({ urn, change, paths, before, after }) =>
            JSON.stringify([urn, change, paths, listPortableInputs(before), listPortableInputs(after), after?.protect]),
        );
    return createHash("sha256").update(lines.sort().join("\n")).digest("hex").slice(0, 32);
}

export async function makePlan(location: StackLocation, options: StepOptions): Promise<Plan> {
    const { policyPack: policyPacks, policyPackConfig: policyConfigs } = options;
    const preview = await runPreview({ ...location, look: "try", policyPacks, policyConfigs });
    const report = await gatherReport(preview, location.folder, { location, canConnect: true });
    return {
        id: identifyPlan(preview),
        isEmpty: !preview.steps.some(hasEffect),
        report,
        page: renderReportPage(report, defaultMaxBytes - FRAME_BYTES),
        refusals: findFailures(report, ["refused", "policy"]),
    };
}

/** The start of a comment that shows this plan. Further down, a changed file could contain the same text. */
export const reviewMark = (stack: string, { id }: Plan, commit: string): Markdown =>
    markdown`${commentMark(stack)}\n${renderHidden(`plan ${id} of commit ${commit}`)}\n`;

export const explainAcceptance = ({ id }: Plan): Markdown =>
    markdown`To deploy the plan below, a maintainer runs the default branch's pipeline with PLAN ${renderName(id)}.`;

/** Writes to the job's log, and to its summary on GitHub. */
export function showPage({ source }: Markdown): void {
    process.stdout.write(source);
    const summary = process.env["GITHUB_STEP_SUMMARY"];
    if (summary) appendFileSync(summary, `${source}\n`);
}

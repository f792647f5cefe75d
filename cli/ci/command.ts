/** The code of `pulumi-mesos ci`, as one bundle. */
import { appendFileSync } from "node:fs";
import type { StepResult } from "../../operations/pipeline/plan";
import { admitRequest, type RequestOptions } from "../../operations/pipeline/request";
import { addToJobSummary } from "../reportText";

export { auditStack } from "../../operations/pipeline/audit";
export { deployCheckout } from "../../operations/pipeline/deploy";
export { previewRequest } from "../../operations/pipeline/request";

/** Writes to the job's log and summary. @returns the exit status */
export function showResult({ page, hasPassed }: StepResult): number {
    process.stdout.write(page);
    addToJobSummary(page);
    return hasPassed ? 0 : 1;
}

export async function runAdmit(stacks: readonly string[], options: RequestOptions): Promise<void> {
    const result = await admitRequest(stacks, options);
    showResult(result);
    const outputs = process.env["GITHUB_OUTPUT"];
    if (outputs && result.hasPassed) appendFileSync(outputs, "merged=true\n");
}

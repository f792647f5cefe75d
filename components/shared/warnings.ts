/** The program's warnings about a declaration: as text for Pulumi's display, and as data for the report. */
import * as pulumi from "@pulumi/pulumi";
import { formatIssues, type Issue } from "../../common/issue";
import { encodeFact } from "../../provider/facts";

/** @param text the one message that has all of them */
export async function warnOfIssues(issues: readonly Issue[], text = formatIssues(issues, "warning")): Promise<void> {
    if (issues.length === 0) return;
    await Promise.all([pulumi.log.warn(text), pulumi.log.debug(encodeFact({ kind: "issues", issues }, text))]);
}

/** The report's warnings and other messages: whole, and in one line each. */
import { formatIssues, type Issue, summarizeIssue } from "../../common/issue";
import { summarizeMessage } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import type { LoggedFact } from "../../provider/facts";
import type { Piece } from "./fitSections";
import { codeBlock, limitLines, listItem } from "./pageBlocks";

/** Messages with more lines are cut. */
export const maxMessageLines = 60;

export interface ReportedIssue extends Issue {
    /** Index of the warning whose text has it. */
    readonly warning: number;
}

/** @returns undefined if none of the warnings has come as data too */
export function findIssues(warnings: readonly string[], facts: readonly LoggedFact[]): ReportedIssue[] | undefined {
    const byText = new Map(facts.flatMap((fact) => (fact.kind === "issues" ? [[fact.message, fact.issues]] : [])));
    const issues = warnings.flatMap((text, warning) => (byText.get(text) ?? []).map((one) => ({ ...one, warning })));
    return issues.length > 0 ? issues : undefined;
}

export const renderMessage = (message: string, summary = summarizeMessage(message)): Piece => ({
    text: codeBlock(limitLines(message.split("\n"), maxMessageLines)),
    short: listItem(summary),
});

/** One piece for each issue, and one for each other warning. */
export function renderWarnings(warnings: readonly string[], issues: readonly ReportedIssue[] = []): Piece[] {
    const byWarning = groupBy(issues, ({ warning }) => warning);
    const renderIssue = (issue: Issue): Piece => renderMessage(formatIssues([issue], "warning"), summarizeIssue(issue));
    return warnings.flatMap((text, index) => byWarning.get(index)?.map(renderIssue) ?? renderMessage(text));
}

/** The engine reads the stack file before our program does. It takes any size, and its messages about syntax name no cause. */
import { existsSync } from "node:fs";
import { formatIssues, type Issue } from "../../common/issue";
import { findSizeFault, readSourceText } from "../../common/source/sourceFile";
import { normalizeText, type SourceFault } from "../../common/source/text";
import { checkConfigSize } from "../../site/stackFile/configSize";
import { EngineReader } from "../../site/stackFile/engineReader";
import { toIssue } from "../../site/stackFile/faults";
import { pickEngineFields } from "./formats";
import "../../workloads/traits";

const locate = (file: string, fault: SourceFault): Issue => ({ ...toIssue(fault), file });

/** @returns why the engine must not read the file, or undefined */
export function explainSize(file: string): string | undefined {
    const fault = existsSync(file) ? findSizeFault(file) : undefined;
    return fault && `the stack file is too large\n${formatIssues([locate(file, fault)])}`;
}

function findFaults(file: string): Issue[] {
    const text = readSourceText(file);
    if (typeof text !== "string") return [locate(file, text)];
    const reader = new EngineReader(normalizeText(text));
    const size = checkConfigSize(pickEngineFields(reader.readFile())?.config ?? {});
    const faults = reader.faults.map((fault) => locate(file, fault));
    return size?.isFatal === true ? [...faults, { ...size.issue, file }] : faults;
}

/**
 * For a command that has failed. Before it, this would refuse the few spellings that only the engine accepts.
 * @returns lines for standard error; "" if the file's syntax and size are right
 */
export function explainSyntax(file: string): string {
    const issues = existsSync(file) ? findFaults(file) : [];
    return issues.length === 0 ? "" : `${formatIssues(issues)}\n`;
}

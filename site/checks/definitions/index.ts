/** Checks that apps, pods and jobs fit the rest of the stack file. */
import type { Issue } from "../../../common/issue";
import { checkAnalystUsers } from "./analystUsers";
import { checkBuildUsers } from "./buildUsers";
import { checkQuotaFit } from "./quotas";
import { checkReach } from "./reach";
import { checkRequiredPorts } from "./requiredPorts";
import { checkRights } from "./rights";
import { type DeclaredWork, DefinitionReport } from "./work";

export function checkDefinitions(
    work: DeclaredWork,
    { issues, warnings }: { readonly issues: Issue[]; readonly warnings: Issue[] },
): void {
    const report = new DefinitionReport(issues, warnings);
    checkRights(work, report);
    checkBuildUsers(work, report);
    checkAnalystUsers(work, report);
    checkQuotaFit(work, report);
    checkReach(work, report);
    checkRequiredPorts(work, report);
}

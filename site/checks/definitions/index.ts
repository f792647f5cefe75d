/** Checks that apps, pods and jobs fit the rest of the stack file. */
import type { Issue } from "../../../common/issue";
import { workloads } from "../../workloads/workload";
import { checkBalancerLabels } from "./balancerLabels";
import { checkContainerizers } from "./containerizers";
import { checkDcosFeatures } from "./dcos";
import { checkGpuAgents } from "./gpuAgents";
import { checkPluginSecrets } from "./pluginSecrets";
import { checkPodChecks } from "./podChecks";
import { checkPodsAndJobs } from "./podsAndJobs";
import { checkQuotaFit } from "./quotas";
import { checkReach } from "./reach";
import { checkRequiredPorts } from "./requiredPorts";
import { checkRights } from "./rights";
import { checkSpread } from "./spread";
import { type DeclaredWork, DefinitionReport } from "./work";

export function checkDefinitions(
    work: DeclaredWork,
    { issues, warnings }: { readonly issues: Issue[]; readonly warnings: Issue[] },
): void {
    const report = new DefinitionReport(issues, warnings);
    checkRights(work, report);
    for (const workload of workloads.list()) workload.checkDefinitions?.(work, report);
    checkQuotaFit(work, report);
    checkBalancerLabels(work, report);
    checkPodChecks(work, report);
    checkPodsAndJobs(work, report);
    checkPluginSecrets(work, report);
    checkDcosFeatures(work, report);
    checkContainerizers(work, report);
    checkGpuAgents(work, report);
    checkReach(work, report);
    checkRequiredPorts(work, report);
    checkSpread(work, report);
}

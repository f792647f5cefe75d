/** Whether JupyterLab uses TLS when the stack file does not say so. Released versions served it without. */
import { portLabel } from "../../clients/marathon/balancer/labels";
import type { RecordedResource } from "../../clients/pulumiState";
import { type Issue, makeIssue } from "../../common/issue";
import { asObject } from "../../common/json";
import { hostUses } from "../../site/checks/hostUses";
import { checkPorts } from "../../site/checks/ports";
import { Report } from "../../site/checks/report";
import { describeKept, type KeptDefaults } from "../../site/deployed/keptDefaults";
import { isWork, recordedDefinition, recordedId } from "../../site/deployed/state";
import type { SiteConfig } from "../../site/schema";
import { notebookAppId } from "./analysts";

const PATH = "workloads.analysis.tls";

export function inferTls(resources: readonly RecordedResource[]): string[] {
    const isPlain = resources.some((resource) => {
        if (!isWork(resource) || !recordedId(resource).startsWith(notebookAppId(""))) return false;
        const { env, labels } = recordedDefinition(resource);
        return "MESOS_DASK_USER" in asObject(env) && !(portLabel(0, "REDIRECT_TO_HTTPS") in asObject(labels));
    });
    return isPlain ? [PATH] : [];
}

/** A stack file that uses the port of HTTPS for something else has always been valid. */
function findPortClash(site: SiteConfig): Issue | undefined {
    const report = new Report();
    checkPorts({ site, hosts: new Map(), uses: hostUses(site) }, report);
    return report.errors[0];
}

export function chooseTls(site: SiteConfig, kept: KeptDefaults, warnings: Issue[]): SiteConfig {
    const { analysis } = site.workloads;
    if (analysis === undefined || analysis.tls !== undefined) return site;
    const withTls = (tls: boolean): SiteConfig => ({
        ...site,
        workloads: { ...site.workloads, analysis: { ...analysis, tls } },
    });
    if (kept.keeps(PATH)) {
        warnings.push(describeKept({ path: PATH, earlier: false, current: true }));
        return withTls(false);
    }
    const clash = findPortClash(withTls(true));
    if (clash !== undefined)
        warnings.push(
            makeIssue("ANALYSIS_TLS", PATH, `JupyterLab uses plain HTTP: ${clash.message}`, {
                fix: "set loadBalancer.tls.port to a free port, or write `tls: false`",
            }),
        );
    return withTls(clash === undefined);
}

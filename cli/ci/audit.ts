/** `pulumi-mesos ci audit`: what goes wrong with time, while nobody changes the repository. */
import { existsSync } from "node:fs";
import { formatNames } from "../../common/wording";
import { joinMarkdown, markdown } from "../../operations/report/markdownText";
import { findFailures } from "../../operations/report/policy";
import type { Report } from "../../operations/report/report";
import { backupProblems } from "../../operations/rescue/backupStatus";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { locateStack, planLocation, type StackLocation } from "../../stack/location";
import { readRecordedSites } from "../../stack/recordedSite";
import { explainAcceptance, makePlan, showPage } from "./plan";
import type { StepOptions } from "./verb";

/** Certificates that the declaration brings along, which `up` cannot renew. */
async function findGivenExpiries(location: StackLocation): Promise<string[]> {
    const ofProgram = (await readRecordedSites(location)).map((recorded) => ({ ...location, recorded }));
    return [...(existsSync(location.file) ? [location] : []), ...ofProgram]
        .map((site) => planLocation(site))
        .flatMap((result) => ("plan" in result ? result.plan.warnings : result.issues))
        .filter(({ code }) => code.startsWith("TLS_EXPIRE"))
        .map(({ path, message }) => `${path}: ${message}`);
}

function listFindings(report: Report): string[] {
    const { backups, certificates } = report;
    const due = certificates.filter(({ changes }) => changes).flatMap(({ names }) => names);
    return [
        ...findFailures(report, ["drift", "unseen", "unfinished"]),
        ...(report.verdict === "changes" ? ["there are changes to deploy"] : []),
        ...(due.length > 0 ? [`certificates wait for a deployment: ${formatNames(due)}`] : []),
        // Without a limit, the site declares no backup.
        ...(backups?.maxHours === undefined ? [] : backupProblems(backups).map((text) => `backup of ${text}`)),
    ];
}

/** @returns the exit status */
export async function auditStack(options: StepOptions): Promise<number> {
    const location = locateStack(options, false);
    Object.assign(process.env, prepareCloudVariables(location, "preview"));
    const plan = await makePlan(location, options);
    const { report, refusals, isEmpty } = plan;
    const findings = [...refusals, ...listFindings(report), ...(await findGivenExpiries(location))];
    const paragraphs = [
        markdown`## Audit of ${location.stack}`,
        findings.length === 0
            ? "No findings."
            : joinMarkdown(
                  findings.map((text) => markdown`- ${text}`),
                  "\n",
              ),
        ...(report.backups?.trouble === undefined ? [] : [`Backup: ${report.backups.trouble}.`]),
        ...(isEmpty || refusals.length > 0 ? [] : [explainAcceptance(plan)]),
        plan.page,
    ];
    showPage(joinMarkdown(paragraphs, "\n\n"));
    return findings.length === 0 ? 0 : 1;
}

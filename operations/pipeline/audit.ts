/** `pulumi-mesos ci audit`: what goes wrong with time, while nobody changes the repository. */
import { formatNames } from "../../common/wording";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { locateStack, planLocation, type StackLocation } from "../../stack/location";
import { listConsents } from "../../stack/preview/steps";
import { listSites } from "../../stack/recordedSite";
import { formatMarkdown } from "../report/markdownText";
import { heading, listItem, paragraph } from "../report/pageBlocks";
import { findFailures } from "../report/policy";
import { backupProblems } from "../backup/status";
import { findStateBackupFaults } from "../backup/stateBackup";
import { explainAcceptance, makePlan, type Plan, type StepOptions, type StepResult } from "./plan";
import { isRenewal, renewCertificates } from "./renew";

/** Certificates that the declaration brings along, which `up` cannot renew. */
async function findGivenExpiries(location: StackLocation): Promise<string[]> {
    return (await listSites(location))
        .map((site) => planLocation(site))
        .flatMap((result) => ("plan" in result ? result.plan.warnings : result.issues))
        .filter(({ code }) => code.startsWith("TLS_EXPIRE"))
        .map(({ path, message }) => `${path}: ${message}`);
}

function listFindings({ report, preview, isEmpty }: Plan): string[] {
    const { backups, certificates } = report;
    const due = certificates.filter(({ changes }) => changes).flatMap(({ names }) => names);
    return [
        ...findFailures(report, ["drift", "unseen", "unfinished"]),
        ...(isEmpty || report.verdict === "refused" ? [] : ["there are changes to deploy"]),
        ...preview.facts.filter(({ kind }) => kind === "poolLimit").map(({ message }) => message),
        ...listConsents(preview).map((consent) => `confirm is still set to ${consent}: remove it`),
        ...(due.length > 0 ? [`certificates are waiting to be deployed: ${formatNames(due)}`] : []),
        // Without a limit, the site declares no backup. That of the state must be current, whatever its age.
        ...(backups?.maxHours === undefined
            ? []
            : backupProblems({ ...backups, parts: backups.parts.filter(({ part }) => part !== "pulumi") }).map(
                  (text) => `backup of ${text}`,
              )),
    ];
}

export async function auditStack(options: StepOptions & { readonly renew?: boolean }): Promise<StepResult> {
    const location = locateStack(options, false);
    Object.assign(process.env, prepareCloudVariables(location, "preview"));
    let plan = await makePlan(location, options);
    const renewal = options.renew && plan.preview.steps.some(isRenewal) ? await renewCertificates(location) : undefined;
    if (renewal !== undefined) plan = await makePlan(location, options);
    const { report, refusals, isEmpty } = plan;
    const ofState = (await findStateBackupFaults(location)).map((fault) => `backup of the state: ${fault}`);
    const findings = [...refusals, ...listFindings(plan), ...ofState, ...(await findGivenExpiries(location))];
    if (renewal?.hasSucceeded === false) findings.unshift(renewal.text);
    const canRepair = refusals.length === 0 && (!isEmpty || ofState.length > 0);
    const page = formatMarkdown([
        heading(2, `Audit of ${location.stack}`),
        ...(renewal?.hasSucceeded === true ? [paragraph(renewal.text)] : []),
        ...(findings.length === 0 ? [paragraph("No findings.")] : findings.map((text) => listItem(text))),
        ...(report.backups?.trouble === undefined ? [] : [paragraph(`Backup: ${report.backups.trouble}.`)]),
        ...(canRepair ? [explainAcceptance(plan.id, isEmpty ? "To back up the state" : undefined)] : []),
        ...plan.page,
    ]);
    return { page, hasPassed: findings.length === 0 };
}

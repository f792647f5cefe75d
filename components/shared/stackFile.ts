/** The site that a program declares, checked and planned before the engine registers anything. */
import { homedir } from "node:os";
import * as pulumi from "@pulumi/pulumi";
import { type Issue, makeIssue } from "../../common/issue";
import {
    formatIssues,
    type HostSetupPlan,
    type PlanResult,
    planSite,
    planSiteWork,
    type SitePlan,
    type WorkPlan,
} from "../../site";
import { findKeyFault } from "../../site/checks/certificates";
import { checkGivenSecrets } from "../../site/checks/givenSecrets";
import { describeJobDeletions } from "../../site/deployed/deletedJobs";
import { expandHome } from "../../site/load";
import { fitMesosLaunchers } from "../../site/plan/launchers";
import { zookeeperSecret } from "../../site/plan/principals";
import { listAllWork } from "../../site/plan/work";
import type { SiteDeclaration } from "../../site/schema";
import { isStackSecret, readStackSource, readStackValue, type StackSource } from "./stackConfig";
import { stackState } from "./stackState";

export type { SiteDeclaration };

const makeError = (issues: readonly Issue[]): pulumi.RunError =>
    new pulumi.RunError(
        `the site of stack ${pulumi.getStack()} has ${issues.length} error${issues.length === 1 ? "" : "s"}; nothing was changed\n${formatIssues(issues)}`,
    );

function logWarnings(warnings: readonly Issue[]): void {
    if (warnings.length === 0) return;
    void pulumi.log.warn(`in the site of stack ${pulumi.getStack()}\n${formatIssues(warnings, "warning")}`);
}

export type PlannedSite = Extract<PlanResult, { plan: unknown }> & {
    /** @default - the site is not declared in the stack file */
    readonly source?: StackSource;
};

const locate = (issues: readonly Issue[], source?: StackSource): readonly Issue[] =>
    source?.stack.locate(issues, source.file) ?? issues;

function readDeclaration(): unknown {
    const text = readStackValue("site");
    if (text === undefined)
        throw new pulumi.RunError(
            `the configuration of stack ${pulumi.getStack()} has no site\n  fix: declare it in Pulumi.${pulumi.getStack()}.yaml under config: pulumi-mesos:site:`,
        );
    return JSON.parse(text);
}

/**
 * @param declaration by default the stack's
 * @throws {pulumi.RunError} with every error in the declaration
 */
export function readSite(declaration?: unknown): PlannedSite {
    const result = planSite(expandHome(declaration ?? readDeclaration(), homedir()), stackState.resources);
    const inFile = declaration === undefined ? readStackSource() : undefined;
    const source = inFile?.stack.config === undefined ? undefined : inFile;
    if ("issues" in result) throw makeError(locate(result.issues, source));
    const secretIssues = checkGivenSecrets(result.plan.secrets, readStackValue);
    if (secretIssues.length > 0) throw makeError(secretIssues);
    logWarnings(locate([...(source?.stack.warnings ?? []), ...result.plan.warnings], source));
    return { ...result, source, plan: fitMesosLaunchers(result.plan, readStackValue(zookeeperSecret)) };
}

function warnOfJobDeletions(work: WorkPlan): void {
    const warning = describeJobDeletions(listAllWork(work).jobs, stackState.resources);
    if (warning !== undefined) void pulumi.log.warn(warning);
}

/** @throws {pulumi.RunError} with every error in apps, jobs, quotas, other settings of the masters, and scripts for hosts */
export function readWork({ site, plan, source }: PlannedSite): {
    readonly work: WorkPlan;
    readonly setup: readonly HostSetupPlan[];
} {
    const result = planSiteWork(
        site,
        plan,
        pulumi.getRootDirectory(),
        {
            // A secret must not be filled in as plain text.
            config: (name) => (isStackSecret(name) ? undefined : readStackValue(name)),
            numberText: (source ?? readStackSource())?.stack.values.numberText,
            hasSecret: (name) => readStackValue(name) !== undefined,
        },
        stackState,
    );
    if ("issues" in result) throw makeError(locate(result.issues, source));
    logWarnings(locate(result.work.warnings, source));
    if (pulumi.runtime.isDryRun()) warnOfJobDeletions(result.work);
    return result;
}

/**
 * Checks that the stack's configuration has the secrets that the site needs and does not generate.
 *
 * @throws {pulumi.RunError} with the commands that set the missing ones
 */
export function requireSecrets({ secrets }: SitePlan, work: WorkPlan): void {
    const listed = new Set(secrets.map(({ name }) => name));
    const given = secrets.filter((secret) => secret.given === true).map(({ name }) => name);
    const missing = [...given, ...work.secrets.filter((name) => !listed.has(name))].filter(
        (name) => readStackValue(name) === undefined,
    );
    if (missing.length === 0) return;
    const commands = missing.map((name) => `    pulumi config set --stack ${pulumi.getStack()} --secret ${name}`);
    throw new pulumi.RunError(
        `the configuration lacks secrets that the site does not generate; nothing was changed\n${commands.join("\n")}`,
    );
}

/**
 * Checks that private keys belong to their certificates. The keys are in the configuration only, so no other check can do this.
 *
 * @throws {pulumi.RunError}
 */
export function requireOwnKeys({ site }: PlannedSite): void {
    const issues = (["marathon", "metronome"] as const).flatMap((kind) => {
        const { tls } = site[kind] ?? {};
        if (tls === undefined || tls.issuer === "site") return [];
        const key = readStackValue(tls.keySecret);
        const fault = key === undefined ? undefined : findKeyFault(tls.certificate, key);
        if (fault === undefined) return [];
        const fix = `pulumi config set --secret ${tls.keySecret} < key.pem`;
        return [makeIssue("TLS_KEY", `${kind}.tls.keySecret`, fault, { value: tls.keySecret, fix })];
    });
    if (issues.length > 0) throw makeError(issues);
}

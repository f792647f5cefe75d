/** The site that a program declares, checked and planned before the engine registers anything. */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import * as pulumi from "@pulumi/pulumi";
import { findProjectFolder, isRelativePath, isSshFile, resolveLocalPath } from "../../clients/localPath";
import { isObject } from "../../common/json";
import { formatCommand } from "../../common/commandText";
import { type Issue, makeIssue, summarizeIssue } from "../../common/issue";
import { readRunContext } from "../../common/runContext";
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
import type { Place } from "../../site/deployed/place";
import type { StackState } from "../../site/deployed/state";
import { formatPath } from "../../site/fieldPath";
import { peekField } from "../../site/peekField";
import { mergeSiteFiles } from "../../site/siteSources";
import { expandHome } from "../../site/load";
import { fitMesosLaunchers } from "../../site/plan/launchers";
import { zookeeperSecret } from "../../site/plan/principals";
import { listAllWork } from "../../site/plan/work";
import type { ProgramWork } from "../../site/programWork";
import type { SiteDeclaration } from "../../site/schema";
import { listKeptValues, withKeptValues } from "../../site/upgrade";
import { findInspector } from "../site/inspector";
import { findProjectRoot } from "./projectRoot";
import { type GivenSecrets, isStackSecret, readStackSource, readStackValue, type StackSource } from "./stackConfig";
import { warnOfIssues } from "./warnings";

export type { SiteDeclaration };

export const makeError = (issues: readonly Issue[], outcome = "nothing was changed"): pulumi.RunError =>
    new pulumi.RunError(
        `the site of stack ${pulumi.getStack()} has ${issues.length} error${issues.length === 1 ? "" : "s"}; ${outcome}\n${formatIssues(issues)}`,
    );

function logWarnings(warnings: readonly Issue[]): void {
    void warnOfIssues(warnings, `in the site of stack ${pulumi.getStack()}\n${formatIssues(warnings, "warning")}`);
}

/** Where a site comes from. */
export interface SiteSource {
    /** Without Outputs. @default - the stack's */
    readonly declaration?: unknown;
    readonly secrets: GivenSecrets;
    readonly state: StackState;
    /** Says where each issue was written. @default - in the stack file, if the site is declared there */
    readonly locate?: (issues: readonly Issue[]) => readonly Issue[];
    /** From OpenStack, for a site that is planned a second time. Its warnings are not repeated. @default - those of the state */
    readonly addresses?: Place["addresses"];
    /** @default - none */
    readonly program?: ProgramWork;
    /** What its errors say about the run. @default "nothing was changed" */
    readonly outcome?: string;
}

export type PlannedSite = Extract<PlanResult, { plan: unknown }> &
    Required<Pick<SiteSource, "secrets" | "state" | "locate">> &
    Pick<SiteSource, "addresses" | "program" | "outcome"> & {
        /** @default - the site is not declared in the stack file */
        readonly source?: StackSource;
    };

/** Only the engine reads the stack's environment, so a verb that runs the program does not have all values. */
const lacksEnvironment = (): boolean =>
    findInspector() !== undefined && readStackSource()?.stack.hasEnvironment === true;

/** A secret must not be filled in as plain text. */
const readPlainValue = (name: string): string | undefined => (isStackSecret(name) ? undefined : readStackValue(name));

function readDeclaration(): unknown {
    const text = readStackValue("site");
    if (text === undefined)
        throw new pulumi.RunError(
            `the configuration of stack ${pulumi.getStack()} has no site\n  fix: declare it in Pulumi.${pulumi.getStack()}.yaml under config: pulumi-mesos:site:`,
        );
    return JSON.parse(text);
}

/** Under plain `pulumi`, plugins cannot find a project whose program lies outside it, as a linked package does. They get whole paths. */
function anchorFiles(config: unknown, root: string): unknown {
    if (findProjectFolder() === root) return config;
    const anchor = (value: unknown, isFile = false): unknown => {
        if (isObject(value))
            return Object.fromEntries(
                Object.entries(value).map(([name, inner]) => [
                    name,
                    anchor(inner, isSshFile(name) || (name === "source" && "sha256" in value)),
                ]),
            );
        if (typeof value !== "string" || !isFile || !isRelativePath(value)) return value;
        const path = resolveLocalPath(value, root);
        return existsSync(path) ? path : value;
    };
    return anchor(config);
}

function keepDeployed(config: unknown, state: StackState): unknown {
    if (state.keepsDeployed !== true) return config;
    const { kept } = readRunContext();
    const merged = kept?.cluster === peekField(config, "cluster") ? withKeptValues(config, kept?.values ?? []) : config;
    return withKeptValues(merged, listKeptValues(merged, state.resources() ?? []));
}

/** @throws {pulumi.RunError} with every error in the declaration */
export function readSite(given: SiteSource): PlannedSite {
    const { declaration, secrets, state, addresses, program, outcome, locate: locateInProgram } = given;
    const root = findProjectRoot();
    const merged = mergeSiteFiles(declaration ?? readDeclaration(), root);
    const inFile = declaration === undefined ? readStackSource() : undefined;
    const source = inFile?.stack.config === undefined ? undefined : inFile;
    const locate = (issues: readonly Issue[]): readonly Issue[] =>
        locateInProgram?.(merged.locate(issues)) ?? source?.stack.locate(issues, source.file) ?? merged.locate(issues);
    if (merged.issues.length > 0) throw makeError(locate(merged.issues));
    const config = expandHome(anchorFiles(merged.config, root), homedir());
    const result = planSite(keepDeployed(config, state), state.resources, root, addresses, {
        root,
        config: readPlainValue,
        program,
    });
    if ("issues" in result) throw makeError(locate(result.issues), outcome);
    const secretIssues = checkGivenSecrets(result.plan.secrets, secrets.text);
    if (secretIssues.length > 0) throw makeError(secretIssues);
    if (addresses === undefined)
        logWarnings(locate([...(source?.stack.warnings ?? merged.warnings), ...result.plan.warnings]));
    const plan = fitMesosLaunchers(result.plan, secrets.text(zookeeperSecret));
    return { ...result, plan, source, secrets, state, locate, addresses, program, outcome };
}

function warnOfJobDeletions(work: WorkPlan, state: StackState): void {
    const warning = describeJobDeletions(listAllWork(work).jobs, state.resources);
    if (warning !== undefined) void pulumi.log.warn(warning);
}

/** @throws {pulumi.RunError} with every error in apps, jobs, quotas, other settings of the masters, and scripts for hosts */
export function readWork({ site, plan, source, secrets, state, locate, addresses, program, outcome }: PlannedSite): {
    readonly work: WorkPlan;
    readonly setup: readonly HostSetupPlan[];
} {
    const result = planSiteWork(
        site,
        plan,
        findProjectRoot(),
        {
            config: readPlainValue,
            numberText: (source ?? readStackSource())?.stack.values.numberText,
            hasSecret: (name) => secrets.value(name) !== undefined,
            isPartial: lacksEnvironment(),
            program,
        },
        state,
    );
    if ("issues" in result) throw makeError(locate(result.issues), outcome);
    if (addresses !== undefined) return result;
    logWarnings(locate([...result.work.warnings, ...result.work.backupGaps]));
    if (pulumi.runtime.isDryRun()) warnOfJobDeletions(result.work, state);
    return result;
}

/**
 * Plans the work of a site again, when more of its program's resources are known.
 *
 * @param first the site as it was registered
 * @param earlier the work whose warnings have been shown
 * @throws {pulumi.RunError} with every error in the work
 */
export function rereadWork(source: SiteSource, first: PlannedSite, earlier: WorkPlan): WorkPlan {
    const addresses = first.site.place?.addresses ?? {};
    const again = readSite({ ...source, addresses, outcome: "the work that depends on Outputs was not deployed" });
    // The hosts back up only the data that the first plan had.
    const { work } = readWork({ ...again, site: { ...again.site, appData: first.site.appData } });
    const list = ({ warnings, backupGaps }: WorkPlan): Issue[] => [...warnings, ...backupGaps];
    const shown = new Set(list(earlier).map(summarizeIssue));
    logWarnings(again.locate(list(work).filter((issue) => !shown.has(summarizeIssue(issue)))));
    return work;
}

/**
 * Checks that the stack's configuration has the secrets that the site needs and does not generate.
 *
 * @throws {pulumi.RunError} with the commands that set the missing ones
 */
export function requireSecrets({ secrets }: SitePlan, work: WorkPlan, present: GivenSecrets): void {
    const listed = new Set(secrets.filter(({ isOptional }) => isOptional !== true).map(({ name }) => name));
    const given = secrets
        .filter((secret) => secret.given === true && secret.isOptional !== true)
        .map(({ name }) => name);
    const missing = [...given, ...work.secrets.filter((name) => !listed.has(name))].filter(
        (name) => present.value(name) === undefined,
    );
    if (missing.length === 0 || lacksEnvironment()) return;
    const commands = missing.map((name) => {
        const purpose = secrets.find((secret) => secret.name === name)?.purpose;
        return `    ${formatCommand("config set", pulumi.getStack())} --secret ${name}${purpose === undefined ? "" : `  # ${purpose}`}`;
    });
    throw new pulumi.RunError(
        `the configuration lacks secrets that the site does not generate; nothing was changed\n${commands.join("\n")}`,
    );
}

/**
 * Checks that private keys belong to their certificates. The keys are in the configuration only, so no other check can do this.
 *
 * @throws {pulumi.RunError}
 */
export function requireOwnKeys({ site, secrets }: PlannedSite): void {
    const ofBalancers = Object.entries(site.loadBalancer?.tls?.certificates ?? {}).map(([name, tls]) => ({
        path: formatPath(["loadBalancer", "tls", "certificates", name]),
        tls,
    }));
    const ofSchedulers = (["marathon", "metronome"] as const).map((kind) => ({
        path: `${kind}.tls`,
        tls: site[kind]?.tls,
    }));
    const issues = [...ofSchedulers, ...ofBalancers].flatMap(({ path, tls }) => {
        if (tls === undefined || !("keySecret" in tls)) return [];
        const key = secrets.text(tls.keySecret);
        const fault = key === undefined ? undefined : findKeyFault(tls.certificate, key);
        if (fault === undefined) return [];
        const fix = `${formatCommand("config set")} --secret ${tls.keySecret} < key.pem`;
        return [makeIssue("TLS_KEY", `${path}.keySecret`, fault, { value: tls.keySecret, fix })];
    });
    if (issues.length > 0) throw makeError(issues);
}

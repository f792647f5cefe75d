/** `pulumi-mesos check`, `plan` and `picture`, and the generated files. */
import { existsSync, mkdirSync, readFileSync, realpathSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { findPulumiProject } from "../../clients/pulumiProject";
import { isSshFile, resolveLocalPath } from "../../clients/localPath";
import { updateRunContext } from "../../common/runContext";
import { PROJECT_DIR } from "../../common/project";
import { formatIssues, type HostSetupPlan, planSiteWork, type Issue, type SitePlan } from "../../site";
import { mergePlaceholders } from "../../site/checks/placeholders";
import { renderDeclarationTypes } from "../../site/generate/declarationTypes";
import { renderReference } from "../../site/generate/reference";
import { renderStackSchema } from "../../site/generate/stackSchema";
import { formatOpenPorts, listOpenPorts, type OpenPorts } from "../../site/openPorts";
import { describePlainSecret, listPlainSecrets } from "../../site/plainText";
import { drawSite, insertPicture } from "../../site/picture";
import { describeData, listDataSets } from "../../site/services/backup/dataSets";
import { describeSoleHost, listSoleHosts } from "../../site/plan/soleHosts";
import type { WorkSummary } from "../../site/plan/workSummary";
import { ProgramDefinitions, type ProgramWork } from "../../site/programWork";
import { describePlan, describeWork } from "../../site/summary";
import { hidePlaceholders } from "../../site/unknownValues";
import { findProject, locateStack, planStackFile } from "../../stack/location";
import type { SiteOptions } from "../../stack/recordedSite";
import { warnOfUnusedOptions } from "../commandLine";
import { type Declaration, readSites } from "./programSites";
import "../../workloads";

type SiteVerb = "check" | "plan" | "picture";

/** @param options `stack`: a stack, or the path of a file. In this project's own checkout, the lab's files are found too. */
function findStackFile({ stack, cwd }: { readonly stack?: string; readonly cwd?: string }): string {
    const labFiles =
        findProject(cwd)?.folder === PROJECT_DIR ? [join(PROJECT_DIR, "lab", `Pulumi.${stack ?? ""}.yaml`)] : [];
    const candidates = [...labFiles, resolve(cwd ?? ".", stack ?? "")];
    const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;
    try {
        return locateStack({ stack, cwd }).file;
    } catch (error) {
        const file = candidates.find(isFile);
        if (file === undefined) throw error;
        return file;
    }
}

function printText(text: string): void {
    process.stdout.write(hidePlaceholders(text.endsWith("\n") ? text : `${text}\n`));
}

/** The plan keeps paths as written for the sake of the state, but scripts expect whole paths. */
const expandKeyFile = (key: string, value: unknown): unknown =>
    isSshFile(key) && typeof value === "string" ? resolveLocalPath(value) : value;
const printJson = (value: unknown): void => printText(JSON.stringify(value, expandKeyFile, 2));

function printIssues(file: string, issues: readonly Issue[], isJson: boolean): void {
    if (isJson) printJson({ file, issues });
    else printText(formatIssues(issues));
}

interface PrintedPlan extends SitePlan, WorkSummary {
    readonly openPorts: readonly OpenPorts[];
    readonly savedData?: readonly string[];
    readonly soleHosts?: readonly string[];
    readonly plainSecrets?: readonly string[];
    /** @default - no host has setup steps */
    readonly setup?: readonly HostSetupPlan[];
}

/** The folder to which a stack file's paths refer. The example site of an installed package lies inside the user's project. */
function findRootFolder(file: string): string {
    const folder = dirname(resolve(file));
    return realpathSync(folder) === PROJECT_DIR ? PROJECT_DIR : (findPulumiProject(folder)?.folder ?? PROJECT_DIR);
}

function readStackFile(file: string, program?: ProgramWork): Declaration {
    const root = findRootFolder(file);
    updateRunContext({ projectFolder: root });
    return { file, root, program, ...planStackFile(file, root, program) };
}

/**
 * @param isCheck whether a configuration that is too large for Pulumi is an error
 * @returns undefined when the site has errors, which are printed
 */
function planOrPrintIssues(
    { file, root, stack, result, program, failure }: Declaration,
    isJson: boolean,
    isCheck = false,
): PrintedPlan | undefined {
    const sizeErrors = isCheck && stack.sizeError !== undefined ? [stack.sizeError] : [];
    if ("issues" in result || sizeErrors.length > 0) {
        printIssues(file, stack.locate([...("issues" in result ? result.issues : []), ...sizeErrors], file), isJson);
        return undefined;
    }
    const { plan, site } = result;
    const work = planSiteWork(site, plan, root, { ...stack.values, isPartial: stack.hasEnvironment, program });
    if ("work" in work && failure === undefined) {
        const warnings = stack.locate(
            [
                ...stack.warnings,
                ...new ProgramDefinitions(program).warnOfUnchecked(),
                ...plan.warnings,
                ...work.work.warnings,
                ...work.work.backupGaps,
            ],
            file,
        );
        // The checks of definitions know some placeholders too.
        const placeholders = stack
            .locate([...stack.findPlaceholders(), ...work.work.placeholders], file)
            .filter(({ path }) => !warnings.some((other) => other.path === path && other.code === "FILE_PLACEHOLDER"));
        return {
            ...plan,
            ...work.work.summary,
            warnings: [...warnings, ...mergePlaceholders(placeholders)],
            openPorts: listOpenPorts(site, plan),
            ...(isCheck && {
                savedData: listDataSets(site).map(describeData),
                soleHosts: listSoleHosts(site, plan).map(describeSoleHost),
                plainSecrets: listPlainSecrets(site).map(describePlainSecret),
            }),
            ...(work.setup.length > 0 && { setup: work.setup }),
        };
    }
    printIssues(file, "issues" in work ? stack.locate(work.issues, file) : (failure ?? []), isJson);
    return undefined;
}

function renderLabReadme(): string {
    const plan = planOrPrintIssues(readStackFile(join(PROJECT_DIR, "lab", "Pulumi.lab.yaml")), false);
    if (plan === undefined) throw new Error("the lab's stack file has errors");
    return insertPicture(readFileSync(join(PROJECT_DIR, "lab", "README.md"), "utf8"), drawSite(plan));
}

/** @returns the exit status */
export function generateFiles(commandReference: string, onlyCheck: boolean): number {
    const texts = {
        "schema/site.schema.json": renderStackSchema(),
        "schema/declaration.ts": renderDeclarationTypes(),
        "docs/reference.md": renderReference(),
        "docs/commands.md": commandReference,
        "lab/README.md": renderLabReadme(),
    };
    let status = 0;
    for (const [name, text] of Object.entries(texts)) {
        const path = join(PROJECT_DIR, name);
        if (existsSync(path) && readFileSync(path, "utf8") === text) continue;
        if (onlyCheck) {
            process.stderr.write(`${name} is out of date: run \`npm run generated\`\n`);
            status = 1;
        } else {
            mkdirSync(dirname(path), { recursive: true });
            writeFileSync(path, text);
            printText(`wrote ${name}`);
        }
    }
    return status;
}

function printCheck(
    file: string,
    { warnings, openPorts, savedData = [], soleHosts = [], plainSecrets = [] }: PrintedPlan,
    isJson: boolean,
): void {
    if (isJson) {
        printJson({ file, issues: [], warnings, openPorts, savedData, soleHosts, plainSecrets });
        return;
    }
    if (warnings.length > 0) printText(formatIssues(warnings, "warning"));
    const count = warnings.length === 1 ? "1 warning" : `${warnings.length} warnings`;
    printText(`${file}: no errors${warnings.length > 0 ? `, ${count}` : ""}`);
    if (savedData.length > 0) printText(["\nData that the hosts back up:", ...savedData].join("\n  "));
    if (soleHosts.length > 0) printText(["\nHosts that are single points of failure:", ...soleHosts].join("\n  "));
    if (plainSecrets.length > 0)
        printText(["\nSecrets that cross the network in plain text:", ...plainSecrets].join("\n  "));
    if (openPorts.length > 0) printText(`\n${formatOpenPorts(openPorts)}`);
}

/** @returns the exit status */
export async function showStackFile(
    verb: SiteVerb,
    { json = false, ...options }: SiteOptions & { readonly json?: boolean },
): Promise<number> {
    // Only text can list several sites.
    const sites = await readSites(options, verb === "check" && !json, (program) =>
        readStackFile(findStackFile(options), program),
    );
    return Math.max(...sites.map((site) => showSite(verb, site, json)));
}

function showSite(verb: SiteVerb, declaration: Declaration, json: boolean): number {
    const { file } = declaration;
    const plan = planOrPrintIssues(declaration, json, verb === "check");
    if (plan === undefined) return 1;
    if (verb === "picture") warnOfUnusedOptions({ json }, "on a picture");
    if (verb === "picture") printText(drawSite(plan));
    else if (verb === "check") printCheck(file, plan, json);
    else if (json) printJson(plan);
    else printText(describePlan(plan, plan.setup) + describeWork(plan));
    return 0;
}

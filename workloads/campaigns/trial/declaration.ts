/** Reads one campaign for a trial. The rest of its site may be missing or wrong. */
import { existsSync } from "node:fs";
import { dirname, isAbsolute, relative, resolve } from "node:path";
import * as z from "zod";
import { findPulumiProject } from "../../../clients/pulumiProject";
import { UsageError, UserError } from "../../../common/errors";
import { formatIssues, type Issue, makeIssue } from "../../../common/issue";
import { suggestName } from "../../../common/nearest";
import { readContent } from "../../../common/programMark";
import { readSourceFile } from "../../../common/source/sourceFile";
import { Report } from "../../../site/checks/report";
import { translateErrors } from "../../../site/checks/shape";
import { formatPath } from "../../../site/fieldPath";
import type { LoadedStack } from "../../../site/load";
import { readSiteFile } from "../../../site/plan/siteFiles";
import { locateInWorkFiles, readWorkFile } from "../../../site/workFiles";
import { checkWork } from "../checks";
import { campaignWork, type DeclaredCampaign, listCopies } from "../plan";
import type { Work } from "../program/settings";
import { campaignFields, campaignFolders } from "../schema";

/** A stack file, as far as it can be read. */
export interface TrialStack {
    readonly stack: LoadedStack;
    readonly file: string;
    /** The project's folder. */
    readonly folder: string;
}

interface Source extends Pick<DeclaredCampaign, "kind" | "name"> {
    readonly entry: unknown;
    /** The folder to which its paths refer. */
    readonly root: string;
    readonly locate: (issues: readonly Issue[]) => readonly Issue[];
}

export interface TrialCampaign {
    readonly name: string;
    readonly work: Work;
    /** The project's files and list as a host would get them, by their paths in `work`. */
    readonly copies: ReadonlyMap<string, { readonly data: Buffer; readonly mode: number }>;
    readonly warnings: readonly Issue[];
}

const KINDS = Object.entries(campaignFolders.sections);

const refuse = (issues: readonly Issue[]): Error => new UserError(`nothing was run\n${formatIssues(issues)}`);

/** What is not a map counts as empty. */
const anyMap = z.record(z.string(), z.unknown()).catch({});

export const readSection = (site: TrialStack | undefined, name: string): Record<string, unknown> =>
    anyMap.parse(anyMap.parse(anyMap.parse(site?.stack.config)["workloads"])[name]);

/** The variables that the site's workers have. */
export const readEnvironment = (site: TrialStack | undefined): Record<string, string> =>
    Object.fromEntries(
        Object.entries(anyMap.parse(readSection(site, "workQueue")["environment"])).map(([variable, value]) => [
            variable,
            typeof value === "string" ? value : JSON.stringify(value),
        ]),
    );

function readCampaign({ kind, name, entry, root, locate }: Source): TrialCampaign {
    // A trial needs no host.
    const declared = { [name]: { host: "none", ...anyMap.parse(entry) } };
    const { data, error } = campaignFields[kind].safeParse(declared);
    const config = data?.[name];
    if (config === undefined) {
        const errors = (error?.issues ?? []).map((issue) => ({ ...issue, path: ["workloads", kind, ...issue.path] }));
        throw refuse(locate(translateErrors(errors, { workloads: { [kind]: declared } })));
    }
    const section = formatPath(["workloads", kind, name]);
    const work = campaignWork(kind, config);
    const report = new Report();
    checkWork(section, work, report);
    const copies = new Map<string, { data: Buffer; mode: number }>();
    for (const need of listCopies({ kind, name, config })) {
        const copy = readSiteFile(root, need);
        if (Array.isArray(copy)) report.errors.push(...copy);
        else
            copies.set(need.file, {
                data: readContent(copy.content) ?? Buffer.alloc(0),
                mode: Number.parseInt(copy.mode, 8),
            });
    }
    work.files.forEach((value, index) => {
        if (isAbsolute(value) && !existsSync(value))
            report.errors.push(
                makeIssue("SITE_FILE", `${section}.files[${index}]`, "this machine does not have the file", {
                    value,
                    fix: "copy it from the campaign's host to the same path here, or try the campaign on that host",
                }),
            );
    });
    if (report.errors.length > 0) throw refuse(locate(report.errors));
    return { name, work, copies, warnings: locate(report.warnings) };
}

/** Without a project, its paths start at its own folder. */
export function readOwnFile(path: string): TrialCampaign {
    const findings = { issues: [], warnings: [] };
    const file = readWorkFile({ path: relative(".", path), text: readSourceFile(path) }, campaignFolders, findings);
    const [, kind] = KINDS.find(([, section]) => section === file?.section) ?? [];
    if (file === undefined || kind === undefined) throw refuse(findings.issues);
    const root = findPulumiProject(dirname(resolve(path)))?.folder ?? dirname(resolve(path));
    const campaign = readCampaign({ ...file, kind, root, locate: (issues) => locateInWorkFiles(issues, [file]) });
    return { ...campaign, warnings: [...findings.warnings, ...campaign.warnings] };
}

/** @param query `NAME` or `KIND/NAME` */
export function readFromStack(site: TrialStack, query: string): TrialCampaign {
    const { stack, file, folder } = site;
    const locate = (issues: readonly Issue[]): Issue[] => stack.locate(issues, relative(".", file));
    const all = KINDS.flatMap(([singular, kind]) =>
        Object.entries(readSection(site, kind)).map(([name, entry]) => ({
            kind,
            name,
            entry,
            fullName: `${singular}/${name}`,
        })),
    );
    const [found, ...others] = all.filter(({ name, fullName }) => query === name || query === fullName);
    if (found === undefined && stack.issues.length > 0) throw refuse(locate(stack.issues));
    if (found === undefined) {
        const names = all.map(({ name }) => name);
        const hint = suggestName(query, names) ?? (names.length === 0 ? "it has none" : `it has ${names.join(", ")}`);
        throw new UsageError(`--try runs a campaign, and the stack has none called "${query}"; ${hint}`);
    }
    if (others.length > 0)
        throw new UsageError(
            `"${query}" matches ${[found, ...others].map(({ fullName }) => fullName).join(", ")}: give one of these`,
        );
    return readCampaign({ ...found, root: folder, locate });
}

/** The sites of a program, in the form in which `check`, `plan` and `picture` take a stack file. */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { type Issue, makeIssue } from "../../common/issue";
import { findOrigin } from "../../components/site/inspector";
import type { PlanResult } from "../../site";
import type { LoadedStack } from "../../site/load";
import {
    findProject,
    loadProgramStack,
    locateStack,
    planLocation,
    type RecordedSite,
    type StackLocation,
} from "../../stack/location";
import { findOwnProgram, inspectProgram } from "../../stack/program/inspect";
import { listCheckedWork } from "../../stack/program/ownWork";
import { declaresSite, locateSite, type SiteOptions } from "../../stack/recordedSite";

export interface Declaration {
    /** As messages name it. */
    readonly file: string;
    /** The folder to which its paths refer. */
    readonly root: string;
    readonly stack: LoadedStack;
    readonly result: PlanResult;
    /** The program's own error. It counts if the site has none, because it may only repeat those. */
    readonly failure?: readonly Issue[];
}

function describeSite(location: StackLocation, recorded: RecordedSite, failure: Declaration["failure"]): Declaration {
    const loaded = loadProgramStack(location);
    const { definitions, unknown } = listCheckedWork(recorded);
    // The program itself reports secrets that are missing.
    const values = { ...loaded.values, hasSecret: () => true, definitions };
    const titles = [...unknown, ...definitions.map(({ source }) => source)];
    const originOf = (path: string): string | undefined =>
        titles.find((title) => path.startsWith(title)) ?? findOrigin(recorded.origins ?? {}, path);
    const stack: LoadedStack = {
        ...loaded,
        values,
        warnings: unknown.map((title) =>
            makeIssue("INPUT_UNKNOWN", title, "was not checked: it has values that only a preview can know"),
        ),
        locate: (issues) =>
            issues.map((issue) => ({
                ...issue,
                file: issue.file ?? (issue.line === undefined ? originOf(issue.path) : location.file),
            })),
    };
    return {
        file: `the program's site ${recorded.cluster}`,
        root: location.folder,
        stack,
        result: planLocation({ ...location, recorded }),
        failure,
    };
}

/**
 * @param takesSeveral all sites are wanted, unless `cluster` names one
 * @param readStackFile plans the site of the stack file
 */
export async function readSites(
    options: SiteOptions,
    takesSeveral: boolean,
    readStackFile: () => Declaration,
): Promise<Declaration[]> {
    const { stack, cwd, cluster } = options;
    const project = findProject(cwd);
    const isPath = statSync(resolve(cwd ?? ".", stack ?? ""), { throwIfNoEntry: false })?.isFile() === true;
    if (cluster === undefined && (isPath || project === undefined || findOwnProgram(project.folder) === undefined))
        return [readStackFile()];
    const location = locateStack(options, false);
    const { sites, failure: message } = await inspectProgram(location);
    const failure =
        message === undefined
            ? undefined
            : [
                  {
                      ...makeIssue("PROGRAM_FAILED", "main", `fails when it runs without the engine: ${message}`),
                      file: project?.file,
                  },
              ];
    const describeFile = (): Declaration[] => [{ ...readStackFile(), failure }];
    if (cluster === undefined && declaresSite(location.file)) return describeFile();
    if (failure !== undefined && sites.length === 0) {
        const loaded = { ...loadProgramStack(location), locate: (issues: readonly Issue[]) => [...issues] };
        return [{ file: location.file, root: location.folder, stack: loaded, result: { issues: failure } }];
    }
    const chosen =
        takesSeveral && cluster === undefined
            ? sites
            : [(await locateSite(options, () => Promise.resolve(sites))).recorded];
    const described = chosen.flatMap((site) => (site === undefined ? [] : describeSite(location, site, failure)));
    return described.length > 0 ? described : describeFile();
}

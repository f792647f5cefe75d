/** The sites of a program, in the form in which `check`, `plan` and `picture` take a stack file. */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { type Issue, makeIssue } from "../../common/issue";
import type { PlanResult } from "../../site";
import type { LoadedStack } from "../../site/load";
import type { ProgramWork } from "../../site/programWork";
import {
    findProject,
    loadProgramStack,
    loadSite,
    locateStack,
    planLocation,
    type RecordedSite,
    type StackLocation,
} from "../../stack/location";
import { findOwnProgram, inspectProgram } from "../../stack/program/inspect";
import { declaresSite, locateSite, type SiteOptions } from "../../stack/recordedSite";

export interface Declaration {
    /** As messages name it. */
    readonly file: string;
    /** The folder to which its paths refer. */
    readonly root: string;
    readonly stack: LoadedStack;
    readonly result: PlanResult;
    /** @default - none */
    readonly program?: ProgramWork;
    /** The program's own error. It counts if the site has none, because it may only repeat those. */
    readonly failure?: readonly Issue[];
}

function describeSite(location: StackLocation, recorded: RecordedSite, failure: Declaration["failure"]): Declaration {
    const site = { ...location, recorded };
    return {
        file: `the program's site ${recorded.cluster}`,
        root: location.folder,
        stack: loadSite(site),
        result: planLocation(site),
        program: recorded.work,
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
    readStackFile: (program?: ProgramWork) => Declaration,
): Promise<Declaration[]> {
    const { stack, cwd, cluster } = options;
    const project = findProject(cwd);
    const isPath = statSync(resolve(cwd ?? ".", stack ?? ""), { throwIfNoEntry: false })?.isFile() === true;
    if (cluster === undefined && (isPath || project === undefined || findOwnProgram(project.folder) === undefined))
        return [readStackFile()];
    const location = locateStack(options, false);
    const { sites, work, failure: message } = await inspectProgram(location);
    const failure =
        message === undefined
            ? undefined
            : [
                  {
                      ...makeIssue("PROGRAM_FAILED", "main", `fails when it runs without the engine: ${message}`),
                      file: project?.file,
                  },
              ];
    const describeFile = (): Declaration[] => [{ ...readStackFile(work), failure }];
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

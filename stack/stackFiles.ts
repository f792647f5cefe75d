/** Finds the files of the stack that a command is called for, without reading them. */
import { existsSync } from "node:fs";
import { basename, resolve } from "node:path";
import {
    findPulumiProject,
    findSelectedStack,
    listStackFiles,
    type PulumiProject,
    stackFileOf,
} from "../clients/pulumiProject";
import { noteStack } from "../common/commandText";
import { UsageError } from "../common/errors";
import { PROJECT_DIR } from "../common/project";
import { updateRunContext } from "../common/runContext";

export interface StackFiles {
    /** As Pulumi accepts it: `NAME`, `ORGANIZATION/NAME` or `ORGANIZATION/PROJECT/NAME`. */
    readonly stack: string;
    /** The folder of Pulumi.yaml. */
    readonly folder: string;
    /** The path of the stack file. */
    readonly file: string;
}

/** The project of a folder; by default that of the current one, or of this package when that belongs to none. */
export const findProject = (cwd: string | undefined): PulumiProject | undefined =>
    findPulumiProject(resolve(process.cwd(), cwd ?? "")) ??
    (cwd === undefined ? findPulumiProject(PROJECT_DIR) : undefined);

/**
 * Finds the stack that a command is called for.
 *
 * @param options `stack`: by default the selected stack, or the only one that has a file; `cwd`: a folder of the project, by default
 *   the current one, or this checkout when that belongs to no project
 * @param needsFile false if the stack may be declared by a program alone. @default true
 * @throws {UsageError} when there is no such project, stack or file
 */
export function locateStack(
    { stack, cwd }: { readonly stack?: string; readonly cwd?: string },
    needsFile = true,
): StackFiles {
    const start = resolve(process.cwd(), cwd ?? "");
    const project = findProject(cwd);
    if (project === undefined)
        throw new UsageError(
            `${start} has no Pulumi.yaml: run "pulumi-mesos init NAME" there, or give the folder with -C`,
        );
    const stacks = listStackFiles(project);
    const name = stack ?? findSelectedStack(project) ?? (stacks.length === 1 ? stacks[0] : undefined);
    const choice = stacks.length === 0 ? "there are none yet" : `there are ${stacks.join(", ")}`;
    if (name === undefined) throw new UsageError(`say which stack: -s NAME; ${choice}`);
    const file = stackFileOf(project, name);
    if (needsFile && !existsSync(file))
        throw new UsageError(`there is no stack file ${basename(file)} in ${project.stackFolder}; ${choice}`);
    noteStack(name);
    updateRunContext({ projectFolder: project.folder });
    return { stack: name, folder: project.folder, file };
}

/** What the files of apps and jobs tell about a run before its preview. That only chooses the faster way to run it. */
import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { findPulumiProject, stackFileOf } from "../../clients/pulumiProject";
import { listTree } from "../../common/listTree";
import { loadStack } from "../../site/load";
import { peekField } from "../../site/peekField";
import type { StackCommands } from "../engine/stackCommands";

type Stack = Pick<StackCommands, "folder" | "name">;

/** @returns the paths in the folders that the stack file names; none after a fault, which the program reports */
export function listWorkFiles({ folder, name }: Stack, field: "apps" | "jobs"): string[] {
    const project = findPulumiProject(folder);
    const file = project && stackFileOf(project, name);
    try {
        // Large stack files take a while to load.
        if (file === undefined || !readFileSync(file, "utf8").includes(field)) return [];
        const folders = (peekField(loadStack(file).config, field) ?? []).map((one) => resolve(folder, one));
        return folders.flatMap((one) => listTree(one).map((path) => resolve(one, path)));
    } catch {
        return [];
    }
}

export const hasNewerWork = (stack: Stack, sinceMs: number): boolean =>
    [...listWorkFiles(stack, "apps"), ...listWorkFiles(stack, "jobs")].some(
        (path) => (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) > sinceMs,
    );

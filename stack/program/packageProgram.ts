/** Tells the package's own Pulumi program, which declares only the site of the stack file, from a program of the user's. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { findPulumiProject } from "../../clients/pulumiProject";

/** Whether the Pulumi project of this folder runs the program of an installed package, or of any checkout. */
export function runsPackageProgram(folder: string): boolean {
    const program = resolve(folder, findPulumiProject(folder)?.main ?? "");
    if (program.endsWith("/pulumi-mesos/bin/index.js")) return true;
    return program.endsWith("/bin/index.js") && existsSync(resolve(program, "..", "..", "ansible-templates"));
}

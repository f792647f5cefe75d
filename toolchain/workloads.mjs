// The programs of the workloads, from their program.json. It runs before the build; site/workloads/hostProgram.ts has the type for plans.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { projectDir } from "./places.mjs";

/**
 * @typedef {object} Environment
 * @property {string} name of its package, and of its folder below /usr/lib
 * @property {string} title for lines of progress
 * @property {string} description as in a control file
 * @property {string} lockFile pins every wheel with its hashes
 * @property {string} minPython the oldest version on which the lock file installs
 * @property {string[]} packages what its package depends on, besides Python
 * @property {string[]} [commands] are linked into /usr/bin
 * @property {string} [omitted] a pattern of paths that its package leaves out
 * @property {string[]} [pins] projects that a lock file in its place must have
 * @property {boolean} [isLarge] its package and the lab's wheels are only made on request
 */

/**
 * @typedef {object} Program
 * @property {string} folder of the workload
 * @property {string} name of its command, its bundle and its package
 * @property {string} summary for its package
 * @property {string} description for its package, in lines of fewer than 79 characters
 * @property {string[]} [packages] what it needs besides Node.js
 * @property {Record<string, string>} [files] by the path below /usr/lib/NAME, the path in the package
 * @property {Environment} [environment]
 */

/** @returns {Program[]} */
export function listPrograms() {
    return readdirSync(join(projectDir, "workloads"))
        .sort()
        .flatMap((name) => {
            const folder = `workloads/${name}`;
            const file = join(projectDir, folder, "program.json");
            return existsSync(file) ? [{ ...JSON.parse(readFileSync(file, "utf8")), folder }] : [];
        });
}

/** @returns {Environment[]} */
export const listEnvironments = () => listPrograms().flatMap(({ environment }) => environment ?? []);

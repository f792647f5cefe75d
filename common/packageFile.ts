/** Files of the installed version that are copied to hosts: programs, their modules, and lock files. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PROJECT_DIR } from "./project";

/** @param path relative to the package's folder */
export const readPackageFile = (path: string): Buffer => readFileSync(join(PROJECT_DIR, path));

/** The folders of this project, found from the running bundle or source file. */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

/** @returns the nearest folder, from `folder` upwards, that contains `ansible-templates` */
function findProject(folder: string): string {
    if (existsSync(join(folder, "ansible-templates")) || dirname(folder) === folder) return folder;
    return findProject(dirname(folder));
}

export const PROJECT_DIR = findProject(__dirname);
export const TEMPLATES_DIR = join(PROJECT_DIR, "ansible-templates");

/**
 * The engine finds a plugin by the name of its folder in Pulumi's home. A substitute there would also serve the user's other projects, so a
 * run that needs one gets a home of its own, which links to the plugins of the real one.
 */
import { createHash } from "node:crypto";
import {
    existsSync,
    mkdirSync,
    mkdtempSync,
    readdirSync,
    renameSync,
    rmSync,
    symlinkSync,
    writeFileSync,
} from "node:fs";
import { join, resolve } from "node:path";
import { findStateFolder } from "../../clients/pulumiProject";
import { quoteForShell } from "../../common/formats/shell";

export interface PluginVersion {
    readonly name: string;
    readonly version: string;
}

export interface Substitute extends PluginVersion {
    /** Runs when that version is asked for. */
    readonly program: string;
}

/** What a run writes, and other commands read. */
const SHARED_FOLDERS = ["workspaces", "logs", "policies"];

export const pluginFolderName = ({ name, version }: PluginVersion): string => `resource-${name}-v${version}`;

/** The names of the folders of all plugins that are installed whole. */
export function listPluginFolders(home: string): string[] {
    const plugins = join(home, "plugins");
    return (existsSync(plugins) ? readdirSync(plugins, { withFileTypes: true }) : [])
        .filter((entry) => entry.isDirectory() && !entry.name.startsWith("."))
        .map(({ name }) => name)
        .filter((name) => !existsSync(join(plugins, `${name}.partial`)));
}

function linkEntries(from: string, to: string, names = readdirSync(from)): void {
    for (const name of names) {
        try {
            symlinkSync(resolve(from, name), join(to, name));
        } catch (error) {
            if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
        }
    }
}

/** Other runs may use the same home, so a plugin appears at once. The engine would pass over a link to a folder. */
function addPlugin(home: string, name: string, fill: (folder: string) => void): void {
    const folder = join(home, "plugins", name);
    if (existsSync(folder)) return;
    const draft = mkdtempSync(join(home, "plugins", ".draft-"));
    try {
        fill(draft);
        renameSync(draft, folder);
    } catch (error) {
        rmSync(draft, { recursive: true, force: true });
        if (!existsSync(folder)) throw error;
    }
}

/** Not a link: a plugin may look for files beside its program. */
const formatLauncher = ({ program }: Substitute): string => `#!/bin/sh\nexec ${quoteForShell(resolve(program))} "$@"\n`;

/**
 * @param mark the name of the file that tells a substitute from a published plugin
 * @returns the folder for PULUMI_HOME
 */
export function linkHome(real: string, substitutes: readonly Substitute[], mark: string): string {
    const key = createHash("sha256")
        .update(JSON.stringify([resolve(real), substitutes]))
        .digest("hex");
    const home = resolve(findStateFolder(), "linked-homes", key.slice(0, 16));
    mkdirSync(join(home, "plugins"), { recursive: true, mode: 0o700 });
    for (const name of SHARED_FOLDERS) {
        try {
            mkdirSync(join(real, name), { mode: 0o700 });
        } catch {
            // It exists, or the real home is read-only.
        }
    }
    linkEntries(
        real,
        home,
        SHARED_FOLDERS.filter((name) => existsSync(join(real, name))),
    );
    for (const folder of listPluginFolders(home).map((name) => join(home, "plugins", name))) {
        const isUninstalled = readdirSync(folder).some((name) => !existsSync(join(folder, name)));
        if (isUninstalled) rmSync(folder, { recursive: true, force: true });
    }
    for (const substitute of substitutes)
        addPlugin(home, pluginFolderName(substitute), (folder) => {
            writeFileSync(join(folder, `pulumi-resource-${substitute.name}`), formatLauncher(substitute), {
                mode: 0o755,
            });
            writeFileSync(join(folder, mark), "");
        });
    for (const name of listPluginFolders(real))
        addPlugin(home, name, (folder) => linkEntries(join(real, "plugins", name), folder));
    return home;
}

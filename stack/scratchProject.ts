/** A temporary project with a backend of its own, in which the engine can read the file of a stack that does not exist. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { stringify } from "yaml";
import { findStateFolder, type PulumiProject, readProjectSettings } from "../clients/pulumiProject";

export interface ScratchProject {
    readonly folder: string;
    /** The environment for the engine. */
    readonly env: NodeJS.ProcessEnv;
}

/** The toolchain supplies the passphrase that it has generated only to its own backend. */
function findGeneratedPassphrase(): NodeJS.ProcessEnv {
    const given = process.env["PULUMI_CONFIG_PASSPHRASE"] ?? process.env["PULUMI_CONFIG_PASSPHRASE_FILE"];
    const file = join(findStateFolder(), "passphrase");
    return given === undefined && existsSync(file) ? { PULUMI_CONFIG_PASSPHRASE_FILE: file } : {};
}

/** Runs `work` in a project that has the name and the configuration of this one, and no stacks. */
export async function inScratchProject<T>(
    { name, file }: PulumiProject,
    work: (scratch: ScratchProject) => Promise<T>,
): Promise<T> {
    const { config } = readProjectSettings(file);
    // As a text, `config` is the folder of the stack files.
    const settings = { name, runtime: "nodejs", config: typeof config === "string" ? undefined : config };
    const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-scratch-"));
    try {
        writeFileSync(join(folder, "Pulumi.yaml"), stringify(settings));
        const backend = { PULUMI_BACKEND_URL: pathToFileURL(folder).href, PULUMI_CREDENTIALS_PATH: folder };
        return await work({ folder, env: { ...process.env, ...findGeneratedPassphrase(), ...backend } });
    } finally {
        rmSync(folder, { recursive: true, force: true });
    }
}

/** Files of definitions that the checks accept, for the tests of what is generated from their tables. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Definition, readDefinitions, type SourceFile } from "../../../definitions/files";
import { checkApp, checkPod, isRefused, plainMarathon } from "../../../definitions/marathon";
import { checkJob } from "../../../definitions/metronome";
import { corpus } from "../../contract/recordings";

const texts: Readonly<Record<string, string>> = { protocol: "tcp", strategy: "disabled", limit: "unlimited" };
const values = { config: (name: string) => texts[name] ?? "1", hasSecret: () => true, secretMark: () => "secret" };

const checks = {
    app: (definition: unknown) => checkApp(definition, plainMarathon),
    pod: (definition: unknown) => checkPod(definition, plainMarathon),
    job: (definition: unknown) => checkJob(definition),
};

/** @returns the definitions with their values filled in; undefined if a check refuses the file */
export function readAccepted(file: SourceFile): readonly Definition[] | undefined {
    const { definitions, findings } = readDefinitions([file], values, plainMarathon);
    const all = [...findings, ...definitions.flatMap(({ kind, definition }) => checks[kind](definition))];
    return isRefused(all) ? undefined : definitions;
}

function readFolder(folder: string): SourceFile[] {
    return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
        const path = join(folder, entry.name);
        return entry.isDirectory() ? readFolder(path) : [{ path, text: readFileSync(path, "utf8") }];
    });
}

export const exampleFiles = (): SourceFile[] =>
    ["apps", "jobs"].flatMap((folder) => readFolder(join(__dirname, "../../../tests/sites/services", folder)));

/** Public definitions and the server's answers with them; none without the recordings. */
export const publicFiles = (): SourceFile[] =>
    corpus()
        .flatMap(({ file, text, get }) => [
            { path: file, text },
            { path: `${file} as exported`, text: JSON.stringify(get?.body ?? null) },
        ])
        .filter((file) => (readAccepted(file) ?? []).length > 0);

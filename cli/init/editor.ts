/** Settings with which VS Code and editors based on it complete and check the files in `apps/` and `jobs/`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PACKAGE } from "../../stack/projectFile";

export const EDITOR_SETTINGS_FILE = ".vscode/settings.json";

const SCHEMA_NAME = "definitions.schema.json";
const SCHEMA = `./${PACKAGE}/schema/${SCHEMA_NAME}`;

/** A JSON file cannot name its schema itself: the servers have no field `$schema`. */
export const editorSettings = `{
  "json.schemas": [
    {"url": "${SCHEMA}", "fileMatch": ["apps/**/*.json", "jobs/**/*.json"]}
  ],
  "yaml.schemas": {
    "${SCHEMA}": ["apps/**/*.yaml", "apps/**/*.yml", "jobs/**/*.yaml", "jobs/**/*.yml"]
  }
}
`;

function hasSchema(folder: string): boolean {
    try {
        return readFileSync(join(folder, EDITOR_SETTINGS_FILE), "utf8").includes(SCHEMA_NAME);
    } catch {
        // A site does not need these settings, so an unreadable file is no reason to fail.
        return false;
    }
}

/** Existing settings may have comments and schemas of their own, so their owner merges them. */
export const explainEditorSettings = (folder: string): string =>
    hasSchema(folder)
        ? ""
        : `\nTo check apps and jobs in the editor, add these settings to ${EDITOR_SETTINGS_FILE}:\n${editorSettings}`;

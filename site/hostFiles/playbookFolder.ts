/** The folder in which Ansible runs. Its `group_vars`, `host_vars` and `ansible.cfg` apply to every inventory. */
import { dirname, join, resolve } from "node:path";
import type { Member, Variables } from "./inventory";
import type { HostSources } from "./sources";
import { openVariableFolder } from "./yamlInventory";

export interface PlaybookFolder {
    /** From `ansible.cfg`. */
    readonly defaults: Variables;
    readonly readGroupFiles: (group: Member) => Variables;
    readonly readHostFiles: (host: Member) => Variables;
}

const VARIABLES_OF_SETTINGS = new Map([
    ["remote_user", "ansible_user"],
    ["remote_port", "ansible_port"],
    ["private_key_file", "ansible_private_key_file"],
]);

function readDefaults(folder: string, sources: HostSources): Variables {
    const file = join(folder, "ansible.cfg");
    const variables: Variables = new Map();
    if (sources.kindOf(file) !== "file") return variables;
    let section = "";
    for (const [index, line] of sources.readText(file).split("\n").entries()) {
        section = /^\s*\[(.*?)\]/.exec(line)?.[1] ?? section;
        const [, setting = "", written = ""] = /^\s*(\w+)\s*[=:](.*)/.exec(line) ?? [];
        const name = VARIABLES_OF_SETTINGS.get(setting);
        const value = written
            .replace(/\s;.*/, "")
            .trim()
            .replace(/^(["'])(.*)\1$/, "$2");
        if (section !== "defaults" || name === undefined || value === "") continue;
        const origin = { file, position: { line: index + 1 } };
        variables.set(name, { value, origin });
    }
    return variables;
}

/** The nearest folder from the inventory's upwards that has an `ansible.cfg`, or else the project's. */
export function guessPlaybookFolder(inventoryFolder: string, sources: HostSources): string {
    for (let folder = inventoryFolder; folder !== dirname(folder); folder = dirname(folder))
        if (sources.kindOf(join(folder, "ansible.cfg")) === "file") return folder;
    return ".";
}

export function openPlaybookFolder(folder: string, inventoryFolder: string, sources: HostSources): PlaybookFolder {
    const isReadAlready = resolve(sources.root, folder) === resolve(sources.root, inventoryFolder);
    const open = (name: string): PlaybookFolder["readHostFiles"] =>
        isReadAlready ? () => new Map() : openVariableFolder(join(folder, name), sources);
    return {
        defaults: readDefaults(folder, sources),
        readGroupFiles: open("group_vars"),
        readHostFiles: open("host_vars"),
    };
}

/** Ansible's INI format. Its lines of hosts are split like commands of a shell, so no reader of ordinary INI files fits. */
import type { Inventory, Member, Variables } from "./inventory";
import type { Origin } from "./sources";

const QUOTED = /"((?:[^"\\]|\\.)*)"|'([^']*)'|\\(.)/g;
const WORD = new RegExp(`\\s*((?:${QUOTED.source}|[^\\s"'\\\\#])+)`, "gy");

/** @returns undefined if a quote is not closed */
function splitWords(line: string): string[] | undefined {
    if (!/^\s*(#|$)/.test(line.replace(WORD, ""))) return undefined;
    return Array.from(line.matchAll(WORD), ([, word = ""]) => word.replace(QUOTED, "$1$2$3"));
}

/** Values are Python's literals where possible, and only these may have a comment after them. */
const parseValue = (text: string): string =>
    text.replace(/^(?:"([^"]*)"|'([^']*)'|(\d+|True|False))\s*(?:#.*)?$/, "$1$2$3");

/** @returns false unless the text is NAME=VALUE */
function assign(variables: Variables, text: string, origin: Origin): boolean {
    const at = text.indexOf("=");
    if (at > 0) variables.set(text.slice(0, at).trim(), { value: parseValue(text.slice(at + 1).trim()), origin });
    return at > 0;
}

function readHostLine(inventory: Inventory, group: Member, line: string, origin: Origin): void {
    const [pattern, ...assignments] = splitWords(line) ?? [];
    const variables: Variables = new Map();
    if (pattern === undefined) inventory.sources.refuse(origin, "a quote is not closed", { fix: "close it" });
    else if (assignments.every((word) => assign(variables, word, origin)))
        inventory.addHosts(group, pattern, variables, origin);
    else
        inventory.sources.refuse(origin, "only NAME=VALUE may follow a host", {
            fix: "write one host on each line, and quote values with spaces",
        });
}

function readChildLine(inventory: Inventory, group: Member, line: string, origin: Origin): void {
    const name = /^([^\s:=#\]]+)\s*(#.*)?$/.exec(line)?.[1];
    if (name !== undefined) inventory.addChild(group, name, origin);
    else inventory.sources.refuse(origin, "this is not the name of a group", { fix: "write one group on each line" });
}

export function readIniInventory(inventory: Inventory, file: string, text: string): void {
    const { sources } = inventory;
    const defined = new Set(inventory.groups.keys());
    let group = inventory.addGroup("ungrouped", { file });
    let section = "hosts";
    for (const [index, line] of text
        .split("\n")
        .map((one) => one.trim())
        .entries()) {
        if (/^([#;]|$)/.test(line)) continue;
        const origin = { file, position: { line: index + 1 } };
        const [, name, kind = "hosts"] = /^\[([^\s:\]]+)(?::(hosts|vars|children))?\]\s*(?:#.*)?$/.exec(line) ?? [];
        if (name !== undefined) {
            group = inventory.addGroup(name, origin);
            section = kind;
            if (kind !== "vars") defined.add(name);
        } else if (/^\[[^\]]*\]?$/.test(line)) {
            // The lines after it would be read as something else.
            sources.refuse(origin, "this is not a section", { allowed: "[GROUP], [GROUP:vars] or [GROUP:children]" });
            return;
        } else if (section === "hosts") readHostLine(inventory, group, line, origin);
        else if (section === "children") readChildLine(inventory, group, line, origin);
        else if (!assign(group.variables, line, origin))
            sources.refuse(origin, "this is not a variable", { allowed: "NAME=VALUE" });
    }
    for (const { name, origin } of inventory.groups.values())
        if (!defined.has(name))
            sources.refuse(origin, "there is no such group", {
                value: name,
                fix: `correct the name, or add a section [${name}]`,
            });
}

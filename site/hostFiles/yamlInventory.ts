/** Ansible's YAML format, and its folders of variables. */
import { extname, join } from "node:path";
import { asObject, isObject, type JsonObject } from "../../common/json";
import type { Inventory, Member, Variables } from "./inventory";
import type { HostSources, YamlFile } from "./sources";

export const YAML_ENDINGS = [".yml", ".yaml", ".json"];
export const isEncrypted = (text: string): boolean => text.startsWith("$ANSIBLE_VAULT");

const toVariables = ({ originOf }: YamlFile, map: JsonObject): Variables =>
    new Map(Object.entries(map).map(([name, value]) => [name, { value, origin: originOf(map, name) }]));

export function readYamlInventory(inventory: Inventory, yaml: YamlFile): void {
    const { sources } = inventory;
    const { originOf } = yaml;
    const readMap = (parent: JsonObject, key: string): JsonObject => {
        if (parent[key] !== null && !isObject(parent[key]))
            sources.refuse(originOf(parent, key), `"${key}" must be a map`, {
                fix: "write each entry as NAME:, without a dash",
            });
        return asObject(parent[key]);
    };
    const readGroup = (group: Member, parts: JsonObject): void => {
        for (const [key, value] of Object.entries(parts)) {
            if (!["hosts", "vars", "children"].includes(key)) {
                sources.refuse(originOf(parts, key), "this key is not allowed in a group", {
                    value: key,
                    allowed: "hosts, vars, children",
                });
                continue;
            }
            // A single name needs no colon.
            const entries = typeof value === "string" ? { [value]: null } : readMap(parts, key);
            for (const [name, entry] of Object.entries(entries)) {
                const origin = originOf(parts, key, name);
                if (key === "vars") group.variables.set(name, { value: entry, origin });
                else if (key === "children") readGroup(inventory.addChild(group, name, origin), readMap(entries, name));
                else inventory.addHosts(group, name, toVariables(yaml, readMap(entries, name)), origin);
            }
        }
    };
    for (const name of Object.keys(yaml.map))
        readGroup(inventory.addGroup(name, originOf(yaml.map, name)), readMap(yaml.map, name));
}

/** Links may lead in a circle. */
export const MAX_DEPTH = 8;

function listFiles(sources: HostSources, path: string, depth = 0): string[] {
    const kind = sources.kindOf(path);
    if (kind === "file") return [path];
    if (kind === undefined || depth === MAX_DEPTH) return [];
    return sources
        .listFolder(path)
        .filter((name) => !/^\.|~$/.test(name) && ["", ...YAML_ENDINGS].includes(extname(name)))
        .sort()
        .flatMap((name) => listFiles(sources, join(path, name), depth + 1));
}

/** @returns reads the variables that a folder `group_vars` or `host_vars` has for a group or host */
export function openVariableFolder(folder: string, sources: HostSources): (member: Member) => Variables {
    const present = new Set(sources.listFolder(folder));
    const readFile = (file: string): Variables => {
        const text = sources.readText(file);
        if (isEncrypted(text))
            sources.warn({ file }, "the file is encrypted, so its variables are not read", {
                fix: "keep addresses, users and zones in other files",
            });
        const yaml = sources.parseYaml(file, isEncrypted(text) ? "" : text, "variables");
        return toVariables(yaml, yaml.map);
    };
    const readAll = (member: Member): Variables => {
        const entry = ["", ...YAML_ENDINGS].map((ending) => member.name + ending).find((one) => present.has(one));
        const files = entry === undefined ? [] : listFiles(sources, join(folder, entry));
        return new Map(files.flatMap((file) => [...readFile(file)]));
    };
    const known = new Map<Member, Variables>();
    return (member) => {
        const variables = known.get(member) ?? readAll(member);
        known.set(member, variables);
        return variables;
    };
}

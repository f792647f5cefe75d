/** The hosts of an Ansible inventory as entries of `hosts`. */
import { extname } from "node:path";
import { makeIssue } from "../../common/issue";
import type { Json } from "../../common/json";
import { suggestName } from "../../common/nearest";
import type { HostFile } from "../schema/hostFiles";
import { readIniInventory } from "./iniInventory";
import { Inventory, type Member, type Variable, type Variables } from "./inventory";
import type { HostList, HostSources, ListedHost, Origin } from "./sources";
import { isEncrypted, openVariableFolder, readYamlInventory, YAML_ENDINGS } from "./yamlInventory";

type InventoryFile = Extract<HostFile, { kind: "ansible" }>;

/** The first of a field's variables that a host has counts, as in Ansible's connection plugin `ssh`. */
const SSH_VARIABLES = {
    user: ["ansible_ssh_user", "ansible_user"],
    port: ["ansible_ssh_port", "ansible_port"],
    privateKeyFile: ["ansible_ssh_private_key_file", "ansible_private_key_file"],
};
const ADDRESS_VARIABLES = ["ansible_ssh_host", "ansible_host"];
const UNUSED_VARIABLES = [
    "ansible_ssh_args",
    "ansible_ssh_common_args",
    "ansible_ssh_extra_args",
    "ansible_password",
    "ansible_ssh_pass",
];

function parseInventory(file: string, sources: HostSources): Inventory {
    const inventory = new Inventory(file, sources);
    const text = sources.readText(file);
    const firstLine = /^[^\s#;].*/m.exec(text)?.[0] ?? "";
    if (isEncrypted(text) || text.startsWith("#!") || /^plugin: *\S/m.test(text))
        sources.refuse({ file }, "the inventory is dynamic or encrypted", {
            fix: `name a copy of it, without secrets: ansible-inventory -i ${file} --list --yaml --output hosts.yaml`,
        });
    else if (YAML_ENDINGS.includes(extname(file)) || /^(---|\{|\S+:(\s|$))/.test(firstLine))
        readYamlInventory(inventory, sources.parseYaml(file, text));
    else readIniInventory(inventory, text);
    return inventory;
}

/** Inventories hardly distinguish texts from numbers. What fits neither is left to the checks of `hosts`. */
function convertValue(field: string, { value, origin }: Variable): Json {
    if (typeof value === "object") return value;
    const text = origin.position?.numberText ?? String(value);
    if (field === "port") return /^\d+$/.test(text) ? Number(text) : text;
    if (field !== "protect" && field !== "offline") return text;
    if (/^(true|yes|on|1)$/i.test(text)) return true;
    return /^(false|no|off|0)$/i.test(text) ? false : text;
}

/** @param layers later ones take precedence */
function describeHost(
    host: Member,
    layers: readonly Variables[],
    { variables = {} }: InventoryFile,
    sources: HostSources,
): ListedHost {
    const find = (name: string): Variable | undefined => layers.findLast((layer) => layer.has(name))?.get(name);
    const origins = new Map<unknown, Origin>();
    const readFields = (names: Readonly<Record<string, string | readonly string[]>>): Record<string, Json> => {
        const fields: Record<string, Json> = {};
        for (const [field, candidates] of Object.entries(names)) {
            const variable = [candidates]
                .flat()
                .map(find)
                .find((one) => one !== undefined && one.value !== null);
            if (variable === undefined) continue;
            const { value, origin } = variable;
            if (typeof value === "string" && (/\{[{%]/.test(value) || isEncrypted(value)))
                sources.refuse(origin, `the value for \`${field}\` is a template, or encrypted`, {
                    fix: "write the value itself",
                });
            fields[field] = convertValue(field, variable);
            origins.set(field, origin);
        }
        return fields;
    };
    for (const name of UNUSED_VARIABLES) {
        const origin = find(name)?.origin;
        if (origin !== undefined)
            sources.warn(origin, `${name} is not used`, {
                fix: "name the key and any bastion under `ssh` in the stack file",
            });
    }
    const entry = {
        kind: "bareMetal",
        address: host.name,
        ...readFields({ address: ADDRESS_VARIABLES, ...variables }),
    };
    const ssh = readFields(SSH_VARIABLES);
    return {
        entry: Object.keys(ssh).length === 0 ? entry : { ...entry, ssh },
        findPlace: ([field, inner]) => origins.get(field === "ssh" ? inner : field) ?? host.origin,
    };
}

/**
 * @param path of the file's entry in the stack file
 * @param declared the stack file's own hosts, which take only their groups from the inventory
 */
export function readAnsibleHosts(
    settings: InventoryFile,
    path: string,
    declared: ReadonlySet<string>,
    sources: HostSources,
): HostList {
    const faults = sources.issues.length;
    const inventory = parseInventory(settings.path, sources);
    const hosts = new Map<string, ListedHost>();
    const groups = new Map(Array.from(inventory.groups.keys(), (name): [string, string[]] => [name, []]));
    if (sources.issues.length > faults) return { hosts, groups };
    const { groups: wanted = ["all"], variables = {} } = settings;
    for (const [index, name] of wanted.entries())
        if (!groups.has(name))
            sources.issues.push(
                makeIssue("HOST_GROUP", `${path}.groups[${index}]`, "the inventory has no such group", {
                    value: name,
                    allowed: [...groups.keys()].join(", "),
                }),
            );
    const readGroupFiles = openVariableFolder(inventory, "group_vars");
    const readHostFiles = openVariableFolder(inventory, "host_vars");
    const allLayers = new Set<Variables>();
    for (const host of inventory.hosts.values()) {
        const parents = inventory.listGroups(host);
        if (!parents.some(({ name }) => wanted.includes(name))) continue;
        for (const { name } of parents) groups.get(name)?.push(host.name);
        if (declared.has(host.name)) continue;
        const layers = [
            ...parents.map((group) => group.variables),
            ...parents.map(readGroupFiles),
            host.variables,
            readHostFiles(host),
        ];
        for (const layer of layers) allLayers.add(layer);
        hosts.set(host.name, describeHost(host, layers, settings, sources));
    }
    const present = new Set([...allLayers].flatMap((layer) => [...layer.keys()]));
    for (const [field, name] of Object.entries(variables))
        // Usually no host is offline.
        if (!present.has(name) && field !== "offline")
            sources.warnings.push(
                makeIssue("HOST_FILE", `${path}.variables.${field}`, "no host has this variable", {
                    value: name,
                    fix: suggestName(name, present) ?? "set it in the inventory, or remove it here",
                }),
            );
    return { hosts, groups };
}

/** The hosts of an Ansible inventory as entries of `hosts`. */
import { dirname, extname, join } from "node:path";
import { makeIssue } from "../../common/issue";
import type { Json } from "../../common/json";
import { suggestName } from "../../common/nearest";
import { formatNames } from "../../common/wording";
import type { HostFile } from "../schema/hostFiles";
import { readIniInventory } from "./iniInventory";
import { Inventory, type Member, type Variable, type Variables } from "./inventory";
import { guessPlaybookFolder, openPlaybookFolder } from "./playbookFolder";
import { type HostList, HostSources, type ListedHost, type Origin } from "./sources";
import { isEncrypted, MAX_DEPTH, openVariableFolder, readYamlInventory, YAML_ENDINGS } from "./yamlInventory";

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

/** `IGNORED` of Ansible's inventory/manager.py, with the defaults of version 2.19. Earlier ones skip `.ini` too. */
const IGNORED = /^\.|^(host_vars|group_vars|vars_plugins)$|(~|\.(pyc|pyo|swp|bak|rpm|md|txt|rst|orig|cfg|retry))$/;

/** In the order in which Ansible reads them. */
function listInventoryFiles(path: string, sources: HostSources, depth = 0): string[] {
    const kind = sources.kindOf(path);
    if (kind === "file") return [path];
    if (kind === undefined || depth === MAX_DEPTH) {
        sources.refuse({ file: path }, "this path does not lead to a file", { fix: "repair the link, or remove it" });
        return [];
    }
    const names = sources.listFolder(path).filter((name) => !IGNORED.test(name));
    return names.sort().flatMap((name) => listInventoryFiles(join(path, name), sources, depth + 1));
}

/** @param path a file, or a folder whose files form one inventory */
function parseInventory(path: string, sources: HostSources): Inventory {
    const inventory = new Inventory(path, sources);
    const faults = sources.issues.length;
    for (const file of listInventoryFiles(path, sources)) {
        // The groups of a faulty file would be missed in the next.
        if (sources.issues.length > faults) break;
        const text = sources.readText(file);
        const firstLine = /^[^\s#;].*/m.exec(text)?.[0] ?? "";
        if (isEncrypted(text) || text.startsWith("#!") || /^plugin: *\S/m.test(text))
            sources.refuse({ file }, "the inventory is dynamic or encrypted", {
                fix: `name a copy of it, without secrets: ansible-inventory -i ${path} --list --yaml --output hosts.yaml`,
            });
        // A failed export must not remove its hosts from the site.
        else if (file !== path && sources.texts.get(file) === "")
            sources.refuse({ file }, "the file is empty", { fix: "restore its hosts, or remove it" });
        else if (YAML_ENDINGS.includes(extname(file)) || /^(---|\{|\S+:(\s|$))/.test(firstLine))
            readYamlInventory(inventory, sources.parseYaml(file, text, "inventory"));
        else readIniInventory(inventory, file, text);
    }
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

/**
 * The first of the variables that has a value.
 * @param layers later ones take precedence
 */
const findVariable = (layers: readonly Variables[], names: readonly string[]): Variable | undefined =>
    names
        .map((name) => layers.findLast((layer) => layer.has(name))?.get(name))
        .find((one) => one !== undefined && one.value !== null);

function describeHost(
    host: Member,
    layers: readonly Variables[],
    { variables = {}, playbookDir }: InventoryFile,
    sources: HostSources,
): ListedHost {
    const origins = new Map<unknown, Origin>();
    const readFields = (
        names: Readonly<Record<string, string | readonly string[]>>,
        prefix = "",
    ): Record<string, Json> => {
        const fields: Record<string, Json> = {};
        for (const [field, candidates] of Object.entries(names)) {
            const variable = findVariable(layers, [candidates].flat());
            if (variable === undefined) continue;
            const { value, origin } = variable;
            if (typeof value === "string" && (/\{[{%]/.test(value) || isEncrypted(value)))
                sources.refuse(origin, `the value for \`${prefix}${field}\` is a template, or encrypted`, {
                    fix: "write the value itself",
                });
            fields[field] = convertValue(field, variable);
            origins.set(prefix + field, origin);
        }
        return fields;
    };
    for (const name of UNUSED_VARIABLES) {
        const origin = findVariable(layers, [name])?.origin;
        if (origin !== undefined)
            sources.warn(origin, `${name} is not used`, {
                fix: "name the key and any bastion under `ssh` in the stack file",
            });
    }
    const { sshAddress, ...named } = variables;
    const sshVariables = sshAddress === "ansible_host" ? ADDRESS_VARIABLES : (sshAddress ?? []);
    const entry = {
        kind: "bareMetal",
        address: host.name,
        // A host with only one of its two addresses uses it for both.
        ...readFields({ ...named, address: [named.address ?? ADDRESS_VARIABLES, sshVariables].flat() }),
    };
    const ssh = readFields({ ...SSH_VARIABLES, address: sshVariables }, "ssh.");
    // Ansible looks for the key from the folder in which it runs.
    const key = ssh["privateKeyFile"];
    if (typeof key === "string" && playbookDir !== undefined && /^[^/~%$]/.test(key))
        ssh["privateKeyFile"] = join(playbookDir, key);
    return {
        entry: Object.keys(ssh).length === 0 ? entry : { ...entry, ssh },
        findPlace: ([field, inner]) => origins.get(field === "ssh" ? `ssh.${inner}` : field) ?? host.origin,
    };
}

/** `ansible_host` is not the default of `sshAddress`: deployed sites have recorded their host keys under `address`. */
function checkAddresses(hosts: ReadonlyMap<string, readonly Variables[]>, name: string, sources: HostSources): void {
    const differing = [...hosts].flatMap(([host, layers]) => {
        const [own, ansible] = [findVariable(layers, [name]), findVariable(layers, ADDRESS_VARIABLES)];
        const isSame = ansible === undefined || ansible.value === (own?.value ?? host);
        return isSame ? [] : { host, origin: ansible.origin, hasOwn: own !== undefined };
    });
    const warn = (hasOwn: boolean, message: string, fix: string): void => {
        const found = differing.filter((one) => one.hasOwn === hasOwn);
        if (found[0])
            sources.warn(found[0].origin, message, { value: formatNames(found.map(({ host }) => host)), fix });
    };
    warn(
        true,
        `ansible_host is not used: SSH connects to the address in ${name}`,
        `add sshAddress: ansible_host to this inventory's variables in hostFiles; or sshAddress: ${name}, to keep using that address`,
    );
    warn(
        false,
        `without ${name}, a host's address is its name, not its ansible_host`,
        `set ${name} for these hosts, or add sshAddress: ansible_host to this inventory's variables in hostFiles`,
    );
}

/**
 * Without `playbookDir`, that folder is only searched for what the site would use: reading it could change a deployed site.
 * @returns lists the variables of a host, in the order of Ansible's VARIABLE_PRECEDENCE
 */
function openLayers(
    { path, playbookDir, variables }: InventoryFile,
    sources: HostSources,
): (host: Member, groups: readonly Member[]) => Variables[] {
    const home = sources.kindOf(path) === "folder" ? path : dirname(path);
    const readGroupFiles = openVariableFolder(join(home, "group_vars"), sources);
    const readHostFiles = openVariableFolder(join(home, "host_vars"), sources);
    const folder = playbookDir ?? guessPlaybookFolder(home, sources);
    const playbook = openPlaybookFolder(
        folder,
        home,
        playbookDir === undefined ? new HostSources(sources.root) : sources,
    );
    const unreported = new Set(Object.values({ address: ADDRESS_VARIABLES, ...SSH_VARIABLES, ...variables }).flat());
    const ifNamed = (layer: Variables): Variables[] => {
        if (playbookDir !== undefined) return [layer];
        for (const name of unreported) {
            const origin = layer.get(name)?.origin;
            if (origin === undefined) continue;
            unreported.delete(name);
            sources.warn(origin, `this file sets ${name} for Ansible, but is not read for the site`, {
                fix: `add playbookDir: ${JSON.stringify(folder)} to the entry of ${path} in hostFiles`,
            });
        }
        return [];
    };
    const readFiles = (groups: readonly Member[]): Variables[] => [
        ...groups.map(readGroupFiles),
        ...groups.map(playbook.readGroupFiles).flatMap(ifNamed),
    ];
    return (host, groups) => [
        ...ifNamed(playbook.defaults),
        ...groups.map((group) => group.variables),
        // The first group is `all`.
        ...readFiles(groups.slice(0, 1)),
        ...readFiles(groups.slice(1)),
        host.variables,
        readHostFiles(host),
        ...ifNamed(playbook.readHostFiles(host)),
    ];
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
    const { groups: wanted = ["all"], variables = {}, playbookDir } = settings;
    if (playbookDir !== undefined && sources.kindOf(playbookDir) !== "folder")
        sources.issues.push(
            makeIssue("HOST_FILE", `${path}.playbookDir`, "there is no such folder", {
                value: playbookDir,
                fix: `give the folder of ansible.cfg, relative to ${sources.root}`,
            }),
        );
    for (const [index, name] of wanted.entries())
        if (!groups.has(name))
            sources.issues.push(
                makeIssue("HOST_GROUP", `${path}.groups[${index}]`, "the inventory has no such group", {
                    value: name,
                    allowed: [...groups.keys()].join(", "),
                }),
            );
    const listLayers = openLayers(settings, sources);
    const layersByHost = new Map<string, Variables[]>();
    for (const host of inventory.hosts.values()) {
        const parents = inventory.listGroups(host);
        if (!parents.some(({ name }) => wanted.includes(name))) continue;
        for (const { name } of parents) groups.get(name)?.push(host.name);
        if (declared.has(host.name)) continue;
        const layers = listLayers(host, parents);
        layersByHost.set(host.name, layers);
        hosts.set(host.name, describeHost(host, layers, settings, sources));
    }
    if (variables.address !== undefined && variables.sshAddress === undefined)
        checkAddresses(layersByHost, variables.address, sources);
    const allLayers = new Set([...layersByHost.values()].flat());
    const present = new Set([...allLayers].flatMap((layer) => [...layer.keys()]));
    if (variables.sshAddress === "ansible_host" && present.has("ansible_ssh_host")) present.add("ansible_host");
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

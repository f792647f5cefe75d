/** Writes an export for Ansible into a folder. */
import { cpSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { stringify } from "yaml";
import { loginUser, sshOptions, WITHOUT_TERMINAL } from "../../clients/ssh/arguments";
import { type Connection, sshAddressOf } from "../../clients/ssh/connection";
import { addKnownHost } from "../../clients/ssh/knownHosts";
import { UserError } from "../../common/errors";
import { quoteForShell } from "../../common/formats/shell";
import { groupBy } from "../../common/groupBy";
import { TEMPLATES_DIR } from "../../common/project";
import { compareNames } from "../../common/wording";
import type { HostConfigInputs } from "../../provider/host/config";
import { readLibrary } from "../../provider/host/library";
import { hasLeader, resourcePrefix, serviceKinds } from "../../site/serviceKinds";
import { type DeployedService, describeService } from "./services";
import { encryptForVault } from "./vault";

const ROLE = join("roles", "host");
const PROGRAM = join(ROLE, "files", "host.py");
/** Each export replaces these, and leaves everything else in the folder alone. */
const OWN_PATHS = ["ansible.cfg", "inventory.yml", "site.yml", "known_hosts", "hosts", ROLE];
const HEADER = "# Written by `pulumi-mesos export ansible`. The next export replaces it.\n";

/** @throws {UserError} if an export would replace files that no export has written */
export function checkFolder(folder: string): void {
    if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() === false)
        throw new UserError(`${folder} is a file\n  fix: name a folder`);
    if (existsSync(join(folder, PROGRAM))) return;
    const present = OWN_PATHS.filter((path) => existsSync(join(folder, path)));
    if (present.length > 0)
        throw new UserError(
            `${folder} is not an earlier export, and has ${present.join(", ")}; nothing was written\n  fix: name another folder`,
        );
}

function writeFile(path: string, content: Buffer | string, mode = 0o644): void {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content, { mode });
}

/** The keys of virtual machines are only in the state. */
function moveHostKeys(connection: Connection, knownHostsFile: string, recorded: Set<string>): Connection {
    const { address, port = 22, hostKeys = [], jump } = connection;
    const viaBastion = { ...connection, jump: jump && { ...jump, ...moveHostKeys(jump, knownHostsFile, recorded) } };
    if (hostKeys.length === 0) return viaBastion;
    const line = JSON.stringify([address, port, hostKeys]);
    if (!recorded.has(line)) addKnownHost(knownHostsFile, address, port, hostKeys);
    recorded.add(line);
    return { ...viaBastion, hostKeys: undefined, knownHostsFile };
}

/** Ansible allows only letters, digits and underscores. The prefix keeps groups apart from each other and from hosts. */
const groupName = (prefix: "service" | "pool" | "zone", name: string): string =>
    `${prefix}_${name.replace(/\W/g, "_")}`;

function groupsOf(config: HostConfigInputs): string[] {
    const groups = [groupName("service", resourcePrefix(config))];
    if (config.service.kind === "mesosAgent") groups.push(groupName("pool", config.service.pool));
    if (config.zone !== undefined) groups.push(groupName("zone", config.zone));
    return groups;
}

function connectionVariables(connection: Connection): object {
    const user = loginUser(connection);
    return {
        ansible_host: sshAddressOf(connection),
        ansible_port: connection.port ?? 22,
        ansible_user: user,
        ansible_become: user !== "root",
        ansible_ssh_common_args: [...WITHOUT_TERMINAL, ...sshOptions(connection)].map(quoteForShell).join(" "),
    };
}

/** @param connect how Ansible reaches a host that the plugin reaches like this */
function buildInventory(configs: readonly HostConfigInputs[], connect: (connection: Connection) => Connection): object {
    const sorted = [...configs].sort((a, b) => compareNames(a.host, b.host));
    const hosts: Record<string, object> = {};
    const children: Record<string, { hosts: Record<string, null> }> = {};
    for (const config of sorted) {
        hosts[config.host] ??= connectionVariables(connect(config.connection));
        for (const group of groupsOf(config)) (children[group] ??= { hosts: {} }).hosts[config.host] = null;
    }
    return { all: { hosts, children } };
}

/** Two plays for each service. Servers that are down come first, and together: a quorum can only form that way. */
function buildPlaybook(configs: readonly HostConfigInputs[]): object[] {
    const kinds = Object.keys(serviceKinds());
    const sorted = [...configs].sort((a, b) => kinds.indexOf(a.service.kind) - kinds.indexOf(b.service.kind));
    return [...groupBy(sorted, resourcePrefix)].flatMap(([name, members]) => {
        const limits = members.map(({ service, rollout }) => (hasLeader(service.kind) ? 1 : rollout.maxUnavailable));
        const serial = limits.reduce((a, b) => Math.min(a, b));
        const play = { hosts: groupName("service", name), gather_facts: false, tags: [name], roles: ["host"] };
        return [
            {
                name: `Repair ${name} where it is down`,
                ...play,
                vars: { mesos_service: name, mesos_only_if_down: true },
            },
            {
                name: `Repair ${name}, ${serial} at a time`,
                ...play,
                serial,
                any_errors_fatal: true,
                vars: { mesos_service: name },
            },
        ];
    });
}

/** @param password for the files with secrets; undefined if they were not read */
export function writeExport(folder: string, services: readonly DeployedService[], password: string | undefined): void {
    for (const path of OWN_PATHS) rmSync(join(folder, path), { recursive: true, force: true });
    // First, because it marks the folder as an export.
    writeFile(join(folder, PROGRAM), readLibrary(["host_install", "host_repair"]));
    for (const path of [ROLE, "ansible.cfg"])
        cpSync(join(TEMPLATES_DIR, path), join(folder, path), { recursive: true });
    const configs = services.map(({ config }) => config);
    const recorded = new Set<string>();
    const connect = (connection: Connection): Connection =>
        moveHostKeys(connection, join(folder, "known_hosts"), recorded);
    // Ansible reads YAML 1.1, in which a host named "no" needs quotes.
    const format = (value: object): string =>
        HEADER + stringify(value, { schema: "yaml-1.1", lineWidth: 0, nullStr: "", aliasDuplicateObjects: false });
    writeFile(join(folder, "inventory.yml"), format(buildInventory(configs, connect)));
    writeFile(join(folder, "site.yml"), format(buildPlaybook(configs)));
    // Each encryption takes milliseconds, and the agents of a pool have the same secrets.
    const encrypted = new Map<string, string>();
    const encrypt = (content: Buffer, key: string): string => {
        const text = encrypted.get(content.toString()) ?? encryptForVault(content, key);
        encrypted.set(content.toString(), text);
        return text;
    };
    for (const service of services) {
        const hostFolder = join(folder, "hosts", service.config.host);
        const description = `${JSON.stringify(describeService(service), undefined, 2)}\n`;
        writeFile(join(hostFolder, `${resourcePrefix(service.config)}.json`), description);
        for (const { path, content, isSecret } of service.files) {
            if (content === undefined) continue;
            const target = join(hostFolder, "files", path);
            if (!isSecret) writeFile(target, content);
            else if (password !== undefined) writeFile(target, encrypt(content, password), 0o600);
        }
    }
}

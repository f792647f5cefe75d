/** The inventory and the playbook of an export. */
import { loginUser, sshOptions, WITHOUT_TERMINAL } from "../../clients/ssh/arguments";
import { type Connection, sshAddressOf } from "../../clients/ssh/connection";
import { quoteForShell } from "../../common/formats/shell";
import { groupBy } from "../../common/groupBy";
import { compareNames } from "../../common/wording";
import type { HostConfigInputs } from "../../provider/host/config";
import { hasLeader, resourcePrefix, serviceKinds } from "../../site/serviceKinds";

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
export function buildInventory(
    configs: readonly HostConfigInputs[],
    connect: (connection: Connection) => Connection,
): object {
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
export function buildPlaybook(configs: readonly HostConfigInputs[]): object[] {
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

/**
 * Plans the hosts' own rules. On bare metal they enforce the whole table of ports. Virtual machines have security groups, which know
 * no users, so they get rules only for the ports that exclude tasks.
 */
import { groupBy } from "../../common/groupBy";
import { parseRange } from "../../common/ranges";
import { hostUses } from "../checks/hostUses";
import { type Port, valueOf } from "../ports";
import { renderTemplate } from "../render/templates";
import type { SiteConfig } from "../schema";
import { serviceKinds } from "../serviceKinds";
import { isDnsName } from "./addresses";
import { effectiveAudience, listAudiences, listSources, type Source } from "./audiences";
import type { PlanContext } from "./context";
import { deferFile, enabledUnit, managedDirectory, managedFile, programFile, unitPath } from "./files";
import { type Guard, type HostRules, isSourceOf, renderRules, type Row, type SiteRules } from "./firewallRules";
import { listFurtherPorts } from "./furtherPorts";
import { type Host, listGateways } from "./hosts";
import { makeHostSpec, type ServiceSpec } from "./makeHostSpec";
import { listGroupedHosts } from "./openstack";
import type { GroupedHost } from "./securityGroups";
import type { HostSpec, ManagedFile, ManagedUser, Preflight } from "./types";

const LOADER = "/usr/local/lib/pulumi-mesos/mesos_firewall.py";
/** A change interrupts nothing. */
const ROLLOUT = { tier: "firewall", maxUnavailable: 256, healthTimeoutSec: 60 };

const NAMES_TIMER = `# Written by pulumi-mesos: the rules admit hosts by DNS names, whose addresses can change.
[Timer]
OnActiveSec=1min
OnUnitActiveSec=10min

[Install]
WantedBy=timers.target
`;

/** Whether the host's own rules enforce the whole table. */
export const isFiltered = ({ firewall }: SiteConfig, host: Pick<Host, "vm"> | undefined): boolean =>
    firewall.bareMetal === "filtered" && host?.vm === undefined;

function toRows(site: SiteConfig, port: Port): Row[] {
    const value = valueOf(port);
    if (value === undefined || port.audience === "loopback") return [];
    const row = {
        range: parseRange(String(value)),
        audience: effectiveAudience(site, port.audience),
        excludesTasks: port.excludesTasks !== undefined,
        isPublished: port.isOffered === true,
    };
    const protocols = port.hasUdp === true || port.isOffered === true ? (["tcp", "udp"] as const) : (["tcp"] as const);
    return protocols.map((protocol) => ({ ...row, protocol }));
}

/** Hosts of several sites have one unit and one table for each. */
function planUnits(cluster: string, table: string, rules: ManagedFile, before: readonly string[], hasNames: boolean) {
    const name = `pulumi-mesos-firewall-${cluster}`;
    const rulesFile = `/etc/pulumi-mesos/firewall-${cluster}.nft`;
    const recordFile = `/var/lib/pulumi-mesos-firewall/${cluster}.json`;
    const values = { cluster, table, before, loader: LOADER, rulesFile, recordFile };
    const reload = `/bin/systemctl --no-block try-reload-or-restart ${name}.service`;
    const reloadAfter = ["ExecStartPost", "ExecReload", "ExecStopPost"].map((step) => `${step}=-${reload}\n`).join("");
    const files: Record<string, ManagedFile> = {
        [rulesFile]: rules,
        [LOADER]: { ...programFile("programs/firewall/mesos_firewall.py"), isShared: true },
        [unitPath(name)]: deferFile(() => managedFile(renderTemplate("firewall.service", values))),
        [`${unitPath("nftables")}.d/${name}.conf`]: managedFile(
            `# Written by pulumi-mesos: this service removes all rules, so the site's are loaded again.\n[Service]\n${reloadAfter}`,
        ),
    };
    const units = { [`${name}.service`]: enabledUnit([rulesFile, LOADER, unitPath(name)]) };
    if (hasNames) {
        const timer = `/etc/systemd/system/${name}.names.timer`;
        files[timer] = managedFile(NAMES_TIMER);
        files[unitPath(`${name}.names`)] = managedFile(
            `# Written by pulumi-mesos: its timer has the rules loaded again.\n[Service]\nType=oneshot\nExecStart=${reload}\n`,
        );
        units[`${name}.names.timer`] = enabledUnit([timer]);
    }
    return { files, units } satisfies Partial<ServiceSpec>;
}

/** The rules are the first change of a new host, so they check whether its system and disks suit the services that follow. */
const joinConditions = (services: readonly HostSpec[]): Partial<Preflight> => ({
    unsupported: Object.fromEntries(services.flatMap(({ preflight }) => Object.entries(preflight.unsupported ?? {}))),
    freeMiB: Object.fromEntries(services.flatMap(({ preflight }) => Object.entries(preflight.freeMiB))),
});

/** The rules of one site. */
class Firewalls {
    private readonly rules: SiteRules;
    private readonly rows = new Map<string, Row[]>();
    /** The ports that exclude tasks. */
    private readonly guarded: readonly Port[];
    private readonly hasNames: boolean;
    /** Thousands of agents share a few texts. */
    private readonly texts = new Map<string, ManagedFile>();

    public constructor(
        private readonly context: PlanContext,
        services: readonly HostSpec[],
    ) {
        const { site, hosts } = context;
        const gateways: Source[] = [{ hosts: listGateways(site, hosts).map(({ name }) => name) }, { tier: "bastions" }];
        const audiences: Record<string, readonly Source[]> = {
            ...listAudiences(site, gateways),
            hostNetworks: listSources(site, "hosts"),
        };
        const uses = hostUses(site);
        for (const { host, ports } of uses)
            this.addRows(
                host,
                ports.flatMap((port) => toRows(site, port)),
            );
        for (const { name, ports, hosts: listeners, from } of listFurtherPorts(site)) {
            const audience = `ports_${name.replace(/\W/g, (sign) => `_${sign.charCodeAt(0)}`)}`;
            audiences[audience] = from.flatMap((source) => listSources(site, source));
            const rows = ports.map((port) => ({ ...port, audience, excludesTasks: false, isPublished: true }));
            for (const host of listeners) this.addRows(host, rows);
        }
        const guardedUses = uses.filter(({ ports }) => ports.some(({ excludesTasks }) => excludesTasks));
        this.guarded = [...new Set(guardedUses.flatMap(({ ports }) => ports))].filter((port) => port.excludesTasks);
        const members = listGroupedHosts(context, services);
        for (const { audience } of this.guarded)
            audiences[audience] = this.withListedAgents(audiences[audience] ?? [], members);
        this.rules = {
            table: `pulumi_mesos_${site.cluster.replaceAll("-", "_")}`,
            hosts: members,
            audiences,
            guardedHosts: guardedUses.map(({ host }) => host),
        };
        this.hasNames =
            members.some(({ address }) => isDnsName(address)) ||
            Object.values(audiences).some((sources) => sources.some((source) => "dnsName" in source));
    }

    private addRows(host: string, rows: readonly Row[]): void {
        const isEnforced = isFiltered(this.context.site, this.context.hosts.get(host));
        this.rows.set(host, [...(this.rows.get(host) ?? []), ...rows.filter((row) => isEnforced || row.excludesTasks)]);
    }

    /** A network admits no agent, unless it is that agent's address alone. The machines of elastic pools have no rules of their own. */
    private withListedAgents(sources: readonly Source[], members: readonly GroupedHost[]): Source[] {
        const networks = new Set(sources.flatMap((source) => ("cidr" in source ? source.cidr : [])));
        const isElastic = (pool: string): boolean => this.context.site.pools[pool]?.autoscale !== undefined;
        const listed = members.filter(({ address, pools }) => networks.has(`${address}/32`) && !pools.some(isElastic));
        return [...sources, ...listed.map(({ name }) => ({ hosts: [name] }))];
    }

    /** @returns undefined unless the host is an agent that can reach a port which excludes tasks */
    private listGuardUsers(member: GroupedHost, services: readonly HostSpec[]): ManagedUser[] | undefined {
        const sources = this.guarded
            .flatMap(({ audience }) => this.rules.audiences[audience] ?? [])
            .filter((source) => isSourceOf(member, source));
        if (!member.tiers.includes("agents") || sources.length === 0) return undefined;
        const known = services.flatMap(({ users }) => users);
        const users = sources.flatMap((source): readonly ManagedUser[] => {
            if ("tier" in source)
                return services
                    .filter(({ service }) => serviceKinds()[service.kind].securityGroup === source.tier)
                    .flatMap((spec) => spec.users);
            if (!("user" in source) || source.user === undefined) return [];
            return [known.find(({ name }) => name === source.user) ?? { name: source.user }];
        });
        return [...new Map(users.map((user) => [user.name, user])).values()];
    }

    private planGuard({ connection }: Host, users: readonly ManagedUser[]): Guard {
        const excepted = this.guarded.flatMap((port) => port.excludesTasks?.except ?? []);
        return {
            ranges: this.guarded.flatMap((port) => toRows(this.context.site, port)).map(({ range }) => range),
            users: [...new Set(["root", connection.user ?? "root", ...users.map(({ name }) => name), ...excepted])],
        };
    }

    private getText(hostRules: HostRules): ManagedFile {
        const key = JSON.stringify(hostRules);
        const text = this.texts.get(key) ?? deferFile(() => managedFile(renderRules(this.rules, hostRules)));
        this.texts.set(key, text);
        return text;
    }

    public planHosts(services: readonly HostSpec[]): HostSpec[] {
        const { site, hosts } = this.context;
        const servicesByHost = groupBy(services, ({ host }) => host);
        return this.rules.hosts.flatMap((member) => {
            const [host, own] = [hosts.get(member.name), servicesByHost.get(member.name) ?? []];
            const [rows, users] = [this.rows.get(member.name) ?? [], this.listGuardUsers(member, own)];
            if (host === undefined || (rows.length === 0 && users === undefined)) return [];
            const guard = users && this.planGuard(host, users);
            const filtersAll = isFiltered(site, host);
            const text = this.getText({ sshPort: host.connection.port ?? 22, rows, guard, filtersAll });
            const before = own.flatMap(({ units }) => Object.keys(units)).filter((unit) => unit.endsWith(".service"));
            // The rules do not wait for a data volume.
            return makeHostSpec(
                { ...host, vm: undefined, nodejs: undefined },
                {
                    rollout: ROLLOUT,
                    preflight: filtersAll ? joinConditions(own) : undefined,
                    packages: [{ name: "nftables" }],
                    users,
                    directories: { "/etc/pulumi-mesos": managedDirectory() },
                    ...planUnits(site.cluster, this.rules.table, text, before, this.hasNames),
                    // Its hosts do not depend on each other.
                    service: { kind: "firewall", members: [], filtersAll },
                },
            );
        });
    }
}

/** @param services all others of the site */
export const planFirewalls = (context: PlanContext, services: readonly HostSpec[]): HostSpec[] =>
    new Firewalls(context, services).planHosts(services);

/** Principals of Mesos: their secrets, credentials and ACLs. */
import { holderByAddress, holderByName, OPERATOR } from "../../clients/mesos/agentLogin";
import type { SiteConfig } from "../schema";
import type { DeclaredFramework } from "../workloads/needs";
import { isDnsName } from "./addresses";
import { isStackOfApps, listOperatorSections } from "./appStack";
import { derivedSecretMark, secretMark } from "./secrets";
import type { SecretPlan } from "./types";

/** Used by the provisioner for the operator API. */
export const operatorPrincipal = OPERATOR;
/** Agents register with it. */
export const agentPrincipal = "agent";
/** Used by the exporter. It may read metrics and what roles use, and nothing else. */
export const monitorPrincipal = "monitor";
/** Used by the front page. It may read what roles use, and the states of the tasks of Metronome's users. */
export const frontPagePrincipal = "front-page";
/** Used by Mesos-DNS. It may read the masters' state and nothing else. */
export const mesosDnsPrincipal = "mesos-dns";
/** The password of `masters.zkUser`. */
export const zookeeperSecret = "zookeeper-digest";
export const executorKeySecret = "executor-key";

/** Name of a principal's secret. */
export function principalSecret(principal: string): string {
    return `principal-${principal.toLowerCase().replace(/[^a-z0-9-]/g, "-")}`;
}

/** The principal with which the stack's commands and resources log in to Mesos. */
export const loginPrincipal = ({ masters }: Pick<SiteConfig, "masters">): string =>
    masters.existing?.reader ?? operatorPrincipal;

/** Who the masters refuse without credentials. */
export function requiredByMasters({ authentication }: SiteConfig): Record<"agents" | "frameworks" | "http", boolean> {
    const { agents, frameworks, http } = authentication;
    return { agents: agents === true, frameworks: frameworks === true, http: http === true };
}

/** Whether the exporter needs credentials for masters and agents. */
const hasMonitorPrincipal = ({ monitoring, authentication }: SiteConfig): boolean =>
    monitoring !== undefined && authentication.http !== false;

export const hasFrontPagePrincipal = ({ frontPage, authentication }: SiteConfig): boolean =>
    frontPage !== undefined && authentication.http !== false;

/** Whether Mesos-DNS needs credentials for the masters. */
const hasMesosDnsPrincipal = ({ authentication, discovery }: SiteConfig): boolean =>
    authentication.http !== false && discovery?.mesosDns !== undefined;

/** The principals that the stack file names. */
export const declaredPrincipals = ({ frameworks, readers }: SiteConfig): string[] =>
    Object.keys({ ...frameworks, ...readers });

const agentReaders = ({ readers }: SiteConfig): string[] =>
    Object.keys(readers).filter((principal) => readers[principal]?.agents);

/** The logins that an agent accepts. Those that the masters accept too can change nothing there. */
export function agentHttpCredentials(
    site: SiteConfig,
    { address, hostname }: { readonly address: string; readonly hostname: string },
): ReturnType<typeof mesosCredential>[] {
    const holder = isDnsName(address) ? holderByName(hostname) : holderByAddress(address);
    const readers = [...(hasMonitorPrincipal(site) ? [monitorPrincipal] : []), ...agentReaders(site)];
    return [
        { principal: operatorPrincipal, secret: derivedSecretMark(principalSecret(operatorPrincipal), holder) },
        ...readers.map(mesosCredential),
    ];
}

/** Every principal with a credential at the masters. */
export const masterPrincipals = (site: SiteConfig): string[] => [
    operatorPrincipal,
    agentPrincipal,
    ...(hasMonitorPrincipal(site) ? [monitorPrincipal] : []),
    ...(hasMesosDnsPrincipal(site) ? [mesosDnsPrincipal] : []),
    ...(hasFrontPagePrincipal(site) ? [frontPagePrincipal] : []),
    ...declaredPrincipals(site),
];

/** Secrets of Mesos and ZooKeeper. Those of existing servers are given, not generated. */
export function principalSecrets(site: SiteConfig): SecretPlan[] {
    const login = loginPrincipal(site);
    const needsLogin = login !== operatorPrincipal || listOperatorSections(site).length > 0;
    const isUnused = (name: string): boolean => isStackOfApps(site) && !(needsLogin && name === principalSecret(login));
    const planSecret = (name: string, isGiven: boolean): SecretPlan => ({
        name,
        length: 32,
        ...(isGiven && { given: true }),
        ...(isUnused(name) && { isOptional: true }),
    });
    const planPrincipal = (principal: string): SecretPlan =>
        planSecret(principalSecret(principal), site.masters.existing !== undefined);
    const { existing } = site.zookeeper;
    return [
        ...(existing?.authenticated === false ? [] : [planSecret(zookeeperSecret, existing !== undefined)]),
        planPrincipal(login),
        planPrincipal(agentPrincipal),
        ...(hasMesosDnsPrincipal(site) ? [planPrincipal(mesosDnsPrincipal)] : []),
        { name: executorKeySecret, length: 64 },
        ...(hasMonitorPrincipal(site) ? [planPrincipal(monitorPrincipal)] : []),
        ...(hasFrontPagePrincipal(site) ? [planPrincipal(frontPagePrincipal)] : []),
        ...declaredPrincipals(site).map(planPrincipal),
    ];
}

/** A credential in Mesos' format, with the mark of its secret. */
export function mesosCredential(principal: string): { principal: string; secret: string } {
    return { principal, secret: secretMark(principalSecret(principal)) };
}

export type Entity = { readonly values: readonly string[] } | { readonly type: "ANY" | "NONE" };
export type Acl = Readonly<Record<string, Entity>>;
export type Acls = Record<string, Acl[]>;

const anybody: Entity = { type: "ANY" };
const entities = (...values: readonly string[]): Entity => ({ values });

/** Names of actions by the field of the ACL that holds the action's object. */
type Rights = Readonly<Record<string, readonly string[]>>;

/** What the operator may do on masters and agents (`include/mesos/authorizer/acls.proto` of Mesos 1.11). */
const commonRights: Rights = {
    paths: ["get_endpoints"],
    flags: ["view_flags"],
    logs: ["access_mesos_logs"],
    level: ["set_log_level"],
    users: ["access_sandboxes", "view_executors", "view_frameworks", "view_tasks"],
    resource_providers: ["view_resource_providers"],
};

const masterRights: Rights = {
    ...commonRights,
    roles: [
        "create_volumes",
        "get_quotas",
        "reserve_resources",
        "resize_volumes",
        "update_quotas",
        "update_weights",
        "view_roles",
    ],
    reserver_principals: ["unreserve_resources"],
    creator_principals: ["destroy_volumes"],
    framework_principals: ["teardown_frameworks"],
    machines: [
        "get_maintenance_schedules",
        "get_maintenance_statuses",
        "start_maintenances",
        "stop_maintenances",
        "update_maintenance_schedules",
    ],
    agents: ["deactivate_agents", "drain_agents", "mark_agents_gone", "reactivate_agents"],
};

const agentRights: Rights = {
    ...commonRights,
    roles: ["view_roles"],
    images: ["prune_images"],
    users: [
        ...(commonRights["users"] ?? []),
        "attach_containers_input",
        "attach_containers_output",
        "kill_nested_containers",
        "launch_nested_container_sessions_as_user",
        "launch_nested_container_sessions_under_parent_with_user",
        "launch_nested_containers_as_user",
        "launch_nested_containers_under_parent_with_user",
        "remove_nested_containers",
        "view_containers",
        "view_standalone_containers",
        "wait_nested_containers",
    ],
};

/** Without HTTP authentication requests have no principal, so that everybody gets the operator's rights. */
function operatorAcls(site: SiteConfig, rights: Rights, isAuthenticated: boolean): Acls {
    const principals = isAuthenticated ? entities(operatorPrincipal) : anybody;
    const acls: Acls = {};
    for (const [object, actions] of Object.entries(rights))
        for (const action of actions) acls[action] = [{ principals, [object]: anybody }];
    if (hasMonitorPrincipal(site))
        acls["get_endpoints"]?.push({ principals: entities(monitorPrincipal), paths: entities("/metrics/snapshot") });
    return acls;
}

/** Executors, flags and sandboxes may hold secrets, so this grants none of them. */
function addReaderAcls(acls: Acls, readers: readonly string[], views: readonly string[], paths: Entity): void {
    for (const reader of readers) {
        const principals = entities(reader);
        for (const action of views) acls[action]?.push({ principals, users: anybody });
        acls["view_roles"]?.push({ principals, roles: anybody });
        acls["get_endpoints"]?.push({ principals, paths });
    }
}

/** Mesos shows a task only to those who may view its framework too. */
const taskViews = ["view_frameworks", "view_tasks"];

/** One ACL a line, so that a diff shows each right that is granted or revoked. */
export function formatAcls(acls: Acls): string {
    const blocks = Object.entries(acls)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([action, list]) => {
            const lines = list.map((acl) => `    ${JSON.stringify(acl)}`);
            return `  ${JSON.stringify(action)}: [\n${lines.join(",\n")}\n  ]`;
        });
    return `{\n  "permissive": false,\n${blocks.join(",\n")}\n}\n`;
}

/** ACLs of the masters. They deny everything that is not listed. */
export function masterAcls(site: SiteConfig, ownFrameworks: readonly DeclaredFramework[] = []): string {
    const { frameworks } = site;
    const authentication = requiredByMasters(site);
    const acls = operatorAcls(site, masterRights, authentication.http);
    const addAcl = (action: string, acl: Acl) => (acls[action] ??= []).push(acl);
    // Without authentication there is no principal to match, so that only ANY applies.
    const agents = authentication.agents ? entities(agentPrincipal) : anybody;
    addAcl("register_agents", { principals: agents, agents: anybody });
    // An agent registers only if it may reserve its resources (src/master/authorization.cpp). Without HTTP authentication, everybody may.
    const defaultRoles = Object.values(site.pools).flatMap(({ defaultRole }) =>
        defaultRole === "*" ? [] : defaultRole,
    );
    if (defaultRoles.length > 0 && authentication.http)
        addAcl("reserve_resources", { principals: agents, roles: entities(...new Set(defaultRoles)) });
    if (hasMesosDnsPrincipal(site)) {
        const principals = entities(mesosDnsPrincipal);
        for (const action of ["view_executors", "view_frameworks", "view_tasks"])
            addAcl(action, { principals, users: anybody });
        addAcl("view_roles", { principals, roles: anybody });
    }
    addReaderAcls(acls, Object.keys(site.readers), taskViews, entities("/metrics/snapshot"));
    for (const [principal, { roles, users, reserve, viewTasks }] of Object.entries(frameworks)) {
        const principals = entities(principal);
        addAcl("register_frameworks", { principals, roles: entities(...roles) });
        addAcl("run_tasks", { principals, users: entities(...users) });
        if (viewTasks) for (const action of taskViews) addAcl(action, { principals, users: entities(...users) });
        const reservable = roles.filter((role) => role !== "*");
        if (!reserve || reservable.length === 0) continue;
        for (const action of ["reserve_resources", "create_volumes", "resize_volumes"])
            addAcl(action, { principals, roles: entities(...reservable) });
        addAcl("unreserve_resources", { principals, reserver_principals: principals });
        addAcl("destroy_volumes", { principals, creator_principals: principals });
    }
    if (hasMonitorPrincipal(site)) addAcl("view_roles", { principals: entities(monitorPrincipal), roles: anybody });
    if (hasFrontPagePrincipal(site)) {
        const principals = entities(frontPagePrincipal);
        addAcl("view_roles", { principals, roles: anybody });
        // Only the masters know that a run of a job is on a dead agent.
        const users = site.metronome?.members && frameworks[site.metronome.principal]?.users;
        if (users !== undefined)
            for (const action of taskViews) addAcl(action, { principals, users: entities(...users) });
    }
    for (const { config, viewsRoles, viewsTasks, furtherUsers } of ownFrameworks) {
        const principals = entities(config.principal);
        if (furtherUsers !== undefined) addAcl("run_tasks", { principals, users: entities(...furtherUsers) });
        if (viewsRoles) addAcl("view_roles", { principals, roles: anybody });
        if (viewsTasks) for (const action of taskViews) addAcl(action, { principals, users: anybody });
    }
    if (!authentication.frameworks) {
        addAcl("register_frameworks", { principals: anybody, roles: anybody });
        addAcl("run_tasks", { principals: anybody, users: anybody });
    }
    return formatAcls(acls);
}

/** Reads the principals that frameworks may register with from the text of {@link masterAcls}; none from any other text. */
export function frameworkPrincipals(acls: string): string[] {
    let rights: readonly Acl[];
    try {
        rights = (JSON.parse(acls) as Partial<Acls>)["register_frameworks"] ?? [];
    } catch {
        return [];
    }
    return rights.flatMap(({ principals }) =>
        principals !== undefined && "values" in principals ? principals.values : [],
    );
}

/**
 * ACLs of the agents: the rights of the operator and of readers. Mesos itself lets executors access their own containers.
 *
 * An agent also asks whether a task may run, which its master has already checked. It allows all tasks, so that a new
 * framework restarts the masters and not every agent.
 */
export function agentAcls(site: SiteConfig): string {
    const acls = operatorAcls(site, agentRights, site.authentication.http !== false);
    const paths = entities("/containers", "/metrics/snapshot", "/monitor/statistics");
    addReaderAcls(acls, agentReaders(site), [...taskViews, "view_containers"], paths);
    for (const [reader, { sandboxes = [] }] of Object.entries(site.readers))
        // An agent lists a task only to those who may view its executor (src/slave/http.cpp).
        for (const action of sandboxes.length === 0 ? [] : ["access_sandboxes", "view_executors"])
            acls[action]?.push({ principals: entities(reader), users: entities(...sandboxes) });
    return formatAcls({ ...acls, run_tasks: [{ principals: anybody, users: anybody }] });
}

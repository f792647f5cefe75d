/**
 * The rules of the policy pack, as pure functions of the resources that are about to be created. The defaults of their settings are
 * in index.ts; a site changes them with `--policy-pack-config FILE`.
 */
import { roundAmount } from "../definitions/mesos/amounts";
import { sum } from "../definitions/placement/amounts";
import { matchesPattern } from "../common/formats/pattern";
import { groupBy } from "../common/groupBy";
import { readFlags } from "../site/change/plannedFlags";
import { describeMisfit, Headroom, type Misfit } from "../site/deployed/headroom";
import { type DeployedService, listFilePaths, readDeployedFile, SERVICES, WORK } from "../site/deployed/resources";

/** A resource as the engine has it. Unknown values are left out. */
export interface DeclaredResource {
    readonly type: string;
    readonly name: string;
    readonly urn: string;
    readonly protect: boolean;
    readonly props: Readonly<Record<string, unknown>>;
    /** Property paths of secrets, joined by dots. */
    readonly secrets: readonly string[];
}

export interface Violation {
    readonly urn: string;
    readonly message: string;
}

const QUORUM_KINDS = ["zookeeper", "mesosMaster"];

/** The readers take the properties as `inputs`. */
const withInputs = (all: readonly DeclaredResource[]) =>
    all.map((resource) => ({ ...resource, inputs: resource.props }));
const listServices = (all: readonly DeclaredResource[]) => SERVICES.list(withInputs(all));
const findDefinitions = (all: readonly DeclaredResource[]): DeclaredResource[] =>
    all.filter(({ type }) => /^mesos:index:(MarathonApp|MarathonPod|MetronomeJob)$/.test(type));

const createViolation = ({ urn, name }: DeclaredResource, message: string): Violation => ({
    urn,
    message: `${name}: ${message}`,
});

/** The members of a quorum, and the hosts of a pool, are in different zones. */
export function checkZones(
    all: readonly DeclaredResource[],
    { quorum, pools }: { quorum: number; pools: number },
): Violation[] {
    const hosts = listServices(all).filter(({ service }) => [...QUORUM_KINDS, "mesosAgent"].includes(service.kind));
    return [...groupBy(hosts, ({ rollout }) => rollout.tier)].flatMap(([tier, members]) => {
        const [{ service, resource }] = members;
        const zones = [...new Set(members.flatMap(({ zone }) => zone || []))].sort();
        // One host cannot be in two zones.
        const required = Math.min(QUORUM_KINDS.includes(service.kind) ? quorum : pools, members.length);
        if (zones.length >= required) return [];
        const found = `${members.length} hosts in ${zones.length} zone${zones.length === 1 ? "" : "s"}`;
        const message = `${tier}: ${found} (${zones.join(", ") || "none is known"}); ${required} are required`;
        return [{ urn: resource.urn, message }];
    });
}

/** Hosts that must not be lost, members of a quorum and data volumes are protected. */
export function checkProtection(
    all: readonly DeclaredResource[],
    { hosts, quorum, volumes }: { hosts: readonly string[]; quorum: boolean; volumes: boolean },
): Violation[] {
    const findReason = (resource: DeclaredResource): string | undefined => {
        if (resource.type === "openstack:blockstorage/volume:Volume")
            return volumes ? "it is a data volume" : undefined;
        const [declared] = listServices([resource]);
        if (declared === undefined) return undefined;
        const pattern = hosts.find((one) => matchesPattern(declared.host, one));
        if (pattern !== undefined) return `its host matches ${pattern}`;
        return quorum && QUORUM_KINDS.includes(declared.service.kind) ? "it is part of a quorum" : undefined;
    };
    return all.flatMap((resource) => {
        const reason = resource.protect ? undefined : findReason(resource);
        if (reason === undefined) return [];
        const message = `${resource.name} is not protected, but ${reason}; set protect: true on its host`;
        return [{ urn: resource.urn, message }];
    });
}

/** The flags of a master or agent. */
function flagsOf(service: Pick<DeployedService, "files">): ReadonlyMap<string, string> {
    const path = listFilePaths(service).find((name) => /\/(master|agent)\.env$/.test(name)) ?? "";
    return new Map(Object.entries(readFlags({ [path]: { content: readDeployedFile(service, path) } }, path)));
}

const authenticationFlags: Readonly<Record<string, readonly string[]>> = {
    mesosMaster: [
        "authenticate_frameworks",
        "authenticate_agents",
        "authenticate_http_readonly",
        "authenticate_http_readwrite",
    ],
    mesosAgent: ["authenticate_http_readonly", "authenticate_http_readwrite"],
};

/** Masters and agents authenticate all of their clients. */
export function checkAuthentication(all: readonly DeclaredResource[]): Violation[] {
    return listServices(all).flatMap((host) => {
        const flags = flagsOf(host);
        const off = (authenticationFlags[host.service.kind] ?? []).filter((flag) => flags.get(flag) !== "true");
        if (flags.size === 0 || off.length === 0) return [];
        const verb = off.length === 1 ? "is" : "are";
        return [
            createViolation(host.resource, `${off.join(", ")} ${verb} off: anyone who reaches the port may use it`),
        ];
    });
}

/** Packages are of the allowed versions, and `pinned` packages have a version. Both know a package by its name and by what it provides. */
export function checkVersions(
    all: readonly DeclaredResource[],
    { allowed, pinned }: { allowed: Readonly<Record<string, readonly string[]>>; pinned: readonly string[] },
): Violation[] {
    const findFault = (name: string, provides: string, version: string): string | undefined => {
        const patterns = allowed[name] ?? allowed[provides] ?? [];
        const isPinned = pinned.includes(name) || pinned.includes(provides) || patterns.length > 0;
        if (version === "")
            return isPinned ? `package ${name} has no version: new hosts get the newest one` : undefined;
        const isAllowed = patterns.length === 0 || patterns.some((pattern) => matchesPattern(version, pattern));
        return isAllowed ? undefined : `package ${name} ${version} is not one of ${patterns.join(", ")}`;
    };
    const found = new Map<string, Violation>();
    for (const { resource: host, packages = [] } of listServices(all))
        for (const { name = "", provides = name, version = "" } of packages) {
            const fault = findFault(name, provides, version);
            if (fault !== undefined && !found.has(fault))
                found.set(fault, { urn: host.urn, message: `${host.name} and similar hosts: ${fault}` });
        }
    return [...found.values()];
}

const secretName = /secret|passw|token|credential|private_?key|api_?key/i;

/** Names of environment variables whose values are plain text although they look like secrets. */
function findPlainSecrets(value: unknown, path: readonly string[], secrets: readonly string[]): string[] {
    // Everything inside a secret is secret.
    if (secrets.includes(path.join("."))) return [];
    if (typeof value === "object" && value !== null)
        return Object.entries(value).flatMap(([key, item]) => findPlainSecrets(item, [...path, key], secrets));
    const [parent = "", name = ""] = path.slice(-2);
    const isVariable = parent === "env" || parent === "environment";
    return isVariable && typeof value === "string" && value !== "" && secretName.test(name) ? [name] : [];
}

/** Variables of apps and jobs that are named like secrets are secrets of the stack. */
export function checkPlainSecrets(
    all: readonly DeclaredResource[],
    { except }: { except: readonly string[] },
): Violation[] {
    return findDefinitions(all).flatMap((resource) => {
        const names = new Set(findPlainSecrets(resource.props["definition"], ["definition"], resource.secrets));
        return [...names]
            .filter((name) => !except.some((pattern) => matchesPattern(name, pattern)))
            .map((name) =>
                createViolation(
                    resource,
                    `${name} is plain text in its definition; write \${secret:NAME} and pulumi-mesos config set --secret pulumi-mesos:NAME`,
                ),
            );
    });
}

/** The declared apps have room, with some to spare, when the largest zone is lost. */
export function checkHeadroom(
    all: readonly DeclaredResource[],
    { sparePercent }: { sparePercent: number },
): Violation[] {
    const first = findDefinitions(all).find(({ type }) => !type.endsWith("MetronomeJob"));
    // Without pools, the apps run on agents that the stack does not know.
    const hasAgents = listServices(all).some((host) => host.service.kind === "mesosAgent");
    if (first === undefined || !hasAgents) return [];
    const headroom = new Headroom(withInputs(all));
    const zones = Array.from(
        groupBy(headroom.agents, ({ zone }) => zone),
        ([zone, agents]) => ({ zone, ...sum(agents.map(({ capacity }) => capacity)) }),
    );
    const withoutSpare = (["cpus", "memMiB"] as const).flatMap((resource) => {
        const [largest] = zones.toSorted((a, b) => b[resource] - a[resource]);
        const left = roundAmount(sum(zones)[resource] - (largest?.[resource] ?? 0));
        const needed = roundAmount(headroom.declared[resource] * (1 + sparePercent / 100));
        if (needed <= left) return [];
        const unit = resource === "cpus" ? "CPUs" : "MiB of memory";
        return `without zone ${largest?.zone ?? "?"} there are ${left} ${unit}, and ${needed} are needed (with ${sparePercent} % to spare)`;
    });
    const describe = (misfit: Misfit): string =>
        `${misfit.zone === undefined ? "" : `without zone ${misfit.zone} `}the apps do not fit: ${describeMisfit(misfit)}`;
    const messages = withoutSpare.length > 0 ? withoutSpare : headroom.findMisfits().map(describe);
    return messages.map((message) => ({ urn: first.urn, message }));
}

/** Names match the site's regular expressions. An empty one allows every name. */
export function checkNaming(
    all: readonly DeclaredResource[],
    { hosts, pools, apps }: { hosts: string; pools: string; apps: string },
): Violation[] {
    const checkName = ({ urn }: DeclaredResource, what: string, name: unknown, pattern: string): Violation[] => {
        if (pattern === "" || typeof name !== "string" || new RegExp(pattern).test(name)) return [];
        return [{ urn, message: `the name of ${what} ${name} does not match ${pattern}` }];
    };
    return [
        ...listServices(all).flatMap(({ resource, host, service }) => [
            ...checkName(resource, "host", host, hosts),
            ...("pool" in service ? checkName(resource, "pool", service.pool, pools) : []),
        ]),
        ...WORK.list(withInputs(all)).flatMap(({ resource, definition }) =>
            checkName(resource, "app or job", definition["id"], apps),
        ),
    ];
}

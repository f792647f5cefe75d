/** The changes that can end persistent volumes, if there are any where they apply. docs/runbooks/storage.md lists them. */
import * as z from "zod";
import { stableText } from "../../../definitions/compare";
import { classifyChange } from "../../../definitions/marathon/change";
import { isResident } from "../../../definitions/marathon/defaults";
import type { App } from "../../../definitions/marathon/normalizeApp";
import { type PersistentVolume, volumesDirectory } from "../../../clients/mesos/volumes";
import { agentPaths, masterPaths } from "../../plan/paths";
import type { AgentService, SchedulerService } from "../../plan/types";
import { classifyAgentUpdate, type ConfiguredAgent } from "../agentChange";
import type { DeployedReservation, VolumeService, VolumeUse } from "./volumeUse";

/** Selects the volumes that have all of these values. */
export interface VolumeScope extends Partial<Pick<PersistentVolume, "id" | "hostname" | "role" | "principal" | "app">> {
    /** Whether Marathon created them. */
    readonly isOfMarathon?: boolean;
}

export interface VolumeRisk {
    /** E.g. "the agent on bm4 is removed". */
    readonly cause: string;
    /** What a consent to the loss names: a host, an app, `marathon`, or a role on a host or of a principal. */
    readonly owner: string;
    readonly scope: VolumeScope;
    /** The change deletes a resource that the engine protects. */
    readonly isProtected?: boolean;
}

const readFile = ({ files }: VolumeService, path: string): string => files[path]?.content ?? "";

/** @returns undefined if the variable stays the same, or if a refresh has found one of the files missing */
function compareVariable(before: VolumeService, after: VolumeService, path: string, name: string) {
    const pattern = new RegExp(`^${name}="?(.*?)"?$`, "m");
    const [from, to] = [before, after].map((service) => pattern.exec(readFile(service, path))?.[1]);
    return from === undefined || to === undefined || from === to ? undefined : { from, to };
}

/** The mount point of the data volume, if the agent's persistent volumes are on it. */
function findVolumesMount({ service, mount }: VolumeService): string | undefined {
    const directory = `${volumesDirectory((service as AgentService).workDir)}/`;
    return mount !== undefined && directory.startsWith(mount.replace(/\/*$/, "/")) ? mount : undefined;
}

/** What decides about an agent's id. */
const withFlagsOnly = (agent: VolumeService): ConfiguredAgent => ({
    service: agent.service,
    files: { [agentPaths.env]: { content: readFile(agent, agentPaths.env) } },
    packages: [],
});

/** @returns why a change of an agent's settings endangers its volumes; undefined if it does not */
export function findAgentCause(before: VolumeService, after: VolumeService): string | undefined {
    const agent = `the agent on ${before.host}`;
    if (findVolumesMount(before) !== findVolumesMount(after))
        return `the work directory of ${agent} moves to another disk`;
    const flags = readFile(before, agentPaths.env);
    // Also true where a refresh has found the change made, as after a restore of an older state.
    if (flags !== "" && flags === readFile(after, agentPaths.env)) return undefined;
    const { kind, reasons } = classifyAgentUpdate(withFlagsOnly(before), withFlagsOnly(after));
    return kind === "newAgentId" || kind === "replaceHost"
        ? `${agent} gets a new id (${reasons.join("; ")})`
        : undefined;
}

const selectServices = ({ services }: VolumeUse, kind: VolumeService["service"]["kind"]): VolumeService[] =>
    services.filter(({ service }) => service.kind === kind);

function findAgentRisks(before: VolumeUse, after: VolumeUse, replaced: ReadonlyMap<string, string>): VolumeRisk[] {
    const remaining = new Map(selectServices(after, "mesosAgent").map((agent) => [agent.host, agent]));
    const findCause = (agent: VolumeService): string | undefined => {
        const [next, reason] = [remaining.get(agent.host), replaced.get(agent.host)];
        if (next === undefined) return `the agent on ${agent.host} is removed`;
        return reason === undefined
            ? findAgentCause(agent, next)
            : `the machine of ${agent.host} is replaced (${reason})`;
    };
    return selectServices(before, "mesosAgent").flatMap((agent) => {
        const cause = findCause(agent);
        return cause === undefined
            ? []
            : { cause, owner: agent.host, scope: { hostname: (agent.service as AgentService).hostname } };
    });
}

/** Marathon uses only reservations that carry its framework id, which it keeps in ZooKeeper (TaskLabels.scala of Marathon). */
function findMarathonRisks(before: VolumeUse, after: VolumeUse): VolumeRisk[] {
    const [servers, remaining] = [selectServices(before, "marathon"), selectServices(after, "marathon")];
    const kept = remaining.find(({ host }) => servers.some((server) => server.host === host));
    const server = servers.find(({ host }) => kept === undefined || host === kept.host);
    if (server === undefined) return [];
    const old = server.service as SchedulerService;
    const owner = "marathon";
    const scope = { principal: old.principal, isOfMarathon: true };
    if (kept === undefined) return [{ cause: "Marathon is removed from all of its present hosts", owner, scope }];
    const next = kept.service as SchedulerService;
    const settings = [
        ["principal", old.principal, next.principal],
        ["user", old.user, next.user],
        ["zkPath", old.zookeeper.path, next.zookeeper.path],
    ] as const;
    const risks: VolumeRisk[] = settings
        .filter(([, from, to]) => from !== to)
        .map(([name, from, to]) => ({ cause: `Marathon's ${name} changes from ${from} to ${to}`, owner, scope }));
    const addresses = ({ zookeeper }: SchedulerService): string[] =>
        zookeeper.servers.map((one) => one.replace(/:\d+$/, ""));
    if (!addresses(old).some((address) => addresses(next).includes(address)))
        risks.push({ cause: "Marathon moves to another ZooKeeper", owner, scope });
    const role = compareVariable(server, kept, "/etc/marathon/marathon.env", "MARATHON_MESOS_ROLE");
    if (role !== undefined)
        risks.push({
            cause: `Marathon's role changes from ${role.from} to ${role.to}`,
            owner,
            scope: { ...scope, role: role.from },
        });
    return risks;
}

const entity = z.object({ type: z.string().optional(), values: z.array(z.string()).default([]) }).prefault({});
const aclsSchema = z.object({
    register_frameworks: z.array(z.object({ principals: entity, roles: entity })).default([]),
});

/** @returns the roles that each principal may register with; undefined if that is unknown or unlimited */
function readRegistrationRights(use: VolumeUse): { principal: string; role: string }[] | undefined {
    const [master] = selectServices(use, "mesosMaster");
    let rules;
    try {
        rules = aclsSchema.parse(
            JSON.parse(master === undefined ? "" : readFile(master, masterPaths.acls)),
        ).register_frameworks;
    } catch {
        return undefined;
    }
    if (rules.some(({ principals, roles }) => principals.type === "ANY" && roles.type === "ANY")) return undefined;
    return rules.flatMap(({ principals, roles }) =>
        principals.values.flatMap((principal) => roles.values.map((role) => ({ principal, role }))),
    );
}

/** A volume is offered only to frameworks with its role. */
function findRoleRisks(before: VolumeUse, after: VolumeUse): VolumeRisk[] {
    const remaining = readRegistrationRights(after);
    if (remaining === undefined) return [];
    return (readRegistrationRights(before) ?? [])
        .filter((old) => !remaining.some(({ principal, role }) => principal === old.principal && role === old.role))
        .map((scope) => ({
            cause: `the principal ${scope.principal} loses the role ${scope.role}`,
            owner: `${scope.role}@${scope.principal}`,
            scope,
        }));
}

function findItemRisks(before: VolumeUse, after: VolumeUse): VolumeRisk[] {
    return before.items.flatMap(({ kind, definition, isProtected }): VolumeRisk[] => {
        if (!isResident(definition)) return [];
        const { id: app, role } = definition as App;
        const next = after.items.find((item) => item.kind === kind && item.definition["id"] === app);
        if (next === undefined)
            return [{ cause: `the ${kind} ${app} is removed or renamed`, owner: app, scope: { app }, isProtected }];
        const change = classifyChange(definition as App, { role, ...next.definition } as unknown as App);
        const cause = `Marathon must delete and recreate the ${kind} ${app} (${change.causes.join(", ")})`;
        return change.kind === "replace" ? [{ cause, owner: app, scope: { app }, isProtected }] : [];
    });
}

export const nameReservation = ({ role, hostname }: Pick<DeployedReservation, "role" | "hostname">): string =>
    `${role}@${hostname}`;

function findReservationRisks(before: VolumeUse, after: VolumeUse): VolumeRisk[] {
    const keyOf = ({ hostname, role, labels = {} }: DeployedReservation): string =>
        stableText({ hostname, role, labels });
    const remaining = new Map(after.reservations.map((reservation) => [keyOf(reservation), reservation]));
    return before.reservations.flatMap((reservation): VolumeRisk[] => {
        const { hostname, role, operator, volumes = {}, isProtected } = reservation;
        const title = `the reservation for ${role} on ${hostname}`;
        const scope = { hostname, role, principal: operator?.principal, isOfMarathon: false };
        const next = remaining.get(keyOf(reservation));
        if (next === undefined)
            return [
                {
                    cause: `${title} is removed or gets other labels`,
                    owner: nameReservation(reservation),
                    scope,
                    isProtected,
                },
            ];
        return Object.entries(volumes)
            .filter(([id, { containerPath }]) => next.volumes?.[id]?.containerPath !== containerPath)
            .map(([id]) => ({
                cause: `a volume of ${title} is removed or gets another path`,
                owner: nameReservation(reservation),
                scope: { ...scope, id },
            }));
    });
}

/** @param replaced by host, why its machine is replaced */
export const findVolumeRisks = (
    before: VolumeUse,
    after: VolumeUse,
    replaced: ReadonlyMap<string, string> = new Map(),
): VolumeRisk[] => [
    ...findAgentRisks(before, after, replaced),
    ...findMarathonRisks(before, after),
    ...findRoleRisks(before, after),
    ...findItemRisks(before, after),
    ...findReservationRisks(before, after),
];

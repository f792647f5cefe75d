/** A project of OpenStack as plain data, behind the interface of the product's client. The tier `openstack` has the real one. */
import type * as api from "../../clients/openstack/client";

export interface Project {
    identity: api.CloudProject;
    flavors: api.Flavor[];
    /** `port` is the id of the one that it holds. */
    servers: (api.Server & { readonly port?: string })[];
    ports: api.Port[];
    networks: api.CloudResource[];
    images: api.CloudResource[];
    /** Those of the current user. */
    keyPairs: string[];
    zones: string[];
    /** -1 for no limit. */
    instanceQuota: number;
    ramQuotaMiB: number;
    /** Nova has a `reclaim_instance_interval`, which never passes. @default false */
    defersDeletions?: boolean;
    /** What every server has printed. */
    console: string;
}

export const createProject = (fields: Partial<Project> = {}): Project => ({
    servers: [],
    ports: [],
    networks: [],
    images: [],
    keyPairs: [],
    zones: [],
    identity: { id: "p1", name: "one" },
    flavors: [{ id: "1", name: "m1", vcpus: 2, ram: 2048 }],
    instanceQuota: -1,
    ramQuotaMiB: -1,
    console: `-----BEGIN SSH HOST KEY KEYS-----\nssh-ed25519 ${"A".repeat(43)}\n-----END SSH HOST KEY KEYS-----`,
    ...fields,
});

/** Those that Nova lists, and counts for the quotas. */
export const listLiveServers = ({ servers }: Project): Project["servers"] =>
    servers.filter(({ status }) => status !== "SOFT_DELETED");

export function removeServer(project: Project, id: string, isForced = project.defersDeletions !== true): void {
    project.servers = project.servers.flatMap((server) => {
        if (server.id !== id) return server;
        return isForced ? [] : { ...server, status: "SOFT_DELETED" };
    });
}

export const usedRamMiB = (project: Project): number =>
    listLiveServers(project).reduce(
        (sum, { flavor }) => sum + (project.flavors.find(({ id }) => id === flavor?.id)?.ram ?? 1024),
        0,
    );

const answer = <T>(value: T): Promise<T> => Promise.resolve(value);
const none = () => answer([]);
const named = <T extends api.CloudResource>(all: readonly T[], wanted?: string): Promise<T[]> =>
    answer(all.filter(({ name }) => name === (wanted ?? name)));

/** @param replaced methods that answer otherwise, or fail */
export function connectOpenStack(project = createProject(), replaced: Partial<api.OpenStack> = {}): api.OpenStack {
    const listPorts = (): api.Port[] =>
        project.ports.map((port) => ({
            ...port,
            device_id: project.servers.find((server) => server.port === port.id)?.id ?? port.device_id,
        }));
    return {
        getProject: () => answer(project.identity),
        listFlavors: () => answer(project.flavors),
        // Unlike the other services, Nova also finds a part of a name.
        listServers: (part = "") => answer(listLiveServers(project).filter(({ name }) => name.includes(part))),
        getServer: (id) => answer(project.servers.find((server) => server.id === id)),
        getConsoleOutput: () => answer(project.console),
        listResources: (kind, name) =>
            kind === "network" || kind === "image" ? named(project[`${kind}s`], name) : none(),
        hasImage: (id) => answer(project.images.some((image) => image.id === id)),
        listKeyPairs: () => answer(project.keyPairs),
        listZones: () => answer(project.zones),
        listVolumes: none,
        listPorts: (name) => named(listPorts(), name),
        getPort: (id) => answer(listPorts().find((port) => port.id === id)),
        deleteServer: (id) => answer(removeServer(project, id)),
        forceDeleteServer: (id) => answer(removeServer(project, id, true)),
        deletePort: (id) => answer(void (project.ports = project.ports.filter((port) => port.id !== id))),
        getUsage: () =>
            answer({
                instances: { limit: project.instanceQuota, used: listLiveServers(project).length },
                ramMiB: { limit: project.ramQuotaMiB, used: usedRamMiB(project) },
            }),
        listNetworkExtensions: none,
        listFloatingIps: none,
        listServerGroups: none,
        listRouterPorts: none,
        listSecurityGroupRules: none,
        listAttachedVolumes: none,
        updateMetadata: () => answer(undefined),
        detachVolume: () => answer(undefined),
        ...replaced,
    };
}

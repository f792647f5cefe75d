/** Checks, as the current user, what the requests for instances and ports refer to. Flavors and images are checked with the quotas. */
import type { OpenStack, SecurityGroupRule } from "../../clients/openstack/client";
import { lookUp } from "../../common/lookup";
import type { Obstacle } from "../gate/machines";
import { listNames } from "../resources/lookup";

/** Only those that are set are checked. */
export interface MachineReferences {
    /** The name of one in Nova. */
    readonly keyPair?: string;
    readonly zone?: string;
    readonly bootVolumeType?: string;
    /** Ids from the state. */
    readonly portId?: string;
    readonly serverGroupId?: string;
}

type Kind = keyof MachineReferences;

interface Reference {
    list(api: OpenStack): Promise<readonly string[]>;
    describe(missing: string, known: string): Obstacle;
}

const describeDeleted = (thing: string): Obstacle => ({
    reason: `its ${thing} no longer exists`,
    fix: "run up --refresh, which creates it again",
});

const references: Readonly<Record<Kind, Reference>> = {
    keyPair: {
        list: (api) => api.listKeyPairs(),
        describe: (name) => ({
            reason: `this user has no key pair "${name}", and those of other users cannot be used`,
            fix: `set \`publicKey\` in openstack.keyPairs.${name}, which works for every user; or run: openstack keypair create --public-key FILE ${name}`,
        }),
    },
    zone: {
        list: (api) => api.listZones(),
        describe: (name, known) => ({
            reason: `the zone "${name}" is not available; there are ${known}`,
            fix: "correct openstack.failureDomains, or run again when the zone is back",
        }),
    },
    bootVolumeType: {
        list: async (api) => (await api.listResources("volumeType")).flatMap(({ id, name }) => [name, id]),
        describe: (name) => ({
            reason: `there is no volume type "${name}"`,
            fix: "set `bootVolume.type` to one that `openstack volume type list` shows",
        }),
    },
    portId: {
        list: async (api) => (await api.listPorts()).map(({ id }) => id),
        describe: (id) => describeDeleted(`port ${id}`),
    },
    serverGroupId: {
        list: async (api) => (await api.listServerGroups()).map(({ id }) => id),
        describe: (id) => describeDeleted(`server group ${id}`),
    },
};

export interface ReferenceCheck {
    findMissing(machine: MachineReferences): Obstacle | undefined;
    /** Why a list could not be read. @default - all were */
    readonly doubt?: string;
}

export async function readReferences(api: OpenStack, machines: readonly MachineReferences[]): Promise<ReferenceCheck> {
    const kinds = (Object.keys(references) as Kind[]).filter((kind) => machines.some((one) => one[kind] !== undefined));
    const lists = await Promise.all(
        kinds.map(async (kind) => ({ kind, found: await lookUp(references[kind].list(api)) })),
    );
    return {
        findMissing: (machine) =>
            lists.flatMap(({ kind, found }) => {
                const wanted = machine[kind];
                if (wanted === undefined || found.kind === "unknown" || found.value.includes(wanted)) return [];
                return references[kind].describe(wanted, listNames(found.value));
            })[0],
        doubt: lists.flatMap(({ found }) => (found.kind === "unknown" ? found.reason : []))[0],
    };
}

/** @param networks ids or names @returns those that are known to belong to another project */
export async function findForeignNetworks(api: OpenStack, networks: readonly string[]): Promise<string[]> {
    const found = await lookUp(Promise.all([api.getProject(), api.listResources("network")]));
    if (found.kind === "unknown") return [];
    const [project, all] = found.value;
    const foreign = all.filter(({ project_id: owner = project.id }) => owner !== project.id);
    return networks.filter((network) => foreign.some(({ id, name }) => id === network || name === network));
}

export async function checkAddressGroups(api: OpenStack): Promise<Obstacle | undefined> {
    const found = await lookUp(api.listNetworkExtensions());
    if (found.kind === "unknown" || found.value.includes("security-groups-remote-address-group")) return undefined;
    return {
        reason: "the cloud has no address groups",
        fix: "replace openstack.security.addressGroups with firewall.hostNetworks",
    };
}

/** @param networks ids or names @returns those that are known to have port security turned off */
export async function findUnsecuredNetworks(api: OpenStack, networks: readonly string[]): Promise<string[]> {
    const found = await lookUp(api.listResources("network"));
    const unsecured =
        found.kind === "unknown" ? [] : found.value.filter((network) => network.port_security_enabled === false);
    return networks.filter((network) => unsecured.some(({ id, name }) => id === network || name === network));
}

/** For an image that the cloud has retired. */
export async function adviseImages(api: OpenStack): Promise<string> {
    const found = await lookUp(api.listResources("image"));
    const known =
        found.kind === "unknown"
            ? `its images cannot be listed: ${found.reason}`
            : `its images are ${listNames(found.value.map(({ id, name }) => `${name} (${id})`).sort()) || "none"}`;
    return `${known}\n  fix: declare one in openstack.images. If the entry has been deployed, also raise its generation, which replaces the machines that still have the old image`;
}

/** Neutron gives every group rules that let everything out, so only those for incoming traffic matter. @returns by the group's id */
export async function readIngressRules(
    api: OpenStack,
    groupIds: readonly string[],
    onMissing: (reason: string) => void,
): Promise<Record<string, SecurityGroupRule[]> | undefined> {
    if (groupIds.length === 0) return undefined;
    const read = async (id: string) =>
        [id, (await api.listSecurityGroupRules(id)).filter(({ direction }) => direction === "ingress")] as const;
    const groups = await lookUp(Promise.all(groupIds.map(read)));
    if (groups.kind === "known") return Object.fromEntries(groups.value);
    onMissing(groups.reason);
    return undefined;
}

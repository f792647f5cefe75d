/** Finds the cloud resource that belongs to a resource of the program, by the inputs with which it was created. */
import type { CloudResourceKind, OpenStack, SecurityGroupRule } from "../../clients/openstack/client";

type Inputs = Readonly<Record<string, unknown>>;
type Finder = (api: OpenStack, inputs: Inputs) => Promise<readonly string[]>;

const readText = (inputs: Inputs, key: string): string => {
    const value = inputs[key];
    return typeof value === "string" ? value : "";
};

const filterByName = (items: readonly { readonly id: string; readonly name: string }[], inputs: Inputs): string[] =>
    items.filter(({ name }) => name === inputs["name"]).map(({ id }) => id);

const findNamed =
    (kind: CloudResourceKind): Finder =>
    async (api, inputs) =>
        filterByName(await api.listResources(kind, readText(inputs, "name")), inputs);

/** The server that has a port. Several servers may have the same name, but a port has only one. */
const findServer = async (api: OpenStack, port: string): Promise<string> => (await api.getPort(port))?.device_id ?? "";

function isSameRule(rule: SecurityGroupRule, inputs: Inputs): boolean {
    const expected: Readonly<Record<string, unknown>> = {
        direction: rule.direction,
        protocol: rule.protocol,
        portRangeMin: rule.port_range_min,
        portRangeMax: rule.port_range_max,
        remoteIpPrefix: rule.remote_ip_prefix,
        remoteGroupId: rule.remote_group_id,
        remoteAddressGroupId: rule.remote_address_group_id ?? null,
    };
    return Object.entries(expected).every(([key, value]) => (inputs[key] ?? null) === value);
}

/** A previous volume of the same name may still exist: an attached one comes first. */
async function findVolumes(api: OpenStack, inputs: Inputs): Promise<string[]> {
    const volumes = (await api.listVolumes()).filter(({ name }) => name === inputs["name"]);
    const attached = volumes.filter(({ attachments }) => attachments.length > 0);
    return (attached.length > 0 ? attached : volumes).map(({ id }) => id);
}

const finders: Readonly<Record<string, Finder>> = {
    // Its id is its name. The plugin checks whether it exists.
    "compute/keypair:Keypair": (_api, inputs) => Promise.resolve([readText(inputs, "name")]),
    "compute/serverGroup:ServerGroup": async (api, inputs) => filterByName(await api.listServerGroups(), inputs),
    "compute/instance:Instance": async (api, inputs) => {
        const [network] = (inputs["networks"] ?? []) as readonly { readonly port?: string }[];
        // A program's own instances may have no port.
        return network?.port === undefined
            ? filterByName(await api.listServers(), inputs)
            : [await findServer(api, network.port)];
    },
    "compute/interfaceAttach:InterfaceAttach": async (api, inputs) => {
        const [server, port] = [readText(inputs, "instanceId"), readText(inputs, "portId")];
        return (await findServer(api, port)) === server ? [`${server}/${port}`] : [];
    },
    "compute/volumeAttach:VolumeAttach": async (api, inputs) => {
        const [server, volume] = [readText(inputs, "instanceId"), readText(inputs, "volumeId")];
        return (await api.listAttachedVolumes(server)).includes(volume) ? [`${server}/${volume}`] : [];
    },
    "blockstorage/volume:Volume": findVolumes,
    "networking/network:Network": findNamed("network"),
    "networking/subnet:Subnet": findNamed("subnet"),
    "networking/router:Router": findNamed("router"),
    "networking/routerInterface:RouterInterface": async (api, inputs) =>
        (await api.listRouterPorts(readText(inputs, "routerId"), readText(inputs, "subnetId"))).map(({ id }) => id),
    "networking/port:Port": async (api, inputs) =>
        (await api.listPorts(readText(inputs, "name")))
            .filter(({ description }) => description === readText(inputs, "description"))
            .map(({ id }) => id),
    "networking/portSecGroupAssociate:PortSecGroupAssociate": (_api, inputs) =>
        Promise.resolve([readText(inputs, "portId")]),
    "networking/floatingIp:FloatingIp": async (api, inputs) =>
        (await api.listFloatingIps()).filter(({ port_id: port }) => port === inputs["portId"]).map(({ id }) => id),
    "networking/addressGroupV2:AddressGroupV2": findNamed("addressGroup"),
    "networking/secGroup:SecGroup": findNamed("securityGroup"),
    "networking/secGroupRule:SecGroupRule": async (api, inputs) =>
        (await api.listSecurityGroupRules(readText(inputs, "securityGroupId")))
            .filter((rule) => isSameRule(rule, inputs))
            .map(({ id }) => id),
};

export const findableTypes: readonly string[] = Object.keys(finders).map((type) => `openstack:${type}`);

/**
 * @param type such as `openstack:networking/port:Port`
 * @param inputs of the resource in the program
 * @returns the ids of all matching resources
 */
export async function findIds(api: OpenStack, type: string, inputs: Inputs): Promise<readonly string[]> {
    const find = finders[type.replace(/^openstack:/, "")];
    if (find === undefined) throw new Error(`resources of the type ${type} cannot be looked up`);
    return [...new Set(await find(api, inputs))].filter((id) => id !== "");
}

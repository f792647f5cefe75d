/**
 * A cloud that makes whatever it is asked for, as the plugin `openstack`: with it the engine tier gets a state that has virtual machines.
 * What a change does to them is then said by the real plugin, which needs no cloud for that.
 */
import { main, type Provider } from "@pulumi/pulumi/provider";

type Properties = Record<string, unknown>;

const items = (value: unknown): Properties[] => (Array.isArray(value) ? (value as Properties[]) : []);

let assigned = 0;

/** What OpenStack itself says of a thing that is made: without it the real plugin would find all of them changed. */
const told: Readonly<Record<string, (inputs: Properties) => Properties>> = {
    "openstack:blockstorage/volume:Volume": () => ({ attachments: [], metadata: {}, volumeRetypePolicy: "never" }),
    "openstack:compute/volumeAttach:VolumeAttach": () => ({ device: "/dev/vdb" }),
    "openstack:networking/secGroup:SecGroup": () => ({ allTags: [] }),
    "openstack:compute/serverGroup:ServerGroup": () => ({ members: [] }),
    "openstack:networking/port:Port": ({ fixedIps, securityGroupIds = [] }) => ({
        allFixedIps: [items(fixedIps)[0]?.["ipAddress"] ?? `198.51.100.${128 + ++assigned}`],
        allSecurityGroupIds: securityGroupIds,
        allTags: [],
        dnsAssignments: [],
        fixedIps: items(fixedIps).map((one) => ({ ...one, subnetId: one["subnetId"] ?? "" })),
    }),
    "openstack:compute/instance:Instance": ({ metadata, networks }) => ({
        allMetadata: metadata,
        allTags: [],
        forceDelete: false,
        powerState: "active",
        securityGroups: [],
        stopBeforeDestroy: false,
        networks: items(networks).map((one) => ({
            ...{ accessNetwork: false, fixedIpV4: "", fixedIpV6: "", mac: "", name: "", uuid: "" },
            ...one,
        })),
    }),
};

let made = 0;

const provider: Provider = {
    version: "0.0.0",
    create(urn, inputs: Properties) {
        made += 1;
        const type = urn.split("::").at(-2)?.split("$").at(-1) ?? "";
        return Promise.resolve({ id: `id-${made}`, outs: { ...inputs, ...told[type]?.(inputs) } });
    },
    delete: () => Promise.resolve(),
};

void main(provider, process.argv.slice(2));

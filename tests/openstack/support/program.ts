/** The program of `program.test.ts`: a hybrid site on its own provider, key pair, security group and second network. */
import { readFileSync } from "node:fs";
import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import * as mesos from "../../../api";

const config = new pulumi.Config();
const keys = config.require("keys");
const provider = new openstack.Provider("mine", { cloud: "lab-one" });
const shared = openstack.networking.getNetworkOutput({ name: "provider" }, { provider });
const storage = new openstack.networking.Network("storage", { name: "storage" }, { provider });
const subnet = new openstack.networking.Subnet(
    "storage",
    { name: "storage", networkId: storage.id, cidr: "10.56.0.0/24" },
    { provider },
);
const group = new openstack.networking.SecGroup("extra", { name: "extra" }, { provider });
const publicKey = readFileSync(`${keys}/id_ed25519.pub`, "utf8").trim();
const key = new openstack.compute.Keypair("key", { name: "shop", publicKey }, { provider });

const site = new mesos.ComponentSite("shop", {
    ssh: { user: "root", privateKeyFile: `${keys}/id_ed25519` },
    distribution: { kind: "apt", package: "mesos" },
    frameworks: { marathon: { roles: ["services"] } },
    backup: { recipients: [config.require("recipient")] },
    openstack: {
        networks: { shared: { id: shared.id }, storage: { id: storage.id, subnet: subnet.id } },
        failureDomains: Object.fromEntries(
            ["az1", "az2", "az3"].map((zone) => [zone, { volumeZone: zone, network: "shared" }]),
        ),
        images: { debian: { name: "debian-12.1" } },
        keyPairs: { shop: {} },
        security: { groups: [group.id] },
    },
    firewall: { admins: ["10.77.0.1/32", "10.214.0.1/32"] },
});
const common = { site, keyPair: key.name };
const hosts = [1, 2, 3].map(
    (n) => new mesos.OpenStackHost(`os${n}`, { ...common, flavor: "m1.small", zone: `az${n}` }, { provider }),
);
const machine = new mesos.OpenStackHost(
    "vm1",
    {
        ...common,
        flavor: "m1.tiny",
        zone: "az1",
        dataVolume: { sizeGiB: 1 },
        extraNetworks: [{ network: "storage", address: "10.56.0.21" }],
    },
    { provider },
);
const metal = new mesos.BareMetalHost("hy1", {
    address: "10.214.0.11",
    ssh: { knownHostsFile: `${keys}/known_hosts` },
});

const agents = {
    site,
    resources: { cpus: 1, memMiB: 256, diskMiB: 512 },
    systemdSupport: false,
};
new mesos.ZooKeeperEnsemble("zk", { site, hosts, heapMiB: 128 });
const masters = new mesos.MesosMasters("masters", { site, hosts });
const pools = [
    new mesos.AgentPool("virtual", {
        ...agents,
        hosts: [machine],
        dataDir: "/data/mesos",
        attributes: { kind: "virtual" },
    }),
    new mesos.AgentPool("metal", { ...agents, hosts: [metal], attributes: { kind: "metal" } }),
];
const { server } = new mesos.MarathonService("marathon", {
    site,
    hosts: hosts.slice(0, 1),
    package: { name: "marathon-stand-in" },
    program: "/usr/bin/marathon-stand-in",
});
new mesos.MesosQuota("services", { ...masters.api, role: "services", limits: { cpus: 2 } });
new mesos.MarathonApp(
    "store",
    {
        server,
        definition: {
            id: "/store",
            cmd: 'echo "$WORD" >>data/starts; exec sleep 7001',
            cpus: 0.1,
            mem: 32,
            env: { WORD: config.requireSecret("word"), NETWORK: storage.id },
            constraints: [["kind", "IS", "virtual"]],
            container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 16 } }] },
            upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 },
            unreachableStrategy: "disabled",
        },
    },
    { dependsOn: pools },
);
if (config.getBoolean("later") === true)
    new mesos.MarathonApp(
        "later",
        {
            server,
            definition: {
                id: "/later",
                cmd: "exec sleep 7002",
                cpus: 0.1,
                mem: 32,
                constraints: [["kind", "IS", "metal"]],
            },
        },
        { dependsOn: pools },
    );

export const addresses = hosts.map(({ address }) => address);
export const { instanceId, portId, dataVolumeId } = machine;

/** A program under the mocks of docs/programs.md, which know nothing of this package. */
import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import * as mesos from "../../api";

test("a site on its own network and provider registers everything, and its hosts have outputs", async () => {
    const seen = new Map<string, pulumi.runtime.MockResourceArgs>();
    await pulumi.runtime.setMocks({
        newResource(args) {
            seen.set(args.name, args);
            return { id: `${args.name}_id`, state: args.inputs as object };
        },
        call: ({ inputs }) => inputs as object,
    });
    const provider = new openstack.Provider("mine", { cloud: "two" });
    const network = new openstack.networking.Network("net", {}, { provider });
    const site = new mesos.ComponentSite("shop", {
        distribution: { kind: "apt" },
        frameworks: { marathon: { roles: ["services"] } },
        openstack: {
            networks: { lan: { id: network.id, cidr: "10.0.0.0/24" } },
            failureDomains: { a: {} },
            images: { debian: { name: "debian" } },
            keyPairs: { key: {} },
        },
        firewall: { admins: ["192.0.2.0/24"] },
    });
    const common = { site, zone: "a", flavor: "small" };
    const head = new mesos.OpenStackHost(
        "head",
        { ...common, address: "10.0.0.5", floatingIp: { pool: "public" } },
        { provider },
    );
    const node = new mesos.OpenStackHost("node", { ...common, bastion: head }, { providers: [provider] });
    new mesos.ZooKeeperEnsemble("zk", { site, hosts: [head] });
    new mesos.MesosMasters("masters", { site, hosts: [head] });
    new mesos.AgentPool("work", { site, hosts: [node], resources: { cpus: 1, memMiB: 512, diskMiB: 1024 } });
    const { server } = new mesos.MarathonService("marathon", { site, hosts: [head] });
    const outputs = await new Promise((resolve) =>
        pulumi.output([head.address, node.instanceId, node.portId, server.urls]).apply(resolve),
    );
    await pulumi.runtime.disconnect();

    expect(outputs).toEqual(["10.0.0.5", "shop:node-instance_id", "shop:node-port_id", ["https://10.0.0.5:8080"]]);
    expect(seen.get("shop:agent-node")?.inputs).toMatchObject({ service: { pool: "work" } });
    expect(seen.get("shop:project-main")?.inputs).toMatchObject({ cloud: { cloud: "two" } });
    const inCloud = [...seen.values()].filter(({ type }) => type.startsWith("openstack:"));
    expect(inCloud.filter((resource) => resource.provider?.includes("::mine::") !== true)).toEqual([]);
    expect(seen.get("shop:node-port-groups")?.inputs).toMatchObject({ portId: "shop:node-port_id", enforce: true });
});

/** The site's machines. Replace the network, zone, image and flavor with those of your project. */
import { type ComponentSite, OpenStackHost } from "pulumi-mesos";

export const siteSettings = {
    ssh: { user: "debian" },
    openstack: {
        // The project of OS_CLOUD, or of the other OS_* variables.
        projects: { main: {} },
        networks: { lan: { name: "NETWORK" } },
        failureDomains: { nova: {} },
        images: { debian: { name: "IMAGE" } },
        // A key pair of this name in Nova.
        keyPairs: { admin: {} },
    },
    // The network of the machine that runs Pulumi, which must be able to reach the machines' addresses.
    firewall: { admins: ["10.0.0.0/24"] },
};

/** The site waits for each machine to boot, and records its host keys. */
export function createHosts(site: ComponentSite) {
    const create = (name: string) => new OpenStackHost(name, { site, zone: "nova", flavor: "FLAVOR" });
    return { hosts: ["m0", "m1", "m2"].map(create), workers: ["w0", "w1"].map(create) };
}

export const agentSettings = { resources: { cpus: 8, memMiB: 16000, diskMiB: 50000 } };

/** Where Marathon comes from. */
export const marathonSettings = { package: { name: "marathon" } };

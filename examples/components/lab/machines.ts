/** The site's machines on the lab. */
import { BareMetalHost, type ComponentSite } from "pulumi-mesos";

const ssh = {
    user: "root",
    privateKeyFile: "/var/lib/pulumi-mesos/lab/id_ed25519",
    knownHostsFile: "/var/lib/pulumi-mesos/lab/known_hosts",
};

const thisMachine = ["10.213.0.1/32"];
export const siteSettings = { firewall: { admins: thisMachine, clients: thisMachine } };

export const createHosts = (site: ComponentSite) => ({
    hosts: [new BareMetalHost("m0", { site, address: "10.213.0.17", ssh })], // bm7
    workers: [new BareMetalHost("w0", { site, address: "10.213.0.18", ssh })], // bm8
});

export const agentSettings = {
    resources: { cpus: 2, memMiB: 1024, diskMiB: 2048 },
    // These work with either version of cgroups.
    launcher: "posix" as const,
    isolation: ["posix/cpu", "posix/mem", "disk/du"],
    systemdSupport: false,
};

export const marathonSettings = { package: { name: "marathon-stand-in" }, program: "/usr/bin/marathon-stand-in" };

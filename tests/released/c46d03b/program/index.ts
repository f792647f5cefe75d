import { AgentPool, BareMetalHost, ComponentSite, MarathonApp, MarathonService, MesosMasters, ZooKeeperEnsemble } from "pulumi-mesos";

const ssh = {
    user: "root",
    privateKeyFile: "/var/lib/pulumi-mesos/lab/id_ed25519",
    knownHostsFile: "/var/lib/pulumi-mesos/lab/known_hosts",
};

const site = new ComponentSite("shop", {
    distribution: { kind: "apt" },
    frameworks: { marathon: { roles: ["services"] } },
});
const hosts = [0, 1, 2].map((n) => new BareMetalHost(`m${n}`, { site, address: `10.213.0.${17 + n}`, ssh }));
const worker = new BareMetalHost("w0", { site, address: "10.213.0.16", ssh });

new ZooKeeperEnsemble("zk", { site, hosts, heapMiB: 128 });
new MesosMasters("masters", { site, hosts });
new AgentPool("work", {
    site,
    hosts: [worker],
    resources: { cpus: 2, memMiB: 1024, diskMiB: 2048 },
    launcher: "posix",
    isolation: ["posix/cpu", "posix/mem", "disk/du"],
    systemdSupport: false,
});
const marathon = new MarathonService("marathon", {
    site,
    hosts: hosts.slice(0, 1),
    package: { name: "marathon-stand-in" },
    program: "/usr/bin/marathon-stand-in",
});
new MarathonApp("web", {
    server: marathon.server,
    definition: {
        id: "/web",
        cmd: "mkdir public && cd public && echo hello >index.html && exec python3 -m http.server $PORT0",
        cpus: 0.5,
        mem: 64,
        healthChecks: [{ protocol: "MESOS_HTTP", portIndex: 0, path: "/" }],
    },
});

export const marathonUrls = marathon.server.urls;

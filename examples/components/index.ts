/** A site from single components, on machines that the same program creates. */
import { AgentPool, ComponentSite, MarathonApp, MarathonService, MesosMasters, ZooKeeperEnsemble } from "pulumi-mesos";
import { agentSettings, createHosts, marathonSettings, siteSettings } from "./machines";

const site = new ComponentSite("shop", {
    ...siteSettings,
    distribution: { kind: "apt" },
    frameworks: { marathon: { roles: ["services"] } },
});
const { hosts, workers } = createHosts(site);
new ZooKeeperEnsemble("zk", { site, hosts });
new MesosMasters("masters", { site, hosts });
new AgentPool("work", { site, hosts: workers, ...agentSettings });
const marathon = new MarathonService("marathon", { site, hosts, ...marathonSettings });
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

export const { cluster, endpoints, operator, authorities, frameworks, workloads } = site.outputs;
export const marathonUrls = marathon.server.urls;

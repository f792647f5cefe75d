/** The plans of hosts that run Marathon, Metronome, a load balancer, a name server, backups or monitoring: see site.test.ts. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { formatIssues, type HostSpec, planSite } from "../../site";
import { parseStack } from "../../site/load";
import { page } from "./page";

const lab = parseStack(readFileSync(join(__dirname, "..", "..", "lab", "Pulumi.lab.yaml"), "utf8"), "/home/admin");
const result = planSite({
    ...(lab.config as object),
    marathon: { members: ["bm[1-2]"], settings: { max_running_deployments: 50 } },
    metronome: { members: ["bm3"], principal: "marathon" },
    loadBalancer: { hosts: ["bm[1-2]"], httpPort: 8088 },
    discovery: { hosts: ["bm3"] },
    monitoring: { hosts: ["bm3"], alertmanagers: ["10.0.0.9:9093"] },
    backup: {
        recipients: [`age1${"q".repeat(58)}`],
        to: "ssh://backup@10.0.0.9/srv/mesos",
        timer: { to: "ssh://backup@10.0.0.9/srv/mesos", hostKeys: ["ssh-ed25519 AAAA"] },
    },
});
if ("issues" in result) throw new Error(formatIssues(result.issues));
const { schedulers, services } = result.plan;
const withPackage = planSite({
    ...(lab.config as object),
    discovery: { hosts: ["bm3"], mesosDns: { package: { version: "0.9.3" } } },
});
if ("issues" in withPackage) throw new Error(formatIssues(withPackage.issues));

test.each<[string, readonly HostSpec[] | undefined]>([
    ["Marathon", schedulers.find(({ kind }) => kind === "marathon")?.members],
    ["Metronome", schedulers.find(({ kind }) => kind === "metronome")?.members],
    ["the load balancer", services.loadBalancer],
    ["the name server", services.nameServer],
    ["the name server by Mesos-DNS", withPackage.plan.services.nameServer],
    ["the backups", services.backup],
    ["the node exporter", services.nodeExporter],
    ["Prometheus", services.monitoring],
])("the first host of %s", (_what, [first] = []) => {
    if (first === undefined) throw new Error("there is none");
    expect(page(first)).toMatchSnapshot();
});

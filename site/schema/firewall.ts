/** `firewall`: who can reach the site's ports, through security groups on virtual machines and nftables on bare metal. */
import * as z from "zod";
import { cidrText, portRange } from "./values";

const networks = z.array(cidrText("Network."));

const portList = (protocol: string) =>
    z
        .array(z.union([z.int().min(1).max(65535), portRange]))
        .optional()
        .describe(`${protocol} ports, or ranges such as \`20000-22000\`. Default: none.`);

const furtherPortsSchema = z
    .strictObject({
        tcp: portList("TCP"),
        udp: portList("UDP"),
        hosts: z
            .array(z.string().min(1))
            .optional()
            .describe("Hosts on which the ports are opened, by name or range. Default: none."),
        pools: z
            .array(z.string().min(1))
            .optional()
            .describe("Pools on whose hosts the ports are opened. Default: none."),
        from: z
            .array(z.string().min(1))
            .min(1)
            .describe(
                "Who may connect: `hosts` (the site's own hosts), `admins`, `clients`, `webClients`, or networks such as `10.1.2.0/24`.",
            ),
    })
    .describe("Ports of a program that the site does not run itself.");

export const firewallSchema = z
    .strictObject({
        admins: networks
            .default([])
            .describe(
                "Networks of administrators and pipelines, which may use every API and run Metronome's jobs. Virtual machines accept SSH only from these networks. On bare metal, `up` and the other commands also work from other networks, through SSH.",
            ),
        clients: networks
            .default([])
            .describe(
                "Networks that may use ZooKeeper, the masters, Marathon, the ports of tasks and all pages, e.g. for teams' stacks and for frameworks outside the site. For browsers, use `webClients`.",
            ),
        webClients: networks
            .optional()
            .describe(
                "Networks that may use only the load balancers' HTTP, HTTPS and health ports, and the workloads' pages. Default: none.",
            ),
        publicApps: z
            .boolean()
            .optional()
            .describe(
                "Open the load balancers' HTTP and HTTPS ports to everybody. Default: `true`, unless `webClients` names a network.",
            ),
        hostNetworks: networks
            .optional()
            .describe(
                "Networks of the site's hosts, including their other interfaces and the agents of other stacks. Every address in them may use the ports that are open to all hosts, so adding a host in these networks changes no firewall rule. In security groups, adjacent ports then share a rule. Default: each host is admitted by its `address`.",
            ),
        ports: z
            .record(z.string(), furtherPortsSchema)
            .optional()
            .describe(
                "Further ports, by names of your choice. Each entry admits only the sources in its `from`. Default: none.",
            ),
        bareMetal: z
            .enum(["filtered", "open"])
            .default("filtered")
            .describe(
                "With `open`, everybody who can reach a bare-metal host can connect to its ports, except to Metronome's: see `metronome.access`.",
            ),
    })
    .prefault({})
    .describe("[Who can reach the site's ports](security.md#ports), on virtual machines and on bare metal.");

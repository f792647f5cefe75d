/** Draws a site as a Mermaid flowchart. */
import { roundAmount } from "../definitions/mesos/amounts";
import type { HostSpec, SitePlan } from "./plan/types";

/** Larger pools are drawn as a single box. */
const maximumAgents = 6;

const nodeId = (name: string): string => name.replace(/[^A-Za-z0-9]/g, "_");

function drawPool(name: string, agents: readonly HostSpec[]): string[] {
    const services = agents.flatMap(({ service }) => (service.kind === "mesosAgent" ? service : []));
    const cpus = services.reduce((sum, { resources }) => sum + resources.cpus, 0);
    const attributes = Object.entries(services[0]?.attributes ?? {}).map(([key, value]) => `${key}:${value}`);
    const title = [`pool ${name}: ${roundAmount(cpus)} CPUs`, attributes.join(" ")].filter(Boolean).join(", ");
    const first = agents[0]?.host ?? "";
    const last = agents.at(-1)?.host ?? "";
    return [
        `    subgraph pool_${nodeId(name)}["${title}"]`,
        ...(agents.length <= maximumAgents
            ? agents.map(({ host }) => `        agent_${nodeId(host)}["${host}"]`)
            : [`        agents_${nodeId(name)}["${first} … ${last}<br/>${agents.length} hosts"]`]),
        "    end",
    ];
}

/** Draws the hosts of ZooKeeper and the masters, by zone. */
function drawQuorum({ cluster, zookeeper, masters }: SitePlan): string[] {
    const services = [...zookeeper.members, ...masters.members].flatMap(({ host, service }) => {
        if (service.kind !== "zookeeper" && service.kind !== "mesosMaster") return [];
        const member = service.members.find(({ name }) => name === host);
        const title = member !== undefined && "id" in member ? `ZooKeeper ${String(member.id)}` : "Mesos master";
        return [{ host, zone: member?.zone ?? "", title }];
    });
    const zones = [...new Set(services.map(({ zone }) => zone))].sort();
    const drawHost = (host: string): string => {
        const titles = services.filter((service) => service.host === host).map(({ title }) => title);
        return `            host_${nodeId(host)}["${[host, ...titles].join("<br/>")}"]`;
    };
    return [
        `    subgraph quorum["${cluster}: ZooKeeper and masters, quorum ${masters.quorum}"]`,
        ...zones.flatMap((zone) => [
            `        subgraph zone_${nodeId(zone)}["${zone}"]`,
            ...new Set(services.filter((service) => service.zone === zone).map(({ host }) => drawHost(host))),
            "        end",
        ]),
        "    end",
    ];
}

export function drawSite(plan: SitePlan): string {
    const principals = plan.frameworks.map(({ principal }) => principal).join(", ");
    return [
        "flowchart TB",
        ...drawQuorum(plan),
        ...plan.pools.flatMap(({ name, agents }) => drawPool(name, agents)),
        ...(principals === "" ? [] : [`    frameworks(["frameworks: ${principals}"])`, "    frameworks --> quorum"]),
        ...plan.pools.map(({ name }) => `    pool_${nodeId(name)} --> quorum`),
        "",
    ].join("\n");
}

/** Replaces the picture between the marks in a Markdown text. */
export function insertPicture(markdown: string, picture: string): string {
    return markdown.replace(
        /(<!-- picture:.*-->\n)[^]*?(<!-- end of picture -->)/,
        (_match, begin: string, end: string) => `${begin}\n\`\`\`mermaid\n${picture.trim()}\n\`\`\`\n\n${end}`,
    );
}

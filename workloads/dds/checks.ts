/** `workloads.dds`: the framework's settings, and whether the pools can hold the sessions' agents. */
import { readAttribute } from "../../definitions/mesos/attributes";
import { checkPrincipal } from "../../site/checks/principals";
import type { CheckInput, Report } from "../../site/checks/report";
import { formatPath } from "../../site/fieldPath";
import { agentShapes, type AgentShape } from "../../site/plan/agents";
import type { SiteConfig } from "../../site/schema";
import { ddsSettings } from "./plan";
import { configFaults, type SessionSpec } from "./program/settings";

/** How many DDS agents of a session an empty Mesos agent can hold. */
function countCapacity(spec: SessionSpec, { resources, attributes, state }: AgentShape): number {
    const isSuitable = Object.entries(spec.attributes).every(
        ([name, value]) => readAttribute(attributes[name] ?? "") === value,
    );
    if (!isSuitable || state === "drained") return 0;
    return Math.min(
        spec.agentsPerHost,
        Math.floor(resources.cpus / spec.cpus + 1e-9),
        Math.floor(resources.memMiB / spec.memMiB),
        Math.floor(resources.diskMiB / spec.diskMiB),
    );
}

function checkCapacity(path: string, spec: SessionSpec, { pools }: SiteConfig, report: Report): void {
    // A site without pools uses agents that are declared elsewhere.
    if (Object.keys(pools).length === 0) return;
    const shapes = Object.values(pools).flatMap(agentShapes);
    const capacity = shapes.reduce((sum, shape) => sum + countCapacity(spec, shape), 0);
    if (capacity >= spec.agents) return;
    const { cpus, memMiB, diskMiB, agentsPerHost } = spec;
    report.addError("DDS_ROOM", `${path}.agents`, `even empty, the pools can hold only ${capacity} such agents`, {
        value: spec.agents,
        allowed: `at most ${capacity}, with ${cpus} CPUs, ${memMiB} MiB of memory and ${diskMiB} MiB of disk space each, and ${agentsPerHost} on a host`,
        fix: capacity === 0 ? `use smaller agents, or check ${path}.attributes` : "use fewer or smaller agents",
    });
}

function checkMessageQueues(path: string, { agentsPerHost }: SessionSpec, { pools }: SiteConfig, report: Report): void {
    if (agentsPerHost === 1) return;
    const names = Object.keys(pools).filter((name) => {
        const isolation = pools[name]?.isolation ?? [];
        return isolation.includes("namespaces/pid") && !isolation.includes("namespaces/ipc");
    });
    if (names.length === 0) return;
    report.addError(
        "DDS_QUEUES",
        `${path}.agentsPerHost`,
        `several agents on a host would share their message queues, which are named after process ids (pools with namespaces/pid but without namespaces/ipc: ${names.join(", ")})`,
        {
            value: agentsPerHost,
            allowed: "1",
            fix: "use one agent with more slots on each host, or add namespaces/ipc to the pools' isolation",
        },
    );
}

/** Checks `workloads.dds`. */
export function checkDds({ site }: CheckInput, report: Report): void {
    const { dds } = site.workloads;
    if (dds === undefined) return;
    checkPrincipal("workloads.dds", dds, site, report);
    if (site.frameworks[dds.principal] !== undefined) {
        const config = ddsSettings(site, dds, { servers: ["zk:2181"], address: "host" });
        for (const { path, message } of configFaults({ ...config, advertise: undefined }))
            report.addError("DDS_CONFIG", formatPath(["workloads", "dds", ...path.map(String)]), message);
    }
    for (const [name, spec] of Object.entries(dds.sessions)) {
        const path = formatPath(["workloads", "dds", "sessions", name]);
        checkCapacity(path, spec, site, report);
        checkMessageQueues(path, spec, site, report);
    }
}

/** Hosts that have missed a step in the renewal of the site's authority. The next step would cut them off from the others. */
import type { RecordedResource } from "../../clients/pulumiState";
import { asApplied } from "../../provider/pending";
import { AUTHORITIES, type DeployedService, SERVICES } from "../../site/deployed/resources";
import { authoritiesValue } from "../../site/plan/certificates";
import { listServices } from "../../site/plan/services";
import type { HostSpec, SitePlan } from "../../site/plan/types";

const keyOf = ({ host, rollout }: Pick<HostSpec, "host" | "rollout">): string => `${rollout.tier}/${host}`;

/** Each step changes the list of authorities or its order, so a service's copy of that list shows which step it has reached. */
function isLagging(planned: HostSpec, { files = {}, resource }: DeployedService, trusted: string): boolean {
    return Object.entries(planned.files).some(([path, { values = [] }]) => {
        const content = files[path]?.content;
        if (!values.includes(authoritiesValue) || content === undefined) return false;
        return (resource.initErrors ?? []).length > 0 || !content.includes(trusted);
    });
}

/** @returns none unless a renewal is under way. Hosts that are declared offline do not count. */
export function findLaggingHosts(plan: SitePlan, recorded: readonly RecordedResource[]): string[] {
    const { next, previous, trusted = "" } = AUTHORITIES.list(recorded)[0]?.outputs ?? {};
    if (next === undefined && previous === undefined) return [];
    const services = new Map(listServices(plan).map((service) => [keyOf(service), service]));
    const hosts = new Set<string>();
    for (const deployed of SERVICES.list(recorded.map(asApplied))) {
        const planned = services.get(keyOf(deployed));
        if (planned !== undefined && planned.offline !== true && isLagging(planned, deployed, trusted))
            hosts.add(planned.host);
    }
    return [...hosts].sort();
}

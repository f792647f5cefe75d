/**
 * Machines that have come back at other addresses, because their ports were lost too. In a shared network the old addresses may be
 * somebody else's by now, so no refresh or health check may take the site's passwords there.
 */
import type { RecordedResource } from "../../../clients/pulumiState";
import { asObject, asString, type Json, type JsonObject, objectsIn } from "../../../common/json";
import { selectSiteResources } from "../../../site/deployed/record";
import type { RescueSite } from "../site";

/** The inputs that say where servers are. Files stay as recorded, so the next `up` rewrites them. */
const SERVER_INPUTS = [
    "connection",
    "service",
    "server",
    "servers",
    "masters",
    "marathon",
    "mesos",
    "agents",
    "stateOwner",
];

/** Its rollout must see the move, because the members have to restart together. Its probes carry no password. */
const isEnsemble = (value: Json | undefined): boolean => asObject(value)["kind"] === "zookeeper";

/** @returns new addresses by the old ones */
function findMoves({ plan }: Pick<RescueSite, "plan">, resources: readonly RecordedResource[]): Map<string, string> {
    const inputsOf = (kind: string): JsonObject[] =>
        resources.flatMap(({ type, inputs = {} }) => (type === `mesos:index:${kind}` ? [inputs] : []));
    const present = new Set(inputsOf("Machine").map(({ instance }) => instance));
    const planned = new Map(plan.instances.map((instance) => [instance.host, instance]));
    const moves = new Map<string, string>();
    for (const { host, machine, connection, service } of inputsOf("HostConfig")) {
        const instance = planned.get(asString(host));
        if (instance === undefined || present.has(asObject(machine)["instance"])) continue;
        const members = isEnsemble(service) ? [] : objectsIn(asObject(service)["members"]);
        const own = instance.floatingIpPool === undefined ? connection : members.find(({ name }) => name === host);
        const former = asString(asObject(own)["address"]);
        if (former !== "" && former !== instance.address) moves.set(former, instance.address);
    }
    return moves;
}

/**
 * @param stateText output of `pulumi stack export`, with the new machines
 * @returns the same with their addresses in the site's services and work; undefined if no machine has moved
 */
export function followMovedMachines(
    site: Pick<RescueSite, "plan" | "recorded">,
    stateText: string,
): string | undefined {
    if (site.plan.instances.length === 0) return undefined;
    const state = JSON.parse(stateText) as { deployment: { resources: RecordedResource[] } };
    const own = selectSiteResources(site.recorded?.name, state.deployment.resources);
    const moves = findMoves(site, own);
    if (moves.size === 0) return undefined;
    const follow = (value: Json): Json =>
        JSON.parse(JSON.stringify(value).replace(/\b\d+(\.\d+){3}\b/g, (old) => moves.get(old) ?? old)) as Json;
    for (const { type, inputs = {} } of own) {
        if (!type.startsWith("mesos:") || type === "mesos:index:Machine") continue;
        for (const [key, value] of Object.entries(inputs))
            if (SERVER_INPUTS.includes(key) && !isEnsemble(value)) inputs[key] = follow(value);
    }
    return JSON.stringify(state);
}

/** Finds the services whose hosts can be reached. A refresh would wait for the others and then fail. */
import { once } from "node:events";
import pLimit from "p-limit";
import { nameOf } from "../../clients/pulumiUrn";
import { type Connection, sshAddressOf } from "../../clients/ssh/connection";
import { dialPort, prepareWays, timeoutVia } from "../../clients/ssh/dial";
import { qualifyName } from "../../site/deployed/record";
import { listServices } from "../../site/plan/services";
import type { HostSpec } from "../../site/plan/types";
import { resourcePrefix } from "../../site/serviceKinds";
import { hasPlaceholder } from "../../site/unknownValues";
import type { StackState } from "../../stack/pulumiStack";
import type { RescueSite } from "../rescue/site";

const SERVICE = "mesos:index:HostConfig";
const GREETING_MS = 5000;
const MAX_CONNECTIONS = 64;

/** Whether the host's sshd answers. */
async function isReachable(connection: Connection): Promise<boolean> {
    const { port = 22 } = connection;
    const address = sshAddressOf(connection);
    await prepareWays(address, connection);
    const stream = dialPort(address, port, connection);
    const signal = AbortSignal.timeout(timeoutVia(address, port, connection, GREETING_MS));
    try {
        await Promise.race([once(stream, "data", { signal }), once(stream, "end", { signal })]);
        return true;
    } catch {
        return false;
    } finally {
        stream.destroy();
    }
}

/** @returns names of the registered hosts that do not answer */
export async function findSilentHosts({ plan }: RescueSite): Promise<string[]> {
    const services = listServices(plan).filter(({ offline }) => offline !== true);
    const connections = new Map(services.map(({ host, connection }) => [host, connection]));
    for (const { host } of plan.instances) connections.delete(host);
    const limit = pLimit(MAX_CONNECTIONS);
    const answers = await Promise.all(
        [...connections.values()].map((connection) =>
            limit(async () => !hasPlaceholder(connection.address) && isReachable(connection)),
        ),
    );
    return [...connections.keys()].filter((_, index) => answers[index] !== true);
}

export const serviceName = ({ recorded }: RescueSite, spec: HostSpec): string =>
    qualifyName(recorded?.name, `${resourcePrefix(spec)}-${spec.host}`);

/** The services on hosts that answer. */
export interface ReachableServices {
    /** URNs of those in the state. */
    readonly recorded: readonly string[];
    /** For `--target`: the same, and patterns for those that the state lacks. */
    readonly targets: readonly string[];
    /** Names of the hosts that do not answer. */
    readonly silentHosts: readonly string[];
}

/** With the rules of their hosts, which the services depend on. */
export function selectTargets(site: RescueSite, targets: readonly string[], specs: readonly HostSpec[]): string[] {
    const hosts = new Set(specs.map(({ host }) => host));
    const firewalls = (site.plan.firewalls ?? []).filter(({ host }) => hosts.has(host));
    const names = new Set([...specs, ...firewalls].map((spec) => serviceName(site, spec)));
    return targets.filter((target) => names.has(nameOf(target)));
}

export async function findReachableServices(site: RescueSite, { resources }: StackState): Promise<ReachableServices> {
    const recorded = resources
        .filter(({ type }) => type === SERVICE)
        .map(({ urn, inputs }) => ({
            ...(inputs as unknown as Pick<HostSpec, "host" | "connection">),
            // The first run moves these to another parent.
            urn: urn.replace(/^.*:MetronomeFirewall\$/, "**"),
        }));
    const planned = listServices(site.plan).map((spec) => ({
        ...spec,
        urn: `**${SERVICE}::${serviceName(site, spec)}`,
    }));
    // The connection to a host that has left the site is only in the state.
    const connections = new Map([...recorded, ...planned].map(({ host, connection }) => [host, connection]));
    const limit = pLimit(MAX_CONNECTIONS);
    const silent = new Set<string>();
    await Promise.all(
        Array.from(connections, async ([host, connection]) => {
            const ask = (): Promise<boolean> => limit(() => isReachable(connection));
            if (!(await ask()) && !(await ask())) silent.add(host);
        }),
    );
    const known = new Set(recorded.map(({ urn }) => nameOf(urn)));
    const listUrns = (services: typeof recorded): string[] =>
        services.flatMap(({ host, urn }) => (silent.has(host) ? [] : urn));
    return {
        recorded: listUrns(recorded),
        targets: listUrns([...recorded, ...planned.filter(({ urn }) => !known.has(nameOf(urn)))]),
        silentHosts: [...silent].sort(),
    };
}

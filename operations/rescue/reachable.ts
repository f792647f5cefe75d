/** Finds the services whose hosts can be reached. A refresh would wait for the others and then fail. */
import { once } from "node:events";
import type { Connection } from "../../clients/ssh/connection";
import { dialPort, prepareWays, timeoutVia } from "../../clients/ssh/dial";
import { ConcurrencyLimit } from "../../common/concurrencyLimit";
import { nameOf } from "../../provider/urn";
import { listServices } from "../../site/plan/services";
import type { HostSpec } from "../../site/plan/types";
import { hasPlaceholder } from "../../site/unknownValues";
import type { StackState } from "../../stack/pulumiStack";
import type { RescueSite } from "./site";

const GREETING_MS = 5000;
const MAX_CONNECTIONS = 64;

/** Whether the host's sshd answers. */
async function isReachable(connection: Connection): Promise<boolean> {
    const { address, port = 22 } = connection;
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
    const limit = new ConcurrencyLimit(MAX_CONNECTIONS);
    const answers = await Promise.all(
        [...connections.values()].map((connection) =>
            limit.run(async () => !hasPlaceholder(connection.address) && isReachable(connection)),
        ),
    );
    return [...connections.keys()].filter((_, index) => answers[index] !== true);
}

/** @returns URNs of the services on reachable hosts, and names of the others */
export async function findReachableServices(
    { plan }: RescueSite,
    { resources }: StackState,
): Promise<{ urns: string[]; unreachable: string[] }> {
    const connections = new Map(listServices(plan).map(({ host, connection }) => [host, connection]));
    const limit = new ConcurrencyLimit(MAX_CONNECTIONS);
    const services = await Promise.all(
        resources
            .filter(({ type }) => type === "mesos:index:HostConfig")
            .map(async ({ urn, inputs }) => {
                // The connection to a host that has left the site is only in the state.
                const { host, connection } = inputs as unknown as Pick<HostSpec, "host" | "connection">;
                const ask = (): Promise<boolean> => limit.run(() => isReachable(connections.get(host) ?? connection));
                return { urn, isUp: (await ask()) || (await ask()) };
            }),
    );
    return {
        urns: services.filter(({ isUp }) => isUp).map(({ urn }) => urn),
        unreachable: services.filter(({ isUp }) => !isUp).map(({ urn }) => nameOf(urn)),
    };
}

/** Hosts that the site has given up, and that run its services again. */
import pLimit from "p-limit";
import type { RecordedResource } from "../../../clients/pulumiState";
import type { Ssh } from "../../../clients/ssh/ssh";
import { groupBy } from "../../../common/groupBy";
import { formatNames } from "../../../common/wording";
import { visitFormer } from "../../../provider/host/formerServices";
import { type FormerService, readFormerServices } from "../../../site/deployed/formerServices";
import type { Problem } from "../problem";

export interface FormerHost {
    readonly host: string;
    readonly address: string;
    /** Those that it still has. */
    readonly services: readonly string[];
    readonly answers: boolean;
    /** A restore has left it behind. Otherwise the next `up` that reaches it removes the services. */
    readonly isAbandoned: boolean;
}

const MAX_CONNECTIONS = 32;

async function readHost(ssh: Ssh, all: readonly [FormerService, ...FormerService[]]): Promise<FormerHost[]> {
    const [{ host, connection, isAbandoned = false }] = all;
    const describe = (services: readonly FormerService[], answers: boolean): FormerHost[] =>
        services.length === 0
            ? []
            : [{ host, address: connection.address, services: services.map(({ name }) => name), answers, isAbandoned }];
    const remaining: FormerService[] = [];
    for (const service of all) {
        const state = await visitFormer(ssh, service, "survey_former");
        if (state === "silent") return isAbandoned ? [] : describe(all, false);
        if (state === "running" || (state === "stopped" && !isAbandoned)) remaining.push(service);
    }
    return describe(remaining, true);
}

/** @param host the only one to ask. @default - all */
export async function readFormerHosts(
    resources: readonly RecordedResource[],
    ssh: Ssh,
    host?: string,
): Promise<FormerHost[]> {
    const limit = pLimit(MAX_CONNECTIONS);
    const wanted = readFormerServices(resources).filter((service) => host === undefined || service.host === host);
    const hosts = groupBy(wanted, ({ connection }) => connection.address).values();
    return (await Promise.all(Array.from(hosts, (services) => limit(() => readHost(ssh, services))))).flat();
}

export const formerHostProblems = (hosts: readonly FormerHost[] = []): Problem[] =>
    hosts
        .filter(({ answers }) => answers)
        .map(({ host, address, services, isAbandoned }) => ({
            code: "former",
            text: isAbandoned
                ? `the former ${host} at ${address} was given up in a restore, but runs ${formatNames(services)} again`
                : `${host} is back and still has ${formatNames(services)}, which the site no longer declares on that host`,
            fix: isAbandoned ? "switch it off" : "run up to remove these services",
            hosts: [host],
        }));

/** Whether Docker answers on the hosts of agents. An agent that has other tasks goes on offering its resources while it is down. */
import type { Ssh } from "../../../clients/ssh/ssh";
import { firstLine } from "../../../common/errors";
import { findDockerFault } from "../../../provider/host/dockerDaemon";
import type { HostSpec } from "../../../site/plan/types";
import { SAMPLE_SIZE } from "../sweep";
import { DOCKER, type ServiceStatus } from "./model";
import type { ReportedService } from "./serviceStatus";

/** Other agents get no tasks anyway. */
export const reliesOnDocker = ({ spec, service }: ReportedService): boolean =>
    service.state === "active" && spec.preflight.docker !== undefined;

export async function readDocker(ssh: Ssh, agent: HostSpec): Promise<ServiceStatus> {
    try {
        const trouble = await findDockerFault(ssh, agent);
        return { what: DOCKER, state: trouble === undefined ? "serving" : "down", trouble };
    } catch (error) {
        return { what: DOCKER, state: "unknown", trouble: firstLine(error) };
    }
}

const usedShare = ({ service: { load } }: ReportedService): number =>
    load === undefined ? 0 : load.cpus.used / Math.max(load.cpus.total, 1);

/** Each answer takes a login, so a large site is asked only about its idlest agents: one without Docker cannot keep its tasks. */
export function readDockerDaemons(ssh: Ssh, services: readonly ReportedService[]): Promise<ReportedService[]> {
    const agents = services.filter(reliesOnDocker).sort((a, b) => usedShare(a) - usedShare(b));
    return Promise.all(
        agents.slice(0, SAMPLE_SIZE).map(async ({ spec }) => ({ spec, service: await readDocker(ssh, spec) })),
    );
}

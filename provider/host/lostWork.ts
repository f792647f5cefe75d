/** Tells a preview what work is lost when a service restarts or is removed. */
import { HttpGroup } from "../../clients/http/group";
import { asObject } from "../../common/json";
import { formatCount } from "../../common/wording";
import { serviceKinds } from "../../site/serviceKinds";
import { type HostConfigInputs, planRestarts } from "./config";

export type RunningService = Pick<HostConfigInputs, "host" | "connection" | "offline" | "rollout" | "service">;

/** Reads `/status.json`. @returns undefined without an answer */
export type ReadStatus = (service: RunningService) => Promise<unknown>;

const TIMEOUT_MS = 5000;

export const readServiceStatus: ReadStatus = async ({ host, connection, service }) => {
    if (!("port" in service && "members" in service)) return undefined;
    const { address } = service.members.find(({ name }) => name === host) ?? connection;
    const urls = [`http://${address}:${service.port}`];
    return new HttpGroup(host, { urls, route: connection }).tryGet("/status.json", TIMEOUT_MS);
};

const nameOf = ({ rollout }: RunningService): string => rollout.tier.replace("/", " ");

/** @param service as it is deployed. @returns a warning, unless no job runs */
export async function describeLostJobs(
    service: RunningService,
    event: "restart" | "removal" | "move",
    readStatus: ReadStatus | undefined,
): Promise<string[]> {
    const { work } = serviceKinds()[service.service.kind];
    if (work === undefined) return [];
    const status = service.offline === true ? undefined : await readStatus?.(service).catch(() => undefined);
    const running = work.countRunning(asObject(status));
    const start = `${service.host}: the ${event} of ${nameOf(service)} loses`;
    if (running === undefined)
        return [`${start} its running jobs; their number is unknown, because its status could not be read`];
    if (running === 0) return [];
    return [`${start} ${formatCount(running, "running job")}`];
}

/** @returns warnings about an update */
export async function describeLostWork(
    before: HostConfigInputs,
    after: HostConfigInputs,
    readStatus: ReadStatus | undefined,
): Promise<string[]> {
    const { work } = serviceKinds()[before.service.kind];
    if (work === undefined || !planRestarts(before, after).some(({ unit }) => work.hasJobs(unit))) return [];
    // The old port, by the current way to the host.
    const jobs = await describeLostJobs({ ...after, service: before.service }, "restart", readStatus);
    const freshStart = work.describeFreshStart(before, after);
    return freshStart === undefined ? jobs : [...jobs, `${after.host}: ${nameOf(after)} ${freshStart}`];
}

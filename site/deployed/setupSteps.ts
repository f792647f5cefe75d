/** Setup steps that must run again, because a refresh has found their host without them. */
import { hasServed } from "./established";
import { type DeployedService, listFilePaths } from "./resources";

type StepService = Pick<DeployedService, "files" | "lostSteps" | "outputs">;

/** A refresh drops the files that a host lacks. */
const isWiped = (service: StepService): boolean => hasServed(service.outputs) && listFilePaths(service).length === 0;

/**
 * The result grows once for each loss, however many runs read the same refresh. Earlier versions recorded no steps on hosts, so theirs
 * count as lost only with the files of all services.
 *
 * @param services those of the step's host, from the state
 * @param recorded the step's number of reruns in the state
 */
export function countReruns(services: readonly StepService[], step: string, recorded: number): number {
    const lost = services.flatMap(({ lostSteps }) => lostSteps?.[step] ?? []);
    const isReinstalled = services.length > 0 && services.every(isWiped);
    return Math.max(recorded, isReinstalled ? 1 : 0, ...lost.map((reruns) => reruns + 1));
}

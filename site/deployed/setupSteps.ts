/** Setup steps that must run again, because a refresh has found their host without them. */
import type { RecordedResource } from "../../clients/pulumiState";
import { asNumber, asObject } from "../../common/json";
import { hasServed } from "./established";

/** A refresh drops the files that a host lacks. */
const isWiped = ({ inputs, outputs }: RecordedResource): boolean =>
    hasServed(outputs) && Object.keys(asObject(inputs?.["files"])).length === 0;

/**
 * The result grows once for each loss, however many runs read the same refresh. Earlier versions recorded no steps on hosts, so theirs
 * count as lost only with the files of all services.
 *
 * @param services those of the step's host, from the state
 * @param recorded the step's number of reruns in the state
 */
export function countReruns(services: readonly RecordedResource[], step: string, recorded: number): number {
    const lost = services.flatMap(({ inputs }) => asObject(inputs?.["lostSteps"])[step] ?? []);
    const isReinstalled = services.length > 0 && services.every(isWiped);
    return Math.max(recorded, isReinstalled ? 1 : 0, ...lost.map((reruns) => asNumber(reruns) + 1));
}

/** Tells a program which jobs end with the services that it removes. A preview runs no deletion, so no resource can say that. */
import { describeLostJobs, type ReadStatus, type RunningService } from "../host/lostWork";
import type { PluginFunction } from "../resources/resource";

export interface CheckLostWorkResult {
    readonly warnings?: readonly string[];
}

export const checkLostWork =
    (readStatus: ReadStatus): PluginFunction =>
    async (args) => {
        const { services } = args as unknown as { readonly services: readonly RunningService[] };
        const warnings = await Promise.all(services.map((service) => describeLostJobs(service, "removal", readStatus)));
        return { warnings: warnings.flat() };
    };

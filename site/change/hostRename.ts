/** Resources are named after their host. Under a new name, the engine would set a service up on a machine and then remove it from there. */
import type { RecordedResource } from "../../clients/pulumiState";
import { groupBy } from "../../common/groupBy";
import { type Issue, makeIssue } from "../../common/issue";
import { listRecordedServices } from "../deployed/resources";
import { formatPath } from "../fieldPath";
import { placeOf } from "../plan/hostSpec";
import { listServices } from "../plan/services";
import type { SitePlan } from "../plan/types";

/** A virtual machine with another name is another machine. */
export function checkRenames(plan: SitePlan, resources: readonly RecordedResource[]): Issue[] {
    const recorded = groupBy(
        listRecordedServices(resources).filter(({ machine }) => machine === undefined),
        placeOf,
    );
    const issues = new Map<string, Issue>();
    for (const spec of listServices(plan)) {
        const { host, connection } = spec;
        const present = recorded.get(placeOf(spec));
        if (present === undefined || present.some((one) => one.host === host)) continue;
        const former = present[0].host;
        issues.set(
            host,
            makeIssue(
                "HOST_RENAMED",
                formatPath(["hosts", host]),
                `${connection.address} is deployed as the host ${former}, and a host cannot be renamed in one run`,
                {
                    value: host,
                    allowed: former,
                    fix: `remove ${former} and run up, which drains it; then add the machine as ${host}`,
                },
            ),
        );
    }
    return [...issues.values()];
}

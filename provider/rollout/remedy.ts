/**
 * The one change of a quorum that is made while a member is out of reach. A leader that exits over its limits leaves the site without a
 * master anyway, and a member that comes back with the old limits does no harm.
 */
import { masterPaths } from "../../site/plan/paths";
import { type HostConfigInputs, isControlOnly, planRestarts } from "../host/config";
import { findDifferences, type Properties } from "../wire";

const LIMITS = /^MESOS_(RECOVERY_AGENT_REMOVAL_LIMIT|REGISTRY_FETCH_TIMEOUT)=.*\n/gm;

/** Whether a change concerns only the limits of a new leader's recovery. */
export function isRemedy(config: HostConfigInputs, before: HostConfigInputs | undefined): boolean {
    if (before === undefined || config.service.kind !== "mesosMaster") return false;
    const [old, next] = [before, config].map(({ files }) => files[masterPaths.env]?.content);
    // A member that has missed a change is also due when that was taken back.
    const isDue = old !== next || before.isBehind === true;
    if (!isDue || old?.replace(LIMITS, "") !== next?.replace(LIMITS, "")) return false;
    const select = ({ files, service, units }: HostConfigInputs): Properties =>
        ({ files, service, units }) as unknown as Properties;
    return (
        planRestarts(before, config).every(({ because }) => because.join() === masterPaths.env) &&
        findDifferences(select(before), select(config)).every(
            ({ path }) => isControlOnly(path) || path[1] === masterPaths.env,
        )
    );
}

/** Settings that the declared version of Mesos cannot fulfil. */
import { formatPath } from "../fieldPath";
import { declaredVersion } from "../plan/distribution";
import type { CheckInput, Report } from "./report";
import { isOlderVersion } from "../../common/versions";

/** First version that implements UPDATE_QUOTA and DRAIN_AGENT (src/master/http.cpp of Mesos). */
const firstVersion = "1.9";

export function checkMesosVersion({ site }: CheckInput, report: Report): void {
    const version = declaredVersion(site.distribution);
    if (version === undefined || !isOlderVersion(version, firstVersion)) return;
    const addError = (path: string, subject: string): void =>
        report.addError("MESOS_VERSION", path, `${subject} need Mesos ${firstVersion} or newer`, {
            value: version,
            fix: "remove this setting, or upgrade Mesos first",
        });
    // Existing masters may have another version than the agents of this site.
    if (site.masters.existing === undefined && Object.keys(site.quotas).length > 0) addError("quotas", "quotas");
    for (const [pool, { state, overrides }] of Object.entries(site.pools)) {
        if (state === "drained") addError(formatPath(["pools", pool, "state"]), "drained agents");
        for (const [range, override] of Object.entries(overrides))
            if (override.state === "drained")
                addError(formatPath(["pools", pool, "overrides", range, "state"]), "drained agents");
    }
}

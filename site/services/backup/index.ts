/** The timers that back up the site's state, and the data of its work. */
import { each, keep } from "../../rehearsal/fieldClass";
import { listSchedulerPlans } from "../../workloads/workload";
import type { CoreService } from "../service";
import { checkBackup } from "./checks";
import { checkBackupData } from "./dataChecks";
import { planDataBackups } from "./dataPlan";
import { planBackups } from "./plan";

export const backup: CoreService = {
    kind: "backup",
    check: checkBackup,
    rehearsal: {
        // The copy reads the original's store. Its plan has no timers, and its hosts and commands refuse to save.
        backup: keep("recipients to keep programs exclude maxAgeHours", {
            s3: keep("endpoint region"),
            timer: keep("at to access hostKeys healthTimeoutSec"),
            data: each(
                keep(
                    "app path volume workload hosts pool before user beforeTimeoutSec exclude at keep keepMonthly login",
                ),
            ),
        }),
    },
    plan: (context, plan) => planBackups(context, listSchedulerPlans(plan)),
    component: { type: "backup:HostBackups", name: "backups" },
    usesBackupStore: true,
};

export const dataBackup: CoreService = {
    kind: "dataBackup",
    check: checkBackupData,
    plan: (context, { pools }) => planDataBackups(context, pools),
    component: { type: "backup:HostBackups", name: "data-backups", parent: "site" },
    waitsFor: "nothing",
    usesBackupStore: true,
};

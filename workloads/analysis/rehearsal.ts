/** A rehearsal keeps the analysis, so that the notebooks can be restored and opened. */
import { dropped, each, keep } from "../../site/rehearsal/fieldClass";

const size = keep("cpus memMiB diskMiB");
const software = keep("python setup image environment", { volumes: each(keep("host container readOnly")) });

const user = keep("host user uid role maxWorkers", {
    // On a shared file system, it is the original's folder. The copy gets one in `homesDir`.
    home: dropped(),
    notebook: size,
    software,
});

export const analysisClasses = keep(
    `members systemUser principal frameworkName zkPath port role failoverTimeoutSec startSec healthTimeoutSec domain tls
    backendTls pools homesDir maxWorkers clustersPerUser idleSec shareSec retireSec leaseSec`,
    {
        package: keep("name version"),
        avoid: keep("failures earlySec avoidSec maxAvoidSec"),
        users: each(user),
        software,
        notebook: size,
        worker: size,
    },
);

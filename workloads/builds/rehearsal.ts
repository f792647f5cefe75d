/** A rehearsal keeps the store, so that its packages can be restored. It builds, fetches, reports and delivers nothing. */
import { dropped, each, keep } from "../../site/rehearsal/fieldClass";

export const buildsClasses = keep("user principal readers publicStores", {
    store: keep(
        "host dir user port gitPort statusPort cpus memMiB caFile zkPath keepRuns keepReleases freeMiB lostSec",
        {
            publicUrl: dropped(),
        },
    ),
    mirror: keep("everySec dir", {
        sources: dropped({}),
        replaces: dropped(),
        automatic: dropped(false),
        credentialFile: dropped(),
    }),
    builders: each(keep("pool architecture program environment", { sizes: each(keep("cpus memMiB diskMiB")) })),
    releaseManagers: dropped(),
    releases: dropped({}),
    checks: dropped({}),
    deliveries: dropped(),
});

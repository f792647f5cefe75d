import globalTeardown from "./globalTeardown";
import { lab } from "./hosts";
import { IS_KEPT, IS_OWN_LAB } from "./places";
import { removeSavedLabs, restoreLab } from "./savedLab";
import { BARE_SITE } from "./startingPoints";

/**
 * A user gets a working lab back, whatever the last suite has done to it. The runner's own labs lose their hosts, which would
 * use processor time until the next suite starts.
 */
export default async function longTeardown(): Promise<void> {
    if (IS_OWN_LAB) return lab("down", "--purge");
    if (!IS_KEPT) await restoreLab(BARE_SITE.name);
    removeSavedLabs();
    globalTeardown();
}

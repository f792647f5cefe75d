import globalTeardown from "./globalTeardown";
import { IS_KEPT, IS_OWN_LAB } from "./places";
import { removeSavedLabs, restoreLab } from "./savedLab";
import { BARE_SITE } from "./startingPoints";

/** A user gets a working lab back, whatever the last suite has done to it. The runner removes its own labs itself. */
export default async function longTeardown(): Promise<void> {
    if (IS_OWN_LAB) return;
    if (!IS_KEPT) await restoreLab(BARE_SITE.name);
    removeSavedLabs();
    globalTeardown();
}

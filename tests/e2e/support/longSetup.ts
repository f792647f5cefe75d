import globalSetup from "./globalSetup";
import { COPY_VARIABLE } from "./places";
import { isSaved, removeSavedLabs, saveLab } from "./savedLab";
import { BARE_SITE } from "./startingPoints";

/** Saves the bare site, unless an earlier suite in the same lab of the runner has done so. */
export default async function longSetup(): Promise<void> {
    if (process.env[COPY_VARIABLE] !== undefined && isSaved(BARE_SITE.name)) return;
    removeSavedLabs();
    await globalSetup();
    await saveLab(BARE_SITE.name);
}

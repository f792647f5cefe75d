/** Hooks of every long suite. They run before the suite's own, which need to clean up only what is on this machine itself. */
import { rmSync } from "node:fs";
import { findRestartFile } from "../../../stack/deploy/restartMetronome";
import { saveJournalsOnFailure } from "./journals";
import { copyDir } from "./places";
import { endLeftovers } from "./processes";
import { resetLab } from "./startingPoints";
import { tellName } from "./steps";

saveJournalsOnFailure();
beforeAll(resetLab);
beforeEach(tellName);
// An `up` that still runs, or the restarts that a killed one has asked for, would change the next suite's lab.
afterAll(async () => {
    await endLeftovers();
    rmSync(findRestartFile({ folder: copyDir(), stack: "lab" }), { force: true });
});

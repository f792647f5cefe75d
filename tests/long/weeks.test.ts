/** The search of a site's weeks (tests/support/weeks) on the lab. All steps work on one site, which goes on after a finding. */
import { LabSite } from "../e2e/support/labSite";
import { countRuns } from "../support/searches";
import { REPLAY, SEED, Week } from "../support/weeks/week";

const STEPS = REPLAY?.length ?? countRuns(4, 30);

const site = new LabSite();
const week = new Week(site, SEED, STEPS);

beforeAll(async () => {
    await site.open();
    await week.begin();
});

test.each(Array.from({ length: STEPS }, (_, index) => index + 1))(
    `step %i of seed ${SEED}: the change finishes, and loses nothing`,
    () => expect(week.takeStep()).resolves.toBeUndefined(),
);

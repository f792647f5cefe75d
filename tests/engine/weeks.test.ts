/** The search of a site's weeks (tests/support/weeks) on simulated hosts. Each week begins with a new site, and ends at its first finding. */
import { countRuns } from "../support/searches";
import { REPLAY, SEED, Week } from "../support/weeks/week";
import { SimulatedSite } from "./simulatedSite";

const WEEK_STEPS = REPLAY?.length ?? 10;
const STEPS = REPLAY?.length ?? countRuns(2, 300);

const weeks = Array.from({ length: Math.ceil(STEPS / WEEK_STEPS) }, (_, index) => ({
    seed: SEED + index,
    steps: Math.min(WEEK_STEPS, STEPS - index * WEEK_STEPS),
}));

// A step mostly waits, so the weeks of a long search run side by side.
test.concurrent.each(weeks)(
    "week $seed: each of $steps changes finishes, and loses nothing",
    async ({ seed, steps }) => {
        const site = new SimulatedSite();
        try {
            await site.open();
            const week = new Week(site, seed, steps);
            await week.begin();
            for (let step = 0; step < steps; step++) await week.takeStep();
        } finally {
            expect(site.close()).toEqual([]);
        }
    },
    3_600_000,
);

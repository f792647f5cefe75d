/** Whether a campaign names a host as the reason for its failures. */
import { listWarnings } from "../../../../workloads/campaigns/program/findings";

test.each([
    ["runs", undefined, true],
    ["has ended with results", { tasks: { done: 8 } }, true],
    ["has failed on every host", { tasks: { done: 0 } }, false],
])("an avoided host of a run that %s", (_, summary, isNamed) => {
    const avoided = [{ host: "bm5", reason: "5 tasks in a row failed there" }];
    const progress = { summary, avoided, stages: [], failures: [], undeclared: [], losses: [], indirectHosts: [] };
    const facts = [progress, { work: { kind: "production" } }] as unknown as Parameters<typeof listWarnings>;
    expect(listWarnings(...facts)).toEqual(isNamed ? ["bm5 is avoided: 5 tasks in a row failed there"] : []);
});

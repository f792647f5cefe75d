import { parseRoles } from "../../../../clients/mesos/state";
import { parsePeriod } from "../../../../cli/status/shares";
import { listRoleShares } from "../../../../operations/observe/shares/roleShares";
import type { SiteStatus } from "../../../../operations/observe/status/model";
import { listRoleCells } from "../../../../operations/observe/view/roles";
import { findWaitingRuns } from "../../../../programs/sharing/waiting";
import { liveJob } from "../../../fakes/completeAnswers";

test("a role is listed if it uses something or waits, with its projects", () => {
    const roles = parseRoles({
        roles: [{ name: "idle" }, { name: "mc", weight: 2, allocated: { cpus: 30, mem: 2048 } }],
    });
    const activeRuns = [
        { createdAt: "2030-01-01T01:00:00.000+0000", tasks: [] },
        { createdAt: "2030-01-01T00:00:00.000+0000", tasks: [{}] },
    ];
    const waiting = findWaitingRuns(
        [{ id: "nightly", run: { cpus: 20 }, activeRuns }, { id: "quiet" }].map(liveJob),
        "builds",
    );
    const shares = [{ role: "mc", project: "production-a", cpus: 30, lostCoreSec: 0 }];
    const status: Partial<SiteStatus> = {
        at: "2030-01-01T01:00:40Z",
        shares: { roles: listRoleShares(roles, { waiting, shares }), unread: [] },
    };
    expect(listRoleCells(status as SiteStatus)).toEqual([
        ["builds", "1", "0 CPUs, 0 MiB", "job nightly (20 CPUs) for 40 s"],
        ["mc", "2", "30 CPUs, 2 GiB", ""],
        ["- production-a", "", "30 CPUs", ""],
    ]);
});

test("a period is a duration until now, or two dates", () => {
    expect(parsePeriod("7d", 5e9)).toEqual({ lengthSec: 604_800, endSec: 5e6 });
    expect(parsePeriod("1970-01-02..1970-01-04", 5e9)).toEqual({ lengthSec: 172_800, endSec: 259_200 });
});

test.each(["", "7", "0d", "1M", "1..2", "2030-01-02", "2030-01-02..2030-01-01", "2030-13-01..2031-01-01"])(
    "%j is no period",
    (text) => {
        expect(() => parsePeriod(text, 0)).toThrow(/give a duration/);
    },
);

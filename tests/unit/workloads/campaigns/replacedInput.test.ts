/** A validation that follows a release, and whose manager finds that a remote input has been replaced. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { PublishedRun } from "../../../../clients/releases/types";
import { prepareFolder } from "../../../../workloads/campaigns/program/folder";
import type { Progress } from "../../../../workloads/campaigns/program/manager";
import { ReleaseFollower } from "../../../../workloads/campaigns/program/releases/follower";
import { RunChooser } from "../../../../workloads/campaigns/program/runChoice";
import { campaignSchema } from "../../../../workloads/campaigns/program/settings";

const INPUT = "https://store.invalid/raw";
const dir = mkdtempSync(join(tmpdir(), "campaign-"));
afterAll(() => rmSync(dir, { recursive: true }));

const passed = {
    phase: "ended",
    summary: { passed: true, failures: [] },
    failures: [],
    running: [],
    slow: [],
    stages: [],
    tasks: {},
};

test("its trial gives no verdict, and the reference is made again", async () => {
    const releases = { store: "", build: "daily.el9", delivery: "grid", format: "cvmfs" } as const;
    const stages = [
        { name: "reco", kind: "each", command: "reco {input} {output}" },
        { name: "compare", kind: "each", command: "diff {reference} {input} >{output}" },
    ];
    const work = { kind: "validation", release: "daily", inputs: [INPUT], stages };
    const declared = campaignSchema.parse({
        name: "physics",
        dir,
        catalogs: [""],
        port: 1,
        statusPort: 2,
        releases,
        work,
    });
    const follower = new ReleaseFollower(
        () => declared,
        releases,
        new RunChooser(declared, new AbortController().signal),
    );
    const runs: PublishedRun[] = [];
    jest.spyOn(follower.source, "listRuns").mockResolvedValue(runs);
    const publish = (run: string): void => {
        const deliveries = [{ delivery: "grid", format: "cvmfs", state: "delivered", detail: `/cvmfs/${run}` }];
        runs.unshift({ run, standing: "released", deliveries, verdicts: { physics: { state: "waiting" } } } as never);
    };
    /** Does what the manager does. @returns the run that it has worked on, and whether that had a reference */
    async function finishTrial(isReplaced = false): Promise<unknown> {
        await follower.advance();
        const { campaign } = follower;
        if (campaign.assignment === undefined) throw new Error(campaign.awaited);
        const { folder, release, referenceFolder } = campaign.assignment;
        await prepareFolder(campaign, folder, "2");
        writeFileSync(join(folder.path, "_comparable.sha256"), "");
        if (isReplaced) writeFileSync(join(folder.path, "_outdated"), INPUT);
        await follower.advance({ folder: folder.path, campaign, progress: passed as unknown as Progress });
        return [release.run, referenceFolder !== undefined];
    }
    publish("r1");
    await finishTrial();
    publish("r2");
    expect(await finishTrial(true)).toEqual(["r2", true]);
    expect(follower.series.findTrial("r2")?.outcome.state).toBe("running");
    expect([await finishTrial(), await finishTrial()]).toEqual([
        ["r1", false],
        ["r2", true],
    ]);
    expect(follower.series.findTrial("r2")?.outcome.state).toBe("passed");
});

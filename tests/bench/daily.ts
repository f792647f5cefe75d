/** Everyday commands, on the lab of this commit and on that of the last release. */
import { compareLabs, Lab, tabulate } from "./dailyLab";
import { judgeAgainstRelease, openRelease, type PartResult, projectDir, RELEASE } from "./lib.mjs";

export async function measurePart(): Promise<PartResult> {
    const results = await compareLabs(new Lab(projectDir, 1), new Lab((await openRelease()).projectDir, 2));
    return {
        goals: results.map(({ title, now, before }) => judgeAgainstRelease(title, now, before, "wall")),
        tables: tabulate(results, RELEASE),
        notes: ["Each commit has its own lab, with its own example. The greeting includes the preview of `up --yes`."],
    };
}

/** Everyday commands, on the lab of this commit and on that of the last release. */
import { CHANGED_APP, compareLabs, type Comparison, IDLE_UP, Lab, tabulate } from "./dailyLab";
import { judge, judgeAgainstRelease, openRelease, type PartResult, projectDir, RELEASE } from "./lib.mjs";

function judgeCommand({ title, now, before }: Comparison): PartResult["goals"][number] {
    if (title === IDLE_UP) return judge(`${title}: CPU time against ${RELEASE}`, now.cpu, before.cpu, 0.6);
    if (title === CHANGED_APP) return judge(`${title}: wall time against ${RELEASE}`, now.wall, before.wall, 0.6);
    return judgeAgainstRelease(title, now, before, "wall");
}

/** Takes the lab of version 1.4 to today's defaults. It has no firewall for bare metal. */
const STEPS = [
    { "zookeeper.tls": { mode: "accepted" }, "masters.tls": { mode: "offered" } },
    { "zookeeper.tls": { mode: "offered" }, "marathon.tls": { issuer: "site" }, "metronome.tls": { issuer: "site" } },
    { "zookeeper.tls": { mode: "required" }, "masters.tls": { mode: "required" }, "pages.tls": { mode: "required" } },
];

export async function measurePart(): Promise<PartResult> {
    const before = new Lab((await openRelease()).projectDir, 2);
    const now = new Lab(projectDir, 1);
    const results = await compareLabs(now, before, async () => {
        await now.change({ "firewall.bareMetal": "open" });
        for (const fields of STEPS) await before.change(fields);
    });
    return {
        goals: results.map(judgeCommand),
        tables: tabulate(results, RELEASE),
        notes: [
            `Each commit has its own lab, with its own example. Both require TLS. Neither has the firewall, which ${RELEASE} lacks.`,
            "The greeting includes the preview of `up --yes`.",
        ],
    };
}

/** What TLS costs: the everyday commands on two labs of this commit, one of which turns it off. */
import { compareLabs, Lab, tabulate } from "./dailyLab";
import { type PartResult, projectDir, ratio } from "./lib.mjs";

/** A running site gets there in steps. */
const STEPS = [
    {
        "zookeeper.tls": { mode: "offered" },
        "masters.tls": { mode: "offered" },
        "marathon.tls": false,
        "metronome.tls": false,
    },
    { "zookeeper.tls": { mode: "accepted" }, "masters.tls": false },
    { "zookeeper.tls": false },
];

export async function measurePart(): Promise<PartResult> {
    const plain = new Lab(projectDir, 2);
    const results = await compareLabs(new Lab(projectDir, 1), plain, async () => {
        for (const fields of STEPS) await plain.change(fields);
    });
    return {
        goals: results.map(({ title, now, before }) => ({
            what: `${title}: wall time with TLS against without`,
            value: `${ratio(now.wall, before.wall)} ×`,
            goal: "–",
        })),
        tables: tabulate(results, "without TLS"),
        notes: ["ZooKeeper's members, Mesos, Marathon and Metronome accept only TLS, with the site's own authority."],
    };
}

/** What TLS costs: the everyday commands on two labs of this commit, one of which requires it. */
import { compareLabs, Lab, tabulate } from "./dailyLab";
import { type PartResult, projectDir, ratio } from "./lib.mjs";

/** A running site gets there in steps. */
const STEPS = [
    {
        "zookeeper.tls": { mode: "accepted" },
        "masters.tls": { mode: "offered" },
        "marathon.tls": { issuer: "site" },
        "metronome.tls": { issuer: "site" },
        certificates: { authority: { protect: false } },
    },
    { "zookeeper.tls": { mode: "offered" }, "masters.tls": { mode: "required" } },
    { "zookeeper.tls": { mode: "required" } },
];

export async function measurePart(): Promise<PartResult> {
    const secure = new Lab(projectDir, 1);
    const results = await compareLabs(secure, new Lab(projectDir, 2), async () => {
        for (const fields of STEPS) await secure.change(fields);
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

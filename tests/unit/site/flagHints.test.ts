/** For each flag that the plan sets itself, the error names an existing field. */
import { firstVersions, flagTypes } from "../../../clients/mesos/flags";
import { MARATHON_TIMES } from "../../../site/plan/marathonDefaults";
import { mastersSchema } from "../../../site/schema/masters";
import { poolSchema } from "../../../site/schema/pools";
import { marathonSchema, metronomeSchema } from "../../../site/schema/services";
import { siteSchema } from "../../../site/workloads/siteSchema";
import { changed, faultsOf, planOf } from "./sites";

const frameworks = { marathon: { roles: ["services"], users: ["www"] } };
const services = {
    frameworks,
    "marathon members": ["bm1"],
    "metronome members": ["bm2"],
    "metronome principal": "marathon",
};

/** Names of a program's flags in the file of its unit, as the planner writes them. */
function flagsIn(text: string, prefix: string): string[] {
    return [...text.matchAll(new RegExp(`^${prefix}_(\\w+)=`, "gm"))].map(([, name = ""]) => name.toLowerCase());
}

const { masters, pools, schedulers } = planOf(changed(services));
const fileOf = (files: Readonly<Record<string, { readonly content: string }>> | undefined, path: string): string =>
    files?.[path]?.content ?? "";

const plain = planOf(changed({ "masters tls": false }));

test.each([
    ["masters", flagsIn(fileOf(plain.masters.members[0]?.files, "/etc/mesos/master.env"), "MESOS")],
    ["agents", flagsIn(fileOf(plain.pools[0]?.agents[0]?.files, "/etc/mesos/agent.env"), "MESOS")],
] as const)("the %s of Mesos 1.8 know every flag that the plan sets", (program, flags) => {
    const unknown = flags.filter((flag) => flagTypes[program][flag] === undefined || firstVersions[flag] !== undefined);
    expect(unknown).toEqual([]);
});

const programs: [string, string, string[], object][] = [
    [
        "masters",
        "masters flags",
        flagsIn(fileOf(masters.members[0]?.files, "/etc/mesos/master.env"), "MESOS"),
        mastersSchema.shape,
    ],
    [
        "agents",
        "pools work flags",
        flagsIn(fileOf(pools[0]?.agents[0]?.files, "/etc/mesos/agent.env"), "MESOS"),
        poolSchema.shape,
    ],
    ...(["marathon", "metronome"] as const).map((kind): [string, string, string[], object] => [
        kind,
        `${kind} settings`,
        flagsIn(
            fileOf(schedulers.find((one) => one.kind === kind)?.members[0]?.files, `/etc/${kind}/${kind}.env`),
            kind === "marathon" ? "MARATHON" : "METRONOME",
        ),
        kind === "marathon" ? marathonSchema.shape : metronomeSchema.shape,
    ]),
];

test.each(programs)("of %s", (_what, at, flags, shape) => {
    expect(flags.length).toBeGreaterThan(5);
    const set = Object.fromEntries(flags.map((flag) => [flag, "x"]));
    const told = faultsOf(changed({ ...services, [at]: set })).filter(({ code }) => code === "FLAG_OWNED");
    // These have defaults of ours, but no fields: stack files have always been free to set them.
    const owned = flags.filter((flag) => !(flag in MARATHON_TIMES) && flag !== "executor_reregistration_timeout");
    expect(told.map(({ path }) => path.split(".").pop()).sort()).toEqual(owned.sort());
    const known = [...Object.keys(shape), ...Object.keys(siteSchema().shape)];
    for (const { path, fix = "" } of told) {
        const named = /^set `([\w.]+)`$/.exec(fix)?.[1]?.split(".")[0];
        if (named !== undefined)
            expect([path, known.includes(named) ? "is a field" : named]).toEqual([path, "is a field"]);
    }
});

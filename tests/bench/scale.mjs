// Previews of large sites against the last release.
import {
    judge,
    judgeAgainstRelease,
    note,
    openRelease,
    previewUnchanged,
    project,
    RELEASE,
    round,
    takeTurns,
} from "./lib.mjs";

const SIZES = (process.env.BENCH_SIZES ?? "1000,10000").split(",").map(Number);
const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 2);
const GROUP = 250;

/** A site of three masters and n registered agents in one pool, addresses by ranges. */
export function largeSite(n) {
    const groups = Array.from({ length: Math.ceil(n / GROUP) }, (_, i) => {
        const last = Math.min(GROUP, n - i * GROUP);
        return {
            hosts: `r${String(i).padStart(2, "0")}n[001-${String(last).padStart(3, "0")}]`,
            address: `10.30.${i}.[1-${last}]`,
        };
    });
    return `config:
  pulumi-mesos:site:
    cluster: large
    ssh: {user: root}
    distribution: {kind: apt, package: mesos}
    hosts:
      "m[1-3]": {kind: bareMetal, address: "10.29.0.[1-3]", zone: [a, b, c]}
${groups.map(({ hosts, address }) => `      "${hosts}": {kind: bareMetal, address: "${address}", zone: a}`).join("\n")}
    zookeeper: {members: {m1: 1, m2: 2, m3: 3}}
    masters: {members: ["m[1-3]"]}
    pools:
      all:
        hosts: [${groups.map(({ hosts }) => `"${hosts}"`).join(", ")}]
        attributes: {rack: r1, type: build}
        resources: {cpus: 30, memMiB: 120000, diskMiB: 900000}
    frameworks:
      marathon: {roles: [services], users: [root, nobody]}
`;
}

const titles = { noop: "this commit", before: RELEASE };
/** Larger sites run once. */
const REPEATED = SIZES[0];
const kinds = { program: ["program"], plugin: ["plugin mesos", "node, other"], engine: ["engine"] };

function describeKind(run, names) {
    const sum = (key) => names.reduce((total, name) => total + (run.kinds[name]?.[key] ?? 0), 0);
    return `${round(sum("cpu"))} (${Math.round(sum("peakMiB"))})`;
}

export async function scale() {
    const runs = {};
    const release = await openRelease();
    for (const n of SIZES) {
        const sides = {};
        for (const [name, create] of Object.entries({ noop: project, before: release.project })) {
            const site = await create(`scale${n}`, { large: largeSite(n) }, { isOffline: true });
            await site.pretendUp("large", { timeoutSec: 1800 });
            sides[name] = () => previewUnchanged(site, "large");
        }
        note(`scale: ${n} agents`);
        runs[n] = await takeTurns(n === REPEATED ? ROUNDS : 1, sides);
    }
    const [first, last] = [SIZES[0], SIZES.at(-1)];
    const { noop, before } = runs[last];
    const subject = `no-op preview of ${last} agents`;
    return {
        data: runs,
        tables: [
            {
                title: `Previews of n registered agents (in turns, best of ${ROUNDS} for ${REPEATED}, one run for more; memory is the sum over all processes at one moment)`,
                head: [
                    ...["n", "what", "CPU s", "wall s", "CPU ms/host", "peak MiB"],
                    ...Object.keys(kinds).map((kind) => `${kind}: CPU s (peak MiB)`),
                ],
                rows: SIZES.flatMap((n) =>
                    Object.entries(runs[n]).map(([name, run]) => [
                        ...[n, titles[name], run.cpu, run.wall, round((run.cpu / n) * 1000), run.peakMiB],
                        ...Object.values(kinds).map((names) => describeKind(run, names)),
                    ]),
                ),
            },
        ],
        goals: [
            ...SIZES.map((n) =>
                judgeAgainstRelease(`no-op preview of ${n} agents`, runs[n].noop, runs[n].before, "cpu"),
            ),
            judge(`${subject}: peak memory against ${RELEASE}`, noop.peakMiB, before.peakMiB, 1),
            judge(
                `${subject}: CPU for each host, against ${first} agents`,
                noop.cpu / last,
                runs[first].noop.cpu / first,
                1.05,
            ),
        ],
    };
}

// `check` of a site with ten times the hosts and apps must not take more than ten times as long.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectDir } from "../../toolchain/places.mjs";
import { judgeAgainstRelease, measure, openRelease, ratio, RELEASE, scratch, takeTurns } from "./lib.mjs";
import { largeSite } from "./scale.mjs";

const SIZES = [
    { hosts: 300, apps: 100 },
    { hosts: 3000, apps: 1000 },
];
const RUNS = Number(process.env.BENCH_ROUNDS ?? 3);
const GOAL = 10;

const app = (index) => ({
    id: `/group${index % 10}/app${index}`,
    cmd: "exec python3 -m http.server $PORT0",
    cpus: 0.5,
    mem: 256 + index,
    instances: 2,
    constraints: [
        ["hostname", "UNIQUE"],
        ["type", "LIKE", "build"],
    ],
    portDefinitions: [{ port: 10_000 + index }],
    labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: `app${index}.test` },
    healthChecks: [{ protocol: "MESOS_HTTP", path: "/" }],
});

/** @returns the stack file */
export function writeSite(dir, { hosts, apps }) {
    mkdirSync(join(dir, "apps"));
    for (let i = 0; i < apps; i++) writeFileSync(join(dir, "apps", `app${i}.json`), JSON.stringify(app(i), null, 2));
    const services = ['marathon: {members: ["m[1-3]"]}', "loadBalancer: {hosts: [m1]}", "apps: [apps]"];
    writeFileSync(join(dir, "Pulumi.yaml"), "name: pulumi-mesos\nruntime: nodejs\n");
    const file = join(dir, "Pulumi.large.yaml");
    writeFileSync(file, largeSite(hosts) + services.map((line) => `    ${line}\n`).join(""));
    return file;
}

export async function check() {
    const runs = [];
    const goals = [];
    const release = await openRelease();
    for (const size of SIZES) {
        const cwd = scratch("check");
        const file = writeSite(cwd, size);
        const side = (root) => () =>
            measure("node", [join(root, "bin", "pulumi-mesos.js"), "check", "-s", file], { cwd });
        const { now, before } = await takeTurns(RUNS, { now: side(projectDir), before: side(release.projectDir) });
        runs.push({ ...size, cpu: now.cpu, wall: now.wall, peakMiB: now.peakMiB, cpuBefore: before.cpu });
        goals.push(judgeAgainstRelease(`${size.hosts} hosts`, now, before, "cpu"));
    }
    const value = ratio(runs[1].cpu, runs[0].cpu);
    return {
        data: runs,
        tables: [
            {
                title: `\`check\`, best of ${RUNS}; each app has two constraints and a host name at the load balancer`,
                head: ["hosts", "apps", "CPU s", "wall s", "peak MiB", `${RELEASE}: CPU s`],
                rows: runs.map((run) => Object.values(run)),
            },
        ],
        goals: [
            ...goals,
            {
                what: "ten times the hosts and apps: CPU time",
                value: `${value} ×`,
                goal: `≤ ${GOAL} ×`,
                met: value <= GOAL,
            },
        ],
    };
}

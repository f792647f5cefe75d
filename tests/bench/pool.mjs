// A change of a pool on real hosts: the time for each host must not grow with the pool.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { down, up } from "../../lab/hosts.mjs";
import { seed, settings, stackText, UP } from "./lab.mjs";
import { note, project, ratio, round } from "./lib.mjs";

const SIZES = [6, 60];
const SERVERS = 3;
const quietly = { settings, log: () => undefined };

function renderStack(agents, gcDelayHours) {
    const stack = parse(stackText(10));
    const site = stack.config["pulumi-mesos:site"];
    const last = SERVERS + agents;
    const { prefix, net } = settings;
    site.hosts = { [`${prefix}[1-${last}]`]: { kind: "bareMetal", address: `${net}.[11-${10 + last}]`, zone: "a" } };
    const hosts = [`${prefix}[${SERVERS + 1}-${last}]`];
    site.pools = { build: { ...site.pools.build, hosts, gcDelayHours, healthTimeoutSec: 600 } };
    return stringify(stack);
}

export async function pool() {
    seed();
    const site = await project("pool", { lab: "config: {}\n" });
    const file = join(site.dir, "Pulumi.lab.yaml");
    const [salt = ""] = /^encryptionsalt:.*\n/m.exec(readFileSync(file, "utf8")) ?? [];
    const apply = (agents, gcDelayHours) => {
        writeFileSync(file, salt + renderStack(agents, gcDelayHours));
        return site.run(UP, { timeoutSec: 3600 });
    };
    const runs = [];
    try {
        await down({ disks: true, ...quietly });
        for (const [index, agents] of SIZES.entries()) {
            await up(SERVERS + agents, quietly);
            await apply(agents, 100 + index);
            const { wall, cpu, output } = await apply(agents, 101 + index);
            if (!output.includes(`${agents} updated`)) throw new Error(`not all agents were changed:\n${output}`);
            note(`pool of ${agents}: ${wall} s`);
            runs.push({ agents, wall, cpu });
        }
    } finally {
        await down({ disks: true, all: true, ...quietly });
        rmSync(settings.dir, { recursive: true, force: true });
    }
    const [small, large] = runs.map(({ agents, wall }) => wall / agents);
    const value = ratio(large, small);
    return {
        data: runs,
        tables: [
            {
                title: "One changed flag of a pool; its agents restart one at a time",
                head: ["agents", "wall s", "wall s for each", "controller CPU s"],
                rows: runs.map(({ agents, wall, cpu }) => [agents, wall, round(wall / agents), cpu]),
            },
        ],
        goals: [
            {
                what: `wall time for each host, ${SIZES[1]} against ${SIZES[0]}`,
                value: `${value} ×`,
                goal: "≤ 1 ×",
                met: value <= 1,
            },
        ],
    };
}

/** `status`, `tasks` and `why` on a simulated fleet, against the last release. */
import assert from "node:assert/strict";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Answer } from "../../../operations/diagnose/answer";
import type { SiteStatus } from "../../../operations/observe/status/model";
import type { TaskList } from "../../../operations/observe/tasks/taskList";
import {
    bundle,
    judgeAgainstRelease,
    type Measured,
    note,
    openRelease,
    type PartResult,
    project,
    type Project,
    RELEASE,
    round,
    scratch,
    takeTurns,
} from "../lib.mjs";
import { largeSite } from "../scale.mjs";
import { describeAgent, TASKS_PER_AGENT, TASKS_PER_APP } from "./answers";
import { Laptop } from "./network";
import type { LoggedRequest } from "./servers";

const AGENTS = Number(process.env["BENCH_FLEET"] ?? 10_000);
const ROUNDS = Number(process.env["BENCH_ROUNDS"] ?? 3);

type Bastion = Record<"proxyJump" | "privateKeyFile" | "knownHostsFile", string>;

const declareSite = (agents: number): string =>
    `${largeSite(agents)}    marathon: {members: [m1]}\n    monitoring: {hosts: [m1]}\n`;

const assertTasks = (count: number) => (answer: unknown) =>
    assert.equal((answer as TaskList).tasks.filter(({ state }) => state === "running").length, count);

/** Each command, with the test of its answer. All must end with exit status 0. */
const COMMANDS: Readonly<Record<string, (answer: unknown) => void>> = {
    status(answer) {
        const { zones, problems } = answer as SiteStatus;
        const states = zones
            .flatMap(({ hosts }) => hosts)
            .map(({ services }) =>
                services
                    .map(({ state }) => state)
                    .sort()
                    .join(),
            );
        assert.deepEqual([problems, states.filter((state) => state === "active,serving").length], [[], AGENTS]);
    },
    "tasks r00n007": assertTasks(TASKS_PER_AGENT),
    "tasks /app7": assertTasks(TASKS_PER_APP),
    "why /app7": (answer) => assert.match((answer as Answer).summary, new RegExp(`\\b${TASKS_PER_APP}\\b`)),
};

/** The verbs read the state too. Copies of one deployed agent's resources give it its real size. @returns bytes */
function multiplyAgent({ dir }: Project): number {
    const file = join(dir, "state", ".pulumi", "stacks", "pulumi-mesos", "large.json");
    const state = JSON.parse(readFileSync(file, "utf8")) as {
        checkpoint: { latest: { resources: { urn: string }[] } };
    };
    const { resources } = state.checkpoint.latest;
    const first = describeAgent(0);
    const model = JSON.stringify(resources.filter(({ urn }) => urn.endsWith(first.hostname)));
    for (let index = 1; index < AGENTS; index++) {
        const { hostname, address } = describeAgent(index);
        resources.push(
            ...(JSON.parse(
                model.replaceAll(first.hostname, hostname).replaceAll(first.address, address),
            ) as typeof resources),
        );
    }
    writeFileSync(file, JSON.stringify(state));
    return statSync(file).size;
}

export async function measurePart(): Promise<PartResult> {
    const site = await project("queries", { large: declareSite(1) }, { isOffline: true });
    await site.pretendUp("large");
    const release = await openRelease();
    const stateBytes = multiplyAgent(site);
    const stackFile = join(site.dir, "Pulumi.large.yaml");
    const salt = /^encryptionsalt:.*\n/m.exec(readFileSync(stackFile, "utf8"))?.[0] ?? "";
    const folder = scratch("fleet");
    const log = join(folder, "requests");
    const readLog = (): LoggedRequest[] =>
        Array.from(new Set(readFileSync(log, "utf8").trim().split("\n")), (line) => JSON.parse(line) as LoggedRequest);
    const goals: PartResult["goals"][number][] = [];
    const rows: (string | number)[][] = [];
    let first: Measured | undefined;
    await Laptop.use(async (laptop) => {
        const servers = bundle("tests/bench/fleet/servers.ts", join(folder, "servers.js"));
        const login = await laptop.startServer(
            "unshare",
            "--net",
            process.execPath,
            servers,
            String(AGENTS),
            folder,
            laptop.pid,
        );
        for (const bastion of [undefined, JSON.parse(login) as Bastion]) {
            writeFileSync(
                stackFile,
                salt + declareSite(AGENTS).replace("{user: root}", JSON.stringify({ user: "root", ...bastion })),
            );
            for (const [command, verify] of Object.entries(COMMANDS)) {
                const title = `\`${command}\`, ${bastion ? "through a bastion" : "direct"}`;
                note(title);
                const runVerb = async (root?: string): Promise<Measured> => {
                    writeFileSync(log, "");
                    const run = await laptop.runVerb(site, [...command.split(" "), "--json"], {}, root);
                    assert.equal(run.output, "");
                    verify(JSON.parse(readFileSync(join(site.dir, "output"), "utf8")));
                    first ??= run;
                    return run;
                };
                const { before, ours } = await takeTurns(
                    ROUNDS,
                    { before: () => runVerb(release.projectDir), ours: runVerb },
                    "wall",
                );
                const requests = readLog();
                const sumMB = (key: "plainBytes" | "sentBytes"): number =>
                    round(requests.reduce((sum, one) => sum + one[key], 0) / 1e6);
                goals.push(judgeAgainstRelease(title, ours, before, "wall"));
                rows.push([
                    title,
                    requests.length,
                    sumMB("plainBytes"),
                    sumMB("sentBytes"),
                    ours.wall,
                    ours.cpu,
                    ours.peakMiB,
                    before.wall,
                    before.cpu,
                ]);
            }
        }
    });
    const title = `${AGENTS} simulated agents with node exporters, ${AGENTS * TASKS_PER_AGENT} tasks, 20 Mbit/s, 1,024 file descriptors (in turns, best of ${ROUNDS})`;
    return {
        goals,
        tables: [
            {
                title,
                head: [
                    "command",
                    "requests",
                    "MB",
                    "MB sent",
                    "wall s",
                    "CPU s",
                    "peak MiB",
                    `${RELEASE}: wall s`,
                    `${RELEASE}: CPU s`,
                ],
                rows,
            },
        ],
        notes: [
            "The result of every run was checked. Both commits read the same stack. The link adds no latency.",
            `The state is a file of ${round(stateBytes / 1e6, 0)} MB. The first \`status\`, which makes the excerpt of a large one, took ${first?.cpu ?? 0} CPU s.`,
        ],
    };
}

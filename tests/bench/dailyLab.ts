/** What people wait for every day, queries and a small change, on two labs in turns. */
import assert from "node:assert/strict";
import { copyFileSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { seed, settings } from "./lab.mjs";
import { type BestRun, measure, type Measured, note, type PartResult, scratch, takeTurns } from "./lib.mjs";

const ROUNDS = 3;
const QUERIES = ["status", "tasks", "logs web", "why web", "preview --refresh"];
export const CHANGED_APP = "a new greeting";
export const IDLE_UP = "`up` with nothing to do";

/** As `pulumi-mesos lab` makes it, with hosts and a state of its own. */
export class Lab {
    private readonly cwd = scratch("daily");
    private readonly dir: string;
    private readonly env: NodeJS.ProcessEnv;
    private greetings = 0;

    public constructor(
        private readonly root: string,
        number: number,
    ) {
        this.dir = `${settings.dir}-${number}`;
        this.env = {
            ...process.env,
            PULUMI_MESOS_LAB: this.dir,
            PULUMI_MESOS_LAB_NET: settings.net.replace(/\d+$/, String(number)),
            PULUMI_MESOS_LAB_BRIDGE: `br-mesosbench${number}`,
            PULUMI_MESOS_STATE: join(this.cwd, "state"),
            PULUMI_HOME: join(this.cwd, "state", "home"),
            PULUMI_BACKEND_URL: undefined,
            PULUMI_ACCESS_TOKEN: undefined,
        };
    }

    public run(line: string): Promise<Measured> {
        const { root, cwd, env } = this;
        return measure(process.execPath, [join(root, "cli", "pulumi-mesos.mjs"), ...line.split(" ")], { cwd, env });
    }

    public async start(): Promise<void> {
        seed(this.dir);
        copyFileSync(join(this.root, "Pulumi.yaml"), join(this.cwd, "Pulumi.yaml"));
        for (const name of ["bin", "node_modules", "package.json"])
            symlinkSync(join(this.root, name), join(this.cwd, name));
        await this.run("lab up");
    }

    public async changeGreeting(): Promise<Measured> {
        const file = join(this.cwd, "lab-work", "services", "apps", "web.yaml");
        writeFileSync(file, readFileSync(file, "utf8").replace(/GREETING: \w+/, `GREETING: Hello${++this.greetings}`));
        const run = await this.run("up -s lab --yes");
        assert.match(run.output, /\b1 updated/);
        return run;
    }

    /** Sets fields of the site, by their paths with dots, and deploys them. */
    public async change(fields: Readonly<Record<string, unknown>>): Promise<void> {
        const file = join(this.cwd, "Pulumi.lab.yaml");
        const stack = parseDocument(readFileSync(file, "utf8"));
        for (const [path, value] of Object.entries(fields))
            stack.setIn(["config", "pulumi-mesos:site", ...path.split(".")], stack.createNode(value));
        writeFileSync(file, stack.toString());
        await this.run("up -s lab --yes");
    }

    public async remove(): Promise<void> {
        await this.run("lab down");
        if (process.env["BENCH_KEEP"] === undefined) rmSync(this.dir, { recursive: true, force: true });
    }
}

export interface Comparison {
    readonly title: string;
    readonly now: BestRun;
    readonly before: BestRun;
}

/** Starts both labs, and removes them afterwards. */
export async function compareLabs(
    now: Lab,
    before: Lab,
    prepare: () => Promise<void> = () => Promise.resolve(),
): Promise<Comparison[]> {
    const works = new Map(QUERIES.map((line) => [`\`${line}\``, (lab: Lab) => lab.run(`${line} -s lab`)]));
    works.set(CHANGED_APP, (lab) => lab.changeGreeting());
    works.set(IDLE_UP, (lab) => lab.run("up -s lab --yes"));
    try {
        for (const lab of [now, before]) await lab.start();
        await prepare();
        const results = [];
        for (const [title, work] of works) {
            note(title);
            const sides = { now: () => work(now), before: () => work(before) };
            results.push({ title, ...(await takeTurns(ROUNDS, sides, "wall")) });
        }
        return results;
    } finally {
        await Promise.all([now.remove(), before.remove()]);
    }
}

/** @param other what the second lab is */
export const tabulate = (results: readonly Comparison[], other: string): PartResult["tables"] => [
    {
        title: `The lab's six hosts (in turns, best of ${ROUNDS})`,
        head: ["what", "wall s", "CPU s", `${other}: wall s`, `${other}: CPU s`],
        rows: results.map(({ title, now, before }) => [title, now.wall, now.cpu, before.wall, before.cpu]),
    },
];

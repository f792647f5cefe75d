/** What people wait for every day: queries and a small change, on the lab of this commit and on that of the last release. */
import assert from "node:assert/strict";
import { copyFileSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { seed, settings } from "./lab.mjs";
import {
    judgeAgainstRelease,
    measure,
    type Measured,
    note,
    openRelease,
    type PartResult,
    projectDir,
    RELEASE,
    scratch,
    takeTurns,
} from "./lib.mjs";

const ROUNDS = 3;
const QUERIES = ["status", "tasks", "logs web", "why web"];

/** As `pulumi-mesos lab` makes it, with hosts and a state of its own. */
class Lab {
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

    public async remove(): Promise<void> {
        await this.run("lab down");
        if (process.env["BENCH_KEEP"] === undefined) rmSync(this.dir, { recursive: true, force: true });
    }
}

async function compareLabs(ours: Lab, theirs: Lab): Promise<PartResult> {
    const works = new Map(QUERIES.map((line) => [`\`${line}\``, (lab: Lab) => lab.run(`${line} -s lab`)]));
    works.set("a new greeting", (lab) => lab.changeGreeting());
    const results = [];
    for (const [title, work] of works) {
        note(title);
        results.push({
            title,
            ...(await takeTurns(ROUNDS, { now: () => work(ours), before: () => work(theirs) }, "wall")),
        });
    }
    return {
        goals: results.map(({ title, now, before }) => judgeAgainstRelease(title, now, before, "wall")),
        tables: [
            {
                title: `The lab's six hosts (in turns, best of ${ROUNDS})`,
                head: ["what", "wall s", "CPU s", `${RELEASE}: wall s`, `${RELEASE}: CPU s`],
                rows: results.map(({ title, now, before }) => [title, now.wall, now.cpu, before.wall, before.cpu]),
            },
        ],
        notes: ["Each commit has its own lab, with its own example. The greeting includes the preview of `up --yes`."],
    };
}

export async function measurePart(): Promise<PartResult> {
    const labs = [new Lab(projectDir, 1), new Lab((await openRelease()).projectDir, 2)] as const;
    try {
        for (const lab of labs) await lab.start();
        return await compareLabs(...labs);
    } finally {
        await Promise.all(labs.map((lab) => lab.remove()));
    }
}

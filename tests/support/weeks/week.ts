/**
 * A seeded search of a site's weeks. Each step makes one to three edits from the runbooks; the run succeeds, fails, is killed or is
 * reverted, while a build and a production run. tests/README.md says how to run and replay it.
 */
import { appendFileSync } from "node:fs";
import { Administrator } from "./administrator";
import { applyEdit, type Declaration, declareFirst, listHosts, type Step, without } from "./edits";
import { Generator } from "./generator";
import { Judges } from "./judges";
import type { SearchedSite } from "./site";

export const SEED = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);

const replayed = process.env["PULUMI_MESOS_REPLAY"];
/** Steps that take the place of the drawn ones. */
export const REPLAY = replayed === undefined ? undefined : (JSON.parse(replayed) as readonly Step[]);

export class Week {
    private readonly hosts: Set<string>;
    private readonly generator: Generator;
    private readonly judges: Judges;
    private readonly administrator: Administrator;
    private readonly steps: Step[] = [];
    /** What the administrator has done in this step. */
    private story: string[] = [];

    public constructor(
        private readonly site: SearchedSite,
        private readonly seed: number,
        private readonly length: number,
    ) {
        const first = declareFirst(site.prefix);
        this.hosts = new Set(listHosts(first));
        this.generator = new Generator(seed, site.prefix, first);
        this.judges = new Judges(site, this.hosts);
        const witness = {
            note: (line: string, output?: string) => this.note(line, output),
            giveUp: (app: string) => this.judges.forgetRows(app),
            beforeRun: () => this.judges.noteResults(),
        };
        this.administrator = new Administrator(site, witness, first);
    }

    private note(line: string, output = ""): void {
        this.story.push(line);
        const file = process.env["PULUMI_MESOS_WEEKS_LOG"];
        if (file === undefined) return;
        const title = `${new Date().toISOString()} week ${this.seed}, step ${this.steps.length}`;
        appendFileSync(file, `${title}: ${line}\n${output.replaceAll(/(.+)\n?/g, "    $1\n")}`);
    }

    /** Deploys the site, on hosts that exist. */
    public async begin(): Promise<void> {
        await this.administrator.createSite();
        await this.judges.judge(this.administrator.declared);
    }

    private async perform(step: Step, isLast: boolean): Promise<void> {
        const { site, hosts, judges, administrator } = this;
        const { declared: before, brokenRuns } = administrator;
        const path: Declaration[] = [];
        for (const edit of step.edits) path.push(applyEdit(path.at(-1) ?? before, edit));
        for (const host of new Set(without(path.flatMap(listHosts), ...hosts))) {
            await site.addHost(host);
            hosts.add(host);
        }
        await judges.startBuild();
        await judges.watch(() => administrator.takeStep(step));
        const movesStore = path.some(({ hostOf }) => hostOf.store !== before.hostOf.store);
        await judges.judge(administrator.declared, movesStore);
        // It costs as much as an `up`, so it follows only runs that have not finished, and the week.
        if (administrator.brokenRuns > brokenRuns || isLast) await administrator.expectNoChanges();
        for (const host of without([...hosts], ...listHosts(administrator.declared))) {
            hosts.delete(host);
            await site.removeHost(host);
        }
    }

    /** @throws {Error} with all that is needed to replay the week up to here */
    public async takeStep(): Promise<void> {
        const { steps, generator, administrator, judges } = this;
        const step = REPLAY?.[steps.length] ?? generator.drawStep(administrator.declared, judges.volumeHosts);
        steps.push(step);
        this.story = [];
        this.note(JSON.stringify(step));
        try {
            await this.perform(step, steps.length === this.length);
            this.note("passed");
        } catch (error) {
            const { message } = error as Error;
            const story = this.story.join("\n  ");
            const replay = `PULUMI_MESOS_REPLAY='${JSON.stringify(steps)}'`;
            this.note("FAILED", `${message}\n${replay}\n`);
            throw new Error(`step ${steps.length} of week ${this.seed}: ${message}\n\n  ${story}\n\n${replay}`, {
                cause: error,
            });
        }
    }
}

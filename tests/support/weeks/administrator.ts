/**
 * The rule: either the preview refuses and names a way that works, or at most one more `up` finishes the change. The administrator runs
 * nothing but `pulumi-mesos`, and knows only the ways that a refusal names.
 */
import type { Outcome } from "../../engine/command";
import { applyEdit, type Declaration, listHosts, type Step } from "./edits";
import { Finding, type SearchedSite } from "./site";

type Mishap = Pick<Step, "failsOn" | "killedAfter">;

interface Run {
    readonly kind: "done" | "refused" | "broken";
    readonly text: string;
}

export interface Witness {
    /** A line for the search's log. @param output of a command */
    note(line: string, output?: string): void;
    /** The administrator has agreed to lose an app's volume. */
    giveUp(app: string): void;
    beforeRun(): Promise<void>;
}

const UP = ["up", "--yes", "--non-interactive", "--suppress-outputs"];
const UPDATE_BEGINS = /^Updating \(/m;
const PROGRESS = /^ [-+~]+ +\S+ \S+ (creating|updating|deleting)/gm;
const SPLIT = /separate runs?|run of its own|two runs|one by one|replace one (member|master)/;
const UNDO = /undo the change/;
const RUN_LIMIT_MS = 1_200_000;
const POLL_MS = 50;

const listErrors = (text: string): string => text.slice(Math.max(0, text.search(/^ *error: /m))).slice(0, 3000);

export class Administrator {
    /** What the files say. */
    public declared: Declaration;
    /** Those that have failed or were killed. */
    public brokenRuns = 0;
    /** The last declaration that a run has finished. */
    private finished: Declaration;
    /** The one that a run has begun since then. */
    private unfinished: Declaration | undefined;
    /** It befalls the next run that gets past its preview. */
    private mishap: Mishap = {};
    /** They are given again until the files change. */
    private consents: string[] = [];

    public constructor(
        private readonly site: SearchedSite,
        private readonly witness: Witness,
        first: Declaration,
    ) {
        this.declared = first;
        this.finished = first;
    }

    private declare(declaration: Declaration): void {
        if (declaration !== this.declared) this.consents = [];
        this.declared = declaration;
        this.site.writeFiles(declaration);
    }

    /** @param countLines of progress, in the command's output */
    private async run(
        args: readonly string[],
        consents: readonly string[] = [],
        countLines: (text: string) => number = () => 0,
    ): Promise<Outcome> {
        const startedMs = Date.now();
        const command = this.site.start(args, { PULUMI_MESOS_CONFIRM: consents.join() });
        const { killedAfter = Infinity } = this.mishap;
        const checkKill = (): void => {
            if (countLines(command.text) < killedAfter && Date.now() - startedMs <= RUN_LIMIT_MS) return;
            clearInterval(timer);
            command.kill();
        };
        const timer = setInterval(checkKill, killedAfter === Infinity ? RUN_LIMIT_MS / 100 : POLL_MS);
        const { status, text } = await command.ended.finally(() => clearInterval(timer));
        const words = [...args.filter((word) => !UP.slice(1).includes(word)), ...consents].join(" ");
        const end = status === null ? "killed" : `exit status ${status}`;
        this.witness.note(`${words}: ${end} after ${Math.round((Date.now() - startedMs) / 1000)} s`, text);
        if (Date.now() - startedMs > RUN_LIMIT_MS) throw new Finding(`${words} does not end\n${text.slice(-3000)}`);
        return { status, text };
    }

    private async runUp(consents: readonly string[], options: readonly string[] = []): Promise<Run> {
        const { failsOn } = this.mishap;
        const countLines = (text: string): number => text.split(UPDATE_BEGINS)[1]?.match(PROGRESS)?.length ?? 0;
        await this.witness.beforeRun();
        if (failsOn !== undefined) await this.site.setReadOnly(failsOn, true);
        const { status, text } = await this.run([...UP, ...options], consents, countLines).finally(async () => {
            if (failsOn !== undefined) await this.site.setReadOnly(failsOn, false);
        });
        if (status !== 0 && !UPDATE_BEGINS.test(text)) return { kind: "refused", text };
        this.mishap = {};
        if (status !== 0) this.brokenRuns++;
        return { kind: status === 0 ? "done" : "broken", text };
    }

    /** A planned outage, or the volume of an app that is meant to go. Nothing else is given up on a site whose hosts all answer. */
    private accepts(consent: string): boolean {
        const [, effect, thing = ""] = consent.split(":");
        if (effect !== "volumes") return effect === "outage";
        return thing.startsWith("/") && !(thing.slice(1) in this.declared.apps);
    }

    /** Repeats a refused `up` with the consents that it names. */
    private async runConsenting(): Promise<Run> {
        const { consents } = this;
        for (;;) {
            const run = await this.runUp(consents);
            if (run.kind !== "refused") {
                for (const app of consents.flatMap((one) => /:volumes:\/(.+)/.exec(one)?.[1] ?? []))
                    this.witness.giveUp(app);
                return run;
            }
            const named = (run.text.match(/(?<=PULUMI_MESOS_CONFIRM=)[\w:./@,-]+/g) ?? []).flatMap((one) =>
                one.split(","),
            );
            const more = new Set(named.filter((consent) => this.accepts(consent) && !consents.includes(consent)));
            if (more.size === 0) return run;
            consents.push(...more);
        }
    }

    /**
     * @param path the declaration after each edit
     * @param stopsHalfWay a run that does not finish is not repeated
     * @returns the declarations that runs have begun
     */
    private async reach(path: readonly Declaration[], stopsHalfWay = false): Promise<Declaration[]> {
        const target = path.at(-1);
        if (target === undefined) return [];
        this.declare(target);
        const { kind, text } = await this.runConsenting();
        if (kind === "done") {
            [this.finished, this.unfinished] = [target, undefined];
            return [...path];
        }
        if (kind === "broken") {
            if (this.unfinished !== undefined)
                throw new Finding(`one more up does not finish the change\n${listErrors(text)}`);
            this.unfinished = target;
            return stopsHalfWay || (await this.reach([target])).length > 0 ? [...path] : [];
        }
        if (target === this.unfinished)
            throw new Finding(`the preview refuses a change that it has let begin\n${listErrors(text)}`);
        if (path.length > 1 && SPLIT.test(text)) return this.reachInTurn(path, stopsHalfWay);
        if (!UNDO.test(text))
            throw new Finding(`the preview refuses, and names no way that works\n${listErrors(text)}`);
        this.witness.note("the edits are undone, as the refusal says");
        if (this.unfinished === undefined) this.declare(this.finished);
        else await this.reach([this.unfinished]);
        return [];
    }

    private async reachInTurn(path: readonly Declaration[], stopsHalfWay: boolean): Promise<Declaration[]> {
        this.witness.note("the edits are split, as the refusal says");
        const begun: Declaration[] = [];
        for (const declaration of path) {
            if ((await this.reach([declaration], stopsHalfWay)).length === 0) break;
            begun.push(declaration);
            if (this.unfinished !== undefined) break;
        }
        return begun;
    }

    /** As its runbook says: the same command resumes it, and `up --refresh` gives it up. */
    private async reboot(host: string, isGivenUp: boolean): Promise<void> {
        await this.witness.beforeRun();
        const first = await this.run(["reboot", host], [], (text) => text.split(`${host}: `).length - 1);
        this.mishap = {};
        if (first.status === 0) return;
        this.brokenRuns++;
        if (isGivenUp) {
            const { kind, text } = await this.runUp([], ["--refresh"]);
            if (kind !== "done") throw new Finding(`up --refresh does not give the reboot up\n${listErrors(text)}`);
            return;
        }
        const { status, text } = await this.run(["reboot", host]);
        if (status !== 0) throw new Finding(`one more run does not finish the reboot\n${text.slice(-3000)}`);
    }

    public async createSite(): Promise<void> {
        await this.reach([this.declared]);
    }

    /** @throws {Finding} when the product breaks the rule */
    public async takeStep({ edits, isReverted = false, ...mishap }: Step): Promise<void> {
        const before = this.declared;
        const path: Declaration[] = [];
        for (const edit of edits) if (edit.do !== "reboot") path.push(applyEdit(path.at(-1) ?? before, edit));
        this.mishap = mishap;
        const begun = await this.reach(path, isReverted);
        if (isReverted && begun.length > 0) {
            this.witness.note("the edits are reverted");
            await this.reach([before, ...begun.slice(0, -1)].reverse());
        }
        for (const edit of edits)
            if (edit.do === "reboot" && listHosts(this.declared).includes(edit.host))
                await this.reboot(edit.host, isReverted);
        this.mishap = {};
    }

    /** @throws {Finding} when the product's own look at the hosts finds something to do */
    public async expectNoChanges(): Promise<void> {
        const { status, text } = await this.run(["preview", "--refresh", "--expect-no-changes", "--diff"]);
        if (status !== 0 || /stays pending/.test(text))
            throw new Finding(`a preview with --refresh is not empty\n${text.slice(-4000)}`);
    }
}

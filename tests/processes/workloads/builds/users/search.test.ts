/**
 * A seeded search through tags in any order, failed builds, decisions, crashes, and the loss and restore of each part and of ZooKeeper. The
 * store is also lost just after each decision. It judges by what users get.
 */
import fs from "node:fs";
import { countRuns } from "../../../../support/searches";
import { below, chance } from "../../../../unit/clients/scheduler/random";
import { Chain, type Part, PARTS } from "./chain";
import { canBeUser, listLatest, type Offer, use } from "./user";

/** Lowest first. */
const TAGS = ["v1.0", "v1.0.1", "v1.2", "v1.10", "v2.0-rc1", "v2.0", "v2.1", "v3.0-rc1", "v10.0"];
const FIRST_SEED = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);
const STEPS = 45;

class Play {
    public readonly story: string[] = [];
    private readonly withdrawn = new Set<string>();
    private hasDecided = false;
    private zookeeperBackup = new Map<string, Buffer>();
    /** They have agreed with a reference, or were accepted, or came first. */
    private readonly approved = new Set<string>();
    /** They are being validated again, or have failed that. */
    private readonly reopened = new Set<string>();
    private readonly offers = new Map<Part, Offer>();
    private readonly promoted = new Set<string>();
    /** The deliveries whose `latest` may go down, because a decision has yet to reach them. */
    private readonly mayFall = new Set<Part>();

    public constructor(
        private readonly chain: Chain,
        private readonly random: () => number,
    ) {}

    private pick = <T>(items: readonly T[]): T => items[below(this.random, items.length)] as T;
    private isBarred = (tag: string): boolean =>
        !this.approved.has(tag) || this.withdrawn.has(tag) || this.reopened.has(tag);

    /** Nothing that a delivery changes may be wrong. */
    private async judgeChange(part: "grid" | "web"): Promise<void> {
        const [before, offer] = [this.offers.get(part), await use(this.chain, part)];
        this.offers.set(part, offer);
        const hasLatest = Object.values(offer.latest)[0] !== "";
        for (const tag of offer.named.filter((one) => before?.named.includes(one) !== true))
            expect([tag, this.isBarred(tag)]).toEqual([tag, false]);
        for (const [way, tag] of Object.entries(offer.latest)) {
            const former = before?.latest[way] ?? "";
            // Without a latest run, `module load` takes the highest of those that can be named.
            if (tag === former || (way === "module load" && !hasLatest)) continue;
            const hadLatest = Object.values(before?.latest ?? {})[0] !== "";
            const verdict = {
                isBarred: tag !== "" && this.isBarred(tag),
                isLower: hadLatest && TAGS.indexOf(tag) < TAGS.indexOf(former) && !this.mayFall.has(part),
                isCandidate: tag.includes("rc") && !this.promoted.has(tag),
            };
            expect({ way, tag, ...verdict }).toEqual({ way, tag, isBarred: false, isLower: false, isCandidate: false });
        }
    }

    /** After a round of a delivery and one of the store. */
    private async judgePages(part: "grid" | "web"): Promise<void> {
        const { releases, troubles, problems } = await this.chain.readStatus();
        if (troubles.length > 0 || problems.some(({ text }) => text.includes(`delivery ${part}`))) return;
        const { latest = {}, named = [] } = this.offers.get(part) ?? {};
        const shown = /^reco (.*)-\d+$/.exec(releases.find(({ isLatest }) => isLatest)?.version ?? "")?.[1] ?? "";
        for (const [way, tag] of Object.entries(latest))
            if (way !== "module load" || shown !== "") expect([way, tag]).toEqual([way, shown]);
        expect(named.filter((tag) => this.isBarred(tag))).toEqual([]);
    }

    private act = async (part: Part, isCut = false): Promise<unknown> => {
        const judgement = await this.chain.act(part);
        if (judgement !== undefined) {
            const { tag, isPassed, wasCompared } = judgement;
            this.story.push(`    ${tag} ${isPassed ? "passes" : "differs"}${wasCompared ? "" : ", alone"}`);
            if (isPassed && (wasCompared || this.approved.size === 0)) this.approve(tag);
        }
        if (isCut) return judgement;
        if ((part === "grid" || part === "web") && this.chain.isUp(part)) await this.judgeChange(part);
        return judgement;
    };

    private approve(tag: string): void {
        this.approved.add(tag);
        this.reopened.delete(tag);
    }

    public async calm(): Promise<void> {
        await this.chain.start(...PARTS);
        await this.chain.calm(this.act);
        expect((await this.chain.readStatus()).troubles).toEqual([]);
        for (const part of ["grid", "web"] as const) await this.judgePages(part);
        const { problems } = await this.chain.readStatus();
        if (problems.length === 0) this.mayFall.clear();
    }

    public push(
        tag = this.pick(TAGS.filter((one) => !this.chain.tags.has(one))),
        result = this.pick([1, 1, 1, 2]),
    ): string {
        if (TAGS.includes(tag)) this.chain.tags.set(tag, result);
        return `push ${tag}, which computes ${result}`;
    }

    private async decide(): Promise<string> {
        const { chain } = this;
        if (!chain.isUp("store")) return "no decision";
        // So the store mostly loses only the decision, and keeps its packages.
        if (this.random() < 0.7) await this.backUp("store");
        const { releases } = await chain.readStatus();
        const action = this.pick(["withdraw", "withdraw", "accept", "accept", "promote", "retry", "retry"]);
        const likely = releases.filter(({ standing, isLatest }) =>
            action === "withdraw" ? isLatest : standing === "rejected",
        );
        const tag = this.pick([
            ...chain.tags.keys(),
            ...likely.flatMap(({ version }) => Array<string>(4).fill(version.replace(/^reco |-\d+$/g, ""))),
        ]);
        const own = releases.filter(({ version }) => version.replace(/-\d+$/, "") === `reco ${tag}`);
        const isByRun = own.length === 1 && this.random() < 0.5;
        const { status, text } = await (isByRun ? chain.post(`${own[0]?.run}/${action}`) : chain.decide(action, tag));
        const told = `${action} ${tag}${isByRun ? " by its run" : ""}: ${text.replaceAll("\n", " ")}`;
        if (status !== 200) return told;
        if (action === "withdraw") this.withdrawn.add(tag);
        if (action === "accept") this.approve(tag);
        if (action === "promote") this.promoted.add(tag);
        if (action === "retry" && text.includes("another validation") && own.length === 1) this.reopened.add(tag);
        // Somebody wants another build of a tag of which only one run was withdrawn.
        if (action === "retry" && text.includes("is queued for tagged")) this.withdrawn.delete(tag);
        if (action !== "accept") this.mayFall.add("grid").add("web");
        this.hasDecided = true;
        return `${told}; then ${await this.replace("store", this.pick(["backup", "backup", undefined] as const))}`;
    }

    private async replace(part: Part, from?: "backup"): Promise<string> {
        await this.chain.replace(part, from);
        if (part === "grid" || part === "web") {
            this.offers.set(part, await use(this.chain, part));
            if (this.hasDecided) this.mayFall.add(part);
        }
        return `${from === undefined ? "lose" : "restore"} ${part}`;
    }

    /** A store that was not running meanwhile cannot know that its files are current. */
    private async replaceZooKeeper(): Promise<string> {
        const { chain } = this;
        const [isRestored, wasUp] = [this.random() < 0.5, chain.isUp("store")];
        chain.zookeeper.restore(isRestored ? this.zookeeperBackup : undefined);
        await chain.start("store");
        if (!wasUp) expect((await chain.post("resume")).text).toContain("resumed");
        await this.act("store");
        return `${isRestored ? "restore" : "lose"} ZooKeeper${wasUp ? "" : ", start the store and resume"}`;
    }

    /** From some moment on, no file is replaced any more. Then all parts start again. */
    private async crash(part: Part): Promise<string> {
        const { chain } = this;
        const { renameSync } = fs;
        let left = below(this.random, 6);
        const cut = jest.spyOn(fs, "renameSync").mockImplementation((source, target) => {
            if (!String(source).includes("/sandbox/") && left-- <= 0) throw new Error("the power is cut");
            renameSync(source, target);
        });
        await this.act(part, true).catch(() => undefined);
        if (part === "store") await chain.build().catch(() => undefined);
        cut.mockRestore();
        const running = PARTS.filter(chain.isUp);
        await chain.stop(...running);
        await chain.start(...running);
        return `cut the power while ${part} works`;
    }

    private async work(): Promise<string> {
        const { chain } = this;
        const done: string[] = [];
        for (let count = below(this.random, 12); count >= 0; count--) {
            const part = this.pick([...PARTS, "store", "grid"] as const);
            await this.act(part);
            done.push(part);
            const fails = this.random() < 0.15;
            const tag = part === "store" ? await chain.build(fails) : undefined;
            if (tag !== undefined) done.push(`${fails ? "failed build" : "build"} of ${tag}`);
        }
        const part = this.pick(["grid", "web"] as const);
        if (chain.isUp("store") && chain.isUp(part)) {
            const describe = async (): Promise<string> =>
                JSON.stringify(
                    (await chain.readStatus()).releases.map(({ run, standing, isLatest }) => [run, standing, isLatest]),
                );
            const before = await describe();
            for (const next of [part, "store"] as const) await this.act(next);
            if ((await describe()) === before) await this.judgePages(part);
        }
        return `work: ${done.join(", ")}, ${part}, store`;
    }

    public async step(): Promise<void> {
        const { chain, pick } = this;
        const part = pick([...PARTS, "store", "store"] as const);
        const events: [weight: number, event: () => Promise<string> | string][] = [
            [5, () => this.push()],
            [8, () => this.work()],
            [3, () => this.calm().then(() => "all work until they rest")],
            [5, () => this.decide()],
            [1, () => `change the recipes to ${++chain.recipes}`],
            [1, () => chain.stop(part).then(() => `stop ${part}`)],
            [1, () => chain.start(...PARTS).then(() => "start all")],
            [2, () => this.crash(part)],
            [2, () => this.backUp(part)],
            [3, () => this.replace(part, "backup")],
            [2, () => this.replace(part)],
            [1, () => this.replaceZooKeeper()],
        ];
        const event = pick(events.flatMap(([weight, one]) => Array<typeof one>(weight).fill(one)));
        this.story.push(await event());
    }

    public async backUp(part: Part): Promise<string> {
        await this.chain.backUp(part);
        if (part === "store") this.zookeeperBackup = new Map(this.chain.zookeeper.nodes);
        return `back up ${part}`;
    }

    /** Whatever has happened, the next release reaches all users. */
    public async finish(): Promise<void> {
        const { chain } = this;
        await this.calm();
        await chain.release("v99");
        await chain.decide("accept", "v99");
        await chain.calm();
        const { troubles, problems } = await chain.readStatus();
        expect([await listLatest(chain), troubles, problems.filter(({ text }) => text.includes("delivery"))]).toEqual([
            ["v99"],
            [],
            [],
        ]);
    }
}

beforeAll(() => void jest.spyOn(fs, "fsyncSync").mockReturnValue());

(canBeUser ? test : test.skip).each(Array.from({ length: countRuns(2, 200) }, (_, index) => FIRST_SEED + index))(
    "seed %d: users get no rejected, withdrawn or lower version, and what the pages say",
    async (seed) => {
        const random = chance(seed);
        const chain = await Chain.create({
            keep: 1 + below(random, 3),
            store: { keepReleases: [undefined, 2][below(random, 2)] },
        });
        const play = new Play(chain, random);
        try {
            play.push(TAGS[below(random, 3)], 1);
            await play.calm();
            expect(await listLatest(chain)).toEqual([...chain.tags.keys()]);
            for (const part of PARTS) await play.backUp(part);
            for (let step = 0; step < STEPS; step++) await play.step();
            await play.finish();
        } catch (error) {
            process.stderr.write(`Seed ${seed}:\n${play.story.join("\n")}\n\n${chain.log.slice(-25).join("\n")}\n`);
            throw error;
        } finally {
            await chain.remove();
        }
    },
    300_000,
);

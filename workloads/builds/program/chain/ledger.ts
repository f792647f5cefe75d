/** The verdicts and decisions on published runs. It alone decides which run is a build's `latest`. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import * as z from "zod";
import {
    type Decision,
    type Delivered,
    isNegative,
    isPending,
    listWork,
    type PublishedRun,
    type Standing,
    type Verdict,
} from "../../../../clients/releases/types";
import { readJson, sha256Of, writeText } from "../../../../programs/service/files";
import { formatJson } from "../../../../programs/service/statusServer";
import { listNames, putText } from "../delivery/files";
import { formatVersion } from "../runs";
import type { ChainConfig, StoreConfig } from "../settings";

const releaseSchema = z.object({
    build: z.string(),
    run: z.string(),
    endedAt: z.number(),
    requested: z.array(z.string()).optional(),
    packages: z.array(z.object({ name: z.string(), version: z.string(), revision: z.string(), hash: z.string() })),
});

type Release = z.output<typeof releaseSchema>;

/** Written to `ledger/RUN.json`. A run of a version up to 1.2 has no such file, and counts as released. */
interface Entry extends Pick<PublishedRun, "build" | "run" | "version" | "endedAt" | "verdicts" | "decision"> {
    /** Equal for runs with the same packages. */
    readonly contents: string;
    /** The validations that have held it back. */
    readonly waitFor: readonly string[];
    readonly isReleased: boolean;
    /** The earliest versions did not record enough for a delivery. */
    readonly isDeliverable: boolean;
}

const NO_CHAIN: ChainConfig = { validations: {}, waitFor: [], pinned: [] };

const digestContents = ({ packages }: Pick<Release, "packages">): string =>
    sha256Of(
        packages
            .map(({ hash }) => hash)
            .sort()
            .join(),
    );

const createEntry = (release: Release, waitFor: readonly string[]): Entry => ({
    build: release.build,
    run: release.run,
    version: formatVersion(release),
    endedAt: release.endedAt,
    contents: digestContents(release),
    verdicts: {},
    waitFor,
    isReleased: waitFor.length === 0,
    isDeliverable: release.requested !== undefined,
});

function standingOf({ decision, isReleased, waitFor, verdicts }: Entry): Standing {
    if (decision?.kind === "withdraw") return "withdrawn";
    if (isReleased || decision?.kind === "accept") return "released";
    return waitFor.some((name) => isNegative(verdicts[name])) ? "rejected" : "held";
}

const queueFor = (names: readonly string[]): Record<string, Verdict> =>
    Object.fromEntries(names.map((name) => [name, { state: "waiting" }]));

function findObstacle(entry: Entry, kind: Decision["kind"]): string | undefined {
    const { run, decision, verdicts } = entry;
    if (kind === "withdraw") return undefined;
    if (decision?.kind === "withdraw") return `${run} was withdrawn, which cannot be undone. Build a new version.`;
    const pending = Object.keys(verdicts).filter((name) => isPending(verdicts[name]));
    if (pending.length > 0) return `${run} has no verdict from ${pending.join(", ")} yet.`;
    return Object.values(verdicts).some(isNegative) ? undefined : `${run} has no negative verdict to accept.`;
}

export class Ledger {
    /** What the deliveries last reported, by run. */
    public deliveries: ReadonlyMap<string, readonly Delivered[]> = new Map();
    private readonly entries = new Map<string, Entry>();
    /** By build. */
    private readonly latest = new Map<string, string>();

    /** Only reads. @throws {Error} for a damaged entry, which may be that of a withdrawn run */
    public constructor(
        private readonly config: Pick<StoreConfig, "dir" | "chains">,
        private readonly log: (line: string) => void,
    ) {
        const listRuns = (dir: string): string[] =>
            listNames(dir).flatMap((name) => (name.endsWith(".json") ? basename(name, ".json") : []));
        for (const run of listRuns(join(config.dir, "ledger"))) {
            const entry = readJson(this.entryFile(run)) as Entry | undefined;
            if (entry === undefined) throw new Error(`${this.entryFile(run)} is damaged; restore it from a backup`);
            this.entries.set(run, entry);
        }
        const root = join(config.dir, "store", "releases");
        for (const build of listNames(root))
            for (const run of listRuns(join(root, build))) {
                if (this.entries.has(run) || existsSync(join(config.dir, "publishing", run))) continue;
                const release = releaseSchema.safeParse(readJson(this.releaseFile(build, run))).data;
                if (release === undefined) continue;
                if (run === "latest") this.latest.set(build, release.run);
                else this.entries.set(run, createEntry(release, []));
            }
    }

    private entryFile(run: string): string {
        return join(this.config.dir, "ledger", `${run}.json`);
    }

    private releaseFile(build: string, run: string): string {
        return join(this.config.dir, "store", "releases", build, `${run}.json`);
    }

    private chainOf(build: string): ChainConfig {
        return new Map(Object.entries(this.config.chains ?? {})).get(build) ?? NO_CHAIN;
    }

    /** Newest first. */
    private entriesOf(build: string): Entry[] {
        return [...this.entries.values()]
            .filter((entry) => entry.build === build)
            .sort((a, b) => (a.run < b.run ? 1 : -1));
    }

    private save(entry: Entry): void {
        if (isDeepStrictEqual(entry, this.entries.get(entry.run))) return;
        putText(this.entryFile(entry.run), formatJson(entry));
        this.entries.set(entry.run, entry);
    }

    public listBuilds(): string[] {
        return [...new Set(Array.from(this.entries.values(), ({ build }) => build))].sort();
    }

    /** Newest first. */
    public list(build: string): PublishedRun[] {
        const entries = this.entriesOf(build);
        const { validations, pinned } = this.chainOf(build);
        const work = Object.keys(validations).map((name) => listWork(entries, name));
        const needed = new Set(work.flatMap(({ reference, open }) => [reference, ...open]));
        return entries.map((entry) => {
            const { run, version, endedAt, verdicts, decision } = entry;
            const standing = standingOf(entry);
            const isLatest = this.latest.get(build) === run;
            const isNeeded = standing !== "withdrawn" && (needed.has(entry) || pinned.includes(run));
            const wasHeld = entry.waitFor.length > 0;
            const deliveries = this.deliveries.get(run) ?? [];
            return {
                build,
                run,
                version,
                endedAt,
                standing,
                isLatest,
                wasHeld,
                isNeeded,
                verdicts,
                decision,
                deliveries,
            };
        });
    }

    public find(run: string): PublishedRun | undefined {
        const build = this.entries.get(run)?.build;
        return build === undefined ? undefined : this.list(build).find((other) => other.run === run);
    }

    /** Without a change of its sources, the next nightly build would bring a withdrawn run back. */
    public findWithdrawnTwin(release: Release): string | undefined {
        const contents = digestContents(release);
        const twins = this.entriesOf(release.build).filter((entry) => entry.contents === contents);
        return twins.every((entry) => standingOf(entry) === "withdrawn") ? twins[0]?.run : undefined;
    }

    /** For a run whose packages and record are in the store. It can be repeated. */
    public add(release: Release): void {
        const { validations, waitFor } = this.chainOf(release.build);
        const verdicts = queueFor(Object.keys(validations));
        const entry = this.entries.get(release.run) ?? { ...createEntry(release, waitFor), verdicts };
        this.save(entry);
        if (standingOf(entry) === "released") this.setLatest(entry.build, entry.run);
    }

    /** Forgets runs whose records were deleted, follows changed settings, and completes what a crash has interrupted. */
    public reconcile(): void {
        for (const entry of this.entries.values()) {
            if (standingOf(entry) === "withdrawn" || existsSync(this.releaseFile(entry.build, entry.run))) continue;
            rmSync(this.entryFile(entry.run), { force: true });
            this.entries.delete(entry.run);
        }
        for (const build of this.listBuilds()) this.settle(build);
    }

    /** A pass and a decision are final. @param verdicts by run */
    public record(build: string, validation: string, verdicts: Readonly<Record<string, Verdict>>): void {
        for (const entry of this.entriesOf(build)) {
            const [before, verdict] = [entry.verdicts[validation], verdicts[entry.run]];
            if (before === undefined || verdict === undefined) continue;
            if (before.state === "passed" || (entry.decision !== undefined && !isPending(before))) continue;
            this.save({ ...entry, verdicts: { ...entry.verdicts, [validation]: verdict } });
            if (before.state !== verdict.state) this.log(`${entry.run}: validation ${validation}: ${verdict.state}`);
        }
        this.settle(build);
    }

    /** @returns an HTTP status, and sentences for the release manager */
    public decide(run: string, decision: Decision): readonly [status: number, text: string] {
        const entry = this.entries.get(run);
        if (entry === undefined) return [404, "The store has no such published run."];
        const obstacle = findObstacle(entry, decision.kind);
        if (obstacle !== undefined) return [409, obstacle];
        const outcome = decision.kind === "accept" ? "accepted" : "withdrawn";
        if (entry.decision?.kind !== decision.kind) {
            this.save({ ...entry, decision });
            this.log(`${run}: ${outcome} by ${decision.by}`);
        }
        this.settle(entry.build);
        return [200, `${run} (${entry.version}) is ${outcome}.\n${this.describeLatest(entry)}`];
    }

    private describeLatest({ build, run, contents }: Entry): string {
        const latest = this.entries.get(this.latest.get(build) ?? "");
        if (latest === undefined) return `${build} has no latest run now.`;
        if (latest.run === run) return "It is now the latest run.";
        const twin = latest.contents === contents ? ", which has the same packages" : "";
        return `The latest run is ${latest.run} (${latest.version})${twin}.`;
    }

    private settle(build: string): void {
        this.followSettings(build);
        const newest = this.entriesOf(build).find((entry) => standingOf(entry) === "released");
        const current = this.entries.get(this.latest.get(build) ?? "");
        const isWithdrawn = current !== undefined && standingOf(current) === "withdrawn";
        // Without a verdict to wait for, the run that was published last stays, whatever its builder's clock said.
        if (isWithdrawn || (newest?.waitFor.length ?? 0) > 0) this.setLatest(build, newest?.run);
        this.queueFirstReference(build);
    }

    private followSettings(build: string): void {
        const { validations, waitFor } = this.chainOf(build);
        for (const entry of this.entriesOf(build)) {
            const isAwaited = (name: string): boolean => standingOf(entry) !== "withdrawn" && name in validations;
            const verdicts = Object.fromEntries(
                Object.entries(entry.verdicts).filter(([name, verdict]) => !isPending(verdict) || isAwaited(name)),
            );
            const ifHeld = {
                verdicts: { ...queueFor(waitFor), ...verdicts },
                waitFor: waitFor.length === 0 ? entry.waitFor : waitFor,
                isReleased: waitFor.every((name) => verdicts[name]?.state === "passed"),
            };
            this.save({ ...entry, ...(standingOf(entry) === "held" ? ifHeld : { verdicts }) });
        }
    }

    /** A new validation begins with the run that users have, so that the next one is compared with something. */
    private queueFirstReference(build: string): void {
        const entries = this.entriesOf(build);
        const latest = entries.find(({ run }) => run === this.latest.get(build));
        if (latest?.isDeliverable !== true) return;
        const lacking = Object.keys(this.chainOf(build).validations).filter(
            (name) => !(name in latest.verdicts) && listWork(entries, name).reference === undefined,
        );
        this.save({ ...latest, verdicts: { ...latest.verdicts, ...queueFor(lacking) } });
    }

    private setLatest(build: string, run: string | undefined): void {
        if (run === this.latest.get(build)) return;
        const file = this.releaseFile(build, "latest");
        if (run === undefined) {
            rmSync(file, { force: true });
            this.latest.delete(build);
        } else {
            writeText(file, readFileSync(this.releaseFile(build, run), "utf8"));
            this.latest.set(build, run);
        }
    }
}

/**
 * A seeded search through the life of an app with volumes. No restore yields older data than the live series' last
 * snapshot, and that snapshot is never pruned. Directories are in directoryLife.test.ts. `PULUMI_MESOS_SEED`
 * and `PULUMI_MESOS_RUNS` make it search further.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import type { Ssh } from "../../../../clients/ssh/ssh";
import { readDataAges } from "../../../../operations/backup/dataBackups";
import { askLine, isInTerminal } from "../../../../stack/passphrase";
import { DataSite, HOSTS, type Instance, VOLUMES } from "../../../fakes/restore/dataSite";
import { canMount, createQuickRepository, type Restic, withRestic } from "../../../support/restic";
import { countRuns } from "../../../support/searches";

jest.mock("../../../../operations/restore/catchUp/compare");
jest.mock("../../../../operations/restore/catchUp/holds");
jest.mock("../../../../operations/restore/data/pauseApp");
jest.mock("../../../../operations/rescue/hosts", () => ({
    ...jest.requireActual<object>("../../../../operations/rescue/hosts"),
    runPython: jest.fn(),
}));
jest.mock("../../../../stack/declaredWork");
jest.mock("../../../../stack/passphrase");
jest.setTimeout(900_000);

const SEED = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);
const EVENTS = { fake: 20, real: process.env["PULUMI_MESOS_RUNS"] === undefined ? 4 : 20 };
const listSeeds = (usual: number): number[] => Array.from({ length: countRuns(usual, 40) }, (_, run) => SEED + run);

/** What a volume holds: its series, such as "wal of 1", and the number of its last write. */
interface Rows {
    readonly series: string;
    readonly write: number;
}

/** What the app writes into an empty volume. */
const FRESH = "fresh";

const readRows = (path: string): Rows => JSON.parse(readFileSync(join(path, "rows"), "utf8")) as Rows;

class Life {
    public readonly site: DataSite;
    public readonly history: string[] = [];
    private readonly folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-data-life-"));
    private readonly backup: object;
    /** The last snapshot of each series that an instance in use has made. */
    private readonly saved = new Map<string, { readonly write: number; readonly id: string }>();
    private writes = 0;
    private isFull = false;

    public constructor(restic: Restic) {
        this.shell(`mkdir store; ${canMount ? "mount -t tmpfs -o size=8M test store" : ""}`);
        const recipients = [this.shell("age-keygen 2>/dev/null | age-keygen -y")];
        this.backup = { recipients, timer: { to: join(this.folder, "store") } };
        this.site = new DataSite(restic, this.folder, this.backup);
        if (restic === "real")
            for (const host of HOSTS) createQuickRepository(join(this.folder, "store/restic/small/db", host));
    }

    private shell(script: string): string {
        return execFileSync("sh", ["-c", script], { cwd: this.folder, encoding: "utf8" }).trim();
    }

    public async begin(): Promise<void> {
        for (const [number, host] of HOSTS.slice(0, 2).entries()) {
            const instance = this.site.launch(
                host,
                VOLUMES.map((name) => `db#${name}#${number}`),
            );
            this.write(
                instance,
                VOLUMES.map((name) => `${name} of ${number}`),
            );
            await this.save(host);
        }
    }

    public end(): void {
        if (canMount) this.shell("umount store");
        rmSync(this.folder, { recursive: true });
    }

    private get running(): Instance[] {
        return this.site.recorded.filter((one) => this.site.isPresent(one));
    }

    public read(host: string): Rows[] {
        return this.running.flatMap((one) => (one.host === host ? this.site.pathsOf(one).map(readRows) : []));
    }

    /** The id of its last snapshot. */
    public findSaved(series: string): string | undefined {
        return this.saved.get(series)?.id;
    }

    private isFresh(host: string): boolean {
        return this.read(host)[0]?.series === FRESH;
    }

    private write(instance: Instance, series = this.read(instance.host).map((rows) => rows.series)): void {
        for (const [index, path] of this.site.pathsOf(instance).entries()) {
            mkdirSync(path, { recursive: true });
            writeFileSync(join(path, "rows"), JSON.stringify({ series: series[index], write: ++this.writes }));
        }
    }

    private async save(host: string): Promise<void> {
        const { stdout, stderr } = await this.site.run(host, "save");
        const inUse = this.running.filter((one) => one.host === host && !this.isFresh(host));
        for (const path of inUse.flatMap((one) => this.site.pathsOf(one))) {
            const id = stdout.toString().split(`${path}: snapshot `)[1]?.slice(0, 8);
            const { series, write } = readRows(path);
            if (id !== undefined) this.saved.set(series, { write, id });
            if (!this.isFull) expect([id, stderr]).toEqual([expect.any(String), ""]);
        }
    }

    /** Both instances are there, each with its own two volumes, and none is behind its last snapshot. */
    private expectCurrent(site: DataSite): void {
        const instances = site.recorded.map((one) => site.pathsOf(one).map(readRows));
        expect(instances.map((all) => all.map(({ series }) => series).join()).sort()).toEqual([
            "data of 0,wal of 0",
            "data of 1,wal of 1",
        ]);
        const olderThanSaved = instances
            .flat()
            .filter(({ series, write }) => write < (this.saved.get(series)?.write ?? 0));
        expect({ olderThanSaved }).toEqual({ olderThanSaved: [] });
    }

    /** As the runbook says: each host that needs it, or else all. */
    private async restore(): Promise<void> {
        const { site } = this;
        const broken = site.recorded.filter((one) => !site.isPresent(one) || this.isFresh(one.host));
        const [only] = broken.length === 1 ? broken : [];
        const siblings = only === undefined ? [] : this.running.filter((one) => one !== only);
        const before = siblings.map(({ host }) => this.read(host));
        await site.restore({ name: "db", replace: only === undefined ? "db" : `db@${only.host}` });
        this.expectCurrent(site);
        expect(siblings.map(({ host }) => this.read(host))).toEqual(before);
    }

    private async rehearse(): Promise<void> {
        const listStore = (): string => this.shell("find store -printf '%p %T@\\n'");
        const before = listStore();
        const copy = new DataSite(this.site.restic, join(this.folder, "spare"), this.backup, { apps: ["/db"] });
        await copy.restore({});
        this.expectCurrent(copy);
        expect(listStore()).toBe(before);
    }

    /** A host that is down comes back without its volumes. On one that runs, the app starts again in empty ones. */
    private reinstall(host: string): void {
        const { site } = this;
        site.install(host);
        site.reserved = site.reserved.filter((one) => one.host !== host || this.running.includes(one));
        if (site.down === host) site.down = undefined;
        for (const one of this.running) if (one.host === host) this.write(one, [FRESH, FRESH]);
    }

    /** Those that can happen now, each as often as its weight. */
    public listEvents(): string[] {
        const { down } = this.site;
        const often = (weight: number, ...events: string[]): string[] => Array<string[]>(weight).fill(events).flat();
        const holders = this.site.reserved.map(({ host }) => host).filter((host) => host !== down);
        const needsRestore = this.running.length < 2 || HOSTS.some((host) => this.isFresh(host));
        return [
            ...often(6, "write"),
            ...often(4, ...holders.map((host) => `save ${host}`)),
            ...often(needsRestore ? 14 : 1, "restore"),
            ...often(2, "rehearse"),
            ...often(4, ...(down === undefined ? this.running.map(({ host }) => `lose ${host}`) : ["return"])),
            ...(down === undefined ? holders : [down]).map((host) => `reinstall ${host}`),
            ...(this.isFull ? often(5, "free") : often(canMount ? 2 : 0, "fill")),
        ];
    }

    public async play(event: string): Promise<void> {
        const [verb = "", host = ""] = event.split(" ");
        const actions: Record<string, () => unknown> = {
            write: () => this.running.forEach((one) => this.write(one)),
            save: () => this.save(host),
            lose: () => (this.site.down = host),
            return: () => (this.site.down = undefined),
            reinstall: () => this.reinstall(host),
            restore: () => this.restore(),
            rehearse: () => this.rehearse(),
            fill: () => this.shell("cat /dev/zero >store/filler 2>/dev/null; true"),
            free: () => this.shell("rm store/filler"),
        };
        this.history.push(event);
        this.isFull = verb === "fill" || (this.isFull && verb !== "free");
        try {
            await actions[verb]?.();
            const stored = this.shell("ls store/restic/*/db/*/snapshots");
            expect({ pruned: [...this.saved].filter(([, { id }]) => !stored.includes(id)) }).toEqual({ pruned: [] });
        } catch (error) {
            throw new Error(`after ${this.history.join(", ")}:\n${(error as Error).message}`, { cause: error });
        }
    }

    public async playAll(story: string): Promise<void> {
        for (const event of story.split(", ")) await this.play(event);
    }

    /** What `status` says of the entry. */
    public async readTrouble(): Promise<string | undefined> {
        const runCommand = (host: string) =>
            Promise.resolve(this.shell(`cat ${host}/records/*.json 2>/dev/null; true`));
        return (await readDataAges(this.site.planned, { runCommand } as unknown as Ssh))[0]?.trouble;
    }
}

let life: Life;

function begin(restic: Restic = "fake"): Promise<void> {
    jest.mocked(isInTerminal).mockReturnValue(false);
    life = new Life(restic);
    return life.begin();
}

afterEach(() => life.end());

withRestic("the volumes of a host that returns are named, and never become the latest", async () => {
    await begin();
    await life.playAll("write, lose bm5, restore, write, save bm6, return");
    const beforeItsTimer = await life.readTrouble();
    await life.playAll("save bm5, rehearse");
    expect(beforeItsTimer).toMatch(/^bm5 still has \S+db#data#1, which was abandoned/);
    expect(await life.readTrouble()).toBe(beforeItsTimer);

    // The restore of a whole site records whatever volumes it finds.
    const { site } = life;
    const { recorded } = site;
    site.recorded = site.reserved;
    expect(await site.restore({})).toEqual([]);
    await life.play("lose bm6");
    expect(await site.restore({})).toEqual([expect.stringContaining("--replace db@bm5")]);
    site.recorded = recorded;
    // Beside their abandoned copies, the volumes get new ids. They move on before their first snapshot.
    await life.playAll("restore, return, lose bm5, restore, write, save bm6, return, save bm5, rehearse");
});

withRestic("--replace for all hosts first lists those that would lose newer data, and asks in a terminal", async () => {
    await begin();
    await life.playAll("write, save bm4");
    const before = life.read("bm5");
    jest.mocked(isInTerminal).mockReturnValue(true);
    jest.mocked(askLine).mockResolvedValue("");
    await expect(life.site.restore({ name: "db", replace: "db" })).rejects.toThrow("was not changed");
    expect(askLine).toHaveBeenCalledWith("Roll back bm5? [y/N] ");
    expect(life.site.log.join("\n")).toMatch(/on bm5: \S+ would lose the changes to 1 file.*--replace db@HOST/s);
    expect(life.read("bm5")).toEqual(before);
});

withRestic("a volume's snapshot that is named is restored, or nothing is changed", async () => {
    await begin();
    const at = life.findSaved("wal of 1");
    const [saved, sibling] = [life.read("bm5"), life.read("bm4")];
    await life.play("write");
    const written = [life.read("bm4"), life.read("bm5")];
    for (const request of [{ name: "db", replace: "db@bm4" }, { name: "db" }, {}])
        await expect(life.site.restore({ ...request, at })).rejects.toThrow(/would not be restored.*db@bm5/s);
    expect([life.read("bm4"), life.read("bm5")]).toEqual(written);
    await life.site.restore({ name: "db", replace: "db@bm5", at });
    expect(life.read("bm5")).toEqual(saved);
    expect(life.read("bm4")).not.toEqual(sibling);
    // As when the restore of a whole site is run again.
    expect(await life.site.restore({ at })).toEqual([]);
});

withRestic.each([
    ...listSeeds(2).map((seed) => [seed, "fake"] as const),
    ...listSeeds(1).map((seed) => [seed, "real"] as const),
])("seed %i, on the %s restic", async (seed, restic) => {
    await begin(restic);
    for (const choice of fc.sample(fc.noBias(fc.nat()), { seed, numRuns: EVENTS[restic] })) {
        const events = life.listEvents();
        await life.play(events[choice % events.length] ?? "");
    }
    await life.play("rehearse");
});

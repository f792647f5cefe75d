/**
 * Every request of a restore fails once: no task or volume ends, and the next run finishes the restore. `PULUMI_MESOS_RUNS=10000` tries
 * every request with every fault.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { firstLine } from "../../../../common/errors";
import { readFacts, readNodes } from "../../../../operations/rescue/archive";
import { type Facts, hostParts, type BackupPart } from "../../../../operations/rescue/manifest";
import type { OpenedBackup } from "../../../../operations/rescue/openBackup";
import { Progress } from "../../../../operations/rescue/progress";
import { previewRestore, restoreSite } from "../../../../operations/restore/phases/phases";
import type { RestoreOptions } from "../../../../operations/restore/restorePlan";
import { addMembers, type RescueSite } from "../../../../operations/rescue/site";
import { listServices } from "../../../../site/plan/services";
import { requirePlan } from "../../../../stack/location";
import type { SiteStack } from "../../../../stack/siteStack";
import { packData, unpackData } from "../../../fakes/restore/answers";
import { FakeCloud } from "../../../fakes/restore/cloud";
import { type Fault, FAULTS, FaultyNetwork } from "../../../fakes/restore/network";
import { AGENTS, FakeHost, FakeSite, MARATHONS, SERVERS } from "../../../fakes/restore/site";
import { FakeStack } from "../../../fakes/restore/stack";
import { cloudSections, openstackSection } from "../../site/sites";
import { countRuns } from "../../../support/searches";

type Plans = typeof import("../rescue/rememberedPlans");

function mockOnly(path: string, name: string): object {
    return { ...jest.requireActual<object>(`../../../../${path}`), [name]: jest.fn() };
}

jest.mock("../../../../operations/rescue/archive", () => ({ readFacts: jest.fn(), readNodes: jest.fn() }));
jest.mock("../../../../clients/http/request", () => mockOnly("clients/http/request", "requestText"));
jest.mock("../../../../clients/mesos/request", () => mockOnly("clients/mesos/request", "requestMesos"));
jest.mock("../../../../clients/ssh/dial");
jest.mock("../../../../clients/ssh/pythonSession");
jest.mock("../../../../clients/ssh/ssh", () => mockOnly("clients/ssh/ssh", "startCommand"));
jest.mock("../../../../site", () => jest.requireActual<Plans>("../rescue/rememberedPlans").rememberPlans());
jest.mock("../../../../stack/declaredWork", () =>
    jest.requireActual<Plans>("../rescue/rememberedPlans").rememberDifferences(),
);
jest.mock("../../../../stack/location", () =>
    jest.requireActual<Plans>("../rescue/rememberedPlans").rememberLocations(),
);
jest.mock("node:timers/promises", () => ({
    setTimeout: (ms: number) => new Promise((resolve) => setTimeout(resolve, ms)),
}));

const SEED = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);
const RUNS = countRuns(4);

const app = (id: string) => ({ id, cmd: "serve", instances: 1, cpus: 0.1, mem: 32, user: "nobody" });
const database = (id: string) => ({
    ...app(id),
    container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }] },
});
const BACKED_UP = [database("/db"), app("/web"), app("/gone")];
const DECLARED = [database("/db"), database("/late"), app("/web")];

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-failed-requests-"));

/** Where the masters are. */
const PLACES = {
    metal: { net: 9, cloud: undefined },
    otherMetal: { net: 8, cloud: undefined },
    cloud: { net: 9, cloud: "one" },
    otherCloud: { net: 8, cloud: "two" },
};
type Place = keyof typeof PLACES;
let sites: Record<Place, RescueSite>;

const factsOf = (part: BackupPart) =>
    ({ part, top: [], agents: [], unreachable: [], gone: [], quotas: [], weights: {} }) as unknown as Facts;

function declareSite({ net, cloud }: (typeof PLACES)[Place]): RescueSite {
    const machine = cloud === undefined ? { kind: "bareMetal" } : { kind: "openstack", flavor: "f" };
    const site = {
        ...(cloud !== undefined && {
            ...cloudSections(),
            openstack: { ...openstackSection(), projects: { p: { cloud } } },
        }),
        cluster: "test",
        ssh: { user: "root" },
        distribution: { kind: "apt", package: "mesos" },
        hosts: {
            "m[1-3]": { ...machine, address: `10.0.${net}.[1-3]`, zone: ["a", "b", "c"] },
            "a[1-3]": { kind: "bareMetal", address: "10.0.9.[4-6]", zone: "a" },
        },
        zookeeper: { members: { m1: 1, m2: 2, m3: 3 } },
        masters: { members: SERVERS },
        pools: { all: { hosts: AGENTS, resources: { cpus: 4, memMiB: 4096, diskMiB: 8192 } } },
        frameworks: { marathon: { roles: ["services"], users: ["nobody"] } },
        marathon: { members: MARATHONS, package: { name: "marathon" } },
        apps: ["apps"],
        backup: { recipients: [`age1${"q".repeat(58)}`], timer: { to: "/mnt/store" }, exclude: ["*"] },
    };
    const file = join(folder, `${net}-${cloud ?? "metal"}.yaml`);
    writeFileSync(file, JSON.stringify({ config: { "pulumi-mesos:site": site } }));
    return addMembers(requirePlan({ stack: "s", folder, file }));
}

beforeAll(() => {
    mkdirSync(join(folder, "apps"));
    for (const one of DECLARED) writeFileSync(join(folder, "apps", `${one.id}.json`), JSON.stringify(one));
    // Planned once: that takes longer than a restore.
    sites = Object.fromEntries(
        Object.entries(PLACES).map(([name, place]) => [name, declareSite(place)]),
    ) as typeof sites;
    jest.mocked(readNodes).mockImplementation((archive) => Promise.resolve(unpackData(archive)));
    jest.mocked(readFacts).mockImplementation((_, part) => factsOf(part));
    jest.useFakeTimers({ doNotFake: ["nextTick", "setImmediate", "queueMicrotask", "hrtime", "performance"] });
});

afterAll(() => {
    jest.restoreAllMocks();
    rmSync(folder, { recursive: true });
});

interface Disaster {
    readonly title: string;
    readonly lost: readonly string[];
    /** Before and after. @default - the same registered hosts */
    readonly places?: readonly [Place, Place];
    readonly after?: (stack: FakeStack) => unknown;
    readonly options?: Partial<RestoreOptions> & { readonly check?: boolean };
}

const emptyCluster: Disaster = {
    title: "an empty cluster runs everything again",
    lost: SERVERS,
    after: (stack) => stack.up({ isRefreshed: true }),
    options: { replace: true },
};

const mastersLost: Disaster = { title: "all masters and an agent are lost", lost: [...SERVERS, "a3"] };

const projectEmptied: Disaster = { title: "the project is emptied", lost: SERVERS, places: ["cloud", "cloud"] };
const DISASTERS: readonly Disaster[] = [
    mastersLost,
    { title: "all masters and the state are lost", lost: SERVERS, after: (stack) => (stack.resources = []) },
    { title: "one master survives", lost: ["m1", "m2"], options: { survivor: "m3" } },
    emptyCluster,
    projectEmptied,
    { title: "the masters move to other addresses", lost: SERVERS, places: ["metal", "otherMetal"] },
    { title: "the masters move from machines to bare metal", lost: SERVERS, places: ["cloud", "otherMetal"] },
    {
        title: "the project and the state are lost, and the site moves to another cloud",
        lost: SERVERS,
        places: ["cloud", "otherCloud"],
        after: (stack) => (stack.resources = []),
    },
];

function backUp(site: FakeSite, { text: state }: FakeStack): (parts: readonly BackupPart[]) => OpenedBackup {
    const copies = hostParts.map((part) => {
        const archive = Buffer.from(JSON.stringify(packData(site.served(part))));
        return [part, { id: "backup", archive, facts: factsOf(part) }] as const;
    });
    return (parts) => ({
        sources: new Map(parts.map((part) => [part, "backup"])),
        copies: new Map(copies.filter(([part]) => parts.includes(part))),
        pulumi: parts.includes("pulumi") ? { facts: factsOf("pulumi"), state } : undefined,
    });
}

/** A site that was backed up, has changed since, and was then struck by the disaster. */
class Trial {
    public readonly site = new FakeSite();
    public readonly stack: FakeStack;
    public readonly cloud: FakeCloud;
    private readonly declared: RescueSite;
    public readonly losses = new Set<string>();
    public readonly log: string[] = [];
    public openBackup: ReturnType<typeof backUp>;
    public requests: readonly string[] = [];
    private readonly tasks: FakeSite["instances"];
    private readonly volumes: FakeSite["instances"];

    public constructor(private readonly disaster: Disaster) {
        const [before, after] = disaster.places ?? ["metal", "metal"];
        this.declared = sites[after];
        this.stack = new FakeStack(this.site, sites[before].plan);
        this.cloud = new FakeCloud(this.stack, sites[before].plan);
        const { site, stack, cloud } = this;
        for (const [, step] of cloud.listSteps()) step();
        stack.apps = BACKED_UP;
        stack.up({ isRefreshed: true });
        this.openBackup = backUp(site, stack);
        stack.apps = DECLARED;
        stack.up();
        this.tasks = site.instances.filter(({ isRunning }) => isRunning);
        for (const name of disaster.lost) site.hosts.set(name, new FakeHost());
        cloud.servers.clear();
        cloud.plan = this.declared.plan;
        stack.services = listServices(cloud.plan);
        disaster.after?.(stack);
        this.volumes = site.instances.filter(({ volumeId }) => volumeId !== undefined);
    }

    private readonly watch = (): void => {
        this.site.settle();
        for (const one of this.tasks) if (!one.isRunning) this.losses.add(`the task of ${one.app} ended`);
        for (const one of this.volumes)
            if (one.volumeId === undefined) this.losses.add(`a volume of ${one.app} was destroyed`);
    };

    /** @returns true, false if problems remain, or the error */
    public async restore(failing?: { index: number; fault: Fault }, options = this.disaster.options): Promise<unknown> {
        jest.clearAllMocks();
        const network = new FaultyNetwork(this.site, this.watch, failing);
        network.connect();
        this.requests = network.requests;
        const { declared, cloud } = this;
        const recreateMachines = async (): Promise<void> => {
            for (const [title, step] of cloud.listSteps()) await network.send(`cloud: ${title}`, step);
        };
        const stack = { ...network.wrap("pulumi", this.stack.commands), recreateMachines } as unknown as SiteStack;
        const openParts = (parts: readonly BackupPart[]) =>
            network.send(`store: ${parts.join()}`, () => this.openBackup(parts));
        const context = { site: declared, stack, progress: new Progress((line) => this.log.push(line)) };
        const results: unknown[] = [];
        const keep = (result: unknown) => results.push(result);
        const run = options?.check
            ? (...args: Parameters<typeof previewRestore>) => previewRestore(...args).then(() => true)
            : restoreSite;
        run(context, { replace: false, openParts, ...options }, (ref) => cloud.connect(network, ref)).then(keep, keep);
        for (let second = 0; second < 3600 && results.length === 0; second++) {
            await new Promise(setImmediate);
            jest.advanceTimersByTime(1000);
        }
        return results[0] ?? new Error("the restore hangs");
    }

    /** How the site differs from what it was before the disaster. */
    public findDifferences(): string[] {
        const { site, tasks } = this;
        if (!site.isAttached) return ["Marathon is not attached"];
        const apps = site
            .listApps()
            .map(({ id }) => id as string)
            .sort()
            .join();
        return [
            ...this.cloud.listMissing().map((host) => `${host} has no machine`),
            ...SERVERS.flatMap((name) => (site.host(name).hasClaimedStore ? [] : `${name} has not claimed the store`)),
            ...this.stack.strayRefreshes.map((address) => `the old address ${address} was asked`),
            ...(apps === DECLARED.map(({ id }) => id).join() ? [] : [`Marathon has ${apps}`]),
            ...(site.frameworkId === tasks[0]?.frameworkId ? [] : ["Marathon has another id"]),
            ...site.instances
                .filter((one) => one.isRunning && !tasks.includes(one))
                .map((one) => `${one.app} runs anew`),
            ...[...site.hosts].flatMap(([name, { holds, installed, running }]) =>
                holds.size > 0 || running.size === 0 || running.size < installed.size
                    ? `${name} is held or stopped`
                    : [],
            ),
        ];
    }
}

async function findFaults(disaster: Disaster, failing: { index: number; fault: Fault }): Promise<string[]> {
    const trial = new Trial(disaster);
    const first = await trial.restore(failing);
    const title = `request ${failing.index} (${trial.requests[failing.index] ?? ""}), ${failing.fault}`;
    // Nobody repeats a restore that has reported success.
    const last = first === true || (await trial.restore());
    const outcome =
        last === true
            ? trial.findDifferences()
            : [`the next run fails: ${last === false ? "problems" : firstLine(last)}`];
    const faults = [...trial.losses, ...outcome];
    return faults.length === 0 ? [] : [`${title}: ${faults.join("; ")}`];
}

test.each(DISASTERS)(
    "$title",
    async (disaster) => {
        const clean = new Trial(disaster);
        expect(await clean.restore()).toBe(true);
        expect([...clean.losses, ...clean.findDifferences()]).toEqual([]);
        const all = clean.requests.flatMap((_, index) => FAULTS.map((fault) => ({ index, fault })));
        const count = Math.min(RUNS, all.length);
        const sample = fc
            .sample(fc.subarray(all, { minLength: count, maxLength: count }), { seed: SEED, numRuns: 1 })
            .flat();
        const faults: string[] = [];
        for (const failing of sample) faults.push(...(await findFaults(disaster, failing)));
        if (count === all.length)
            process.stderr.write(`${disaster.title}: ${count} runs, ${faults.length} with faults\n`);
        expect(faults).toEqual([]);
    },
    1_800_000,
);

test.each(DISASTERS)("--check names its steps, and only reads: $title", async (disaster) => {
    const trial = new Trial(disaster);
    expect(await trial.restore(undefined, { ...disaster.options, check: true })).toBe(true);
    const reading = /^store|: (get|list|has|find|read|reveal|export|greeting|inspect|inventory|held|dump|pack|agent)/i;
    expect(trial.requests.filter((title) => !reading.test(title))).toEqual([]);
    expect(trial.log.join("\n")).toMatch(
        /would (create the missing machines|stop the schedulers.*would stop the masters.*would deploy).*nothing was changed/s,
    );
});

test("one time-out does not make the host of a Marathon count as down, and leave it running with the old state", async () => {
    const clean = new Trial(mastersLost);
    await clean.restore();
    const index = clean.requests.indexOf("a2: held");
    expect(index).toBeGreaterThan(0);
    expect(await findFaults(mastersLost, { index, fault: "time-out" })).toEqual([]);
});

test("whichever machine fails to be created or to boot, the next run creates what is missing", async () => {
    const clean = new Trial(projectEmptied);
    await clean.restore();
    const indexes = clean.requests.flatMap((title, index) => (/^cloud: (create|boot)/.test(title) ? index : []));
    expect(indexes).toHaveLength(6);
    for (const index of indexes) expect(await findFaults(projectEmptied, { index, fault: 403 })).toEqual([]);
}, 600_000);

test("a quota stops the check and the restore alike, before the state changes", async () => {
    const trial = new Trial(projectEmptied);
    const state = trial.stack.text;
    trial.cloud.instanceQuota = 2;
    for (const check of [true, false])
        expect(String(await trial.restore(undefined, { check }))).toContain("3 more instances");
    expect(trial.stack.text).toBe(state);
    trial.cloud.instanceQuota = 3;
    expect([await trial.restore(), trial.findDifferences()]).toEqual([true, []]);
});

test("credentials that lead to another project are no reason to give up the recorded one", async () => {
    const trial = new Trial(projectEmptied);
    trial.stack.commands.rewriteState(trial.stack.text.replace('"projectId":"one"', '"projectId":"former"'));
    for (const check of [true, false])
        expect(String(await trial.restore(undefined, { check }))).toContain("test:forget:p");
    expect(trial.cloud.servers.size).toBe(0);
});

describe("an empty cluster", () => {
    async function refusalOf(trial: Trial, options?: Partial<RestoreOptions>): Promise<string> {
        const result = await trial.restore(undefined, options);
        expect(trial.requests.filter((title) => /: (hold|stop|install|deploy)$/.test(title))).toEqual([]);
        return String(result);
    }

    test("is not replaced without --replace", async () => {
        expect(await refusalOf(new Trial(emptyCluster), {})).toMatch(/3 tasks and 2 volumes.*fix: --replace test/s);
    });

    test("is recognized while it is stopped, and without a backup", async () => {
        const trial = new Trial(emptyCluster);
        for (const name of SERVERS) trial.site.host(name).running.clear();
        trial.openBackup = () => {
            throw new Error("no key");
        };
        expect(await refusalOf(trial, {})).toContain("fix: --replace test");
    });

    test("is not restored from a backup of itself", async () => {
        const trial = new Trial(emptyCluster);
        trial.openBackup = backUp(trial.site, trial.stack);
        expect(await refusalOf(trial)).toContain("name a backup from before the loss");
    });

    test("keeps an app that only it knows", async () => {
        const trial = new Trial(emptyCluster);
        trial.site.putApp("/manual", app("/manual"));
        trial.site.settle();
        expect(await refusalOf(trial)).toContain("add /manual to the repository");
    });

    test("gives way to old volumes whose tasks have ended, despite the marks of an earlier restore", async () => {
        const trial = new Trial(emptyCluster);
        const { site } = trial;
        for (const one of site.instances) one.isRunning &&= one.frameworkId === site.frameworkId;
        for (const name of SERVERS) site.host(name).markers.set("zookeeper", "backup");
        expect(await trial.restore()).toBe(true);
        expect(trial.findDifferences()).toEqual(["/web runs anew"]);
    });

    test("is replaced only once", async () => {
        const trial = new Trial(emptyCluster);
        expect([await trial.restore(), await trial.restore()]).toEqual([true, true]);
        expect(trial.requests).not.toContain("m1: install");
    });
});

/** How `backup.data` is put in place: what is refused, paused and held, and in which order. tests/python36 does so with restic. */
import type { App } from "../../../../definitions/marathon";
import { UserError } from "../../../../common/errors";
import { readWork } from "../../../../operations/restore/catchUp/compare";
import { controlHolds, surveyHolds } from "../../../../operations/restore/catchUp/holds";
import type { DataRequest } from "../../../../operations/rescue/data/choose";
import { DataRestore } from "../../../../operations/restore/data/dataRestore";
import { HostData } from "../../../../operations/rescue/data/hostData";
import { pauseApp } from "../../../../operations/restore/data/pauseApp";
import type { Room } from "../../../../operations/restore/data/placeInstance";
import { VolumeKeeper } from "../../../../operations/restore/data/volumeKeeper";
import { readAgentId } from "../../../../operations/rescue/hosts";
import { Progress } from "../../../../operations/rescue/progress";
import type { RescueContext } from "../../../../operations/rescue/site";
import { connectToMarathon, waitForApps } from "../../../../operations/restore/verify";
import { askLine } from "../../../../stack/passphrase";
import { Steps } from "../../../support/steps";
import {
    BACKUP,
    createWorld,
    describeAgent,
    empty,
    ENTRIES,
    HOSTS,
    instance,
    ITEMS,
    place,
    snapshot,
    volume,
} from "./dataSamples";
import { servicesWith } from "../../../fakes/plannedServices";

jest.mock("../../../../operations/restore/catchUp/compare", () => ({ readWork: jest.fn() }));
jest.mock("../../../../operations/restore/catchUp/holds", () => ({ controlHolds: jest.fn(), surveyHolds: jest.fn() }));
jest.mock("../../../../operations/restore/data/pauseApp", () => ({ pauseApp: jest.fn() }));
jest.mock("../../../../operations/restore/data/volumeKeeper", () => ({ VolumeKeeper: { open: jest.fn() } }));
jest.mock("../../../../operations/rescue/hosts", () => ({
    readAgentId: jest.fn(),
    runOnEach: <T>(items: T[], work: (item: T) => unknown) => Promise.all(items.map(work)),
}));
jest.mock("../../../../operations/restore/verify", () => ({ connectToMarathon: jest.fn(), waitForApps: jest.fn() }));
jest.mock("../../../../stack/declaredWork", () => ({ listItems: ({ items }: { items: object }) => items }));
jest.mock("../../../../stack/passphrase", () => ({ isInTerminal: () => true, askLine: jest.fn() }));

let world: ReturnType<typeof createWorld>;
let steps: Steps;
let progress: Progress;
let log: string[];
const listUsedVolumes = jest.fn<string[][], [unknown]>();

function open(data?: DataRequest): DataRestore {
    const agents = HOSTS.map((host) => ({ host, service: { kind: "mesosAgent", hostname: `${host}.test` } }));
    const plan = { cluster: "c", pools: [{ agents }], services: servicesWith({ dataBackup: agents }) };
    const stack = { repairResources: (urns: string[]) => steps.take(`start ${urns.join().replaceAll("x::", "")}`) };
    const context = { site: { site: { backup: { data: world.entries } }, plan }, stack, progress };
    const listUrns = (hosts: string[]): string[] => hosts.map((host) => `x::agent-${host}`);
    const recorded = listUrns(HOSTS.filter((host) => !world.newHosts.includes(host)));
    const services = { recorded, targets: listUrns(HOSTS), silentHosts: world.silentHosts };
    return new DataRestore(context as unknown as RescueContext, { data }, { text: "{}", resources: [] }, services);
}

function connectHosts(): void {
    const { prototype } = HostData;
    jest.spyOn(prototype, "inspect").mockImplementation(function (this: HostData, hosts = this.hosts) {
        return Promise.resolve(world.places[this.set.name]?.filter(({ host }) => hosts.includes(host)) ?? []);
    });
    jest.spyOn(prototype, "listSnapshots").mockImplementation(function (this: HostData) {
        return Promise.resolve(world.snapshots[this.set.name] ?? []);
    });
    jest.spyOn(prototype, "listBareHosts").mockImplementation(function (this: HostData) {
        return Promise.resolve(this.hosts.filter((host) => world.bareHosts.includes(host)));
    });
    jest.spyOn(prototype, "probe").mockImplementation(({ host }) => steps.take(`probe ${host}`, world.newerFiles));
    jest.spyOn(prototype, "restore").mockImplementation(({ host, existing }) =>
        steps.take(`${existing === "replace" ? "replace" : "fill"} ${host}`, { former: "" }),
    );
    jest.spyOn(prototype, "claim").mockImplementation((host) => steps.take(`claim ${host}`));
    jest.mocked(readAgentId).mockResolvedValue("S1");
}

beforeEach(() => {
    jest.resetAllMocks();
    [world, steps, log] = [createWorld(), new Steps(), []];
    progress = new Progress((line) => log.push(line));
    connectHosts();
    const reachable = ["marathon", "metronome"].map((kind) => ({ spec: { service: { kind } }, unit: kind }));
    jest.mocked(surveyHolds).mockResolvedValue({ reachable, errors: [] } as never);
    jest.mocked(controlHolds).mockImplementation((holds, verb) =>
        steps.take(`${verb} ${holds.map(({ unit }) => unit).join()}`),
    );
    jest.mocked(readWork).mockReturnValue({ items: ITEMS } as never);
    jest.mocked(askLine).mockImplementation(() => steps.take("ask", "n"));
    jest.mocked(pauseApp).mockImplementation(async (_, { id, containers }, work) => {
        await steps.take(`pause ${containers === undefined ? "app" : "pod"} ${id}`);
        await work();
        await steps.take("resume");
    });
    listUsedVolumes.mockReturnValue([]);
    jest.spyOn(VolumeKeeper, "open").mockResolvedValue({
        listUsedVolumes,
        survey: () => ({
            ...world,
            nodes: "live",
            agents: HOSTS.filter((host) => !world.silentHosts.includes(host)).map(describeAgent),
        }),
        create: (_: App, { agent }: Room, ids: string[], kept: string[]) =>
            steps.take(`create ${ids.join()} on ${agent.host}${kept.map((id) => `, keep ${id}`).join("")}`),
    } as unknown as VolumeKeeper);
});
afterAll(() => jest.restoreAllMocks());

const notes = (): string => progress.results.join("\n");
const listTransfers = () => jest.spyOn(HostData.prototype, "restore").mock.calls.map(([transfer]) => transfer);
const FILL_FILES = ["probe a1 + probe a2", "fill a1 + fill a2", "claim a1 + claim a2"];
const CREATE = ["hold marathon", `create ${volume(2)} on a2`, "claim a2", `create ${volume(3)} on a3`, "claim a3"];
const CREATE_DB = ["probe a2 + probe a3", "fill a2 + fill a3", ...CREATE];

describe("the data of a whole site", () => {
    test("is in place before its agents start, and before Marathon knows its volumes", async () => {
        world.newHosts = ["a1", "a4"];
        jest.mocked(readAgentId).mockImplementation(({ host }) => Promise.resolve({ a2: undefined, a3: "" }[host]));
        await open().restoreOnRunningSite();
        expect(steps.lines).toEqual([...FILL_FILES, "start agent-a1,agent-a3", ...CREATE_DB, "release marathon"]);
        expect(listTransfers()[0]).toEqual({
            host: "a1",
            path: "/a1",
            source: "a1",
            snapshot: snapshot("a1", "a1"),
            existing: "refuse",
        });
        expect(notes()).not.toMatch(/NOT|left alone/);
        expect([open().hosts, await open().listEmptyAgents("volumes")]).toMatchObject([
            ["a1", "a2", "a2", "a3"],
            [{ host: "a3" }],
        ]);
    });

    test.each([
        [BACKUP, BACKUP],
        [new Map<string, Buffer>(), "live"],
    ])(
        "leaves a held Marathon held, and asks the backup which volumes were in use if it has one (%#)",
        async (saved, asked) => {
            await open().restoreVolumes(saved);
            expect([steps.lines, listUsedVolumes.mock.lastCall?.[0]]).toEqual([CREATE_DB, asked]);
        },
    );

    test("gets volumes in the role that Marathon will give the app", async () => {
        for (const enforcedGroups of [[], ["prod"]]) {
            jest.mocked(readWork).mockReturnValue({
                items: ITEMS,
                marathon: { role: "services", enforcedGroups },
            } as never);
            await open().restoreVolumes();
        }
        expect(listTransfers().map(({ path }) => path.split("/").at(-2))).toEqual([
            "services",
            "services",
            "prod",
            "prod",
        ]);
    });

    test("never replaces what is there, and says what it has not restored", async () => {
        world.entries = { ...ENTRIES, files: { path: "/srv", hosts: HOSTS }, gone: { app: "/gone", hosts: ["a1"] } };
        world.silentHosts = ["a4"];
        world.places = {
            files: [place("a1", "a1"), place("a2", "a2", { isKnown: false }), empty("a3")],
            db: [empty("a2", volume(2))],
        };
        world.found = [instance("a2", 2)];
        world.snapshots["db"]?.pop();
        await open().restoreOnRunningSite();
        expect(steps.lines).toEqual([]);
        expect(progress.results).toEqual([
            "data files: NOT restored on a4, which does not answer",
            "data files: left alone on a1, which already has the data",
            "data files: NOT restored, because /a2 on a2 has files; to replace them: restore --data files --replace files@a2",
            "data files: NOT restored on a3: there is no snapshot",
            "data db: left alone on a2.test, which has the volumes",
            "data db: NOT restored: there is no snapshot for 1 instance",
            "data gone: NOT restored, because /gone is not declared",
        ]);
    });

    test("needs no store if all of it is there", async () => {
        world.places = { files: [place("a1", "a1")] };
        world.found = [instance("a2", 2), instance("a3", 3)];
        jest.spyOn(HostData.prototype, "listSnapshots").mockRejectedValue(new UserError("the store is down"));
        jest.spyOn(HostData.prototype, "inspect")
            .mockResolvedValueOnce([place("a1", "a1")])
            .mockRejectedValue(new Error("timed out"));
        await open().restoreOnRunningSite();
        expect(notes()).toContain("its volumes were not compared with the snapshots: timed out");
        await expect(open({ name: "db" }).restoreOnRunningSite()).rejects.toThrow(/^timed out$/);
    });

    test.each<[DataRequest, Error, RegExp]>([
        [{}, new UserError("no room"), /^no room\n.*add --no-data$/],
        [{}, new TypeError("a bug"), /^a bug$/],
        [{ name: "files" }, new UserError("no room"), /^no room$/],
    ])("is not touched if a host cannot take it (%j, %p)", async (request, error, message) => {
        steps.fail("probe a2", error);
        await expect(open(request).restoreOnRunningSite()).rejects.toThrow(message);
        expect(steps.lines).toEqual(["probe a1 + probe a2"]);
    });
});

describe("named directories", () => {
    const restore = (request: DataRequest = {}) => open({ name: "files", ...request }).restoreOnRunningSite();

    test.each([
        [[], true],
        [["a1"], true],
        [["a1", "a2"], false],
    ])("with new agents on %j need their app paused: %p", async (newHosts, isPaused) => {
        world.newHosts = newHosts;
        await open({ name: "files" }).restoreDirectories();
        expect(steps.lines).toEqual(
            isPaused ? [FILL_FILES[0], "pause pod /web", ...FILL_FILES.slice(1), "resume"] : FILL_FILES,
        );
    });

    test.each<[string, number, string[], string]>([
        ["files", 1, ["a1", "a2"], "ask"],
        ["files", 0, ["a1", "a2"], "replace a1 + replace a2"],
        ["files", 1, ["a1"], "replace a1"],
        ["files@a2", 1, ["a1", "a2"], "replace a2"],
    ])("with --replace %s and %i newer files on %j: %s", async (replace, newerFiles, hosts, expected) => {
        world.newerFiles = newerFiles;
        world.places["files"] = hosts.map((host) => place(host, host));
        const outcome = await restore({ replace }).catch(String);
        expect(steps.lines.filter((line) => /^(ask|replace|fill)/.test(line))).toEqual([expected]);
        expect(outcome).toEqual(expected === "ask" ? expect.stringContaining("was not changed") : undefined);
    });

    test("ask no question if only one host may be replaced", async () => {
        world.newerFiles = 1;
        world.places["files"] = [empty("a1"), place("a2", "a2")];
        await restore({ replace: "files@a2" });
        expect(steps.lines).toContain("fill a1 + replace a2");
    });

    test("get the snapshot that --at names, or none", async () => {
        const older = snapshot("a1", "a1", 1e12);
        await restore({ at: older.id });
        expect(listTransfers().map((one) => one.snapshot)).toEqual([older]);
        world.places["files"] = [place("a1", "a1"), place("a2", "a2")];
        await expect(restore({ at: older.id })).rejects.toThrow("would not be restored");
    });

    test("of a former host go to the only host that is being restored", async () => {
        const former = snapshot("a9", "a9");
        world.snapshots["files"]?.push(former);
        world.places["files"] = [place("a1", "a1"), place("a2", "a2")];
        await restore({ at: former.id, replace: "files@a2" });
        expect(listTransfers()).toMatchObject([{ host: "a2", snapshot: former }]);
    });

    test("are an error if nothing is restored and no agent is started", async () => {
        world.places["files"] = [place("a1", "a1")];
        await expect(restore()).rejects.toThrow(
            /^no data was restored\n.*left alone on a1.*\n.*add --replace files@HOST/,
        );
        world.snapshots = {};
        await expect(restore({ replace: "files" })).rejects.toThrow(/no snapshot\n.*backup list$/);
        world.newHosts = ["a2"];
        await restore();
        expect(steps.lines).toEqual(["start agent-a2"]);
    });
});

describe("volumes", () => {
    const restore = (replace?: string) => open({ name: "db", replace }).restoreVolumes();

    test("that exist are filled while their app is paused, and Marathon keeps running", async () => {
        world.found = [instance("a2", 2), instance("a3", 3)];
        world.places["db"] = [place("a2", volume(2)), empty("a3", volume(3)), place("a3", volume(9))];
        await restore();
        expect(steps.lines).toEqual(["probe a3", "pause app /prod/db", "fill a3", "claim a3", "resume"]);
        expect(notes()).not.toContain("left alone on a3");
    });

    test("are created only while every Marathon is held, which ends after a failure too", async () => {
        steps.fail(`create ${volume(2)} on a2`, new UserError("no room"));
        await expect(restore()).rejects.toThrow("no room");
        expect(steps.lines.splice(0).slice(2)).toEqual([...CREATE.slice(0, 2), "release marathon"]);
        jest.mocked(surveyHolds).mockResolvedValue({ reachable: [], errors: ["m1: sudo needs a password"] } as never);
        await expect(restore()).rejects.toThrow("sudo");
        expect(steps.lines).toHaveLength(2);
    });

    test.each<[string, string, string | undefined, boolean]>([
        ["is down", "a4", undefined, true],
        ["is down, and given up", "a3", "db@a3", false],
        ["is back without them", "a1", undefined, false],
        ["is no longer declared", "a9", undefined, false],
    ])("whose agent %s", async (_, host, replace, waits) => {
        world.entries = { db: { ...ENTRIES.db, hosts: HOSTS } };
        world.silentHosts = ["a3", "a4"];
        world.absent = [instance(host, 3)];
        await restore(replace);
        expect(steps.lines.filter((line) => line.startsWith("create"))).toEqual(
            waits
                ? [`create ${volume(2)} on a2, keep 3 on a4`]
                : [`create ${volume(2)} on a2`, `create ${volume(3)} on a1`],
        );
        expect(notes().includes(`an instance waits for ${host}`)).toBe(waits);
    });

    test.each([
        [undefined, true],
        [BACKUP, false],
    ])(
        "that Marathon has forgotten count as given up, except while the whole site is restored (%#)",
        async (saved, isGivenUp) => {
            world.found = [instance("a2", 2), instance("a3", 3)];
            world.forgottenIds = ["3 on a3"];
            await open().restoreVolumes(saved);
            expect([notes().includes("on a3.test were given up"), steps.lines.includes("fill a3")]).toEqual([
                isGivenUp,
                isGivenUp,
            ]);
        },
    );

    test.each<[string, object[], string | undefined, string[]]>([
        ["are not used if their successor is there", [instance("a3", 2)], undefined, []],
        ["are a problem without one", [instance("a3", 3)], undefined, ["a2"]],
        ["are a problem if their successor is outdated too", [instance("a1", 2)], undefined, ["a2", "a1"]],
        ["may be replaced", [instance("a3", 3)], "db@a2", []],
    ])("whose data has moved elsewhere %s", async (_, others, replace, hosts) => {
        world.entries = { db: { ...ENTRIES.db, hosts: HOSTS } };
        world.found = [instance("a2", 2), ...others];
        world.places["db"] = [
            ...["a1", "a2"].map((host) => place(host, volume(2), { isGivenUp: true })),
            place("a3", volume(2)),
        ];
        const data = open({ name: "db", replace });
        await data.restoreVolumes();
        expect(
            data.problems.map((problem) => /^data db: (\w+) has volumes that were given up/.exec(problem)?.[1]),
        ).toEqual(hosts);
        expect(notes().includes("on a2.test were given up")).toBe(hosts.length === 0 && replace === undefined);
    });

    test("are asked about only on the hosts that have some, because an agent that is down cannot answer", async () => {
        world.found = [instance("a2", 2), instance("a4", 4)];
        await open().restoreVolumes();
        expect(jest.spyOn(HostData.prototype, "inspect").mock.calls).toEqual([[["a2"]]]);
    });
});

describe("--check", () => {
    test.each<[DataRequest, string[], string[]]>([
        [{}, [], ["probe a1 + probe a2"]],
        [{}, ["a1"], []],
        [{ name: "db" }, [], ["probe a2 + probe a3"]],
        [{ name: "db" }, ["a3"], []],
    ])("with %j only probes, and asks none of %j, which lack restic", async (request, bareHosts, expected) => {
        world.bareHosts = bareHosts;
        await open(request).preview();
        expect([steps.lines, log.filter((line) => line.includes("would get")).length]).toEqual([
            expected,
            2 * expected.length,
        ]);
        expect(notes().includes("once restic is installed")).toBe(bareHosts.length > 0);
    });

    test("refuses as the restore would", async () => {
        world.snapshots = {};
        await expect(open({ name: "db" }).preview()).rejects.toThrow("no data was restored");
    });
});

test.each([
    [{}, false],
    [{ bareHosts: ["a3"] }, true],
    [{ newHosts: ["a3"] }, true],
])("with %j, hosts must be prepared: %p", async (change, expected) => {
    Object.assign(world, change);
    expect(await open().hasNewHosts()).toBe(expected);
});

test("only the data's own apps are awaited, and only on the site's own Marathon", async () => {
    jest.mocked(waitForApps).mockImplementation((_marathon, _timeoutSec, { only = [] } = {}) =>
        Promise.resolve({ taskCount: 0, problems: [...only] }),
    );
    world.entries = { ...ENTRIES, logs: { path: "/logs", hosts: ["a1"] } };
    expect(await open().waitForApps()).toEqual([]);
    jest.mocked(connectToMarathon).mockResolvedValue({} as never);
    expect([await open().waitForApps(), await open({ name: "logs" }).waitForApps()]).toEqual([
        ["/web", "/prod/db"],
        [],
    ]);
    expect(waitForApps).toHaveBeenCalledTimes(1);
});

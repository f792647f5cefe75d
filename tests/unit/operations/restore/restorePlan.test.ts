/** What a restore plans from the state of the hosts, and when it refuses. decide.test.ts has the rule for a single part. */
import { readFacts } from "../../../../operations/rescue/archive";
import { findUnrecorded } from "../../../../operations/restore/catchUp/frameworks";
import { findHoldFaults, surveyHolds } from "../../../../operations/restore/catchUp/holds";
import type { HostState } from "../../../../operations/rescue/decide";
import { replacesCluster } from "../../../../operations/restore/emptyCluster";
import { inspectMembers, packPart } from "../../../../operations/rescue/hosts";
import type { Facts, BackupPart } from "../../../../operations/rescue/manifest";
import type { OpenedBackup } from "../../../../operations/rescue/openBackup";
import { Progress } from "../../../../operations/rescue/progress";
import { hasCopies, needsHolds, planRestore, type RestorePlan } from "../../../../operations/restore/restorePlan";
import type { RescueContext } from "../../../../operations/rescue/site";

jest.mock("../../../../operations/rescue/archive", () => ({ readFacts: jest.fn() }));
jest.mock("../../../../operations/restore/catchUp/frameworks", () => ({ findUnrecorded: jest.fn() }));
jest.mock("../../../../operations/restore/catchUp/holds", () => ({
    findHoldFaults: jest.fn(),
    surveyHolds: jest.fn(),
}));
jest.mock("../../../../operations/restore/emptyCluster", () => ({ replacesCluster: jest.fn() }));
jest.mock("../../../../operations/rescue/hosts", () => ({ inspectMembers: jest.fn(), packPart: jest.fn() }));

const EMPTY = { leads: false, active: false, hasData: false, restored: "" };
const STOPPED = { ...EMPTY, hasData: true };
const FOLLOWS = { ...STOPPED, active: true };
const LEADS = { ...FOLLOWS, leads: true };
const DOWN = { error: "no route" };
const RUNNING = [LEADS, FOLLOWS, FOLLOWS];
const LOST = [EMPTY, EMPTY, EMPTY];
const copied = (state: typeof EMPTY, restored = "monday"): HostState => ({ ...state, restored });

interface Situation {
    /** On m1, m2 and m3. @default - both run */
    readonly zookeeper?: readonly HostState[];
    readonly registry?: readonly HostState[];
    readonly isHeld?: boolean;
    readonly isStateLost?: boolean;
    readonly survivor?: string;
    readonly replace?: boolean;
}

const SAVED_STATE = JSON.stringify({ deployment: { resources: [{ urn: "saved" }] } });
const factsOf = (part: string, time = 0, nodes = 1) =>
    ({ part, time, nodes, top: [], agents: [], quotas: [], weights: {} }) as unknown as Facts;
const openParts = jest.fn<Promise<OpenedBackup>, [readonly BackupPart[]]>();
const findMissingSecrets = jest.fn<Promise<string[]>, [readonly string[]]>();

function plan(situation: Situation = {}): Promise<RestorePlan> {
    const { zookeeper = RUNNING, registry = RUNNING, isHeld = false, survivor, replace = false } = situation;
    const listMembers = (states: readonly HostState[]) => states.map((state, n) => ({ host: `m${n + 1}`, state }));
    jest.mocked(inspectMembers).mockImplementation((members) =>
        Promise.resolve(
            new Map((members as unknown as ReturnType<typeof listMembers>).map(({ host, state }) => [host, state])),
        ),
    );
    jest.mocked(surveyHolds).mockResolvedValue({ reachable: [], downHosts: [], errors: [], isHeld });
    const secrets = [{ name: "generated" }, { name: "token", given: true }];
    const members = { zookeeper: listMembers(zookeeper), registry: listMembers(registry) };
    const state = situation.isStateLost === true ? undefined : { text: "", resources: [{ urn: "current" }] };
    const stack = { exportState: () => Promise.resolve(state), findMissingSecrets };
    const context = {
        site: { plan: { cluster: "c", secrets }, members },
        stack,
        progress: new Progress(() => undefined),
    };
    return planRestore(context as unknown as RescueContext, { openParts, survivor, replace });
}

const listDecisions = ({ parts }: RestorePlan): string[] =>
    Array.from(parts.values(), ({ decision }) => ("hosts" in decision ? decision.hosts.join() : decision.action));

beforeEach(() => {
    jest.resetAllMocks();
    findMissingSecrets.mockResolvedValue([]);
    jest.mocked(findUnrecorded).mockReturnValue([]);
    jest.mocked(findHoldFaults).mockReturnValue([]);
    jest.mocked(replacesCluster).mockResolvedValue(false);
    jest.mocked(packPart).mockImplementation(({ host }) => Promise.resolve(Buffer.from(host)));
    jest.mocked(readFacts).mockImplementation((_, part) => factsOf(part));
    openParts.mockImplementation((parts) =>
        Promise.resolve({
            sources: new Map(parts.map((part) => [part, "monday"])),
            copies: new Map(parts.flatMap((part) => (part === "pulumi" ? [] : [[part, { id: "monday" }]]))),
            pulumi: parts.includes("pulumi") ? { state: SAVED_STATE } : undefined,
        } as unknown as OpenedBackup),
    );
});

test.each<[string, Situation, string[], BackupPart[][]]>([
    ["nothing", {}, ["leave", "leave"], []],
    ["Pulumi's state", { isStateLost: true }, ["leave", "leave"], [["pulumi"]]],
    ["the registry", { registry: LOST }, ["leave", "m1,m2,m3"], [["registry"]]],
    [
        "everything",
        { zookeeper: LOST, registry: LOST, isStateLost: true },
        ["m1,m2,m3", "m1,m2,m3"],
        [["zookeeper", "registry", "pulumi"]],
    ],
    [
        "the registry of a site with a foreign ZooKeeper",
        { zookeeper: [], registry: LOST },
        ["m1,m2,m3"],
        [["registry"]],
    ],
    [
        "a quorum, with --replace",
        { registry: [STOPPED, EMPTY, EMPTY], replace: true },
        ["leave", "m1,m2,m3"],
        [["registry"]],
    ],
    ["a quorum, with --survivor", { registry: [EMPTY, STOPPED, EMPTY], survivor: "m2" }, ["leave", "m1,m3"], []],
])("after the loss of %s, only what is lost comes from the backup", async (_, situation, decisions, opened) => {
    const result = await plan(situation);
    expect([listDecisions(result), openParts.mock.calls.flat()]).toEqual([decisions, opened]);
    expect(result.savedState).toBe(situation.isStateLost === true ? SAVED_STATE : undefined);
    const installs = decisions.some((decision) => decision !== "leave");
    expect([hasCopies(result), needsHolds(result)]).toEqual([installs, installs]);
});

test.each<[string, HostState[], object]>([
    ["runs", [LEADS, FOLLOWS, STOPPED], { copyId: undefined, isStopped: false, isStarting: false }],
    ["is stopped", [STOPPED, STOPPED, EMPTY], { copyId: undefined, isStopped: true, isStarting: true }],
    ["may run on a silent host", [STOPPED, STOPPED, DOWN], { copyId: undefined, isStopped: false, isStarting: false }],
    ["is lost", LOST, { copyId: "monday", isStopped: true, isStarting: true }],
    [
        "runs with a copy",
        [FOLLOWS, DOWN, copied(LEADS, "sunday")],
        { copyId: "sunday", isStopped: false, isStarting: true },
    ],
])("a part that %s", async (_, registry, expected) => {
    expect((await plan({ registry })).parts.get("registry")).toMatchObject(expected);
});

test("an interrupted restore goes on with the same copy, but another copy is in the way", async () => {
    expect(listDecisions(await plan({ registry: [copied(STOPPED), EMPTY, EMPTY] }))).toEqual(["leave", "m1,m2,m3"]);
    await expect(plan({ registry: [copied(STOPPED, "sunday"), EMPTY, EMPTY] })).rejects.toThrow(
        /^nothing was changed: m1 still has data.*--replace c$/s,
    );
});

describe("a ZooKeeper with data", () => {
    const RESUMED = [copied(LEADS), copied(FOLLOWS), DOWN];

    test.each<[Situation, boolean]>([
        [{}, true],
        [{ zookeeper: RESUMED }, true],
        [{ zookeeper: [copied(LEADS), FOLLOWS, DOWN], isHeld: true }, true],
        [{ zookeeper: RESUMED, isHeld: true }, false],
        [{ survivor: "m1" }, false],
        [{ zookeeper: LOST }, false],
    ])("with %j may be another cluster's: %p", async (situation, isAsked) => {
        await plan(situation);
        expect(replacesCluster).toHaveBeenCalledTimes(Number(isAsked));
    });

    test("of another cluster gives way to the backup, and so does its registry", async () => {
        jest.mocked(replacesCluster).mockResolvedValue(true);
        const result = await plan({ replace: true });
        expect([result.isOtherCluster, ...listDecisions(result)]).toEqual([true, "m1,m2,m3", "m1,m2,m3"]);
        expect(jest.mocked(replacesCluster).mock.lastCall?.[2]).toEqual({ openParts, replace: true });
    });
});

describe("--survivor", () => {
    const situation = { registry: [EMPTY, EMPTY, STOPPED], survivor: "m3" };

    test("copies that host's data without a quorum, under an id that depends on the data and not on the time", async () => {
        const ids: unknown[] = [];
        for (const facts of [factsOf("registry", 1), factsOf("registry", 2), factsOf("registry", 2, 99)]) {
            jest.mocked(readFacts).mockReturnValue(facts);
            const copy = (await plan(situation)).parts.get("registry")?.copy;
            expect(copy).toEqual({
                id: expect.stringMatching(/^m3:\w{16}$/) as string,
                archive: Buffer.from("m3"),
                facts,
            });
            ids.push(copy?.id);
        }
        expect(ids.map((id) => id === ids[0])).toEqual([true, true, false]);
        expect(jest.mocked(packPart).mock.lastCall?.[1]).toBe(true);
    });

    test("must name a member that has data", async () => {
        await expect(plan({ ...situation, survivor: "a1" })).rejects.toThrow("a1 is not a host of");
        await expect(plan({ ...situation, survivor: "m1" })).rejects.toThrow("m1 has no data");
    });
});

describe("it refuses", () => {
    test("without the secrets that only the administrator can give", async () => {
        findMissingSecrets.mockImplementation((names) => Promise.resolve(names.map((name) => `no ${name}`)));
        await expect(plan()).rejects.toThrow(/^nothing was changed: no token$/);
    });

    test("if the schedulers cannot be held, but only if they must be", async () => {
        jest.mocked(findHoldFaults).mockReturnValue(["Marathon is down"]);
        await plan();
        for (const situation of [{ isHeld: true }, { registry: LOST }])
            await expect(plan(situation)).rejects.toThrow("Marathon is down");
    });

    test("to restore ZooKeeper for a framework that the state, or the backup's, does not know", async () => {
        jest.mocked(findUnrecorded).mockImplementation((_, resources) =>
            resources.map(({ urn }) => `${urn} lacks DDS`),
        );
        await plan({ registry: LOST });
        await expect(plan({ zookeeper: LOST })).rejects.toThrow("current lacks DDS");
        await expect(plan({ zookeeper: LOST, isStateLost: true })).rejects.toThrow("saved lacks DDS");
    });

    test("with all reasons, each of them once", async () => {
        jest.mocked(findHoldFaults).mockReturnValue(["Marathon is down"]);
        const lost = [EMPTY, EMPTY, DOWN];
        await expect(plan({ zookeeper: lost, registry: lost })).rejects.toThrow(
            /^nothing was changed: no route\nMarathon is down$/,
        );
    });
});

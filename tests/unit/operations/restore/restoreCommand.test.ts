/** What surrounds the phases of a restore: its refusals, the deployment, and the backup afterwards. */
import { updateRunContext } from "../../../../common/runContext";
import { type Call, openDeclaredStore, openParts, type RescueOptions } from "../../../../operations/rescue/call";
import { listFinalChanges } from "../../../../operations/restore/finalChanges";
import type { OpenedBackup } from "../../../../operations/rescue/openBackup";
import { Progress } from "../../../../operations/rescue/progress";
import { admitRehearsal, markAsRehearsal } from "../../../../operations/restore/rehearsal/begin";
import { checkRestore, planStateRestore, runRestore } from "../../../../operations/restore/command";
import { previewRestore, restoreSite } from "../../../../operations/restore/phases/phases";
import { RestoredStack } from "../../../../operations/restore/restoredStack";
import { warnOfRotatedSecrets } from "../../../../operations/restore/rotatedSecrets";
import type { RescueSite } from "../../../../operations/rescue/site";
import { backUpDeployed } from "../../../../operations/backup/stateBackup";
import { SiteLock } from "../../../../provider/lock/siteLock";
import { compareCheckout, type Update } from "../../../../stack/deploy/lastDeployment";
import { PulumiStack } from "../../../../stack/pulumiStack";
import { SiteStack } from "../../../../stack/siteStack";

jest.mock("../../../../operations/rescue/call", () => ({ openDeclaredStore: jest.fn(), openParts: jest.fn() }));
jest.mock("../../../../operations/restore/finalChanges", () => ({ listFinalChanges: jest.fn() }));
jest.mock("../../../../operations/rescue/manifest", () => ({ describeFacts: () => "3 resources" }));
jest.mock("../../../../operations/restore/rehearsal/begin", () => ({
    admitRehearsal: jest.fn(),
    markAsRehearsal: jest.fn(),
}));
jest.mock("../../../../operations/restore/phases/phases", () => ({
    previewRestore: jest.fn(),
    restoreSite: jest.fn(),
}));
jest.mock("../../../../operations/restore/rotatedSecrets", () => ({ warnOfRotatedSecrets: jest.fn() }));
jest.mock("../../../../operations/backup/stateBackup", () => ({ backUpDeployed: jest.fn() }));
jest.mock("../../../../provider/lock/siteLock");
jest.mock("../../../../site/services/backup/dataSets", () => ({ listDataSets: () => [{ name: "db", hosts: ["a1"] }] }));
jest.mock("../../../../stack/deploy/lastDeployment");
jest.mock("../../../../stack/deploy/restartMetronome");
jest.mock("../../../../stack/engine/start", () => ({ startEngine: () => Promise.reject(new Error("engine started")) }));
jest.mock("../../../../stack/lock/hosts", () => ({ findLockHosts: () => Promise.resolve([]) }));
jest.mock("../../../../stack/passphrase");

const exportOf = (urn: string): string => JSON.stringify({ deployment: { resources: [{ urn }] } });
const SETTINGS = [{ path: ["token"], value: "saved token" }];
const BACKUP = {
    sources: new Map([["pulumi", "monday"]]),
    pulumi: { state: exportOf("saved"), revealed: { state: exportOf("revealed"), settings: SETTINGS } },
} as unknown as OpenedBackup;
const REHEARSAL = { site: { rehearsal: {} } };
const PROGRAM = { recorded: { config: {} } };

const environment = process.env;
const readAgain = jest.fn<Promise<RescueSite>, [RescueSite, object]>();
let steps: string[];

const note = (step: string) => () => Promise.resolve(void steps.push(step));
const loseState = () => jest.spyOn(PulumiStack.prototype, "exportState").mockResolvedValue(undefined);
const restore = (call: Call): Promise<boolean> => runRestore(call, () => steps.push("restored"));

function createCall(options: RescueOptions = {}, fields: object = {}): Call {
    const site = { folder: "/none", stack: "s", file: "/none/s.yaml", site: {}, plan: { cluster: "c" }, ...fields };
    const progress = new Progress((line) => steps.push(line.replace(/^\S+ +/, "")));
    const stack = new SiteStack(site);
    return { site, stack, progress, options, programSites: { readAgain } } as unknown as Call;
}

/** @returns the context and the options that the phases get */
async function prepare(options: RescueOptions = {}, fields: object = {}): Promise<Parameters<typeof restoreSite>> {
    await restore(createCall(options, fields));
    return jest.mocked(restoreSite).mock.lastCall as Parameters<typeof restoreSite>;
}

beforeEach(() => {
    jest.resetAllMocks();
    steps = [];
    process.env = { ...environment, PULUMI_MESOS_CONFIRM: "" };
    updateRunContext({ holder: undefined });
    jest.spyOn(process.stderr, "write").mockReturnValue(true);
    jest.spyOn(SiteLock.prototype, "acquire").mockImplementation(note("lock"));
    jest.spyOn(PulumiStack.prototype, "exportState").mockResolvedValue({ text: "", resources: [] });
    jest.spyOn(PulumiStack.prototype, "findLastDeployment").mockResolvedValue(undefined);
    jest.spyOn(RestoredStack.prototype, "importState").mockImplementation((text) => note(`import ${text}`)());
    jest.mocked(openParts).mockResolvedValue(BACKUP);
    jest.mocked(listFinalChanges).mockResolvedValue(["final changes"]);
    jest.mocked(admitRehearsal).mockImplementation(note("admit"));
    jest.mocked(markAsRehearsal).mockImplementation(() => void steps.push("mark"));
    jest.mocked(restoreSite).mockImplementation(() => note("phases")().then(() => true));
    jest.mocked(previewRestore).mockImplementation(note("preview"));
    jest.mocked(backUpDeployed).mockImplementation(note("back up"));
    jest.mocked(warnOfRotatedSecrets).mockImplementation(note("compare secrets"));
    readAgain.mockImplementation((site) => Promise.resolve({ ...site, stack: "read again" }));
});

afterAll(() => {
    process.env = environment;
    jest.restoreAllMocks();
});

describe("the state is backed up", () => {
    test("after a restore that has succeeded", async () => {
        const call = createCall();
        expect([await restore(call), call.progress.results]).toEqual([true, []]);
        expect(steps).toEqual(["lock", "phases", "restored", "back up"]);
    });

    test("not after one with problems", async () => {
        jest.mocked(restoreSite).mockResolvedValue(false);
        expect(await restore(createCall())).toBe(false);
        expect(steps).toEqual(["lock", "restored"]);
    });

    test("not after one that has stopped", async () => {
        jest.mocked(restoreSite).mockRejectedValue(new Error("no quorum"));
        await expect(restore(createCall())).rejects.toThrow("no quorum");
        expect(steps).toEqual(["lock"]);
    });
});

describe.each([
    ["restore", restore],
    ["restore --check", checkRestore],
])("%s refuses", (_, run) => {
    afterEach(() => expect(steps.filter((step) => !["lock", "final changes"].includes(step))).toEqual([]));

    test.each<[RescueOptions, string]>([
        [{ replace: "other" }, "--replace must repeat the name of the cluster, which is c"],
        [{ data: false, replace: "db" }, "--replace must repeat the name of the cluster"],
        [{ data: "db", replace: "c" }, "--replace must repeat the name of the data"],
        [{ data: "none" }, "backup.data has db"],
        [{ data: false, at: "2027-01-01" }, "none is restored"],
        [{ data: "db", survivor: "m1" }, "do not apply"],
        [{ data: "db", backup: "monday" }, "do not apply"],
        [{ data: "db", from: "/mnt" }, "do not apply"],
    ])("%j", async (options, message) => {
        await expect(run(createCall(options))).rejects.toThrow(message);
    });

    test("a checkout that would undo the last deployment", async () => {
        jest.spyOn(PulumiStack.prototype, "findLastDeployment").mockResolvedValue({} as Update);
        jest.mocked(compareCheckout).mockResolvedValue({ isStale: true, lacksCommit: true, text: "" });
        await expect(run(createCall())).rejects.toThrow("may undo the last deployment");
    });

    test("a rehearsal that is not admitted, before it connects to any host", async () => {
        jest.mocked(admitRehearsal).mockRejectedValue(new Error("m1 is a host of production"));
        await expect(run(createCall({}, REHEARSAL))).rejects.toThrow("production");
        expect(steps).toEqual([]);
    });
});

test("a rehearsal is admitted and marked before the lock, and says how to remove it", async () => {
    const call = createCall({}, REHEARSAL);
    await restore(call);
    expect(steps.slice(0, 4)).toEqual(["admit", "mark", "lock", "phases"]);
    expect(call.progress.results).toEqual([expect.stringContaining("pulumi-mesos destroy -s s")]);
});

test.each<[RescueOptions, object, string[]]>([
    [{}, {}, ["final changes", "preview"]],
    [{ data: "db" }, {}, ["preview"]],
    [{}, REHEARSAL, ["admit", "final changes", "preview"]],
])("--check with %j for %j only previews, with a stack that cannot change", async (options, fields, expected) => {
    await checkRestore(createCall({ ...options, check: true }, fields));
    expect(steps).toEqual(expected);
    const [context] = jest.mocked(previewRestore).mock.lastCall ?? [];
    await expect(context?.stack.discardState()).rejects.toThrow("must not change the stack");
});

describe("the phases", () => {
    test.each<[RescueOptions, object]>([
        [
            {},
            {
                replace: false,
                survivor: undefined,
                programs: undefined,
                readEdited: undefined,
                data: { isSkipped: false },
            },
        ],
        [{ replace: "c" }, { replace: true }],
        [{ survivor: "m3" }, { survivor: "m3" }],
        [{ data: false }, { data: { isSkipped: true } }],
        [{ at: "2027-01-01" }, { data: { at: "2027-01-01" } }],
        [
            { data: "db", replace: "db@a1", at: "0badc0de" },
            { replace: false, data: { name: "db", replace: "db@a1", at: "0badc0de" } },
        ],
    ])("get the options %j", async (options, expected) => {
        expect((await prepare(options))[1]).toMatchObject(expected);
    });

    test("get the store of programs if the site keeps them", async () => {
        const options = { identity: "/key", backup: "monday" };
        const [, { programs }] = await prepare(options, { site: { backup: { programs: true } } });
        expect(programs).toMatchObject({ identityFile: "/key", backup: "monday" });
        await programs?.openStore();
        expect(openDeclaredStore).toHaveBeenCalled();
    });

    test("get a stack that can change, and that has the secrets of the backup whose state is open", async () => {
        loseState();
        const [{ stack }, options] = await prepare();
        await expect(stack.discardState()).rejects.toThrow("engine started");
        for (const parts of [["zookeeper"], ["registry", "pulumi"]] as const) await options.openParts(parts);
        expect(await stack.readConfigSecret("token")).toBe("saved token");
        expect(openParts).toHaveBeenCalledTimes(2);
    });

    test("open the backup's state for a secret that no part so far has, and keep the error if there is none", async () => {
        loseState();
        const [{ stack }, options] = await prepare();
        await options.openParts(["zookeeper"]);
        jest.mocked(openParts).mockResolvedValue({ ...BACKUP, pulumi: undefined });
        await expect(stack.readConfigSecret("token")).rejects.toThrow("engine started");
        expect(jest.mocked(openParts).mock.lastCall?.[1]).toEqual(["pulumi"]);
    });

    test("read a program's site from a backup that has no plain secrets, or no state", async () => {
        loseState();
        for (const pulumi of [undefined, { state: exportOf("saved") }]) {
            jest.mocked(openParts).mockResolvedValue({ ...BACKUP, pulumi } as OpenedBackup);
            const [, { readEdited }] = await prepare({}, PROGRAM);
            if (pulumi !== undefined) await readEdited?.((text) => text);
        }
        const saved = { resources: [{ urn: "saved" }] };
        expect(readAgain.mock.calls.map(([, state]) => state)).toEqual([{ resources: [] }, saved, saved]);
    });

    test("transfer each backup once, and again only after a failure", async () => {
        const [, options] = await prepare();
        jest.mocked(openParts).mockRejectedValueOnce(new Error("timed out"));
        await expect(options.openParts(["registry"])).rejects.toThrow("timed out");
        for (const asOf of [undefined, undefined, "sunday"]) await options.openParts(["registry"], asOf);
        await options.openParts(["zookeeper"]);
        expect(jest.mocked(openParts).mock.calls.map(([, parts, asOf]) => [...parts, asOf])).toEqual([
            ["registry", undefined],
            ["registry", undefined],
            ["registry", "sunday"],
            ["zookeeper", undefined],
        ]);
    });

    test("get a program's site from the backup only if the state is lost", async () => {
        expect((await prepare({}, PROGRAM))[0].site.stack).toBe("s");
        loseState();
        expect((await prepare())[0].site.stack).toBe("s");
        expect(openParts).not.toHaveBeenCalled();
        expect((await prepare({}, PROGRAM))[0].site.stack).toBe("read again");
        expect(readAgain.mock.lastCall?.[1]).toEqual({ resources: [{ urn: "revealed" }], settings: SETTINGS });
    });

    test.each([
        ["current", () => undefined],
        ["revealed", loseState],
    ])("read a program's site with an edit of the %s state", async (urn, change) => {
        jest.spyOn(PulumiStack.prototype, "revealState").mockResolvedValue(exportOf("current"));
        change();
        const [, { readEdited }] = await prepare({}, PROGRAM);
        await readEdited?.((text) => text.replace(urn, "edited"));
        expect(readAgain.mock.lastCall?.[1]).toEqual({
            resources: [{ urn: "edited" }],
            settings: urn === "revealed" ? SETTINGS : undefined,
        });
    });
});

describe("restore state", () => {
    test("does not replace a state without --discard-state", async () => {
        await expect(planStateRestore(createCall())).rejects.toThrow("the stack s has a state: nothing was changed");
    });

    test("refuses a backup without a state", async () => {
        jest.mocked(openParts).mockResolvedValue({ ...BACKUP, pulumi: undefined });
        await expect(planStateRestore(createCall({ discardState: true }))).rejects.toThrow("no pulumi part");
    });

    test.each([true, undefined])("imports only when it is applied (--discard-state: %p)", async (discardState) => {
        if (discardState === undefined) loseState();
        const { summary, apply } = await planStateRestore(createCall({ discardState }));
        expect([summary, steps]).toEqual(["monday: 3 resources", []]);
        await apply();
        expect(steps).toEqual([`import ${exportOf("saved")}`, "compare secrets"]);
    });

    test("imports with the secrets of that backup", async () => {
        loseState();
        jest.spyOn(RestoredStack.prototype, "importState").mockImplementation(async function (this: RestoredStack) {
            steps.push((await this.readConfigSecret("token")) ?? "");
        });
        await (await planStateRestore(createCall())).apply();
        expect(steps[0]).toBe("saved token");
    });
});

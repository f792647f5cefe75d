/** The last phases of a restore, and its verdict. failedRequests.test.ts runs the earlier phases too. */
import { UserError } from "../../../../common/errors";
import { leaveClaims, listHostClaims } from "../../../../operations/restore/claims";
import { finishRestore } from "../../../../operations/rescue/hosts";
import { Progress } from "../../../../operations/rescue/progress";
import { RestoreRun } from "../../../../operations/restore/phases/phase";
import { previewRestore, restoreSite } from "../../../../operations/restore/phases/phases";
import { inspectSite } from "../../../../operations/restore/phases/prepare";
import type { RestoreOptions } from "../../../../operations/restore/restorePlan";
import type { RescueContext } from "../../../../operations/rescue/site";
import { completeSite } from "../../../../operations/restore/verify";
import { servicesWith } from "../../../fakes/plannedServices";

jest.mock("../../../../operations/restore/claims");
jest.mock("../../../../operations/rescue/hosts");
jest.mock("../../../../operations/restore/phases/prepare");
jest.mock("../../../../operations/restore/phases/servers");
jest.mock("../../../../operations/restore/phases/schedulers");
jest.mock("../../../../operations/restore/verify");
jest.mock("node:timers/promises", () => ({ setTimeout: () => Promise.resolve() }));

/** What the earlier phases have found. */
interface Course {
    readonly wasHeld?: boolean;
    readonly copyId?: string;
    readonly silentHosts?: readonly string[];
    readonly types?: readonly string[];
    readonly problems?: readonly string[];
    readonly dataProblems?: readonly string[];
    readonly failureNote?: string;
    readonly dataBackups?: readonly object[];
    readonly skipsData?: boolean;
    readonly rehearsal?: object;
}

let steps: string[];
let log: string[];
const note = (step: string): Promise<void> => Promise.resolve(void steps.push(step));

function prepare(course: Course): [RescueContext, RestoreOptions] {
    const {
        copyId,
        silentHosts = [],
        types = [],
        problems = [],
        dataProblems = [],
        dataBackups = [],
        rehearsal,
    } = course;
    const resources = types.map((type) => ({ urn: type, type: `mesos:index:${type}` }));
    jest.mocked(inspectSite).mockImplementation((run) => {
        run.record({
            plan: {
                parts: new Map([
                    ["zookeeper", { copyId }],
                    ["registry", {}],
                ]),
            },
            services: { silentHosts },
            state: { resources, text: JSON.stringify({ deployment: { resources } }) },
            data: { problems: dataProblems, restoreOnRunningSite: () => note("data"), preview: () => note("preview") },
        } as unknown as Parameters<RestoreRun["record"]>[0]);
        run.problems.push(...problems);
        run.failureNote = course.failureNote;
        if (course.wasHeld === true) run.comparison = {} as RestoreRun["comparison"];
        return Promise.resolve(undefined);
    });
    const members = { zookeeper: [{ host: "z1" }], registry: [{ host: "m1" }] };
    const context = {
        site: {
            site: { rehearsal },
            plan: { services: servicesWith({ dataBackup: dataBackups }), instances: [] },
            members,
        },
        stack: { refreshResources: (urns: string[]) => note(`refresh ${urns.join()}`) },
        progress: new Progress((line) => log.push(line.replace(/^\S+ +/, ""))),
    };
    const options = { data: course.skipsData && { isSkipped: true } };
    return [context as unknown as RescueContext, options as RestoreOptions];
}

const restore = (course: Course = {}): Promise<boolean> => restoreSite(...prepare(course));
const WORK = ["MarathonApp", "MarathonPod", "MarathonGroup", "MetronomeJob", "MetronomeSchedule", "MesosQuota"];

beforeEach(() => {
    jest.resetAllMocks();
    [steps, log] = [[], []];
    jest.mocked(completeSite).mockImplementation(() => note("deploy").then(() => []));
    jest.mocked(listHostClaims).mockReturnValue([() => Promise.reject(new Error("only leaveClaims runs it"))]);
    jest.mocked(leaveClaims).mockImplementation(() => note("claim"));
    jest.mocked(finishRestore).mockImplementation(({ host }) => note(`unmark ${host}`));
});

const UNMARK = ["unmark z1", "unmark m1"];
const ENDING = ["deploy", "claim", ...UNMARK];

test.each<[Course, string[]]>([
    [{}, ENDING],
    [{ dataBackups: [{}] }, ["data", ...ENDING]],
    [{ dataBackups: [{}], skipsData: true }, ENDING],
    [{ dataBackups: [{}], wasHeld: true }, ENDING],
    [{ copyId: "monday", types: ["HostConfig", ...WORK] }, [`refresh ${WORK.join()}`, ...ENDING]],
    [{ copyId: "monday", types: ["HostConfig"] }, ENDING],
    [{ types: ["MarathonApp"] }, ENDING],
    [{ rehearsal: {} }, ["deploy", ...UNMARK]],
])("the last steps after %j", async (course, expected) => {
    expect(await restore(course)).toBe(true);
    expect(steps).toEqual(expected);
});

test.each<[Course, boolean]>([
    [{ wasHeld: true, types: ["HostConfig"] }, true],
    [{}, false],
    [{ wasHeld: true, silentHosts: ["a1"] }, false],
    [{ wasHeld: true, types: ["HostConfig", "MesosReservation"] }, false],
])("after %j, every resource can be read at once: %p", async (course, isReadable) => {
    await restore(course);
    expect(jest.mocked(completeSite).mock.lastCall?.[1]).toBe(isReadable);
});

test("--check previews the data, and names no claim on a site without backups", async () => {
    jest.mocked(listHostClaims).mockReturnValue([]);
    await previewRestore(...prepare({ dataBackups: [{}] }));
    expect([steps, log.filter((line) => line.includes("backups"))]).toEqual([["preview"], []]);
});

test("a phase cannot use what no earlier one has found", () => {
    expect(() => new RestoreRun(...prepare({}), jest.fn()).get("plan")).toThrow("has recorded plan");
});

describe("the hosts' marks of an unfinished restore", () => {
    test("stay if an earlier phase has had a problem", async () => {
        expect(await restore({ problems: ["a task is unknown"] })).toBe(false);
        expect(steps).toEqual(["deploy", "claim"]);
        expect(log).toContain("PROBLEM: a task is unknown");
    });

    test("stay if apps or agents are not back", async () => {
        jest.mocked(completeSite).mockResolvedValue(["/web has no task"]);
        expect(await restore()).toBe(false);
        expect(steps).toEqual(["claim"]);
        expect(log).toContain("PROBLEM: /web has no task");
    });

    test("stay after an error, which says what is left behind", async () => {
        jest.mocked(completeSite).mockRejectedValue(new UserError("up failed"));
        await expect(restore({ failureNote: "Marathon is held" })).rejects.toThrow("up failed\nMarathon is held");
        expect(steps).toEqual([]);
    });

    test("go despite a problem with data, because its fix is restore --data, which removes none", async () => {
        expect(await restore({ dataProblems: ["old volumes"] })).toBe(false);
        expect(steps).toEqual(ENDING);
        expect(log).toContain("PROBLEM: old volumes");
    });

    test("go on the second attempt, and a host that stays silent is only a warning", async () => {
        jest.mocked(finishRestore).mockRejectedValueOnce(new Error("timed out"));
        expect(await restore()).toBe(true);
        expect(steps).toEqual(expect.arrayContaining(UNMARK));
        jest.mocked(finishRestore).mockRejectedValue(new Error("timed out"));
        expect(await restore()).toBe(true);
        expect(log).toContain("warning: a host still records this restore as unfinished: timed out");
    });
});

/** The safeguards around every deployment, and their order. The lock, the comparison and the restart have suites of their own. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readRunContext, updateRunContext } from "../../../../common/runContext";
import { readInheritedHolder } from "../../../../provider/lock/holder";
import { SiteLock } from "../../../../provider/lock/siteLock";
import { deploy, type Deployed, DeploymentRefused, type DeployRequest } from "../../../../stack/deploy/deploy";
import { compareCheckout, type Update } from "../../../../stack/deploy/lastDeployment";
import { restartMetronomes } from "../../../../stack/deploy/restartMetronome";
import { ABORT_SIGNAL } from "../../../../stack/engine/signals";
import type { RecordedSite } from "../../../../stack/location";
import { askLine, isInTerminal } from "../../../../stack/passphrase";
import { PulumiStack, type StackState } from "../../../../stack/pulumiStack";

jest.mock("../../../../provider/lock/siteLock");
jest.mock("../../../../stack/lock/hosts", () => ({ findLockHosts: () => Promise.resolve(["m1"]) }));
jest.mock("../../../../stack/deploy/lastDeployment");
jest.mock("../../../../stack/deploy/restartMetronome", () => ({
    findRestartFile: () => "restarts",
    restartMetronomes: jest.fn(),
}));
jest.mock("../../../../stack/passphrase");

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-deploy-"));
const location = { folder, stack: "s", file: join(folder, "Pulumi.s.yaml") };
const stack = new PulumiStack(folder, "s");
const STATE: StackState = { text: "exported", resources: [{ urn: "u", type: "t" }] };
const WHOLE_RUN = ["lock", "compare", "work", "back up", "restart", "unlock"];
const LACKS_COMMIT = { isStale: true, lacksCommit: true, undoesOthers: true, text: "a commit is missing" };

const environment = process.env;
const backUp = jest.fn<Promise<void>, [Deployed]>();
let steps: string[];
let messages: string;

const note = (step: string) => () => Promise.resolve(void steps.push(step));
const declare = (site: object): void =>
    writeFileSync(location.file, JSON.stringify({ config: { "pulumi-mesos:site": { cluster: "c", ...site } } }));
const run = (request: Partial<DeployRequest> = {}, work: Parameters<typeof deploy>[1] = succeed) =>
    deploy({ location, stack, verb: "up", staleCheckout: "refuse", backUp, ...request }, (...args) => {
        steps.push("work");
        return work(...args);
    });

function succeed() {
    return Promise.resolve({ hasSucceeded: true });
}

beforeEach(() => {
    jest.resetAllMocks();
    [steps, messages] = [[], ""];
    process.env = { ...environment, PULUMI_MESOS_RUN: "", PULUMI_MESOS_CONFIRM: "" };
    declare({});
    jest.spyOn(process.stderr, "write").mockImplementation((text) => Boolean((messages += String(text))));
    jest.spyOn(SiteLock.prototype, "acquire").mockImplementation(note("lock"));
    jest.spyOn(SiteLock.prototype, "release").mockImplementation(note("unlock"));
    jest.spyOn(stack, "exportState").mockResolvedValue(STATE);
    jest.spyOn(stack, "findLastDeployment").mockResolvedValue({} as Update);
    jest.mocked(compareCheckout).mockImplementation(() => note("compare")().then(() => ({ isStale: false, text: "" })));
    jest.mocked(restartMetronomes).mockImplementation(note("restart"));
    backUp.mockImplementation(note("back up"));
});

afterAll(() => {
    process.env = environment;
    jest.restoreAllMocks();
    rmSync(folder, { recursive: true });
});

test.each([
    ["2000-01-01T00:00:00Z", false],
    ["2100-01-01T00:00:00Z", true],
])("this checkout, deployed at %s, counts as recorded unless an app is newer: %p", async (startTime, expected) => {
    mkdirSync(join(folder, "apps"), { recursive: true });
    writeFileSync(join(folder, "apps", "web.json"), "{}");
    writeFileSync(join(folder, "Pulumi.yaml"), "name: pulumi-mesos");
    declare({ apps: ["apps"] });
    jest.spyOn(stack, "findLastDeployment").mockResolvedValue({ startTime } as Update);
    jest.mocked(compareCheckout).mockResolvedValue({ isStale: false, isRecorded: true, text: "" });
    const work = jest.fn(succeed);
    await run({}, work);
    expect(work).toHaveBeenCalledWith(expect.any(Function), expected);
});

describe("the lock", () => {
    test("covers all steps", async () => {
        expect(await run()).toEqual({ hasSucceeded: true });
        expect(steps).toEqual(WHOLE_RUN);
        expect(jest.mocked(SiteLock.prototype).acquire.mock.calls[0]?.[0]).toEqual(["m1"]);
        expect(readInheritedHolder()).toBeUndefined();
    });

    test.each([
        [undefined, false, undefined],
        [true, true, 0],
    ])("only a routine run gives way at once: %p", async (given, isRoutine, waitSec) => {
        await run({ isRoutine: given });
        expect(jest.mocked(SiteLock).mock.calls).toMatchObject([[{ verb: "up", isRoutine }, { waitSec }]]);
    });

    test("is not taken again by a verb that has it", async () => {
        updateRunContext({ holder: { verb: "restore" } });
        await run();
        expect(steps).toEqual(WHOLE_RUN.slice(1, -1));
    });

    test("of another command prevents every step", async () => {
        jest.spyOn(SiteLock.prototype, "acquire").mockRejectedValue(new Error("locked"));
        await expect(run()).rejects.toThrow("locked");
        expect(steps).toEqual([]);
    });

    test("once it is lost, the work can tell, and nothing is backed up or restarted", async () => {
        const listeners = process.listenerCount(ABORT_SIGNAL);
        await run({}, (isLockLost) => {
            expect(isLockLost()).toBe(false);
            process.emit(ABORT_SIGNAL, ABORT_SIGNAL);
            expect(isLockLost()).toBe(true);
            return succeed();
        });
        expect(steps).toEqual(["lock", "compare", "work", "unlock"]);
        expect(process.listenerCount(ABORT_SIGNAL)).toBe(listeners);
    });
});

describe("after the work", () => {
    test.each([true, false])("the state is backed up with the outcome %p", async (hasSucceeded) => {
        expect(await run({}, () => Promise.resolve({ hasSucceeded }))).toEqual({ hasSucceeded });
        expect(backUp.mock.calls).toEqual([[{ location, stack, state: STATE, hasSucceeded }]]);
        expect(steps).toEqual(WHOLE_RUN);
    });

    test("an error counts as a failure, and is passed on after the remaining steps", async () => {
        await expect(run({}, () => Promise.reject(new Error("broken")))).rejects.toThrow("broken");
        expect(backUp.mock.calls).toMatchObject([[{ hasSucceeded: false }]]);
        expect(steps).toEqual(WHOLE_RUN);
    });

    test("a state that the work has read is not read again", async () => {
        const state = { ...STATE, text: "from the work" };
        await run({}, () => Promise.resolve({ hasSucceeded: true, state }));
        expect(backUp.mock.calls).toMatchObject([[{ state }]]);
    });

    test("an empty state is not backed up", async () => {
        jest.spyOn(stack, "exportState").mockResolvedValue(undefined);
        await run();
        expect(backUp).not.toHaveBeenCalled();
    });

    test.each([
        ["backup", () => backUp.mockRejectedValue(new Error("no room"))],
        ["export", () => jest.spyOn(stack, "exportState").mockRejectedValue(new Error("no room"))],
    ])("a failed %s is only a warning", async (_, fail) => {
        fail();
        expect(await run()).toEqual({ hasSucceeded: true });
        expect(messages).toContain("warning: the state was not backed up: no room");
        expect(steps).toContain("restart");
    });

    test("Metronome is restarted as the plugin has asked", async () => {
        await run();
        const [file, readResources] = jest.mocked(restartMetronomes).mock.calls[0] ?? [];
        expect([readRunContext().restartFile, file]).toEqual(["restarts", "restarts"]);
        expect(await readResources?.()).toEqual(STATE.resources);
    });
});

describe("consents", () => {
    const recorded = { config: { confirm: "c:data:program" } } as RecordedSite;

    test.each<[string, Partial<DeployRequest>, string[]]>([
        ["the stack file", {}, ["c:data:a", "c:tasks:b"]],
        ["a program's site", { location: { ...location, recorded } }, ["c:data:program"]],
        ["the request, even if it has none", { consents: [] }, []],
    ])("the work gets those of %s", async (_, request, consents) => {
        declare({ confirm: "c:data:a, c:tasks:b" });
        await run(request, () => {
            expect(readRunContext().consents).toEqual(consents);
            return succeed();
        });
    });

    test.each(["c:dta:b", "c"])("%s is none, and is refused before the work", async (wrong) => {
        process.env["PULUMI_MESOS_CONFIRM"] = `c:data:a,${wrong}`;
        await expect(run()).rejects.toThrow(`nothing was changed: PULUMI_MESOS_CONFIRM has "${wrong}"`);
        expect(steps).toEqual(["lock", "unlock"]);
    });
});

describe("a checkout that lacks the deployed commit", () => {
    beforeEach(() => void jest.mocked(compareCheckout).mockResolvedValue(LACKS_COMMIT));

    async function tryRun(staleCheckout: DeployRequest["staleCheckout"]): Promise<string> {
        const refusal: unknown = await run({ staleCheckout }).catch((error: unknown) => error);
        const isRefused = refusal instanceof DeploymentRefused;
        expect(steps).toEqual(isRefused ? ["lock", "unlock"] : WHOLE_RUN.filter((step) => step !== "compare"));
        return isRefused ? "refused" : "deployed";
    }

    test.each<[DeployRequest["staleCheckout"], string | undefined, string]>([
        ["ignore", undefined, "deployed"],
        ["warn", undefined, "deployed"],
        ["ask", undefined, "refused"],
        ["protect", undefined, "refused"],
        ["protect", "y", "refused"],
        ["refuse", undefined, "refused"],
        ["ignore", "n", "deployed"],
        ["warn", "n", "deployed"],
        ["ask", "", "refused"],
        ["ask", "yesterday", "refused"],
        ["ask", "nay", "refused"],
        ["ask", "y", "deployed"],
        ["refuse", "n", "refused"],
        ["refuse", " Yes ", "deployed"],
    ])("in the mode %s, with the answer %p in a terminal, is %s", async (mode, answer, outcome) => {
        jest.mocked(isInTerminal).mockReturnValue(answer !== undefined);
        jest.mocked(askLine).mockResolvedValue(answer ?? "");
        expect(await tryRun(mode)).toBe(outcome);
        expect(messages.includes(LACKS_COMMIT.text)).toBe(mode !== "ignore");
    });

    test.each([
        ["c:rollback:checkout", "", "deployed"],
        ["", "c:rollback:checkout", "deployed"],
        ["c:data:checkout", "other:rollback:checkout", "refused"],
    ])("with the consents %p in the file and %p in the variable is %s", async (confirm, variable, outcome) => {
        declare({ confirm });
        process.env["PULUMI_MESOS_CONFIRM"] = variable;
        expect(await tryRun("refuse")).toBe(outcome);
    });

    test.each<[DeployRequest["staleCheckout"], string]>([
        ["protect", "deployed"],
        ["ask", "deployed"],
        ["refuse", "refused"],
    ])("in the mode %s, after a deployment from the same folder, is %s", async (mode, outcome) => {
        jest.mocked(compareCheckout).mockResolvedValue({ ...LACKS_COMMIT, undoesOthers: false });
        expect(await tryRun(mode)).toBe(outcome);
    });

    test.each(["protect", "ask"] as const)("in the mode %s is rolled back with the consent", async (mode) => {
        process.env["PULUMI_MESOS_CONFIRM"] = "c:rollback:checkout";
        expect(await tryRun(mode)).toBe("deployed");
    });

    test("is refused with the consent that allows it", async () => {
        await expect(run()).rejects.toThrow("confirm: c:rollback:checkout");
    });

    test("is asked about despite a consent, where none is needed", async () => {
        declare({ confirm: "c:rollback:checkout" });
        jest.mocked(isInTerminal).mockReturnValue(true);
        jest.mocked(askLine).mockResolvedValue("n");
        expect(await tryRun("ask")).toBe("refused");
    });
});

describe("no refusal", () => {
    test("for a current checkout in a terminal", async () => {
        jest.mocked(isInTerminal).mockReturnValue(true);
        await run();
        expect(askLine).not.toHaveBeenCalled();
    });

    test("of a restore if only uncommitted files may be missing", async () => {
        jest.mocked(compareCheckout).mockResolvedValue({ ...LACKS_COMMIT, lacksCommit: false });
        expect(await run()).toEqual({ hasSucceeded: true });
    });

    test.each([
        [undefined, ""],
        [new Error("no history"), "warning: this checkout was not compared with the last deployment: no history\n"],
    ])("if the last deployment is %p", async (last, warning) => {
        jest.spyOn(stack, "findLastDeployment").mockResolvedValue(last);
        await run();
        expect(steps).toEqual(WHOLE_RUN.filter((step) => step !== "compare"));
        expect(messages).toBe(warning);
    });
});
